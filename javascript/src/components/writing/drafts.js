// The unsent text of each conversation and thread, and the message that it answers. The drafts of
// one user never show to another.

import { newMessage } from "../../client/message.js";
import { tabStorage } from "../storage.js";

/** @import { Chat } from "../../client/chat.js" */
/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Member } from "./mentions.js" */

/** @typedef {Conversation | Thread} Place What gets the messages. */

/**
 * Return the start of the keys that a logout removes from the tab's storage.
 * @param {Chat} chat
 */
export const prefixOf = ({ meAddress, uid }) => `zmqim draft ${JSON.stringify([meAddress, uid])} `;

export class Drafts {
  #chat;
  /** @type {Map<string, string>} The drafts that the browser has refused to store. */
  #unstored = new Map();

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /** @param {Place} place */
  get(place) {
    return this.#read(this.#keyOf(place));
  }

  /**
   * @param {Place} place
   * @param {string} text
   */
  set(place, text) {
    this.#write(this.#keyOf(place), text);
  }

  /**
   * Return the members that the person has taken from the list after an at sign.
   * @param {Place} place
   * @returns {Member[]}
   */
  mentioned(place) {
    return JSON.parse(this.#read(this.#keyOf(place, "taken ")) || "[]");
  }

  /**
   * @param {Place} place
   * @param {Member[]} members
   */
  setMentioned(place, members) {
    this.#write(this.#keyOf(place, "taken "), members.length ? JSON.stringify(members) : "");
  }

  /**
   * Return the message that the draft answers, without its content, or undefined.
   * @param {Place} place
   */
  answered(place) {
    const stored = this.#read(this.#keyOf(place, "reply "));
    return stored ? newMessage(JSON.parse(stored)) : undefined;
  }

  /**
   * The draft only names the message. A copy of its text would outlive a recall.
   * @param {Place} place
   * @param {Message} [message]
   */
  setAnswered(place, message) {
    const stored = message ? JSON.stringify(message, ["id", "sequence", "sender"]) : "";
    this.#write(this.#keyOf(place, "reply "), stored);
  }

  /** @param {Place} place */
  clear(place) {
    this.set(place, "");
    this.setMentioned(place, []);
    this.setAnswered(place);
  }

  /** @param {string} key */
  #read(key) {
    return this.#unstored.get(key) ?? tabStorage()?.getItem(key) ?? "";
  }

  /**
   * @param {string} key
   * @param {string} text
   */
  #write(key, text) {
    try {
      if (text) sessionStorage.setItem(key, text);
      else sessionStorage.removeItem(key);
      this.#unstored.delete(key);
    } catch {
      this.#unstored.set(key, text);
    }
  }

  /** @param {Place} place */
  #keyOf(place, kind = "") {
    const [{ type, id }, root] =
      "conversation" in place ? [place.conversation, place.sequence] : [place, 0];
    return `${prefixOf(this.#chat)}${kind}${root} ${type} ${id}`;
  }
}

/** @param {Chat} chat */
export function forgetDrafts(chat) {
  const storage = tabStorage();
  for (const key of Object.keys(storage ?? {}))
    if (key.startsWith(prefixOf(chat))) storage?.removeItem(key);
}

/** @type {WeakSet<Chat>} */
const watched = new WeakSet();

/**
 * The listener stays, because a page can remove its element before it logs out.
 * @param {Chat} chat
 */
export function forgetDraftsAtLogout(chat) {
  if (!watched.has(chat)) chat.on("logout", () => forgetDrafts(chat));
  watched.add(chat);
}
