// Who is online. The client subscribes to what the app looks at, and the gateway pushes each change.
// With `check_tokens = false` the gateway offers no subscription, so `read` calls /me/online.

import { channelIn, fieldsOf, PERSON } from "./message.js";
import { UID } from "./state/people.js";
import { inTurns, sleep, within } from "./tasks.js";

/** @typedef {import("./message.js").Channel} Channel */
/** @typedef {import("./message.js").Json} Json */
/** @typedef {import("./state/room.js").Room} Room */

const CHANNELS_MAX = 200;
const GROUPS_MAX = 5;
const GATHER_MS = 100;
const ANSWER_MS_MAX = 5_000;

const keyOf = (/** @type {Channel} */ { type, id }) => `${type} ${id}`;

export class Presence {
  #session;
  /** @type {Map<string, {uids: string[], lastSeen: number}>} */
  #rows = new Map();
  /** @type {Set<string>} */
  #subscribed = new Set();
  /** @type {Set<Room>} The people and the open groups that the app has looked at. */
  #shown = new Set();
  #wantsAll = false;
  /** @type {boolean | null} Null until the gateway of this socket has said what it offers. */
  #isPushed = null;
  /** @type {(() => void)[]} */
  #readers = [];

  /** @param {import("./session.js").Session} session */
  constructor(session) {
    this.#session = session;
    session.listeners.add({ name: "change", listener: () => this.#subscribe() });
    session.listeners.add({ name: "event", listener: ({ type, data }) => this.#take(type, data) });
    session.listeners.add({ name: "state", listener: () => this.#reset(null) });
  }

  /**
   * Return what is known of a conversation now. A change follows when more is known.
   * @param {Room} room
   */
  of(room) {
    if (!this.#shown.has(room) && (room.channel.type === PERSON || room.isOpen)) {
      this.#shown.add(room);
      this.#subscribe();
    }
    return this.#rows.get(keyOf(room.channel)) ?? { uids: [], lastSeen: 0 };
  }

  /** @param {boolean} wantsAll True adds the people whom the app has not looked at. */
  async read(wantsAll) {
    const { api, connection } = this.#session;
    this.#wantsAll ||= wantsAll;
    if (connection.state === "online" && !this.#isComplete()) {
      const answered = new Promise((resolve) => this.#readers.push(() => resolve(true)));
      this.#subscribe();
      if (!(await within(ANSWER_MS_MAX, answered))) this.#readers.shift();
    }
    if (this.#isPushed !== false) return;
    const people = this.#people(this.#session.rooms.all);
    if (!people.length) return;
    const found = await (await import("./polled_presence.js")).onlineAmong(api, people, keyOf);
    if (this.#isPushed !== false) return;
    this.#rows = found;
    this.#session.changed();
  }

  /**
   * Return the people of the open, the pinned and the newest conversations.
   * @param {Room[]} rooms
   */
  #people(rooms) {
    const rank = (/** @type {Room} */ { isOpen, conversation: { isPinned, time } }) =>
      isOpen || isPinned || !time ? Number.MAX_SAFE_INTEGER : time;
    return rooms
      .filter(({ isListed, channel: { type, id } }) => isListed && type === PERSON && UID.test(id))
      .sort((one, other) => rank(other) - rank(one))
      .slice(0, CHANNELS_MAX)
      .map((room) => room.channel);
  }

  #channels() {
    const shown = [...this.#shown];
    const groups = shown.filter((room) => room.channel.type !== PERSON);
    for (const room of groups) if (!room.isOpen) this.#shown.delete(room);
    const open = groups.filter((room) => room.isOpen && room.hasRow).slice(-GROUPS_MAX);
    const people = this.#people(this.#wantsAll ? this.#session.rooms.all : shown);
    return [...open.map((room) => room.channel), ...people].slice(0, CHANNELS_MAX);
  }

  #isComplete() {
    if (!this.#isPushed) return this.#isPushed === false;
    return this.#channels().every((one) => this.#rows.has(keyOf(one)));
  }

  #subscribe = inTurns(async () => {
    const channels = this.#isPushed ? this.#channels() : [];
    const keys = new Set(channels.map(keyOf));
    const before = this.#subscribed;
    if (keys.size === before.size && [...keys].every((key) => before.has(key))) return;
    this.#subscribed = keys;
    for (const key of before) if (!keys.has(key)) this.#rows.delete(key);
    const params = { type: "presence.subscribe", data: { channels: channels.map(fieldsOf) } };
    this.#session.connection.request("event", params).catch(() => {}); // The next socket repeats it.
    await sleep(GATHER_MS);
  });

  /** @param {false | null} isPushed */
  #reset(isPushed) {
    this.#isPushed = isPushed;
    this.#rows.clear();
    this.#subscribed.clear();
    for (const end of this.#readers.splice(0)) end();
  }

  /**
   * @param {string} type
   * @param {Json} data
   */
  #take(type, data) {
    // A gateway that begins to track answers again, and keeps the subscription.
    if (type === "message_updates.ready") this.#isPushed ??= Boolean(data.presence);
    else if (type !== "presence.changed") return;
    else if (data.error) this.#reset(false);
    for (const row of data.channels ?? []) {
      const key = keyOf(channelIn(row));
      if (!this.#subscribed.has(key)) continue;
      const stayed = this.#rows.get(key)?.uids.filter((uid) => !row.left?.includes(uid)) ?? [];
      const uids = row.uids ?? [...stayed, ...row.came];
      this.#rows.set(key, { uids, lastSeen: 1000 * (row.last_seen ?? 0) });
    }
    if (this.#readers.length && this.#isComplete())
      for (const end of this.#readers.splice(0)) end();
  }
}
