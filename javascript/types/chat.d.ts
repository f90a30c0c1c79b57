/**
 * The client of one user. It keeps live lists of the user's conversations and messages. It logs in,
 * renews tokens, reconnects, catches up and retries sends.
 *
 * ```js
 * const chat = new Chat({ address: "https://chat.example.com", token: getJwt });
 * chat.on("change", () => render(chat.conversations));
 * await chat.ready;
 * chat.person("bob").send("hello");
 * ```
 *
 * The topology needs a `ws://` or `wss://` listener, and an HTTP listener that serves `/me/`. If a
 * feature of `[me]` is off, its methods fail with the code `feature_off`. Names are then uids, and
 * lists of members are empty.
 *
 * Conversations and messages change in place. So let a framework watch `revision`, and keep the
 * objects out of deep proxies such as Vue's `reactive`. You need not await one call before the
 * next: the later call wins.
 *
 * A method that takes a list of uids sends one request for each 200. If the server rejects one
 * request, the earlier ones still count.
 *
 * # The outbox
 *
 * `Conversation.send`, `Conversation.sendFile` and `Conversation.forward` put a message into the
 * outbox. The message waits there until its state is "sent" or "failed", and the server stores it
 * once. The outbox holds 1,000 texts and 100 files. Texts keep their order, and so do files, but no
 * text waits for an upload.
 *
 * | option | outlives a restart |
 * |---|---|
 * | none | nothing |
 * | `storage` | texts |
 * | `offline` | texts, files up to `fileBytesMax`, and read positions |
 *
 * An upload waits for the network without a deadline. While the socket works, an upload fails after
 * 30 s of errors, or after two minutes without progress. An upload above 2 MiB resumes after a
 * broken connection.
 *
 * A failed message stays in `messages` until `retry`, `discard` or a restart. `offlineCopy` keeps
 * it longer. If a new group takes the id of a disbanded group, the waiting messages fail with the
 * code `disbanded`. If both users wrote in a direct chat and the other is erased, they fail with
 * `user_deleted`, so that the uid's next owner does not get them.
 */
