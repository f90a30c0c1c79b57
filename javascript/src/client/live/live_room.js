// A live room as an app sees it. Each property has the present state. See docs/build/live-rooms.md.

import { itemsIn, reportIn } from "../community/shapes.js";
import { ChatError } from "../errors.js";
import { fieldsOf, newMessage, randomDigits, TEXT } from "../message.js";
import { plainLine } from "../names.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {"" | "not_watching" | "guest" | "muted" | "read_only" | "denied"} Restriction */

const REACTIONS_PAUSE_MS = 1_000;
/** Maximum number of reactions in one pause, and of their kinds. When reached: more do not count. */
const REACTIONS_MAX = 20;
const EMOJIS_MAX = 4;

export class LiveRoom {
  #session;
  #watch;
  /** @type {Map<string, number>} The reactions that wait for the end of the pause. */
  #reactions = new Map();
  #reactionsTimer = 0;

  /**
   * Apps get their rooms from `chat.watch`.
   * @param {import("../session.js").Session} session
   * @param {import("./watch.js").Watch} watch
   */
  constructor(session, watch) {
    this.#session = session;
    this.#watch = watch;
    /** @readonly @type {number} */
    this.type = watch.channel.type;
    /** @readonly @type {string} */
    this.id = watch.channel.id;
  }

  /** After "closed" and "banned", the client asks again by itself. */
  get state() {
    return this.#watch.state;
  }

  /** End the watch. Each `chat.watch` needs one `close`. */
  close() {
    this.#session.start(this.#watch.release());
  }

  // ---- reading ----

  /** The name, or else the id. */
  get title() {
    return this.#watch.settings.name || plainLine(this.id);
  }

  get viewers() {
    return this.#watch.viewers;
  }

  /** The uids of the hosts. */
  get hosts() {
    return this.#watch.hosts;
  }

