// Puts the events about changed messages of one conversation in order, and finds the gaps.
//
// The server numbers the changes of a channel. An event that carries its change needs no read if
// all earlier changes are known.

import { within } from "../tasks.js";

/** @typedef {import("../message.js").Json} Json */

/** A gateway holds back the events of a busy message for up to a second. */
const GAP_WAIT_MS = 1_500;
/** A tracked session gets each event, so a read would only burden a slow server. */
const OWN_WAIT_MS = 10_000;
const EARLY_MAX = 1_000;

export class Changes {
  /** True until the next row of the overview. After a restore, the numbers can be lower. */
  isUnsure = true;
  /** All changes up to this number are applied, or requested from the feed. */
  last = 0;
  #session;
  #room;
  /** The last applied change that a row of the overview must have. */
  #lastInRow = 0;
  /** @type {Map<number, Json | null>} Events behind a gap. Null: a later event has the change. */
  #early = new Map();
  #timer = 0;
  /** @type {Map<(isReached: true) => void, number>} */
  #waiting = new Map();

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./room.js").Room} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
  }

  /** @param {Json} event */
  takeEvent(event) {
    const number = event.change_seq;
    /** @type {Json[]} */
    const skipped = event.skipped ?? [];
    // The counts of a later event do not tell which reactions are the user's own.
    const hidesOwn = skipped.some(({ uid }) => uid === this.#session.api.uid);
    // The counts of an event include the reactions of blocked people.
    const [blocked] = this.#session.people.hidden ?? [];
    const showsBlocked = event.kind === "reaction" && this.#room.hides(blocked);
    const needsFeed = !event.change || hidesOwn || showsBlocked;
    if (needsFeed || this.isUnsure || this.#early.size > EARLY_MAX) {
      const { unread, history } = this.#room;
      this.#readUpTo(number);
      const isMark = event.kind === "reaction" || event.kind === "pin";
      // The read can stand for several changes, and a recall among them lowers the unread count.
      if (!isMark || unread.count || !history.isLoaded) this.#session.rooms.readSoon(this.#room);
      return;
    }
    for (const one of skipped) this.#early.set(one.change_seq, null);
    this.#early.set(number, event);
    this.#advance();
  }

  /** @param {number} number The counter in a row of the overview. */
  takeCounter(number) {
    if (this.isUnsure ? number !== this.last : number > this.last) this.#readUpTo(number);
    else if (number < this.#lastInRow) this.#session.rooms.readSoon(this.#room);
    this.isUnsure = false;
    this.#lastInRow = 0;
  }

  /**
   * Return true as soon as the events have brought a change, or null if they are late.
   * @param {number} number
   * @returns {Promise<true | null>}
   */
  async reach(number) {
    const { granted, connection } = this.#session;
    if (this.isUnsure || !granted.details || connection.state !== "online") return null;
    return within(
      granted.track ? OWN_WAIT_MS : GAP_WAIT_MS,
      new Promise((resolve) => {
        this.#waiting.set(resolve, number);
        this.#advance();
      }),
    );
  }

  /** @param {number} number */
  #readUpTo(number) {
    this.last = this.isUnsure ? number : Math.max(this.last, number);
    this.#room.pull();
    this.#advance();
  }

  #advance() {
    while (this.#early.has(this.last + 1)) {
      const event = this.#early.get(++this.last);
      if (event?.kind === "edit" || event?.kind === "recall") this.#lastInRow = this.last;
      if (event) this.#room.takeChange(event);
    }
    for (const number of this.#early.keys()) if (number <= this.last) this.#early.delete(number);
    for (const [resolve, number] of this.#waiting) {
      if (number <= this.last && this.#waiting.delete(resolve)) resolve(true);
    }
    if (this.#early.size) this.#timer ||= setTimeout(() => this.#closeGap(), GAP_WAIT_MS);
    else {
      clearTimeout(this.#timer);
      this.#timer = 0;
    }
  }

  #closeGap() {
    this.#readUpTo(Math.max(...this.#early.keys()));
    this.#session.rooms.readSoon(this.#room);
  }
}
