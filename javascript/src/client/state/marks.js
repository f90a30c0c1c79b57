// Tells the server how far the user has read one conversation.

import { fieldsOf } from "../message.js";
import { inTurns, within } from "../tasks.js";

const ANSWER_MS_MAX = 12_000;
const CLEAR = "/conversations/clearUnread";

export class Marks {
  /** The last sequence that the app has marked. */
  sequence = 0;
  /** True until the server has answered the last mark. */
  isDue = false;
  #session;
  #room;
  #channel;
  /** @type {{sequence: number, resolve: (isStored: boolean) => void} | null} */
  #open = null;
  #unsettled = 0;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./room.js").Room} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
    this.#channel = fieldsOf(room.channel);
  }

  /** Store `sequence`. */
  tell() {
    this.#unsettled += 1;
    this.isDue = true;
    return this.#store().finally(() => {
      this.isDue = --this.#unsettled > 0 || this.#session.api.hasEnded;
      if (!this.isDue && this.#room.unread.isUnsure) this.#session.rooms.readSoon(this.#room);
      if (this.#session.copy) this.#session.changed();
    });
  }

  /** Store a mark from before the end of the chat. The list must first rule out a restore. */
  repeat() {
    const { connection, rooms } = this.#session;
    const canTell = connection.state === "online" && rooms.listCount && !this.#unsettled;
    if (this.isDue && canTell) this.#session.start(this.tell());
  }

  /** Send a mark that the server may lack, because the client cannot wait for an answer. */
  flush() {
    if (!this.#unsettled || !this.sequence) return;
    const { api, connection, granted } = this.#session;
    // A page that closes can still write to its socket, but may lose its calls.
    if (granted.marks && connection.state === "online") this.#signal();
    api.call(CLEAR, { ...this.#channel, message_seq: this.sequence }, 0).catch(() => {});
  }

  #signal() {
    const mark = { ...this.#channel, read_seq: this.sequence };
    this.#session.connection.signal("message_read.set", mark);
  }

  /** The socket is the cheap way, and the HTTP call is the sure one. */
  #store = inTurns(async () => {
    const { api, connection, granted } = this.#session;
    if (!this.sequence) return; // A restore has ended the mark, and 0 would mark all messages.
    if (granted.marks && connection.state === "online") {
      const { sequence } = this;
      const answer = new Promise((resolve) => (this.#open = { sequence, resolve }));
      this.#signal();
      if (await within(ANSWER_MS_MAX, answer)) return;
    }
    await api.insist(CLEAR, { ...this.#channel, message_seq: this.sequence });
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
