export class Room {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("../message.js").Channel} channel
     */
    constructor(session: import("../session.js").Session, channel: import("../message.js").Channel);
    timeline: Timeline;
    unread: Unread;
    /** The time at which an expiry may lower the unread count. */
    recountAt: number;
    /** @type {Json} The last row of the overview. */
    row: Json;
    hasRow: boolean;
    /** How often the client still asks for the first row. */
    attemptsLeft: number;
    /** @type {Message | null} The newest stored message that no block hides. */
    preview: Message | null;
    isOpen: boolean;
    isGone: boolean;
    /** @type {import("../threads/threaded_room.js").ThreadedRoom | undefined} With `threads`. */
    threaded: import("../threads/threaded_room.js").ThreadedRoom | undefined;
    /** @type {Map<string, number>} The timer of each user who types. */
    typing: Map<string, number>;
    channel: import("../message.js").Channel;
    members: Members;
    marks: Marks;
    /** @type {History} */
    history: History;
    /** @type {Changes} */
    changes: Changes;
    /** @type {Conversation} */
    conversation: Conversation;
    get isListed(): boolean;
    /** @param {string | undefined} sender Return true if a block hides this sender here. */
    hides(sender?: string | undefined): boolean;
    /** @param {Message} message Return false if a block or a deletion hides the message. */
    shows({ id, sequence, sender }: Message): boolean;
    /** @param {Message} message */
    isUnread({ sequence }: Message): boolean;
    /** Note that anything may be missing. An open conversation reads it at once. */
    markOld(): void;
    /** Drop all that counts in sequences. After a restore, they can belong to other messages. */
    forget(): void;
    catchUp(): Promise<void>;
    /**
     * Take a message that was pushed or acknowledged. Return the kept object, or null for a repeat
     * and for a hidden message.
     * @param {Message} message
     * @param {boolean} hasRedDot
     */
    take(message: Message, hasRedDot: boolean): import("../message.js").Message | null;
    /**
     * Take a row of the overview. Its counters show which pushes and events were lost.
     * @param {Json} row
     * @param {boolean} isCrossed True if a message arrived while the row was on its way.
     */
    takeRow(row: Json, isCrossed: boolean): void;
    /** Note that the server does not list this conversation. */
    takeAbsence(): void;
    /** @param {number} sequence The user has deleted the conversation up to this message. */
    takeDeletion(sequence: number): void;
    /** Note that changes of messages are missing. */
    pull(): void;
    /** @param {Json} event The next `message_updated`, which carries its change. */
    takeChange(event: Json): void;
    /**
     * @param {string} type
     * @param {Json} event
     */
    takeEvent(type: string, event: Json): void;
    /** @param {string} uid */
    takeTyping(uid: string): void;
    #private;
}
export type Json = import("../message.js").Json;
export type Message = import("../message.js").Message;
import { Timeline } from "./timeline.js";
import { Unread } from "./unread.js";
import { Members } from "./members.js";
import { Marks } from "./marks.js";
import { History } from "./history.js";
import { Changes } from "./changes.js";
import { Conversation } from "../conversation.js";
