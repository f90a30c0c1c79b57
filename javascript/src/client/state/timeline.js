// The known messages of one conversation, in order and without repeats. Nothing here makes a call.

import { update } from "../message.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {{first: number, last: number, hasOlder: boolean}} Excerpt An old part of the history. */

export class Timeline {
  /** @type {Message[]} The newest messages. */
  messages = [];
  hasOlder = true;
  /** `messages` lacks only replies in threads up to this sequence. 0 for a flat history. */
  coveredTo = 0;
  /** @type {Map<number, Message>} Changed, pinned and quoted messages, and those of excerpts. */
  #noted = new Map();
  /** @type {WeakSet<Message>} The messages that may have changed before the present cursor. */
  #stale = new WeakSet();
  /** @type {WeakMap<Message, number>} The last sequence at the time when a message failed. */
  #failedAfter = new WeakMap();

  #watch;
  #newest;

  /**
   * @param {(message: Message) => void} watch Gets each message that is added or updated.
   * @param {() => number | undefined} newest Returns the last sequence before any page is loaded.
   */
  constructor(watch, newest) {
    this.#watch = watch;
    this.#newest = newest;
  }

  get firstSequence() {
    return this.messages.find((one) => one.sequence)?.sequence ?? 0;
  }

  get lastSequence() {
    return Math.max(this.coveredTo, this.messages.findLast((one) => one.sequence)?.sequence ?? 0);
  }

  /** All messages, in no order. */
  get known() {
    return [...new Set([...this.messages, ...this.#noted.values()])];
  }

  /** @param {Excerpt} [excerpt] Return its messages, or else the newest ones. */
  shown(excerpt) {
    return excerpt
      ? this.notedWith(({ sequence }) => excerpt.first <= sequence && sequence <= excerpt.last)
      : this.messages;
  }

  /** @param {(message: Message) => boolean} test */
  notedWith(test) {
    return [...this.#noted.values()]
      .filter(test)
      .sort((one, other) => one.sequence - other.sequence);
  }

  /** @param {number} sequence */
  find(sequence, among = this.messages) {
    return this.#noted.get(sequence) ?? among.findLast((one) => one.sequence === sequence);
  }

  /** @param {Partial<Message>} wanted Return the message with this number and sender. */
  withNumber({ number, sender }) {
    return this.messages.find((one) => one.number === number && one.sender === sender);
  }

  /**
   * Take the state of a message without adding it to `messages`, where it could leave a gap.
   * @param {Message} given
   */
  note(given) {
    const known = this.find(given.sequence) ?? given;
    this.#update(known, given);
    this.#noted.set(given.sequence, known);
  }

  /**
   * Add a message, or update the message if it is here already. Return the kept object.
   * @param {Message} given
   */
  put(given) {
    return this.putAll([given])[0];
  }

  /**
   * Put different messages, and return the kept objects. This passes over `messages` only a few
   * times, however long the page is.
   * @param {Message[]} page
   */
  putAll(page) {
    const sequences = new Set(page.map((one) => one.sequence));
    const near = this.messages.filter((one) => !one.sequence || sequences.has(one.sequence));
    const replaced = new Set();
    const added = page.map((given) => {
      const { number, sender, sequence } = given;
      const unsent = near.find(
        (one) => !one.sequence && one.number === number && one.sender === sender,
      );
      const stored = sequence ? this.find(sequence, near) : undefined;
      const kept = unsent ?? stored ?? given;
      this.#update(kept, given);
      // A change can overtake the answer to the send.
      if (unsent && stored) update(kept, stored);
      if (this.#noted.has(sequence)) this.#noted.set(sequence, kept);
      replaced.add(kept).add(stored);
      return kept;
    });
    this.messages = [...this.messages.filter((one) => !replaced.has(one)), ...added];
    this.messages.sort((one, other) => this.#placeOf(one) - this.#placeOf(other));
    return added;
  }

  /**
   * @param {Message} message
   * @param {import("../errors.js").ChatError} problem
   */
  fail(message, problem) {
    if (message.sequence) return; // The server has stored an earlier attempt.
    this.#failedAfter.set(message, this.lastSequence || (this.#newest() ?? 0));
    Object.assign(message, { state: "failed", problem });
  }

  /** @param {(message: Message) => boolean} test */
  remove(test) {
    this.messages = this.messages.filter((one) => !test(one));
  }

  /** @param {(message: Message) => boolean} test Also remove such pinned and quoted messages. */
  forget(test) {
    this.remove(test);
    for (const { sequence } of this.notedWith(test)) this.#noted.delete(sequence);
  }

  /** Distrust the stored messages up to a sequence. The next `putNewest` replaces them. */
  restart(last = Infinity) {
    this.coveredTo = 0;
    this.#noted.clear();
    this.#stale = new WeakSet(this.messages.filter((one) => one.sequence && one.sequence <= last));
  }

  /**
   * Take the newest page of the history. Forget older messages if a gap lies before the page.
   * @param {Message[]} page
   * @param {boolean} hasOlder
   */
  putNewest(page, hasOlder, coveredTo = 0) {
    this.putAll(page);
    this.remove((one) => this.#stale.has(one));
    const known = new Set(this.messages.map((one) => one.sequence));
    let first = page[0]?.sequence ?? 0;
    while (hasOlder && first > 1 && known.has(first - 1)) first -= 1;
    if (hasOlder && first <= this.coveredTo) first = this.firstSequence;
    this.coveredTo = coveredTo;
    this.remove(({ sequence }) => sequence > 0 && sequence < first);
    this.hasOlder = hasOlder && first > 1;
  }

  /**
   * Add a page that ends at `last` to an excerpt, or to a new one. Return the excerpt, or nothing
   * if it has reached `messages` and so has ended.
   * @param {Message[]} page
   * @param {number} last
   * @param {boolean} hasOlder
   * @param {Excerpt} [excerpt]
   */
  putExcerpt(page, last, hasOlder, excerpt) {
    for (const message of page) this.note(message);
    const first = page[0]?.sequence ?? 0;
    excerpt ??= { first, last, hasOlder };
    if (first <= excerpt.first) Object.assign(excerpt, { first, hasOlder: hasOlder && first > 1 });
    excerpt.last = Math.max(excerpt.last, last);
    if (excerpt.last + 1 < this.firstSequence) return excerpt;
    this.putAll(this.shown(excerpt));
    this.hasOlder = excerpt.hasOlder;
  }

  /**
   * Forget all but the newest stored messages.
   * @param {number} count
   */
  trim(count) {
    const end = this.messages.filter((one) => one.sequence).at(-count - 1)?.sequence;
    if (!end) return;
    this.remove(({ sequence }) => sequence > 0 && sequence <= end);
    this.hasOlder = true;
  }

  /**
   * @param {Message} known
   * @param {Message} given
   */
  #update(known, given) {
    if (this.#stale.delete(known)) Object.assign(known, given);
    else update(known, given);
    this.#watch(known);
  }

  /**
   * A message that is being sent stands last. A failed message stays where it was then.
   * @param {Message} message
   */
  #placeOf(message) {
    if (message.state === "failed") return (this.#failedAfter.get(message) ?? 0) + 0.5;
    return message.sequence || Number.MAX_SAFE_INTEGER;
  }
}
