/**
 * A direct chat, a group or another channel, as the user sees it. Get it from a `Chat`. Each
 * property has the present state. Only an open conversation keeps `messages` and `members`
 * complete.
 *
 * ```js
 * const team = chat.group("team");
 * await team.open();
 * team.send("hello", { mention: ["bob"] });
 * ```
 *
 * The client subscribes to presence when the app first reads `isOnline`, `lastSeen` or
 * `onlineUids`, and then reports a `change`. So read them only for the rows on the screen. The
 * client watches up to 200 conversations, of which 5 can be groups.
 */
export class Conversation {
    /**
     * Apps get their conversations from a Chat.
     * @hideconstructor
     * @param {import("./session.js").Session} session
     * @param {import("./state/room.js").Room} room
     */
    constructor(session: import("./session.js").Session, room: import("./state/room.js").Room);
    /**
     * The channel type, such as `PERSON` or `GROUP`.
     * @readonly
     * @type {number}
     */
    readonly type: number;
    /**
     * The id of the group, or the uid of the other person.
     * @readonly
     * @type {string}
     */
    readonly id: string;
    /**
     * The name of the group or of the other person, or else the id.
     * @returns {string}
     */
    get title(): string;
    /**
     * The avatar of the group or of the other person. Show it with `Chat.avatarAddress`.
     * @returns {string}
     */
    get avatar(): string;
    /**
     * Your app's own data in the profile of the group or of the other person.
     * @returns {Record<string, unknown>}
     */
    get extra(): Record<string, unknown>;
    /**
     * The newest message, or null.
     * @returns {Message | null}
     */
    get last(): Message | null;
    /**
     * The time of the last message or of the join, in milliseconds since 1970, or 0.
     * @returns {number}
     */
    get time(): number;
    /** The number of unread messages. */
    get unread(): number;
    /**
     * The sequence number at which the unread messages begin, or 0 if all are read.
     * @returns {number}
     */
    get firstUnread(): number;
    /**
     * Return true if a message that has just arrived counts as unread.
     * @param {Message} message
     */
    isUnread(message: Message): boolean;
    /** True if an unread message mentions the user. */
    get isMentioned(): boolean;
    /**
     * The messages that notify the user. `Conversation.configure` changes this.
     * @returns {Notify}
     */
    get notify(): Notify;
    /** True if `notify` says that the unread messages should not disturb the user. */
    get isQuiet(): boolean;
    /** True if the user keeps the conversation at the top of the list. */
    get isPinned(): boolean;
    /** True if the other person is connected. */
    get isOnline(): boolean;
    /**
     * The time at which the other person was last online, in milliseconds since 1970, or 0.
     * @returns {number}
     */
    get lastSeen(): number;
    /**
     * The other users who are connected. A group must be open.
     * @returns {string[]}
     */
    get onlineUids(): string[];
    /** The uids of the users who are typing now. */
    get typers(): string[];
    /**
     * Mute or pin the conversation, on all devices of the user.
     * @param {{notify?: Notify, pinned?: boolean}} settings
     */
    configure(settings: {
        notify?: Notify;
        pinned?: boolean;
    }): Promise<void>;
    /**
     * Close the conversation, and hide it with its messages on all devices of the user. The next
     * message lists it again.
     */
    delete(): Promise<void>;
    /** Read the newest messages and the members, and keep them up to date until `close`. */
    open(): Promise<void>;
    /** Stop keeping `messages` and `members` complete. */
    close(): void;
    /** False while messages may be missing. */
    get isLoaded(): boolean;
    /** The messages to show, oldest first. */
    get messages(): import("./message.js").Message[];
    /** The followed and the unread threads. Undefined without the option `threads`. */
    get threads(): import("./threads/thread_list.js").ThreadList | undefined;
    /**
     * Return the thread of a root, of a root's sequence number, or of a reply. This needs the option
     * `threads`.
     * @param {Message | number} message
     */
    thread(message: Message | number): import("./threads/thread.js").Thread;
    /** The pinned messages. */
    get pins(): import("./message.js").Message[];
    /** The read receipt: somebody else has read the user's messages up to this sequence number. */
    get readSequence(): number;
    /**
     * Return a message that the client has, for example by the `replyTo` of a shown message.
     * @param {number} sequence
     */
    find(sequence: number): import("./message.js").Message | undefined;
    /** True if `loadOlder` can add messages. */
    get hasOlder(): boolean;
    /** True after a jump, while `messages` is an old part of the history. */
    get hasNewer(): boolean;
    /** Add a page of older messages to `messages`. */
    loadOlder(): Promise<void>;
    /** After a jump, add a page of newer messages to `messages`. */
    loadNewer(): Promise<void>;
    /**
     * Put the message with this sequence number, and those around it, into `messages`. If the user
     * then sends a message, the conversation returns to its newest messages.
     * @param {number} sequence
     */
    jumpTo(sequence: number): Promise<void>;
    /**
     * Return another object for this conversation, which jumps independently, for a second view. Open
     * and close only the first object.
     */
    fork(): Conversation;
    /** Return to the newest messages after a jump. */
    showNewest(): void;
    /**
     * Mark all messages as read, or those up to `last`. This does nothing if they are already marked,
     * so each render can call it.
     * @param {Message} [last]
     */
    markRead(last?: Message): void;
    /** Show the conversation as unread on all devices of the user, until the next `markRead`. */
    markUnread(): Promise<void>;
    /**
     * Return how many members have read a message, and the first `limit` of them, by default 100.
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
     * Put a message into the outbox, and return it. Its `state` later becomes "sent" or "failed". A
     * string becomes a text message. `replyTo` is a message to quote, and `number` is your own
     * `client_msg_no`.
     * @param {string | Payload} content
     * @param {{replyTo?: Message, mention?: string[] | "all", number?: string}} [options]
     */
    send(content: string | Payload, { replyTo, mention, number }?: {
        replyTo?: Message;
        mention?: string[] | "all";
        number?: string;
    }): import("./message.js").Message & Partial<import("./message.js").Message>;
    /**
     * Upload a file, and then send it. Return the message at once: it has the `progress`. The
     * topology needs `[files]`.
     *
     * `fields` go into the payload. For example, `{content}` adds a caption. A browser measures audio
     * and video, and uploads a video's cover. In Node.js, give such facts in `fields`.
     * @param {Source} file
     * @param {{name?: string, replyTo?: Message, fields?: Payload}} [options]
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
    /**
     * Send a copy of a stored message from any conversation. The server copies its files, so the copy
     * outlives a recall of the original. Its payload has `forwarded: true`.
     * @param {Message} original
     */
    forward(original: Message): import("./message.js").Message & Partial<import("./message.js").Message>;
    /**
     * Send a failed message again.
     * @param {Message} message
     */
    retry(message: Message): void;
    /**
     * Remove a failed message, or cancel the upload of a waiting message.
     * @param {Message} message
     */
    discard(message: Message): void;
    /** Send a typing indicator. Call this at each key: the client sends at most one in 3 s. */
    typing(): void;
    /**
     * Send a command to the devices that are connected now, for example a WebRTC signal. They get the
     * event `command`, with `cmd` and `param` in the message's payload. A command is neither stored
     * nor retried. `[public]` limits commands as it does typing indicators.
     * @param {string} cmd
     * @param {Payload} [param]
     */
    command(cmd: string, param?: Payload): Promise<void>;
    /**
     * Replace the text or the whole payload of a message. A string keeps the mentions, and `mention`
     * replaces them. `removedFileIds` lists the files that the edit removes from an encrypted
     * payload.
     * @param {Message} message
     * @param {string | Payload} content
     * @param {{mention?: string[] | "all", removedFileIds?: string[]}} [options]
     */
    edit(message: Message, content: string | Payload, { mention, removedFileIds }?: {
        mention?: string[] | "all";
        removedFileIds?: string[];
    }): Promise<void>;
    /**
     * Recall a message for all members.
     * @param {Message} message
     */
    recall(message: Message): Promise<void>;
    /**
     * Add the user's reaction to a message, or with `on` false remove it.
     * @param {Message} message
     * @param {string} emoji
     */
    react(message: Message, emoji: string, on?: boolean): Promise<void>;
    /**
     * Pin a message for all members, or with `on` false unpin it.
     * @param {Message} message
     */
    pin(message: Message, on?: boolean): Promise<void>;
    /**
     * Stop a streamed answer. The message keeps its text so far.
     * @param {Message} message
     */
    stop(message: Message): Promise<void>;
    /**
     * Report a `message`, or the member `uid`. Without both, report the other person or the group.
     * Return the id of the report.
     * @param {import("./community/shapes.js").Reason} reason
     * @param {{message?: Message, uid?: string, comment?: string}} [details]
     * @returns {Promise<string>}
     */
    report(reason: import("./community/shapes.js").Reason, { message, uid, comment }?: {
        message?: Message;
        uid?: string;
        comment?: string;
    }): Promise<string>;
    /**
     * The methods for a group's owners and admins: invite links, requests to join, rules, mutes and
     * reports.
     */
    get admin(): import("./community/admin.js").Admin;
    /** Read the group's permissions, and until when the user is muted. */
    rules(): Promise<import("./community/shapes.js").Rules>;
    /**
     * The user's role in the group.
     * @returns {Role}
     */
    get role(): Role;
    /**
     * The number of members. It is 0 for a direct chat, and for a channel without an owner.
     * @returns {number}
     */
    get memberCount(): number;
    /** The members that the client has read. The conversation must be open. */
    get members(): import("./state/members.js").Member[];
    /** True if `loadMoreMembers` can add members. */
    get hasMoreMembers(): boolean;
    /** True if the group is disbanded. */
    get isDisbanded(): boolean;
    /** True if the group has left the user's list, for example after a removal. */
    get isGone(): boolean;
    /** Add a page of members to `members`. */
    loadMoreMembers(): Promise<void>;
    /**
     * Find members by the start of their uid, or of a word in their name, even beyond `members`.
     * `limit` is 20 by default, and at most 100.
     * @param {string} text
     * @param {{limit?: number, signal?: AbortSignal}} [options]
     */
    findMembers(text: string, { limit, signal }?: {
        limit?: number;
        signal?: AbortSignal;
    }): Promise<import("./state/members.js").Member[]>;
    /**
     * Add members to the group.
     * @param {string[]} uids
     */
    add(uids: string[]): Promise<void>;
    /**
     * Remove members, as an owner or an admin. With `forGood`, no invite link lets them in again.
     * `recall` deletes their messages.
     * @param {string[]} uids
     * @param {{forGood?: boolean, recall?: boolean}} [options]
     */
    remove(uids: string[], { forGood, recall }?: {
        forGood?: boolean;
        recall?: boolean;
    }): Promise<void>;
    /**
     * Give members a role, as an owner.
     * @param {string[]} uids
     * @param {Role} role
     */
    setRole(uids: string[], role: Role): Promise<void>;
    /**
     * Change the given fields of the group's profile, as an owner or an admin.
     * @param {Details} details
     */
    update(details: Details): Promise<void>;
    /**
     * Upload a picture, and make it the group's avatar.
     * @param {Source} file
     */
    setAvatar(file: Source): Promise<void>;
    /** Leave the group. The last owner must first name another owner. */
    leave(): Promise<void>;
    /** Disband the group, as an owner. */
    disband(): Promise<void>;
    #private;
}
export type Message = import("./message.js").Message;
export type Payload = import("./message.js").Payload;
export type Source = import("./network/transfer.js").Source;
export type Role = import("./state/members.js").Role;
/**
 * The messages of a conversation that notify the user.
 */
export type Notify = "all" | "mentions" | "none";
/**
 * The profile of a user or a group. `extra` is for your app's own data.
 */
export type Details = {
    name?: string;
    avatar?: string;
    extra?: Record<string, unknown>;
};
