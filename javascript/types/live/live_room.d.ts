/**
 * A live room that the client watches. Get it from `Chat.watch`. Each property has the present
 * state, and needs no request. A guest needs the option `watchOnly`.
 *
 * After a lost connection, the client waits for a random time of up to 1 ms for each viewer, and at
 * most 30 s. So a crowd does not return at once.
 */
export class LiveRoom {
    /**
     * Apps get their rooms from `chat.watch`.
     * @hideconstructor
     * @param {import("../session.js").Session} session
     * @param {import("./watch.js").Watch} watch
     */
    constructor(session: import("../session.js").Session, watch: import("./watch.js").Watch);
    /**
     * The channel type, which is 9.
     * @readonly
     * @type {number}
     */
    readonly type: number;
    /**
     * The id of the room.
     * @readonly
     * @type {string}
     */
    readonly id: string;
    /** The state of the watch. */
    get state(): import("./watch.js").WatchState;
    /** End the watch. Each `chat.watch` needs one `close`. */
    close(): void;
    /** The name, or else the id. */
    get title(): string;
    /** The number of viewers. */
    get viewers(): number;
    /** The uids of the hosts. */
    get hosts(): string[];
    /**
     * The newest 200 messages, oldest first, and then the user's unsent ones. Messages of blocked
     * senders are left out. `loadOlder` adds earlier ones.
     *
     * A room that closes drops its messages. A host gets them back with `loadOlder`, or within 30 s.
     */
    get messages(): import("../message.js").Message[];
    /** True if `loadOlder` can add messages. A guest cannot read the history. */
    get hasOlder(): boolean;
    /**
     * Add 50 older messages to `messages`. Call `pause` first, because older messages go when new ones
     * push out the message after them. Of more than 800, the newest count as skipped.
     */
    loadOlder(): Promise<void>;
    /** The pinned messages. */
    get pins(): import("../message.js").Message[];
    /** For each of `messages` that follows a gap: the number of skipped messages. */
    get skips(): Map<import("../message.js").Message, number>;
    /**
     * Return the name and the avatar of a sender, as far as the room knows them.
     * @param {string} uid
     */
    profile(uid: string): {
        uid: string;
        name: string;
        avatar: string;
    };
    /**
     * Return the name of a sender, or else the uid.
     * @param {string} uid
     */
    nameOf(uid: string): string;
    /**
     * Hold `messages` still, or with `on` false resume. `last` is the last rendered message: later
     * ones wait too. If `last` is older than the newest 200, the pause holds these. Edits and
     * deletions still apply. If the client enters the room again, it drops all but the newest 50
     * messages.
     * @param {Message} [last]
     */
    pause(on?: boolean, last?: Message): void;
    /** True while `messages` gets no new messages. */
    get isPaused(): boolean;
    /** The number of messages since the start of the pause. */
    get missed(): number;
    /** True if the user is a host of the room. */
    get isHost(): boolean;
    /** The wait between two messages of a viewer, or 0. */
    get slowSeconds(): number;
    /** True if only hosts can write. */
    get isReadOnly(): boolean;
    /** The time at which the user's mute ends, in milliseconds since 1970, or 0. */
    get mutedUntil(): number;
    /** In slow mode: the time from which the user can write again. It can be past. Otherwise 0. */
    get waitUntil(): number;
    /**
     * The reason why the viewer cannot write, or "".
     * @returns {Restriction}
     */
    get restriction(): Restriction;
    /**
     * Send a message, and return it. Its `state` later becomes "sent" or "failed".
     * @param {string | import("../message.js").Payload} content
     */
    send(content: string | import("../message.js").Payload): import("../message.js").Message & Partial<import("../message.js").Message>;
    /**
     * Send a failed message again.
     * @param {Message} message
     */
    retry(message: Message): void;
    /**
     * Remove a failed message.
     * @param {Message} message
     */
    discard(message: Message): void;
    /**
     * React to the broadcast, by default with ❤️. The client sends the sums once a second, for at
     * most 4 emojis with 20 reactions each. The server does not store them.
     */
    react(emoji?: string): void;
    /**
     * Listen to the reactions of all viewers. The listener gets the sums of about a second. Return a
     * function that removes the listener.
     * @param {(counts: Record<string, number>) => void} listener
     * @returns {() => void}
     */
    onReactions(listener: (counts: Record<string, number>) => void): () => void;
    /**
     * Report a `message`, or the user `uid`. Return the id of the report.
     * @param {import("../community/shapes.js").Reason} reason
     * @param {{message?: Message, uid?: string, comment?: string}} [details]
     * @returns {Promise<string>}
     */
    report(reason: import("../community/shapes.js").Reason, { message, uid, comment }?: {
        message?: Message;
        uid?: string;
        comment?: string;
    }): Promise<string>;
    /**
     * Delete one of the user's own messages. A host can delete any message.
     * @param {Message} message
     */
    delete(message: Message): Promise<void>;
    /**
     * Pin a message, or with `on` false unpin it, as a host.
     * @param {Message} message
     */
    pin(message: Message, on?: boolean): Promise<void>;
    /**
     * Set the wait between two messages of a viewer, as a host. 0 turns slow mode off.
     * @param {number} seconds
     */
    setSlowMode(seconds: number): Promise<void>;
    /** Let only hosts write, or with `on` false everybody again, as a host. */
    setReadOnly(on?: boolean): Promise<void>;
    /**
     * Mute viewers, as a host. To unmute them, give 0 seconds.
     * @param {string[]} uids
     * @param {number} seconds
     */
    mute(uids: string[], seconds: number): Promise<void>;
    /**
     * Ban viewers, as a host. A banned user can neither watch nor write. `recall` deletes their
     * messages.
     * @param {string[]} uids
     * @param {{recall?: boolean}} [options]
     */
    ban(uids: string[], { recall }?: {
        recall?: boolean;
    }): Promise<void>;
    /**
     * Let banned viewers watch and write again, as a host.
     * @param {string[]} uids
     */
    unban(uids: string[]): Promise<void>;
    /**
     * Return the muted and the banned viewers, as a host.
     * @returns {Promise<{muted: {uid: string, until: number}[], banned: string[]}>}
     */
    measures(): Promise<{
        muted: {
            uid: string;
            until: number;
        }[];
        banned: string[];
    }>;
    /** Return the open reports, newest first, as a host. `limit` is 100 by default. */
    reports(limit?: number): Promise<import("../community/shapes.js").Report[]>;
    /**
     * Close a report, as a host. The reporter can read `outcome` and `note`.
     * @param {string} id
     * @param {import("../community/shapes.js").Outcome} outcome
     * @param {string} note
     */
    resolve(id: string, outcome: import("../community/shapes.js").Outcome, note?: string): Promise<void>;
    #private;
}
export type Message = import("../message.js").Message;
/**
 * The reason why a viewer cannot write, or "".
 */
export type Restriction = "" | "not_watching" | "guest" | "muted" | "read_only" | "denied";
