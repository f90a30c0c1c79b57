/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("./thread.js").Thread} Thread */
export class ThreadList {
    /**
     * Apps get this from a conversation.
     * @param {import("../session.js").Session} session
     * @param {import("./threaded_room.js").ThreadedRoom} room
     */
    constructor(session: import("../session.js").Session, room: import("./threaded_room.js").ThreadedRoom);
    /**
     * @param {import("../message.js").Message | number} message A root, its sequence, or a reply.
     * @returns {Thread}
     */
    of(message: import("../message.js").Message | number): Thread;
    /** The threads that the user follows, in the order of their roots. */
    get followed(): import("./thread.js").Thread[];
    get unread(): import("./thread.js").Thread[];
    /** The threads in which an own reply waits or has failed. */
    get unsent(): import("./thread.js").Thread[];
    /** @returns {number} The number of unread threads that may disturb the user, as `notify` says. */
    get badge(): number;
    /** Read the followed threads that have replies, with their roots. The newest reply is first. */
    list(): Promise<import("./thread.js").Thread[]>;
    /** @param {number} sequence Return the thread in which this message is a reply, or null. */
    locate(sequence: number): Promise<import("./thread.js").Thread | null>;
    /** Mark all threads as read. */
    markRead(): void;
    #private;
}
export type Json = import("../message.js").Json;
export type Thread = import("./thread.js").Thread;
