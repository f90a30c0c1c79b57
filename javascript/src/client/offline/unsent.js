// The store of the outbox, which all tabs share. Each message has its own key.
//
// Before a tab sends, it takes over the messages of the other tabs. Two tabs can both send a
// message: it has one client_msg_no, so the server stores it once. But a second upload would make a
// second file. So a message that waits for its file belongs to the one tab that has its lock.

import { newMessage } from "../message.js";
import { STORE_MS_MAX } from "../network/outbox.js";
import { isReactNative } from "../network/platform.js";
import { inTurns, within } from "../tasks.js";
import { Failures } from "./failures.js";
import { messageKeyOf, readFile, removeFile, writeFile } from "./file_bytes.js";
import { areLocksShared, tryLock } from "./locks.js";
import { isChannel, isMessage, parsed } from "./records.js";
import { isUnsentKey, UNSENT } from "./user_store.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../network/outbox.js").Entry} Entry */

/** How often a tab looks for the messages of a closed tab. */
const LOOK_MS = 3_000;

/** @param {Entry} entry */
const keyOf = ({ message }) => UNSENT + message.number;

/**
 * @param {Entry} entry
 * @param {number} place
 */
function textOf({ room, message, quoted, job, life }, place) {
  const { number, sender, time, payload, threadRoot } = message;
  const plain = { number, sender, time, payload, threadRoot, sequence: 0 };
  const row = { channel: room.channel, message: plain, quoted, place, life };
  if (!job) return JSON.stringify(row);
  const { uri, size, type } = Object(job.file);
  // A tab of 0.5 would send a plain row without its file.
  return JSON.stringify({
    row,
    job: { given: job.given, places: job.places, file: job.file && { uri, size, type } },
  });
}

/** @param {string | null} text The result of `textOf`, or a damaged record. */
function rowIn(text) {
  const found = parsed(text);
  return { ...(found?.row ?? found), job: found?.job };
}

export class Unsent {
  #session;
  #store;
  #fileBytesMax;
  #report;
  #failures;
  /** @type {Map<string, {entry: Entry, place: number, text: string}>} This client's outbox. */
  #items = new Map();
  #lastPlace = 0;
  /** @type {Map<string, Promise<boolean>>} The keys to settle, and whether their writes worked. */
  #open = new Map();
  /** @type {Set<string>} The keys that have left the outbox, but not yet the store. */
  #ended = new Set();
  /** @type {Map<string, ReturnType<typeof tryLock>>} */
  #locks = new Map();
  /** @type {Map<string, Entry>} The files that this client has left to others at its end. */
  #offered = new Map();
  /** @type {string[]} The keys of other tabs at the last look. */
  #foreign = [];
  #needsLook = true;
  #isFirstLook = true;
  #isStuck = false;
  /** @type {Promise<unknown>} */
  #looking = Promise.resolve();
  #timer = 0;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./user_store.js").UserStore} store
   * @param {number} fileBytesMax
   * @param {(work: Promise<unknown>) => Promise<unknown>} report Tells the app of a failure.
   */
  constructor(session, store, fileBytesMax, report) {
    this.#session = session;
    this.#store = store;
    this.#fileBytesMax = fileBytesMax;
    this.#report = report;
    this.#failures = new Failures(session, store, report);
  }

