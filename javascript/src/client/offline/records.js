// The format of the copy: one record for the list, and one for the messages of each conversation.
//
// The key of a conversation's messages has its stamp. A recall, an erasure, a new membership and a
// restore each change the stamp. So any tab can tell from a row alone which records must go.

import { channelIn, newMessage, newStream, PERSON } from "../message.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../message.js").Message} Message */
/** @typedef {import("../session.js").Session} Session */
/** @typedef {import("../state/room.js").Room} Room */
/**
 * The limits of an offline copy.
 * @typedef {object} Bounds
 * @property {number} conversationsMax Maximum number of conversations, from the top of the list.
 *   The default is 200.
 * @property {number} messagesMax Maximum number of messages per conversation, and again of the
 *   known replies in its threads. The default is 40.
 * @property {number} membersMax Maximum number of members per group whose messages the copy has. An
 *   app needs them to offer mentions. The default is 0. The copy can keep a member's old name until
 *   the user opens the group, even after an erasure without `leave_channels`.
 * @property {number} bytesMax Maximum size of the copy without the unsent messages, by default
 *   2,000,000 bytes. One conversation gets at most an eighth.
 */

/** Raise it if a client could misread a record. It drops the records of other versions. */
const VERSION = 1;
export const LIST_KEY = `v${VERSION} list`;
/** The share of a conversation's record that its members can take. */
const MEMBERS_SHARE = 1 / 4;

/**
 * @param {number | undefined} epoch
 * @param {Json} row
 */
export const stampOf = (epoch, row) => `${epoch ?? 0} ${row.change_seq} ${row.group_version}`;

/**
 * @param {number | undefined} epoch
 * @param {Json} row
 */
export const messagesKey = (epoch, row) =>
  `v${VERSION} messages ${stampOf(epoch, row)} ${row.channel_type} ${row.channel_id}`;

/** @param {string} text Return at least its number of bytes in UTF-8. */
export const sizeOf = (text) => text.length + 2 * text.replace(/[\0-\x7f]+/g, "").length;

/** @param {string | null} text Return null unless it is JSON. */
export function parsed(text) {
  try {
    return JSON.parse(text ?? "null");
  } catch {
    return null;
  }
}

/** @type {(value: any) => boolean} */
const isObject = (value) => typeof value === "object" && value !== null;
/** @type {(list: any, test: (item: any) => boolean) => boolean} */
const isListOf = (list, test) => Array.isArray(list) && list.every(test);
/** @type {(value: any) => boolean} */
const isText = (value) => typeof value === "string";
/** @type {(value: any) => boolean} */
const isProfile = (value) => isText(value?.uid) && isText(value.name) && isText(value.avatar);
/** @type {(value: any) => boolean} */
const isMember = (value) => isText(value?.uid) && isText(value.role);
/** @type {(value: any) => boolean} */
export const isChannel = (value) => Number.isInteger(value?.type) && isText(value.id);
/** @type {(value: any) => boolean} */
export const isMessage = (value) =>
  Number.isInteger(value?.sequence) && isText(value.sender) && isObject(value.payload);
/** @type {(value: any) => boolean} */
const isBadges = ({ followed, unread, mentioned }) =>
  [followed, unread, mentioned].every((roots) =>
    isListOf(roots, (one) => Number.isInteger(one) && one > 0),
  );
/** @type {(row: any) => boolean} */
const isRow = (row) =>
  isObject(row) &&
  isChannel(channelIn(row)) &&
  (!row.threads || isBadges(row.threads)) &&
  (!row.preview || isMessage(row.preview));

/** @param {Json} message */
const isAlive = ({ expiresAt }) => !expiresAt || expiresAt > Date.now();

/**
 * Return the names of the senders. An erased user has only deleted messages, and so leaves none.
 * @param {Session} session
 * @param {Message[]} messages
 */
function sendersOf({ people }, messages) {
  const uids = new Set(messages.filter((one) => !one.isDeleted).map((one) => one.sender));
  return [...uids].map((uid) => ({ ...people.known(uid), extra: undefined }));
}

