// Removes the messages whose time is over. Reads the unread counts that an expiry may have lowered,
// and the streams that silence may have broken. The server sends no event for any of these.

/** @typedef {import("../message.js").Message} Message */

const WAIT_MS_MAX = 3_600_000;
/** A stream breaks after 30 minutes without an event. Most have their last one within a minute. */
const SILENCE_MS = 31 * 60_000;
/** Many expiring messages cause one read of their row in this time. */
const RECOUNT_MS = 2_000;

export class Expiry {
  #session;
  #due = Infinity;
  #timer = 0;

  /** @param {import("../session.js").Session} session */
  constructor(session) {
    this.#session = session;
  }

  /** @param {Message | null} message A message that the client shows. */
  watch(message) {
    const { now } = this.#session.connection;
    this.#sweepAt(message?.expiresAt || Infinity);
    if (message?.stream?.isOpen)
      this.#sweepAt(now + SILENCE_MS - ((now - message.time) % SILENCE_MS));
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
    /** @param {Message | null} one */
    const mayBeBroken = (one) =>
      one?.stream?.isOpen && one.stream.event && one.time + SILENCE_MS <= connection.now;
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
