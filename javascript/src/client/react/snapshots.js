// Copies of the client's objects, which change in place. A copy never changes, so `memo` and the
// React Compiler can compare it by identity. `live` leads back to the original, for actions.

/** @typedef {import("../index.js").Chat} Chat */
/** @typedef {import("../index.js").Conversation} Conversation */
/** @typedef {import("../index.js").Message} Message */
/**
 * @template Live
 * @template {keyof Live} Name
 * @typedef {Readonly<Pick<Live, Name> & {live: Live}>} Copy
 */
/**
 * The fields of a `Message`.
 * @typedef {Copy<Message, (typeof MESSAGE)[number]>} MessageCopy
 */
/**
 * A `MessageCopy` with the name of its sender.
 * @typedef {MessageCopy & Readonly<{senderName: string}>} NamedMessage
 */
/**
 * A `Message` in a list. `key` is for React, and stays the same when the message gets its id.
 * `quoted` is the message that this message answers.
 * @typedef {NamedMessage & Readonly<{key: string, quoted: NamedMessage | null}>} MessageSnapshot
 */
/**
 * The user and the connection of a `Chat`.
 * @typedef {Readonly<Pick<Chat, (typeof CHAT)[number]> & {live: Chat | null}>} ChatSnapshot
 */
/**
 * A `Conversation` in the list. `key` is for React. `unreadThreads` has the sequence numbers of the
 * roots.
 * @typedef {Copy<Conversation, (typeof LINE)[number]>
 *   & Readonly<{key: string, last: MessageCopy | null, unreadThreads: readonly number[]}>} LineSnapshot
 */
/**
 * @typedef {LineSnapshot & Copy<Conversation, (typeof HISTORY)[number]>
 *   & Readonly<Record<"messages" | "pins", readonly MessageSnapshot[]>>} HistorySnapshot
 */
/**
 * @typedef {Copy<import("../threads.js").Thread, (typeof THREAD)[number]>
 *   & Readonly<{root: MessageSnapshot | null, messages: readonly MessageSnapshot[]}>} RepliesSnapshot
 */

/** @typedef {import("../index.js").LiveRoom} LiveRoom */
/**
 * A `Message` of a live room. `skipped` is the number of messages that are missing before it.
 * @typedef {NamedMessage & Readonly<{key: string, isOfHost: boolean, skipped: number}>} LiveMessage
 */
/**
 * A `LiveRoom` with its messages.
 * @typedef {Copy<LiveRoom, (typeof LIVE_ROOM)[number]>
 *   & Readonly<Record<"messages" | "pins", readonly LiveMessage[]>>} LiveRoomSnapshot
 */

/** Maximum depth of a comparison, because a payload can have any depth. Deeper values count as new. */
const DEPTH_MAX = 16;

const CHAT = /** @type {const} */ ([
  "uid",
  "state",
  "problem",
  "unread",
  "isFromCopy",
  "hasThreads",
]);
// prettier-ignore
const LINE = /** @type {const} */ ([
  "type", "id", "title", "avatar", "extra", "time", "unread", "isMentioned", "notify", "isQuiet",
  "isPinned", "typers", "role", "memberCount", "isDisbanded", "isGone",
]);
// prettier-ignore
const HISTORY = /** @type {const} */ ([
  "isLoaded", "hasOlder", "hasNewer", "readSequence", "members", "hasMoreMembers",
]);
// prettier-ignore
const THREAD = /** @type {const} */ ([
  "sequence", "isLoaded", "hasOlder", "hasNewer", "isFollowed", "isUnread", "isMentioned",
]);
// prettier-ignore
const LIVE_ROOM = /** @type {const} */ ([
  "id", "state", "title", "viewers", "hosts", "slowSeconds", "isReadOnly", "isHost", "restriction",
  "mutedUntil", "waitUntil", "isPaused", "missed", "hasOlder",
]);
// prettier-ignore
const MESSAGE = /** @type {const} */ ([
  "id", "number", "sequence", "sender", "time", "text", "payload", "file", "progress", "state",
  "problem", "replyTo", "version", "reactions", "isPinned", "isDeleted", "revoker", "stream",
  "expiresAt", "threadRoot", "thread",
]);

/** @type {WeakMap<Message, string>} A key must not change when the message gets its id. */
const keys = new WeakMap();
let keyCount = 0;

