// Stores the files of the messages in the outbox, one after the other. The outbox sends a message
// only when its file is stored. So no message lacks its file, and no text waits for an upload.

import { asChatError, ChatError } from "../errors.js";
import { inTurns, untilAborted } from "../tasks.js";
import { fileIdIn } from "./shapes.js";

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
    const work = this.#session.api
      .storing()
      .then(({ store }) => store(this.#session, entry, signal));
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
}
