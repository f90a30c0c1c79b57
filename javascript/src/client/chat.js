// The chat of one user, as an app sees it.

import { itemsIn, previewIn, reportIn } from "./community/shapes.js";
import { asChatError } from "./errors.js";
import { KINDS } from "./files/shapes.js";
import { channelIn, GROUP, PERSON, randomDigits, storedMessage, TEXT } from "./message.js";
import { UIDS_PER_CALL } from "./network/api.js";
import { Session } from "./session.js";

/** @typedef {import("./conversation.js").Conversation} Conversation */
/** @typedef {import("./conversation.js").Details} Details */
/** @typedef {import("./message.js").Json} Json */
/** @typedef {import("./message.js").Message} Message */
/** @typedef {{conversation: Conversation, message: Message}} PlacedMessage */
/**
 * @typedef {object} Settings
 * @property {import("./network/outbox.js").Store} [storage] Keeps unsent messages over a reload,
 *   and the device id of a phone.
 * @property {import("./session.js").Offline} [offline] The result of `offlineCopy`.
 * @property {import("./session.js").Lifecycle} [lifecycle] Tells when the app is in the background.
 * @property {import("./session.js").NewRoom} [threads] From "zmqim/threads".
 * @property {string} [systemName] The title of the conversation with the system account.
 * @property {boolean} [allReadEvents] Listeners of `event` get the `message_read` of each member.
 * @property {new (address: string) => unknown} [WebSocket] For Node.js before version 22.
 * @property {number} [checkSeconds] How often the client reads its whole list. 3,600 by default.
 */
/** @typedef {import("./network/api.js").Login} Login */
/** @typedef {Omit<Login, "token"> & {watchOnly: true, token?: Login["token"]}} WatchLogin */
/** @typedef {(Login | WatchLogin) & Settings} Options */
/**
 * @typedef {object} Events
 * @property {number} change Anything has changed. The value is the new `revision`.
 * @property {import("./network/connection.js").State} state
 * @property {PlacedMessage} message A stored message has arrived over the socket.
 * @property {PlacedMessage} sent The server has stored a message of this client.
 * @property {PlacedMessage} failed A message has failed. Its conversation may be closed or gone.
 * @property {{conversation: Conversation | null, message: Message}} command
 * @property {{type: string, data: Record<string, unknown>}} event An event of the server.
 * @property {string} logout The app has called `logOut()`. The value is the user's uid.
 * @property {Error} error Work in the background has failed.
 * @property {import("./network/connection.js").Frame} frame For debugging. It can hold the token.
 */

/** The server lets nobody page beyond so many hits. */
const HITS_MAX = 1_000;

export class Chat {
  #session;

  /** @param {Options} options */
  constructor(options) {
    this.#session = new Session(options);
    /** Resolves when `uid` and `conversations` are known. Rejects if the login is refused. */
    this.ready = this.#session.connect();
    this.ready.catch(() => {}); // An app can look at `problem` instead.
  }

  get uid() {
    return this.#session.api.uid;
  }

  /** The absolute address below which the user's calls are. */
  get meAddress() {
    return this.#session.api.base;
  }

  /** After "lost" the client connects again by itself. After "ended" it does not. */
  get state() {
    return this.#session.connection.state;
  }

