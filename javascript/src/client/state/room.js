// The inner state of one conversation. It takes pushes, events and rows, and decides what to read.

import { Conversation } from "../conversation.js";
import { nullIfRefused } from "../errors.js";
import { applyChange, applyEvent, newMessage, PERSON, storedMessage, update } from "../message.js";
import { Changes } from "./changes.js";
import { History } from "./history.js";
import { Marks } from "./marks.js";
import { Members } from "./members.js";
import { Timeline } from "./timeline.js";
import { Unread } from "./unread.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../message.js").Message} Message */

const TYPING_MS = 6_000;
const STREAM_SILENCE_MS = 5_000;
const CLOSED_MESSAGES_MAX = 200;
const SEEN_MAX = 1_000;
/** The server lists a conversation a moment after its first message. The client asks so often. */
const LIST_ATTEMPTS = 8;

export class Room {
  timeline = new Timeline(
    (message) => this.#session.expiry.watch(message),
    () => this.preview?.sequence,
  );
  unread = new Unread();
  /** The time at which an expiry may lower the unread count. */
  recountAt = Infinity;
  /** @type {Json} The last row of the overview. */
  row = {};
  hasRow = false;
  /** How often the client still asks for the first row. */
  attemptsLeft = 0;
  /** @type {Message | null} The newest stored message that no block hides. */
  preview = null;
  isOpen = false;
  isGone = false;
  /** @type {import("../threads/threaded_room.js").ThreadedRoom | undefined} With `threads`. */
  threaded;
  /** @type {Map<string, number>} The timer of each user who types. */
  typing = new Map();
  #session;
  #streamTimer = 0;
  /** The sequence of the last push that a block hides. */
  #lastHidden = 0;
  #wasAnswered = false;
  /** @type {Set<string>} The ids of the last pushes. */
  #seen = new Set();

  /**
   * @param {import("../session.js").Session} session
   * @param {import("../message.js").Channel} channel
   */
  constructor(session, channel) {
    this.#session = session;
    this.channel = channel;
    this.members = new Members(session, channel);
    this.marks = new Marks(session, this);
    /** @type {History} */
    this.history = new History(session, this);
    /** @type {Changes} */
    this.changes = new Changes(session, this);
    /** @type {Conversation} */
    this.conversation = new Conversation(session, this);
  }

  get isListed() {
    if (this.hasRow) return true;
    if (this.isGone) return false;
    return (
      this.isOpen || this.attemptsLeft > 0 || this.timeline.messages.some((one) => !one.sequence)
    );
  }

  /** @param {string | undefined} sender Return true if a block hides this sender here. */
  hides(sender = "") {
    return this.channel.type !== PERSON && Boolean(this.#session.people.hidden?.has(sender));
  }

  /** @param {Message} message Return false if a block or a deletion hides the message. */
  shows({ id, sequence, sender }) {
    // The first page of an unlisted conversation waits until `open` knows what is deleted.
    // A pushed message is new, and the user may see it already.
    const waits = this.isOpen && !this.#seen.has(id);
    const deleted = this.row.deleted_to_seq ?? (waits ? this.history.pageEnd : 0);
    return (!sequence || sequence > deleted) && !this.hides(sender);
  }

  /** @param {Message} message */
  isUnread({ sequence }) {
    return this.unread.has(sequence);
  }

  /** Note that anything may be missing. An open conversation reads it at once. */
  markOld() {
    this.members.isOld = this.changes.isUnsure = true;
    this.#reload();
  }

  /** Drop all that counts in sequences. After a restore, they can belong to other messages. */
  forget() {
    this.history.forget();
    this.row = { ...this.row, tag: "", last_message: null, last_msg_seq: 0 };
    this.preview = null;
    this.unread = new Unread();
    this.marks.sequence = this.#lastHidden = 0;
    this.markOld();
  }

  async catchUp() {
    await this.history.catchUp();
    await this.members.catchUp().catch(nullIfRefused);
  }

  /** @param {number} [missing] The last missing message, if nothing else is missing. */
  #reload(missing) {
    if (missing) this.history.miss(missing);
    else this.history.markOld();
    if (this.isOpen && !this.isGone) this.#session.start(this.catchUp());
  }