/** @param {Partial<Message>} fields */
function restoredMessage(fields) {
  const message = newMessage(fields);
  const { stream } = message;
  // The copy of an earlier client has no lanes and no status.
  if (stream && !stream.lanes) {
    const status = stream.isOpen ? "open" : stream.hasFailed ? "error" : "closed";
    message.stream = { ...newStream(), ...stream, status };
  }
  return message;
}

// ---- the list ----

/** @param {Room} room Return the server's last row, with what the events have told since. */
export function rowOf({ row, preview, unread, changes, threaded }) {
  const last = Math.max(row.last_msg_seq, preview?.sequence ?? 0);
  return {
    ...row,
    tag: undefined,
    last_message: undefined,
    last_msg_seq: last,
    change_seq: Math.max(row.change_seq, changes.last),
    unread: unread.count,
    threads: threaded?.badges.row,
    mention_seq: unread.isMentioned ? last : 0,
    preview: preview && isAlive(preview) ? preview : null,
  };
}

/**
 * Return the record of the list, and the first rooms, which it has space for.
 * @param {Session} session
 * @param {Room[]} rooms
 * @param {number} bytesMax
 */
export function listRecord(session, rooms, bytesMax) {
  const { api, people } = session;
  for (let kept = rooms; ; kept = kept.slice(0, Math.floor(0.75 * kept.length))) {
    const previews = kept.flatMap((room) => room.preview ?? []);
    const text = JSON.stringify({
      epoch: api.epoch,
      features: api.features,
      tenantPrefix: api.tenantPrefix || undefined,
      timeLimits: api.timeLimits,
      files: api.files,
      hasThreads: session.hasThreads,
      hidden: people.hidden && [...people.hidden],
      people: [...sendersOf(session, previews), people.known(api.uid)],
      rows: kept.map(rowOf),
    });
    if (sizeOf(text) <= bytesMax || !kept.length) return { text, kept };
  }
}

/** @type {(list: any) => boolean} */
export const isListRecord = (list) =>
  isListOf(list?.rows, isRow) &&
  isListOf(list.people, isProfile) &&
  isListOf(list.features, isText) &&
  isText(list.tenantPrefix ?? "") &&
  isListOf(list.hidden ?? [], isText) &&
  isObject(list.timeLimits);

/**
 * Give the session what it has not yet heard from the server.
 * @param {Session} session
 * @param {Json} list
 */
export function restoreList(session, list) {
  const { api, people, rooms } = session;
  session.hasThreads ||= Boolean(list.hasThreads);
  api.epoch ??= list.epoch;
  if (!api.features.length) {
    // JSON has no Infinity.
    const { edit, recall } = list.timeLimits;
    api.timeLimits = { edit: edit ?? Infinity, recall: recall ?? Infinity };
    api.features = list.features;
    api.tenantPrefix ||= list.tenantPrefix ?? "";
    api.files ??= list.files;
  }
  people.hidden ??= list.hidden && new Set(list.hidden);
  for (const profile of list.people) people.put(profile);
  for (const { preview, ...row } of list.rows) {
    const room = rooms.at(channelIn(row));
    if (room.hasRow) continue;
    Object.assign(room, { row, hasRow: true });
    room.preview = preview && isAlive(preview) ? restoredMessage(preview) : null;
    room.unread.takeRow(row);
    const { channel_id: uid, title: name, avatar, extra } = row;
    if (room.channel.type === PERSON && name) people.put({ uid, name, avatar, extra });
  }
}

// ---- the messages of a conversation ----

/** @param {Room} room Return the sequence up to which no message is missing. */
export function completeUpTo({ history, timeline }) {
  if (history.isLoaded) return timeline.lastSequence;
  let end = history.pageEnd;
  for (const { sequence } of timeline.messages) if (sequence === end + 1) end = sequence;
  return end;
}

/**
 * Return the first members that fit. The sender of a deleted message may be erased, so only
 * `sendersOf` keeps that name.
 * @param {Session} session
 * @param {Room} room
 * @param {number} countMax
 * @param {number} bytesMax
 */
