// The inner state of a conversation whose replies stand in threads.
//
// The room's timeline has all known messages, so one feed of changes keeps the replies true too.
// The pages of the history leave out the replies, and each open thread reads its own.

import { applyEvent, fieldsOf, newMessage, storedMessage } from "../message.js";
import { Room } from "../state/room.js";
import { Badges } from "./badges.js";
import { Replies } from "./replies.js";
import { ThreadList } from "./thread_list.js";
import { ThreadMarks } from "./thread_marks.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../message.js").Message} Message */

/** Maximum number of pushed replies among the newest messages. When reached: the oldest goes. */
const PUSHED_MAX = 100;
const STREAMS_MAX = 100;
/** A page of the history that ends so many roots later still joins the page before it. */
const ROOTS_AHEAD = 20;

export class ThreadedRoom extends Room {
  #session;
  /** @type {Map<number, Replies>} */
  #replies = new Map();
  /** The user lacks the roots below this sequence. Their replies stand in the conversation. */
  firstRoot = 0;
  /** @type {WeakMap<Message, Message>} The markers that stand for the roots of blocked people. */
  #markers = new WeakMap();
  /** Rises when the timeline restarts. A page that was requested earlier no longer fits. */
  #view = 0;
  /** @type {string[]} The ids of the last streams that the timeline lacks. */
  #unknownStreams = [];

  /**
   * @param {import("../session.js").Session} session
   * @param {import("../message.js").Channel} channel
   */
  constructor(session, channel) {
    super(session, channel);
    this.#session = session;
    /** @type {ThreadedRoom} */
    this.threaded = this;
    /** @type {Badges} */
    this.badges = new Badges(session, this);
    /** @type {ThreadMarks} */
    this.threadMarks = new ThreadMarks(session, this);
    /** @type {ThreadList} */
    this.threadList = new ThreadList(session, this);
  }

  /** The history asks for each page with these fields. */
  get filter() {
    return { roots_only: true, deleted_to_seq: this.row.deleted_to_seq || undefined };
  }

  /**
   * @param {Message[]} messages
   * @returns {Message[]} Those that the conversation shows.
   */
  rootsOf(messages) {
    return messages.flatMap((one) =>
      this.folds(one) ? [] : this.shows(one) ? [one] : this.#markerFor(one),
    );
  }

  /**
   * Return a marker for a blocked person's root, so that the replies of others can be opened.
   * @param {Message} root
   * @returns {Message[]}
   */
  #markerFor(root) {
    const { id, sequence, time, expiresAt, change, thread } = root;
    const isOnlyHidden = !thread || (thread.count === 1 && this.hides(thread.lastSender));
    const fields = { id, number: id, sequence, time, expiresAt, change, thread, isDeleted: true };
    if (isOnlyHidden) return [];
    const marker = Object.assign(this.#markers.get(root) ?? newMessage({}), fields);
    this.#markers.set(root, marker);
    return this.shows(marker) ? [marker] : [];
  }

  /** @param {number} root */
  repliesTo(root) {
    const replies = this.#replies.get(root) ?? new Replies(this.#session, this, root);
    this.#replies.set(root, replies);
    return replies;
  }

  /** @param {Message} message Return true for a reply that only its thread shows. */
  folds({ threadRoot, sequence, isDeleted }) {
    const hasRoot = threadRoot >= this.firstRoot && threadRoot > (this.row.deleted_to_seq ?? 0);
    return threadRoot > 0 && (hasRoot || isDeleted || !sequence);
  }

  /**
   * @param {Message} message
   * @returns {boolean}
   */
  isUnread(message) {
    const { threadRoot: root, sequence, sender } = message;
    if (!root) return super.isUnread(message) || this.#isCounted(message);
    const read = Math.max(this.badges.readTo(root), this.threadMarks.seenTo(root));
    return sender !== this.#session.api.uid && sequence > read && this.threadList.of(root).isUnread;
  }

