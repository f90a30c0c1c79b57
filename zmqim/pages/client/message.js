// The one shape of a message, made from the shapes of the history, the feed and the socket.

import { attachmentIn, stringOf } from "./files/shapes.js";
import { decoded } from "./payloads.js";

/** @typedef {{type: number, id: string}} Channel */
/** @typedef {Record<string, unknown>} Payload The JSON that the sender wrote. */
/** @typedef {{text: string, event: number, isOpen: boolean, hasFailed: boolean}} Stream */
/** @typedef {Record<string, any>} Json An object as the server sends it. */

export const PERSON = 1;
export const GROUP = 2;
/** The account that sends the messages of a backend that have no sender. */
export const SYSTEM_UID = "____system";
export const TEXT = 1;
const STREAM_SETTING = 2;

export class Message {
  /** The sender's name for the message (client_msg_no). */
  number = "";
  /** Empty until the message is stored. */
  id = "";
  /** The place in the conversation. 0 until the message is stored. */
  sequence = 0;
  /** A uid. Empty for the system account. */
  sender = "";
  /** Milliseconds since 1970. */
  time = 0;
  /** The time at which the message expires, or 0. */
  expiresAt = 0;
  /** @type {Payload} */
  payload = {};
  /** @type {"sending" | "sent" | "failed"} */
  state = "sent";
  /** @type {import("./errors.js").ChatError | null} Why the message has failed. */
  problem = null;
  /** @type {number | null} The uploaded share of the file, from 0 to 1. Null without an upload. */
  progress = null;
  isDeleted = false;
  /** Who has recalled the message. */
  revoker = "";
  /** The number of edits. */
  version = 0;
  /** Higher for a newer state of the message. */
  change = 0;
  /** @type {{emoji: string, count: number, mine?: boolean}[]} */
  reactions = [];
  isPinned = false;
  /** @type {Stream | null} */
  stream = null;

  /** The words of a text or a stream. Empty for other messages. */
  get text() {
    if (this.stream) return this.stream.text;
    return this.payload.type === TEXT ? stringOf(this.payload.content) : "";
  }

  /** The picture, audio, video or other file of the message, or null. */
  get file() {
    return attachmentIn(this.payload);
  }

  /** @returns {number} The sequence of the message that this one answers, or 0. */
  get replyTo() {
    const sequence = Object(this.payload.reply).message_seq;
    return Number.isInteger(sequence) && sequence > 0 && sequence < 2 ** 32 ? sequence : 0;
  }

  /** @param {string} uid */
  mentions(uid) {
    const { all, uids } = Object(this.payload.mention);
    return all === 1 || (Array.isArray(uids) && uids.includes(uid));
  }
}

/** @type {(fields: Partial<Message>) => Message} */
export const newMessage = (fields) => Object.assign(new Message(), fields);

/** @type {(row: Json) => Channel} */
export const channelIn = (row) => ({ type: row.channel_type, id: row.channel_id });

/** @param {Channel} channel */
export const fieldsOf = ({ type, id }) => ({ channel_id: id, channel_type: type });

