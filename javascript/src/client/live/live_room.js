// A live room as an app sees it. Each property has the present state. See docs/build/live-rooms.md.

import { itemsIn, reportIn } from "../community/shapes.js";
import { ChatError } from "../errors.js";
import { fieldsOf, newMessage, randomDigits, TEXT } from "../message.js";
import { shortId } from "../names.js";

/** @typedef {import("../message.js").Message} Message */
/**
 * The reason why a viewer cannot write, or "".
 * @typedef {"" | "not_watching" | "guest" | "muted" | "read_only" | "denied"} Restriction
 */

const REACTIONS_PAUSE_MS = 1_000;
/** Maximum number of reactions in one pause, and of their kinds. When reached: more do not count. */
const REACTIONS_MAX = 20;
const EMOJIS_MAX = 4;

/**
 * A live room that the client watches. Get it from `Chat.watch`. Each property has the present
 * state, and needs no request. A guest needs the option `watchOnly`.
 *
 * After a lost connection, the client waits for a random time of up to 1 ms for each viewer, and at
 * most 30 s. So a crowd does not return at once.
 */
export class LiveRoom {
  #session;
  #watch;
  /** @type {Map<string, number>} The reactions that wait for the end of the pause. */
  #reactions = new Map();
  #reactionsTimer = 0;

  /**
   * Apps get their rooms from `chat.watch`.
   * @hideconstructor
   * @param {import("../session.js").Session} session
   * @param {import("./watch.js").Watch} watch
   */
  constructor(session, watch) {
    this.#session = session;
    this.#watch = watch;
    /**
     * The channel type, which is 9.
     * @readonly
     * @type {number}
     */
    this.type = watch.channel.type;
    /**
     * The id of the room.
     * @readonly
     * @type {string}
     */
    this.id = watch.channel.id;
  }

