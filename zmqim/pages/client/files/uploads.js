// Stores the files of messages, one after the other. A message enters the outbox only when its
// file is stored. So no message lacks its file, and no text waits for an upload.

import { asChatError, ChatError, nullIfRefused } from "../errors.js";
import { fieldsOf } from "../message.js";
import { untilAborted } from "../tasks.js";
import { measure } from "./media.js";
import { fileIdIn, payloadFor, VIDEO, VOICE } from "./shapes.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {import("../message.js").Payload} Payload */
/** @typedef {import("../state/room.js").Room} Room */
/** @typedef {(signal: AbortSignal) => Promise<Payload>} Job Returns fields of the payload. */

const WAITING_MAX = 100;

/** @type {(room: Room, message: Message) => object} */
const targetOf = (room, message) => ({ ...fieldsOf(room.channel), client_msg_no: message.number });

export class Uploads {
  #session;
  /** @type {WeakMap<Message, Job>} A failed message keeps its job for a retry. */
  #jobs = new WeakMap();
  /** @type {Map<Message, AbortController>} */
  #waiting = new Map();
  #last = Promise.resolve();

  /** @param {import("../session.js").Session} session */
  constructor(session) {
    this.#session = session;
  }

  /**
   * @param {Room} room
   * @param {Message} message
   * @param {import("../network/transfer.js").Source} file
   * @param {() => Payload} lastFields Returns the fields that replace those of the file.
   */
  upload(room, message, file, lastFields) {
    const { api } = this.#session;
    const onProgress = (/** @type {number} */ share) => {
      message.progress = share;
      this.#session.changed();
    };
    this.#jobs.set(message, async (signal) => {
      /** @type {(name: unknown, transfer: import("../network/transfer.js").Transfer) => Promise<any>} */
      const store = (name, transfer) =>
        api.upload("/file/upload", { ...targetOf(room, message), name }, { ...transfer, signal });
      const payload = payloadFor(
        await store(message.payload.name, { file, onProgress }),
        file.type ?? "",
      );
      const isMedia = payload.type === VOICE || payload.type === VIDEO;
      const media = isMedia ? await measure(/** @type {Blob} */ (file)) : null;
      if (media && payload.type === VOICE) payload.timeTrad = media.seconds;
      else if (media) {
        const { width, height, seconds, cover } = media;
        const stored = cover && (await store("cover.jpg", { file: cover }).catch(nullIfRefused));
        Object.assign(payload, { width, height, second: seconds, cover: stored?.url ?? "" });
      }
      return { ...payload, ...lastFields() };
    });
    this.send(room, message);
  }

  /**
   * Give a forwarded message its own files, so that they outlive a recall of the original.
   * @param {Room} room
   * @param {Message} message
   */
  copy(room, message) {
    const fields = ["url", "cover"].filter((field) => fileIdIn(message.payload[field]));
    const job = async () => {
      /** @type {Payload} */
      const copies = {};
      for (const field of fields) {
        const body = { ...targetOf(room, message), file_id: fileIdIn(message.payload[field]) };
        copies[field] = (await this.#session.api.call("/file/copy", body)).url;
      }
      return copies;
    };
    if (fields.length) this.#jobs.set(message, job);
    this.send(room, message);
  }

  /**
   * Send a new or failed message, after its job if it has one.
   * @param {Room} room
   * @param {Message} message
   */
  send(room, message) {
    const job = this.#jobs.get(message);
    if (!job) return this.#session.outbox.add(room, message);
    room.timeline.put(Object.assign(message, { state: "sending", problem: null }));
    this.#session.changed();
    if (this.#waiting.size >= WAITING_MAX) {
      return room.timeline.fail(message, new ChatError("outbox_full", "too many files wait"));
    }
    const ending = new AbortController();
    message.progress = 0;
    this.#waiting.set(message, ending);
    this.#last = this.#last.then(() => this.#run(room, message, job, ending.signal));
  }

  /** @param {Message} message Return true if the message still waited for its file. */
  cancel(message) {
    this.#waiting.get(message)?.abort();
    return this.#waiting.has(message);
  }

  get isBusy() {
    return this.#waiting.size > 0;
  }

  cancelAll() {
    for (const ending of this.#waiting.values()) ending.abort();
  }

  /**
   * @param {Room} room
   * @param {Message} message
   * @param {Job} job
   * @param {AbortSignal} signal
   */
  async #run(room, message, job, signal) {
    const result = signal.aborted
      ? null
      : await untilAborted(signal, job(signal)).catch(asChatError);
    this.#waiting.delete(message);
    message.progress = null;
    this.#session.changed();
    if (signal.aborted)
      room.timeline.fail(message, new ChatError("cancelled", "the upload was cancelled"));
    else if (result instanceof ChatError) room.timeline.fail(message, result);
    else {
      this.#jobs.delete(message);
      Object.assign(message.payload, result);
      this.#session.outbox.add(room, message);
    }
  }
}
