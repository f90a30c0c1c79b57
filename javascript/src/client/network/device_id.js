// The lasting start of each device id of this browser or phone. The server notifies a device only
// if none of its connections acknowledges a message.

import { randomDigits } from "../message.js";

const KEY = "zmqim browser";

/**
 * Return the store that outlives the app: `localStorage` in a browser that allows it.
 * @param {import("./outbox.js").ItemStore} [storage]
 */
export function lastingStore(storage) {
  try {
    return globalThis.document ? localStorage : storage;
  } catch {
    return undefined;
  }
}

/**
 * Return "" if nothing can keep the id.
 * @param {import("./outbox.js").ItemStore} [storage] Outside a browser, it keeps the id.
 */
export async function readDeviceId(storage) {
  try {
    const store = lastingStore(storage);
    if (!(await store?.getItem(KEY))) await store?.setItem(KEY, randomDigits().slice(16));
    return (await store?.getItem(KEY)) ?? "";
  } catch {
    return "";
  }
}
