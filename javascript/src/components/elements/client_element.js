// The base of all elements. It turns attributes and properties into a client and a view, and ends
// both when the element leaves the page.

import { finishLogouts } from "../../client/network/logouts.js";
import { Context, emit } from "../context.js";
import { adoptStyles } from "../styles/sheets.js";
import { TEXTS } from "../texts/chat.js";
import { loadLanguage, localeOf, textsFor, translationOf } from "../texts/lookup.js";
import { loginOf, useClient } from "./clients.js";
import { watchProblems } from "./problems.js";
import { watches } from "./tokens.js";

/** @import { Chat, Options } from "../../client/chat.js" */
/** @import { Holder } from "../../client/react/holder.js" */
/** @import { Lookup } from "../texts/lookup.js" */
/** @import { Place } from "../views/inbox_view.js" */
/** @import { Talk } from "../views/talk.js" */
/** @import { Use } from "./clients.js" */
/** @import { Problem } from "./problems.js" */
/** @import { TokenFunction } from "./tokens.js" */
/** @import { Texts } from "./types.js" */

/**
 * @typedef {object} View
 * @property {() => void} draw
 * @property {(problem: Problem | null) => void} [showProblem]
 * @property {() => void} [takeMove]
 * @property {Place | null} [place] The next view of the same user gets it.
 * @property {Talk} [talk]
 * @property {boolean} [isNarrow]
 */

/** A server has no HTMLElement, and must still be able to import this module. */
const Base = globalThis.HTMLElement ?? class {};
const NO_TOKEN_WARNING_MS = 5_000;
/** After this wait for a language, the element begins in English. */
const LANGUAGE_MS_MAX = 5_000;
/** With these attributes, an element acts on the page around it. */
const PAGE_ATTRIBUTES = ["back-button", "title-count", "sound"];

/**
 * Register an element, unless this is a server, or another copy of this module has done it.
 * @param {string} name
 * @param {CustomElementConstructor} kind
 */
export function define(name, kind) {
  if (!globalThis.customElements || customElements.get(name)) return;
  customElements.define(name, kind);
  finishLogouts(); // After a logout, the page may show no element with a client.
}

