// The life of a chat under React. StrictMode ends each effect and starts it again at once, and
// several components can show one conversation. Neither may close what is still in use.

import { Chat } from "../chat.js";

/** @typedef {import("../chat.js").Options | {chat: Chat}} Source */

/** @type {WeakMap<object, number>} It spans all providers, because they can share a chat. */
const userCounts = new WeakMap();

/**
 * Count one more user of `thing`, and return the function that ends this use. The thing closes
 * after its last use, unless a new use begins within the same task.
 * @param {{close(): void}} thing
 */
export function retain(thing) {
  const add = (/** @type {number} */ step) =>
    userCounts.set(thing, (userCounts.get(thing) ?? 0) + step);
  add(1);
  return () => {
    Promise.resolve().then(() => {
      add(-1);
      if (!userCounts.get(thing)) thing.close();
    });
  };
}

/** The chat of one provider, as a store for `useSyncExternalStore`. */
export class Holder {
  /** @type {Chat | null} */
  chat = null;
  /** True once `chat.ready` has resolved. */
  isReady = false;
  /** Rises with each change. A snapshot is valid for one version. */
  version = 0;
  /** @type {Set<() => void>} */
  #listeners = new Set();
  /** @type {Promise<unknown> | null} The watched `chat.ready`. `connect()` replaces that promise. */
  #ready = null;
  #stopListening = () => {};

  /** @param {Source} source */
  constructor(source) {
    this.source = source;
  }

  /** @param {() => void} listener */
  subscribe = (listener) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };

  /** Return the chat. */
  start() {
    if (this.chat) return this.chat;
    const { source } = this;
    // The newest function can have newer credentials. A wrong value gets the error of the Chat.
    const newestToken = () => /** @type {{token: () => string}} */ (this.source).token();
    this.chat =
      "chat" in source
        ? source.chat
        : new Chat(typeof source.token === "function" ? { ...source, token: newestToken } : source);
    this.#stopListening = this.chat.on("change", () => this.#changed());
    const { chat } = this;
    this.#changed();
    return chat;
  }

  close() {
    this.#stopListening();
    if (!("chat" in this.source)) this.chat?.close();
    this.chat = this.#ready = null;
    this.isReady = false;
    this.#changed();
  }

  #changed() {
    if (this.chat && this.chat.ready !== this.#ready) this.#watch(this.chat.ready);
    this.version += 1;
    for (const listener of this.#listeners) listener();
  }

  /** @param {Promise<unknown>} ready */
  #watch(ready) {
    this.#ready = ready;
    const takeReady = () => {
      if (ready !== this.#ready) return;
      this.isReady = true;
      this.#changed();
    };
    ready.then(takeReady, () => {}); // The app sees `problem`.
  }
}
