// Shows the stored lists and messages at the start, and keeps them true while the client is online.

import { nullIfRefused, storageFailed } from "../errors.js";
import { channelIn } from "../message.js";
import { STORE_MS_MAX } from "../network/outbox.js";
import { inTurns, sleep, within } from "../tasks.js";
import { isMarkKey, ReadMarks } from "./read_marks.js";
import * as records from "./records.js";
import { Unsent } from "./unsent.js";
import { isUnsentKey, UserStore } from "./user_store.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../session.js").Session} Session */
/** @typedef {import("../state/room.js").Room} Room */
/** @typedef {import("./records.js").Bounds} Bounds */
/** @typedef {import("./user_store.js").Store} Store */
/**
 * The options of `offlineCopy` for unsent messages.
 * @typedef {object} Keeping
 * @property {number} fileBytesMax Maximum size of all waiting files, by default 50,000,000 bytes.
 *   Further files wait only in memory.
 * @property {boolean} keepUnsent Unsent messages outlive a rejected or empty token. The default is
 *   false.
 */

const METHODS = ["getItem", "setItem", "removeItem", "getAllKeys"];
const SAVE_PAUSE_MS = 1_000;
/** The client keeps so many closed conversations up to date by itself. */
const REFRESHED_MAX = 20;
/** The shares of `bytesMax` that the list and one conversation can take. */
const LIST_SHARE = 1 / 2;
const CONVERSATION_SHARE = 1 / 8;
/** With these problems the login may only have expired. */
const EXPIRIES = ["login_failed", "no_token"];
/** With these problems the user is no longer logged in. */
const LOGOUTS = ["logged_out", "banned", ...EXPIRIES];

/** @param {string} key Return true for a record of what the server has too. */
const isServerKey = (key) => !isUnsentKey(key) && !isMarkKey(key);

/** @param {Room} room */
const hasMessages = (room) => room.hasRow && room.timeline.lastSequence > 0;

/**
 * Return the value for the option `offline`, with which a `Chat` starts without a network. The
 * option needs `uid`.
 *
 * ```js
 * const offline = offlineCopy(indexedDbStore(), { keepUnsent: true });
 * const chat = new Chat({ address, uid, token, offline });
 * ```
 *
 * With a copy, `ready` resolves at once, and `Chat.isFromCopy` is true until the server has sent
 * the list. A rejected login then shows only in `state`. Render `messages` at once, because
 * `isLoaded` and `open()` wait for the server.
 *
 * The copy has the messages of conversations that were opened or got a push. It has no received
 * files, so load a picture again when `isFromCopy` ends. If the store is full or broken, the chat
 * continues, and reports an `error` with the code `storage_failed`.
 *
 * # What removes data from the copy
 *
 * - The copy loses messages when the client learns of a recall, an erasure, a purge, a removal, a
 *   deleted conversation or a restore. The client then reads the 20 newest conversations again by
 *   itself.
 * - After `[retention]` has removed messages, the copy loses them when the client reads its list.
 * - `logOut()`, `forget()`, `eraseAccount()` and `clearCopy` remove the whole copy with its unsent
 *   messages. So do a logout elsewhere, a kick, a ban, another `uid`, and a rejected or empty
 *   token. `close()` keeps the copy.
 *
 * With `keepUnsent`, a rejected or empty token removes only the lists and the history. The unsent
 * messages go out at the same user's next login. A device that was offline during a logout
 * elsewhere sees only a rejected token, so it keeps its unsent messages too.
 *
 * # Failed messages
 *
 * The client keeps a failed message over restarts, until an open conversation has shown it in the
 * foreground. After a restart, the message appears again once the client is online. After the first
 * restart, the client also repeats the event `failed`.
 *
 * The store keeps 100 failed messages for a week, without the bytes of their files. So after a
 * restart, `retry` of a failed upload gives the code `file_lost`, unless the file has a `uri`.
 *
 * # Several tabs
 *
 * Tabs can share a store. A tab that is online takes over the messages of a closed tab within about
 * 6 s, and before it sends a newer message. Each tab that has taken part in a send reports `sent`.
 *
 * A page without HTTPS has no Web Locks. Such a page takes over the waiting files of other tabs
 * only when it loads. It can then upload the file of an open tab a second time, but the server
 * still stores one message.
 * @param {Store} store
 * @param {Partial<Bounds & Keeping>} [options]
 * @returns {import("../session.js").Offline}
 */
