// Reads the replies of one thread into the room's timeline, and knows which range has no gap.

import { nullIfRefused } from "../errors.js";
import { Thread } from "./thread.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {{first: number, last: number}} Range `first` is 0 if no older reply exists. */
/**
 * The place of one `Thread` object.
 * @typedef {object} View
 * @property {Range} [excerpt] An old part of the thread, after a jump.
 * @property {number} jumps
 */

const PAGE_SIZE = 40;

export class Replies {
  isOpen = false;
  /** @type {Range} */
  newest = { first: 0, last: Infinity };
  /** No reply is missing from `newest.first` up to this sequence. */
  completeTo = 0;
  #session;
  #room;
  #root;
  #isFresh = false;
  /** Rises whenever replies may be missing. */
  #age = 0;
  /** @type {Set<View>} The views that have jumped. */
  #views = new Set();
  /** @type {Message[]} An open thread shows these from a restart until its next page. */
  #held = [];
  #reading = Promise.resolve();

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./threaded_room.js").ThreadedRoom} room
   * @param {number} root
   */
  constructor(session, room, root) {
    this.#session = session;
    this.#room = room;
    this.#root = root;
    /** @type {Thread} */
    this.thread = new Thread(session, room, this, root);
  }

  get isLoaded() {
    return this.#isFresh && this.#room.history.isLoaded;
  }

  get root() {
    const root = this.#root;
    return this.#room.timeline.find(root) ?? this.#held.find((one) => one.sequence === root);
  }

  /** Return the stored replies in a range, oldest first. */
  stored({ first, last } = this.newest) {
    const all = [...this.#held, ...this.#room.timeline.known];
    const own = all.filter((one) => one.threadRoot === this.#root && one.sequence);
    return [...new Map(own.map((one) => [one.sequence, one])).values()]
      .filter(({ sequence, isDeleted }) => !isDeleted && first <= sequence && sequence <= last)
      .sort((one, other) => one.sequence - other.sequence);
  }

  get #all() {
    return this.stored({ first: 0, last: Infinity }).concat(this.root ?? []);
  }

  /** @param {Message} reply A reply that was pushed or acknowledged. */
  take(reply) {
    if (!this.isOpen) return this.markOld();
    const { timeline, history } = this.#room;
    timeline.note(reply);
    if (this.isLoaded) this.completeTo = timeline.lastSequence;
    this.#session.start(history.readQuoted([reply]));
  }

  /** Note that replies may be missing. An open thread reads them at once. */
  markOld() {
    this.#isFresh = false;
    this.#age += 1;
    if (this.isOpen) this.#session.start(this.catchUp());
  }

  restart() {
    const shown = this.stored([...this.#views][0]?.excerpt);
    this.#held = this.isOpen ? shown.concat(this.root ?? []) : [];
    this.newest = { first: 0, last: Infinity };
    for (const view of this.#views) view.excerpt = undefined;
    this.completeTo = 0;
    this.#isFresh = false;
    this.#age += 1;
  }

  /** Stop showing the messages from before a restart. */
  release() {
    this.#held = [];
  }

  /** @param {View} view */
  showNewest(view) {
    view.jumps += 1;
    view.excerpt = undefined;
    this.#views.delete(view);
    this.#session.changed();
  }

  catchUp() {
    return this.#inTurn(() => this.#readNewest());
  }

  async #readNewest() {
    while (this.isOpen && !this.#isFresh) {
      const age = this.#age;
      const reads = Promise.all([this.#page(0, "older"), this.#readRoot()]);
      const [{ first, last }] = await reads.finally(() => this.release());
      if (age !== this.#age) continue;
      const isJoined = first <= this.completeTo + 1;
      this.newest.first = isJoined ? Math.min(first, this.newest.first) : first;
      this.completeTo = last;
      this.#isFresh = true;
    }
  }

  async #readRoot() {
    const room = this.#room;
    const known = room.timeline.find(this.#root);
    if (known) room.timeline.note(known);
    else await room.readMessages("/messages", { message_seqs: [this.#root] }).catch(nullIfRefused);
  }

  /**
   * Add one page. Calls during the read share that page.
   * @param {View} view
   * @param {"older" | "newer"} end
   */
  extend(view, end) {
    const range = view.excerpt ?? this.newest;
    const { first, last } = range;
    return this.#inTurn(async () => {
      if (end === "older" && first === range.first) {
        range.first = (await this.#page(first - 1, end)).first;
      } else if (end === "newer" && last === range.last) {
        range.last = (await this.#page(last + 1, end)).last;
        this.#join(view);
      }
    });
  }

  /**
   * @param {View} view
   * @param {number} sequence
   */
  async jumpTo(view, sequence) {
    const jump = ++view.jumps;
    this.#views.add(view);
    const isShown = () => this.stored(view.excerpt).some((one) => one.sequence === sequence);
    if (this.#session.connection.state !== "online" && isShown()) return;
    await this.#room.history.catchUp(); // Its first page ends each excerpt.
    return this.#inTurn(async () => {
      await this.#readNewest();
      while (jump === view.jumps && !isShown()) {
        const age = this.#age;
        const pages = [this.#page(sequence, "older"), this.#page(sequence + 1, "newer")];
        const [{ first }, { last }] = await Promise.all(pages);
        if (jump !== view.jumps || age !== this.#age) continue;
        view.excerpt = { first, last };
        return this.#join(view);
      }
    });
  }

  /** @param {View} view End its excerpt if that reaches the newest replies. */
  #join(view) {
    const { excerpt } = view;
    const { newest } = this;
    if (!excerpt || excerpt.last + 1 < newest.first || !this.completeTo) return;
    newest.first = Math.min(newest.first, excerpt.first);
    view.excerpt = undefined;
  }

  /**
   * @param {number} start 0 stands for the newest reply.
   * @param {"older" | "newer"} end
   * @returns {Promise<Range>}
   */
  async #page(start, end) {
    const { covered, more } = await this.#room.readMessages("/channel/messagesync", {
      thread: this.#root,
      start_message_seq: start,
      limit: PAGE_SIZE,
      pull_mode: Number(end === "newer"),
    });
    // An incomplete page covers no range.
    const [first, last] = covered ?? [0, 0];
    return { first: more ? first : 0, last };
  }

  /** @param {() => Promise<void>} read The ranges change by one read at a time. */
  #inTurn(read) {
    const work = async () => {
      await read();
      this.#session.changed();
      this.#session.start(this.#room.history.readQuoted(this.#all));
    };
    return (this.#reading = this.#reading.then(work, work));
  }
}
