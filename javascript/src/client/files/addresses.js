// Turns the url of a payload into an address that a page may load. Private files need a signature,
// which the client reads only when the app looks at the file.

import { nullIfRefused } from "../errors.js";
import { inTurns } from "../tasks.js";
import { fileIdIn } from "./shapes.js";

/**
 * `thumbnail` chooses a picture's small version. `download` makes a browser save the file.
 * @typedef {{thumbnail?: boolean, download?: boolean}} Variant
 */
/** @typedef {{query: string | null, renewAt: number, endsAt: number}} Signature */

const IDS_PER_CALL = 100;
const SIGNATURES_MAX = 10_000;
const RETRY_MS = 10_000;
/** No such address runs a script in the app's origin. */
const HARMLESS = /^(https?:\/\/|data:image\/(png|jpeg|gif|webp);base64,)/i;

export class Addresses {
  #api;
  #changed;
  /** @type {Map<string, Signature>} A file that the user cannot read has no query. */
  #signatures = new Map();
  /** @type {Set<string>} */
  #wanted = new Set();

  /** @param {import("../network/api.js").Api} api */
  constructor(api, changed = () => {}) {
    this.#api = api;
    this.#changed = changed;
  }

  /**
   * Return an address without asking the server, or null for an unsafe url.
   * @param {string} url
   * @param {Variant} [variant]
   */
  plain(url, { thumbnail, download } = {}, query = "") {
    const id = fileIdIn(url);
    if (!id) return HARMLESS.test(url) ? url : null;
    const address = `${this.#api.base}/files/${id}${thumbnail ? "/thumbnail" : ""}${query}`;
    return download ? `${address}${query ? "&" : "?"}download=1` : address;
  }

  /**
   * Return the address, "" while its signature is missing, or null if there is no address.
   * @param {string} url
   * @param {Variant} [variant]
   */
  known(url, variant) {
    const id = fileIdIn(url);
    // A guest with a JWT logs in at the first file. One without a token needs no signature.
    const { files, isGuest, uid } = this.#api;
    if (!id || !(files?.isPrivate ?? (isGuest && uid))) return this.plain(url, variant);
    const { query, renewAt = 0, endsAt = 0 } = this.#signatures.get(id) ?? {};
    if (Date.now() >= renewAt && !this.#wanted.has(id)) {
      this.#wanted.add(id);
      this.signWanted().catch(() => this.#wanted.clear()); // The chat has ended.
    }
    if (query === null) return null;
    return Date.now() < endsAt ? this.plain(url, variant, query) : "";
  }

  signWanted = inTurns(async () => {
    if (this.#signatures.size > SIGNATURES_MAX) this.#signatures.clear();
    while (this.#wanted.size) {
      const ids = [...this.#wanted].slice(0, IDS_PER_CALL);
      /** @type {{files: {file_id: string, url: string}[], expires_in: number} | null} */
      const found = await this.#api.call("/file/sign", { file_ids: ids }).catch(nullIfRefused);
      const now = Date.now();
      for (const id of ids) {
        this.#wanted.delete(id);
        if (found) {
          const query =
            found.files.find((one) => one.file_id === id)?.url.replace(/^[^?]*/, "") ?? null;
          const lifeMs = 1000 * found.expires_in;
          this.#signatures.set(id, {
            query,
            renewAt: now + lifeMs / 2,
            endsAt: now + 0.9 * lifeMs,
          });
        } else {
          const before = this.#signatures.get(id) ?? { query: "", endsAt: 0 };
          this.#signatures.set(id, { ...before, renewAt: now + RETRY_MS });
        }
      }
      this.#changed();
    }
  });
}
