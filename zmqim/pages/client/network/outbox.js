// Sends messages in their order, and keeps each until the server answers. A repeat has the same
// client_msg_no, so the server stores the message once.

import { asChatError, ChatError, isLongLimit, storageFailed } from "../errors.js";
import { fileIdIn } from "../files/shapes.js";
import { newMessage } from "../message.js";
import { inTurns, sleep, within } from "../tasks.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {import("../state/room.js").Room} Room */
/**
 * @typedef {object} Store Each method may return a promise.
 * @property {(key: string) => string | null | undefined | Promise<string | null | undefined>} getItem
 * @property {(key: string, value: string) => unknown} setItem
 */

/** The client goes on without a store that takes longer. */
export const STORE_MS_MAX = 5_000;
const BUSY = 22;
const BUSY_PAUSE_MS = 1_000;
const WAITING_MAX = 1_000;
/** A far larger payload would close the socket at each repeat. */
const PAYLOAD_LENGTH_MAX = 65_536;
/** The server removes a file whose message does not come. So an older message checks its file. */
const FILE_TRUSTED_MS = 600_000;

export class Outbox {
  #session;
  #storage;
  /** @type {{room: Room, message: Message, quoted: string}[]} */
  #waiting = [];
  #isRestored = false;
  /** @type {Promise<unknown> | undefined} */
  #restoring;

  /**
   * @param {import("../session.js").Session} session
   * @param {Store} [storage]
   */
  constructor(session, storage) {
    this.#session = session;
    this.#storage = storage;
  }

  get #key() {
    return `zmqim outbox ${this.#session.api.uid}`;
  }

  /** Take the messages from before a reload. The uid must be known. */
  restore() {
    return (this.#restoring ??= within(STORE_MS_MAX, this.#useStorage(this.#read())));
  }

  async #read() {
    try {
      const rows = JSON.parse((await this.#storage?.getItem(this.#key)) ?? "[]");
      const later = [...this.#waiting];
      for (const { channel, message, quoted } of rows) {
        this.add(this.#session.rooms.at(channel), newMessage(message), quoted);
      }
      for (const { room, message, quoted } of later) this.add(room, message, quoted);
    } finally {
      this.#isRestored = true;
      if (this.#waiting.length) this.#keep();
    }
  }

  /** @param {Promise<unknown>} work If it fails, the messages are still sent. */
  #useStorage(work) {
    return work.catch((error) => this.#session.emit("error", storageFailed(error)));
  }

  /** Drop all messages that wait. */
  clear() {
    this.#waiting = [];
    this.#keep();
  }

  /**
   * Send a message now, or as soon as there is a connection.
   * @param {Room} room
   * @param {Message} message
   * @param {string} quoted The number of an unsent message that this message answers.
   */
  add(room, message, quoted = "") {
    this.#remove(message);
    const isTooLarge = JSON.stringify(message.payload).length > PAYLOAD_LENGTH_MAX;
    Object.assign(message, { state: "sending", problem: null });
    room.timeline.put(message);
    if (isTooLarge) {
      room.timeline.fail(message, new ChatError("too_large", "a payload has at most 64 KB"));
    } else if (this.#waiting.length >= WAITING_MAX) {
      room.timeline.fail(message, new ChatError("outbox_full", "too many messages wait"));
    } else this.#waiting.push({ room, message, quoted });
    this.#keep();
    this.#session.start(this.flush());
  }

  flush = inTurns(async () => {
    const { connection } = this.#session;
    if (this.#waiting.length) await this.restore();
    while (this.#waiting.length && connection.state === "online") {
      const { room, message } = this.#waiting[0];
      try {
        if (Date.now() - message.time > FILE_TRUSTED_MS && !(await this.#checkFile(message)))
          return;
        const { messageId: id, messageSeq: sequence } = await connection.request("send", {
          channelId: room.channel.id,
          channelType: room.channel.type,
          clientMsgNo: message.number,
          payload: message.payload,
          header: { redDot: true },
        });
        const stored = newMessage({ ...message, state: "sent", id, sequence });
        this.#completeReplies(stored);
        // After a reload, the push of the first attempt can come before this answer.
        if (!room.take(stored, false)) room.timeline.put(stored);
        this.#session.emit("sent", { conversation: room.conversation, message });
      } catch (thrown) {
        const error = asChatError(thrown);
        if (error.isTemporary) return;
        if (error.reason === BUSY && !isLongLimit(error)) {
          await sleep(Math.max(BUSY_PAUSE_MS, 1_000 * error.retryAfter));
          continue;
        }
        room.timeline.fail(message, error);
      }
      this.#remove(message);
      this.#keep();
    }
  });

  /**
   * Throw if the file of a message is gone. Return false if the connection has ended meanwhile.
   * @param {Message} message
   */
  async #checkFile(message) {
    const { api, connection } = this.#session;
    const id = fileIdIn(message.file?.url);
    const found = id ? await api.insist("/file/sign", { file_ids: [id] }).catch(() => null) : null;
    if (found?.files.length === 0) throw new ChatError("file_not_found", "the file has expired");
    return connection.state === "online";
  }

  /** @param {Message} stored The waiting replies to this message get its id and sequence. */
  #completeReplies({ number, id, sequence }) {
    for (const { message } of this.#waiting.filter((one) => one.quoted === number)) {
      Object.assign(Object(message.payload.reply), { message_id: id, message_seq: sequence });
    }
  }

  /** @param {Message} message */
  #remove(message) {
    this.#waiting = this.#waiting.filter((one) => one.message !== message);
  }

  #keep() {
    this.#session.changed();
    // An earlier write would replace the messages from before the reload.
    if (this.#isRestored) this.#useStorage(this.#write());
  }

  async #write() {
    const rows = this.#waiting.map(({ room, ...rest }) => ({ channel: room.channel, ...rest }));
    await this.#storage?.setItem(this.#key, JSON.stringify(rows));
  }
}
