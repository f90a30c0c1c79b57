/** @typedef {import("../conversation.js").Conversation} Conversation */
/** @typedef {import("../message.js").Message} Message */
export class Thread {
    /**
     * Apps get their threads from a conversation.
     * @param {import("../session.js").Session} session
     * @param {import("./threaded_room.js").ThreadedRoom} room
     * @param {import("./replies.js").Replies} replies
     * @param {number} sequence
     */
    constructor(session: import("../session.js").Session, room: import("./threaded_room.js").ThreadedRoom, replies: import("./replies.js").Replies, sequence: number);
    /** @readonly @type {Conversation} */
    readonly conversation: Conversation;
    /** @readonly @type {number} The sequence of the root. */
    readonly sequence: number;
    /** @returns {Message | null} Null until the root is read, and if the user cannot see it. */
    get root(): Message | null;
    get isFollowed(): boolean;
    /** True if the user follows the thread, and has not read a reply. */
    get isUnread(): boolean;
    /** @returns {number} The unread replies begin at this sequence. 0 if all are read. */
    get firstUnread(): number;
    /** True if an unread reply mentions the user. */
    get isMentioned(): boolean;
    /** Follow the thread, or leave it. */
    follow(on?: boolean): Promise<void>;
    /** Read the newest replies, and keep them up to date. This also opens the conversation. */
    open(): Promise<void>;
    /** The conversation stays open. */
    close(): void;
    /** False while replies may be missing. */
    get isLoaded(): boolean;
    /** @returns {Message[]} The replies to show, oldest first. Unsent replies stand last. */
    get messages(): Message[];
    get hasOlder(): boolean;
    /** True after a jump, while `messages` is an old part of the thread. */
    get hasNewer(): boolean;
    loadOlder(): Promise<void>;
    loadNewer(): Promise<void>;
    /** @param {number} sequence Afterwards an open thread has this reply and those around it. */
    jumpTo(sequence: number): Promise<void>;
    /** Return a further object for this thread, which jumps by itself. */
    fork(): Thread;
    showNewest(): void;
    /**
     * Mark the replies as read. This does nothing if all are marked, so each drawing can call it.
     * @param {Message} [upTo] The replies after this one stay unread.
     */
    markRead(upTo?: Message): void;
    /**
     * Put a reply into the outbox, and return it.
     * @param {string | import("../message.js").Payload} content
     * @param {Parameters<Conversation["send"]>[1]} [options]
     */
    send(content: string | import("../message.js").Payload, options?: Parameters<Conversation["send"]>[1]): import("../message.js").Message & Partial<import("../message.js").Message>;
    /**
     * Upload a file, and then send it as a reply.
     * @param {import("../network/transfer.js").Source} file
     * @param {Parameters<Conversation["sendFile"]>[1]} [options]
     */
    sendFile(file: import("../network/transfer.js").Source, options?: Parameters<Conversation["sendFile"]>[1]): import("../message.js").Message & Partial<import("../message.js").Message>;
    #private;
}
export type Conversation = import("../conversation.js").Conversation;
export type Message = import("../message.js").Message;
