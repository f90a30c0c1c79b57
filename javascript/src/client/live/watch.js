// The watch of one live room: it subscribes on each new socket, and applies what the gateway sends.

import { asChatError, ChatError, hasEnded, nullIfRefused } from "../errors.js";
import { pushedMessage, randomDigits, storedMessage } from "../message.js";
import { within } from "../tasks.js";
import { Feed } from "./feed.js";
import { History } from "./history.js";
import { LiveRoom } from "./live_room.js";
import { Unsent } from "./unsent.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../message.js").Message} Message */
/**
 * The state of a `LiveRoom`. After "closed" and "banned", the client retries by itself. It finds a
 * reopened room within 30 s. A host can still read a closed room.
 * @typedef {"entering" | "watching" | "closed" | "banned" | "ended"} WatchState
 */

const LIVE = 9;
const NOT_OPEN = 11;
const BANNED = 4;
const TOO_MANY_ROOMS = 22;
/** A closed room may open, and a ban may end. The client asks after one to three times this pause. */
const CLOSED_PAUSE_MS = 10_000;
const BUSY_PAUSE_MS = 1_000;
/** The first messages wait so long for the user's blocks. */
const BLOCKS_MS_MAX = 2_000;
const TIMER_MS_MAX = 3_600_000;
/** Maximum number of profiles of a room. When reached: the one whose user was silent longest goes. */
const PEOPLE_MAX = 5_000;

export class Watch {
  /** @type {WatchState} */
  state = "entering";
  feed = new Feed();
  viewers = 0;
  /** @type {string[]} */
  hosts = [];
  settings = { name: "", slow_mode_seconds: 0, send_ban: 0 };
  /** @type {{host?: boolean, can_write?: boolean, muted_until?: number}} */
  you = {};
  /** @type {Map<string, {name: string, avatar: string}>} */
  people = new Map();
  /** The time of the user's last stored message, by this device's clock. */
  wroteAt = 0;
  /** @type {Set<(counts: Record<string, number>) => void>} */
  reactionListeners = new Set();
  #session;
  #forget;
  #uses = 0;
  /** Rises with each request, so that a late answer changes nothing. */
  #attempt = 0;
  #isSubscribed = false;
  /** @type {Promise<unknown> | undefined} */
  #blocks;
  #retry = 0;
  #expiry = { due: Infinity, timer: 0 };

  /**
   * @param {import("../session.js").Session} session
   * @param {string} id
   * @param {() => void} forget Called when no more frames of this room come.
   */
  constructor(session, id, forget) {
    this.#session = session;
    this.#forget = forget;
    this.channel = { type: LIVE, id };
    /** @type {Unsent} */
    this.unsent = new Unsent(session, this);
    /** @type {History} */
    this.history = new History(session, this);
    /** @type {LiveRoom} */
    this.room = new LiveRoom(session, this);
  }

