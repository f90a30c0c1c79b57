// All that the views of one element share. Each view gets this object as `ui`, so two elements on a
// page share nothing but their client.

import { ChatError } from "../client/errors.js";
import { SYSTEM_UID } from "../client/message.js";
import { element } from "../elements.js";

export class Context {
  #holder;
  #texts;
  #ending = new AbortController();
  #timers = new Set();
  #formats = new Map();
  #toasts = element("div", { class: "toasts", role: "status" });
  #dialogs = element("div", { class: "dialogs" });

  /** `holder` has the client. `redraw()` draws the whole element. */
  constructor(host, holder, { locale, texts, redraw }) {
    this.#holder = holder;
    this.#texts = texts;
    this.host = host;
    this.root = host.shadowRoot;
    this.chat = holder.chat;
    this.locale = locale;
    this.redraw = () => this.signal.aborted || redraw();
    /** Aborts when the element leaves the page, or gets another user or language. */
    this.signal = this.#ending.signal;
  }

  /** True once the client knows the user, the features and the conversations. */
  get isReady() {
    return this.#holder.isReady;
  }

  /** True if `[me] features` of the server has this feature. */
  allows = (feature) => this.chat.features.includes(feature);

  // ---- texts ----

  say = (name, values) => this.#texts.say(name, values);

  hasText = (name) => this.#texts.has(name);

  listed = (names) => new Intl.ListFormat(this.locale, { type: "conjunction" }).format(names);

  /** `options` is a constant with options of Intl.DateTimeFormat. A new format is slow to make. */
  formatTime(options, time) {
    if (!this.#formats.has(options))
      this.#formats.set(options, new Intl.DateTimeFormat(this.locale, options));
    return this.#formats.get(options).format(time);
  }

  personName = (uid) => {
    if (!uid || uid === SYSTEM_UID) return this.say("system");
    return this.host.people?.nameOf?.(uid) || this.chat.nameOf(uid);
  };

  /** Return the short form of a uid, by which a mention or a search finds the person. */
  handleOf = (uid) => this.host.people?.handleOf?.(uid) || uid;

  // ---- the shadow root ----

  /** Fill the shadow root. */
  mount(...parts) {
    this.root.replaceChildren(
      element("div", { class: "frame", part: "frame" }, parts, this.#toasts, this.#dialogs),
    );
  }

  part = (id) => this.root.getElementById(id);

  showDialog(dialog) {
    if (this.signal.aborted) return;
    this.#dialogs.append(dialog);
    dialog.showModal();
  }

  /** Show a sentence for a few seconds. `kind` "bad" is for errors. */
  toast = (text, kind = "") => {
    const shown = this.#toasts.appendChild(element("div", { class: `toast ${kind}` }, text));
    this.later(() => shown.remove(), 3000 + 60 * text.length);
  };

  // ---- events ----

  /** Tell the app. Return false if it has cancelled the event. */
  emit(name, detail, cancelable = false) {
    return this.signal.aborted || emit(this.host, name, detail, cancelable);
  }

  /** Show an error to the user, and pass it to the app. */
  tell = (error) => {
    if (error?.code === "ended" || this.signal.aborted) return;
    if (!(error instanceof ChatError)) console.error(error);
    this.toast(error?.message ?? String(error), "bad");
    this.emit("error", { error, code: error?.code ?? "", hint: error?.hint ?? "" });
  };

  /** Return a listener that runs `work`. Its error reaches the user, and not the page's `onerror`. */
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

  /** Listen to the client. Return a function that ends this earlier. */
  on(name, listener) {
    if (this.signal.aborted) return () => {};
    const stop = this.chat.on(name, (value) => this.signal.aborted || listener(value));
    this.atEnd(stop);
    return () => {
      stop();
      this.signal.removeEventListener("abort", stop);
    };
  }

  /** Listen to a target that outlives the views, such as the window. */
  listen(target, name, listener) {
    target.addEventListener(name, listener, { signal: this.signal });
  }

  /** Call `work` after `ms`. Return a function that cancels the call. */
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

  atEnd(work) {
    this.signal.addEventListener("abort", work);
  }

  end() {
    this.#ending.abort();
    for (const cancel of this.#timers) cancel();
    for (const dialog of this.#dialogs.children) dialog.close();
    this.root.replaceChildren();
  }
}

/** Send the event zmqim-`name`. Return false if the app has cancelled it. */
export const emit = (host, name, detail, cancelable = false) =>
  host.dispatchEvent(
    new CustomEvent(`zmqim-${name}`, { detail, cancelable, bubbles: true, composed: true }),
  );
