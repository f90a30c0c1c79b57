// The logins of this device, as far as a logout needs them. The records outlive the app.
//
// A record has the login's logout token, which permits nothing else. So no token that could read
// the user's messages stays on the device.

import { within } from "../tasks.js";
import { lastingStore } from "./device_id.js";
import { STORE_MS_MAX } from "./outbox.js";

/** @typedef {import("./outbox.js").ItemStore} ItemStore */
/**
 * @typedef {object} LoginRecord
 * @property {string} name The `loginName` of its `Api`.
 * @property {string} token The logout token.
 * @property {number} askedAt The time of the login's request.
 * @property {number} [endedAt] The time of the logout that waits for the server.
 * @property {number} [pausedAt] The `endedAt` of a logout that a new login has paused.
 * @property {string} [device] The start of the device ids of the client that has logged out.
 */

export const LOGINS_KEY = "zmqim logins";
/** Maximum number of records on a device. When reached: the oldest one goes. */
const LOGINS_MAX = 20;

/** @type {WeakMap<ItemStore, Promise<unknown>>} The last work on each store. */
const turns = new WeakMap();

/**
 * Return all records, or null if no store works. First replace the record `name` by the result of
 * `change`.
 * @param {ItemStore | undefined} storage
 * @param {string} [name]
 * @param {(old: LoginRecord | undefined) => LoginRecord | undefined} change
 * @returns {Promise<LoginRecord[] | null>}
 */
export async function loginRecords(storage, name, change = (old) => old) {
  const store = lastingStore(storage);
  if (!store) return null;
  const work = async () => {
    /** @type {LoginRecord[]} */
    const all = JSON.parse((await store.getItem(LOGINS_KEY)) || "[]");
    const old = all.find((one) => one.name === name);
    const next = change(old);
    if (next === old) return all;
    const kept = [...all.filter((one) => one !== old), ...(next ? [next] : [])].slice(-LOGINS_MAX);
    await store.setItem(LOGINS_KEY, JSON.stringify(kept));
    return kept;
  };
  const done = within(STORE_MS_MAX, turns.get(store)?.then(work) ?? work()).catch(() => null);
  turns.set(store, done);
  return done;
}
