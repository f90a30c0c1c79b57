// The live rooms of one client. This part loads on demand, and takes the rooms' frames from the
// socket before the rest of the client sees them. So they get no acknowledgement.

import { Watch } from "./watch.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../session.js").Session} Session */

/** The events of a watch. `room.updated` is an ordinary event, which hosts get as members. */
const EVENTS = /^room\.(entered|you|people|changed|viewers|reactions|skipped|ended)$/;
/** After a lost socket, about 1,000 viewers of a room return in each second. */
const RETURN_MS_PER_VIEWER = 1;
const RETURN_MS_MAX = 30_000;
/** A gateway closes a socket without a token that watches nothing. A crowd may wait for its room. */
const WAITING_MS_MAX = 20_000;

/**
 * Return the room with this id, and count one more use of it.
 * @param {Session} session
 * @param {string} id
 */
export function watch(session, id) {
  if (!id || typeof id !== "string") throw new TypeError("the id of a room must be a string");
  return (session.connection.watches ??= new Watches(session)).use(id);
}

export class Watches {
  #session;
  /** @type {Map<string, Watch>} */
  #all = new Map();

  /** @param {Session} session */
  constructor(session) {
    this.#session = session;
    const listener = () => this.#all.forEach((one) => one.takeState());
    session.listeners.add({ name: "state", listener });
  }

  /** @param {string} id */
  use(id) {
    const one = this.#all.get(id) ?? new Watch(this.#session, id, () => this.#all.delete(id));
    this.#all.set(id, one);
    one.use();
    return one.room;
  }

  /** True while a message waits for the server. */
  get isSending() {
    const unsent = [...this.#all.values()].flatMap((one) => one.unsent.messages);
    return unsent.some((one) => one.state === "sending");
  }

  /** Return a random pause before the next connection. The whole crowd may have lost its gateway. */
  returnMs() {
    const all = [...this.#all.values()];
    const isWaiting = !this.#session.api.uid && all.every((one) => one.state === "closed");
    if (isWaiting) return Math.random() * WAITING_MS_MAX;
    const viewers = Math.max(0, ...all.map((one) => one.viewers));
    return Math.random() * Math.min(RETURN_MS_MAX, viewers * RETURN_MS_PER_VIEWER);
  }

  /**
   * Return true if a frame belongs to a live room.
   * @param {string | undefined} method
   * @param {Json} params
   */
  take(method, params) {
    if (method === "recv") return Boolean(this.#all.get(params.channelId)?.takePush(params));
    if (method !== "event" || !EVENTS.test(params.type)) return false;
    const data = JSON.parse(params.data);
    this.#all.get(data.channel_id)?.takeEvent(params.type, data);
    return true;
  }
}
