// Tells the server how far the user has read one conversation.

import { fieldsOf } from "../message.js";
import { inTurns, within } from "../tasks.js";

const ANSWER_MS_MAX = 12_000;

export class Marks {
  /** The last sequence that the app has marked. */
  sequence = 0;
  #session;
  #channel;
  /** @type {{sequence: number, resolve: (isStored: boolean) => void} | null} */
  #open = null;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("../message.js").Channel} channel
   */
  constructor(session, channel) {
    this.#session = session;
    this.#channel = fieldsOf(channel);
  }

  /** Store `sequence`. The socket is the cheap way, and the HTTP call is the sure one. */
  tell = inTurns(async () => {
    const { api, connection, granted } = this.#session;
    if (granted.marks && connection.state === "online") {
      const { sequence } = this;
      const answer = new Promise((resolve) => (this.#open = { sequence, resolve }));
      connection.signal("message_read.set", { ...this.#channel, read_seq: sequence });
      if (await within(ANSWER_MS_MAX, answer)) return;
    }
    await api.insist("/conversations/clearUnread", {
      ...this.#channel,
      message_seq: this.sequence,
    });
  });

  /** @param {import("../message.js").Json} answer */
  takeAnswer(answer) {
    if (answer.read_seq === this.#open?.sequence) this.#open?.resolve(answer.stored);
  }

  /** Note that the socket is gone, and its answer with it. */
  takeLoss() {
    this.#open?.resolve(false);
  }
}
