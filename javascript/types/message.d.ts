/** Return 32 random hexadecimal digits. They are unique, but no secret. */
export function randomDigits(): string;
/**
 * Return the longest pause that the writer of a stream has promised, in milliseconds, or 0.
 * @param {Message} message
 */
export function promisedPauseOf({ stream, payload: { silence_seconds: seconds } }: Message): number;
/**
 * Give a message the state of `given`, unless that state is older.
 * @param {Message} known
 * @param {Message} given
 */
export function update(known: Message, given: Message): void;
/**
 * Apply the change in a `message_updated` to a message that has all earlier changes.
 * @param {Message} message
 * @param {Json} event
 * @param {string} uid The user of this client.
 */
export function applyChange(message: Message, { kind, change, change_seq: number, ...event }: Json, uid: string): void;
/**
 * Apply an event to a streamed message. Return false if only the history can tell the result.
 * @param {Message} message
 * @param {string} type
 * @param {Json} event
 */
export function applyEvent(message: Message, type: string, { msg_event_seq: sequence, event_key: lane, payload }: Json): boolean;
/** @typedef {{type: number, id: string}} Channel */
/** @typedef {Record<string, unknown>} Payload The JSON that the sender wrote. */
/** @typedef {"open" | "closed" | "cancelled" | "error"} LaneStatus */
/** @typedef {{status: LaneStatus, snapshot: Payload | null}} Lane */
/**
 * @typedef {object} Stream
 * @property {string} text
 * @property {number} event The number of the last event.
 * @property {LaneStatus} status The status of the text.
 * @property {boolean} isOpen
 * @property {boolean} hasFailed
 * @property {string} stoppedBy The uid that has stopped the stream, or "".
 * @property {Record<string, Lane | undefined>} lanes The lanes beside the text, by their names.
 */
/** @typedef {{count: number, lastSequence: number, lastSender: string, lastTime: number}} Summary */
/** @typedef {{text: string, value: string}} Button */
/** @typedef {Record<string, any>} Json An object as the server sends it. */
export const PERSON: 1;
export const GROUP: 2;
/** The account that sends the messages of a backend that have no sender. */
export const SYSTEM_UID: "____system";
/** A message id counts the milliseconds since 2024 in its upper bits. */
export const ID_EPOCH_MS: 1704067200000;
export const IDS_PER_MS: number;
export const TEXT: 1;
export class Message {
    /** The sender's name for the message (client_msg_no). */
    number: string;
    /** Empty until the message is stored. */
    id: string;
    /** The place in the conversation. 0 until the message is stored. */
    sequence: number;
    /** A uid. Empty for the system account. */
    sender: string;
    /** Milliseconds since 1970. */
    time: number;
    /** The time at which the message expires, or 0. */
    expiresAt: number;
    /** @type {Payload} */
    payload: Payload;
    /** @type {"sending" | "sent" | "failed"} */
    state: "sending" | "sent" | "failed";
    /** @type {import("./errors.js").ChatError | null} Why the message has failed. */
    problem: import("./errors.js").ChatError | null;
    /** @type {number | null} The uploaded share of the file, from 0 to 1. Null without an upload. */
    progress: number | null;
    isDeleted: boolean;
    /** Who has recalled the message. */
    revoker: string;
    /** The number of edits. */
    version: number;
    /** Higher for a newer state of the message. */
    change: number;
    /** @type {{emoji: string, count: number, mine?: boolean}[]} */
    reactions: {
        emoji: string;
        count: number;
        mine?: boolean;
    }[];
    isPinned: boolean;
    /** @type {Stream | null} */
    stream: Stream | null;
    /** The sequence of the root if the message is a reply in a thread, or 0. */
    threadRoot: number;
    /** @type {Summary | null} The replies of a root, as the server has counted them. */
    thread: Summary | null;
    /** The words of a text or a stream. Empty for other messages. */
    get text(): string;
    /** The picture, audio, video or other file of the message, or null. */
    get file(): import("./files/shapes.js").Attachment | null;
    /** @returns {number} The sequence of the message that this one answers, or 0. */
    get replyTo(): number;
    /** @returns {Button[]} The answers that the message offers. */
    get buttons(): Button[];
    /** The value of the button whose press has sent this message, or "". */
    get pressed(): string;
    /** @param {string} uid */
    mentions(uid: string): boolean;
}
export function newMessage(fields: Partial<Message>): Message & Partial<Message>;
/** @type {(row: Json) => Channel} */
export const channelIn: (row: Json) => Channel;
export function fieldsOf({ type, id }: Channel): {
    channel_id: string;
    channel_type: number;
};
export function newStream(): Stream;
export function storedMessage(row: Json): Message & Partial<Message>;
export function pushedMessage(params: Json): Message & Partial<Message>;
export type Channel = {
    type: number;
    id: string;
};
/**
 * The JSON that the sender wrote.
 */
export type Payload = Record<string, unknown>;
export type LaneStatus = "open" | "closed" | "cancelled" | "error";
export type Lane = {
    status: LaneStatus;
    snapshot: Payload | null;
};
export type Stream = {
    text: string;
    /**
     * The number of the last event.
     */
    event: number;
    /**
     * The status of the text.
     */
    status: LaneStatus;
    isOpen: boolean;
    hasFailed: boolean;
    /**
     * The uid that has stopped the stream, or "".
     */
    stoppedBy: string;
    /**
     * The lanes beside the text, by their names.
     */
    lanes: Record<string, Lane | undefined>;
};
export type Summary = {
    count: number;
    lastSequence: number;
    lastSender: string;
    lastTime: number;
};
export type Button = {
    text: string;
    value: string;
};
/**
 * An object as the server sends it.
 */
export type Json = Record<string, any>;
