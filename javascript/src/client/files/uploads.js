// Stores the files of the messages in the outbox, one after the other. The outbox sends a message
// only when its file is stored. So no message lacks its file, and no text waits for an upload.

import { asChatError, ChatError, nullIfRefused } from "../errors.js";
import { fieldsOf } from "../message.js";
import { inTurns, untilAborted } from "../tasks.js";
import { fileIdIn, payloadFor, VIDEO, VOICE } from "./shapes.js";

/** @typedef {import("../message.js").Payload} Payload */
/** @typedef {import("../network/outbox.js").Entry} Entry */
/** @typedef {import("../network/transfer.js").Source} Source */
/**
 * @typedef {object} Job What must happen before a message can go out.
 * @property {Source} [file] The file to upload. Without it, the server copies the payload's files.
 * @property {string[]} [given] The fields of the payload that the app has set itself.
 * @property {Record<string, string>} [places] See `Transfer`. The offline copy keeps them.
 * @property {boolean} [isKept] True if the job outlives a restart.
 */

/** @param {Payload} payload Return the names of the fields that have a file of this server. */
export const fileFieldsIn = (payload) =>
  ["url", "cover"].filter((field) => fileIdIn(payload[field]));

/** @param {Entry} entry */
const targetOf = ({ room, message }) => ({
  ...fieldsOf(room.channel),
  client_msg_no: message.number,
});

/** @param {ChatError} error Return true if the next connection or login can end the error. */
const canPass = ({ isTemporary, status, code }) =>
  isTemporary || status === 401 || code === "no_token";

export class Uploads {
  #session;
  /** @type {{entry: Entry, ending: AbortController, wasAway?: boolean} | null} */
  #running = null;

  /** @param {import("../session.js").Session} session */
  constructor(session) {
    this.#session = session;
  }

  /** Follow a change of the connection or of the outbox. */
  check() {
    const { connection, outbox } = this.#session;
    const running = this.#running;
    if (running) {
      running.wasAway ||= connection.state !== "online";
      if (connection.state === "ended" || !outbox.waiting.includes(running.entry)) {
        running.ending.abort();
      }
    }
    this.#session.start(this.#flush());
  }

  #flush = inTurns(async () => {
    const { connection, outbox } = this.#session;
    const entry = await outbox.next(true);
    // An upload needs no socket, so it also runs in the background.
    if (!entry?.job || connection.state === "ended" || connection.state === "lost") return;
    const { job, message } = entry;
    const running = {
      entry,
      ending: new AbortController(),
      wasAway: connection.state !== "online",
    };
    const { signal } = running.ending;
    this.#running = running;
    const work = job.file ? this.#upload(entry, job.file, signal) : this.#copy(entry);
    const result = await untilAborted(signal, work).catch(asChatError);
    const isTemporary = result instanceof ChatError && canPass(result);
    // A socket without a network seems open for a while. Only an answer puts the blame on the upload.
    if (isTemporary && !signal.aborted) {
      await connection.request("ping").catch((error) => (running.wasAway ||= error.isTemporary));
    }
    this.#running = null;
    if (signal.aborted || (isTemporary && running.wasAway)) {
      message.progress &&= 0;
      this.#session.changed();
    } else if (result instanceof ChatError) outbox.fail(entry, result);
    else {
      for (const field of job.given ?? []) delete result[field];
      Object.assign(message.payload, result);
      entry.job = message.progress = null;
      outbox.changed();
    }
  });

  /**
   * Return the fields of the payload.
   * @param {Entry} entry
   * @param {Source} file
   * @param {AbortSignal} signal
   */
  async #upload(entry, file, signal) {
    if (!("slice" in file || file.uri)) {
      throw new ChatError("file_lost", "the app was closed before the upload: pick the file again");
    }
    const { api } = this.#session;
    const { message } = entry;
    const onProgress = (/** @type {number} */ share) => {
      if (!signal.aborted) message.progress = share;
      this.#session.changed();
    };
    const places = entry.job ? (entry.job.places ??= {}) : {};
    const onPlace = () => this.#session.copy?.unsent.keep();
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
   * @param {Entry} entry
   */
  async #copy(entry) {
    const { payload } = entry.message;
    /** @type {Payload} */
    const copies = {};
    for (const field of fileFieldsIn(payload)) {
      const body = { ...targetOf(entry), file_id: fileIdIn(payload[field]) };
      copies[field] = (await this.#session.api.call("/file/copy", body)).url;
    }
    return copies;
  }
}
