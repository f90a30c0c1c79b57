// The logins that this browser keeps, so that the page starts without the API key and without a
// network. It keeps a person's own token and a copy of their messages, and never the key.

import { currentKey } from "../../calls.js";
import { randomDigits } from "../../client/internal.js";
import { indexedDbStore } from "../../client/offline.js";

const LAST = "last person";
const tokenKey = (uid) => `token of ${uid}`;
const loginKey = (uid) => `login of ${uid}`;

/** All tabs of this browser use one token for a person. Another token would log them out. */
export const tokenOf = (uid) => localStorage.getItem(tokenKey(uid)) ?? "";

/** Return the person's token, and make one if there is none. */
export function ensureToken(uid) {
  if (!tokenOf(uid)) localStorage.setItem(tokenKey(uid), randomDigits());
  return tokenOf(uid);
}

export const storeOf = (uid) => indexedDbStore(`zmqim chat ${uid}`);

export const lastUid = () => localStorage.getItem(LAST) ?? "";

/** True if /me/login has accepted the token that this browser has. */
export const hasLogin = (uid) => Boolean(tokenOf(uid) && localStorage.getItem(loginKey(uid)));

/** True if the calls of a backend would first have to ask for the API key. */
export const lacksKey = (uid) => !currentKey() && localStorage.getItem(loginKey(uid)) === "with key";

export function keepLogin(uid) {
  if (!tokenOf(uid)) return; // The person has logged out meanwhile.
  if (!hasLogin(uid)) localStorage.setItem(loginKey(uid), currentKey() ? "with key" : "without key");
  localStorage.setItem(LAST, uid);
}

export function forgetLogin(uid) {
  localStorage.removeItem(loginKey(uid));
  if (lastUid() === uid) localStorage.removeItem(LAST);
}

export function forgetToken(uid) {
  forgetLogin(uid);
  localStorage.removeItem(tokenKey(uid));
}

/** Call `listener` when another tab removes the token. */
export function onLostToken(uid, listener) {
  addEventListener("storage", ({ key }) => key === tokenKey(uid) && !tokenOf(uid) && listener());
}
