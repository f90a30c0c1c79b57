// Reads a live room's history over HTTP: the messages before the entry, and a closed room for a host.

import { fieldsOf, storedMessage } from "../message.js";
import { inTurns } from "../tasks.js";

/** @typedef {import("../message.js").Json} Json */

const PAGE_SIZE = 50;

export class History {
  /** @type {boolean | undefined} Undefined until the server has said whether the user is a host. */
  isHost;
  #session;
  #watch;
  /** @type {Promise<void> | null} */
  #loading = null;
  /** @type {{feed: import("./feed.js").Feed, cursor: string} | undefined} The read closed room. */
  #closed;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./watch.js").Watch} watch
   */
  constructor(session, watch) {
    this.#session = session;
    this.#watch = watch;
  }

  get hasOlder() {
    const { state, feed } = this.#watch;
    if (state === "closed" && this.#closed?.feed !== feed) return Boolean(this.isHost);
    // A guest has no access token for the history.
    return !this.#session.api.isGuest && !feed.hasAll && feed.shown[0]?.sequence > 1;
  }

  /** Calls during the read share its page. */
  loadOlder() {
    if (!this.hasOlder) return Promise.resolve();
    return (this.#loading ??= this.#loadOlder().finally(() => (this.#loading = null)));
  }

  async #loadOlder() {
    const { feed } = this.#watch;
    const [first] = feed.shown;
    if (!first) return this.readClosed();
    const page = await this.#readPage(first.sequence - 1);
    // A new entry or a new message can have replaced the first message.
    if (feed === this.#watch.feed && feed.shown[0] === first) this.#take(page);
  }

  /** Read a closed room, or its changes. Only a host can. */
  readClosed = inTurns(async () => {
    const { state, feed } = this.#watch;
    if (state !== "closed" || this.isHost === false || this.#session.api.isGuest) return;
    // A crowd can wait for a room, and a read of its history would give each viewer an error.
    const body = { channels: [fieldsOf(this.#watch.channel)], with_membership: true };
    this.isHost ??= Boolean((await this.#session.api.call("/online", body))[0].is_member);
    if (!this.isHost) return;
    const known = this.#closed?.feed === feed ? this.#closed.cursor : "";
    try {
      const changes = await this.#call("/channel/messageupdates", { update_cursor: known });
      const page = (!known || changes.reset_required) && (await this.#readPage(0));
      if (feed !== this.#watch.feed || this.#watch.state !== "closed") return;
      this.#closed = { feed, cursor: changes.next_update_cursor };
      for (const row of changes.updates) feed.edit(storedMessage(row));
      if (page) feed.replace([], []);
      if (page) this.#take(page);
    } catch (error) {
      if (/** @type {Json} */ (error).status !== 403) throw error;
      this.isHost = false;
      if (this.#watch.state === "closed") feed.replace([], []);
    }
    this.#session.changed();
  });

  /** @param {Json} page */
  #take({ messages, more, people }) {
    this.#watch.feed.putOlder(messages.map(storedMessage), more === 1);
    this.#watch.takeEvent("room.people", { people });
  }

  /** @param {number} last 0 stands for the newest message. */
  #readPage(last) {
    const body = { start_message_seq: last, pull_mode: 0, limit: PAGE_SIZE };
    return this.#call("/channel/messagesync", body);
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  #call(path, body) {
    return this.#session.api.call(path, { ...body, ...fieldsOf(this.#watch.channel) });
  }
}
