// Uploads a large file with tus, and goes on after a broken connection. Loads on demand.

import { asChatError, ChatError } from "../errors.js";
import { pauseAfter, sleep, untilAborted } from "../tasks.js";
import { jsonOf } from "./api.js";
import { openPhoneFile } from "./phone_file.js";
import { postFile } from "./transfer.js";

/** @typedef {import("./transfer.js").Transfer} Transfer */
/** @typedef {import("../message.js").Json} Json */
/** @typedef {Pick<Blob, "size" | "type" | "slice">} Bytes */

const VERSION = { "tus-resumable": "1.0.0" };
const ANSWER_MS_MAX = 20_000;
/** After this time without progress, the caller gets the error. Its next attempt resumes. */
const PATIENCE_MS = 30_000;
/** Android copies the body of each request. */
const PHONE_REQUEST_BYTES_MAX = 8 * 2 ** 20;
/** The refusals after which the upload may go on: it has stalled, moved on, or expired. */
const PASSING = ["upload_too_slow", "wrong_offset", "upload_not_found"];

/**
 * Return the stored file, or null if the server or the phone cannot resume this upload.
 * @param {string} target The address of /file/upload with its query.
 * @param {Record<string, string>} login The header that has the token.
 * @param {Transfer} transfer
 */
export async function resume(target, login, transfer) {
  const { file } = transfer;
  const opened = "slice" in file ? null : await openPhoneFile(file);
  const bytes = "slice" in file ? file : opened;
  if (!bytes) return null;
  const upload = new Upload(target.replace("/upload?", "/uploads?"), login, transfer, bytes);
  try {
    return await upload.run();
  } catch (error) {
    const { signal } = transfer;
    const { isTemporary, status } = asChatError(error);
    if (signal?.aborted || !(isTemporary || status === 401)) upload.drop();
    throw signal?.aborted ? new ChatError("cancelled", "the upload was cancelled") : error;
  } finally {
    opened?.close();
  }
}

/**
 * End the uploads of a discarded message.
 * @param {Record<string, string>} places
 * @param {string} accessToken
 */
export async function release(places, accessToken) {
  for (const [key, address] of Object.entries(places)) {
    const answer = await ask(address, "DELETE", { authorization: `Bearer ${accessToken}` });
    if (!answer.ok && answer.status !== 404) await jsonOf(answer, address);
    delete places[key];
  }
}

/**
 * Make a request without a body. It is a GET or a POST, which each proxy lets through.
 * @param {string} url
 * @param {string} method
 * @param {Record<string, string>} headers
 */
async function ask(url, method, headers) {
  const ending = new AbortController();
  const timer = setTimeout(() => ending.abort(), ANSWER_MS_MAX);
  try {
    return await fetch(url, {
      method: method === "GET" ? method : "POST",
      headers: { ...headers, ...VERSION, "x-http-method-override": method },
      signal: ending.signal,
    });
  } finally {
    clearTimeout(timer);
  }
}

class Upload {
  #endpoint;
  /** Names the upload in `places`. A phone's file that has changed its size begins again. */
  #key;
  #headers;
  #transfer;
  #file;
  #signal;
  #addresses;
  #offset = 0;
  #failures = 0;
  #movedAt = performance.now();

  /**
   * @param {string} endpoint
   * @param {Record<string, string>} login
   * @param {Transfer} transfer
   * @param {Bytes} file
   */
  constructor(endpoint, login, transfer, file) {
    this.#file = file;
    this.#endpoint = `${endpoint}&filetype=${encodeURIComponent(this.#file.type)}`;
    this.#key = `${this.#endpoint} ${file.size}`;
    this.#headers = { ...login, ...VERSION };
    this.#transfer = transfer;
    this.#signal = transfer.signal ?? new AbortController().signal;
    this.#addresses = transfer.places ??= {};
  }

  get #address() {
    return this.#addresses[this.#key];
  }

  /** @returns {Promise<Json | null>} */
  async run() {
    for (;;) {
      if (this.#signal.aborted) throw this.#signal;
      try {
        if (this.#address) {
          const stored = await this.#look();
          if (stored) return stored;
        } else if (!(await this.#create())) return null;
        await this.#send();
      } catch (thrown) {
        const error = asChatError(thrown);
        if (error.code === "upload_not_found") delete this.#addresses[this.#key];
        if (!error.isTemporary && !PASSING.includes(error.code)) throw error;
        // The first failure after progress is always free, however long the request has run.
        if (!this.#failures++) this.#movedAt = performance.now();
        if (performance.now() > this.#movedAt + PATIENCE_MS) throw error;
        const pause = Math.max(pauseAfter(this.#failures), 1_000 * error.retryAfter);
        await untilAborted(this.#signal, sleep(pause));
      }
    }
  }

  /** Free the upload's share of the quota. If this fails, the upload expires. */
  drop() {
    if (this.#address) ask(this.#address, "DELETE", this.#headers).catch(() => {});
    delete this.#addresses[this.#key];
  }

  /** Return false for a server without tus, or behind a proxy that hides its headers. */
  async #create() {
    const length = { "upload-length": String(this.#file.size) };
    const answer = await ask(this.#endpoint, "POST", { ...this.#headers, ...length }).catch(
      (error) => {
        // A proxy with its own CORS rules may refuse the headers of tus. That looks the same.
        if (this.#failures < 2) throw error;
      },
    );
    if (!answer || [404, 405].includes(answer.status)) return false;
    if (!answer.ok) await jsonOf(answer, this.#endpoint);
    const location = answer.headers.get("location")?.replace(/^[^?]*\//, "");
    if (!location) return false;
    this.#addresses[this.#key] = `${this.#endpoint.split("?")[0]}/${location}`;
    this.#offset = 0;
    this.#transfer.onPlace?.();
    if (this.#signal.aborted) throw this.#signal;
    return true;
  }

  /** Return the stored file, or note the offset. Unlike HEAD, GET names the cause of a refusal. */
  async #look() {
    const answer = await ask(this.#address, "GET", this.#headers);
    if (answer.status !== 409) return jsonOf(answer, this.#address);
    const offset = Number(answer.headers.get("upload-offset"));
    if (offset > this.#offset) this.#failures = 0;
    this.#offset = offset;
    return null;
  }

  async #send() {
    const [offset, { size }] = [this.#offset, this.#file];
    const isBlob = this.#file === this.#transfer.file;
    const end = isBlob ? size : Math.min(size, offset + PHONE_REQUEST_BYTES_MAX);
    const override = { "x-http-method-override": "PATCH", "upload-offset": String(offset) };
    const answer = await postFile(
      this.#address,
      // The `slice` of an older React Native sets no type.
      { ...this.#headers, ...override, "content-type": "application/offset+octet-stream" },
      {
        file: this.#file.slice(offset, end),
        signal: this.#signal,
        onProgress: (share) =>
          this.#transfer.onProgress?.((offset + share * (end - offset)) / size),
      },
    );
    if (!answer.ok) await jsonOf(answer, this.#address);
  }
}
