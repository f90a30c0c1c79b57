// @ts-nocheck
// The base of all elements. It turns attributes and properties into a client and a view, and ends
// both when the element leaves the page.

import { Context, emit } from "../context.js";
import { TEXTS } from "../texts/chat.js";
import { localeOf, textsFor } from "../texts/lookup.js";
import { loginOf, useClient } from "./clients.js";
import { watchProblems } from "./problems.js";

/** A server has no HTMLElement, and must still be able to import this module. */
const Base = globalThis.HTMLElement ?? class {};
const NO_TOKEN_WARNING_MS = 5_000;
const sheets = new Map();

/** Register an element, unless this is a server, or another copy of this module has done it. */
export function define(name, kind) {
  if (globalThis.customElements && !customElements.get(name)) customElements.define(name, kind);
}

/** A constructed style sheet needs no 'unsafe-inline' in the page's content policy. */
function sheetOf(text) {
  if (!sheets.has(text)) {
    sheets.set(text, new CSSStyleSheet());
    sheets.get(text).replaceSync(text);
  }
  return sheets.get(text);
}

/** A subclass has `static styles`, and `createView(ui)`. A view has `draw()`, and may have
 * `showProblem(problem)`, `takeMove()`, and a `place` that the next view of the same user gets. */
export class ClientElement extends Base {
  static observedAttributes = ["address", "uid", "device-flag", "lang"];
  static builtInTexts = TEXTS;

  #values = {};
  #isDue = false;
  #login = null;
  #use = null;
  /** The client, the language and the texts that the view was built for. */
  #built = [];
  #ui = null;
  #view = null;
  #unread = 0;
  #warning = 0;
  #languages = new MutationObserver(() => this.#updateSoon());

  /** Give a class properties whose change updates the element. */
  static addProperties(kind, names) {
    for (const name of names) {
      Object.defineProperty(kind.prototype, name, {
        get() {
          return this.#values[name];
        },
        set(value) {
          this.#values[name] = value ?? undefined;
          this.#updateSoon();
        },
      });
    }
  }

  /** Give a class properties that stand for attributes. `types` has String or Number for each name. */
  static addAttributes(kind, types) {
    for (const [name, type] of Object.entries(types)) {
      const attribute = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      Object.defineProperty(kind.prototype, name, {
        get() {
          return this.getAttribute(attribute) ? type(this.getAttribute(attribute)) : undefined;
        },
        set(value) {
          if (value === null || value === undefined) this.removeAttribute(attribute);
          else this.setAttribute(attribute, value);
        },
      });
    }
  }

  constructor() {
    super();
    this.attachShadow({ mode: "open" }).adoptedStyleSheets = this.constructor.styles.map(sheetOf);
  }

  /** The client in use, or null. */
  get chat() {
    this.#update();
    return this.#use?.holder.chat ?? null;
  }

  set chat(chat) {
    this.#values.chat = chat ?? undefined;
    this.#updateSoon();
  }

  /** The view of the present settings, or null. For subclasses. */
  get view() {
    this.#update();
    return this.#view;
  }

  connectedCallback() {
    // A property that the page has set before the definition hides the setter of the class.
    for (const name of Object.keys(this).filter((one) => one in Object.getPrototypeOf(this))) {
      const value = this[name];
      delete this[name];
      this[name] = value;
    }
    this.#languages.observe(document.documentElement, { attributeFilter: ["lang"] });
    this.#view?.takeMove?.();
    this.#updateSoon();
  }

  disconnectedCallback() {
    this.#languages.disconnect();
    this.#updateSoon();
  }

  attributeChangedCallback() {
    this.#updateSoon();
  }

  /** Show that the element has no client: it lacks a token, or has a `problem` with its options. */
  showWithoutClient(_texts, _problem) {}

  /** A framework sets one property after the other, and moves an element by removing it first. */
  #updateSoon() {
    this.#isDue = true;
    queueMicrotask(() => this.#update());
  }

  #update() {
    if (!this.#isDue) return;
    this.#isDue = false;
    const login = this.isConnected ? loginOf(this, this.#values.chat) : null;
    let problem = null;
    if (login === this.#login && this.#use && this.#mayKeepClient) this.#use.renew();
    else problem = this.#changeClient(login);
    clearTimeout(this.#warning);
    const locale = localeOf(this);
    // A framework can pass an equal object at each rendering.
    const built = [this.#use?.holder, locale, JSON.stringify(this.texts)];
    const isSame = built.every((one, index) => one === this.#built[index]);
    if (isSame && this.#view) return this.#draw();
    const kept = built[0] === this.#built[0] ? this.#view?.place : null;
    this.#built = built;
    this.#ui?.end();
    this.#ui = this.#view = null;
    if (!this.isConnected) return;
    const texts = textsFor(this.constructor.builtInTexts, locale, this.texts);
    if (this.#use) this.#build(locale, texts, kept);
    else this.#waitForClient(texts, problem);
  }

  get #mayKeepClient() {
    return Boolean(this.#values.chat) || typeof this.token === "function";
  }

  /** Return the problem if the client refuses the options. */
  #changeClient(login) {
    this.#use?.end();
    this.#use = null;
    this.#login = login;
    try {
      if (login) this.#use = useClient(this, this.#values.chat);
      return null;
    } catch (error) {
      return {
        error,
        code: "wrong_options",
        hint: "Check the attribute address and the property token.",
      };
    }
  }

  #waitForClient(texts, problem) {
    this.setAttribute("state", problem ? "ended" : "connecting");
    this.showWithoutClient(texts, problem);
    this.#tellUnread(0);
    if (problem) return this.#report(problem);
    const warn = () =>
      console.warn(`zmqim: <${this.localName}> waits for its property token or chat.`);
    this.#warning = setTimeout(warn, NO_TOKEN_WARNING_MS);
  }

  #build(locale, texts, kept) {
    const { holder } = this.#use;
    const ui = (this.#ui = new Context(this, holder, {
      locale,
      texts,
      redraw: () => this.#draw(),
    }));
    const view = (this.#view = this.createView(ui, kept));
    ui.atEnd(holder.subscribe(ui.redraw));
    watchProblems(ui, (problem) => {
      view.showProblem?.(problem);
      if (problem?.error) this.#report(problem);
    });
    ui.redraw();
  }

  #draw() {
    const { chat } = this.#ui;
    if (this.getAttribute("state") !== chat.state) this.setAttribute("state", chat.state);
    this.#view?.draw();
    this.#tellUnread(chat.unread);
  }

  #tellUnread(count) {
    if (count === this.#unread) return;
    this.#unread = count;
    emit(this, "unread", { count });
  }

  #report(problem) {
    const { error, code, hint } = problem;
    console[code === "lost" ? "warn" : "error"](`zmqim: ${code}: ${error.message}. ${hint}`);
    emit(this, "error", problem);
  }
}

ClientElement.addAttributes(ClientElement, {
  address: String,
  uid: String,
  deviceFlag: Number,
  theme: String,
});
ClientElement.addProperties(ClientElement, ["token", "options", "texts"]);
