/** @import { Conversation } from "../../conversation.js" */
/** @import { Channel } from "../../message.js" */
/** @import { Context } from "../context.js" */
/** @import { Member } from "../dialogs/details.js" */
/** @import { Act } from "../dialogs/panel.js" */
/** @import { Problem } from "../elements/problems.js" */
/** @import { RowButton } from "../inbox/conversation_list.js" */
/** @typedef {{open: Conversation, root?: number}} Place */
export class InboxView {
    /**
     * `place` is what an earlier view of the same user had open.
     * @param {Context} ui
     * @param {Place | null} [place]
     */
    constructor(ui: Context, place?: Place | null);
    talk: Talk;
    /** @returns {Place | null} */
    get place(): Place | null;
    get isNarrow(): boolean;
    /** @param {Problem | null} problem */
    showProblem(problem: Problem | null): void;
    takeMove(): void;
    /** @param {Conversation | null} conversation */
    focusRow(conversation: Conversation | null): void;
    /** @param {Conversation} group */
    mayAddTo(group: Conversation): boolean;
    /**
     * @param {Conversation} group
     * @param {Act} act
     */
    groupButtons(group: Conversation, act: Act): (false | HTMLButtonElement)[][];
    /**
     * @param {Conversation} group
     * @param {Member} member
     * @param {Act} act
     */
    memberControls(group: Conversation, member: Member, act: Act): {
        role: false | HTMLSelectElement;
        buttons: (false | HTMLButtonElement)[];
    } | null;
    /** @param {Conversation} conversation */
    markUnread(conversation: Conversation): Promise<void>;
    deleteOpen(): Promise<void>;
    /**
     * @param {Channel | null} channel
     * @param {{thread?: number, message?: number, focus?: boolean}} options
     */
    open(channel: Channel | null, { thread, message, focus }: {
        thread?: number;
        message?: number;
        focus?: boolean;
    }): Promise<void>;
    /** @param {string} code */
    join(code: string): Promise<void>;
    draw(): void;
    #private;
}
export type Place = {
    open: Conversation;
    root?: number;
};
import { Talk } from "./talk.js";
import type { Problem } from "../elements/problems.js";
import type { Conversation } from "../../conversation.js";
import type { Act } from "../dialogs/panel.js";
import type { Member } from "../dialogs/details.js";
import type { Channel } from "../../message.js";
import type { Context } from "../context.js";
