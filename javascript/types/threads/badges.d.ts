export class Badges {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("../state/room.js").Room} room
     */
    constructor(session: import("../session.js").Session, room: import("../state/room.js").Room);
    /** @returns {number[]} The roots, ascending. */
    get followed(): number[];
    /** The field `threads` of a row that the server would send now. */
    get row(): {
        followed: number[];
        unread: number[];
        mentioned: number[];
        read_seq: {
            [k: string]: number;
        };
        expires_at: any;
    };
    /** @param {number} root Return the sequence up to which no reply of this thread is unread. */
    readTo(root: number): number;
    /**
     * @param {"unread" | "mentioned"} badge
     * @param {number} root
     * @param {number} seenTo A read mark that the server may still lack.
     * @returns {boolean}
     */
    has(badge: "unread" | "mentioned", root: number, seenTo?: number): boolean;
    /** @param {import("../message.js").Message} reply */
    takeReply(reply: import("../message.js").Message): void;
    /** @param {Json} event A `thread.updated`. */
    takeEvent({ kind, thread_seq: root, read_seq: read, finished }: Json): void;
    /** Drop the news that the room's new row has. */
    takeRow(): void;
    #private;
}
export type Json = import("../message.js").Json;
/**
 * What the socket has told about one thread. Each number is a sequence.
 */
export type News = {
    /**
     * The last reply of somebody else.
     */
    other: number;
    /**
     * The last reply that mentions the user.
     */
    mention: number;
    /**
     * The last reply that makes the user a follower.
     */
    joined: number;
    /**
     * The first such reply.
     */
    firstJoined: number;
    read: number;
    /**
     * No sequence, but the time at which the thread expires, or 0.
     */
    expiresAt: number;
    /**
     * True if `read` has covered all replies since the last row.
     */
    isFinished: boolean;
};
