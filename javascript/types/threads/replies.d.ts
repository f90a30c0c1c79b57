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
    /** @type {Range | null} An old part of the thread, after a jump. */
    excerpt: Range | null;
    /** No reply is missing from `newest.first` up to this sequence. */
    completeTo: number;
    /** @type {Thread} */
    thread: Thread;
    get isLoaded(): boolean;
    get root(): import("../message.js").Message | undefined;
    /** The stored replies in the shown range, oldest first. */
    get stored(): import("../message.js").Message[];
    /** @param {Message} reply A reply that was pushed or acknowledged. */
    take(reply: Message): void;
    /** Note that replies may be missing. An open thread reads them at once. */
    markOld(): void;
    restart(): void;
    /** Stop showing the messages from before a restart. */
    release(): void;
    showNewest(): void;
    catchUp(): Promise<void>;
    /** @param {"older" | "newer"} end Add one page. Calls during the read share that page. */
    extend(end: "older" | "newer"): Promise<void>;
    /** @param {number} sequence */
    jumpTo(sequence: number): Promise<void>;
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
import { Thread } from "./thread.js";
