/** @import { Conversation } from "../../conversation.js" */
/** @import { Context } from "../context.js" */
/** @typedef {HTMLButtonElement & {conversation: Conversation}} RowButton */
export class ConversationList {
    /**
     * `choose` is called with the conversation that the user clicks, and `offer` with the row whose
     * menu the user wants.
     * @param {Context} ui
     * @param {HTMLElement} list
     * @param {(conversation: Conversation) => unknown} choose
     * @param {(row: RowButton) => unknown} offer
     */
    constructor(ui: Context, list: HTMLElement, choose: (conversation: Conversation) => unknown, offer: (row: RowButton) => unknown);
    /**
     * @param {Conversation[]} conversations
     * @param {Conversation | null} open
     */
    draw(conversations: Conversation[], open: Conversation | null): void;
    /** @param {Conversation | null} conversation */
    focus(conversation: Conversation | null): void;
    #private;
}
export type RowButton = HTMLButtonElement & {
    conversation: Conversation;
};
import type { Conversation } from "../../conversation.js";
import type { Context } from "../context.js";
