// Sends messages in their order, and keeps each until the server answers. A repeat has the same
// client_msg_no, so the server stores the message once.

import { asChatError, ChatError, isLongLimit, storageFailed } from "../errors.js";
import { fileIdIn } from "../files/shapes.js";
import { ID_EPOCH_MS, IDS_PER_MS, newMessage, PERSON } from "../message.js";
import { inTurns, sleep, within } from "../tasks.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {import("../state/room.js").Room} Room */
/**
 * A store of texts, such as `sessionStorage` or AsyncStorage. Each method may return a promise.
 * @typedef {object} ItemStore
 * @property {(key: string) => string | null | undefined | Promise<string | null | undefined>} getItem
 * @property {(key: string, value: string) => unknown} setItem
 */
/**
 * @typedef {object} Entry
 * @property {Room} room
 * @property {Message} message
 * @property {string} [quoted] The number of an unsent message that this message answers.
 * @property {number} [life] The `life` of the conversation for which the user has written the message.
 * @property {import("../files/uploads.js").Job | null} [job] The message waits for its file.
 */

/** The client goes on without a store that takes longer. */
export const STORE_MS_MAX = 5_000;
const BUSY = 22;
const DISBANDED = 24;
const BUSY_PAUSE_MS = 1_000;
const WAITING_MAX = 1_000;
const WAITING_FILES_MAX = 100;
/** A far larger payload would close the socket at each repeat. */
const PAYLOAD_LENGTH_MAX = 65_536;
/** The server removes a file whose message does not come. So an older message checks its file. */
const FILE_TRUSTED_MS = 600_000;
/** While a message waits longer, a new group or person may take over the id of its receiver. */
const LIFE_TRUSTED_MS = 2_000;

export class Outbox {
  /** @type {Entry[]} */
  waiting = [];
  #session;
  #storage;
  /** @type {WeakMap<Message, Entry>} A failed message keeps its file for a retry. */
  #failed = new WeakMap();
  #isRestored = false;
  /** @type {Promise<unknown> | undefined} */
  #restoring;

  /**
   * @param {import("../session.js").Session} session
   * @param {ItemStore} [storage]
   */
  constructor(session, storage) {
    this.#session = session;
    this.#storage = storage;
  }

