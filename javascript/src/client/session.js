// Connects the inner parts of a client: it hands out what arrives, and starts each catch-up.

import { asChatError, ChatError, hasEnded, nullIfRefused } from "./errors.js";
import { Addresses } from "./files/addresses.js";
import { Uploads } from "./files/uploads.js";
import { channelIn, pushedMessage, SYSTEM_UID } from "./message.js";
import { Api } from "./network/api.js";
import { Connection } from "./network/connection.js";
import { readDeviceId } from "./network/device_id.js";
import { LOGINS_KEY } from "./network/logins.js";
import { Logouts } from "./network/logouts.js";
import { Outbox, STORE_MS_MAX } from "./network/outbox.js";
import { isReactNative } from "./network/platform.js";
import { Presence } from "./presence.js";
import { Expiry } from "./state/expiry.js";
import { People } from "./state/people.js";
import { Rooms } from "./state/rooms.js";
import { sleep, within } from "./tasks.js";

/** @typedef {import("./chat.js").Events} Events */
/** @typedef {import("./message.js").Json} Json */
/**
 * A function that tells the client when the app is in the background. It calls `sleep` when the app
 * leaves the screen. It calls `wake` when the app is back, and when it gets a network in the
 * foreground. It returns a function that stops these calls.
 *
 * An open socket acknowledges messages, so the server would send no push notification. So on
 * `sleep`, the client closes its socket at once, and `markRead` does nothing. Uploads and unsent
 * messages stay. On `wake`, the client connects and catches up. Within five minutes, it first tries
 * its last gateway for 1.5 s.
 * @typedef {(client: {sleep: () => void, wake: () => void}) => () => void} Lifecycle
 */
/**
 * @typedef {object} Copy
 * @property {Promise<void>} loaded Resolves within a few seconds, also if the store fails.
 * @property {boolean} isShown True while the list is that of the store.
 * @property {boolean} isWorking False while the store keeps nothing new.
 * @property {import("./offline/unsent.js").Unsent} unsent The store of the outbox.
 * @property {() => Promise<void>} clear
 */
/**
 * The result of `offlineCopy`. Only the client calls it.
 * @typedef {(session: Session) => Copy} Offline
 */
/** @typedef {import("./state/room.js").Room} Room */
/**
 * The type of `threads`. Only the client calls it.
 * @typedef {(session: Session, channel: import("./message.js").Channel) => Room} NewRoom
 */

const CHECK_SECONDS = 3_600;
/** Without a cursor, nobody tells the client of lost events. */
const POLL_SECONDS = 60;
/** The first list waits so long for a silent socket. An earlier list would need a second read. */
const SOCKET_WAIT_MS_MAX = 2_000;
const WISHES = {
  enabled: true,
  receipts: true,
  presence: true,
  details: true,
  marks: true,
  track: true,
};

/**
 * Return false for the events that change no conversation of the user.
 * @param {string} type
 * @param {Json} data
 */
const isAboutRow = (type, { channel_id: id, kind }) =>
  id && !/^(report|room)\./.test(type) && !["asked", "declined", "requests"].includes(kind);

export class Session {
  revision = 0;
  hasThreads = false;
  /** @type {Record<string, boolean | undefined>} The WISHES that the last gateway has granted. */
  granted = {};
  /** @type {Set<{name: keyof Events, listener: (value: any) => void}>} */
  listeners = new Set();
  /** @type {People} */
  people = new People(this);
  /** @type {Expiry} */
  expiry = new Expiry(this);
  /** @type {Presence} */
  presence = new Presence(this);
  /** @type {Uploads} */
  uploads = new Uploads(this);
  /** @type {(read: {list?: Promise<void>}) => void} Ends the first list's wait. */
  #endWait = () => {};
  #checkSeconds;
  #checkedAt = 0;
  #checkTimer = 0;
  #isCheckDue = false;
  #changeTimer = 0;
  #watching = new AbortController();
  #lifecycle;