export function offlineCopy(
  store,
  {
    conversationsMax = 200,
    messagesMax = 40,
    membersMax = 0,
    bytesMax = 2_000_000,
    fileBytesMax = 50_000_000,
    keepUnsent = false,
  } = {},
) {
  const missing = METHODS.filter((name) => typeof Object(store)[name] !== "function");
  if (missing.length) throw new TypeError(`the store needs the methods ${missing.join(", ")}`);
  const bounds = { conversationsMax, messagesMax, membersMax, bytesMax, fileBytesMax };
  for (const [name, value] of Object.entries(bounds)) {
    if (!Number.isInteger(value) || value < 0) throw new RangeError(`${name} must be 0 or more`);
  }
  return (session) => new Copy(session, store, { ...bounds, keepUnsent });
}

class Copy {
  #hadList = false;
  #session;
  #store;
  #bounds;
  #keepsUnsent;
  #marks;
  /** True from a refused token until the next login. */
  #hasExpired = false;
  /** @type {Map<Room, string>} The stamp at which a room's messages were known to be true. */
  #stamps = new Map();
  /** @type {WeakMap<Room, string>} The state for which the client has read a room's history. */
  #asked = new WeakMap();
  /** @type {WeakMap<Room, number>} The last `kept_from_seq` that the client has applied. */
  #keptFrom = new WeakMap();
  /** @type {Map<string, string>} The records as this client has last written them. */
  #written = new Map();
  /** True if the client knows something that the server has told it since the last save. */
  #isDirty = false;
  #listCount = 0;
  #savedListCount = 0;
  #wasOnline = false;
  #needsClaim = false;
  #mayRestore = true;
  #isFailing = false;

  /**
   * @param {Session} session
   * @param {Store} store
   * @param {Bounds & Keeping} options
   */
  constructor(session, store, { fileBytesMax, keepUnsent, ...bounds }) {
    const { base, uid } = session.api;
    if (!uid) throw new TypeError("offline needs the option uid, which says whose copy to show");
    this.#session = session;
    this.#bounds = bounds;
    this.#store = new UserStore(store, base, uid);
    this.#keepsUnsent = keepUnsent;
    this.#marks = new ReadMarks(session, this.#store);
    this.unsent = new Unsent(session, this.#store, fileBytesMax, (work) => this.#report(work));
    this.loaded = this.#wait(this.#load()).then(() => void (this.#mayRestore = false));
    session.listeners.add({ name: "change", listener: () => this.#takeChange() });
    session.listeners.add({ name: "state", listener: (state) => this.#takeState(state) });
  }

  get isShown() {
    return this.#hadList && !this.#session.rooms.listCount;
  }

  get isWorking() {
    return this.#store.isOwner && !this.#isFailing;
  }

  async clear() {
    this.#hide();
    await this.#wait(this.#store.clear());
  }

  #expire() {
    this.#hide();
    this.#hasExpired = true;
    this.#report(this.#store.keepOnlyUnsent());
  }

  #hide() {
    const { rooms } = this.#session;
    if (this.isShown) {
      for (const room of rooms.all) {
        room.forget();
        room.members.list = [];
        Object.assign(room, { row: {}, hasRow: false });
      }
      this.#session.changed();
    }
    this.#hadList = this.#mayRestore = this.#needsClaim = false;
  }

  // ---- the start ----

  async #load() {
    const store = this.#store;
    await this.#claim();
    const list = records.parsed(await store.get(records.LIST_KEY));
    if (!records.isListRecord(list)) return;
    /** @type {Json[]} */
    const rows = list.rows;
    const texts = await Promise.all(
      rows.map((row) => store.get(records.messagesKey(list.epoch, row)).catch(() => null)),
    );
    const keys = await store.keys();
    const session = this.#session;
    // A call of the app can be faster than the store.
    const { epoch = list.epoch } = session.api;
    if (!this.#mayRestore || epoch !== list.epoch || session.rooms.listCount) return;
    records.restoreList(session, list);
    for (const [index, row] of rows.entries()) {
      const room = session.rooms.at(channelIn(row));
      const record = records.parsed(texts[index]);
      if (!records.isMessagesRecord(record) || room.history.isLoaded) continue;
      records.restoreMessages(session, room, record);
      this.#stamps.set(room, records.stampOf(epoch, row));
    }
    this.#marks.restore(keys);
    this.#hadList = true;
    session.changed();
  }

  async #claim() {
    this.#needsClaim = false;
    this.#written.clear();
    await this.#store.claim().catch((error) => {
      this.#needsClaim = true;
      throw error;
    });
  }

