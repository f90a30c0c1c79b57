// The people whom the person knows from chats and groups, and the uid that a typed name means.

import { fieldsOf, PERSON, SYSTEM_UID } from "../../client/message.js";
import { within } from "../../client/tasks.js";
import { element } from "../../elements.js";
import { face, fits, folded, personName } from "../faces.js";
import { ASSISTANT, demoUid, isName, withoutDemo } from "../login/person.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";

/** The page reads the first members of so many groups. The client's list of a closed group can be old. */
const GROUPS_MAX = 20;
const WAIT_MS_MAX = 1_500;
const OFFERS_MAX = 20;
const SEPARATOR = /[,，、;\n]/;

/** Return the names of the known people by uid. A late answer adds its people, and calls `added()`. */
export async function knownPeople(added) {
  const { conversations } = chat;
  const known = new Map();
  function add(people) {
    for (const { uid, name } of people) if (![chat.uid, ASSISTANT, SYSTEM_UID].includes(uid)) known.set(uid, name || uid);
    added();
  }
  add(conversations.flatMap((one) => (one.type === PERSON ? { uid: one.id, name: personName(one.id) } : one.members)));
  const groups = conversations.filter((one) => one.type !== PERSON && !one.isDisbanded);
  const read = async (group) => add((await chat.call("/channel/members", fieldsOf(group))).members);
  await within(WAIT_MS_MAX, Promise.allSettled(groups.slice(0, GROUPS_MAX).map(read)));
  return known;
}

export const namesIn = (text) => text.split(SEPARATOR).map((one) => one.trim()).filter(Boolean);

/** Return the uid for a typed name. An unknown name is a new demo user. Throw if the name is unclear. */
export function uidFor(name, known) {
  const [uid, other] = uidsNamed(name, known);
  if (other) throw new Error(say("unclearName", { name }));
  if (!uid && folded(name) === folded(personName(chat.uid))) return chat.uid;
  if (!uid && !isName(demoUid(name))) throw new Error(say("wrongName", { name: demoUid(name) }));
  return uid ?? demoUid(name);
}

function uidsNamed(name, known) {
  if (known.has(name)) return [name];
  return [...known.keys()].filter((uid) => [known.get(uid), withoutDemo(uid)].map(folded).includes(folded(name)));
}

/** Return a list that offers people for the last name in `field`, except the uids in `present`. */
export function peopleOffers(field, known, present) {
  const list = element("div", { class: "people-offers", role: "group", "aria-label": say("knownPeople") });
  const lastName = () => field.value.split(SEPARATOR).at(-1);
  const earlierNames = () => namesIn(field.value.slice(0, field.value.length - lastName().length));

  function take(uid) {
    const name = known.get(uid);
    const isClear = namesIn(name)[0] === name && String(uidsNamed(name, known)) === uid;
    field.value = [...earlierNames(), isClear ? name : uid, ""].join(", ");
    field.dispatchEvent(new Event("input"));
    field.focus();
  }

  const offerOf = ([uid, name]) =>
    element(
      "button",
      { type: "button", onclick: () => take(uid) },
      face({ type: PERSON, id: uid }, false, name),
      element("span", { class: "truncate" }, name),
      name !== uid && element("span", { class: "truncate muted small" }, uid),
    );

  function draw() {
    const words = lastName().trim();
    const taken = new Set([...present, ...earlierNames().flatMap((name) => uidsNamed(name, known))]);
    const offers = [...known].filter(([uid, name]) => !taken.has(uid) && (fits(name, words) || fits(withoutDemo(uid), withoutDemo(words))));
    list.replaceChildren(...offers.slice(0, OFFERS_MAX).map(offerOf));
    list.hidden = offers.length === 0;
  }

  field.addEventListener("input", draw);
  draw();
  return list;
}
