/**
 * Register an element, unless this is a server, or another copy of this module has done it.
 * @param {string} name
 * @param {CustomElementConstructor} kind
 */
export function define(name: string, kind: CustomElementConstructor): void;
/** A subclass has `static styles` and `createView`. */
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
    /** @type {string | undefined} */
    address: string | undefined;
    /** @type {string | undefined} */
    uid: string | undefined;
    /** @type {number | undefined} */
    deviceFlag: number | undefined;
    /** @type {TokenFunction | undefined} */
    token: TokenFunction | undefined;
    /** @type {string | undefined} The address that answers with the user's token. */
    tokenUrl: string | undefined;
    /** @type {Partial<Options> | undefined} Further options of the client, such as `offline`. */
    options: Partial<Options> | undefined;
    /** @type {"light" | "dark" | "auto" | undefined} */
    theme: "light" | "dark" | "auto" | undefined;
    /** @type {Texts | undefined} */
    texts: Texts | undefined;
    /** @type {boolean | undefined} The page's title begins with the number of unread messages. */
    titleCount: boolean | undefined;
    /** @type {boolean | undefined} A hidden tab plays a sound for a new message. */
    sound: boolean | undefined;
    /** @param {Chat | null | undefined} chat */
    set chat(chat: Chat | null | undefined);
    /**
     * The client in use, or null. Set it to share a client of your own.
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