  // ---- what the client tells ----

  #takeChange() {
    const { rooms, connection } = this.#session;
    for (const room of rooms.all) {
      room.marks.repeat();
      this.#dropRemoved(room);
    }
    this.#report(this.#marks.keep());
    // A client without the server could write over the newer copy of another tab.
    const isInTouch = connection.state === "online" || rooms.listCount !== this.#listCount;
    this.#listCount = rooms.listCount;
    if (!isInTouch || !rooms.listCount) return;
    this.#isDirty = true;
    // These cannot wait for the pause: a sleep may follow right after a look at a conversation.
    for (const room of rooms.all) if (room.isOpen && hasMessages(room)) this.#refreshRoom(room);
    this.#saveSoon();
  }

  /** @param {string} state */
  #takeState(state) {
    const { rooms, connection } = this.#session;
    const code = (state === "ended" && connection.problem?.code) || "";
    this.#report(this.#marks.keep());
    if (state === "online") this.#hasExpired = false;
    if (this.#keepsUnsent && EXPIRIES.includes(code)) this.#expire();
    else if (LOGOUTS.includes(code)) this.clear();
    // Timers stop in the background, so the last changes cannot wait for the pause.
    else if (this.#wasOnline && rooms.listCount) this.#report(this.#save());
    this.#wasOnline = state === "online";
    if (state === "ended") this.#needsClaim = true;
    if (state === "online" && this.#needsClaim) this.#report(this.#claim());
    this.#isDirty = false;
  }

  // ---- keeping the messages true ----

  /** The rooms that the copy may have, in the order of the list. */
  get #rooms() {
    const { listed } = this.#session.rooms;
    return listed.filter((room) => room.hasRow).slice(0, this.#bounds.conversationsMax);
  }

  /** @param {Room} room */
  #stampOf(room) {
    return records.stampOf(this.#session.api.epoch, records.rowOf(room));
  }

  /** Read what has changed in the newest conversations. Drop the outdated messages of the others. */
  #refresh() {
    const rooms = this.#rooms.filter(hasMessages);
    const isRefreshed = (/** @type {Room} */ room, /** @type {number} */ index) =>
      index < REFRESHED_MAX || room.history.isLoaded;
    const refreshed = new Set(rooms.filter(isRefreshed));
    for (const room of refreshed) this.#refreshRoom(room);
    for (const [room, stamp] of this.#stamps) {
      const isTrue = room.hasRow && stamp === this.#stampOf(room);
      if (isTrue || room.isOpen || refreshed.has(room)) continue;
      this.#stamps.delete(room);
      if (!room.history.isLoaded) this.#dropMessages(room);
    }
  }

  /** @param {Room} room */
  async #refreshRoom(room) {
    const { history, preview, row } = room;
    const stamp = this.#stampOf(room);
    const newest = preview?.sequence ?? 0;
    const isBehind = !history.isLoaded && records.completeUpTo(room) < newest;
    if (stamp === this.#stamps.get(room) && !isBehind) return;
    const state = `${stamp} ${newest} ${history.isLoaded}`;
    if (state === this.#asked.get(room)) return;
    this.#asked.set(room, state);
    // Only the feed tells of a new membership, which can hide the history.
    const isNewGroup = this.#stamps.get(room)?.endsWith(` ${row.group_version}`) === false;
    try {
      await (isNewGroup ? history.pull() : history.catchUp());
      if (this.#bounds.membersMax && (isNewGroup || !this.#stamps.has(room))) {
        await this.#readMembers(room);
      }
      this.#stamps.set(room, stamp);
      this.#asked.delete(room);
    } catch (error) {
      if (Object(error).code === "ended") return void this.#asked.delete(room);
      this.#stamps.delete(room);
      this.#dropMessages(room);
    }
    this.#takeChange();
  }

  /** @param {Room} room An open room reads its members itself. */
  async #readMembers(room) {
    if (room.isOpen || room.row.disbanded) return;
    await room.members.catchUp().catch(nullIfRefused);
    room.members.isOld ||= !room.isOpen; // The list of a closed room gets no new names.
  }

  /** @param {Room} room Retention changes no stamp, so only `kept_from_seq` tells of it. */
  #dropRemoved(room) {
    const first = room.row.kept_from_seq ?? 0;
    if (first === (this.#keptFrom.get(room) ?? 0)) return;
    this.#keptFrom.set(room, first);
    room.timeline.forget(({ sequence }) => sequence > 0 && sequence < first);
    this.#session.changed();
  }

  /** @param {Room} room */
  #dropMessages(room) {
    room.history.forget();
    this.#session.changed();
  }

  // ---- writing ----

  #saveSoon = inTurns(async () => {
    if (!this.#isDirty) return;
    this.#isDirty = false;
    this.#refresh();
    await this.#report(this.#save());
    await sleep(SAVE_PAUSE_MS);
  });

  #save = inTurns(() =>
    this.#store.change(async () => {
      const store = this.#store;
      const stored = new Set(await store.keys());
      const wanted = this.#wanted();
      if (this.#hasExpired || !this.#hasNews(wanted)) return;
      this.#savedListCount = this.#session.rooms.listCount;
      for (const key of stored) if (!wanted.has(key) && isServerKey(key)) await store.remove(key);
      const before = this.#written;
      this.#written = new Map();
      const errors = [];
      for (const [key, text] of wanted) {
        if (text === null) continue;
        try {
          if (text !== before.get(key) || !stored.has(key)) await store.set(key, text);
          this.#written.set(key, text);
        } catch (error) {
          errors.push(error);
          await store.remove(key); // The old record can have a recalled text.
        }
      }
      if (errors.length) throw errors[0];
      this.#isFailing = false;
    }),
  );

  /**
   * Without news, a tab leaves the store alone. Its socket may be dead, while another tab has
   * removed a recalled text.
   * @param {Map<string, string | null>} wanted
   */
  #hasNews(wanted) {
    const own = [...wanted].filter(([, text]) => text !== null);
    return (
      this.#savedListCount !== this.#session.rooms.listCount ||
      own.length !== this.#written.size ||
      own.some(([key, text]) => text !== this.#written.get(key))
    );
  }

  /** Return the records that belong in the store. Null stands for one that another tab can have. */
  #wanted() {
    const session = this.#session;
    const { bytesMax } = this.#bounds;
    const list = records.listRecord(session, this.#rooms, LIST_SHARE * bytesMax);
    /** @type {Map<string, string | null>} */
    const wanted = new Map([[records.LIST_KEY, list.text]]);
    let left = bytesMax - records.sizeOf(list.text);
    for (const room of list.kept) {
      const key = records.messagesKey(session.api.epoch, records.rowOf(room));
      if (this.#stamps.get(room) !== this.#stampOf(room)) wanted.set(key, null);
      else {
        const space = Math.min(left, CONVERSATION_SHARE * bytesMax);
        const text = records.messagesRecord(session, room, this.#bounds, space);
        if (text) wanted.set(key, text);
        left -= records.sizeOf(text ?? "");
      }
    }
    return wanted;
  }

  /** @param {Promise<unknown>} work The app hears of a failure once, until a save works again. */
  #report(work) {
    return work.catch((error) => {
      if (!this.#isFailing) this.#session.emit("error", storageFailed(error));
      this.#isFailing = true;
    });
  }

  /** @param {Promise<unknown>} work */
  #wait(work) {
    const answered = within(
      STORE_MS_MAX,
      work.then(() => true),
    );
    return this.#report(answered.then((is) => is ?? Promise.reject("the store does not answer")));
  }
}
