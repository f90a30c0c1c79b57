// All that the views of one element share. Each view gets this object as `ui`, so two elements on a
// page share nothing but their client.

import { ChatError } from "../client/errors.js";
import { SYSTEM_UID } from "../client/message.js";
import { element } from "../elements.js";

/** @import { Chat, Events } from "../client/chat.js" */
/** @import { Holder } from "../client/react/holder.js" */
/** @import { ChatElement } from "./elements/chat_element.js" */
/** @import { ClientElement } from "./elements/client_element.js" */
/** @import { ConversationElement } from "./elements/conversation_element.js" */
/** @import { Lookup, Values } from "./texts/lookup.js" */

/** @typedef {Omit<ChatElement & ConversationElement, keyof ClientElement>} OwnParts */
/** @typedef {ClientElement & Partial<OwnParts>} Host Any of the elements. */

/** A client that ends with one of these codes, or without a problem, has no user any more. */
const LOGOUTS = ["logged_out", "login_failed", "no_token"];
/** @type {WeakSet<Chat>} A new attempt to log in must not bring the chats back. */
const loggedOut = new WeakSet();

export class Context {
  #holder;
  #texts;
  #ending = new AbortController();
  #timers = new Set();
  #formats = new Map();
  /**
   * The shown conversation or thread. It is a fork if another element showed it first.
   * @type {import("../client/conversation.js").Conversation | import("../client/threads/thread.js").Thread | undefined}
   */
  place;
  /** @type {Map<string, string>} The names from `findPeople`, for people whose profile has none. */
  foundNames = new Map();
  #frame = element("div", { class: "frame", part: "frame" });
  #toasts = element("div", { class: "toasts", role: "status" });
  #dialogs = element("div", { class: "dialogs" });

  /**
   * `holder` has the client. `redraw()` draws the whole element.
   * @param {Host} host
   * @param {Holder} holder
   * @param {{locale: string, texts: Lookup, redraw: () => void}} settings
   */
  constructor(host, holder, { locale, texts, redraw }) {
    this.#holder = holder;
    this.#texts = texts;
    this.host = host;
    this.root = /** @type {ShadowRoot} */ (host.shadowRoot);
    this.chat = /** @type {Chat} */ (holder.chat);
    this.locale = locale;
    this.redraw = () => this.signal.aborted || redraw();
    /** Aborts when the element leaves the page, or gets another user or language. */
    this.signal = this.#ending.signal;
  }

  /** True once the client knows the user, the features and the conversations. */
  get isReady() {
    return !this.isLoggedOut && this.#holder.isReady;
  }

  /** True from a logout until the next login. The element then shows nothing of the user. */
  get isLoggedOut() {
    const { chat } = this;
    if (chat.state === "online") loggedOut.delete(chat);
    if (chat.state === "ended" && (!chat.problem || LOGOUTS.includes(chat.problem.code)))
      loggedOut.add(chat);
    return loggedOut.has(chat);
  }

  get unread() {
    return this.isLoggedOut ? 0 : this.chat.unread;
  }

  /**
   * True if `[me] features` of the server has this feature.
   * @param {string} feature
   */
  allows = (feature) => this.chat.features.includes(feature);

  // ---- texts ----

  /**
   * @param {string} name
   * @param {Values} [values]
   */
  say = (name, values) => this.#texts.say(name, values);

  /** @param {string} name */
  hasText = (name) => this.#texts.has(name);

  /** @param {string[]} names */
  listed = (names) => new Intl.ListFormat(this.locale, { type: "conjunction" }).format(names);

