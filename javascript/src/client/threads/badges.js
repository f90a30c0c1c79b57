// Which threads of a conversation the user follows, and which of them are unread.
//
// The row of the overview is true up to its last sequence. Later replies count by their sequences,
// so rows, pushes and the answers to sends can arrive in any order.

import { newMessage } from "../message.js";

/** @typedef {import("../message.js").Json} Json */
/**
 * @typedef {object} News What the socket has told about one thread. Each number is a sequence.
 * @property {number} other The last reply of somebody else.
 * @property {number} mention The last reply that mentions the user.
 * @property {number} joined The last reply that makes the user a follower.
 * @property {number} firstJoined The first such reply.
 * @property {number} read
 * @property {number} expiresAt No sequence, but the time at which the thread expires, or 0.
 * @property {boolean} isFinished True if `read` has covered all replies since the last row.
 */

/** @type {News} */
const NO_NEWS = {
  other: 0,
  mention: 0,
  joined: 0,
  firstJoined: Infinity,
  read: 0,
  expiresAt: 0,
  isFinished: false,
};
/** Maximum number of threads with news. When reached: the client reads the row. */
const NEWS_MAX = 1_000;

export class Badges {
  #session;
  #room;
  /** @type {Map<number, News>} */
  #news = new Map();

  /**
   * @param {import("../session.js").Session} session
   * @param {import("../state/room.js").Room} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
  }

  /** @returns {number[]} The roots, ascending. */
  get followed() {
    const { row, hasRow } = this.#room;
    if (!hasRow) return [];
    const roots = new Set(row.threads?.followed);
    for (const [root, { joined }] of this.#news) if (joined > row.last_msg_seq) roots.add(root);
    return [...roots].sort((one, other) => one - other);
  }

  /** The field `threads` of a row that the server would send now. */
  get row() {
    const { followed } = this;
    const unread = followed.filter((root) => this.has("unread", root));
    const mentioned = unread.filter((root) => this.has("mentioned", root));
    const ends = unread.map((root) => [root, this.#endOf(root)]).filter(([, time]) => time);
    const marks = Object.fromEntries(unread.map((root) => [root, this.readTo(root)]));
    return { followed, unread, mentioned, read_seq: marks, expires_at: Object.fromEntries(ends) };
  }

  /** @param {number} root Return the sequence up to which no reply of this thread is unread. */
  readTo(root) {
    const { threads, last_msg_seq: rowEnd } = this.#room.row;
    const { read, firstJoined } = this.#news.get(root) ?? NO_NEWS;
    if (!threads?.followed.includes(root)) return Math.max(read, rowEnd, firstJoined - 1);
    return Math.max(read, threads.read_seq?.[root] ?? rowEnd);
  }

  /**
   * @param {"unread" | "mentioned"} badge
   * @param {number} root
   * @param {number} seenTo A read mark that the server may still lack.
   * @returns {boolean}
   */
  has(badge, root, seenTo = 0) {
    const { threads, last_msg_seq: rowEnd } = this.#room.row;
    const news = this.#news.get(root) ?? NO_NEWS;
    const isFollowed = news.joined > rowEnd || threads?.followed.includes(root);
    if (!this.#room.hasRow || !isFollowed || this.#hasExpired(root)) return false;
    const last = badge === "unread" ? news.other : news.mention;
    const read = Math.max(news.read, seenTo);
    if (last > Math.max(rowEnd, read)) return true;
    const isRead = read >= rowEnd || (news.isFinished && last <= read);
    return !isRead && Boolean(threads?.[badge].includes(root));
  }

  /** @param {import("../message.js").Message} reply */
  takeReply(reply) {
    const { threadRoot: root, sequence, sender, payload, expiresAt } = reply;
    if (this.#room.hides(sender)) return;
    const { uid } = this.#session.api;
    const { uids } = Object(payload.mention);
    // A mention of everybody adds no follower.
    const isNamed = Array.isArray(uids) && uids.includes(uid);
    const news = this.#newsOf(root);
    if (sender === uid || isNamed) {
      news.joined = Math.max(news.joined, sequence);
      news.firstJoined = Math.min(news.firstJoined, sequence);
    }
    if (sender === uid) news.read = Math.max(news.read, sequence);
    else {
      news.other = Math.max(news.other, sequence);
      if (reply.mentions(uid)) news.mention = Math.max(news.mention, sequence);
    }
    news.expiresAt ||= expiresAt;
    if (this.#news.size > NEWS_MAX) this.#readRow();
  }

  /** @param {Json} event A `thread.updated`. */
  takeEvent({ kind, thread_seq: root, read_seq: read, finished }) {
    if (kind === "follow") this.#readRow();
    if (kind !== "read") return;
    for (const one of finished) {
      const news = this.#newsOf(one);
      Object.assign(news, { read: Math.max(news.read, read), isFinished: true });
    }
    // The replies behind the mark can be those of blocked people, or lack the mention.
    if (!finished.includes(root)) this.#readRow();
  }

  /** Drop the news that the room's new row has. */
  takeRow() {
    const { threads, last_msg_seq: rowEnd } = this.#room.row;
    for (const [root, news] of this.#news) {
      // The row can be older than the read mark.
      if (news.isFinished && threads?.unread.includes(root)) this.#readRow();
      news.isFinished = false;
      if (Math.max(news.other, news.joined, news.read) <= rowEnd) this.#news.delete(root);
    }
  }

  /** @param {number} root Return the time at which an unread thread expires, or 0. */
  #endOf(root) {
    const inRow = Number(this.#room.row.threads?.expires_at?.[root]);
    return inRow || this.#news.get(root)?.expiresAt || 0;
  }

  /** @param {number} root An app that has looked at a badge gets `change` when the badge expires. */
  #hasExpired(root) {
    const { connection, expiry } = this.#session;
    const expiresAt = this.#endOf(root);
    if (expiresAt <= connection.now) return expiresAt > 0;
    expiry.watch(newMessage({ expiresAt }));
    return false;
  }

  /** @param {number} root */
  #newsOf(root) {
    const news = this.#news.get(root) ?? { ...NO_NEWS };
    this.#news.set(root, news);
    return news;
  }

  #readRow() {
    this.#session.rooms.readSoon(this.#room);
  }
}
