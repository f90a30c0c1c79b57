// The conversations of this tab with their messages. Nothing here draws anything.
//
// A message has: number (client_msg_no), sequence (0 until it is stored), sender, time in
// milliseconds, payload and state ("sending", "sent" or "failed"). A failed message has `problem`,
// and in `after` the last sequence at that time. A streamed message has `stream` with the text so
// far, the last event and whether it is open.
//
// A stored message has an `id`. From the history it also has version, reactions, isPinned and
// `change`, which is higher for a newer state of the message.

import { decoded } from "../payloads.js";

const MESSAGE_TEXT = 1;
const STREAM = 2;
const TYPING_MS = 6_000;

export const keyOf = ({ type, id }) => `${type} ${id}`;

class Conversation {
  messages = [];
  /** The number of unread messages up to a sequence. */
  #counted = { unread: 0, sequence: 0 };
  /** The sequences of the unread messages that the server has pushed. */
  #pushed = new Set();
  /** True if `messages` reaches up to the newest message. */
  isLoaded = false;
  /** True if the server may have older messages. */
  hasOlder = true;
  /** The last message in the list of conversations, which may be newer than `messages`. */
  preview = null;
  /** Until when each person counts as typing. */
  typing = new Map();
  /** True if the other person is connected. */
  isOnline = false;
  /** The highest sequence that somebody else has read. */
  readSequence = 0;
  /** The place in the feed of changes. Empty until the page reads the history. */
  cursor = "";
  /** An old part of the history that shows in place of `messages`: { first, last, hasOlder }. */
  excerpt = null;
  /** The sequences of the quoted messages that the page has asked for. */
  requested = new Set();
  /** Changed, pinned and quoted messages and those of excerpts, by sequence. */
  #noted = new Map();

  constructor(type, id) {
    this.type = type;
    this.id = id;
  }

  get last() {
    const last = this.messages.at(-1);
    const isOld = !last || (last.sequence && last.sequence < this.preview?.sequence);
    return isOld ? this.preview : last;
  }

  get firstSequence() {
    return this.messages.find((message) => message.sequence)?.sequence ?? 0;
  }

  get lastSequence() {
    return this.messages.findLast((message) => message.sequence)?.sequence ?? 0;
  }

  /** The messages to draw. */
  get shown() {
    if (!this.excerpt) return this.messages;
    const { first, last } = this.excerpt;
    return this.#notedWith(({ sequence }) => first <= sequence && sequence <= last);
  }

  get pins() {
    return this.#notedWith(({ isPinned }) => isPinned);
  }

  #notedWith(test) {
    return [...this.#noted.values()].filter(test).sort((one, other) => one.sequence - other.sequence);
  }

  find(sequence) {
    return this.#noted.get(sequence) ?? this.messages.find((one) => one.sequence === sequence);
  }

