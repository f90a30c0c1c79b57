// Removes the messages whose time is over. The server sends no event for that.

/** @typedef {import("../message.js").Message} Message */

const WAIT_MS_MAX = 3_600_000;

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
    const { connection } = this.#session;
    if (!message?.expiresAt || message.expiresAt >= this.#due) return;
    clearTimeout(this.#timer);
    if (connection.state === "ended") return;
    this.#due = message.expiresAt;
    this.#timer = setTimeout(() => this.sweep(), Math.min(this.#due - connection.now, WAIT_MS_MAX));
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
    for (const room of rooms.all) {
      room.threaded?.badges.checkExpiry();
      room.timeline.forget(isOver);
      if (!room.preview || !isOver(room.preview)) continue;
      room.row = { ...room.row, active_at: room.preview.time };
      room.preview = null;
    }
    this.#session.changed();
  }
}