export class Chat {
    /** @param {Options} options */
    constructor(options: Options);
    /**
     * Resolves when `uid` and `conversations` are known. Rejects if the server rejects the login.
     */
    ready: Promise<void>;
    /** The user of this client. */
    get uid(): string;
    /** The absolute address of `/me`. */
    get meAddress(): string;
    /** The state of the connection. */
    get state(): import("./network/connection.js").State;
    /** True while the conversations come from the offline copy, and not yet from the server. */
    get isFromCopy(): boolean;
    /**
     * Return the id by which the server knows this browser or phone, or "" if nothing keeps one. A
     * browser's tabs share a random id in `localStorage`.
     */
    deviceId(): Promise<string>;
    /** The reason why the state is "lost" or "ended". */
    get problem(): import("./errors.js").ChatError | null;
    /** The names in `features` of the topology's `[me]`. */
    get features(): string[];
    /** True if the server accepts replies in threads. */
    get hasThreads(): boolean;
    /** The seconds for which users can edit and recall their own messages. */
    get timeLimits(): {
        edit: number;
        recall: number;
    };
    /** The number of messages after which bots stop answering each other, or 0 for no limit. */
    get exchangeMessagesMax(): number;
    /** The server's rules for files, or null if the topology has no `[files]`. */
    get files(): {
        bytesMax: number;
        isPrivate: boolean;
    } | null;
    /** True while a message waits for its file. */
    get isUploading(): boolean;
    /**
     * True while a file waits that would not outlive the page. Warn a user who leaves then. After a
     * restart, the message of such a file fails with the code `file_lost`.
     */
    get hasUnsavedFiles(): boolean;
    /**
     * True while the end of the page would lose something that the user has asked for: a text without
     * the option `offline`, a message of a live room, a file as in `hasUnsavedFiles`, or a change such
     * as a block. Warn a user who leaves then.
     */
    get hasUnsavedWork(): boolean;
    /** A number that rises with each change. */
    get revision(): number;
    /**
     * Add a listener. Return a function that removes it.
     * @template {keyof Events} Name
     * @param {Name} name
     * @param {(value: Events[Name]) => void} listener
     * @returns {() => void}
     */
    on<Name extends keyof Events>(name: Name, listener: (value: Events[Name]) => void): () => void;
    /** The user's conversations: pinned ones first, then the newest. */
    get conversations(): import("./conversation.js").Conversation[];
    /** The number of unread messages and threads, without those of quiet conversations. */
    get unread(): number;
    /**
     * Return the conversation of a channel. A channel always gives the same object.
     * @param {import("./message.js").Channel} channel
     */
    conversation(channel: import("./message.js").Channel): import("./conversation.js").Conversation;
    /**
     * Return the direct chat with a user.
     * @param {string} uid
     */
    person(uid: string): import("./conversation.js").Conversation;
    /**
     * Return the conversation of a group.
     * @param {string} id
     */
    group(id: string): import("./conversation.js").Conversation;
    /**
     * Watch a live room until its `close`. The room's code loads at the first call.
     * @param {string} id
     * @returns {Promise<import("./live/live_room.js").LiveRoom>}
     */
    watch(id: string): Promise<import("./live/live_room.js").LiveRoom>;
    /**
     * Create a group that the user owns, and return its conversation.
     * @param {Details & {name: string, members?: string[]}} group
     */
    createGroup({ members, ...details }: Details & {
        name: string;
        members?: string[];
    }): Promise<import("./conversation.js").Conversation>;
    /**
     * Return the group of an invite link. The user need not be a member.
     * @param {string} code
     */
    previewLink(code: string): Promise<import("./community/shapes.js").Preview>;
    /**
     * Join a group by an invite link, and return the group. Return null if an admin must approve
     * first.
     * @param {string} code
     */
    join(code: string): Promise<import("./conversation.js").Conversation | null>;
    /**
     * Withdraw the user's request to join the group of an invite link.
     * @param {string} code
     */
    withdrawRequest(code: string): Promise<void>;
    /**
     * Return the user's own abuse reports with their outcomes, newest first. `limit` is 100 by
     * default.
     */
    reports(limit?: number): Promise<import("./community/shapes.js").Report[]>;
    /** Fetch a zip file with the user's data. Read the response with `blob()`, or from `body`. */
    exportData(): Promise<Response>;
    /** Erase the user permanently, with all messages and files. This ends the client. */
    eraseAccount(): Promise<void>;
    /**
     * Return the profile of a user, as far as the client knows it. The client reads a missing
     * profile, and then reports a `change`.
     * @param {string} uid
     */
    profile(uid: string): import("./state/people.js").Profile;
    /**
     * Return the name of a user, or the uid while the name is unknown. A `change` follows when the
     * client has read the name.
     * @param {string} uid
     */
    nameOf(uid: string): string;
    /**
     * Return a uid or a channel id without the prefix of the user's tenant, to show it.
     * @param {string} id
     */
    shortId(id: string): string;
    /**
     * Return the uid that a person means by a typed one. With tenants, it gets the prefix of the
     * user's tenant, unless it has that prefix or is in `shared_uids`.
     * @param {string} typed
     */
    wholeUid(typed: string): string;
    /**
     * Change the given fields of the user's profile.
     * @param {Details} details
     */
    setProfile(details: Details): Promise<void>;
    /**
     * Upload a picture, and make it the user's avatar.
     * @param {import("./network/transfer.js").Source} file
     */
    setAvatar(file: import("./network/transfer.js").Source): Promise<void>;
    /**
     * Return a safe address for the `avatar` of a profile, member or conversation, or null.
     * @param {string} avatar
     */
    avatarAddress(avatar: string): string | null;
    /**
     * Return a safe address for `src` or `href`. `url` is the `url` or the `cover` of an
     * `Attachment`. Never put such a `url` into a page yourself.
     *
     * The result is null for an address that could run a script, and for a file that the user cannot
     * read. An `http(s)` address of another host passes unchanged. For a private file, the result is
     * "" until the server has signed the address, and a `change` follows. Call this at each render,
     * so that the client renews the signature.
     * @param {string} url
     * @param {import("./files/addresses.js").Variant} [variant]
     */
    fileAddress(url: string, variant?: import("./files/addresses.js").Variant): string | null;
    /**
     * Fetch a file of this server. Read the response with `blob()`, or as a stream from `body`.
     * @param {string} url
     * @param {{thumbnail?: boolean, signal?: AbortSignal}} [options]
     */
    download(url: string, options?: {
        thumbnail?: boolean;
        signal?: AbortSignal;
    }): Promise<Response>;
    /**
     * The uids that the user has blocked. The client reads them on first use, and then reports a
     * `change`.
     */
    get blocked(): string[];
    /**
     * Block users, or with `on` false unblock them. With `hide_blocked` in `[me]`, the client hides
     * their messages and typing indicators, even in pins, quotes and search hits.
     * @param {string[]} uids
     */
    block(uids: string[], on?: boolean): Promise<void>;
    /**
     * Subscribe to all people in the list, and wait until their `isOnline` is known. With `all:
     * false`, wait only for the people whose presence the app has already read.
     *
     * An app needs this only with `check_tokens = false`. The server then pushes no presence, so each
     * call asks once who is online.
     */
    readPresence({ all }?: {
        all?: boolean | undefined;
    }): Promise<void>;
    /** Hide from everybody when the user was last online, or with `on` false show it again. */
    hideLastSeen(on?: boolean): Promise<void>;
    /**
     * Search the user's text messages. The topology needs `[search]`. Pages count from 1, and reach
     * at most 1,000 hits.
     *
     * `captions` also searches the captions of files, and `names` also their names. With `highlight`,
     * each text and caption is escaped HTML with `<mark>`.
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
     * Send a request to any endpoint under `/me/`, and return the response's JSON. `path` is without
     * `/me`. A `body` of null makes a GET. The client retries for 30 s while the cluster is
     * unavailable.
     * @param {string} path
     * @param {object | null} body
     */
    call(path: string, body?: object | null): Promise<any>;
    /** Start the client again after the state "ended". Return `ready`. */
    connect(): Promise<void>;
    /** End this client. The login and the offline copy stay. */
    close(): void;
    /**
     * End this client at once, empty the outbox and remove the offline copy. Then revoke all logins of
     * the user with this device flag, and stop their push notifications.
     *
     * The promise rejects if the server has not confirmed the logout after 30 s. The client still
     * retries for 30 days, even after a restart: see `finishLogouts`. Outside a browser, that needs
     * the option `storage`. Without it, the retries end with the process.
     *
     * If the same user logs in on this device again, even without a network, the promise rejects with
     * the code `ended`, and the retries pause. The client drops the logout when the server accepts
     * that login, and resumes it when the server rejects the token or has banned the user.
     *
     * If the server sees a later login of another device, a retry stops only the notifications from
     * before the logout, and the old token stays valid. It may miss a device that is offline and has
     * reused the registered token. So register a token at each login, or use JWTs.
     */
    logOut(): Promise<void>;
    /** Remove the offline copy and the unsent messages from this device. All logins stay. */
    forget(): Promise<void>;
    #private;
}
export type Conversation = import("./conversation.js").Conversation;
export type Details = import("./conversation.js").Details;
export type Message = import("./message.js").Message;
/**
 * A message with its conversation.
 */
