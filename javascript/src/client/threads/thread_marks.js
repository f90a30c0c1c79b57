// Tells the server how far the user has read the threads of one conversation.

import { nullIfRefused } from "../errors.js";
import { inTurns, sleep } from "../tasks.js";

/**
 * @typedef {object} Mark
 * @property {number} thread The root, or 0 for all threads.
 * @property {number} sequence The server gets this mark.
 * @property {number} seenTo The client knows of no further reply up to this sequence.
 */

/** In this time the event of a mark arrives, and the next marks gather. */
const PAUSE_MS = 300;

export class ThreadMarks {
  /** @type {Map<number, Mark>} The marks that the badges do not have yet, by their roots. */
  due = new Map();
  /** @type {Map<number, number>} No mark goes out twice, even if its badge stays. */
  #told = new Map();
  #session;
  #room;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./threaded_room.js").ThreadedRoom} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
  }

  /** @param {number} root */
  seenTo(root) {
    return Math.max(this.due.get(root)?.seenTo ?? 0, this.due.get(0)?.seenTo ?? 0);
  }

  /** @param {Mark} mark */
  add(mark) {
    if (mark.sequence <= (this.#told.get(mark.thread) ?? 0)) return;
    this.#told.set(mark.thread, mark.sequence);
    this.due.set(mark.thread, mark);
    this.#session.changed();
    // The first list must rule out a restore.
    if (this.#session.rooms.listCount) this.repeat();
  }

  /** Send the marks that wait. */
  repeat() {
    if (this.due.size) this.#session.start(this.#store());
  }

  forget() {
    this.due.clear();
    this.#told.clear();
  }

  #store = inTurns(async () => {
    const room = this.#room;
    const marks = [];
    for (const mark of this.due.values()) {
      const body = { thread: mark.thread, message_seq: mark.sequence };
      await room.read("/thread/read", body).catch(nullIfRefused);
      marks.push(mark);
    }
    if (!marks.length) return;
    await sleep(PAUSE_MS);
    const isLast = (/** @type {Mark} */ mark) => this.due.get(mark.thread) === mark;
    if (marks.some((mark) => isLast(mark) && room.badges.has("unread", mark.thread))) {
      await this.#session.rooms.read(room);
    }
    for (const { thread } of marks.filter(isLast)) this.due.delete(thread);
    this.#session.changed();
  });
}