  use() {
    if (++this.#uses === 1) this.takeState();
  }

  async release() {
    if (!this.#uses || --this.#uses) return;
    this.#stop("ended");
    this.unsent.failAll(hasEnded());
    await this.#request("unsubscribe").catch(() => {}); // A lost socket has no watches.
    if (!this.#uses) this.#forget();
  }

  /** Follow a change of the connection. The messages stay while the socket is away. */
  takeState() {
    if (!this.#uses) return;
    const { state } = this.#session.connection;
    this.#isSubscribed = false;
    this.#attempt += 1;
    clearTimeout(this.#retry);
    if (state === "ended") {
      this.unsent.failAll(hasEnded());
      return this.#stop("ended");
    }
    if (this.state === "watching" || this.state === "ended") this.state = "entering";
    if (state === "online") this.#session.start(this.#subscribe());
  }

  /** @param {Json} params Return true if the push is a message of this watch. */
  takePush(params) {
    const { channelType, header } = params;
    if (!this.#isSubscribed || channelType !== LIVE || header?.noPersist || header?.syncOnce) {
      return false;
    }
    if (this.state !== "watching") return true;
    const pushed = pushedMessage(params);
    const message = this.unsent.settle(pushed);
    if (message.sender === this.#session.api.uid) this.#noteOwn(message);
    this.feed.push(message);
    this.#putPerson(message.sender, this.people.get(message.sender));
    if (message.expiresAt) this.#wakeAt(message.expiresAt);
    this.#session.changed();
    return true;
  }

  /** @param {Message} message The server has stored this message of the user. */
  takeOwn(message) {
    this.#noteOwn(message);
    if (this.state === "watching") this.feed.put(message);
  }

  /**
   * @param {string} type
   * @param {Json} data
   */
  takeEvent(type, data) {
    if (!this.#uses) return;
    if (type === "room.reactions") {
      for (const listener of this.reactionListeners) queueMicrotask(() => listener(data.counts));
      return;
    }
    if (type === "room.entered") this.#takeEntry(data);
    if (type === "room.changed") {
      for (const row of data.messages ?? []) this.feed.edit(storedMessage(row));
      this.feed.delete(data.deleted ?? []);
    }
    if (type === "room.you") this.you = data;
    if (type === "room.skipped") this.feed.skip(data.count);
    if (type === "room.ended") return this.#refuse(data.reason === "banned" ? "banned" : "closed");
    for (const { uid, name, avatar } of data.people ?? []) this.#putPerson(uid, { name, avatar });
    if (data.pins) this.feed.pins = data.pins.map(storedMessage);
    this.viewers = data.viewers ?? this.viewers;
    this.hosts = data.hosts ?? this.hosts;
    if (data.hosts) this.history.isHost = this.room.isHost;
    this.settings = { ...this.settings, ...data.settings };
    this.#planExpiry();
    this.#session.changed();
  }

  async #subscribe() {
    const { api, people } = this.#session;
    const attempt = ++this.#attempt;
    if (api.features.includes("blocks")) {
      void people.blocked; // This starts the read, which the next line shares.
      await (this.#blocks ??= within(BLOCKS_MS_MAX, people.readBlocked()).catch(() => {}));
      if (attempt !== this.#attempt) return;
    }
    try {
      await this.#request("subscribe");
    } catch (thrown) {
      if (attempt !== this.#attempt) return;
      const { reason, retryAfter } = asChatError(thrown);
      if (reason === NOT_OPEN) {
        this.#refuse("closed");
        await this.history.readClosed().catch(nullIfRefused);
      } else if (reason === BANNED) this.#refuse("banned");
      else if (reason === TOO_MANY_ROOMS) this.#subscribeAfter(CLOSED_PAUSE_MS);
      else this.#subscribeAfter(Math.max(BUSY_PAUSE_MS, 1_000 * retryAfter));
    }
  }

  /** @param {"subscribe" | "unsubscribe"} method */
  #request(method) {
    const { id: channelId, type: channelType } = this.channel;
    const params = { subNo: randomDigits(), channelId, channelType };
    return this.#session.connection.request(method, params);
  }

  /** @param {number} ms */
  #subscribeAfter(ms) {
    const subscribe = () => this.#session.start(this.#subscribe());
    this.#retry = setTimeout(subscribe, ms * (1 + 2 * Math.random()));
  }

  /** @param {Json} data */
  #takeEntry({ messages, left_out: leftOut = [] }) {
    this.#isSubscribed = true;
    this.state = "watching";
    this.you = {}; // `room.you` follows, unless the defaults hold.
    /** @type {Message[]} */
    const stored = messages.map((/** @type {Json} */ row) => storedMessage(row));
    this.feed.replace(
      stored.map((one) => this.unsent.settle(one)),
      leftOut,
    );
    this.#session.start(this.unsent.flush());
    const { api, connection } = this.#session;
    const own = stored.findLast((one) => one.sender === api.uid);
    // The time of a message has whole seconds.
    if (own) this.wroteAt ||= Math.min(Date.now(), own.time + 1_000 + Date.now() - connection.now);
  }

  /** @param {Message} message */
  #noteOwn({ sequence }) {
    if (!this.feed.newest.some((one) => one.sequence === sequence)) this.wroteAt = Date.now();
  }

  /** @param {"closed" | "banned"} state */
  #refuse(state) {
    // A host keeps what it has read of a closed room.
    if (state !== this.state) this.#stop(state);
    this.unsent.failAll(new ChatError(state, "the user cannot enter the room", { status: 403 }));
    this.#isSubscribed = false;
    this.#subscribeAfter(CLOSED_PAUSE_MS);
  }

  /** @param {WatchState} state No deletion arrives from now on, so the room keeps nothing. */
  #stop(state) {
    this.state = state;
    this.#attempt += 1;
    clearTimeout(this.#retry);
    this.feed = new Feed();
    this.people.clear();
    this.viewers = 0;
    this.#planExpiry();
    this.#session.changed();
  }

  /**
   * @param {string} uid
   * @param {{name: string, avatar: string}} [person]
   */
  #putPerson(uid, person) {
    if (!person) return;
    this.people.delete(uid);
    this.people.set(uid, person);
    if (this.people.size <= PEOPLE_MAX) return;
    const needed = new Set([...this.feed.shown, ...this.feed.pins].map((one) => one.sender));
    for (const oldest of this.people.keys()) {
      if (!needed.has(oldest)) return void this.people.delete(oldest);
    }
  }

  /** Tell the app when the next message or the mute ends. The server sends no event for these. */
  #planExpiry() {
    const { now } = this.#session.connection;
    const { muted_until: mutedUntil = 0 } = this.you;
    clearTimeout(this.#expiry.timer);
    this.#expiry.due = Infinity;
    this.#wakeAt(this.feed.expiryAfter(now));
    if (mutedUntil > now && this.state === "watching") this.#wakeAt(mutedUntil);
  }

  /** @param {number} due */
  #wakeAt(due) {
    if (due >= this.#expiry.due) return;
    clearTimeout(this.#expiry.timer);
    const wake = () => (this.#planExpiry(), this.#session.changed());
    const ms = Math.min(TIMER_MS_MAX, due - this.#session.connection.now);
    this.#expiry = { due, timer: setTimeout(wake, ms) };
  }
}
