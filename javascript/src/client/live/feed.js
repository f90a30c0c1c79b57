// The newest messages of a live room, its pins, and the places where messages were skipped.
//
// A paused feed keeps a second list, which gets no new messages. Edits and deletions reach both.

import { update } from "../message.js";

/** @typedef {import("../message.js").Message} Message */

/** Maximum number of messages of a room. When reached: the oldest one goes. */
const MESSAGES_MAX = 200;
/** Maximum number of messages from the history. When reached: the newest of them count as skipped. */
const OLDER_MAX = 800;

export class Feed {
  /** @type {Message[]} In the order of their sequences. A deleted one keeps its place. */
  newest = [];
  /** @type {Message[] | null} The messages at the start of the pause. */
  held = null;
  /** @type {Message[]} */
  pins = [];
  /** The number of messages since the start of the pause. */
  missed = 0;
  /** @type {WeakMap<Message, number>} The number of skipped messages before a message. */
  #skips = new WeakMap();
  #skipped = 0;
  /** @type {{messages: Message[], next?: Message, gap: number, hasAll: boolean}} */
  #older = { messages: [], gap: 0, hasAll: false };

  /** The messages from the history. They go when the message that followed them goes. */
  get #earlier() {
    const [next] = this.held ?? this.newest;
    if (next !== this.#older.next) this.#older = { messages: [], next, gap: 0, hasAll: false };
    return this.#older;
  }

  get shown() {
    return [...this.#earlier.messages, ...(this.held ?? this.newest)];
  }

  /** True if the history has nothing before `shown`. */
  get hasAll() {
    return this.#earlier.hasAll;
  }

  get #known() {
    return [...this.#older.messages, ...(this.held ?? []), ...this.newest, ...this.pins];
  }

  /**
   * @param {Message[]} page The messages before `shown`.
   * @param {boolean} hasMore
   */
  putOlder(page, hasMore) {
    const older = this.#earlier;
    older.messages.unshift(...page);
    older.gap += older.messages.splice(OLDER_MAX).length;
    older.hasAll = !hasMore || !page.length;
  }

  /** Drop the messages from the history, so that the reader can page through a gap again. */
  dropOlder(onlyWithGap = false) {
    if (!onlyWithGap || this.#older.gap) this.#older = { messages: [], gap: 0, hasAll: false };
  }

  /** @param {number} end The last sequence to hold. If none is left up to it, hold the newest. */
  hold(end) {
    const stays = this.newest.filter((one) => one.sequence <= end);
    this.held = stays.length ? stays : [...this.newest];
    this.missed = this.newest.length - this.held.length;
  }

  resume() {
    this.dropOlder(true);
    this.held = null;
    this.missed = 0;
  }

  /**
   * A message that stays keeps its object, and a pause keeps its end. Older messages go, because
   * nothing tells whether they were deleted meanwhile.
   * @param {Message[]} messages
   * @param {number[]} leftOut The sequences of the messages that did not fit into the entry.
   */
  replace(messages, leftOut) {
    this.dropOlder();
    const known = new Map(this.newest.map((one) => [one.id, one]));
    this.newest = messages.map((one) => {
      const old = known.get(one.id) ?? one;
      const isSame = JSON.stringify(old.payload) === JSON.stringify(one.payload);
      return Object.assign(old, one, isSame && { payload: old.payload });
    });
    if (this.held) this.hold(this.held.at(-1)?.sequence ?? 0);
    this.#skips = new WeakMap();
    this.#skipped = 0;
    for (const sequence of leftOut) {
      const next = this.newest.find((one) => one.sequence > sequence);
      if (next) this.#skips.set(next, (this.#skips.get(next) ?? 0) + 1);
      else this.#skipped += 1;
    }
  }

  /** @param {number} count So many messages are missing before the next pushed one. */
  skip(count) {
    this.#skipped += count;
    if (this.held) this.missed += count;
  }

  /** @param {Message} message A pushed message. */
  push(message) {
    const kept = this.put(message);
    if (this.#skipped) this.#skips.set(kept, this.#skipped);
    this.#skipped = 0;
  }

  /** @param {Message} message Return the message, or the earlier object of its sequence. */
  put(message) {
    const { newest } = this;
    const before = newest.findLastIndex((one) => one.sequence <= message.sequence);
    if (newest[before]?.sequence === message.sequence) return newest[before];
    newest.splice(before + 1, 0, message);
    if (newest.length > MESSAGES_MAX) newest.shift();
    if (this.held) this.missed += 1;
    return message;
  }

  /** @param {Message} edited */
  edit(edited) {
    for (const one of this.#known) if (one.sequence === edited.sequence) update(one, edited);
  }

  /** @param {number[]} sequences */
  delete(sequences) {
    const gone = new Set(sequences.map(Number));
    for (const one of this.#known) {
      if (gone.has(one.sequence))
        Object.assign(one, { isDeleted: true, payload: {}, stream: null });
    }
  }

  /**
   * Return the number of skipped messages before each shown message that has some.
   * @param {(message: Message) => boolean} shows
   */
  skipsBefore(shows) {
    /** @type {Map<Message, number>} */
    const found = new Map();
    let count = 0;
    const { next, gap } = this.#earlier;
    for (const one of this.shown) {
      count += (this.#skips.get(one) ?? 0) + (one === next ? gap : 0);
      if (!count || !shows(one)) continue;
      found.set(one, count);
      count = 0;
    }
    return found;
  }

  /**
   * Return the next time at which a message expires, or Infinity.
   * @param {number} now
   */
  expiryAfter(now) {
    return Math.min(...this.#known.map((one) => one.expiresAt).filter((time) => time > now));
  }
}