  /** Take the state of a message without adding it to `messages`, where it could leave a gap. */
  note(given) {
    const { sequence } = given;
    if (!this.#noted.has(sequence)) this.#noted.set(sequence, { ...given });
    for (const one of [this.#noted.get(sequence), this.preview, ...this.messages]) {
      if (one?.sequence === sequence) update(one, given);
    }
  }

  /** Begin at a new cursor. The messages may have changed before it, so `putNewest` replaces them. */
  restartAt(cursor) {
    this.cursor = cursor;
    this.excerpt = null;
    this.#noted.clear();
    this.requested.clear();
    for (const one of this.messages) one.isStale = one.sequence > 0;
  }

  /** Add a page of history that ends at `last` to the excerpt. An excerpt ends when it reaches
   * `messages`. */
  putExcerpt(messages, last, hasOlder) {
    for (const message of messages) this.note(message);
    const first = messages[0]?.sequence ?? 0;
    const excerpt = (this.excerpt ??= { first, last, hasOlder });
    if (first <= excerpt.first) Object.assign(excerpt, { first, hasOlder });
    excerpt.last = Math.max(excerpt.last, last);
    if (excerpt.last + 1 < this.firstSequence) return;
    for (const message of this.shown) this.put(message);
    this.hasOlder = excerpt.hasOlder;
    this.excerpt = null;
  }

  putRead(sequence) {
    this.readSequence = Math.max(this.readSequence, sequence);
  }

  get unread() {
    const { unread, sequence } = this.#counted;
    return unread + [...this.#pushed].filter((one) => one > sequence).length;
  }

  /** Take the server's count up to `sequence`, unless the page knows a newer count. */
  putUnread(unread, sequence) {
    const known = this.#counted;
    if (sequence > known.sequence) this.#counted = { unread, sequence };
    else if (sequence === known.sequence) known.unread = Math.min(known.unread, unread);
  }

  addUnread({ sequence }) {
    this.#pushed.add(sequence);
  }

  /** Count all messages as read. Return the sequence of the last one. */
  clearUnread() {
    this.#counted = { unread: 0, sequence: this.lastSequence || this.#counted.sequence };
    this.#pushed.clear();
    return this.#counted.sequence;
  }

  /** Add a message, or update it if it is here already. Return it, and whether it is new. */
  put(given) {
    const known = this.messages.find(
      (one) =>
        (given.number && one.number === given.number && one.sender === given.sender) ||
        (given.sequence && one.sequence === given.sequence),
    );
    if (known) update(known, given);
    else this.messages.push(given);
    // A change can overtake the push or the page of history that brings its message.
    const noted = this.#noted.get(given.sequence);
    if (noted) update(known ?? given, noted);
    this.#sort();
    return [known ?? given, !known];
  }

  remove(message) {
    this.messages = this.messages.filter((one) => one !== message);
  }

  /** Take a page of history as the newest messages. Forget older ones if some between them and the
   * page may be missing. */
  putNewest(messages, hasOlder) {
    const fresh = new Set(messages.map((one) => one.sequence));
    this.messages = this.messages.filter((one) => !one.isStale || fresh.has(one.sequence));
    const known = new Set(this.messages.map((one) => one.sequence));
    let first = messages[0]?.sequence ?? 0;
    while (first > 1 && known.has(first - 1)) first -= 1;
    this.messages = this.messages.filter((one) => !one.sequence || one.sequence >= first);
    this.hasOlder = hasOlder && first > 1;
    for (const message of messages) this.put(message);
  }

  /** Stored messages stand in the order of their sequence, and those that are being sent behind
   * them. A message that was refused stays where it was then. */
  #sort() {
    const place = (one) => one.sequence || (one.state === "failed" ? one.after + 0.5 : Infinity);
    this.messages.sort((one, other) => (place(one) === place(other) ? 0 : place(one) - place(other)));
  }

  isTyping(uid) {
    this.typing.set(uid, Date.now() + TYPING_MS);
  }

  get typers() {
    return [...this.typing].filter(([, until]) => until > Date.now()).map(([uid]) => uid);
  }
}

/** Give a message the state of `given`, unless that state is older. */
function update(known, given) {
  const isOlder = known.payload?.isDeleted || (given.change ?? 0) < (known.change ?? 0);
  if (known.sequence && isOlder && !known.isStale && !given.payload?.isDeleted) return;
  Object.assign(known, given, { stream: newerStream(known.stream, given.stream), isStale: false });
  if (known.payload?.isDeleted) known.stream = null;
}

/** All conversations of a person. */
export class Conversations {
  #all = new Map();

  /** Return a conversation, which may be a new one. */
  at({ type, id }) {
    const key = keyOf({ type, id });
    if (!this.#all.has(key)) this.#all.set(key, new Conversation(type, id));
    return this.#all.get(key);
  }

  /** Return the conversations with messages and `open`, newest first. */
  listed(open) {
    const time = (one) => one.last?.time ?? (one === open ? Infinity : 0);
    const shown = [...this.#all.values()].filter((one) => one.last || one === open);
    return shown.sort((one, other) => time(other) - time(one));
  }

  get unread() {
    return [...this.#all.values()].reduce((sum, one) => sum + one.unread, 0);
  }

  /** After a pause nobody knows whether there are newer messages. */
  markOld() {
    for (const one of this.#all.values()) one.isLoaded = false;
  }
}

/** Return a message of the history. */
export function storedMessage(row) {
  const lane = row.event_meta?.events.find((one) => one.event_key === "main");
  return {
    number: row.client_msg_no,
    id: row.message_idstr ?? row.message_id,
    sequence: Number(row.message_seq),
    sender: row.from_uid,
    time: 1000 * row.timestamp,
    payload: row.is_deleted ? { isDeleted: true } : decoded(row.payload),
    revoker: row.revoke ? row.revoker ?? "" : null,
    version: Number(row.version ?? 0),
    change: Number(row.change_seq ?? 0),
    reactions: row.reactions ?? [],
    isPinned: Boolean(row.is_pinned),
    state: "sent",
    stream: !(row.setting & STREAM) ? null : {
      text: lane?.snapshot?.text ?? "",
      event: row.event_meta?.last_msg_event_seq ?? 0,
      isOpen: !lane || lane.status === "open",
      hasFailed: lane?.status === "error",
    },
  };
}

/** Return a message that the server has pushed. */
export function pushedMessage(params) {
  const { payload } = params;
  return {
    number: params.clientMsgNo,
    id: params.messageId,
    sequence: params.messageSeq,
    sender: params.fromUid,
    time: 1000 * params.timestamp,
    payload: typeof payload === "string" ? decoded(payload) : payload,
    state: "sent",
    stream: params.setting?.stream ? newStream() : null,
  };
}

const newStream = () => ({ text: "", event: 0, isOpen: true, hasFailed: false });

/** Apply an event to a streamed message. Return false if events before it are missing. */
export function applyEvent(message, { sequence, type, payload }) {
  const stream = (message.stream ??= newStream());
  if (sequence <= stream.event) return true;
  if (sequence > stream.event + 1) return false;
  stream.event = sequence;
  if (type === "stream.delta") stream.text += payload?.delta ?? "";
  if (type === "stream.snapshot") stream.text = payload?.text ?? "";
  if (/close|finish|error|cancel/.test(type)) {
    stream.isOpen = false;
    stream.hasFailed = type === "stream.error";
    stream.text = payload?.snapshot?.text ?? stream.text;
  }
  return true;
}

/** Return the uids that a notice about a group names. Any client may have sent the notice. */
export function peopleIn({ payload }) {
  const extra = payload?.type >= 1000 && Array.isArray(payload.extra) ? payload.extra : [];
  return extra.map((one) => String(one?.uid ?? "")).filter(Boolean);
}

/** Return the sequence of the message that a reply quotes, or 0. */
export function quotedSequence({ payload }) {
  const sequence = payload?.reply?.message_seq;
  return Number.isInteger(sequence) && sequence > 0 && sequence < 2 ** 32 ? sequence : 0;
}

function newerStream(known, given) {
  if (!known || !given) return given ?? known ?? null;
  return given.event >= known.event ? given : known;
}

/** Return the words of a message, or an empty string if it has none. */
export function textOf({ payload, stream }) {
  if (stream) return stream.text;
  return payload?.type === MESSAGE_TEXT ? String(payload.content ?? "") : "";
}
