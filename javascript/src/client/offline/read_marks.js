// Keeps the read marks that the server lacks over a restart. A mark is only a key, so no tab
// replaces the mark of another tab.

import { inTurns } from "../tasks.js";
import { isChannel, parsed } from "./records.js";

const PREFIX = "read ";

/** @param {string} key */
export const isMarkKey = (key) => key.startsWith(PREFIX);

/** @param {import("../state/room.js").Room} room Return its marks that the server lacks. */
const dueIn = ({ marks: { isDue, sequence }, threaded }) => [
  ...(isDue && sequence ? [{ sequence }] : []),
  ...(threaded?.threadMarks.due.values() ?? []),
];

export class ReadMarks {
  #session;
  #store;
  /** @type {string[]} The keys that this client has written or taken over. */
  #keys = [];

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./user_store.js").UserStore} store
   */
  constructor(session, store) {
    this.#session = session;
    this.#store = store;
  }

  /** @param {string[]} keys All keys of the store. */
  restore(keys) {
    const { api, rooms } = this.#session;
    this.#keys = keys.filter(isMarkKey);
    for (const key of this.#keys) {
      const { epoch, channel, sequence, thread, seenTo } = parsed(key.slice(PREFIX.length)) ?? {};
      if (epoch !== api.epoch || !isChannel(channel) || !Number.isInteger(sequence)) continue;
      const { marks, unread, threaded } = rooms.at(channel);
      if (Number.isInteger(thread)) {
        threaded?.threadMarks.add({ thread, sequence, seenTo: Number(seenTo) || 0 });
        continue;
      }
      marks.sequence = Math.max(marks.sequence, sequence);
      marks.isDue = true;
      unread.readUpTo(sequence);
    }
  }

  /** Store the marks that wait. */
  keep = inTurns(async () => {
    const { api, rooms } = this.#session;
    const wanted = rooms.all
      .flatMap((room) =>
        dueIn(room).map((mark) => ({ epoch: api.epoch, channel: room.channel, ...mark })),
      )
      .map((mark) => PREFIX + JSON.stringify(mark));
    const before = this.#keys;
    if (`${wanted}` === `${before}`) return;
    this.#keys = wanted;
    await this.#store.change(async () => {
      for (const key of wanted) if (!before.includes(key)) await this.#store.set(key, "");
      for (const key of before) if (!wanted.includes(key)) await this.#store.remove(key);
    });
  });
}
