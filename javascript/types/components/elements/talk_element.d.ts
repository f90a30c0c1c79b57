/** @import { Conversation } from "../../conversation.js" */
/** @import { Message } from "../../message.js" */
/** @import { Lookup } from "../texts/lookup.js" */
/** @import { Problem } from "./problems.js" */
/** @import { MessageMenu, People, Renderer } from "./types.js" */
export class TalkElement extends ClientElement {
    /** @type {Record<number, Renderer> | undefined} By the `type` of a payload. */
    renderers: Record<number, Renderer> | undefined;
    /** @type {((text: string, message: Message) => Node) | undefined} Draws Markdown. */
    markdown: ((text: string, message: Message) => Node) | undefined;
    /** @type {((message: Message) => boolean | undefined) | undefined} By default only streamed answers. */
    usesMarkdown: ((message: Message) => boolean | undefined) | undefined;
    /** @type {People | undefined} */
    people: People | undefined;
    /** @type {MessageMenu | undefined} */
    messageMenu: MessageMenu | undefined;
    /** @type {boolean | undefined} The browser's Back button leaves a conversation, a thread or a picture. */
    backButton: boolean | undefined;
    /**
     * The open conversation, or null.
     * @returns {Conversation | null}
     */
    get conversation(): Conversation | null;
    /**
     * Write a text into the message field, at the caret.
     * @param {string} text
     */
    insertText(text: string): void;
}
import { ClientElement } from "./client_element.js";
import type { Renderer } from "./types.js";
import type { Message } from "../../message.js";
import type { People } from "./types.js";
import type { MessageMenu } from "./types.js";
import type { Conversation } from "../../conversation.js";