export type PlacedMessage = {
    conversation: Conversation;
    message: Message;
};
/**
 * The options of a `Chat` beside its login.
 */
export type Settings = {
    /**
     * Keeps unsent texts over a reload.
     * Give each client its own, such as `sessionStorage`. With `lifecycle`, it also keeps a phone's
     * device id. Outside a browser, it keeps a logout that waits for the network.
     */
    storage?: import("./network/outbox.js").ItemStore | undefined;
    /**
     * The result of `offlineCopy`. It needs `uid`.
     */
    offline?: import("./session.js").Offline | undefined;
    /**
     * Closes the socket while the app is in
     * the background. React Native needs it.
     */
    lifecycle?: import("./session.js").Lifecycle | undefined;
    /**
     * The value `threads` of "zmqim/threads",
     * which puts replies into threads.
     */
    threads?: import("./session.js").NewRoom | undefined;
    /**
     * The title of the conversation with `SYSTEM_UID`. The default is
     * "System".
     */
    systemName?: string | undefined;
    /**
     * Listeners of `event` get each `message_read`, and not only
     * those that move a read receipt. Each edit or reaction then costs the client a request.
     */
    allReadEvents?: boolean | undefined;
    /**
     * The class from the package `ws`, for
     * Node.js before version 22.
     */
    WebSocket?: (new (address: string) => unknown) | undefined;
    /**
     * The interval at which a visible page reads its whole list. The
     * default is 3,600, or 60 if the server has no incremental sync.
     */
    checkSeconds?: number | undefined;
};
export type Login = import("./network/api.js").Login;
/**
 * The login of a client that only watches live rooms. A guest needs no `token`.
 */
export type WatchLogin = Omit<Login, "token"> & {
    watchOnly: true;
    token?: Login["token"];
};
/**
 * The options of a `Chat`.
 */
export type Options = (Login | WatchLogin) & Settings;
/**
 * The events of `Chat.on`, each with the value that its listener gets.
 */
export type Events = {
    /**
     * Anything has changed, so render again. The value is the new `revision`.
     */
    change: number;
    /**
     * The state of the connection has
     * changed.
     */
    state: import("./network/connection.js").State;
    /**
     * A stored message has arrived over the socket. For messages that
     * the client has missed, it reports only `change`.
     */
    message: PlacedMessage;
    /**
     * The server has stored a message of this client.
     */
    sent: PlacedMessage;
    /**
     * A message has failed. Tell the user if its conversation is not
     * on the screen. The conversation may be closed or gone.
     */
    failed: PlacedMessage;
    /**
     * A command, an unstored
     * message or a message without a sender has arrived. The client does not fetch missed commands:
     * use `chat.call("/message/sync")`.
     */
    command: {
        conversation: Conversation | null;
        message: Message;
    };
    /**
     * A raw event of the server.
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
     * Each JSON-RPC frame, for debugging. It
     * can hold the token.
     */
    frame: import("./network/connection.js").Frame;
};
