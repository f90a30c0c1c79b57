// Gives a message its files on the server. Only a server with [files] needs this, so it loads on
// demand.

import { ChatError, nullIfRefused } from "../errors.js";
import { fieldsOf } from "../message.js";
import { jsonOf } from "../network/api.js";
import { postFile } from "../network/transfer.js";
import { FILE, fileIdIn, PICTURE, VIDEO, VOICE } from "./shapes.js";
import { fileFieldsIn } from "./uploads.js";

/** @typedef {import("../message.js").Payload} Payload */
/** @typedef {import("../network/outbox.js").Entry} Entry */
/** @typedef {import("../network/transfer.js").Source} Source */
/** @typedef {import("../network/transfer.js").Transfer} Transfer */
/** @typedef {import("../session.js").Session} Session */

/** A larger file of a message goes on after a broken connection. */
const ONE_REQUEST_BYTES_MAX = 2 << 20;

/** @param {Entry} entry */
const targetOf = ({ room, message }) => ({
  ...fieldsOf(room.channel),
  client_msg_no: message.number,
});

/**
 * Upload or copy the files of a message. Return the fields of its payload.
 * @param {Session} session
 * @param {Entry} entry
 * @param {AbortSignal} signal
 */
export function store(session, entry, signal) {
  const file = entry.job?.file;
  return file ? upload(session, entry, file, signal) : copy(session, entry);
}

/**
 * Make one attempt to upload a file.
 * @param {import("../network/api.js").Api} api
 * @param {string} path
 * @param {Record<string, any>} query
 * @param {Transfer} transfer
 * @param {string} accessToken
 * @param {import("../network/api.js").Login["upload"]} ownUpload The app's option `upload`.
 */
export async function post({ files, base }, path, query, transfer, accessToken, ownUpload) {
  const { size = 0 } = transfer.file;
  const target = `${path}?${new URLSearchParams(query)}`;
  if (!files) {
    throw new ChatError("files_off", "the server stores no files", {
      status: 404,
      hint: "Add [files] to the topology.",
    });
  }
  if (size > files.bytesMax) {
    throw new ChatError(
      "file_too_large",
      `the file has ${size} bytes, and the limit is ${files.bytesMax}`,
      { status: 413 },
    );
  }
  if (ownUpload) return ownUpload(target, transfer, accessToken);
  const headers = { authorization: `Bearer ${accessToken}` };
  const url = base + target;
  const isLarge = size > ONE_REQUEST_BYTES_MAX && query.client_msg_no;
  const tus = isLarge ? await import("../network/resumable.js").catch(() => null) : null;
  return (
    (await tus?.resume(url, headers, transfer)) ??
    jsonOf(await postFile(url, headers, transfer), base + path)
  );
}

/**
 * Return the fields of the payload.
 * @param {Session} session
 * @param {Entry} entry
 * @param {Source} file
 * @param {AbortSignal} signal
 */
async function upload(session, entry, file, signal) {
  if (!("slice" in file || file.uri)) {
    throw new ChatError("file_lost", "the app was closed before the upload: pick the file again");
  }
  const { api } = session;
  const { message } = entry;
  const onProgress = (/** @type {number} */ share) => {
    if (!signal.aborted) message.progress = share;
    session.changed();
  };
  const places = entry.job ? (entry.job.places ??= {}) : {};
  const onPlace = () => session.copy?.unsent.keep();
  /** @type {(name: unknown, transfer: import("../network/transfer.js").Transfer) => Promise<any>} */
  const store = (name, transfer) =>
    api.upload("/file/upload", { ...targetOf(entry), name }, { ...transfer, signal });
  const answer = await store(message.payload.name, { file, onProgress, places, onPlace });
  let payload = payloadFor(answer, file.type ?? "");
  const isMedia = payload.type === VOICE || payload.type === VIDEO;
  const player = isMedia ? await import("./media.js").catch(() => null) : null;
  const media = await player?.measure(/** @type {Blob} */ (file));
  if (media?.isSound) payload = payloadFor(answer, "audio/*");
  /** @param {Blob} file */
  const storeCover = (file) => store("cover.jpg", { file }).catch(nullIfRefused);
  if (media) await player?.describe(payload, payload.type === VOICE, media, storeCover);
  return payload;
}

/**
 * Give a forwarded message its own files, so that they outlive a recall of the original.
 * @param {Session} session
 * @param {Entry} entry
 */
async function copy(session, entry) {
  const { payload } = entry.message;
  /** @type {Payload} */
  const copies = {};
  for (const field of fileFieldsIn(payload)) {
    const body = { ...targetOf(entry), file_id: fileIdIn(payload[field]) };
    copies[field] = (await session.api.call("/file/copy", body)).url;
  }
  return copies;
}

/**
 * Return the payload for an uploaded file.
 * @param {import("../message.js").Json} stored The server's answer.
 * @param {string} givenType Only the sender knows that a WebM or MP4 file has no picture.
 * @returns {Payload}
 */
function payloadFor({ url, name, size, width, height, content_type: type }, givenType) {
  const file = { url, name, size };
  if (width) return { type: PICTURE, ...file, width, height };
  if (!/^(audio|video)\//.test(type)) return { type: FILE, ...file };
  if ([type, givenType].some((one) => one.startsWith("audio/"))) {
    return { type: VOICE, ...file, timeTrad: 0, waveform: "" };
  }
  return { type: VIDEO, ...file, cover: "", width: 0, height: 0, second: 0 };
}

/**
 * Throw if the server has removed a file whose message has waited long.
 * @param {import("../network/api.js").Api} api
 * @param {string} id
 */
export async function checkFile(api, id) {
  const found = await api.insist("/file/sign", { file_ids: [id] }).catch(() => null);
  if (found?.files.length === 0) throw new ChatError("file_not_found", "the file has expired");
}