/**
 * Each element logs in by itself, and needs no API key. `address` must be a listener that serves
 * `/me/`, with your page's origin in its `cors_origins`. The gateway also needs a WebSocket
 * listener. The elements need Safari 16.4, Chrome 111 or a current Firefox.
 *
 * # Login
 *
 * Elements with the same address, uid, device flag and source of the token share one connection.
 * The last of them closes it when it leaves the page. A new `uid` reconnects. Without `uid`, a new
 * `token` or `token-url` reconnects only if its JWT is for another user.
 *
 * If the request for the token fails, the element retries every few seconds. It does the same if
 * the function throws, or returns an error page. The status 401 or 403, or null from the function,
 * means that nobody is logged in.
 *
 * When your user logs out, call `element.chat.logOut()`. This also clears the offline copy and the
 * drafts of this tab. After `logOut()`, `close()` or a rejected token, the element shows none of
 * the user's chats. Without a network, the logout waits in `localStorage`. Any page of your origin
 * that loads the elements then sends it.
 *
 * # Connection errors
 *
 * The user sees a sentence. You get the cause in the console, and as the `code` of the event
 * `zmqim-error`.
 *
 * | code | cause |
 * |---|---|
 * | `wrong_options` | `address` is no URL, or `token` is no function |
 * | `unreachable`, `not_zmqim` | nothing answers at `address`, or it does not serve `/me/` |
 * | `no_cors` | `cors_origins` lacks the origin of your page |
 * | `token_failed`, `no_token`, `no_uid` | `token-url` or your function fails, or gives no JWT |
 * | `login_failed`, `banned`, `logged_out` | the server rejects the user |
 * | `no_listener`, `no_secure_listener`, `no_socket` | the WebSocket listener is missing or unreachable |
 * | `lost` | the network is gone; the client reconnects by itself |
 *
 * Any origin may load the script. So a reverse proxy must not add its own
 * `access-control-allow-origin` to the modules below `/me/`.
 *
 * # Content Security Policy
 *
 * The elements need neither `'unsafe-inline'` nor a Trusted Types policy. Add your own origin for
 * your script and for `token-url`.
 *
 * ```text
 * script-src https://chat.example.com;
 * connect-src https://chat.example.com wss://chat.example.com;
 * img-src https://chat.example.com data: blob:;
 * media-src https://chat.example.com blob:
 * ```
 *
 * # Frameworks
 *
 * A server may import the modules too. React 19 sets no properties when it hydrates a page, and
 * React 18 never sets any. There, set `token` and the other properties through a ref. In Next.js,
 * begin the file with `"use client"`, and add `suppressHydrationWarning` because of the attribute
 * `state`. In Vue, let `compilerOptions.isCustomElement` accept the tags that begin with `zmqim-`.
 *
 * @attr lang - The language of texts and dates. The nearest `lang` counts, and otherwise the
 *   browser's language. English and Chinese are built in. German, French, Spanish, Brazilian
 *   Portuguese, Japanese, Russian and Arabic load on demand. These seven are model-translated, and
 *   no native speaker has checked them. Any other language gets English.
 * @attr dir - The direction of writing, by default that of the page. Arabic runs from right to
 *   left, unless the element has its own `dir`.
 * @attr state - The element itself sets this attribute to the `state` of its client.
 * @cssprop --zmqim-accent - Buttons, links and counts.
 * @cssprop --zmqim-on-accent - The text on the accent color.
 * @cssprop --zmqim-background - The area behind the messages.
 * @cssprop --zmqim-surface - The list, the header and the dialogs.
 * @cssprop --zmqim-text - Text.
 * @cssprop --zmqim-muted - Less important text.
 * @cssprop --zmqim-line - Borders.
 * @cssprop --zmqim-bubble - The bubbles of other people. The default is the surface.
 * @cssprop --zmqim-own-bubble - The user's own bubbles. The default is the accent.
 * @cssprop --zmqim-on-own-bubble - The text in the user's own bubbles.
 * @cssprop --zmqim-radius - The corners. The default is 12px.
 * @cssprop --zmqim-bubble-radius - The corners of bubbles. The default is 4/3 of the radius.
 * @cssprop --zmqim-font - The font family.
 * @cssprop --zmqim-font-size - The font size. The default is 1rem, and at least 16px.
 */
export class ClientElement extends Base {
  static observedAttributes = [
    ...["address", "uid", "device-flag", "token-url", "lang", "dir"],
    ...PAGE_ATTRIBUTES,
  ];
  /** @type {Record<string, string[]>} */
  static builtInTexts = TEXTS;
  /** @type {string[]} */
  static styles = [];

  /** @type {Record<string, unknown> & {chat?: Chat}} */
  #values = {};
  #isDue = false;
  /** @type {Chat | string | null} */
  #login = null;
  /** @type {Use | null} */
  #use = null;
  /** @type {unknown[]} The client, the language and the texts that the view was built for. */
  #built = [];
  /** @type {Context | null} */
  #ui = null;
  /** @type {View | null} */
  #view = null;
  /** @type {{locale: string, wait: Promise<void> | null}} The last language that was asked for. */
  #language = { locale: "", wait: null };
  /** @type {Context | null} The context whose page is being followed. */
  #uiOnPage = null;
  #unread = 0;
  #warning = 0;
  #takeScheme;
  #languages = new MutationObserver(() => this.#updateSoon());

  /**
   * Give a class properties whose change updates the element.
   * @param {{prototype: ClientElement}} kind
   * @param {string[]} names
   */
  static addProperties(kind, names) {
    for (const name of names) {
      Object.defineProperty(kind.prototype, name, {
        /** @this {ClientElement} */
        get() {
          return this.#values[name];
        },
        /** @this {ClientElement} */
        set(value) {
          this.#values[name] = value ?? undefined;
          this.#updateSoon();
        },
      });
    }
  }

  /**
   * Give a class properties that stand for attributes.
   * @param {{prototype: ClientElement}} kind
   * @param {Record<string, StringConstructor | NumberConstructor | BooleanConstructor>} types
   */
  static addAttributes(kind, types) {
    for (const [name, type] of Object.entries(types)) {
      const attribute = name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      Object.defineProperty(kind.prototype, name, {
        /** @this {ClientElement} */
        get() {
          const text = this.getAttribute(attribute);
          return type === Boolean ? text !== null : text ? type(text) : undefined;
        },
        /** @this {ClientElement} */
        set(value) {
          if (type === Boolean) this.toggleAttribute(attribute, value === "" || Boolean(value));
          else if (value === null || value === undefined) this.removeAttribute(attribute);
          else this.setAttribute(attribute, value);
        },
      });
    }
  }

