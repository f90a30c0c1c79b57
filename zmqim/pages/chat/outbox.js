// Sends the messages of this tab in their order, and keeps those that the server has not yet
// acknowledged, also over a reload. A message is repeated under the same client_msg_no, so the
// server stores it once.

import { RequestRefused } from "./connection.js";
import { problemOf } from "./texts.js";

const KEPT = "outbox";
const BUSY = 22;
const BUSY_PAUSE_MS = 1_000;

export class Outbox {
  #connection;
  #changed;
  #waiting = [];
  #isSending = false;

  /** `changed(conversation, message)` is called when the state of a message has changed. */
  constructor(connection, conversations, changed) {
    this.#connection = connection;
    this.#changed = changed;
    for (const { type, id, message } of JSON.parse(sessionStorage.getItem(KEPT) ?? "[]")) {
      const conversation = conversations.at({ type, id });
      this.#waiting.push({ conversation, message: conversation.put(message)[0] });
    }
    connection.addEventListener("state", () => this.#send());
  }

  /** Send a message now, or as soon as there is a connection. */
  add(conversation, message) {
    this.#waiting.push({ conversation, message });
    this.#keep();
    this.#send();
  }

  async #send() {
    if (this.#isSending) return;
    this.#isSending = true;
    while (this.#waiting.length && this.#connection.state === "online") {
      const { conversation, message } = this.#waiting[0];
      try {
        const stored = await this.#connection.request("send", {
          channelId: conversation.id,
          channelType: conversation.type,
          clientMsgNo: message.number,
          payload: message.payload,
          header: { redDot: true },
        });
        conversation.put({ ...message, state: "sent", id: stored.messageId, sequence: stored.messageSeq });
      } catch (error) {
        if (!(error instanceof RequestRefused)) break; // "state" comes when it is online again.
        if (error.code === BUSY) {
          await new Promise((resolve) => setTimeout(resolve, BUSY_PAUSE_MS));
          continue;
        }
        const after = conversation.lastSequence;
        Object.assign(message, { state: "failed", problem: problemOf(error), after });
      }
      this.#waiting.shift();
      this.#keep();
      this.#changed(conversation, message);
    }
    this.#isSending = false;
  }

  #keep() {
    const rows = this.#waiting.map(({ conversation, message }) => ({
      type: conversation.type, id: conversation.id, message,
    }));
    try {
      sessionStorage.setItem(KEPT, JSON.stringify(rows));
    } catch {
      // The storage of the browser is full of pictures. They are still sent, unless the tab closes.
    }
  }
}
