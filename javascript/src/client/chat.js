// The chat of one user, as an app sees it.

import { loadShapes } from "./community/on_demand.js";
import { asChatError } from "./errors.js";
import { KINDS } from "./files/shapes.js";
import { channelIn, GROUP, PERSON, randomDigits, TEXT } from "./message.js";
import { UIDS_PER_CALL } from "./network/api.js";
import { shortId } from "./names.js";
import { Session } from "./session.js";

/** @typedef {import("./conversation.js").Conversation} Conversation */
/** @typedef {import("./conversation.js").Details} Details */
/** @typedef {import("./message.js").Message} Message */
/**
 * A message with its conversation.
 * @typedef {{conversation: Conversation, message: Message}} PlacedMessage
 */
/**
 * The options of a `Chat` beside its login.
 * @typedef {object} Settings
 * @property {import("./network/outbox.js").ItemStore} [storage] Keeps unsent texts over a reload.
 *   Give each client its own, such as `sessionStorage`. With `lifecycle`, it also keeps a phone's
 *   device id. Outside a browser, it keeps a logout that waits for the network.
 * @property {import("./session.js").Offline} [offline] The result of `offlineCopy`. It needs `uid`.
 * @property {import("./session.js").Lifecycle} [lifecycle] Closes the socket while the app is in
 *   the background. React Native needs it.
 * @property {import("./session.js").NewRoom} [threads] The value `threads` of "zmqim/threads",
 *   which puts replies into threads.
 * @property {string} [systemName] The title of the conversation with `SYSTEM_UID`. The default is
 *   "System".
 * @property {boolean} [allReadEvents] Listeners of `event` get each `message_read`, and not only
 *   those that move a read receipt. Each edit or reaction then costs the client a request.
 * @property {new (address: string) => unknown} [WebSocket] The class from the package `ws`, for
 *   Node.js before version 22.
 * @property {number} [checkSeconds] The interval at which a visible page reads its whole list. The
 *   default is 3,600, or 60 if the server has no incremental sync.
 */
/** @typedef {import("./network/api.js").Login} Login */
/**
 * The login of a client that only watches live rooms. A guest needs no `token`.
 * @typedef {Omit<Login, "token"> & {watchOnly: true, token?: Login["token"]}} WatchLogin
 */
/**
 * The options of a `Chat`.
 * @typedef {(Login | WatchLogin) & Settings} Options
 */
/**
 * The events of `Chat.on`, each with the value that its listener gets.
 * @typedef {object} Events
 * @property {number} change Anything has changed, so render again. The value is the new `revision`.
 * @property {import("./network/connection.js").State} state The state of the connection has
 *   changed.
 * @property {PlacedMessage} message A stored message has arrived over the socket. For messages that
 *   the client has missed, it reports only `change`.
 * @property {PlacedMessage} sent The server has stored a message of this client.
 * @property {PlacedMessage} failed A message has failed. Tell the user if its conversation is not
 *   on the screen. The conversation may be closed or gone.
 * @property {{conversation: Conversation | null, message: Message}} command A command, an unstored
 *   message or a message without a sender has arrived. The client does not fetch missed commands:
 *   use `chat.call("/message/sync")`.
 * @property {{type: string, data: Record<string, unknown>}} event A raw event of the server.
 * @property {string} logout The app has called `logOut()`. The value is the user's uid.
 * @property {Error} error Work in the background has failed.
 * @property {import("./network/connection.js").Frame} frame Each JSON-RPC frame, for debugging. It
 *   can hold the token.
 */

