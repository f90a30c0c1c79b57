// The payloads of files, in the shapes of WuKongIM's SDKs.

import { plainFileName } from "../names.js";

/** @typedef {import("../message.js").Payload} Payload */
/**
 * The file of a message, as its sender describes it. Each number is 0 if it is unknown.
 * @typedef {object} Attachment
 * @property {"picture" | "audio" | "video" | "file"} kind The payload has WuKongIM's `type` 2 (or 3
 *   for a GIF), 4, 5 or 8.
 * @property {string} url For `Chat.fileAddress` and `Chat.download`. Empty during the upload.
 * @property {string} cover The url of a video's still picture.
 * @property {string} name
 * @property {string} caption `Conversation.edit` with a string changes it.
 * @property {number} size In bytes.
 * @property {number} width
 * @property {number} height
 * @property {number} seconds The duration of audio or video.
 */

export const [PICTURE, GIF, VOICE, VIDEO, FILE] = [2, 3, 4, 5, 8];
/** @type {Map<unknown, Attachment["kind"]>} */
export const KINDS = new Map([
  [PICTURE, "picture"],
  [GIF, "picture"],
  [VOICE, "audio"],
  [VIDEO, "video"],
  [FILE, "file"],
]);

/** @param {unknown} value */
export const stringOf = (value) => (typeof value === "string" ? value : "");

/** @param {unknown} value */
const amountOf = (value) => (Number.isFinite(value) ? Math.max(0, Number(value)) : 0);

/**
 * Return the id of a file of zmqim, or "" for any other address.
 * @param {unknown} url
 */
export const fileIdIn = (url) => /\/me\/files\/([\w-]{1,1024})$/.exec(stringOf(url))?.[1] ?? "";

/**
 * @param {Payload} payload Any client may have written it.
 * @returns {Attachment | null}
 */
export function attachmentIn(payload) {
  const kind = KINDS.get(payload.type);
  if (!kind) return null;
  return {
    kind,
    url: stringOf(payload.url),
    cover: stringOf(payload.cover),
    name: plainFileName(stringOf(payload.name)),
    caption: stringOf(payload.content),
    size: amountOf(payload.size),
    width: amountOf(payload.width),
    height: amountOf(payload.height),
    seconds: amountOf(payload.second ?? payload.timeTrad),
  };
}
