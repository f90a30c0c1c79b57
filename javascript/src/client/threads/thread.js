// A thread as an app sees it. Its names are those of a conversation.

import { ChatError } from "../errors.js";
import { fieldsOf, TEXT } from "../message.js";

/** @typedef {import("../conversation.js").Conversation} Conversation */
/** @typedef {import("../message.js").Message} Message */

export class Thread {
  #session;
  #room;
  #replies;
  #opens = 0;
  /** @type {import("./replies.js").View} */
  #view = { jumps: 0 };

  /**
   * Apps get their threads from a conversation.
   * @param {import("../session.js").Session} session
   * @param {import("./threaded_room.js").ThreadedRoom} room
   * @param {import("./replies.js").Replies} replies
   * @param {number} sequence
   */
  constructor(session, room, replies, sequence) {
    this.#session = session;
    this.#room = room;
    this.#replies = replies;
    /** @readonly @type {Conversation} */
    this.conversation = room.conversation;
    /** @readonly @type {number} The sequence of the root. */
    this.sequence = sequence;
  }

  /** @returns {Message | null} Null until the root is read, and if the user cannot see it. */
  get root() {
    const { root } = this.#replies;
    return root && root.sequence >= this.#room.firstRoot && this.#shows(root) ? root : null;
  }

  /** @param {Message} message */
  #shows({ sequence, sender }) {
    return sequence > (this.#room.row.deleted_to_seq ?? 0) && !this.#room.hides(sender);
  }

  // ---- following ----

  get isFollowed() {
    return this.#room.badges.followed.includes(this.sequence);
  }

  /** True if the user follows the thread, and has not read a reply. */
  get isUnread() {
    return this.#has("unread");
  }

  /** @returns {number} The unread replies begin at this sequence. 0 if all are read. */
  get firstUnread() {
    if (!this.isUnread) return 0;
    const { badges, threadMarks } = this.#room;
    const root = this.sequence;
    return Math.max(root, badges.readTo(root), threadMarks.seenTo(root)) + 1;
  }

  /** True if an unread reply mentions the user. */
  get isMentioned() {
    return this.#has("mentioned");
  }

  /** @param {"unread" | "mentioned"} badge */
  #has(badge) {
    const { badges, threadMarks } = this.#room;
    return badges.has(badge, this.sequence, threadMarks.seenTo(this.sequence));
  }

  /** Follow the thread, or leave it. */
  async follow(on = true) {
    const { api, rooms } = this.#session;
    await api.call("/thread/follow", { ...fieldsOf(this.conversation), thread: this.sequence, on });
    await rooms.read(this.#room);
  }

  // ---- reading ----

  /** Read the newest replies, and keep them up to date. This also opens the conversation. */
  async open() {
    const room = this.#room;
    const call = ++this.#opens;
    this.#replies.isOpen = true;
    try {
      await (room.isOpen ? room.history.catchUp() : this.conversation.open());
      await this.#replies.catchUp();
    } catch (error) {
      if (Object(error).code !== "ended" && call === this.#opens) this.close();
      throw error;
    }
  }

  /** The conversation stays open. */
  close() {
    this.#replies.isOpen = false;
    this.#replies.release();
    this.showNewest();
  }

  /** False while replies may be missing. */
  get isLoaded() {
    return this.#replies.isLoaded;
  }

  /** @returns {Message[]} The replies to show, oldest first. Unsent replies stand last. */
  get messages() {
    const stored = this.#replies.stored(this.#view.excerpt).filter((one) => this.#shows(one));
    if (this.hasNewer) return stored;
    // A page can have a reply before its sender has the answer.
    const isStored = (/** @type {Message} */ { number, sender }) =>
      stored.some((one) => one.number === number && one.sender === sender);
    const unsent = this.#room.timeline.messages.filter(
      (one) => !one.sequence && one.threadRoot === this.sequence && !isStored(one),
    );
    return [...stored, ...unsent];
  }

  get hasOlder() {
    return (
      (this.#view.excerpt ?? this.#replies.newest).first > (this.#room.row.deleted_to_seq ?? 0) + 1
    );
  }

  /** True after a jump, while `messages` is an old part of the thread. */
  get hasNewer() {
    return !!this.#view.excerpt;
  }

  async loadOlder() {
    if (this.hasOlder) await this.#replies.extend(this.#view, "older");
  }

  async loadNewer() {
    if (this.hasNewer) await this.#replies.extend(this.#view, "newer");
  }

  /** @param {number} sequence Afterwards an open thread has this reply and those around it. */
  jumpTo(sequence) {
    return this.#replies.jumpTo(this.#view, sequence);
  }

  /** Return a further object for this thread, which jumps by itself. */
  fork() {
    return new Thread(this.#session, this.#room, this.#replies, this.sequence);
  }

  showNewest() {
    this.#replies.showNewest(this.#view);
  }

  /**
   * Mark the replies as read. This does nothing if all are marked, so each drawing can call it.
   * @param {Message} [upTo] The replies after this one stay unread.
   */
  markRead(upTo) {
    if (!this.isUnread || this.#session.connection.state === "asleep") return;
    const { timeline, history, row, threadMarks } = this.#room;
    const { isOpen, isLoaded, root, completeTo } = this.#replies;
    const end = upTo?.sequence || Infinity;
    if (end < this.firstUnread) return;
    /** @param {number} sequence */
    const mark = (sequence, seenTo = sequence) =>
      threadMarks.add({
        thread: this.sequence,
        sequence: Math.min(sequence, end),
        seenTo: Math.min(seenTo, end),
      });
    if (!isOpen || isLoaded) return mark(Math.max(timeline.lastSequence, row.last_msg_seq));
    // The user cannot have seen the replies in a gap. The root's summary tells if there is one.
    const { count, lastSequence: last = 0 } = root?.thread ?? {};
    const stored = this.#replies.stored(this.#view.excerpt);
    const isWhole = stored.filter((one) => one.sequence <= last).length === count;
    if (isWhole) mark(last, Math.max(last, history.pageEnd));
    else if (this.#session.connection.state !== "online") mark(completeTo);
  }

  // ---- writing ----

  /**
   * Put a reply into the outbox, and return it.
   * @param {string | import("../message.js").Payload} content
   * @param {Parameters<Conversation["send"]>[1]} [options]
   */
  send(content, options) {
    const payload = typeof content === "string" ? { type: TEXT, content } : content;
    return this.conversation.send(this.#asReply(payload), options);
  }

  /**
   * Upload a file, and then send it as a reply.
   * @param {import("../network/transfer.js").Source} file
   * @param {Parameters<Conversation["sendFile"]>[1]} [options]
   */
  sendFile(file, options) {
    return this.conversation.sendFile(file, { ...options, fields: this.#asReply(options?.fields) });
  }

  /** @param {import("../message.js").Payload} [fields] */
  #asReply(fields) {
    if (!this.#session.hasThreads) {
      throw new ChatError("feature_off", "threads are switched off, or the chat is not ready", {
        hint: "Add threads = true to the table [chat] of the topology, and await chat.ready.",
      });
    }
    this.showNewest();
    return { ...fields, thread: this.sequence };
  }
}