  /** The newest 200 messages, oldest first, and then the user's unsent ones. */
  get messages() {
    const { feed, unsent } = this.#watch;
    const stored = (feed.held ?? feed.newest).filter(this.#filter());
    return [...stored, ...unsent.messages];
  }

  get pins() {
    return this.#watch.feed.pins.filter(this.#filter());
  }

  /** For each of `messages` that follows a gap: the number of skipped messages. */
  get skips() {
    return this.#watch.feed.skipsBefore(this.#filter());
  }

  /**
   * Return what the room knows of a sender. This makes no call.
   * @param {string} uid
   */
  profile(uid) {
    const { name = "", avatar = "" } = this.#watch.people.get(uid) ?? {};
    return { uid, name, avatar };
  }

  /** @param {string} uid The uid stands in for a missing name. */
  nameOf(uid) {
    return uid ? this.profile(uid).name || plainLine(uid) : this.#session.systemName;
  }

  /**
   * While a room is paused, `messages` gets no new ones. Edits and deletions still apply.
   * @param {Message} [last] The last drawn message. The later ones wait too.
   */
  pause(on = true, last) {
    const { feed } = this.#watch;
    if (on === this.isPaused) return;
    const end = last?.sequence || Infinity;
    feed.held = on ? feed.newest.filter((one) => one.sequence <= end) : null;
    feed.missed = feed.held ? feed.newest.length - feed.held.length : 0;
    this.#session.changed();
  }

  get isPaused() {
    return this.#watch.feed.held !== null;
  }

  /** The number of messages since the start of the pause. */
  get missed() {
    return this.#watch.feed.missed;
  }

  // ---- what the viewer may do ----

  get isHost() {
    const { api } = this.#session;
    return !api.isGuest && this.hosts.includes(api.uid);
  }

  /** The wait between two messages of a viewer. */
  get slowSeconds() {
    return this.#watch.settings.slow_mode_seconds;
  }

  /** True if only hosts can write. */
  get isReadOnly() {
    return Boolean(this.#watch.settings.send_ban);
  }

  /** The time at which the user's mute ends, or 0. */
  get mutedUntil() {
    const { muted_until: time = 0 } = this.#watch.you;
    return time > this.#session.connection.now ? time : 0;
  }

  /** In slow mode: the time from which the user can write again. It can be past. Otherwise 0. */
  get waitUntil() {
    const { wroteAt } = this.#watch;
    return wroteAt && this.slowSeconds && !this.isHost ? wroteAt + 1_000 * this.slowSeconds : 0;
  }

  /** @returns {Restriction} Why the viewer cannot write, or "". */
  get restriction() {
    const { can_write: canWrite = true, muted_until: mutedUntil } = this.#watch.you;
    if (this.state !== "watching" && this.state !== "entering") return "not_watching";
    if (this.#session.api.isGuest) return "guest";
    if (this.mutedUntil) return "muted";
    if (this.isReadOnly && !this.isHost) return "read_only";
    return canWrite || mutedUntil ? "" : "denied";
  }

  // ---- writing ----

  /**
   * Send a message, and return it. Its `state` later becomes "sent" or "failed".
   * @param {string | import("../message.js").Payload} content
   */
  send(content) {
    const { uid: sender, isGuest } = this.#session.api;
    if (isGuest) throw new ChatError("guest", "a guest can only watch", { status: 403 });
    if (!sender) throw new ChatError("not_ready", "await chat.ready before the first message");
    if (this.state === "ended") throw new ChatError("ended", "the watch has ended");
    const payload =
      typeof content === "string" ? { type: TEXT, content } : JSON.parse(JSON.stringify(content));
    const message = newMessage({ number: randomDigits(), sender, time: Date.now(), payload });
    this.#watch.unsent.add(message);
    this.pause(false);
    return message;
  }

  /** @param {Message} message A failed message. */
  retry(message) {
    if (message.state === "failed" && this.state !== "ended") this.#watch.unsent.add(message);
  }

  /** @param {Message} message A failed message. */
  discard(message) {
    if (message.state === "failed") this.#watch.unsent.remove(message);
  }

  /** React to the stream. The client sends the sums once a second, and nothing stores them. */
  react(emoji = "❤️") {
    const count = this.#reactions.get(emoji) ?? 0;
    if (count || this.#reactions.size < EMOJIS_MAX) {
      this.#reactions.set(emoji, Math.min(REACTIONS_MAX, count + 1));
    }
    if (!this.#reactionsTimer) this.#sendReactions();
  }

  /**
   * Listen to the reactions of all viewers. Return a function that ends this.
   * @param {(counts: Record<string, number>) => void} listener Gets the sums of about a second.
   * @returns {() => void}
   */
  onReactions(listener) {
    this.#watch.reactionListeners.add(listener);
    return () => void this.#watch.reactionListeners.delete(listener);
  }

  /**
   * Report a `message`, or the user `uid`.
   * @param {import("../community/shapes.js").Reason} reason
   * @param {{message?: Message, uid?: string, comment?: string}} [details]
   * @returns {Promise<string>} The id of the report.
   */
  async report(reason, { message, uid, comment = "" } = {}) {
    const body = { message_id: message && idOf(message), target_uid: uid, reason, comment };
    return (await this.#call("/report/create", body)).report_id;
  }

  /** @param {Message} message An own message. A host can delete each message. */
  async delete(message) {
    await this.#call("/message/recall", { message_id: idOf(message) });
  }

  // ---- for hosts ----

  /** @param {Message} message */
  async pin(message, on = true) {
    await this.#call("/message/pin", { message_id: idOf(message), on });
  }

  /** @param {number} seconds 0 ends slow mode. */
  async setSlowMode(seconds) {
    await this.#call("/group/update", { slow_seconds: seconds });
  }

  /** Let only hosts write, or everybody again. */
  async setReadOnly(on = true) {
    await this.#call("/group/update", { send_ban: Number(on) });
  }

  /**
   * @param {string[]} uids
   * @param {number} seconds 0 ends a mute.
   */
  async mute(uids, seconds) {
    await this.#call("/group/mute", { uids, seconds });
  }

  /**
   * @param {string[]} uids A banned user can neither watch nor write.
   * @param {{recall?: boolean}} [options] `recall` deletes their messages.
   */
  async ban(uids, { recall } = {}) {
    await this.#call("/room/ban", { uids, recall });
  }

  /** @param {string[]} uids */
  async unban(uids) {
    await this.#call("/room/unban", { uids });
  }

  /** @returns {Promise<{muted: {uid: string, until: number}[], banned: string[]}>} */
  async measures() {
    const { muted = [], banned = [] } = await this.#call("/group/info", {});
    return { muted, banned };
  }

  /** Return the open reports, newest first. */
  async reports(limit = 100) {
    const pages = this.#session.api.pages("/report/list", { status: "open", ...fieldsOf(this) });
    return (await itemsIn(pages, "reports", limit)).map(reportIn);
  }

  /**
   * @param {string} id
   * @param {import("../community/shapes.js").Outcome} outcome
   * @param {string} note The reporter can read it.
   */
  async resolve(id, outcome, note = "") {
    await this.#call("/report/resolve", { report_id: id, outcome, note });
  }

  /** Return the test for the messages that the user sees. */
  #filter() {
    const { people, connection } = this.#session;
    const blocked = new Set(people.blocked);
    const { now } = connection;
    return (/** @type {Message} */ { isDeleted, expiresAt, sender }) =>
      !isDeleted && !(expiresAt && expiresAt <= now) && !blocked.has(sender);
  }

  #sendReactions() {
    const { connection } = this.#session;
    const isWatching = this.state === "watching" && connection.state === "online";
    for (const [emoji, count] of isWatching ? this.#reactions : []) {
      connection.signal("room.react", { ...fieldsOf(this), emoji, count });
    }
    const hasSent = isWatching && this.#reactions.size;
    this.#reactionsTimer =
      (hasSent && setTimeout(() => this.#sendReactions(), REACTIONS_PAUSE_MS)) || 0;
    this.#reactions.clear();
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  #call(path, body) {
    return this.#session.api.change(path, { ...body, ...fieldsOf(this) });
  }
}

/** @param {Message} message */
function idOf({ id }) {
  if (!id) throw new ChatError("not_sent", "the message is not stored yet");
  return id;
}