  /**
   * Take a message that was pushed or acknowledged. Return the kept object, or null for a repeat
   * and for a hidden message.
   * @param {Message} message
   * @param {boolean} hasRedDot
   */
  take(message, hasRedDot) {
    const { id, sequence, sender } = message;
    if (this.#seen.has(id)) return null;
    if (this.#seen.add(id).size > SEEN_MAX)
      this.#seen = new Set([...this.#seen].slice(SEEN_MAX / 2));
    const { uid } = this.#session.api;
    if (sequence > this.timeline.lastSequence + 1) this.#reload(sequence - 1);
    // The server must count the unread messages in a gap.
    const newest = Math.max(
      this.preview?.sequence ?? 0,
      this.row.last_msg_seq ?? 0,
      this.#lastHidden,
    );
    if (sequence > newest + 1) this.#session.rooms.readSoon(this);
    if (sender !== uid && this.preview?.sender === uid) this.#takeAnswer();
    const kept = this.timeline.put(message);
    const isHidden = this.hides(sender);
    if (isHidden) this.#lastHidden = sequence;
    else if (sequence > (this.preview?.sequence ?? 0)) this.preview = newMessage(kept);
    if (sender === uid && !kept.threadRoot) this.unread.readUpTo(sequence);
    else if (hasRedDot && !kept.isDeleted && !isHidden) {
      this.unread.add(sequence, kept.mentions(uid));
      this.#session.expiry.recount(this, kept.expiresAt);
    }
    this.#endTyping(sender);
    if (!this.isOpen) this.timeline.trim(CLOSED_MESSAGES_MAX);
    else if (kept.replyTo) this.#session.start(this.history.readQuoted());
    if (!this.hasRow) {
      // The server decides whether a hidden message lists a deleted conversation again.
      if (!isHidden) this.attemptsLeft = LIST_ATTEMPTS;
      this.#session.rooms.readSoon(this);
    }
    return isHidden ? null : kept;
  }

  /** The first answer of a person can open a private profile. */
  #takeAnswer() {
    const { api, rooms } = this.#session;
    const isNameless = this.channel.type === PERSON && !this.row.title;
    if (isNameless && !this.#wasAnswered && api.hasPrivateProfiles) rooms.readSoon(this);
    this.#wasAnswered = true;
  }

  /**
   * Take a row of the overview. Its counters show which pushes and events were lost.
   * @param {Json} row
   * @param {boolean} isCrossed True if a message arrived while the row was on its way.
   */
  takeRow(row, isCrossed) {
    const { isGone, history, members, changes, preview } = this;
    const hasTitle = row.title || this.row.title;
    members.isOld ||= row.group_version !== this.row.group_version;
    Object.assign(this, { row, hasRow: true, isGone: false, attemptsLeft: 0 });
    this.unread.takeRow(row);
    const last = row.last_message && storedMessage(row.last_message);
    const isBehind = !changes.isUnsure && preview && preview.change > (row.change_seq ?? 0);
    const isNewer = last?.sequence >= (preview?.sequence ?? 0) + Number(Boolean(isBehind));
    if (isNewer || !(isCrossed || isBehind) || this.hides(preview?.sender)) this.preview = last;
    this.#session.expiry.watch(last);
    this.#session.expiry.recount(this, row.unread_expires_at);
    const known = last && this.timeline.find(last.sequence);
    if (known && !history.cursor) update(known, last);
    if (this.channel.type === PERSON && hasTitle) {
      const { title: name, avatar, extra } = row;
      this.#session.people.put({ uid: this.channel.id, name, avatar, extra });
    }
    if (isGone) this.markOld();
    else if (last?.sequence > this.timeline.lastSequence) this.#reload(last.sequence);
    changes.takeCounter(row.change_seq ?? 0);
    if (!this.isOpen) return;
    this.#session.start(members.catchUp().catch(nullIfRefused));
    if (!this.#session.granted.track) this.#session.start(history.readStreams());
  }

  /** Note that the server does not list this conversation. */
  takeAbsence() {
    if (this.attemptsLeft > 1) {
      // A tracked session is told when the row exists. It asks again only for a channel without one.
      const seconds = this.#session.granted.track ? this.attemptsLeft - 1 : 1;
      this.attemptsLeft -= seconds;
      setTimeout(() => this.hasRow || this.#session.rooms.readSoon(this), 1_000 * seconds);
    } else if (this.hasRow || this.attemptsLeft) {
      this.isGone ||= this.hasRow && this.channel.type !== PERSON;
      Object.assign(this, { hasRow: false, attemptsLeft: 0, unread: new Unread() });
    }
  }

  /** @param {number} sequence The user has deleted the conversation up to this message. */
  takeDeletion(sequence) {
    this.row.deleted_to_seq = sequence;
    if ((this.preview?.sequence ?? 0) > sequence) return this.#session.rooms.readSoon(this);
    Object.assign(this, { hasRow: false, isGone: false, attemptsLeft: 0, preview: null });
    this.unread = new Unread();
  }

  /** Note that changes of messages are missing. */
  pull() {
    const { history } = this;
    if (this.isOpen || (history.cursor && history.isLoaded)) this.#session.start(history.pull());
    else history.markOld();
  }

  /** @param {Json} event The next `message_updated`, which carries its change. */
  takeChange(event) {
    const { api, rooms } = this.#session;
    const sequence = Number(event.message_seq);
    const newest = this.preview?.sequence ?? 0;
    if (this.preview && sequence === newest) applyChange(this.preview, event, api.uid);
    const isCounted = event.kind !== "recall" || this.unread.remove(sequence);
    if (sequence > newest || !isCounted || this.#mayMoveMention(event)) rooms.readSoon(this);
    this.history.takeChange(event);
  }

  /**
   * Only the server knows whether its marks follow an edit.
   * @param {Json} event
   */
  #mayMoveMention(event) {
    if (event.kind !== "edit") return false;
    const { uid } = this.#session.api;
    const edited = newMessage({});
    applyChange(edited, event, uid);
    const inThreads = this.threaded?.badges.row.mentioned ?? this.row.threads?.mentioned;
    return edited.mentions(uid) || this.unread.isMentioned || inThreads?.length > 0;
  }

  /**
   * @param {string} type
   * @param {Json} event
   */
  takeEvent(type, event) {
    const { api, rooms } = this.#session;
    if (type.startsWith("stream.")) this.#takeStreamEvent(type, event);
    else if (type === "message_updated") this.changes.takeEvent(event);
    else if (type === "thread.updated") {
      const { thread_seq: root, thread: change } = event;
      if (event.kind === "reply") this.changes.takeEvent({ ...event, message_seq: root, change });
    } else if (type !== "message_read") rooms.readSoon(this);
    else if (event.uid === api.uid) {
      this.unread.readUpTo(event.read_seq);
      if (this.unread.count) rooms.readSoon(this);
    } else this.history.readSequence = Math.max(this.history.readSequence, event.read_seq);
  }

  /**
   * @param {string} type
   * @param {Json} event
   */
  #takeStreamEvent(type, event) {
    const copies = [this.preview, ...this.timeline.known].filter(
      (one) => one?.id === event.message_idstr,
    );
    const results = copies.map((one) => one && applyEvent(one, type, event));
    if (results.includes(false) || (!copies.length && this.isOpen)) {
      this.#reload();
      this.#session.rooms.readSoon(this);
    }
    this.#session.expiry.watch(copies[0]);
    clearTimeout(this.#streamTimer);
    if (this.#session.granted.track || !copies.some((one) => one?.stream?.isOpen)) return;
    this.#streamTimer = setTimeout(() => this.#session.rooms.readSoon(this), STREAM_SILENCE_MS);
  }

  /** @param {string} uid */
  takeTyping(uid) {
    clearTimeout(this.typing.get(uid));
    const timer = setTimeout(() => this.#endTyping(uid), TYPING_MS);
    this.typing.set(uid, timer);
  }

  /** @param {string} uid */
  #endTyping(uid) {
    clearTimeout(this.typing.get(uid));
    if (this.typing.delete(uid)) this.#session.changed();
  }
}