  get #key() {
    return `zmqim outbox ${this.#session.api.uid}`;
  }

  /** Take the messages from before a reload, and those of other tabs. The uid must be known. */
  restore() {
    return (
      this.#session.copy?.unsent.look() ??
      (this.#restoring ??= within(STORE_MS_MAX, this.#useStorage(this.#read())))
    );
  }

  async #read() {
    try {
      const rows = JSON.parse((await this.#storage?.getItem(this.#key)) ?? "[]");
      const later = [...this.waiting];
      for (const { channel, message, ...rest } of rows) {
        this.add({
          room: this.#session.rooms.at(channel),
          message: newMessage(message),
          ...rest,
        });
      }
      for (const entry of later) this.add(entry);
    } finally {
      this.#isRestored = true;
      if (this.waiting.length) this.changed();
    }
  }

  /** @param {Promise<unknown>} work If it fails, the messages are still sent. */
  #useStorage(work) {
    return work.catch((error) => this.#session.emit("error", storageFailed(error)));
  }

  /** Follow a change of the connection. */
  takeState() {
    this.#session.copy?.unsent.takeState();
    this.#advance();
  }

  /** Drop the entries that wait, or some of them. */
  cancel(entries = this.waiting) {
    for (const entry of entries) {
      const { room, message } = entry;
      message.progress = null;
      this.#failed.set(message, entry);
      room.timeline.fail(message, new ChatError("cancelled", "the message was cancelled"));
    }
    this.#remove(...entries);
  }

  /** @param {Message} message A failed message. Its unfinished upload leaves the quota. */
  release(message) {
    const places = this.#failed.get(message)?.job?.places;
    if (places) this.#session.api.release(places);
  }

  /** @param {Entry} entry Its message goes out now, or as soon as there is a connection. */
  add(entry) {
    const { room, message, job } = entry;
    this.waiting = this.waiting.filter((one) => one !== entry);
    const files = this.waiting.filter((one) => one.job);
    // A text overtakes the file that it answers, and its payload must be the same at each repeat.
    if (!job && files.some((one) => one.message.number === entry.quoted)) entry.quoted = "";
    Object.assign(message, {
      state: "sending",
      problem: null,
      progress: job ? 0 : null,
    });
    room.timeline.put(message);
    const isFull = job
      ? files.length >= WAITING_FILES_MAX
      : this.waiting.length - files.length >= WAITING_MAX;
    if (JSON.stringify(message.payload).length > PAYLOAD_LENGTH_MAX) {
      this.fail(entry, new ChatError("too_large", "a payload has at most 64 KB"));
    } else if (isFull) this.fail(entry, new ChatError("outbox_full", "too many messages wait"));
    else {
      this.waiting.push(entry);
      this.changed();
    }
  }

  /**
   * @param {Room} room
   * @param {Message} message A failed message.
   */
  retry(room, message) {
    const entry = this.#failed.get(message);
    if (entry) this.add({ ...entry, room, life: undefined });
  }

  /**
   * @param {Entry} entry
   * @param {ChatError} problem
   */
  fail(entry, problem) {
    const { room, message } = entry;
    message.progress = null;
    this.#failed.set(message, entry);
    if (!room.timeline.withNumber(message)?.sequence) {
      room.timeline.fail(message, problem);
      this.#session.emit("failed", {
        conversation: room.conversation,
        message,
      });
    }
    this.#remove(entry);
  }

  /** @param {boolean} hasJob Return the first entry that waits for its file, or that does not. */
  async next(hasJob) {
    const first = () => this.waiting.find((one) => Boolean(one.job) === hasJob);
    for (;;) {
      const entry = first();
      if (entry || this.#session.connection.state === "online") await this.restore();
      // An entry that came during the wait can be newer than a message of another tab.
      if (entry === first()) return entry;
    }
  }

  /** Store `waiting` after a change, and go on with it. */
  changed() {
    for (const entry of this.waiting) if (entry.quoted) this.#completeReply(entry);
    this.#session.changed();
    this.#session.copy?.unsent.keep();
    // An earlier write would replace the messages from before the reload.
    if (this.#isRestored) this.#useStorage(this.#write());
    this.#advance();
  }

  #advance() {
    this.#session.uploads.check();
    this.#session.start(this.#flush());
  }

  #flush = inTurns(async () => {
    const { api, connection, rooms } = this.#session;
    const checked = new Set();
    for (let entry; (entry = await this.next(false)) && connection.state === "online";) {
      const { room, message, life } = entry;
      // A message from before the first login has the time of the device, which can be ahead.
      const age = Math.abs(connection.now - message.time);
      try {
        if (life !== undefined) {
          if (age > LIFE_TRUSTED_MS && !checked.has(room)) {
            checked.add(room);
            await rooms.read(room).catch(() => null);
            continue;
          }
          if (room.row.life > life) {
            throw room.channel.type === PERSON
              ? new ChatError("user_deleted", "the account was deleted")
              : new ChatError("disbanded", "the group was disbanded", { reason: DISBANDED });
          }
        }
        const fileId = age > FILE_TRUSTED_MS && fileIdIn(message.file?.url);
        if (fileId) await (await api.storing().catch(() => null))?.checkFile(api, fileId);
        if (connection.state !== "online") return;
        const { messageId: id, messageSeq: sequence } = await connection.request("send", {
          channelId: room.channel.id,
          channelType: room.channel.type,
          clientMsgNo: message.number,
          payload: message.payload,
          header: { redDot: true },
        });
        const time = Math.floor(id / IDS_PER_MS) + ID_EPOCH_MS;
        const stored = newMessage({ ...message, state: "sent", id, sequence, time });
        // After a reload, the push of the first attempt can come before this answer.
        if (!room.take(stored, false)) room.timeline.put(stored);
        this.#session.emit("sent", {
          conversation: room.conversation,
          message,
        });
        this.#remove(entry);
      } catch (thrown) {
        const error = asChatError(thrown);
        if (error.isTemporary) return;
        if (error.reason === BUSY && !isLongLimit(error)) {
          await sleep(Math.max(BUSY_PAUSE_MS, 1_000 * error.retryAfter));
          continue;
        }
        this.fail(entry, error);
      }
    }
  });

  /** @param {Entry} entry A reply gets the id and sequence of its message once that is stored. */
  #completeReply(entry) {
    const { room, message, quoted } = entry;
    const { id, sequence } = room.timeline.withNumber({ ...message, number: quoted }) ?? {};
    if (!id) return;
    Object.assign(Object(message.payload.reply), {
      message_id: id,
      message_seq: sequence,
    });
    entry.quoted = "";
  }

  /** @param {Entry[]} entries */
  #remove(...entries) {
    this.waiting = this.waiting.filter((one) => !entries.includes(one));
    this.changed();
  }

  /** JSON leaves out the bytes of a file. After a reload, its message fails where the user sees it. */
  async #write() {
    const rows = this.waiting.map(({ room, ...rest }) => ({
      channel: room.channel,
      ...rest,
    }));
    await this.#storage?.setItem(this.#key, JSON.stringify(rows));
  }
}
