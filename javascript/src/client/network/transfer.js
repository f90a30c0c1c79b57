// Posts the bytes of a file, and reports the progress.

import { ChatError } from "../errors.js";
import { untilAborted } from "../tasks.js";

/**
 * A file on a phone, which React Native reads by itself.
 * @typedef {{uri: string, name?: string, type?: string, size?: number}} FileAddress
 */
/**
 * A file to upload. In Node.js, use `fs.openAsBlob`.
 * @typedef {(Blob & {name?: string}) | FileAddress} Source
 */
/**
 * An upload, as the option `upload` gets it.
 * @typedef {object} Transfer
 * @property {Source} file
 * @property {AbortSignal} [signal]
 * @property {(share: number) => void} [onProgress] Gets the sent share, from 0 to 1.
 * @property {Record<string, string>} [places] The addresses of the file's resumable uploads.
 * @property {() => void} [onPlace] Runs when `places` has a new address.
 */
/** @typedef {(url: string, headers: Record<string, string>, transfer: Required<Omit<Transfer, "places" | "onPlace">>) => Promise<Response>} Poster */

/** An upload fails after this time without progress or an answer. */
const SILENCE_MS_MAX = 120_000;

/**
 * @param {string} url
 * @param {Record<string, string>} login The header that has the token or key.
 * @param {Transfer} transfer
 */
export async function postFile(url, login, { file, signal, onProgress }) {
  const ending = new AbortController();
  const end = () => ending.abort();
  let timer = 0;
  function advance(/** @type {number} */ share) {
    if (ending.signal.aborted) return;
    clearTimeout(timer);
    timer = setTimeout(end, SILENCE_MS_MAX);
    onProgress?.(share);
  }
  signal?.addEventListener("abort", end);
  try {
    advance(0);
    if (signal?.aborted) throw signal;
    const transfer = { file, signal: ending.signal, onProgress: advance };
    return await untilAborted(ending.signal, post(url, login, transfer));
  } catch (error) {
    if (error instanceof ChatError) throw error;
    if (signal?.aborted) throw new ChatError("cancelled", "the upload was cancelled");
    throw new ChatError("unreachable", "the upload was cut off", { status: 0 });
  } finally {
    end();
    clearTimeout(timer);
    signal?.removeEventListener("abort", end);
  }
}

/** @type {Poster} */
async function post(url, login, transfer) {
  const { file, signal } = transfer;
  // A folder, or a file that has changed on the disk, would look like a fault of the network.
  // React Native's Blob has no `arrayBuffer`.
  const start = "arrayBuffer" in file ? file.slice(0, 1) : null;
  await start?.arrayBuffer().catch(() => {
    throw new ChatError("unreadable", "the file cannot be read");
  });
  if (signal.aborted) throw signal;
  // The server would read a multipart file, such as a saved web page, as a form.
  const type = file.type?.replace(/^multipart.*/, "") || "application/octet-stream";
  const poster = "XMLHttpRequest" in globalThis ? postAsRequest : postAsStream;
  return poster(url, { "content-type": type, ...login }, transfer);
}

/** @type {Poster} The `fetch` of browsers and React Native reports no progress. */
async function postAsRequest(url, headers, { file, signal, onProgress }) {
  const request = new XMLHttpRequest();
  await new Promise((resolve, reject) => {
    request.open("POST", url);
    for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded, total }) => onProgress(loaded / (total || 1));
    request.onerror = request.onabort = request.ontimeout = reject;
    request.onload = resolve;
    signal.onabort = () => request.abort();
    request.send(/** @type {Blob} */ (file));
  });
  const { response, status } = request;
  const type = request.getResponseHeader("content-type") ?? "";
  return new Response(response || null, { status, headers: { "content-type": type } });
}

/** @type {Poster} */
async function postAsStream(url, headers, { file, signal, onProgress }) {
  let sent = 0;
  const counter = new TransformStream({
    transform(piece, out) {
      sent += piece.length;
      onProgress(sent / (file.size || 1));
      out.enqueue(piece);
    },
  });
  /** @type {RequestInit & {duplex: string}} */
  const request = {
    method: "POST",
    headers: { ...headers, "content-length": String(file.size) },
    body: /** @type {Blob} */ (file).stream().pipeThrough(counter),
    duplex: "half",
    // Otherwise `fetch` keeps all bytes in memory for a second request.
    redirect: "error",
    window: null,
    signal,
  };
  const answer = await fetch(url, request);
  return new Response((await answer.text()) || null, answer);
}
