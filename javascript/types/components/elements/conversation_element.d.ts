/** @import { Context } from "../context.js" */
export class ConversationElement extends TalkElement {
    /** @type {string | undefined} The id of a group, or the uid of the other person. */
    channel: string | undefined;
    /** @type {number | undefined} 1 for a person, 2 (default) for a group. */
    type: number | undefined;
    /** @type {boolean | undefined} Watch `channel` as a live room. */
    watch: boolean | undefined;
    /**
     * @protected
     * @param {Context} ui
     * @returns {import("./client_element.js").View}
     */
    protected createView(ui: Context): import("./client_element.js").View;
}
import { TalkElement } from "./talk_element.js";
import type { Context } from "../context.js";