  get #hasEnded() {
    return this.#session.connection.state === "ended";
  }

  /** Follow a change of the connection. */
  takeState() {
    this.#needsLook = true;
    if (this.#hasEnded) this.#report(this.#settle());
    this.#watchLater();
  }

  // ---- taking over ----

  /** Wait until the store has this client's messages, and the outbox has those of other tabs. */
  look() {
    if (this.#needsLook && !this.#isStuck && !this.#hasEnded) {
      this.#needsLook = false;
      const look = this.#report(this.#settle())
        .then(() => this.#report(this.#store.change(() => this.#takeOver())))
        .then(() => (this.#isStuck = false));
      this.#looking = within(STORE_MS_MAX, look).then((end) => (this.#isStuck = end === null));
    }
    return this.#looking;
  }

  /** @param {string} key */
  #isForeign = (key) => !messageKeyOf(key) && !this.#items.has(key) && !this.#ended.has(key);

  async #takeOver() {
    const store = this.#store;
    const keys = await store.unsentKeys();
    for (const key of keys.filter(messageKeyOf)) {
      if (!keys.includes(messageKeyOf(key))) await store.remove(key);
    }
    /** @type {Json[]} */
    const rows = [];
    try {
      for (const key of keys.filter(this.#isForeign)) {
        const row = await this.#acquire(key);
        if (row) rows.push(row);
      }
    } finally {
      if (this.#hasEnded || !store.isOwner) for (const { release } of rows) release?.();
      else this.#adopt(rows);
    }
    this.#isFirstLook = false;
    this.#foreign = keys.filter(this.#isForeign);
    this.#watchLater();
  }

  /** @param {string} key Return the row with its file, or null if this client may not take it. */
  async #acquire(key) {
    const seen = await this.#read(key);
    if (!seen?.job) return seen;
    const mayLock = areLocksShared() || this.#isFirstLook || this.#offered.has(key);
    const release = mayLock && (await tryLock(key));
    if (!release) return null;
    let locked = null;
    try {
      const row = await this.#read(key); // The lock's last owner may have finished meanwhile.
      if (!row?.job) return row;
      const { file } = row.job;
      const whole = !file || file.uri ? file : await readFile(this.#store, key, file);
      const job = { ...row.job, file: whole ?? file, isKept: whole !== null };
      return (locked = { ...row, job, release });
    } finally {
      if (!locked) release();
    }
  }

  /**
   * @param {string} key
   * @returns {Promise<Json | null>}
   */
  async #read(key) {
    const text = await this.#store.get(key);
    const row = rowIn(text);
    if (isChannel(row.channel) && isMessage(row.message) && key === keyOf(row)) return row;
    if (text !== null) await this.#store.remove(key);
    return null;
  }

  /** @param {Json[]} rows They join the outbox in the order in which the user has sent them. */
  #adopt(rows) {
    const { outbox, rooms } = this.#session;
    const offered = this.#offered;
    if (!rows.length && !offered.size) return;
    for (const { channel, message: fields, quoted, job, place, release, life } of rows) {
      const key = UNSENT + fields.number;
      const room = rooms.at(channel);
      const progress = job ? 0 : null;
      const given = newMessage({ ...fields, state: "sending", progress });
      const message = room.timeline.withNumber(given)?.sequence ? given : room.timeline.put(given);
      const entry = {
        room,
        message,
        quoted,
        life,
        job: job && (offered.get(key)?.job ?? job),
      };
      offered.delete(key);
      this.#items.set(key, { entry, place, text: textOf(entry, place) });
      this.#lastPlace = Math.max(this.#lastPlace, place);
      if (release) this.#locks.set(key, Promise.resolve(release));
    }
    // Another tab has taken the rest, and shows what becomes of them.
    for (const { room, message } of offered.values()) {
      room.timeline.remove((one) => one === message && !one.sequence);
    }
    offered.clear();
    const items = [...this.#items.values()].sort((one, other) => one.place - other.place);
    outbox.waiting = items.map(({ entry }) => entry);
    for (const { room, message } of outbox.waiting) {
      if (room.timeline.messages.includes(message)) room.timeline.put(message);
    }
    outbox.changed();
  }

  #watchLater() {
    clearTimeout(this.#timer);
    const { state } = this.#session.connection;
    if (state === "ended" || state === "asleep") return;
    // An app on a phone has no tabs.
    if (!this.#foreign.length && (state !== "online" || isReactNative())) return;
    this.#timer = setTimeout(() => this.#report(this.#watch()), LOOK_MS);
  }

  /** A tab that is online needs less than `LOOK_MS` for a message, and so gets no help. */
  async #watch() {
    try {
      const before = this.#foreign;
      this.#foreign = (await this.#store.unsentKeys()).filter(this.#isForeign);
      this.#needsLook ||= this.#foreign.some((key) => before.includes(key));
      await this.look();
    } finally {
      this.#watchLater();
    }
  }

  // ---- writing ----

  /** Store the changes of this client's outbox. */
  keep() {
    const before = this.#items;
    this.#items = new Map();
    for (const entry of this.#session.outbox.waiting) {
      const key = keyOf(entry);
      const place = before.get(key)?.place ?? this.#nextPlace();
      const text = textOf(entry, place);
      this.#items.set(key, { entry, place, text });
      if (text === before.get(key)?.text) continue;
      if (entry.job && !this.#locks.has(key)) this.#locks.set(key, tryLock(key));
      this.#open.set(key, this.#writeNow(key, text));
      this.#needsLook = true;
    }
    for (const [key, { entry, text }] of before) {
      if (this.#items.has(key)) continue;
      this.#failures.keep(entry, rowIn(text));
      this.#ended.add(key);
      if (!this.#open.has(key)) this.#open.set(key, Promise.resolve(true));
    }
    if (this.#open.size) this.#report(this.#settle());
  }

  #nextPlace() {
    return (this.#lastPlace = Math.max(this.#lastPlace + 1, Date.now()));
  }

  /**
   * The write waits for no turn, because the page can close right after a `send`.
   * @param {string} key
   * @param {string} text
   */
  async #writeNow(key, text) {
    if (!this.#store.isOwner) return false;
    const writes = [this.#store.set(key, text), this.#open.get(key)];
    const [{ status }] = await Promise.allSettled(writes);
    return status === "fulfilled";
  }

  /** Remove what has left the outbox, repeat the writes that have failed, and store new files. */
  #settle = inTurns(async () => {
    const keys = [...this.#open.keys()];
    const writes = [...this.#open.values()];
    this.#open.clear();
    const results = await Promise.all(writes);
    const store = this.#store;
    const work = async () => {
      for (const key of keys) {
        if (this.#items.has(key)) continue;
        await store.remove(key);
        if (!this.#open.has(key)) this.#ended.delete(key);
      }
      for (const [index, key] of keys.entries()) {
        const item = this.#items.get(key);
        if (item && !results[index]) await this.#insist(key, item.text);
      }
      for (const key of keys) if (this.#locks.has(key)) await this.#report(this.#settleFile(key));
    };
    if (keys.length) await store.change(work);
    if (this.#hasEnded) await store.change(async () => this.#offerFiles());
    for (const [key, lock] of this.#locks) {
      if (this.#items.get(key)?.entry.job || this.#open.has(key)) continue;
      this.#locks.delete(key);
      lock.then((release) => release?.());
    }
  });

  /** @param {string} key */
  async #settleFile(key) {
    const job = this.#items.get(key)?.entry.job;
    if (!job) return this.#open.has(key) || removeFile(this.#store, key);
    const { file } = job;
    job.isKept = !(file && "slice" in file);
    job.isKept ||= await writeFile(
      this.#store,
      key,
      /** @type {Blob} */ (file),
      this.#fileBytesMax,
    );
    this.#session.changed();
  }

  /** Leave the files to other clients. One that only this client has stays, unless it was closed. */
  #offerFiles() {
    const { connection, outbox } = this.#session;
    if (!this.#hasEnded) return;
    for (const [key, { entry }] of this.#items) {
      if (!entry.job || this.#open.has(key) || (connection.problem && !entry.job.isKept)) continue;
      this.#items.delete(key);
      this.#offered.set(key, entry);
      outbox.waiting = outbox.waiting.filter((one) => one !== entry);
      entry.message.progress = null;
      this.#session.changed();
    }
  }

  /** @param {Entry["message"]} message Put an offered file into the outbox again, to cancel it. */
  takeBack({ number }) {
    const key = UNSENT + number;
    const entry = this.#offered.get(key);
    if (!entry) return;
    this.#offered.delete(key);
    this.#items.set(key, { entry, place: 0, text: textOf(entry, 0) });
    if (!this.#locks.has(key)) this.#locks.set(key, tryLock(key));
    this.#session.outbox.waiting.push(entry);
  }

  /**
   * In a full store the history gives way, because the server has it too.
   * @param {string} key
   * @param {string} text
   */
  async #insist(key, text) {
    const store = this.#store;
    await store.set(key, text).catch(async () => {
      for (const other of await store.keys()) if (!isUnsentKey(other)) await store.remove(other);
      await store.set(key, text);
    });
  }
}
