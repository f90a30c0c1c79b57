/**
 * Register an element, unless this is a server, or another copy of this module has done it.
 * @param {string} name
 * @param {CustomElementConstructor} kind
 */
export function define(name: string, kind: CustomElementConstructor): void;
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
export class ClientElement extends HTMLElement {
    static observedAttributes: string[];
    /** @type {Record<string, string[]>} */
    static builtInTexts: Record<string, string[]>;
    /** @type {string[]} */
    static styles: string[];
    /**
     * Give a class properties whose change updates the element.
     * @param {{prototype: ClientElement}} kind
     * @param {string[]} names
     */
    static addProperties(kind: {
        prototype: ClientElement;
    }, names: string[]): void;
    /**
     * Give a class properties that stand for attributes.
     * @param {{prototype: ClientElement}} kind
     * @param {Record<string, StringConstructor | NumberConstructor | BooleanConstructor>} types
     */
    static addAttributes(kind: {
        prototype: ClientElement;
    }, types: Record<string, StringConstructor | NumberConstructor | BooleanConstructor>): void;
    /**
     * The listener that serves `/me/`.
     * @attr address
     * @type {string | undefined}
     */
    address: string | undefined;
    /**
     * The user. The default is the JWT's `sub`.
     * @attr uid
     * @type {string | undefined}
     */
    uid: string | undefined;
    /**
     * 0 app, 1 web (default), 2 PC.
     * @attr device-flag
     * @type {number | undefined}
     */
    deviceFlag: number | undefined;
    /**
     * A function that returns a JWT or a registered token, in place of `token-url`.
     * @type {TokenFunction | undefined}
     */
    token: TokenFunction | undefined;
    /**
     * Your address that answers a GET with the user's token as plain text. The request has the
     * cookies of the page's origin.
     * @attr token-url
     * @type {string | undefined}
     */
    tokenUrl: string | undefined;
    /**
     * Further options of the client, such as `offline`.
     * @type {Partial<Options> | undefined}
     */
    options: Partial<Options> | undefined;
    /**
     * Overrides the page's `color-scheme`. "auto" follows the user's system.
     * @attr theme
     * @type {"light" | "dark" | "auto" | undefined}
     */
    theme: "light" | "dark" | "auto" | undefined;
    /**
     * Replaces built-in texts by their keys. The key `type100` describes a payload of type 100 in
     * the list and in quotes, and so on.
     * @type {Texts | undefined}
     */
    texts: Texts | undefined;
    /**
     * The page's title begins with the number of unread messages, as in "(3) Shop".
     * @attr title-count
     * @type {boolean | undefined}
     */
    titleCount: boolean | undefined;
    /**
     * A hidden tab plays two short notes when the number of unread messages rises. Browsers allow
     * this after the first click or key. A phone disconnects a hidden tab, so use push
     * notifications there.
     * @attr sound
     * @type {boolean | undefined}
     */
    sound: boolean | undefined;
    /** @param {Chat | null | undefined} chat */
    set chat(chat: Chat | null | undefined);
    /**
     * The client in use, or null. Set it to share your own client, in place of all attributes for the
     * login. Give that client the option `threads`.
     * @returns {Chat | null}
     */
    get chat(): Chat | null;
    /**
     * The view of the present settings, or null.
     * @protected
     */
    protected get view(): View | null;
    /**
     * Null, or a promise for the end of the wait for a language.
     * @protected
     */
    protected get languageWait(): Promise<void> | null;
    connectedCallback(): void;
    disconnectedCallback(): void;
    attributeChangedCallback(): void;
    /**
     * @protected
     * @param {Context} _ui
     * @param {Place | null} [_place] What an earlier view of the same user had open.
     * @returns {View}
     */
    protected createView(_ui: Context, _place?: Place | null): View;
    /**
     * Show that the element has no client: it lacks a token, or has a problem with its options.
     * @protected
     * @param {Lookup} _texts
     * @param {Problem | null} _problem
     */
    protected showWithoutClient(_texts: Lookup, _problem: Problem | null): void;
    #private;
}
export type View = {
    draw: () => void;
    showProblem?: ((problem: Problem | null) => void) | undefined;
    takeMove?: (() => void) | undefined;
    /**
     * The next view of the same user gets it.
     */
    place?: Place | null | undefined;
    talk?: Talk | undefined;
    isNarrow?: boolean | undefined;
};
import type { TokenFunction } from "./tokens.js";
import type { Options } from "../../chat.js";
import type { Texts } from "./types.js";
import type { Chat } from "../../chat.js";
import { Context } from "../context.js";
import type { Place } from "../views/inbox_view.js";
import type { Lookup } from "../texts/lookup.js";
import type { Problem } from "./problems.js";
import type { Talk } from "../views/talk.js";
