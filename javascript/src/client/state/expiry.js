// Removes the messages whose time is over. Reads the unread counts that an expiry may have lowered,
// and the streams that silence may have broken. The server sends no event for any of these.

import { promisedPauseOf } from "../message.js";

/** @typedef {import("../message.js").Message} Message */

const WAIT_MS_MAX = 3_600_000;
/** A stream breaks after 30 minutes without an event. Most have their last one within a minute. */
const SILENCE_MS = 31 * 60_000;
/** Many expiring messages cause one read of their row in this time. */
const RECOUNT_MS = 2_000;
/** Streams whose promised pauses end within this time share one read. */
const LOOK_MS = 2_000;

export class Expiry {
  #session;
  #due = Infinity;
  #timer = 0;
  /** @type {Map<string, {event: number, pause: number, due: number}>} Promised events, by message id. */
  #promises = new Map();

  /** @param {import("../session.js").Session} session */
  constructor(session) {
    this.#session = session;
  }

  /** @param {Message | null} message A message that the client shows. */
  watch(message) {
    const { now } = this.#session.connection;
    this.#sweepAt(message?.expiresAt || Infinity);
    if (!message?.stream?.isOpen) return;
    this.#sweepAt(now + SILENCE_MS - ((now - message.time) % SILENCE_MS));
    if (promisedPauseOf(message)) {
      const { id, stream } = message;
      if (stream.event > (this.#promises.get(id)?.event ?? -1))
        this.#expect(id, stream.event, promisedPauseOf(message));
      this.#sweepAt(this.#promises.get(id)?.due ?? Infinity);
    }
  }

  /**
   * @param {string} id
   * @param {number} event
   * @param {number} pause
   */
  #expect(id, event, pause) {
    const due = LOOK_MS * (Math.ceil((this.#session.connection.now + pause) / LOOK_MS) + 1);
    this.#promises.set(id, { event, pause, due });
  }

  /** Return the ids of the streams whose promised event has not come, and wait anew for each. */
  #takeOverdue() {
    const { connection, rooms } = this.#session;
    const overdue = new Set();
    if (!this.#promises.size) return overdue;
    const shown = rooms.all.flatMap((room) => [room.preview, ...room.timeline.known]);
    const open = new Set(shown.map((one) => one?.stream?.isOpen && one.id));
    for (const [id, { event, pause, due }] of this.#promises) {
      if (!open.has(id)) this.#promises.delete(id);
      else if (due <= connection.now) {
        overdue.add(id);
        // A server that does not know the promise would otherwise get reads without end.
        this.#expect(id, event, connection.state === "online" ? 2 * pause : pause);
      }
    }
    return overdue;
  }

  /**
   * Read a row again when a counted message expires. Only the server knows if it still counts.
   * @param {import("./room.js").Room} room
   * @param {number} [time]
   */
  recount(room, time) {
    const due = Math.max(time || Infinity, this.#session.connection.now + RECOUNT_MS);
    room.recountAt = Math.min(room.recountAt, due);
    this.#sweepAt(due);
  }

  /** @param {number} due */
  #sweepAt(due) {
    const { connection } = this.#session;
    if (due >= this.#due) return;
    clearTimeout(this.#timer);
    if (connection.state === "ended") return;
    this.#due = due;
    this.#timer = setTimeout(() => this.sweep(), Math.min(due - connection.now, WAIT_MS_MAX));
  }

  /** Remove the expired messages, and wait for the next one. */
  sweep() {
    const { connection, rooms } = this.#session;
    clearTimeout(this.#timer);
    this.#due = Infinity;
    /** @param {Message} message */
    const isOver = (message) => {
      if (message.expiresAt && message.expiresAt <= connection.now) return true;
      this.watch(message);
      return false;
    };
    const overdue = this.#takeOverdue();
    /** @param {Message | null} one */
    const mayBeBroken = (one) =>
      one?.stream?.isOpen &&
      (overdue.has(one.id) || (one.stream.event && one.time + SILENCE_MS <= connection.now));
    for (const room of rooms.all) {
      if (
        connection.state === "online" &&
        [room.preview, ...room.timeline.known].some(mayBeBroken)
      ) {
        room.markOld();
        rooms.readSoon(room);
      }
      if (room.recountAt <= connection.now) {
        room.recountAt = Infinity;
        if (room.unread.count || room.unread.isMentioned) rooms.readSoon(room);
      }
      this.#sweepAt(room.recountAt);
      room.timeline.forget(isOver);
      if (!room.preview || !isOver(room.preview)) continue;
      room.row = { ...room.row, active_at: room.preview.time };
      room.preview = null;
    }
    this.#session.changed();
  }
}
