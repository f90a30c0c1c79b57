// Sends a viewer's messages in their order. A repeat after a lost socket has the same
// client_msg_no, so the server stores the message once. Nothing outlives the page.

import { asChatError, ChatError, isLongLimit } from "../errors.js";
import { inTurns, sleep } from "../tasks.js";

/** @typedef {import("../message.js").Message} Message */

const BUSY = 22;
const BUSY_PAUSE_MS = 1_000;
/** Maximum number of waiting and failed messages. When reached: the oldest failed one goes. */
const UNSENT_MAX = 20;
/** A far larger payload would close the socket at each repeat. */
const PAYLOAD_LENGTH_MAX = 65_536;

export class Unsent {
  /** @type {Message[]} */
  messages = [];
  #session;
  #watch;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./watch.js").Watch} watch
   */
  constructor(session, watch) {
    this.#session = session;
    this.#watch = watch;
  }

  /** @param {Message} message */
  add(message) {
    if (JSON.stringify(message.payload).length > PAYLOAD_LENGTH_MAX) {
      throw new ChatError("too_large", "a payload has at most 64 KB");
    }
    this.remove(message);
    if (this.messages.length >= UNSENT_MAX) {
      const failed = this.messages.find((one) => one.state === "failed");
      if (!failed) throw new ChatError("outbox_full", "too many messages wait");
      this.remove(failed);
    }
    this.messages.push(Object.assign(message, { state: "sending", problem: null }));
    this.#session.start(this.flush());
  }

  /** @param {Message} message */
  remove(message) {
    this.messages = this.messages.filter((one) => one !== message);
    this.#session.changed();
  }

  /** @param {Message} stored Return the message, or the unsent object that has become it. */
  settle(stored) {
    const { sender, number } = stored;
    const own = this.messages.find((one) => one.sender === sender && one.number === number);
    if (!own) return stored;
    this.remove(own);
    return Object.assign(own, stored);
  }

  /** @param {ChatError} problem */
  failAll(problem) {
    for (const one of this.messages) if (one.state === "sending") this.#fail(one, problem);
  }

  flush = inTurns(async () => {
    const { connection } = this.#session;
    const { channel } = this.#watch;
    // A message waits for the entry, whose page would replace the message.
    const next = () =>
      this.#watch.state !== "entering" && this.messages.find((one) => one.state === "sending");
    for (let message; connection.state === "online" && (message = next());) {
      try {
        const { messageId: id, messageSeq: sequence } = await connection.request("send", {
          channelId: channel.id,
          channelType: channel.type,
          clientMsgNo: message.number,
          payload: message.payload,
        });
        if (!this.messages.includes(message)) continue; // The push was faster than the answer.
        this.remove(Object.assign(message, { state: "sent", problem: null, id, sequence }));
        this.#watch.takeOwn(message);
      } catch (thrown) {
        const error = asChatError(thrown);
        if (error.isTemporary) return;
        if (error.reason === BUSY && !isLongLimit(error)) {
          await sleep(Math.max(BUSY_PAUSE_MS, 1_000 * error.retryAfter));
        } else if (message.state === "sending") this.#fail(message, error);
      }
    }
  });

  /**
   * @param {Message} message
   * @param {ChatError} problem
   */
  #fail(message, problem) {
    // The page shows users a text of its own, which does not help the developer.
    if (problem.code === "channel_type_closed") {
      console.error('zmqim: add "live" to channel_types in the table [public] of the topology.');
    }
    Object.assign(message, { state: "failed", problem });
    this.#session.changed();
  }
}
