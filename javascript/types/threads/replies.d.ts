export class Replies {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./threaded_room.js").ThreadedRoom} room
     * @param {number} root
     */
    constructor(session: import("../session.js").Session, room: import("./threaded_room.js").ThreadedRoom, root: number);
    isOpen: boolean;
    /** @type {Range} */
    newest: Range;
    /** No reply is missing from `newest.first` up to this sequence. */
    completeTo: number;
    /** @type {Thread} */
    thread: Thread;
    get isLoaded(): boolean;
    get root(): import("../message.js").Message | undefined;
    /** Return the stored replies in a range, oldest first. */
    stored({ first, last }?: Range): import("../message.js").Message[];
    /** @param {Message} reply A reply that was pushed or acknowledged. */
    take(reply: Message): void;
    /** Note that replies may be missing. An open thread reads them at once. */
    markOld(): void;
    restart(): void;
    /** Stop showing the messages from before a restart. */
    release(): void;
    /** @param {View} view */
    showNewest(view: View): void;
    catchUp(): Promise<void>;
    /**
     * Add one page. Calls during the read share that page.
     * @param {View} view
     * @param {"older" | "newer"} end
     */
    extend(view: View, end: "older" | "newer"): Promise<void>;
    /**
     * @param {View} view
     * @param {number} sequence
     */
    jumpTo(view: View, sequence: number): Promise<void>;
    #private;
}
export type Message = import("../message.js").Message;
/**
 * `first` is 0 if no older reply exists.
 */
export type Range = {
    first: number;
    last: number;
};
/**
 * The place of one `Thread` object.
 */
export type View = {
    /**
     * An old part of the thread, after a jump.
     */
    excerpt?: Range | undefined;
    jumps: number;
};
import { Thread } from "./thread.js";