  constructor() {
    super();
    this.#takeScheme = adoptStyles(this.attachShadow({ mode: "open" }), this.#kind.styles);
    // These lines only give types to the accessors at the end of this file.
    /**
     * The listener that serves `/me/`.
     * @attr address
     * @type {string | undefined}
     */
    this.address;
    /**
     * The user. The default is the JWT's `sub`.
     * @attr uid
     * @type {string | undefined}
     */
    this.uid;
    /**
     * 0 app, 1 web (default), 2 PC.
     * @attr device-flag
     * @type {number | undefined}
     */
    this.deviceFlag;
    /**
     * A function that returns a JWT or a registered token, in place of `token-url`.
     * @type {TokenFunction | undefined}
     */
    this.token;
    /**
     * Your address that answers a GET with the user's token as plain text. The request has the
     * cookies of the page's origin.
     * @attr token-url
     * @type {string | undefined}
     */
    this.tokenUrl;
    /**
     * Further options of the client, such as `offline`.
     * @type {Partial<Options> | undefined}
     */
    this.options;
    /**
     * Overrides the page's `color-scheme`. "auto" follows the user's system.
     * @attr theme
     * @type {"light" | "dark" | "auto" | undefined}
     */
    this.theme;
    /**
     * Replaces built-in texts by their keys. The key `type100` describes a payload of type 100 in
     * the list and in quotes, and so on.
     * @type {Texts | undefined}
     */
    this.texts;
    /**
     * The page's title begins with the number of unread messages, as in "(3) Shop".
     * @attr title-count
     * @type {boolean | undefined}
     */
    this.titleCount;
    /**
     * A hidden tab plays two short notes when the number of unread messages rises. Browsers allow
     * this after the first click or key. A phone disconnects a hidden tab, so use push
     * notifications there.
     * @attr sound
     * @type {boolean | undefined}
     */
    this.sound;
  }

