// The store of the outbox. Each message has its own key, so no tab replaces those of another tab.
// Two tabs can both send a message. It has one client_msg_no, so the server stores it once.

import { inTurns } from "../tasks.js";
import { isChannel, isMessage, parsed } from "./records.js";

/** @typedef {import("../message.js").Json} Json */

const PREFIX = "unsent ";

/** @param {string} key */
export const isUnsentKey = (key) => key.startsWith(PREFIX);

export class Unsent {
  #store;
  #report;
  /** @type {Map<string, {place: number, text: string}>} The messages of this client's outbox. */
  #items = new Map();
  #lastPlace = 0;
  /** @type {Map<string, Promise<boolean>>} The keys to settle, and whether their writes worked. */
  #open = new Map();

  /**
   * @param {import("./user_store.js").UserStore} store
   * @param {(work: Promise<unknown>) => Promise<unknown>} report Tells the app of a failure.
   */
  constructor(store, report) {
    this.#store = store;
    this.#report = report;
  }

  /** Return the rows of all tabs as JSON, in the order of their sending. */
  getItem() {
    const store = this.#store;
    return store.inTurn(async () => {
      /** @type {Json[]} */
      const rows = [];
      for (const key of store.isOwner ? (await store.keys()).filter(isUnsentKey) : []) {
        const text = await store.get(key);
        const row = parsed(text);
        if (text && isChannel(row?.channel) && isMessage(row?.message)) {
          rows.push(row);
          this.#items.set(key, { place: row.place, text });
          this.#lastPlace = Math.max(this.#lastPlace, row.place);
        } else await store.remove(key);
      }
      return JSON.stringify(rows.sort((one, other) => one.place - other.place));
    });
  }

  /**
   * @param {string} _
   * @param {string} outbox All rows of this client's outbox as JSON.
   */
  setItem(_, outbox) {
    const before = this.#items;
    this.#items = new Map();
    for (const row of JSON.parse(outbox)) {
      const key = PREFIX + row.message.number;
      const place = before.get(key)?.place ?? this.#nextPlace();
      const text = JSON.stringify({ ...row, place });
      this.#items.set(key, { place, text });
      if (text !== before.get(key)?.text) this.#open.set(key, this.#writeNow(key, text));
    }
    for (const key of before.keys()) {
      if (!this.#items.has(key) && !this.#open.has(key)) this.#open.set(key, Promise.resolve(true));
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

  /** Remove the messages that have left the outbox, and repeat the writes that have failed. */
  #settle = inTurns(async () => {
    const open = [...this.#open];
    this.#open.clear();
    const results = await Promise.all(open.map(([, isWritten]) => isWritten));
    const store = this.#store;
    await store.change(async () => {
      for (const [key] of open) if (!this.#items.has(key)) await store.remove(key);
      for (const [index, [key]] of open.entries()) {
        const item = this.#items.get(key);
        if (item && !results[index]) await this.#insist(key, item.text);
      }
    });
  });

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
