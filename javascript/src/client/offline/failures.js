// Keeps each failed message over a restart, until its conversation has been on the screen.

import { ChatError } from "../errors.js";
import { newMessage } from "../message.js";
import { isChannel, isMessage, parsed } from "./records.js";
import { FAILED } from "./user_store.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../network/outbox.js").Entry} Entry */

/** Further failed messages stay only in memory. */
const KEPT_MAX = 100;
/** The user may be unable to open the conversation, for example after a removal. */
const KEPT_MS_MAX = 7 * 86_400_000;

export class Failures {
  #session;
  #store;
  #report;
  /** @type {Map<string, Entry>} */
  #unseen = new Map();
  /** @type {Set<string>} The keys whose removal still waits. A restore must not show them again. */
  #ended = new Set();
  #isRestored = false;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./user_store.js").UserStore} store
   * @param {(work: Promise<unknown>) => Promise<unknown>} report Tells the app of a store's error.
   */
  constructor(session, store, report) {
    this.#session = session;
    this.#store = store;
    this.#report = report;
    session.listeners.add({ name: "change", listener: () => this.#takeChange() });
  }

  /**
   * Store a message that has left the outbox, if it has failed out of sight.
   * @param {Entry} entry
   * @param {Json} row
   */
  keep(entry, row) {
    const { problem, number } = entry.message;
    if (!problem || problem.code === "cancelled" || this.#isShown(entry)) return;
    if (this.#unseen.size >= KEPT_MAX) return;
    this.#unseen.set(FAILED + number, entry);
    const { code, message, status, reason, hint } = problem;
    const record = { ...row, problem: { code, message, status, reason, hint }, time: Date.now() };
    this.#change(() => this.#store.set(FAILED + number, JSON.stringify(record)));
  }

  get #isInFront() {
    return this.#session.connection.state === "online" && !globalThis.document?.hidden;
  }

  /** @param {Entry} entry */
  #isShown({ room, message }) {
    const isOpen = this.#isInFront && room.isOpen && room.history.isLoaded;
    const replies = message.threadRoot ? room.threaded?.repliesTo(message.threadRoot) : null;
    return isOpen && (replies?.isOpen ?? room.conversation.messages.includes(message));
  }

  #takeChange() {
    // An app has its listeners by the time of the first list.
    if (!this.#isRestored && this.#isInFront && this.#session.rooms.listCount) {
      this.#isRestored = true;
      this.#change(() => this.#restore());
    }
    for (const [key, entry] of this.#unseen) {
      const { room, message } = entry;
      if (message.problem && room.timeline.messages.includes(message)) {
        if (!this.#isShown(entry)) continue;
        // The history that has come since the failure would push the message off the screen.
        room.timeline.fail(message, message.problem);
        room.timeline.put(message);
        this.#session.changed();
      }
      this.#unseen.delete(key);
      this.#ended.add(key);
      this.#change(async () => {
        await this.#store.remove(key);
        this.#ended.delete(key);
      });
    }
  }

  async #restore() {
    const store = this.#store;
    /** @type {Json[]} */
    const records = [];
    for (const key of await store.keys()) {
      if (!key.startsWith(FAILED) || this.#unseen.has(key) || this.#ended.has(key)) continue;
      const record = parsed(await store.get(key));
      const isWhole = isChannel(record?.channel) && isMessage(record.message) && record.problem;
      if (isWhole && Date.now() - record.time < KEPT_MS_MAX) records.push({ ...record, key });
      else await store.remove(key);
    }
    for (const { key, ...record } of records.sort((one, other) => one.place - other.place)) {
      if (!this.#show(key, record)) await store.remove(key);
      else if (!record.isTold) await store.set(key, JSON.stringify({ ...record, isTold: true }));
    }
  }

  /**
   * Return false if the client has the message already. Only the first restart repeats `failed`.
   * @param {string} key
   * @param {Json} record
   */
  #show(key, { channel, message: fields, job, problem, isTold }) {
    const { rooms, outbox } = this.#session;
    const room = rooms.at(channel);
    if (room.timeline.withNumber(fields)) return false;
    const message = room.timeline.put(newMessage(fields));
    const entry = { room, message, job };
    outbox.cancel([entry]); // The outbox keeps the entry for a retry.
    message.problem = new ChatError(problem.code, problem.message, problem);
    this.#unseen.set(key, entry);
    if (!isTold) this.#session.emit("failed", { conversation: room.conversation, message });
    return true;
  }

  /** @param {() => Promise<unknown>} work */
  #change(work) {
    this.#report(this.#store.change(work));
  }
}
