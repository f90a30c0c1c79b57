// Who chats in this tab. Each tab can be somebody else, and a reload keeps the person.
//
// The cluster may have real users. A login as one of them would replace their token and read their
// messages. So the uids of this page begin with "demo-".

import { currentKey } from "../../calls.js";
import { isKnown, isRegistered, register, whoIsOnline } from "../server.js";
import { ensureToken, hasLogin, lastUid } from "./kept.js";

const DEMO = "demo-";
export const isDemo = (uid) => uid.startsWith(DEMO);
export const withoutDemo = (uid) => (isDemo(uid) && uid.slice(DEMO.length)) || uid;
/** Return the uid for a name that somebody typed: Zoe is demo-zoe. */
export const demoUid = (name) => (isDemo(name) ? name : DEMO + withoutDemo(name.toLowerCase()));

const NAMES = ["alice", "bob", "carol", "david", "emma", "frank", "grace", "henry"].map(demoUid);
export const ASSISTANT = demoUid("assistant");

/** Return the uid for a name in the address, as in #as=zoe. The name stays as it is only if the
 * cluster did not know it when this tab first asked. */
export async function linkedUid(name) {
  if (isDemo(name) || sessionStorage.getItem(`unused ${name}`)) return name;
  if (await isKnown(name)) return demoUid(name);
  sessionStorage.setItem(`unused ${name}`, "yes");
  return name;
}

/** True if a person can have this uid. The server refuses @, # and &. */
export const isName = (name) => /^[^@#&\p{C}]{1,60}$/u.test(name) && name.trim() === name;

/** Return the person of this tab: `as`, the one from before a reload, the last one if the tab has no
 * key, or somebody who is free. `isKept` says that the browser has their login, so no call was made. */
export async function personHere(as) {
  const before = sessionStorage.getItem("person");
  const wanted = as || before || (currentKey() ? "" : lastUid());
  const isKept = hasLogin(wanted);
  const uid = isKept ? wanted : await linkedUid(wanted || (await freeName()));
  if (uid !== before) forgetPerson();
  if (!isKept) await allowLogin(uid);
  sessionStorage.setItem("person", uid);
  return { uid, isKept };
}

/** Register the token of this browser, with the API key. */
export async function allowLogin(uid) {
  const token = ensureToken(uid);
  // A real user may have got this uid since the tab chose it. Then the tab's old token just fails.
  if (isDemo(uid) || !(await isRegistered(uid))) await register({ uid, token });
}

/** Change the person of this tab. The new page forgets the old person, because this page can still
 * write its outbox until the reload ends. */
export function become(uid, wishes = []) {
  history.replaceState(null, "", `#${new URLSearchParams({ ...Object.fromEntries(wishes), as: uid })}`);
  location.reload();
}

/** A tab that a page has opened begins with a copy of that page's sessionStorage. */
function forgetPerson() {
  const unsent = Object.keys(sessionStorage).filter((key) => /^zmqim (draft|outbox) /.test(key));
  for (const key of ["person", "open", ...unsent]) sessionStorage.removeItem(key);
}

/** Return the first usual name that nobody uses now, and that is not `me`. */
export async function freeName(me = "") {
  const online = await whoIsOnline(NAMES);
  const number = Math.floor(1000 * Math.random());
  return NAMES.find((name) => name !== me && !online.has(name)) ?? `${NAMES[0]}-${number}`;
}
