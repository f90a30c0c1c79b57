// All conversations of the user, and the reads of /conversation/overview that keep them true.

import { channelIn, fieldsOf, ID_EPOCH_MS, IDS_PER_MS, PERSON } from "../message.js";
import { inTurns, sleep } from "../tasks.js";
import { Room } from "./room.js";

const CHANNELS_PER_CALL = 200;
const GATHER_MS = 300;
const RETRY_MS = 1_000;

export class Rooms {
  /** How often the server has sent the whole list, or all changes of it. */
  listCount = 0;
  #session;
  #newRoom;
  /** @type {Map<string, Room>} */
  #all = new Map();
  /** @type {Set<Room>} */
  #wanted = new Set();
  #wantsAll = false;
  /** The server's time of the last whole list. */
  #readAt = 0;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("../session.js").NewRoom} [newRoom]
   */
  constructor(session, newRoom) {
    this.#newRoom = newRoom;
    this.#session = session;
  }

  get all() {
    return [...this.#all.values()];
  }

  /** Pinned conversations stand first, then the newest. */
  get listed() {
    // The server gives messages whole seconds, but an own message and a join have milliseconds.
    const second = (/** @type {Room} */ room) =>
      Math.floor(room.conversation.time / 1_000) || Number.MAX_SAFE_INTEGER;
    const pin = (/** @type {Room} */ room) => Number(room.conversation.isPinned);
    // Within a second, the ids give each device the same order. A join gets the id of its time.
    const id = (/** @type {Room} */ { conversation: { last, time } }) =>
      Number(last?.id || (time - ID_EPOCH_MS) * IDS_PER_MS);
    return this.all
      .filter((room) => room.isListed)
      .sort(
        (one, other) =>
          pin(other) - pin(one) ||
          second(other) - second(one) ||
          id(other) - id(one) ||
          (one.channel.id < other.channel.id ? -1 : 1),
      );
  }

  /** @param {import("../message.js").Channel} channel */
  at({ type, id }) {
    const key = `${type} ${id}`;
    const room =
      this.#all.get(key) ??
      this.#newRoom?.(this.#session, { type, id }) ??
      new Room(this.#session, { type, id });
    this.#all.set(key, room);
    return room;
  }

  /** @param {string} uid Return the listed chat with this user. */
  withPerson(uid) {
    const room = this.#all.get(`${PERSON} ${uid}`);
    return room?.hasRow ? room : null;
  }

  /** @param {import("../message.js").Json} stale The conversations that the server says to read. */
  async takeStale({ channels = [], rows = [] }) {
    for (const name of rows) this.readSoon(this.at(channelIn(name)));
    for (const name of channels) {
      const room = this.at(channelIn(name));
      room.markOld();
      this.#wanted.add(room);
    }
    await (channels.length ? this.#readWanted() : this.#gather());
    this.listCount &&= this.listCount + 1;
    this.#session.changed();
  }

  readAll() {
    this.#wantsAll = true;
    return this.#readWanted();
  }

  /** @param {Room} room */
  read(room) {
    this.#wanted.add(room);
    return this.#readWanted();
  }

  /**
   * Read a row after a short pause, in which further wishes join the call.
   * @param {Room} room
   */
  readSoon(room) {
    this.#wanted.add(room);
    this.#session.start(this.#gather());
  }

  #gather = inTurns(() => sleep(GATHER_MS).then(this.#readWanted));

  #readWanted = inTurns(() =>
    this.#readOnce().catch((error) => {
      this.#session.distrust();
      throw error;
    }),
  );

  async #readOnce() {
    let wanted = [...this.#wanted];
    this.#wanted.clear();
    if (this.#wantsAll || wanted.length > CHANNELS_PER_CALL) {
      this.#wantsAll = false;
      wanted = await this.#readRows(this.all, { since: this.#readAt });
    }
    if (wanted.length > CHANNELS_PER_CALL) await this.#readRows(this.all, { since: 0 });
    else if (wanted.length) {
      const channels = wanted.map((room) => fieldsOf(room.channel));
      await this.#readRows(wanted, { since: 0, channels }).catch((error) => {
        // One channel that the user has never joined makes the server refuse all rows.
        if (error.status !== 403) throw error;
        return wanted.length > 1 ? this.#readRows(this.all, { since: 0 }) : [];
      });
    }
  }

  /**
   * Return the rooms whose rows the answers have left out, although the client lacks them.
   * @param {Room[]} expected
   * @param {{since: number, channels?: object[]}} body
   */
  async #readRows(expected, body) {
    const lacking = [];
    let readAt = Infinity;
    const previews = new Map(expected.map((room) => [room, room.preview]));
    const absent = new Set(expected);
    for await (const page of this.#session.api.pages("/conversation/overview", body, Infinity)) {
      this.#session.hasThreads = Boolean(page.has_threads);
      readAt = Math.min(readAt, page.read_at ?? 0);
      if (!body.channels) this.#takeBlocked(page.blocked);
      for (const given of [...page.conversations, ...(page.unchanged ?? [])]) {
        const room = this.at(channelIn(given));
        absent.delete(room);
        const row = "unread" in given ? given : room.row;
        if (row.tag !== given.tag) lacking.push(room);
        else room.takeRow(row, room.preview !== (previews.get(room) ?? null));
      }
      for (const row of page.deleted ?? []) {
        const room = this.at(channelIn(row));
        absent.delete(room);
        room.takeDeletion(row.deleted_to_seq);
      }
      for (const row of page.unresolved) {
        const room = this.at(channelIn(row));
        absent.delete(room);
        setTimeout(() => this.readSoon(room), RETRY_MS);
      }
    }
    for (const room of absent) {
      // Only a read by name tells a deletion from a removal.
      if (room.isOpen && room.hasRow) lacking.push(room);
      room.takeAbsence();
    }
    if (!body.channels) {
      this.#readAt = readAt;
      this.listCount += 1;
    }
    this.#session.changed();
    return lacking;
  }

  /** @param {string[] | undefined} uids After a change, all known reactions can be wrong. */
  #takeBlocked(uids) {
    const { people } = this.#session;
    if (people.hidden && `${[...people.hidden]}` !== `${uids}`) {
      for (const room of this.all) {
        room.history.cursor = "";
        room.markOld();
      }
    }
    people.hidden = uids ? new Set(uids) : null;
  }
}
