export class Context {
    /**
     * `holder` has the client. `redraw()` draws the whole element.
     * @param {Host} host
     * @param {Holder} holder
     * @param {{locale: string, texts: Lookup, redraw: () => void}} settings
     */
    constructor(host: Host, holder: Holder, { locale, texts, redraw }: {
        locale: string;
        texts: Lookup;
        redraw: () => void;
    });
    /**
     * The shown conversation or thread. It is a fork if another element showed it first.
     * @type {import("../conversation.js").Conversation | import("../threads/thread.js").Thread | undefined}
     */
    place: import("../conversation.js").Conversation | import("../threads/thread.js").Thread | undefined;
    /** @type {Map<string, string>} The names from `findPeople`, for people whose profile has none. */
    foundNames: Map<string, string>;
    host: Host;
    root: ShadowRoot;
    chat: Chat;
    locale: string;
    redraw: () => true | void;
    /** Aborts when the element leaves the page, or gets another user or language. */
    signal: AbortSignal;
    /** True once the client knows the user, the features and the conversations. */
    get isReady(): boolean;
    /** True from a logout until the next login. The element then shows nothing of the user. */
    get isLoggedOut(): boolean;
    get unread(): number;
    /**
     * True if `[me] features` of the server has this feature.
     * @param {string} feature
     */
    allows: (feature: string) => boolean;
    /**
     * @param {string} name
     * @param {Values} [values]
     */
    say: (name: string, values?: Values) => string;
    /** @param {string} name */
    hasText: (name: string) => boolean;
    /** @param {string[]} names */
    listed: (names: string[]) => string;
    /**
     * `options` is a constant with options of Intl.DateTimeFormat. A new format is slow to make.
     * @param {Intl.DateTimeFormatOptions} options
     * @param {number | Date} time
     * @returns {string}
     */
    formatTime(options: Intl.DateTimeFormatOptions, time: number | Date): string;
    /**
     * @param {string} uid
     * @returns {string}
     */
    personName: (uid: string) => string;
    /**
     * Return the short form of a uid, by which a mention or a search finds the person.
     * @param {string} uid
     */
    handleOf: (uid: string) => string;
    /**
     * Fill the shadow root.
     * @param {...Node} parts
     */
    mount(...parts: Node[]): void;
    /** Arabic texts run from right to left in any page, unless the element has its own `dir`. */
    drawDirection(): void;
    part: <Kind extends HTMLElement = HTMLElement>(id: string) => Kind;
    /** @param {HTMLDialogElement} dialog */
    showDialog(dialog: HTMLDialogElement): void;
    closeDialogs(): void;
    /**
     * Show a sentence for a few seconds. `kind` "bad" is for errors.
     * @param {string} text
     */
    toast: (text: string, kind?: string) => void;
    /**
     * Tell the app. Return false if it has cancelled the event.
     * @param {string} name
     * @param {object} detail
     */
    emit(name: string, detail: object, cancelable?: boolean): boolean;
    /**
     * Return the sentence for an action that has failed.
     * @param {any} error
     * @returns {string}
     */
    errorText(error: any): string;
    /**
     * Show an error to the user, and pass it to the app.
     * @param {any} error
     */
    tell: (error: any) => void;
    /**
     * Return a listener that runs `work`. Its error reaches the user, and not the page's `onerror`.
     * @type {<Given extends unknown[]>(work: (...given: Given) => unknown) => (...given: Given) => Promise<void>}
     */
    guarded: <Given extends unknown[]>(work: (...given: Given) => unknown) => (...given: Given) => Promise<void>;
    /**
     * Listen to the client. Return a function that ends this earlier.
     * @template {keyof Events} Name
     * @param {Name} name
     * @param {(value: Events[Name]) => unknown} listener
     */
    on<Name extends keyof Events>(name: Name, listener: (value: Events[Name]) => unknown): () => void;
    /**
     * Listen to a target that outlives the views, such as the window.
     * @param {EventTarget} target
     * @param {string} name
     * @param {(event: any) => unknown} listener
     */
    listen(target: EventTarget, name: string, listener: (event: any) => unknown): void;
    /**
     * Call `work` after `ms`. Return a function that cancels the call.
     * @param {() => unknown} work
     * @param {number} ms
     */
    later(work: () => unknown, ms: number): () => void;
    /** @param {() => unknown} work */
    atEnd(work: () => unknown): void;
    end(): void;
    #private;
}
export function emit(host: HTMLElement, name: string, detail: object, cancelable?: boolean): boolean;
export type OwnParts = Omit<ChatElement & ConversationElement, keyof ClientElement>;
/**
 * Any of the elements.
 */
export type Host = ClientElement & Partial<OwnParts>;
import type { Chat } from "../chat.js";
import type { Values } from "./texts/lookup.js";
import type { Events } from "../chat.js";
import type { Holder } from "../react/holder.js";
import type { Lookup } from "./texts/lookup.js";
import type { ChatElement } from "./elements/chat_element.js";
import type { ConversationElement } from "./elements/conversation_element.js";
import type { ClientElement } from "./elements/client_element.js";
