// Sends messages in their order, and keeps each until the server answers. A repeat has the same
// client_msg_no, so the server stores the message once.

import { asChatError, ChatError, isLongLimit } from "../errors.js";
import { fileIdIn } from "../files/shapes.js";
import { newMessage } from "../message.js";
import { inTurns, sleep } from "../tasks.js";

/** @typedef {import("../message.js").Message} Message */
/** @typedef {import("../state/room.js").Room} Room */
/** @typedef {{getItem(key: string): string | null, setItem(key: string, value: string): void}} Store */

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
    if (this.#isRestored) return;
    this.#isRestored = true;
    const rows = JSON.parse(this.#storage?.getItem(this.#key) ?? "[]");
    for (const { channel, message, quoted } of rows) {
      this.add(this.#session.rooms.at(channel), newMessage(message), quoted);
    }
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
    this.restore();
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
      this.#waiting.shift();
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

  #keep() {
    this.#session.changed();
    const rows = this.#waiting.map(({ room, ...rest }) => ({ channel: room.channel, ...rest }));
    try {
      this.#storage?.setItem(this.#key, JSON.stringify(rows));
    } catch {
      // The storage is full. The messages are still sent, unless the page closes.
    }
  }
}