  /**
   * `options` is a constant with options of Intl.DateTimeFormat. A new format is slow to make.
   * @param {Intl.DateTimeFormatOptions} options
   * @param {number | Date} time
   * @returns {string}
   */
  formatTime(options, time) {
    if (!this.#formats.has(options))
      this.#formats.set(options, new Intl.DateTimeFormat(this.locale, options));
    return this.#formats.get(options).format(time);
  }

  /**
   * @param {string} uid
   * @returns {string}
   */
  personName = (uid) => {
    if (!uid || uid === SYSTEM_UID) return this.say("system");
    const { name, isDeleted } = this.chat.profile(uid);
    if (isDeleted) return this.say("deletedAccount");
    const given = this.host.people?.nameOf?.(uid) || name || this.foundNames.get(uid);
    return given || this.chat.nameOf(uid);
  };

  /**
   * Return the short form of a uid, by which a mention or a search finds the person.
   * @param {string} uid
   */
  handleOf = (uid) => this.host.people?.handleOf?.(uid) || this.chat.shortId(uid);

  // ---- the shadow root ----

  /**
   * Fill the shadow root.
   * @param {...Node} parts
   */
  mount(...parts) {
    this.#frame.append(...parts, this.#toasts, this.#dialogs);
    this.root.replaceChildren(this.#frame);
  }

  /** Arabic texts run from right to left in any page, unless the element has its own `dir`. */
  drawDirection() {
    const dir = this.#texts.isRightToLeft && !this.host.dir ? "rtl" : "";
    if (this.#frame.dir !== dir) this.#frame.dir = dir;
  }

  part = /** @type {<Kind extends HTMLElement = HTMLElement>(id: string) => Kind} */ (
    (id) => this.root.getElementById(id)
  );

  /** @param {HTMLDialogElement} dialog */
  showDialog(dialog) {
    if (this.signal.aborted) return;
    this.#dialogs.append(dialog);
    dialog.showModal();
  }

  closeDialogs() {
    for (const dialog of this.root.querySelectorAll("dialog")) dialog.close();
  }

  /**
   * Show a sentence for a few seconds. `kind` "bad" is for errors.
   * @param {string} text
   */
  toast = (text, kind = "") => {
    const shown = this.#toasts.appendChild(element("div", { class: `toast ${kind}` }, text));
    this.later(() => shown.remove(), 3000 + 60 * text.length);
  };

  // ---- events ----

  /**
   * Tell the app. Return false if it has cancelled the event.
   * @param {string} name
   * @param {object} detail
   */
  emit(name, detail, cancelable = false) {
    return this.signal.aborted || emit(this.host, name, detail, cancelable);
  }

  /**
   * Return the sentence for an action that has failed.
   * @param {any} error
   * @returns {string}
   */
  errorText(error) {
    if (error?.code === "message_not_found") return this.say("gone");
    if (error?.code === "last_owner") return this.say("lastOwner");
    if (error?.isTemporary)
      return this.say(error.status === 429 ? "refused_too_many_requests" : "unconfirmed");
    return error?.message ?? String(error);
  }

  /**
   * Show an error to the user, and pass it to the app.
   * @param {any} error
   */
  tell = (error) => {
    if (error?.code === "ended" || this.signal.aborted) return;
    if (!(error instanceof ChatError)) console.error(error);
    this.toast(this.errorText(error), "bad");
    this.emit("error", { error, code: error?.code ?? "", hint: error?.hint ?? "" });
  };

  /**
   * Return a listener that runs `work`. Its error reaches the user, and not the page's `onerror`.
   * @type {<Given extends unknown[]>(work: (...given: Given) => unknown) => (...given: Given) => Promise<void>}
   */
  guarded =
    (work) =>
    async (...given) => {
      try {
        await work(...given);
      } catch (error) {
        this.tell(error);
      }
    };

  // ---- work that ends with the element ----

  /**
   * Listen to the client. Return a function that ends this earlier.
   * @template {keyof Events} Name
   * @param {Name} name
   * @param {(value: Events[Name]) => unknown} listener
   */
  on(name, listener) {
    if (this.signal.aborted) return () => {};
    const stop = this.chat.on(name, (value) => this.signal.aborted || listener(value));
    this.atEnd(stop);
    return () => {
      stop();
      this.signal.removeEventListener("abort", stop);
    };
  }

  /**
   * Listen to a target that outlives the views, such as the window.
   * @param {EventTarget} target
   * @param {string} name
   * @param {(event: any) => unknown} listener
   */
  listen(target, name, listener) {
    target.addEventListener(name, listener, { signal: this.signal });
  }

  /**
   * Call `work` after `ms`. Return a function that cancels the call.
   * @param {() => unknown} work
   * @param {number} ms
   */
  later(work, ms) {
    if (this.signal.aborted) return () => {};
    const cancel = () => {
      clearTimeout(timer);
      this.#timers.delete(cancel);
    };
    const timer = setTimeout(() => {
      cancel();
      work();
    }, ms);
    this.#timers.add(cancel);
    return cancel;
  }

  /** @param {() => unknown} work */
  atEnd(work) {
    this.signal.addEventListener("abort", work);
  }

  end() {
    this.#ending.abort();
    for (const cancel of this.#timers) cancel();
    this.closeDialogs();
    this.root.replaceChildren();
  }
}

/**
 * Send the event zmqim-`name`. Return false if the app has cancelled it.
 * @param {HTMLElement} host
 * @param {string} name
 * @param {object} detail
 */
export const emit = (host, name, detail, cancelable = false) =>
  host.dispatchEvent(
    new CustomEvent(`zmqim-${name}`, { detail, cancelable, bubbles: true, composed: true }),
  );