/** A change that is younger has probably reached the server. */
const USUAL_ANSWER_MS = 1_000;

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
  #session;

  /** @param {Options} options */
  constructor(options) {
    this.#session = new Session(options);
    /**
     * Resolves when `uid` and `conversations` are known. Rejects if the server rejects the login.
     */
    this.ready = this.#session.connect();
    this.ready.catch(() => {}); // An app can look at `problem` instead.
  }

  /** The user of this client. */
  get uid() {
    return this.#session.api.uid;
  }

  /** The absolute address of `/me`. */
  get meAddress() {
    return this.#session.api.base;
  }

  /** The state of the connection. */
  get state() {
    return this.#session.connection.state;
  }

  /** True while the conversations come from the offline copy, and not yet from the server. */
  get isFromCopy() {
    return Boolean(this.#session.copy?.isShown);
  }

  /**
   * Return the id by which the server knows this browser or phone, or "" if nothing keeps one. A
   * browser's tabs share a random id in `localStorage`.
   */
  deviceId() {
    return this.#session.deviceId;
  }

  /** The reason why the state is "lost" or "ended". */
  get problem() {
    return this.#session.connection.problem;
  }

  /** The names in `features` of the topology's `[me]`. */
  get features() {
    return this.#session.api.features;
  }

  /** True if the server accepts replies in threads. */
  get hasThreads() {
    return this.#session.hasThreads;
  }

  /** The seconds for which users can edit and recall their own messages. */
  get timeLimits() {
    return this.#session.api.timeLimits;
  }

  /** The number of messages after which bots stop answering each other, or 0 for no limit. */
  get exchangeMessagesMax() {
    return this.#session.api.exchangeMessagesMax;
  }

  /** The server's rules for files, or null if the topology has no `[files]`. */
  get files() {
    return this.#session.api.files;
  }

  /** True while a message waits for its file. */
  get isUploading() {
    return this.#session.outbox.waiting.some(({ job }) => job);
  }

  /**
   * True while a file waits that would not outlive the page. Warn a user who leaves then. After a
   * restart, the message of such a file fails with the code `file_lost`.
   */
  get hasUnsavedFiles() {
    return this.#session.outbox.waiting.some(({ job }) => job && !job.isKept);
  }

  /**
   * True while the end of the page would lose something that the user has asked for: a text without
   * the option `offline`, a message of a live room, a file as in `hasUnsavedFiles`, or a change such
   * as a block. Warn a user who leaves then.
   */
  get hasUnsavedWork() {
    const { outbox, copy, api, connection } = this.#session;
    const hasTexts = outbox.waiting.length > 0 && !copy?.isWorking;
    const waitedSince = performance.now() - (this.state === "online" ? USUAL_ANSWER_MS : 0);
    const hasChanges = [...api.openChanges.values()].some((start) => start <= waitedSince);
    const hasMore = hasTexts || hasChanges || connection.watches?.isSending;
    return this.hasUnsavedFiles || (!api.hasEnded && Boolean(hasMore));
  }

  /** A number that rises with each change. */
  get revision() {
    return this.#session.revision;
  }

  /**
   * Add a listener. Return a function that removes it.
   * @template {keyof Events} Name
   * @param {Name} name
   * @param {(value: Events[Name]) => void} listener
   * @returns {() => void}
   */
  on(name, listener) {
    const entry = { name, listener };
    this.#session.listeners.add(entry);
    return () => void this.#session.listeners.delete(entry);
  }

  /** The user's conversations: pinned ones first, then the newest. */
  get conversations() {
    return this.#session.rooms.listed.map((room) => room.conversation);
  }

  /** The number of unread messages and threads, without those of quiet conversations. */
  get unread() {
    return this.conversations.reduce(
      (sum, one) => sum + (one.isQuiet ? 0 : one.unread) + (one.threads?.badge ?? 0),
      0,
    );
  }

  /**
   * Return the conversation of a channel. A channel always gives the same object.
   * @param {import("./message.js").Channel} channel
   */
  conversation(channel) {
    return this.#session.rooms.at(channel).conversation;
  }

  /**
   * Return the direct chat with a user.
   * @param {string} uid
   */
  person(uid) {
    return this.conversation({ type: PERSON, id: uid });
  }

  /**
   * Return the conversation of a group.
   * @param {string} id
   */
  group(id) {
    return this.conversation({ type: GROUP, id });
  }

  /**
   * Watch a live room until its `close`. The room's code loads at the first call.
   * @param {string} id
   * @returns {Promise<import("./live/live_room.js").LiveRoom>}
   */
  async watch(id) {
    return (await import("./live/watches.js")).watch(this.#session, id);
  }

  /**
   * Create a group that the user owns, and return its conversation.
   * @param {Details & {name: string, members?: string[]}} group
   */
  async createGroup({ members = [], ...details }) {
    const { rooms } = this.#session;
    const later = members.slice(UIDS_PER_CALL);
    const body = {
      ...details,
      members: members.slice(0, UIDS_PER_CALL),
      request_id: randomDigits(),
    };
    const room = rooms.at(channelIn(await this.call("/group/create", body)));
    await (later.length ? room.conversation.add(later) : rooms.read(room));
    return room.conversation;
  }

  /**
   * Return the group of an invite link. The user need not be a member.
   * @param {string} code
   */
  async previewLink(code) {
    const found = await this.call("/group/preview", { code });
    return (await loadShapes()).previewIn(found);
  }

  /**
   * Join a group by an invite link, and return the group. Return null if an admin must approve
   * first.
   * @param {string} code
   */
  async join(code) {
    const joined = await this.call("/group/join", { code });
    if (joined.state !== "member") return null;
    const room = this.#session.rooms.at(channelIn(joined));
    await this.#session.rooms.read(room);
    return room.conversation;
  }

  /**
   * Withdraw the user's request to join the group of an invite link.
   * @param {string} code
   */
  async withdrawRequest(code) {
    await this.call("/group/withdraw", { code });
  }

  /**
   * Return the user's own abuse reports with their outcomes, newest first. `limit` is 100 by
   * default.
   */
  async reports(limit = 100) {
    return (await loadShapes()).ownReports(this.#session.api, limit);
  }

  /** Fetch a zip file with the user's data. Read the response with `blob()`, or from `body`. */
  exportData() {
    return this.#session.api.download("/user/export");
  }

  /** Erase the user permanently, with all messages and files. This ends the client. */
  async eraseAccount() {
    await this.call("/user/erase");
    this.close();
    await Promise.all([this.forget(), this.#session.logouts.forget()]);
  }

  /**
   * Return the profile of a user, as far as the client knows it. The client reads a missing
   * profile, and then reports a `change`.
   * @param {string} uid
   */
  profile(uid) {
    return this.#session.people.profile(uid);
  }

  /**
   * Return the name of a user, or the uid while the name is unknown. A `change` follows when the
   * client has read the name.
   * @param {string} uid
   */
  nameOf(uid) {
    return this.#session.people.nameOf(uid);
  }

  /**
   * Return a uid or a channel id without the prefix of the user's tenant, to show it.
   * @param {string} id
   */
  shortId(id) {
    return shortId(id, this.#session.api);
  }

  /**
   * Return the uid that a person means by a typed one. With tenants, it gets the prefix of the
   * user's tenant, unless it has that prefix or is in `shared_uids`.
   * @param {string} typed
   */
  wholeUid(typed) {
    const { tenantPrefix, sharedUids } = this.#session.api;
    const isWhole = typed.startsWith(tenantPrefix) || sharedUids.includes(typed);
    return isWhole ? typed : tenantPrefix + typed;
  }

  /**
   * Change the given fields of the user's profile.
   * @param {Details} details
   */
  async setProfile(details) {
    await this.#session.api.change("/user/profile_set", details);
    await this.#session.people.read(this.uid);
  }

  /**
   * Upload a picture, and make it the user's avatar.
   * @param {import("./network/transfer.js").Source} file
   */
  async setAvatar(file) {
    await this.#session.api.upload("/user/avatar", {}, { file });
    await this.#session.people.read(this.uid);
  }

  /**
   * Return a safe address for the `avatar` of a profile, member or conversation, or null.
   * @param {string} avatar
   */
  avatarAddress(avatar) {
    return this.#session.addresses.plain(avatar);
  }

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
  fileAddress(url, variant) {
    return this.#session.addresses.known(url, variant);
  }

  /**
   * Fetch a file of this server. Read the response with `blob()`, or as a stream from `body`.
   * @param {string} url
   * @param {{thumbnail?: boolean, signal?: AbortSignal}} [options]
   */
  download(url, options = {}) {
    return import("./files/downloads.js")
      .then(({ download }) => download(this.#session.addresses, url, options))
      .catch((error) => {
        throw options.signal?.aborted ? error : asChatError(error);
      });
  }

  /**
   * The uids that the user has blocked. The client reads them on first use, and then reports a
   * `change`.
   */
  get blocked() {
    return this.#session.people.blocked;
  }

  /**
   * Block users, or with `on` false unblock them. With `hide_blocked` in `[me]`, the client hides
   * their messages and typing indicators, even in pins, quotes and search hits.
   * @param {string[]} uids
   */
  async block(uids, on = true) {
    await this.#session.api.change("/user/block", { uids, on });
    const { people, rooms } = this.#session;
    await Promise.all([people.readBlocked(), people.hidden && rooms.readAll()]);
  }

  /**
   * Subscribe to all people in the list, and wait until their `isOnline` is known. With `all:
   * false`, wait only for the people whose presence the app has already read.
   *
   * An app needs this only with `check_tokens = false`. The server then pushes no presence, so each
   * call asks once who is online.
   */
  readPresence({ all = true } = {}) {
    return this.#session.presence.read(all);
  }

  /** Hide from everybody when the user was last online, or with `on` false show it again. */
  async hideLastSeen(on = true) {
    await this.#session.api.change("/user/last_seen_hide", { on });
  }

  /**
   * Search the user's text messages. The topology needs `[search]`. Pages count from 1, and reach
   * at most 1,000 hits.
   *
   * `captions` also searches the captions of files, and `names` also their names. With `highlight`,
   * each text and caption is escaped HTML with `<mark>`.
   * @param {string} words
   * @returns {Promise<{hits: PlacedMessage[], total: number, hasMore: boolean, isIncomplete: boolean}>}
   */
  async search(words, { page = 1, highlight = false, captions = false, names = false } = {}) {
    const body = {
      payload: { content: words, name: names ? words : undefined },
      payload_types: captions || names ? [TEXT, ...KINDS.keys()] : [TEXT],
      page,
      highlights: highlight ? ["payload.content"] : [],
    };
    const found = await this.#session.api.call("/plugins/wk.plugin.search/usersearch", body, 0);
    return (await import("./searching.js")).hitsIn(this.#session.rooms, found, page);
  }

  /**
   * Send a request to any endpoint under `/me/`, and return the response's JSON. `path` is without
   * `/me`. A `body` of null makes a GET. The client retries for 30 s while the cluster is
   * unavailable.
   * @param {string} path
   * @param {object | null} body
   */
  call(path, body = {}) {
    return this.#session.api.call(path, body);
  }

  /** Start the client again after the state "ended". Return `ready`. */
  connect() {
    if (this.state === "ended") this.ready = this.#session.connect();
    return this.ready;
  }

  /** End this client. The login and the offline copy stay. */
  close() {
    this.#session.flushMarks();
    this.#session.connection.end(null);
  }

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
  async logOut() {
    const { outbox, logouts, connection, deviceId } = this.#session;
    this.#session.emit("logout", this.uid);
    const uploads = outbox.waiting.flatMap(({ job }) => (job?.places ? [{ ...job.places }] : []));
    const confirmed = logouts.logOut(
      uploads,
      deviceId.then((id) => id || connection.device),
    );
    this.close();
    const forgotten = this.forget();
    await confirmed.finally(() => forgotten);
  }

  /** Remove the offline copy and the unsent messages from this device. All logins stay. */
  async forget() {
    this.#session.outbox.cancel();
    await this.#session.copy?.clear();
  }
}