/** Return 32 random hexadecimal digits. They are unique, but no secret. */
export function randomDigits() {
  const empty = new Uint8Array(16);
  // React Native has no `crypto`. The time keeps two runs apart whose Math.random is the same.
  const bytes =
    globalThis.crypto?.getRandomValues?.(empty) ??
    empty.map((_, index) => 256 * Math.random() + Date.now() / 256 ** index);
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** @type {(given: unknown) => Payload} */
function payloadOf(given) {
  const value = typeof given === "string" ? decoded(given) : given;
  return value && typeof value === "object" && !Array.isArray(value) ? value : {};
}

/** @param {Json} row */
const timesOf = ({ timestamp, expire }) => ({
  time: 1000 * timestamp,
  expiresAt: expire ? 1000 * (timestamp + expire) : 0,
});

const newStream = () => ({ text: "", event: 0, isOpen: true, hasFailed: false });

/** @param {Json} row */
function streamOf({ event_meta: meta, setting }) {
  const lane = meta?.events?.find((/** @type {Json} */ one) => one.event_key === "main");
  if (!lane && !(setting & STREAM_SETTING)) return null;
  return {
    text: stringOf(lane?.snapshot?.text),
    event: meta?.last_msg_event_seq ?? 0,
    isOpen: lane ? lane.status === "open" : !meta?.completed,
    hasFailed: lane?.status === "error",
  };
}

/** @param {Json} row A message in an answer of the HTTP API. */
export const storedMessage = (row) =>
  newMessage({
    number: row.client_msg_no,
    id: row.message_idstr ?? row.message_id,
    sequence: Number(row.message_seq),
    sender: row.from_uid,
    ...timesOf(row),
    payload: row.is_deleted ? {} : payloadOf(row.payload),
    isDeleted: Boolean(row.is_deleted),
    revoker: row.revoker ?? "",
    version: Number(row.version ?? 0),
    change: Number(row.change_seq ?? 0),
    reactions: row.reactions ?? [],
    isPinned: Boolean(row.is_pinned),
    stream: row.is_deleted ? null : streamOf(row),
  });

/** @param {Json} params A message that the server has pushed. */
export const pushedMessage = (params) =>
  newMessage({
    number: params.clientMsgNo,
    id: params.messageId,
    sequence: params.messageSeq,
    sender: params.fromUid,
    ...timesOf(params),
    payload: payloadOf(params.payload),
    stream: params.setting?.stream ? newStream() : null,
  });

/**
 * Give a message the state of `given`, unless that state is older.
 * @param {Message} known
 * @param {Message} given
 */
export function update(known, given) {
  const isOlder = known.isDeleted || given.change < known.change;
  if (isOlder && !given.isDeleted) return;
  const stream =
    (given.stream?.event ?? -1) < (known.stream?.event ?? -1) ? known.stream : given.stream;
  Object.assign(known, given, { stream: given.isDeleted ? null : stream });
}

/** @type {(emoji: string) => string} Keyboards differ in the invisible selectors that they add. */
const plainEmoji = (emoji) => emoji.replace(/[\ufe0e\ufe0f]/g, "");

/**
 * Apply the change in a `message_updated` to a message that has all earlier changes.
 * @param {Message} message
 * @param {Json} event
 * @param {string} uid The user of this client.
 */
export function applyChange(message, { kind, change, change_seq: number, ...event }, uid) {
  if (message.isDeleted || message.change >= number) return;
  message.change = number;
  message.version = Number(event.version);
  if (kind === "edit") message.payload = payloadOf(change.payload);
  if (kind === "pin") message.isPinned = change.on;
  if (kind === "recall") {
    const empty = { payload: {}, reactions: [], isPinned: false, stream: null };
    Object.assign(message, empty, { isDeleted: true, revoker: change.revoker });
  }
  if (kind !== "reaction") return;
  const mine = message.reactions.filter((one) => one.mine);
  const own = new Map(mine.map(({ emoji }) => [plainEmoji(emoji), emoji]));
  if (event.uid === uid && change.on) own.set(plainEmoji(change.emoji), change.emoji);
  else if (event.uid === uid) own.delete(plainEmoji(change.emoji));
  message.reactions = change.reactions.map((/** @type {Json} */ { emoji, count }) => {
    const spelled = own.get(plainEmoji(emoji));
    return { emoji: spelled ?? emoji, count, mine: spelled !== undefined };
  });
}

/**
 * Apply an event to a streamed message. Return false if only the history can tell the result.
 * @param {Message} message
 * @param {string} type
 * @param {Json} event
 */
export function applyEvent(message, type, { msg_event_seq: sequence, event_key: lane, payload }) {
  if (message.isDeleted || (!message.stream && lane !== "main")) return true;
  const stream = (message.stream ??= newStream());
  if (sequence <= stream.event) return true;
  if (sequence > stream.event + 1 || type === "stream.finish") return false;
  stream.event = sequence;
  if (lane !== "main") return true;
  if (type === "stream.delta") stream.text += stringOf(payload?.delta);
  if (type === "stream.snapshot") stream.text = stringOf(payload?.text);
  if (/close|error|cancel/.test(type)) {
    stream.isOpen = false;
    stream.hasFailed = type === "stream.error";
    stream.text = stringOf(payload?.snapshot?.text ?? stream.text);
  }
  return true;
}