  /**
   * Return true if the row's count of unread messages reaches back to this one. The count skips the
   * replies, so the sequences alone do not tell.
   * @param {Message} message
   */
  #isCounted({ sequence }) {
    const { last_msg_seq: rowEnd, read_seq: read } = this.row;
    if (!this.history.isLoaded || sequence <= read) return false;
    const laterCount = this.timeline.messages
      .filter((one) => one.sequence && one.sequence <= rowEnd && !one.threadRoot)
      .reverse()
      .findIndex((one) => one.sequence === sequence);
    return laterCount >= 0 && this.unread.has(rowEnd - laterCount);
  }

  // ---- what arrives ----

  /**
   * @param {Message} message
   * @param {boolean} hasRedDot
   */
  take(message, hasRedDot) {
    const { timeline, history } = this;
    const { firstSequence } = timeline;
    const kept = super.take(message, hasRedDot);
    if (history.isLoaded) history.pageEnd = timeline.coveredTo = timeline.lastSequence;
    if (!message.threadRoot) return kept;
    // The operator may have switched threads off while an own reply waited in the outbox.
    if (!this.#session.hasThreads) this.markOld();
    this.badges.takeReply(message);
    this.#replies.get(message.threadRoot)?.take(kept ?? message);
    const pushed = timeline.messages.filter((one) => one.sequence && this.folds(one));
    const surplus = new Set(pushed.slice(0, -PUSHED_MAX));
    // A late answer to a send would leave a gap before the newest messages.
    if (kept && kept.sequence < firstSequence) surplus.add(kept);
    timeline.remove((one) => surplus.has(one));
    return kept;
  }

  /** @param {Parameters<Room["takeRow"]>} given */
  takeRow(...given) {
    super.takeRow(...given);
    this.badges.takeRow();
    this.threadMarks.repeat();
  }

  /**
   * @param {string} type
   * @param {Json} event
   */
  takeEvent(type, event) {
    if (type === "thread.updated") this.badges.takeEvent(event);
    if (type.startsWith("stream.") && this.#isOutOfSight(event.message_idstr)) {
      const { preview } = this;
      if (!preview || preview.id !== event.message_idstr || applyEvent(preview, type, event))
        return;
    }
    // The recall of a reply also changes its root, and only the feed has that change.
    const skipsChange = event.kind === "recall" && event.change_seq > this.changes.last + 1;
    super.takeEvent(type, skipsChange ? { ...event, change: null } : event);
  }

  /**
   * Return true for a streamed reply that the client neither has nor awaits. An event does not say
   * whether its message is a reply, so the first event still reads the history.
   * @param {string} id
   */
  #isOutOfSight(id) {
    const isKnown = this.timeline.known.some((one) => one.id === id);
    const isAwaited = [...this.#replies.values()].some((one) => one.isOpen && !one.isLoaded);
    if (isKnown || isAwaited || !this.history.isLoaded) return false;
    if (this.#unknownStreams.includes(id)) return true;
    this.#unknownStreams = [...this.#unknownStreams, id].slice(-STREAMS_MAX);
    return false;
  }

  forget() {
    super.forget();
    this.row.threads = undefined;
    this.badges = new Badges(this.#session, this);
    this.threadMarks.forget();
    for (const replies of this.#replies.values()) replies.release();
  }

  // ---- what the history tells and asks ----

  /** Note that the timeline is about to drop its messages. */
  takeRestart() {
    this.#view += 1;
    for (const replies of this.#replies.values()) replies.restart();
  }

  /**
   * @param {Json} found A page of the history.
   * @param {boolean} [isNewest] The history reads that page whenever messages may be missing.
   */
  takePage(found, isNewest) {
    const shown = isNewest ? this.timeline.messages.filter((one) => !this.folds(one)) : [];
    const lacking = [
      ...found.messages.map((/** @type {Json} */ row) => row.thread_seq ?? 0),
      ...shown.map((one) => one.threadRoot),
    ];
    const first = Math.max(found.first_message_seq ?? 0, Math.max(...lacking) + 1);
    this.firstRoot = isNewest ? first : Math.max(this.firstRoot, first);
    if (isNewest) for (const replies of this.#replies.values()) replies.markOld();
  }

  /**
   * Return the end of the next page of roots if replies can lie before that page, or else 0.
   * @param {number} last The end of an excerpt.
   * @returns {Promise<number>}
   */
  async endOfRootsAfter(last) {
    if (this.timeline.find(last)?.threadRoot === 0) return 0;
    const body = { start_message_seq: last + 1, limit: ROOTS_AHEAD, pull_mode: 1, ...this.filter };
    return (await this.read("/channel/messagesync", body)).covered?.[1] ?? 0;
  }

  // ---- calls ----

  /**
   * @param {string} path
   * @param {object} body
   */
  read(path, body) {
    return this.#session.api.insist(path, { ...fieldsOf(this.channel), ...body });
  }

  /**
   * Read messages into the timeline, and return the answer.
   * @param {string} path
   * @param {object} body
   * @param {(found: Json) => Json[]} rowsIn
   * @returns {Promise<Json>}
   */
  readMessages(path, body, rowsIn = (found) => found.messages) {
    const work = async () => {
      for (;;) {
        const view = this.#view;
        const found = await this.read(path, body);
        if (view !== this.#view) continue;
        for (const row of rowsIn(found)) this.timeline.note(storedMessage(row));
        return found;
      }
    };
    return this.history.whileReading(work());
  }
}