  /** The state of the watch. */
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
    return this.#watch.settings.name || shortId(this.id, this.#session.api);
  }

  /** The number of viewers. */
  get viewers() {
    return this.#watch.viewers;
  }

  /** The uids of the hosts. */
  get hosts() {
    return this.#watch.hosts;
  }

  /**
   * The newest 200 messages, oldest first, and then the user's unsent ones. Messages of blocked
   * senders are left out. `loadOlder` adds earlier ones.
   *
   * A room that closes drops its messages. A host gets them back with `loadOlder`, or within 30 s.
   */
  get messages() {
    const { feed, unsent } = this.#watch;
    const stored = feed.shown.filter(this.#filter());
    return [...stored, ...unsent.messages];
  }

  /** True if `loadOlder` can add messages. A guest cannot read the history. */
  get hasOlder() {
    return this.#watch.history.hasOlder;
  }

  /**
   * Add 50 older messages to `messages`. Call `pause` first, because older messages go when new ones
   * push out the message after them. Of more than 800, the newest count as skipped.
   */
  loadOlder() {
    return this.#watch.history.loadOlder();
  }

  /** The pinned messages. */
  get pins() {
    return this.#watch.feed.pins.filter(this.#filter());
  }

  /** For each of `messages` that follows a gap: the number of skipped messages. */
  get skips() {
    return this.#watch.feed.skipsBefore(this.#filter());
  }

  /**
   * Return the name and the avatar of a sender, as far as the room knows them.
   * @param {string} uid
   */
  profile(uid) {
    const { name = "", avatar = "" } = this.#watch.people.get(uid) ?? {};
    return { uid, name, avatar };
  }

  /**
   * Return the name of a sender, or else the uid.
   * @param {string} uid
   */
  nameOf(uid) {
    return uid
      ? this.profile(uid).name || shortId(uid, this.#session.api)
      : this.#session.systemName;
  }

  /**
   * Hold `messages` still, or with `on` false resume. `last` is the last rendered message: later
   * ones wait too. If `last` is older than the newest 200, the pause holds these. Edits and
   * deletions still apply. If the client enters the room again, it drops all but the newest 50
   * messages.
   * @param {Message} [last]
   */
  pause(on = true, last) {
    const { feed } = this.#watch;
    if (on === this.isPaused) return;
    if (on) feed.hold(last?.sequence || Infinity);
    else feed.resume();
    this.#session.changed();
  }

  /** True while `messages` gets no new messages. */
  get isPaused() {
    return this.#watch.feed.held !== null;
  }

  /** The number of messages since the start of the pause. */
  get missed() {
    return this.#watch.feed.missed;
  }

  // ---- what the viewer may do ----

  /** True if the user is a host of the room. */
  get isHost() {
    const { api } = this.#session;
    if (this.state === "closed") return Boolean(this.#watch.history.isHost);
    return !api.isGuest && this.hosts.includes(api.uid);
  }

  /** The wait between two messages of a viewer, or 0. */
  get slowSeconds() {
    return this.#watch.settings.slow_mode_seconds;
  }

  /** True if only hosts can write. */
  get isReadOnly() {
    return Boolean(this.#watch.settings.send_ban);
  }

  /** The time at which the user's mute ends, in milliseconds since 1970, or 0. */
  get mutedUntil() {
    const { muted_until: time = 0 } = this.#watch.you;
    return time > this.#session.connection.now ? time : 0;
  }

  /** In slow mode: the time from which the user can write again. It can be past. Otherwise 0. */
  get waitUntil() {
    const { wroteAt } = this.#watch;
    return wroteAt && this.slowSeconds && !this.isHost ? wroteAt + 1_000 * this.slowSeconds : 0;
  }

  /**
   * The reason why the viewer cannot write, or "".
   * @returns {Restriction}
   */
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

  /**
   * Send a failed message again.
   * @param {Message} message
   */
  retry(message) {
    if (message.state === "failed" && this.state !== "ended") this.#watch.unsent.add(message);
  }

  /**
   * Remove a failed message.
   * @param {Message} message
   */
  discard(message) {
    if (message.state === "failed") this.#watch.unsent.remove(message);
  }

  /**
   * React to the broadcast, by default with ❤️. The client sends the sums once a second, for at
   * most 4 emojis with 20 reactions each. The server does not store them.
   */
  react(emoji = "❤️") {
    const count = this.#reactions.get(emoji) ?? 0;
    if (count || this.#reactions.size < EMOJIS_MAX) {
      this.#reactions.set(emoji, Math.min(REACTIONS_MAX, count + 1));
    }
    if (!this.#reactionsTimer) this.#sendReactions();
  }

  /**
   * Listen to the reactions of all viewers. The listener gets the sums of about a second. Return a
   * function that removes the listener.
   * @param {(counts: Record<string, number>) => void} listener
   * @returns {() => void}
   */
  onReactions(listener) {
    this.#watch.reactionListeners.add(listener);
    return () => void this.#watch.reactionListeners.delete(listener);
  }

  /**
   * Report a `message`, or the user `uid`. Return the id of the report.
   * @param {import("../community/shapes.js").Reason} reason
   * @param {{message?: Message, uid?: string, comment?: string}} [details]
   * @returns {Promise<string>}
   */
  async report(reason, { message, uid, comment = "" } = {}) {
    const body = { message_id: message && idOf(message), target_uid: uid, reason, comment };
    return (await this.#call("/report/create", body)).report_id;
  }

  /**
   * Delete one of the user's own messages. A host can delete any message.
   * @param {Message} message
   */
  async delete(message) {
    await this.#call("/message/recall", { message_id: idOf(message) });
  }

  // ---- for hosts ----

  /**
   * Pin a message, or with `on` false unpin it, as a host.
   * @param {Message} message
   */
  async pin(message, on = true) {
    await this.#call("/message/pin", { message_id: idOf(message), on });
  }

  /**
   * Set the wait between two messages of a viewer, as a host. 0 turns slow mode off.
   * @param {number} seconds
   */
  async setSlowMode(seconds) {
    await this.#call("/group/update", { slow_seconds: seconds });
  }

  /** Let only hosts write, or with `on` false everybody again, as a host. */
  async setReadOnly(on = true) {
    await this.#call("/group/update", { send_ban: Number(on) });
  }

  /**
   * Mute viewers, as a host. To unmute them, give 0 seconds.
   * @param {string[]} uids
   * @param {number} seconds
   */
  async mute(uids, seconds) {
    await this.#call("/group/mute", { uids, seconds });
  }

  /**
   * Ban viewers, as a host. A banned user can neither watch nor write. `recall` deletes their
   * messages.
   * @param {string[]} uids
   * @param {{recall?: boolean}} [options]
   */
  async ban(uids, { recall } = {}) {
    await this.#call("/room/ban", { uids, recall });
  }

  /**
   * Let banned viewers watch and write again, as a host.
   * @param {string[]} uids
   */
  async unban(uids) {
    await this.#call("/room/unban", { uids });
  }

  /**
   * Return the muted and the banned viewers, as a host.
   * @returns {Promise<{muted: {uid: string, until: number}[], banned: string[]}>}
   */
  async measures() {
    const { muted = [], banned = [] } = await this.#call("/group/info", {});
    return { muted, banned };
  }

  /** Return the open reports, newest first, as a host. `limit` is 100 by default. */
  async reports(limit = 100) {
    const pages = this.#session.api.pages("/report/list", { status: "open", ...fieldsOf(this) });
    return (await itemsIn(pages, "reports", limit)).map(reportIn);
  }

  /**
   * Close a report, as a host. The reporter can read `outcome` and `note`.
   * @param {string} id
   * @param {import("../community/shapes.js").Outcome} outcome
   * @param {string} note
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