  /** @param {import("./chat.js").Options} options */
  constructor(options) {
    const { WebSocket = globalThis.WebSocket, checkSeconds } = options;
    if (!WebSocket) throw new TypeError('give the option WebSocket, for example from "ws"');
    if (checkSeconds !== undefined && !(checkSeconds >= 1 && checkSeconds <= 86_400)) {
      throw new RangeError("checkSeconds must be from 1 to 86400");
    }
    const { storage, lifecycle } = options;
    if (!lifecycle && isReactNative()) {
      throw new TypeError('give the option lifecycle, from "zmqim/phone"');
    }
    this.#lifecycle = lifecycle;
    /** @type {Rooms} */
    this.rooms = new Rooms(this, options.threads);
    this.systemName = options.systemName ?? "System";
    // With `details`, the gateway sends only the read marks that move a tick.
    this.wishes = { ...WISHES, details: !options.allReadEvents };
    this.#checkSeconds = checkSeconds;
    this.api = new Api(options, () => {
      if (options.watchOnly) return;
      for (const room of this.rooms.all) room.forget();
      this.start(this.rooms.readAll());
    });
    const startsOffline = !!(options.offline || (lifecycle && !globalThis.document));
    this.logouts = this.api.logouts = new Logouts(this.api, storage, startsOffline);
    /** @type {Copy | undefined} */
    this.copy = options.offline?.(this);
    this.deviceId = within(STORE_MS_MAX, readDeviceId(lifecycle && storage)).then((id) => id ?? "");
    this.addresses = new Addresses(this.api, () => this.changed());
    /** @type {Outbox} */
    this.outbox = new Outbox(this, storage);
    /** @type {Connection} */
    this.connection = new Connection(this.api, WebSocket, {
      // The copy must be in place before the first push.
      deviceId: async () => (await this.copy?.loaded, this.deviceId),
      wishes: () => this.wishes,
      changed: () => this.#takeState(),
      traced: (frame) => this.emit("frame", frame),
      notified: (method, params) => {
        if (options.watchOnly) return;
        if (method === "recv") this.#takeMessage(params);
        if (method === "event") this.#takeEvent(params.type, JSON.parse(params.data));
        this.changed();
      },
    });
  }

  /** Connect, and wait for the conversations: those of the copy, or else those of the server. */
  async connect() {
    const listed = this.api.watchOnly ? this.#logIn() : this.#readFirstList();
    this.#watch();
    this.start(this.logouts.resume());
    // `problem` has the error. After the pause, the app has drawn the list.
    this.drawn = listed.catch(() => {}).then(() => sleep(30));
    // At the first upload, the network may be weak, or an upgrade may have replaced the code.
    this.drawn
      .then(() => (this.api.files && !this.api.watchOnly ? this.api.storing() : null))
      .catch(() => {});
    await this.copy?.loaded;
    if (!this.copy?.isShown) await listed;
    await this.outbox.restore();
  }

  async #logIn() {
    const { connection } = this;
    connection.connect();
    while (connection.state !== "online") {
      await new Promise((resolve) => (this.#endWait = resolve));
      if (connection.state === "ended") throw connection.problem ?? hasEnded();
    }
  }

  /** The list also comes without a socket. */
  async #readFirstList() {
    const waiting = new Promise((resolve) => (this.#endWait = resolve));
    this.connection.connect();
    await this.copy?.loaded;
    let read;
    do read = await within(SOCKET_WAIT_MS_MAX, waiting);
    while (!read && !this.connection.isOpening);
    await (read?.list ?? this.rooms.readAll()).catch((/** @type {unknown} */ error) => {
      if (this.connection.state !== "ended") this.connection.end(asChatError(error));
      // A wrong topology is no refused login. `problem` names it.
      if (!this.connection.problem?.code.endsWith("_listener"))
        throw this.connection.problem ?? error;
    });
  }

  /**
   * Call each listener apart from the client's work, so that its error breaks nothing here.
   * @template {keyof Events} Name
   * @param {Name} name
   * @param {Events[Name]} value
   */
  emit(name, value) {
    for (const one of this.listeners) {
      if (one.name === name) queueMicrotask(() => one.listener(value));
    }
  }

  /** Tell the app soon that something has changed. */
  changed() {
    this.#changeTimer ||= setTimeout(() => {
      this.#changeTimer = 0;
      this.emit("change", ++this.revision);
    });
  }

  /** @param {Promise<unknown>} work Work for which nobody waits. */
  start(work) {
    work.catch((error) => error.code !== "ended" && this.emit("error", error));
  }

  /** Send the read marks that still wait. The socket is about to close. */
  flushMarks() {
    for (const room of this.rooms.all) room.marks.flush();
  }

