/** @import { Context } from "../context.js" */
export class ConversationElement extends TalkElement {
    /** @type {string | undefined} The id of a group, or the uid of the other person. */
    channel: string | undefined;
    /** @type {number | undefined} 1 for a person, 2 (default) for a group. */
    type: number | undefined;
    /**
     * @protected
     * @param {Context} ui
     */
    protected createView(ui: Context): SingleView;
}
import { TalkElement } from "./talk_element.js";
import type { Context } from "../context.js";
import { SingleView } from "../views/single_view.js";
