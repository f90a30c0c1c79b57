// The bytes of the files that wait for their upload. Each key ends with the size of its file, so
// the keys alone tell how much space all tabs have used.

import { bytesOf } from "../payloads.js";

/** @typedef {import("./user_store.js").UserStore} UserStore */

const MARK = " bytes ";
/** A multiple of three, so that the base64 of the pieces can be joined. */
const PIECE_SIZE = 3 * 4_096;

/** @param {string} key Return the key of the message whose file has this key, or "". */
export const messageKeyOf = (key) => key.slice(0, Math.max(0, key.indexOf(MARK)));

/**
 * Store the file of a message. Return false if the file does not fit.
 * @param {UserStore} store
 * @param {string} key The key of the message.
 * @param {Blob} file
 * @param {number} bytesMax The bound for all files together.
 */
export async function writeFile(store, key, file, bytesMax) {
  const keys = (await store.unsentKeys()).filter(messageKeyOf);
  if (keys.some((one) => messageKeyOf(one) === key)) return true;
  const size = keys.reduce((sum, one) => sum + Number(one.split(MARK)[1]), file.size);
  // React Native's Blob has no `arrayBuffer`.
  if (size > bytesMax || !file.arrayBuffer) return false;
  // A stored File can be a mere link to the disk, and Safari's private mode stores no Blob.
  const bytes = await file.arrayBuffer().catch(() => null);
  if (bytes) await store.set(key + MARK + file.size, store.takesBytes ? bytes : base64Of(bytes));
  return Boolean(bytes);
}

/**
 * Return the file of a message, or null if the store does not have it whole.
 * @param {UserStore} store
 * @param {string} key
 * @param {{size?: number, type?: string}} facts
 */
export async function readFile(store, key, { size, type }) {
  const stored = await store.get(key + MARK + size);
  if (stored === null) return null;
  try {
    const file = new Blob([typeof stored === "string" ? bytesOf(stored) : stored], { type });
    return file.size === size ? file : null;
  } catch {
    return null;
  }
}

/**
 * @param {UserStore} store
 * @param {string} key
 */
export async function removeFile(store, key) {
  for (const one of await store.unsentKeys())
    if (messageKeyOf(one) === key) await store.remove(one);
}

/** @param {ArrayBuffer} bytes */
function base64Of(bytes) {
  let text = "";
  for (let at = 0; at < bytes.byteLength; at += PIECE_SIZE) {
    text += btoa(String.fromCharCode(...new Uint8Array(bytes.slice(at, at + PIECE_SIZE))));
  }
  return text;
}