  /** True while the conversations come from the offline copy, and not yet from the server. */
  get isFromCopy() {
    return Boolean(this.#session.copy?.isShown);
  }

  /** Return the id by which the server knows this browser or phone, or "" if nothing keeps one. */
  deviceId() {
    return this.#session.deviceId;
  }

  /** Why the state is "lost" or "ended". */
  get problem() {
    return this.#session.connection.problem;
  }

  /** What the topology allows in `[me] features`. */
  get features() {
    return this.#session.api.features;
  }

  /** True if the server takes replies in threads. */
  get hasThreads() {
    return this.#session.hasThreads;
  }

  /** For how many seconds the user can edit and recall an own message. */
  get timeLimits() {
    return this.#session.api.timeLimits;
  }

  /** The number of messages after which bots stop answering each other, or 0. */
  get exchangeMessagesMax() {
    return this.#session.api.exchangeMessagesMax;
  }

  /** The server's rules for files, or null if it stores none. */
  get files() {
    return this.#session.api.files;
  }

  /** True while a message waits for its file. */
  get isUploading() {
    return this.#session.outbox.waiting.some(({ job }) => job);
  }

  /** True while a file waits that would not outlive the page. */
  get hasUnsavedFiles() {
    return this.#session.outbox.waiting.some(({ job }) => job && !job.isKept);
  }

  /** Rises with each change. */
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

  /** Pinned conversations stand first, then the newest. */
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

  /** @param {import("./message.js").Channel} channel A channel always gives the same object. */
  conversation(channel) {
    return this.#session.rooms.at(channel).conversation;
  }

  /** @param {string} uid */
  person(uid) {
    return this.conversation({ type: PERSON, id: uid });
  }

  /** @param {string} id */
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

  /** @param {Details & {name: string, members?: string[]}} group */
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

  /** @param {string} code The code of a link. The user need not be a member. */
  async previewLink(code) {
    return previewIn(await this.call("/group/preview", { code }));
  }

  /**
   * Join a group by a link, and return it. Return null if an admin must approve first.
   * @param {string} code
   */
  async join(code) {
    const joined = await this.call("/group/join", { code });
    if (joined.state !== "member") return null;
    const room = this.#session.rooms.at(channelIn(joined));
    await this.#session.rooms.read(room);
    return room.conversation;
  }

  /** @param {string} code The link by which the user has asked to join. */
  async withdrawRequest(code) {
    await this.call("/group/withdraw", { code });
  }

  /** Return the user's own reports with their outcomes, newest first. */
  async reports(limit = 100) {
    const pages = this.#session.api.pages("/report/list", {});
    return (await itemsIn(pages, "reports", limit)).map(reportIn);
  }

  /** Fetch a zip file with the user's data. Read the answer with `blob()`, or from `body`. */
  exportData() {
    return this.#session.api.download("/user/export");
  }

  /** Erase the user with all messages and files, for good. This ends the client. */
  async eraseAccount() {
    await this.call("/user/erase");
    this.close();
    await this.forget();
  }

  /**
   * Return what is known of a user now. The client reads the profile, and then reports a change.
   * @param {string} uid
   */
  profile(uid) {
    return this.#session.people.profile(uid);
  }

  /** @param {string} uid The uid stands in for a missing name. */
  nameOf(uid) {
    return this.#session.people.nameOf(uid);
  }

  /** @param {Details} details */
  async setProfile(details) {
    await this.#session.api.change("/user/profile_set", details);
    await this.#session.people.read(this.uid);
  }

  /** @param {import("./network/transfer.js").Source} file A picture. */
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
   * Return a safe address for `src` or `href`, or null. For a private file it is "" at first, and a
   * change follows. Call this at each drawing, because such an address expires.
   * @param {string} url The `url` or `cover` of `message.file`.
   * @param {import("./files/addresses.js").Variant} [variant]
   */
  fileAddress(url, variant) {
    return this.#session.addresses.known(url, variant);
  }

  /**
   * Fetch a file of this server. Read the answer with `blob()`, or as a stream from `body`.
   * @param {string} url
   * @param {{thumbnail?: boolean, signal?: AbortSignal}} [options]
   */
  download(url, options = {}) {
    return this.#session.addresses.download(url, options).catch((error) => {
      throw options.signal?.aborted ? error : asChatError(error);
    });
  }

  /** The uids that the user has blocked. The client reads them as it reads a profile. */
  get blocked() {
    return this.#session.people.blocked;
  }

  /** @param {string[]} uids */
  async block(uids, on = true) {
    await this.#session.api.change("/user/block", { uids, on });
    const { people, rooms } = this.#session;
    await Promise.all([people.readBlocked(), people.hidden && rooms.readAll()]);
  }

  /**
   * Wait until `isOnline` is known: of all people, or with `all: false` of those that the app has
   * looked at. It makes a call only if the server pushes no presence.
   */
  readPresence({ all = true } = {}) {
    return this.#session.presence.read(all);
  }

  /** Hide from everybody when the user was last online, or show it again. */
  async hideLastSeen(on = true) {
    await this.#session.api.change("/user/last_seen_hide", { on });
  }

  /**
   * Search the user's text messages, and with `captions` also the captions of files. `names`
   * adds the files with a matching name. With `highlight`, each text and caption is escaped HTML with <mark>.
   * @param {string} words
   * @returns {Promise<{hits: PlacedMessage[], total: number, hasMore: boolean, isIncomplete: boolean}>}
   */
  async search(words, { page = 1, highlight = false, captions = false, names = false } = {}) {
    const highlights = highlight ? ["payload.content"] : [];
    const types = captions || names ? [TEXT, ...KINDS.keys()] : [TEXT];
    const payload = { content: words, name: names ? words : undefined };
    const body = { payload, payload_types: types, page, highlights };
    const found = await this.#session.api.call("/plugins/wk.plugin.search/usersearch", body, 0);
    const { rooms } = this.#session;
    const shown = found.messages.filter(
      (/** @type {Json} */ row) => !rooms.at(channelIn(row)).hides(row.from_uid),
    );
    return {
      hits: shown.map((/** @type {Json} */ row) => ({
        conversation: this.conversation(channelIn(row)),
        message: Object.assign(storedMessage(row), { stream: null }),
      })),
      total: found.total,
      hasMore: page * found.limit < Math.min(found.total, HITS_MAX),
      isIncomplete: Boolean(found.incomplete),
    };
  }

  /**
   * Make any call under /me/. The client repeats it for 30 s while the cluster cannot answer.
   * @param {string} path The path without /me.
   * @param {object | null} body Null makes a GET.
   */
  call(path, body = {}) {
    return this.#session.api.call(path, body);
  }

  /** Start again after the state "ended". */
  connect() {
    if (this.state === "ended") this.ready = this.#session.connect();
    return this.ready;
  }

  /** End this client. */
  close() {
    this.#session.flushMarks();
    this.#session.connection.end(null);
  }

  /** End all logins of the user with this device flag. */
  async logOut() {
    this.#session.emit("logout", this.uid);
    this.#session.copy?.clear(); // The call fails without a network.
    await this.#session.api
      .logOut(this.#session.outbox.waiting.flatMap(({ job }) => (job?.places ? [job.places] : [])))
      .finally(() => this.#session.outbox.cancel());
    this.close();
    await this.forget();
  }

  /** Remove the offline copy and the unsent messages from this device. No login ends. */
  async forget() {
    this.#session.outbox.cancel();
    await this.#session.copy?.clear();
  }
}