  /** Follow the states of the app and of the page until the chat ends. */
  #watch() {
    this.#watching = new AbortController();
    const { signal } = this.#watching;
    const { connection } = this;
    const stop = this.#lifecycle?.({
      // Timers stop in the background, so the socket closes at once.
      sleep: () => {
        if (signal.aborted || connection.state === "asleep") return;
        this.flushMarks();
        connection.sleep();
      },
      wake: () => (connection.state === "asleep" ? connection.connect() : connection.hurry()),
    });
    if (stop) signal.addEventListener("abort", () => stop());
    if (!globalThis.document) return;
    const wake = () => {
      if (document.hidden) return;
      connection.hurry();
      if (this.#isCheckDue) this.#check();
    };
    for (const name of ["online", "pageshow", "visibilitychange"]) {
      addEventListener(name, wake, { signal });
    }
    // Without a network, only the browser can tell this tab of a logout in another tab.
    const since = Date.now();
    const takeLogout = (/** @type {StorageEvent} */ { key, newValue }) => {
      /** @type {import("./network/logins.js").LoginRecord[]} */
      const logins = key === LOGINS_KEY ? JSON.parse(newValue ?? "[]") : [];
      if (logins.some(({ name, endedAt = 0 }) => name === this.api.loginName && endedAt > since))
        connection.end(new ChatError("logged_out", "logged out"));
    };
    addEventListener("storage", takeLogout, { signal });
    addEventListener("pagehide", () => this.flushMarks(), { signal });
    // A browser can freeze a page with its socket. The user would then seem to be online.
    addEventListener("pagehide", () => connection.lose(), { signal });
  }

  #takeState() {
    const { state } = this.connection;
    clearTimeout(this.#checkTimer);
    this.expiry.sweep();
    if (state !== "online" && state !== "connecting") {
      this.#endWait({});
      for (const room of this.rooms.all) room.marks.takeLoss();
    }
    if (state === "ended") this.#watching.abort();
    if (this.connection.problem?.code === "logged_out") this.logouts.forget();
    if (state === "online") {
      this.start(this.#catchUp());
    }
    this.outbox.takeState();
    this.emit("state", state);
    this.changed();
  }

  async #catchUp() {
    if (this.api.watchOnly) return this.#endWait({});
    const { place } = this.connection;
    const granted = await this.connection.enable({ ...this.wishes, ...place }).catch(() => null);
    if (!granted) return; // The socket is lost, and the next one catches up.
    // After a resume, the gateway says what to read.
    if (place.cursor && granted.track) this.#planCheck();
    else await this.#readEverything();
  }

  /** @param {number} expired Retention may have removed the messages up to this time. */
  #readEverything(expired = 0) {
    for (const room of this.rooms.all) {
      const { timeline, history } = room;
      if (timeline.known.some(({ time }) => time <= expired)) history.cursor = "";
      room.markOld();
    }
    this.people.markOld();
    this.#planCheck(Date.now());
    const list = this.rooms.readAll();
    this.#endWait({ list });
    return list;
  }

  /** Give up the cursor, because a read of rows has failed for good. */
  distrust() {
    this.connection.place = {};
    this.#planCheck();
  }

  #planCheck(checkedAt = this.#checkedAt) {
    const { place, state } = this.connection;
    const ms = 1_000 * (this.#checkSeconds ?? (place.cursor ? CHECK_SECONDS : POLL_SECONDS));
    this.#checkedAt = checkedAt;
    clearTimeout(this.#checkTimer);
    if (state !== "online") return;
    this.#checkTimer = setTimeout(
      () => this.#check(),
      Math.min(ms, Math.max(0, checkedAt + ms - Date.now())),
    );
  }

  /** Read the whole list. A hidden page checks when it shows again. */
  #check() {
    this.#isCheckDue = Boolean(globalThis.document?.hidden);
    if (this.#isCheckDue) return;
    this.#planCheck(Date.now());
    // The list itself brings the names of its conversations.
    if (this.rooms.all.some((room) => room.isOpen)) this.people.markOld();
    this.start(this.rooms.readAll());
    for (const { isOpen, history } of this.rooms.all) {
      if (!isOpen || !history.isLoaded) continue;
      this.start(history.readTicks().catch(nullIfRefused));
      if (this.granted.track) this.start(history.readStreams());
    }
  }

  /** @param {Json} params */
  #takeMessage(params) {
    const { channelId: id, channelType: type, header } = params;
    const pushed = pushedMessage(params);
    const isStored = !header.syncOnce && !header.noPersist;
    // A push of the system account names no channel.
    const room = id || isStored ? this.rooms.at({ type, id: id || SYSTEM_UID }) : null;
    if (room && isStored) {
      const message = room.take(pushed, header.redDot);
      if (message) this.emit("message", { conversation: room.conversation, message });
      // Apps for 0.5 take the system's notices from this event.
      if (!id) this.emit("command", { conversation: null, message: pushed });
    } else if (pushed.payload.cmd !== "typing") {
      if (room?.hides(pushed.sender)) return;
      this.emit("command", { conversation: room?.conversation ?? null, message: pushed });
    } else if (pushed.sender !== this.api.uid) room?.takeTyping(pushed.sender);
  }

  /**
   * @param {string} type
   * @param {Json} data
   */
  #takeEvent(type, data) {
    if (type === "message_read.done") {
      if (data.channel_id) this.rooms.at(channelIn(data)).marks.takeAnswer(data);
      return;
    }
    if (type === "message_updates.ready") this.granted = data;
    if (type === "message_updates.stale") {
      for (const uid of data.uids ?? []) this.people.takeChange(uid);
      return this.start(data.all ? this.#readEverything(data.expired) : this.rooms.takeStale(data));
    }
    if (data.kind === "erase") this.people.takeChange(data.uid);
    if (type === "user.updated") {
      this.people.markOld();
      if (this.people.hidden && data.kind !== "profile") this.start(this.rooms.readAll());
    } else if (isAboutRow(type, data)) this.rooms.at(channelIn(data)).takeEvent(type, data);
    this.emit("event", { type, data });
  }
}