  get #kind() {
    return /** @type {typeof ClientElement} */ (this.constructor);
  }

  /**
   * The client in use, or null. Set it to share your own client, in place of all attributes for the
   * login. Give that client the option `threads`.
   * @returns {Chat | null}
   */
  get chat() {
    this.#update();
    return this.#use?.holder.chat ?? null;
  }

  /** @param {Chat | null | undefined} chat */
  set chat(chat) {
    this.#values.chat = chat ?? undefined;
    this.#updateSoon();
  }

  /**
   * The view of the present settings, or null.
   * @protected
   */
  get view() {
    this.#update();
    return this.#view;
  }

  /**
   * Null, or a promise for the end of the wait for a language.
   * @protected
   */
  get languageWait() {
    this.#update();
    return this.#language.wait;
  }

  connectedCallback() {
    // A property that the page has set before the definition hides the setter of the class.
    for (const name of Object.keys(this).filter((one) => one in Object.getPrototypeOf(this))) {
      const value = Reflect.get(this, name);
      Reflect.deleteProperty(this, name);
      Reflect.set(this, name, value);
    }
    this.#languages.observe(document.documentElement, { attributeFilter: ["lang"] });
    this.#takeScheme();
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

  /**
   * @protected
   * @param {Context} _ui
   * @param {Place | null} [_place] What an earlier view of the same user had open.
   * @returns {View}
   */
  createView(_ui, _place) {
    return { draw() {} };
  }

  /**
   * Show that the element has no client: it lacks a token, or has a problem with its options.
   * @protected
   * @param {Lookup} _texts
   * @param {Problem | null} _problem
   */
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
    const problem = login === this.#login && this.#use?.renew() ? null : this.#changeClient(login);
    clearTimeout(this.#warning);
    const locale = localeOf(this);
    const holder = this.#use?.holder;
    // A framework can pass an equal object at each rendering.
    const built = [
      holder,
      locale,
      translationOf(locale),
      JSON.stringify(this.texts),
      watches(this),
    ];
    const isWaiting = this.isConnected && this.#waitsFor(locale);
    const isSame = built.every((one, index) => one === this.#built[index]);
    const hasSameClient = holder === this.#built[0];
    if (this.#view && (isSame || (isWaiting && hasSameClient))) return this.#draw();
    const kept = hasSameClient ? this.#view?.place : null;
    this.#built = built;
    this.#ui?.end();
    this.#ui = this.#view = null;
    if (!this.isConnected) return;
    if (isWaiting) return this.setAttribute("state", "connecting");
    const texts = textsFor(this.#kind.builtInTexts, locale, this.texts);
    if (holder) this.#build(holder, locale, texts, kept);
    else this.#waitForClient(texts, problem);
  }

  /**
   * Load the texts of a locale. Return true while the element should wait for them.
   * @param {string} locale
   */
  #waitsFor(locale) {
    if (locale === this.#language.locale) return this.#language.wait !== null;
    /** @type {{locale: string, wait: Promise<void> | null}} */
    const language = (this.#language = { locale, wait: null });
    const loading = loadLanguage(locale);
    if (!loading) return false;
    language.wait = new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        language.wait = null;
        this.#updateSoon();
        resolve();
      };
      const timer = setTimeout(end, LANGUAGE_MS_MAX);
      loading.then(end);
    });
    return true;
  }

  /**
   * Return the problem if the client refuses the options.
   * @param {Chat | string | null} login
   * @returns {Problem | null}
   */
  #changeClient(login) {
    this.#use?.end();
    this.#use = null;
    this.#login = login;
    try {
      if (login) this.#use = useClient(this, this.#values.chat, () => this.#updateSoon());
      return null;
    } catch (error) {
      return {
        error: /** @type {Error} */ (error),
        code: "wrong_options",
        hint: "Check the attribute address and the property token.",
      };
    }
  }

  /**
   * @param {Lookup} texts
   * @param {Problem | null} problem
   */
  #waitForClient(texts, problem) {
    this.setAttribute("state", problem ? "ended" : "connecting");
    this.showWithoutClient(texts, problem);
    this.#tellUnread(0);
    if (problem) return this.#report(problem);
    const warn = () =>
      console.warn(
        `zmqim: <${this.localName}> waits for its attribute token-url, or its property token or chat.`,
      );
    this.#warning = setTimeout(warn, NO_TOKEN_WARNING_MS);
  }

  /**
   * @param {Holder} holder
   * @param {string} locale
   * @param {Lookup} texts
   * @param {Place | null} [kept]
   */
  #build(holder, locale, texts, kept) {
    const ui = (this.#ui = new Context(this, holder, {
      locale,
      texts,
      redraw: () => this.#draw(),
    }));
    const view = (this.#view = this.createView(ui, kept));
    ui.atEnd(holder.subscribe(ui.redraw));
    watchProblems(ui, (problem) => {
      view.showProblem?.(problem);
      if (problem) this.#report(problem);
    });
    ui.redraw();
  }

  #draw() {
    const [ui, view] = [this.#ui, this.#view];
    if (!ui || !view) return;
    const { state } = ui.chat;
    if (this.getAttribute("state") !== state) this.setAttribute("state", state);
    ui.drawDirection();
    view.draw();
    this.#tellUnread(ui.unread);
    if (this.#uiOnPage === ui || !PAGE_ATTRIBUTES.some((name) => this.hasAttribute(name))) return;
    this.#uiOnPage = ui;
    import("../page/index.js").then(({ followPage }) => followPage(ui, view), console.warn);
  }

  /** @param {number} count */
  #tellUnread(count) {
    if (count === this.#unread) return;
    this.#unread = count;
    emit(this, "unread", { count });
  }

  /** @param {Problem} problem */
  #report(problem) {
    const { error, code, hint } = problem;
    if (!error) return;
    console[code === "lost" ? "warn" : "error"](`zmqim: ${code}: ${error.message}. ${hint}`);
    emit(this, "error", problem);
  }
}

ClientElement.addAttributes(ClientElement, {
  address: String,
  uid: String,
  deviceFlag: Number,
  tokenUrl: String,
  theme: String,
  titleCount: Boolean,
  sound: Boolean,
});
ClientElement.addProperties(ClientElement, ["token", "options", "texts"]);
