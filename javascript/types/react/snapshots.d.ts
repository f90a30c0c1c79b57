/**
 * @param {Conversation} conversation
 * @returns {LineSnapshot}
 */
export function lineSnapshot(conversation: Conversation): LineSnapshot;
/**
 * @param {Chat} chat
 * @param {Conversation} conversation
 * @returns {HistorySnapshot}
 */
export function conversationSnapshot(chat: Chat, conversation: Conversation): HistorySnapshot;
/**
 * @param {Chat} chat
 * @param {import("../threads.js").Thread} thread
 * @returns {RepliesSnapshot}
 */
export function threadSnapshot(chat: Chat, thread: import("../threads.js").Thread): RepliesSnapshot;
/**
 * @param {LiveRoom} room
 * @returns {LiveRoomSnapshot}
 */
export function liveRoomSnapshot(room: LiveRoom): LiveRoomSnapshot;
/**
 * Return a deep copy of `next`. Each part that equals its part in `before` keeps its identity.
 * Objects of classes are not copied.
 * @template Value
 * @param {unknown} before
 * @param {Value} next
 * @returns {Value}
 */
export function stable<Value>(before: unknown, next: Value, depth?: number): Value;
/** @type {ChatSnapshot} */
export const NO_CHAT: ChatSnapshot;
/** @type {(chat: Chat) => ChatSnapshot} */
export const chatSnapshot: (chat: Chat) => ChatSnapshot;
export type Chat = import("../index.js").Chat;
export type Conversation = import("../index.js").Conversation;
export type Message = import("../index.js").Message;
export type Copy<Live, Name extends keyof Live> = Readonly<Pick<Live, Name> & {
    live: Live;
}>;
/**
 * The fields of a `Message`.
 */
export type MessageCopy = Copy<Message, (typeof MESSAGE)[number]>;
/**
 * A `MessageCopy` with the name of its sender.
 */
export type NamedMessage = MessageCopy & Readonly<{
    senderName: string;
}>;
/**
 * A `Message` in a list. `key` is for React, and stays the same when the message gets its id.
 * `quoted` is the message that this message answers.
 */
export type MessageSnapshot = NamedMessage & Readonly<{
    key: string;
    quoted: NamedMessage | null;
}>;
/**
 * The user and the connection of a `Chat`.
 */
export type ChatSnapshot = Readonly<Pick<Chat, (typeof CHAT)[number]> & {
    live: Chat | null;
}>;
/**
 * A `Conversation` in the list. `key` is for React. `unreadThreads` has the sequence numbers of the
 * roots.
 */
export type LineSnapshot = Copy<Conversation, (typeof LINE)[number]> & Readonly<{
    key: string;
    last: MessageCopy | null;
    unreadThreads: readonly number[];
}>;
export type HistorySnapshot = LineSnapshot & Copy<Conversation, (typeof HISTORY)[number]> & Readonly<Record<"messages" | "pins", readonly MessageSnapshot[]>>;
export type RepliesSnapshot = Copy<import("../threads.js").Thread, (typeof THREAD)[number]> & Readonly<{
    root: MessageSnapshot | null;
    messages: readonly MessageSnapshot[];
}>;
export type LiveRoom = import("../index.js").LiveRoom;
/**
 * A `Message` of a live room. `skipped` is the number of messages that are missing before it.
 */
export type LiveMessage = NamedMessage & Readonly<{
    key: string;
    isOfHost: boolean;
    skipped: number;
}>;
/**
 * A `LiveRoom` with its messages.
 */
export type LiveRoomSnapshot = Copy<LiveRoom, (typeof LIVE_ROOM)[number]> & Readonly<Record<"messages" | "pins", readonly LiveMessage[]>>;
declare const MESSAGE: readonly ["id", "number", "sequence", "sender", "time", "text", "payload", "file", "progress", "state", "problem", "replyTo", "version", "reactions", "isPinned", "isDeleted", "revoker", "stream", "expiresAt", "threadRoot", "thread"];
declare const CHAT: readonly ["uid", "state", "problem", "unread", "isFromCopy", "hasThreads"];
declare const LINE: readonly ["type", "id", "title", "avatar", "extra", "time", "unread", "isMentioned", "notify", "isQuiet", "isPinned", "typers", "role", "memberCount", "isDisbanded", "isGone"];
declare const HISTORY: readonly ["isLoaded", "hasOlder", "hasNewer", "readSequence", "members", "hasMoreMembers"];
declare const THREAD: readonly ["sequence", "isLoaded", "hasOlder", "hasNewer", "isFollowed", "isUnread", "isMentioned"];
declare const LIVE_ROOM: readonly ["id", "state", "title", "viewers", "hosts", "slowSeconds", "isReadOnly", "isHost", "restriction", "mutedUntil", "waitUntil", "isPaused", "missed", "hasOlder"];
export {};