function membersOf({ people }, { members, timeline }, countMax, bytesMax) {
  const doubted = new Set(timeline.known.filter((one) => one.isDeleted).map((one) => one.sender));
  const kept = members.list.slice(0, countMax).map(({ uid, role }) => {
    const { name, avatar } = people.known(uid);
    return doubted.has(uid) ? { uid, role } : { uid, role, name, avatar };
  });
  while (kept.length && sizeOf(JSON.stringify(kept)) > bytesMax) kept.length >>= 1;
  return kept;
}

/**
 * Return the record with the newest messages that fit, or null if none does.
 * @param {Session} session
 * @param {Room} room
 * @param {Bounds} bounds
 * @param {number} bytesMax
 */
export function messagesRecord(session, room, { messagesMax, membersMax }, bytesMax) {
  const { timeline, history, row, threaded } = room;
  const members = membersOf(session, room, membersMax, MEMBERS_SHARE * bytesMax);
  const end = completeUpTo(room);
  /** @param {Message} one */
  const isKept = (one) => one.sequence > row.deleted_to_seq && one.sequence <= end && isAlive(one);
  const all = timeline.messages.filter((one) => isKept(one) && !threaded?.folds(one));
  const folded = timeline.known
    .filter((one) => isKept(one) && threaded?.folds(one) && !one.isDeleted)
    .sort((one, other) => one.sequence - other.sequence);
  for (let count = Math.min(messagesMax, all.length + folded.length); count; count >>= 1) {
    const messages = all.slice(-count);
    const replies = folded.slice(-count);
    const kept = new Set([...messages, ...replies]);
    const quoted = new Set([...kept].flatMap((one) => [one.replyTo, one.threadRoot]));
    const older = [...new Set([...timeline.notedWith(isKept), ...all])]
      .filter((one) => !kept.has(one) && (one.isPinned || quoted.has(one.sequence)))
      .slice(-count)
      .concat(replies);
    const text = JSON.stringify({
      messages,
      older,
      people: sendersOf(session, [...older, ...messages]),
      members,
      hasMoreMembers: room.members.hasMore || members.length < room.members.list.length,
      hasOlder: timeline.hasOlder || count < all.length,
      readSequence: history.readSequence,
      coveredTo: threaded && end,
      firstRoot: threaded?.firstRoot,
    });
    if (sizeOf(text) <= bytesMax) return text;
  }
  return null;
}

/** @type {(record: any) => boolean} */
export const isMessagesRecord = (record) =>
  isListOf(record?.messages, isMessage) &&
  isListOf(record.older, isMessage) &&
  isListOf(record.people, isProfile) &&
  isListOf(record.members ?? [], isMember) &&
  Number.isInteger(record.readSequence);

/**
 * The history gets no cursor. So its first read replaces all these messages.
 * @param {Session} session
 * @param {Room} room
 * @param {Json} record
 */
export function restoreMessages({ people }, { timeline, history, threaded, members }, record) {
  for (const profile of record.people) people.put(profile);
  if (record.members?.length && !members.list.length) {
    for (const { role, ...profile } of record.members) {
      if (isProfile(profile) && !people.known(profile.uid).name) people.put(profile);
      const { uid, name, avatar } = people.known(profile.uid);
      members.list.push({ uid, name, avatar, role });
    }
    members.hasMore = Boolean(record.hasMoreMembers);
  }
  for (const one of record.older.filter(isAlive)) timeline.note(restoredMessage(one));
  for (const one of record.messages.filter(isAlive)) {
    const kept = timeline.put(restoredMessage(one));
    if (kept.isPinned) timeline.note(kept);
  }
  timeline.hasOlder = record.hasOlder;
  if (threaded) {
    timeline.coveredTo = Number(record.coveredTo) || 0;
    threaded.firstRoot = Number(record.firstRoot) || 0;
  }
  history.pageEnd = timeline.lastSequence;
  history.readSequence = record.readSequence;
}
