export class Conversation {
    /**
     * Apps get their conversations from a Chat.
     * @param {import("./session.js").Session} session
     * @param {import("./state/room.js").Room} room
     */
    constructor(session: import("./session.js").Session, room: import("./state/room.js").Room);
    /** @readonly @type {number} */
    readonly type: number;
    /** @readonly @type {string} The id of the group, or the uid of the other person. */
    readonly id: string;
    /** @returns {string} The name, or else the id. */
    get title(): string;
    /** @returns {string} */
    get avatar(): string;
    /** @returns {Record<string, unknown>} */
    get extra(): Record<string, unknown>;
    /** @returns {Message | null} */
    get last(): Message | null;
    /** @returns {number} The time of the last message or of the join, or 0. */
    get time(): number;
    get unread(): number;
    /** @returns {number} The unread messages begin at this sequence. 0 if all are read. */
    get firstUnread(): number;
    /** @param {Message} message A message that has just arrived. */
    isUnread(message: Message): boolean;
    /** True if an unread message mentions the user. */
    get isMentioned(): boolean;
    /** @returns {Notify} */
    get notify(): Notify;
    /** True if `notify` says that the unread messages should not disturb the user. */
    get isQuiet(): boolean;
    get isPinned(): boolean;
    /** True if the other person is connected. */
    get isOnline(): boolean;
    /** @returns {number} The time at which the other person was last online, or 0. */
    get lastSeen(): number;
    /** @returns {string[]} The other users who are connected. A group must be open. */
    get onlineUids(): string[];
    /** The uids of those who type now. */
    get typers(): string[];
    /** @param {{notify?: Notify, pinned?: boolean}} settings They apply to all devices of the user. */
    configure(settings: {
        notify?: Notify;
        pinned?: boolean;
    }): Promise<void>;
    /** Hide the conversation and its messages on all devices. The next message lists it again. */
    delete(): Promise<void>;
    /** Read the newest messages and the members, and keep them up to date until `close`. */
    open(): Promise<void>;
    close(): void;
    /** False while messages may be missing. */
    get isLoaded(): boolean;
    /** The messages to show, oldest first. */
    get messages(): import("./message.js").Message[];
    /** The followed and the unread threads. Undefined without the option `threads`. */
    get threads(): import("./threads/thread_list.js").ThreadList | undefined;
    /** @param {Message | number} message A root, its sequence, or a reply. */
    thread(message: Message | number): import("./threads/thread.js").Thread;
    get pins(): import("./message.js").Message[];
    /** Somebody else has read the user's messages up to this sequence. */
    get readSequence(): number;
    /** @param {number} sequence For example the `replyTo` of a shown message. */
    find(sequence: number): import("./message.js").Message | undefined;
    get hasOlder(): boolean;
    /** True after a jump, while `messages` is an old part of the history. */
    get hasNewer(): boolean;
    loadOlder(): Promise<void>;
    loadNewer(): Promise<void>;
    /** @param {number} sequence Afterwards `messages` has this message and those around it. */
    jumpTo(sequence: number): Promise<void>;
    /** Return a further object for this conversation, which jumps by itself. */
    fork(): Conversation;
    showNewest(): void;
    /**
     * Mark the messages as read. This does nothing if all are marked, so each drawing can call it.
     * @param {Message} [last] The messages after this one stay unread.
     */
    markRead(last?: Message): void;
    /**
     * Return how many members have read a message, and the first of them.
     * @param {Message} message
     * @returns {Promise<{count: number, uids: string[]}>}
     */
    readers(message: Message, limit?: number): Promise<{
        count: number;
        uids: string[];
    }>;
    /**
     * Return a page of the users who have reacted. `next` is the next page's `cursor`, or "".
     * @param {Message} message
     * @returns {Promise<{users: {uid: string, emojis: string[]}[], next: string}>}
     */
    reactors(message: Message, cursor?: string): Promise<{
        users: {
            uid: string;
            emojis: string[];
        }[];
        next: string;
    }>;
    /**
     * Put a message into the outbox, and return it. Its `state` later becomes "sent" or "failed".
     * @param {string | Payload} content
     * @param {{replyTo?: Message, mention?: string[] | "all", number?: string}} [options]
     */
    send(content: string | Payload, { replyTo, mention, number }?: {
        replyTo?: Message;
        mention?: string[] | "all";
        number?: string;
    }): import("./message.js").Message & Partial<import("./message.js").Message>;
    /**
     * Upload a file, and then send it. Return the message at once: it has the `progress`.
     * @param {Source} file
     * @param {{name?: string, replyTo?: Message, fields?: Payload}} [options] `fields` go into the payload.
     */
    sendFile(file: Source, { name, replyTo, fields }?: {
        name?: string;
        replyTo?: Message;
        fields?: Payload;
    }): import("./message.js").Message & Partial<import("./message.js").Message>;
    /**
     * Press a button of a message. Return the answer, which has the button's text and value.
     * @param {Message} message
     * @param {import("./message.js").Button} button One of `message.buttons`.
     */
    press(message: Message, { text, value }: import("./message.js").Button): import("./message.js").Message & Partial<import("./message.js").Message>;
    /** @param {Message} original A message of any conversation. The server copies its files. */
    forward(original: Message): import("./message.js").Message & Partial<import("./message.js").Message>;
    /** @param {Message} message A failed message. */
    retry(message: Message): void;
    /** @param {Message} message A failed message, or one whose upload is to end. */
    discard(message: Message): void;
    /** Tell the others that the user types. Call this at each key. */
    typing(): void;
    /**
     * Send a command to the devices that are connected now. It is neither stored nor retried.
     * @param {string} cmd
     * @param {Payload} [param]
     */
    command(cmd: string, param?: Payload): Promise<void>;
    /**
     * @param {Message} message
     * @param {string | Payload} content A new text, or a whole new payload.
     * @param {{mention?: string[] | "all", removedFileIds?: string[]}} [options] `mention` replaces
     *   the payload's mentions. `removedFileIds` names the files that leave an encrypted payload.
     */
    edit(message: Message, content: string | Payload, { mention, removedFileIds }?: {
        mention?: string[] | "all";
        removedFileIds?: string[];
    }): Promise<void>;
    /** @param {Message} message */
    recall(message: Message): Promise<void>;
    /**
     * @param {Message} message
     * @param {string} emoji
     */
    react(message: Message, emoji: string, on?: boolean): Promise<void>;
    /** @param {Message} message */
    pin(message: Message, on?: boolean): Promise<void>;
    /**
     * Stop a streamed answer. Its text so far stays.
     * @param {Message} message
     */
    stop(message: Message): Promise<void>;
    /**
     * Report a `message`, or the member `uid`. Without both, report the other person or the group.
     * @param {import("./community/shapes.js").Reason} reason
     * @param {{message?: Message, uid?: string, comment?: string}} [details]
     * @returns {Promise<string>} The id of the report.
     */
    report(reason: import("./community/shapes.js").Reason, { message, uid, comment }?: {
        message?: Message;
        uid?: string;
        comment?: string;
    }): Promise<string>;
    /** Links, requests, rules, mutes and reports. Only owners and admins may use them. */
    get admin(): import("./community/admin.js").Admin;
    /** Read who may do what in the group, and until when the user is muted. */
    rules(): Promise<{
        rights: import("./community/shapes.js").Rights;
        hideHistory: boolean;
        slowSeconds: number;
        mutedUntil: number;
        muted: {
            uid: string;
            until: number;
        }[];
        requestCount: number;
    }>;
    /** @returns {Role} */
    get role(): Role;
    /** @returns {number} 0 for a person, and for a channel without an owner. */
    get memberCount(): number;
    get members(): import("./state/members.js").Member[];
    get hasMoreMembers(): boolean;
    get isDisbanded(): boolean;
    /** True if the group has left the user's list, for example after a removal. */
    get isGone(): boolean;
    loadMoreMembers(): Promise<void>;
    /**
     * Find members by the start of a word in their name, or of their uid, also beyond `members`.
     * @param {string} text
     * @param {{limit?: number, signal?: AbortSignal}} [options] `limit` is at most 100.
     */
    findMembers(text: string, { limit, signal }?: {
        limit?: number;
        signal?: AbortSignal;
    }): Promise<import("./state/members.js").Member[]>;
    /** @param {string[]} uids */
    add(uids: string[]): Promise<void>;
    /**
     * @param {string[]} uids
     * @param {{forGood?: boolean, recall?: boolean}} [options] `recall` deletes their messages.
     */
    remove(uids: string[], { forGood, recall }?: {
        forGood?: boolean;
        recall?: boolean;
    }): Promise<void>;
    /**
     * @param {string[]} uids
     * @param {Role} role
     */
    setRole(uids: string[], role: Role): Promise<void>;
    /** @param {Details} details */
    update(details: Details): Promise<void>;
    /** @param {Source} file A picture. */
    setAvatar(file: Source): Promise<void>;
    leave(): Promise<void>;
    disband(): Promise<void>;
    #private;
}
export type Message = import("./message.js").Message;
export type Payload = import("./message.js").Payload;
export type Source = import("./network/transfer.js").Source;
export type Role = import("./state/members.js").Role;
export type Notify = "all" | "mentions" | "none";
export type Details = {
    name?: string;
    avatar?: string;
    extra?: Record<string, unknown>;
};
