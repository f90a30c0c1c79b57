// The calls that an app makes for its own user. They go to /me/ with an access token. If the
// listener serves no /me/, the page plays the backend and makes the same calls with the API key.

import { call, callOnce } from "../calls.js";

export const WEB = 1;
let person = null;
let isServed = false;
/** A promise of the access token. All calls share one login. */
let access = null;
/** For how many seconds the person can edit and recall a message. */
export const timeLimits = { edit: Infinity, recall: Infinity };

export const servesMe = () => isServed;

/** Make all further calls as this person, whose token is registered. */
export async function actAs(given) {
  isServed = (await call(`/route?uid=${encodeURIComponent(given.uid)}`)).me === true;
  person = given;
  access = null;
}

async function logIn() {
  const { uid, token } = person;
  const found = await callOnce("/me/login", { uid, token, device_flag: WEB }, "");
  Object.assign(timeLimits, { edit: found.edit_seconds, recall: found.recall_seconds });
  return found.access_token;
}

/** Make a call as the person. If the access token has expired, log in again once. */
export async function userCall(path, body = null, mayRepeat = true) {
  if (!isServed) return call(path, body);
  const used = (access ??= logIn());
  let token = "";
  try {
    token = await used;
    return await callOnce(`/me${path}`, body, "", token);
  } catch (error) {
    const hasExpired = error.code === "no_access_token";
    if (access === used && (hasExpired || !token)) access = null;
    if (hasExpired && mayRepeat) return userCall(path, body, false);
    throw error;
  }
}
