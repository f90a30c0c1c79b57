export class Talk {
    /**
     * The shadow root has the `talkLayout`. `inbox` is the view with the list, or null.
     * @param {Context} ui
     * @param {InboxView | null} inbox
     */
    constructor(ui: Context, inbox: InboxView | null);
    /** @type {Conversation | null} */
    open: Conversation | null;
    /** @type {Thread | null} A thread of the open conversation. It shows in place of the messages. */
    thread: Thread | null;
    /** How often the user has opened or left a conversation. A late answer opens nothing after that. */
    choices: number;
    /** @type {Set<string>} The numbers of forwarded messages whose outcome only a toast can show. */
    forwarded: Set<string>;
    get hasInbox(): boolean;
    /** The open conversation for a send, which ends the jump of only this element. */
    get sender(): Conversation | null | undefined;
    /** Load the parts that the first view does not need. */
    loadExtras(): void;
    /**
     * Open a conversation as the user's choice.
     * @param {Conversation} conversation
     * @param {Opening} [options]
     */
    choose(conversation: Conversation, options?: Opening): Promise<void>;
    /**
     * @param {Thread} thread
     * @param {Opening} [options]
     */
    chooseThread({ conversation, sequence }: Thread, options?: Opening): Promise<void>;
    /**
     * Open a conversation, or its thread with the sequence `root`. Resolve when its messages show.
     * @param {Conversation} conversation
     * @param {Opening} [options]
     */
    show(conversation: Conversation, { focus, root }?: Opening): Promise<void>;
    /** Return to the conversation, at the root of the thread. */
    closeThread(): Promise<void> | undefined;
    leave(): void;
    /** @param {string} text */
    insertText(text: string): void;
    takeMove(): void;
    /** Go to the newest message as the user's choice, also past unread ones. */
    toEnd(): void;
    /**
     * Show a message of the open conversation in its place, however old it is. A reply opens its thread.
     * @param {number} sequence
     */
    jump(sequence: number): Promise<void>;
    /**
     * Draw the pane. The message `target` comes into view.
     * @param {Message} [target]
     */
    draw(target?: Message): void;
    #private;
}
/**
 * `root` is the sequence of a thread.
 */
export type Opening = {
    focus?: boolean;
    root?: number;
};
import type { Conversation } from "../../conversation.js";
import type { Thread } from "../../threads/thread.js";
import type { Message } from "../../message.js";
import type { Context } from "../context.js";
import type { InboxView } from "./inbox_view.js";
