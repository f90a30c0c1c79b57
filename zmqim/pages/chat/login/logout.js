// Ends a login, and removes what the browser keeps of it.

import { clearCopy } from "../../client/offline.js";
import { UserStore, within } from "../../client/internal.js";
import { chat, hasLoggedIn } from "../user_calls.js";
import { forgetLogin, forgetToken, onLostToken, storeOf } from "./kept.js";
import { become } from "./person.js";

/** Without a network, a logout ends only what this browser has. */
const SERVER_MS_MAX = 5_000;
let isLeaving = false;

/** Follow the logouts of the server and of other tabs. If the server refuses a kept login at the
 * start, the page starts again with the `wishes` of its address, and logs in anew. */
export function watchLogouts({ uid, isKept }, wishes) {
  chat.on("state", async (state) => {
    const { problem } = chat;
    // A fault of the server, or the page of a proxy, says nothing about the login.
    if (state !== "ended" || !problem?.code || problem.isTemporary || problem.status >= 500) return;
    if (problem.code === "logged_out") forgetToken(uid);
    else forgetLogin(uid);
    if (!isKept || hasLoggedIn() || isLeaving) return;
    await (problem.code === "login_failed" ? removeHistory() : removeCopy());
    become(uid, wishes);
  });
  onLostToken(uid, () => chat.state !== "ended" && forgetAll());
}

/** Log out, forget the API key of this tab, and start again. */
export async function logOut(notifications) {
  isLeaving = true;
  forgetToken(chat.uid);
  await within(SERVER_MS_MAX, Promise.allSettled([notifications.unsubscribe(), chat.logOut()]));
  await forgetAll();
  sessionStorage.clear();
  history.replaceState(null, "", location.pathname);
  location.reload();
}

/** End the client, and remove the token and the copy. */
export function forgetAll() {
  forgetToken(chat.uid);
  if (chat.state !== "ended") chat.close();
  return removeCopy();
}

/** The client does this too, but the page must know the end before it loads again. */
const removeHistory = () => new UserStore(storeOf(chat.uid), chat.meAddress, chat.uid).keepOnlyUnsent().catch(() => {});

/** A browser that refuses IndexedDB has no copy. */
const removeCopy = () => clearCopy(storeOf(chat.uid)).catch(() => {});
