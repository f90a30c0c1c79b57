// Lets a screen reader speak a live room's messages, but at most one in a few seconds. A host's
// message comes first. In a busy room, the viewers' messages stay silent.

import { element } from "../../elements.js";
import { senderName, wordsIn } from "./rows.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

const PAUSE_MS = 5_000;
/** The name of a new sender can come after the message. */
const NAME_WAIT_MS = 1_000;
/** With more messages in one pause, the room counts as busy. */
const QUIET_MESSAGES_MAX = 3;
const SPOKEN_LENGTH_MAX = 200;

export class Announcer {
  node = element("p", { id: "spoken", class: "visually-hidden", role: "status" });
  #ui;
  /** @type {LiveRoom | null} */
  #room = null;
  /** @type {number | null} The last sequence that was taken. Null before the entry. */
  #sequence = null;
  /** @type {Message | null} */
  #next = null;
  #count = 0;
  #isPausing = false;

  /** @param {Context} ui */
  constructor(ui) {
    this.#ui = ui;
  }

  /** @param {LiveRoom | null} room */
  show(room) {
    this.#room = room;
    this.#sequence = this.#next = null;
  }

  /** @param {Message[]} messages */
  take(messages) {
    if (this.#room?.state !== "watching") return;
    const known = this.#sequence;
    this.#sequence = Math.max(known ?? 0, ...messages.map((one) => one.sequence));
    if (known === null) return;
    for (const one of messages) {
      if (one.sequence <= known || one.sender === this.#ui.chat.uid) continue;
      this.#count += 1;
      if (this.#isOfHost(one) || !this.#isOfHost(this.#next)) this.#next = one;
    }
    if (this.#isPausing || !this.#next) return;
    this.#isPausing = true;
    this.#ui.later(() => this.#speak(), NAME_WAIT_MS);
  }

  /** @param {Message | null} message */
  #isOfHost(message) {
    return Boolean(message && this.#room?.hosts.includes(message.sender));
  }

  #speak() {
    const [ui, room, next] = [this.#ui, this.#room, this.#next];
    const isWanted = this.#count <= QUIET_MESSAGES_MAX || this.#isOfHost(next);
    this.#next = null;
    this.#count = 0;
    this.#isPausing = next !== null;
    this.node.replaceChildren();
    if (!room || !next) return;
    if (isWanted && !next.isDeleted) {
      const text = wordsIn(ui, next).slice(0, SPOKEN_LENGTH_MAX);
      this.node.textContent = `${senderName(ui, room, next.sender)}: ${text}`;
    }
    ui.later(() => this.#speak(), PAUSE_MS);
  }
}
