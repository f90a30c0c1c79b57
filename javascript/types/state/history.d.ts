export class History {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./room.js").Room} room
     */
    constructor(session: import("../session.js").Session, room: import("./room.js").Room);
    /** True if the timeline reaches up to the newest message. */
    isLoaded: boolean;
    /** The end of the newest page. Later messages may have gaps unless `isLoaded`. */
    pageEnd: number;
    /** The highest sequence that somebody else has read. */
    readSequence: number;
    /** The place in the feed of changes. */
    cursor: string;
    /** Note that messages or changes may be missing. */
    markOld(): void;
    /** @param {number} sequence A missing message. A page that is under way can still bring it. */
    miss(sequence: number): void;
    /** Drop all stored messages. */
    forget(): void;
    /** Read the feed to its end. */
    pull(): Promise<void>;
    /** @param {Json} event The next `message_updated`, which carries its change. */
    takeChange(event: Json): void;
    /**
     * Hold the changes back until a read of messages has ended.
     * @template T
     * @param {Promise<T>} read
     */
    whileReading<T>(read: Promise<T>): Promise<T>;
    /** Read all that may be missing. */
    catchUp: () => Promise<void>;
    /** Ask whether somebody has read the user's last message, unless that is known. */
    readTicks(): Promise<void>;
    /** @param {Message[]} shown Read the messages that these messages quote. */
    readQuoted(shown?: Message[]): Promise<void>;
    /** Read the open streams again, because their last events may be lost. */
    readStreams: () => Promise<void>;
    /**
     * Add one page at an end of the shown messages. Calls during the read share that page.
     * @param {View} view
     * @param {"older" | "newer"} end
     */
    extend(view: View, end: "older" | "newer"): Promise<void>;
    /**
     * @param {View} view
     * @param {number} sequence
     */
    jumpTo(view: View, sequence: number): Promise<void>;
    /** @param {View} view End its jump, also one that is still on its way. */
    showNewest(view: View): void;
    #private;
}
export type Json = import("../message.js").Json;
export type Message = import("../message.js").Message;
/**
 * The place of one `Conversation` object in the history.
 */
export type View = {
    excerpt?: import("./timeline.js").Excerpt | undefined;
    /**
     * The sequence of the last jump, or 0 after `showNewest`.
     */
    target: number;
    /**
     * The pages that are under way, by end and restart.
     */
    reads: Record<string, Promise<void>>;
};
