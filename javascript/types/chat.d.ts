export class Chat {
    /** @param {Options} options */
    constructor(options: Options);
    /** Resolves when `uid` and `conversations` are known. Rejects if the login is refused. */
    ready: Promise<void>;
    get uid(): string;
    /** The absolute address below which the user's calls are. */
    get meAddress(): string;
    /** After "lost" the client connects again by itself. After "ended" it does not. */
    get state(): import("./network/connection.js").State;
    /** True while the conversations come from the offline copy, and not yet from the server. */
    get isFromCopy(): boolean;
    /** Return the id by which the server knows this browser or phone, or "" if nothing keeps one. */
    deviceId(): Promise<string>;
    /** Why the state is "lost" or "ended". */
    get problem(): import("./errors.js").ChatError | null;
    /** What the topology allows in `[me] features`. */
    get features(): string[];
    /** True if the server takes replies in threads. */
    get hasThreads(): boolean;
    /** For how many seconds the user can edit and recall an own message. */
    get timeLimits(): {
        edit: number;
        recall: number;
    };
    /** The number of messages after which bots stop answering each other, or 0. */
    get exchangeMessagesMax(): number;
    /** The server's rules for files, or null if it stores none. */
    get files(): {
        bytesMax: number;
        isPrivate: boolean;
    } | null;
    /** True while a message waits for its file. */
    get isUploading(): boolean;
    /** True while a file waits that would not outlive the page. */
    get hasUnsavedFiles(): boolean;
    /** Rises with each change. */
    get revision(): number;
    /**
     * Add a listener. Return a function that removes it.
     * @template {keyof Events} Name
     * @param {Name} name
     * @param {(value: Events[Name]) => void} listener
     * @returns {() => void}
     */
    on<Name extends keyof Events>(name: Name, listener: (value: Events[Name]) => void): () => void;
    /** Pinned conversations stand first, then the newest. */
    get conversations(): import("./conversation.js").Conversation[];
    /** The number of unread messages and threads, without those of quiet conversations. */
    get unread(): number;
    /** @param {import("./message.js").Channel} channel A channel always gives the same object. */
    conversation(channel: import("./message.js").Channel): import("./conversation.js").Conversation;
    /** @param {string} uid */
    person(uid: string): import("./conversation.js").Conversation;
    /** @param {string} id */
    group(id: string): import("./conversation.js").Conversation;
    /**
     * Watch a live room until its `close`. The room's code loads at the first call.
     * @param {string} id
     * @returns {Promise<import("./live/live_room.js").LiveRoom>}
     */
    watch(id: string): Promise<import("./live/live_room.js").LiveRoom>;
    /** @param {Details & {name: string, members?: string[]}} group */
    createGroup({ members, ...details }: Details & {
        name: string;
        members?: string[];
    }): Promise<import("./conversation.js").Conversation>;
    /** @param {string} code The code of a link. The user need not be a member. */
    previewLink(code: string): Promise<{
        id: string;
        name: string;
        avatar: string;
        memberCount: number;
        needsApproval: boolean;
        state: "none" | "asked" | "member";
    }>;
    /**
     * Join a group by a link, and return it. Return null if an admin must approve first.
     * @param {string} code
     */
    join(code: string): Promise<import("./conversation.js").Conversation | null>;
    /** @param {string} code The link by which the user has asked to join. */
    withdrawRequest(code: string): Promise<void>;
    /** Return the user's own reports with their outcomes, newest first. */
    reports(limit?: number): Promise<{
        id: string;
        kind: "message" | "user" | "group";
        reason: import("./community/shapes.js").Reason | "words";
        comment: string;
        uid: string;
        time: number;
        message: (import("./message.js").Message & Partial<import("./message.js").Message>) | null;
        outcome: import("./community/shapes.js").Outcome | "user_erased" | "";
        note: string;
        groupOutcome: import("./community/shapes.js").Outcome | "";
    }[]>;
    /** Fetch a zip file with the user's data. Read the answer with `blob()`, or from `body`. */
    exportData(): Promise<Response>;
    /** Erase the user with all messages and files, for good. This ends the client. */
    eraseAccount(): Promise<void>;
    /**
     * Return what is known of a user now. The client reads the profile, and then reports a change.
     * @param {string} uid
     */
    profile(uid: string): import("./state/people.js").Profile;
    /** @param {string} uid The uid stands in for a missing name. */
    nameOf(uid: string): string;
    /** @param {Details} details */
    setProfile(details: Details): Promise<void>;
    /** @param {import("./network/transfer.js").Source} file A picture. */
    setAvatar(file: import("./network/transfer.js").Source): Promise<void>;
    /**
     * Return a safe address for the `avatar` of a profile, member or conversation, or null.
     * @param {string} avatar
     */
    avatarAddress(avatar: string): string | null;
    /**
     * Return a safe address for `src` or `href`, or null. For a private file it is "" at first, and a
     * change follows. Call this at each drawing, because such an address expires.
     * @param {string} url The `url` or `cover` of `message.file`.
     * @param {import("./files/addresses.js").Variant} [variant]
     */
    fileAddress(url: string, variant?: import("./files/addresses.js").Variant): string | null;
    /**
     * Fetch a file of this server. Read the answer with `blob()`, or as a stream from `body`.
     * @param {string} url
     * @param {{thumbnail?: boolean, signal?: AbortSignal}} [options]
     */
    download(url: string, options?: {
        thumbnail?: boolean;
        signal?: AbortSignal;
    }): Promise<Response>;
    /** The uids that the user has blocked. The client reads them as it reads a profile. */
    get blocked(): string[];
    /** @param {string[]} uids */
    block(uids: string[], on?: boolean): Promise<void>;
    /**
     * Wait until `isOnline` is known: of all people, or with `all: false` of those that the app has
     * looked at. It makes a call only if the server pushes no presence.
     */
    readPresence({ all }?: {
        all?: boolean | undefined;
    }): Promise<void>;
    /** Hide from everybody when the user was last online, or show it again. */
    hideLastSeen(on?: boolean): Promise<void>;
    /**
     * Search the user's text messages, and with `captions` also the captions of files. `names`
     * adds the files with a matching name. With `highlight`, each text and caption is escaped HTML with <mark>.
     * @param {string} words
     * @returns {Promise<{hits: PlacedMessage[], total: number, hasMore: boolean, isIncomplete: boolean}>}
     */
    search(words: string, { page, highlight, captions, names }?: {
        page?: number | undefined;
        highlight?: boolean | undefined;
        captions?: boolean | undefined;
        names?: boolean | undefined;
    }): Promise<{
        hits: PlacedMessage[];
        total: number;
        hasMore: boolean;
        isIncomplete: boolean;
    }>;
    /**
     * Make any call under /me/. The client repeats it for 30 s while the cluster cannot answer.
     * @param {string} path The path without /me.
     * @param {object | null} body Null makes a GET.
     */
    call(path: string, body?: object | null): Promise<any>;
    /** Start again after the state "ended". */
    connect(): Promise<void>;
    /** End this client. */
    close(): void;
    /** End all logins of the user with this device flag. */
    logOut(): Promise<void>;
    /** Remove the offline copy and the unsent messages from this device. No login ends. */
    forget(): Promise<void>;
    #private;
}
export type Conversation = import("./conversation.js").Conversation;
export type Details = import("./conversation.js").Details;
export type Json = import("./message.js").Json;
export type Message = import("./message.js").Message;
export type PlacedMessage = {
    conversation: Conversation;
    message: Message;
};
export type Settings = {
    /**
     * Keeps unsent messages over a reload,
     * and the device id of a phone.
     */
    storage?: import("./network/outbox.js").Store | undefined;
    /**
     * The result of `offlineCopy`.
     */
    offline?: import("./session.js").Offline | undefined;
    /**
     * Tells when the app is in the background.
     */
    lifecycle?: import("./session.js").Lifecycle | undefined;
    /**
     * From "zmqim/threads".
     */
    threads?: import("./session.js").NewRoom | undefined;
    /**
     * The title of the conversation with the system account.
     */
    systemName?: string | undefined;
    /**
     * Listeners of `event` get the `message_read` of each member.
     */
    allReadEvents?: boolean | undefined;
    /**
     * For Node.js before version 22.
     */
    WebSocket?: (new (address: string) => unknown) | undefined;
    /**
     * How often the client reads its whole list. 3,600 by default.
     */
    checkSeconds?: number | undefined;
};
export type Login = import("./network/api.js").Login;
export type WatchLogin = Omit<Login, "token"> & {
    watchOnly: true;
    token?: Login["token"];
};
export type Options = (Login | WatchLogin) & Settings;
export type Events = {
    /**
     * Anything has changed. The value is the new `revision`.
     */
    change: number;
    state: import("./network/connection.js").State;
    /**
     * A stored message has arrived over the socket.
     */
    message: PlacedMessage;
    /**
     * The server has stored a message of this client.
     */
    sent: PlacedMessage;
    /**
     * A message has failed. Its conversation may be closed or gone.
     */
    failed: PlacedMessage;
    command: {
        conversation: Conversation | null;
        message: Message;
    };
    /**
     * An event of the server.
     */
    event: {
        type: string;
        data: Record<string, unknown>;
    };
    /**
     * The app has called `logOut()`. The value is the user's uid.
     */
    logout: string;
    /**
     * Work in the background has failed.
     */
    error: Error;
    /**
     * For debugging. It can hold the token.
     */
    frame: import("./network/connection.js").Frame;
};