/** @type {ChatSnapshot} */
export const NO_CHAT = {
  uid: "",
  state: "connecting",
  problem: null,
  unread: 0,
  isFromCopy: false,
  hasThreads: false,
  live: null,
};

/** @type {(chat: Chat) => ChatSnapshot} */
export const chatSnapshot = (chat) => copy(chat, CHAT);

/**
 * @param {Conversation} conversation
 * @returns {LineSnapshot}
 */
export function lineSnapshot(conversation) {
  const { type, id, last, threads } = conversation;
  return {
    ...copy(conversation, LINE),
    key: `${type} ${id}`,
    last: last && copy(last, MESSAGE),
    unreadThreads: threads?.unread.map((one) => one.sequence) ?? [],
  };
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @returns {HistorySnapshot}
 */
export function conversationSnapshot(chat, conversation) {
  const shown = (/** @type {Message} */ one) => messageSnapshot(chat, conversation, one);
  return {
    ...lineSnapshot(conversation),
    ...copy(conversation, HISTORY),
    messages: conversation.messages.map(shown),
    pins: conversation.pins.map(shown),
  };
}

/**
 * @param {Chat} chat
 * @param {import("../threads.js").Thread} thread
 * @returns {RepliesSnapshot}
 */
export function threadSnapshot(chat, thread) {
  const { conversation, root, messages } = thread;
  const shown = (/** @type {Message} */ one) => messageSnapshot(chat, conversation, one);
  return { ...copy(thread, THREAD), root: root && shown(root), messages: messages.map(shown) };
}

/**
 * @param {LiveRoom} room
 * @returns {LiveRoomSnapshot}
 */
export function liveRoomSnapshot(room) {
  const { skips, hosts, messages, pins } = room;
  /** @param {Message} one */
  const shown = (one) => ({
    ...copy(one, MESSAGE),
    key: keyOf(one),
    senderName: room.nameOf(one.sender),
    isOfHost: hosts.includes(one.sender),
    skipped: skips.get(one) ?? 0,
  });
  return { ...copy(room, LIVE_ROOM), messages: messages.map(shown), pins: pins.map(shown) };
}

/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @param {Message} message
 * @returns {MessageSnapshot}
 */
function messageSnapshot(chat, conversation, message) {
  /** @param {Message} one */
  const named = (one) => ({ ...copy(one, MESSAGE), senderName: chat.nameOf(one.sender) });
  const quoted = message.replyTo ? conversation.find(message.replyTo) : null;
  return { ...named(message), key: keyOf(message), quoted: quoted ? named(quoted) : null };
}

/**
 * Return a deep copy of `next`. Each part that equals its part in `before` keeps its identity.
 * Objects of classes are not copied.
 * @template Value
 * @param {unknown} before
 * @param {Value} next
 * @returns {Value}
 */
export function stable(before, next, depth = 0) {
  if (depth > DEPTH_MAX || !isPlain(next)) return next;
  const isArray = Array.isArray(next);
  const old = isPlain(before) && Array.isArray(before) === isArray ? before : null;
  // An item with a key keeps its identity when older messages move it.
  const moved = new Map(Array.isArray(old) ? old.map((item) => [item?.key, item]) : []);
  let isSame = old !== null && Object.keys(old).length === Object.keys(next).length;
  const entries = Object.entries(next).map(([name, value]) => {
    const here = old?.[name];
    const was = here?.key === value?.key ? here : (moved.get(value?.key) ?? here);
    const kept = stable(was, value, depth + 1);
    isSame &&= old !== null && name in old && Object.is(kept, old[name]);
    return [name, kept];
  });
  if (isSame) return /** @type {Value} */ (old);
  return /** @type {Value} */ (
    isArray ? entries.map(([, one]) => one) : Object.fromEntries(entries)
  );
}

/**
 * @param {unknown} value
 * @returns {value is Record<string, any>}
 */
function isPlain(value) {
  if (typeof value !== "object" || !value) return false;
  return Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
}

/**
 * @template {object} Live
 * @template {keyof Live} Name
 * @param {Live} live
 * @param {readonly Name[]} names
 * @returns {Copy<Live, Name>}
 */
function copy(live, names) {
  const fields = Object.fromEntries(names.map((name) => [name, live[name]]));
  return { .../** @type {Pick<Live, Name>} */ (fields), live };
}

/** @param {Message} message */
function keyOf(message) {
  const key = keys.get(message) ?? String(++keyCount);
  keys.set(message, key);
  return key;
}
