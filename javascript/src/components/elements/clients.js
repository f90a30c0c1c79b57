// @ts-nocheck
// Gives each element its client. Elements with the same login share one, and the last one closes it.

import { ChatError } from "../../client/errors.js";
import { pageLifecycle } from "../../client/phone.js";
import { Holder, retain } from "../../client/react/holder.js";
import { threads } from "../../client/threads.js";
import { tabStorage } from "../storage.js";

/** The holders of the clients that elements have made, for an app that passes such a client on. */
const holders = new WeakMap();
const uses = new Set();

/** Return what tells one login of an element from another, or null if the element has none yet. */
export function loginOf({ address, uid, deviceFlag, token }, given) {
  return given ?? (token ? JSON.stringify([address, uid, deviceFlag]) : null);
}

/** Return `{ holder, renew, end }`. `renew()` passes on a new token function. Throw for wrong options. */
export function useClient(host, given) {
  const login = loginOf(host, given);
  // An element that has just left the page may belong to the user before.
  const isSame = (use) =>
    use.login === login && use.host.token === host.token && use.host.isConnected;
  const known = given ? holders.get(given) : [...uses].find(isSame)?.holder;
  const holder = known?.chat ? known : new Holder(given ? { chat: given } : optionsOf(host));
  holder.start();
  if (!given) holders.set(holder.chat, holder);
  const release = retain(holder);
  const use = {
    host,
    login,
    holder,
    renew() {
      if (!given) holder.source = optionsOf(host);
    },
    end() {
      uses.delete(use);
      release();
    },
  };
  uses.add(use);
  return use;
}

function optionsOf({ address, uid, deviceFlag, token, options }) {
  if (typeof token !== "function")
    throw new TypeError("token must be a function that returns the user's token");
  async function askForToken() {
    try {
      return await token();
    } catch (error) {
      const hint = "Check the call to your backend that the token function makes.";
      throw new ChatError("token_failed", `the token function has failed: ${error}`, {
        status: 0,
        hint,
      });
    }
  }
  const storage = options?.offline ? undefined : tabStorage();
  const login = { address: address ?? "", uid: uid || undefined, deviceFlag, token: askForToken };
  return { threads, lifecycle: pageLifecycle(), storage, ...options, ...login };
}
