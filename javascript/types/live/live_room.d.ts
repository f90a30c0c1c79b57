export class LiveRoom {
    /**
     * Apps get their rooms from `chat.watch`.
     * @param {import("../session.js").Session} session
     * @param {import("./watch.js").Watch} watch
     */
    constructor(session: import("../session.js").Session, watch: import("./watch.js").Watch);
    /** @readonly @type {number} */
    readonly type: number;
    /** @readonly @type {string} */
    readonly id: string;
    /** After "closed" and "banned", the client asks again by itself. */
    get state(): import("./watch.js").WatchState;
    /** End the watch. Each `chat.watch` needs one `close`. */
    close(): void;
    /** The name, or else the id. */
    get title(): string;
    get viewers(): number;
    /** The uids of the hosts. */
    get hosts(): string[];
    /** The newest 200 messages, oldest first, and then the user's unsent ones. */
    get messages(): import("../message.js").Message[];
    get pins(): import("../message.js").Message[];
    /** For each of `messages` that follows a gap: the number of skipped messages. */
    get skips(): Map<import("../message.js").Message, number>;
    /**
     * Return what the room knows of a sender. This makes no call.
     * @param {string} uid
     */
    profile(uid: string): {
        uid: string;
        name: string;
        avatar: string;
    };
    /** @param {string} uid The uid stands in for a missing name. */
    nameOf(uid: string): string;
    /**
     * While a room is paused, `messages` gets no new ones. Edits and deletions still apply.
     * @param {Message} [last] The last drawn message. The later ones wait too.
     */
    pause(on?: boolean, last?: Message): void;
    get isPaused(): boolean;
    /** The number of messages since the start of the pause. */
    get missed(): number;
    get isHost(): boolean;
    /** The wait between two messages of a viewer. */
    get slowSeconds(): number;
    /** True if only hosts can write. */
    get isReadOnly(): boolean;
    /** The time at which the user's mute ends, or 0. */
    get mutedUntil(): number;
    /** In slow mode: the time from which the user can write again. It can be past. Otherwise 0. */
    get waitUntil(): number;
    /** @returns {Restriction} Why the viewer cannot write, or "". */
    get restriction(): Restriction;
    /**
     * Send a message, and return it. Its `state` later becomes "sent" or "failed".
     * @param {string | import("../message.js").Payload} content
     */
    send(content: string | import("../message.js").Payload): import("../message.js").Message & Partial<import("../message.js").Message>;
    /** @param {Message} message A failed message. */
    retry(message: Message): void;
    /** @param {Message} message A failed message. */
    discard(message: Message): void;
    /** React to the stream. The client sends the sums once a second, and nothing stores them. */
    react(emoji?: string): void;
    /**
     * Listen to the reactions of all viewers. Return a function that ends this.
     * @param {(counts: Record<string, number>) => void} listener Gets the sums of about a second.
     * @returns {() => void}
     */
    onReactions(listener: (counts: Record<string, number>) => void): () => void;
    /**
     * Report a `message`, or the user `uid`.
     * @param {import("../community/shapes.js").Reason} reason
     * @param {{message?: Message, uid?: string, comment?: string}} [details]
     * @returns {Promise<string>} The id of the report.
     */
    report(reason: import("../community/shapes.js").Reason, { message, uid, comment }?: {
        message?: Message;
        uid?: string;
        comment?: string;
    }): Promise<string>;
    /** @param {Message} message An own message. A host can delete each message. */
    delete(message: Message): Promise<void>;
    /** @param {Message} message */
    pin(message: Message, on?: boolean): Promise<void>;
    /** @param {number} seconds 0 ends slow mode. */
    setSlowMode(seconds: number): Promise<void>;
    /** Let only hosts write, or everybody again. */
    setReadOnly(on?: boolean): Promise<void>;
    /**
     * @param {string[]} uids
     * @param {number} seconds 0 ends a mute.
     */
    mute(uids: string[], seconds: number): Promise<void>;
    /**
     * @param {string[]} uids A banned user can neither watch nor write.
     * @param {{recall?: boolean}} [options] `recall` deletes their messages.
     */
    ban(uids: string[], { recall }?: {
        recall?: boolean;
    }): Promise<void>;
    /** @param {string[]} uids */
    unban(uids: string[]): Promise<void>;
    /** @returns {Promise<{muted: {uid: string, until: number}[], banned: string[]}>} */
    measures(): Promise<{
        muted: {
            uid: string;
            until: number;
        }[];
        banned: string[];
    }>;
    /** Return the open reports, newest first. */
    reports(limit?: number): Promise<{
        id: string;
        kind: "message" | "user" | "group";
        reason: import("../community/shapes.js").Reason | "words";
        comment: string;
        uid: string;
        time: number;
        message: (import("../message.js").Message & Partial<import("../message.js").Message>) | null;
        outcome: import("../community/shapes.js").Outcome | "user_erased" | "";
        note: string;
        groupOutcome: import("../community/shapes.js").Outcome | "";
    }[]>;
    /**
     * @param {string} id
     * @param {import("../community/shapes.js").Outcome} outcome
     * @param {string} note The reporter can read it.
     */
    resolve(id: string, outcome: import("../community/shapes.js").Outcome, note?: string): Promise<void>;
    #private;
}
export type Message = import("../message.js").Message;
export type Restriction = "" | "not_watching" | "guest" | "muted" | "read_only" | "denied";
