// @ts-nocheck
// The unsent text of each conversation and thread. The drafts of one user never show to another.

import { tabStorage } from "../storage.js";

const prefixOf = ({ meAddress, uid }) => `zmqim draft ${JSON.stringify([meAddress, uid])} `;

export class Drafts {
  #chat;
  /** The drafts that the browser has refused to store. */
  #unstored = new Map();

  constructor(chat) {
    this.#chat = chat;
  }

  get(place) {
    return this.#read(this.#keyOf(place));
  }

  set(place, text) {
    this.#write(this.#keyOf(place), text);
  }

  /** Return the uids that the person has taken from the list after an @. */
  mentioned(place) {
    return JSON.parse(this.#read(this.#keyOf(place, "@")) || "[]");
  }

  setMentioned(place, uids) {
    this.#write(this.#keyOf(place, "@"), uids.length ? JSON.stringify(uids) : "");
  }

  #read(key) {
    return this.#unstored.get(key) ?? tabStorage()?.getItem(key) ?? "";
  }

  #write(key, text) {
    try {
      if (text) sessionStorage.setItem(key, text);
      else sessionStorage.removeItem(key);
      this.#unstored.delete(key);
    } catch {
      this.#unstored.set(key, text);
    }
  }

  #keyOf(place, kind = "") {
    const { type, id } = place.conversation ?? place;
    return `${prefixOf(this.#chat)}${kind}${place.sequence ?? 0} ${type} ${id}`;
  }
}

export function forgetDrafts(chat) {
  const storage = tabStorage();
  for (const key of Object.keys(storage ?? {}))
    if (key.startsWith(prefixOf(chat))) storage.removeItem(key);
}
