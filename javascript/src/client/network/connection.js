// A client for JSON-RPC over WebSocket (docs/build/json-rpc.md). It connects again by itself.

import { asChatError, ChatError } from "../errors.js";
import { randomDigits } from "../message.js";
import { pauseAfter } from "../tasks.js";
import { noSocket } from "./api.js";

/** @typedef {import("../message.js").Json} Json */
/**
 * The state of a connection. After "lost", the client reconnects by itself. After "ended", it does
 * not. It is "asleep" while `lifecycle` says that the app is in the background.
 * @typedef {"connecting" | "online" | "lost" | "asleep" | "ended"} State
 */
/**
 * The JSON of a request and its response, or of a notification, whose `sent` is null.
 * @typedef {{method: string, sent: string | null, received: string}} Frame
 */
/**
 * @typedef {object} Owner
 * @property {() => Promise<string>} deviceId Returns the lasting start of the device id.
 * @property {() => object} wishes Returns the events that a first socket asks for.
 * @property {() => void} changed The state or the problem has changed.
 * @property {(method: string, params: Json) => void} notified
 * @property {(frame: Frame) => void} traced
 */

const PING_MS = 25_000;
const SILENCE_MS_MAX = 10_000;
const ENABLE = "message_updates.enable";
const READY = "message_updates.ready";
/** The close code of a gateway that stops. All its apps come back, so they spread over this time. */
const TRY_AGAIN_LATER = 1013;
const RETURN_MS_MAX = 5_000;
/** An app that returns within this time tries its last address, before it asks for one. */
const ADDRESS_MS_MAX = 300_000;
/** The host of that address may be gone. Then its socket neither opens nor fails. */
const LAST_ADDRESS_WAIT_MS = 1_500;
const WRONG_TOKEN = 2;
const BANNED = 19;
/** After so many failures without any open socket, the client blames the address. */
const ATTEMPTS_MAX = 2;
/**
 * While HTTP does not answer, only the first attempts open a socket, and then each third. Firefox
 * delays a socket after each failed one, by up to a minute, and forgets that after a quiet minute.
 * So there it is each 32nd.
 */
const BLIND_ATTEMPTS_MAX = 4;
const BLIND_EVERY = /Firefox\//.test(globalThis.navigator?.userAgent) ? 32 : 3;

export const lost = () => new ChatError("unreachable", "there is no connection", { status: 0 });

export class Connection {
  /** @type {State} */
  state = "connecting";
  /** @type {ChatError | null} */
  problem = null;
  /** @type {{cursor?: string, heard?: number}} With this, the next socket resumes the last one. */
  place = {};
  /** @type {import("../live/watches.js").Watches | undefined} Set by the first `chat.watch`. */
  watches;
  /** The number of events on this socket. */
  #count = { heard: 0 };
  /** The server's clock minus this device's. */
  #skew = 0;
  #api;
  #owner;
  #Socket;
  /** Each client is a device of its own. A second session of one device would end the first. */
  device = randomDigits();
  #address = "";
  /** Until this time, the next attempt needs no new address. */
  #addressUntil = 0;
  /** @type {WebSocket | null} */
  #socket = null;
  /** @type {Map<string, {method: string, sent: string, resolve: Function, reject: Function}>} */
  #waiting = new Map();
  /** @type {{resolve: Function, reject: Function} | null} */
  #enabling = null;
  /** @type {Promise<Record<string, boolean | undefined>> | null} The answer to an early enable. */
  #early = null;
  #requests = 0;
  #attempt = 0;
  #failures = 0;
  #hasOpened = false;
  /** True for the one attempt after a refusal. Later, the new token can have expired too. */
  #isTokenFresh = false;
  #retry = 0;
  #ping = 0;
  #silence = 0;

  /**
   * @param {import("./api.js").Api} api
   * @param {new (address: string) => any} Socket
   * @param {Owner} owner
   */
  constructor(api, Socket, owner) {
    this.#api = api;
    this.#Socket = Socket;
    this.#owner = owner;
  }

  /** The server's time. */
  get now() {
    return Date.now() + this.#skew;
  }

  /** True while the socket has not reached the server. */
  get isOpening() {
    return this.#socket?.readyState === 0;
  }

  async connect() {
    const knowsAddress = Date.now() < this.#addressUntil;
    this.#drop();
    const attempt = this.#attempt;
    if (this.state === "ended" || this.state === "asleep") this.#change("connecting", null);
    try {
      if (knowsAddress) {
        const askIfSilent = () => attempt === this.#attempt && this.isOpening && this.connect();
        setTimeout(askIfSilent, LAST_ADDRESS_WAIT_MS);
      } else {
        this.#address = await this.#api.socketAddress().catch((error) => {
          if (!this.#hasOpened) throw error;
          const failures = this.#failures;
          if (error.isTemporary && failures > BLIND_ATTEMPTS_MAX && failures % BLIND_EVERY) {
            throw lost();
          }
          return this.#address; // The socket may work while the HTTP listener is away.
        });
      }
      const token = await this.#api.token();
      const deviceId = (await this.#owner.deviceId()) + this.device;
      if (attempt === this.#attempt) this.#use(new this.#Socket(this.#address), token, deviceId);
    } catch (thrown) {
      if (attempt !== this.#attempt) return;
      const error = asChatError(thrown);
      if (error.isTemporary) this.lose(error);
      else this.end(error);
    }
  }

  /** Skip the pause before the next attempt. */
  hurry() {
    if (this.#retry) this.connect();
  }

  /** Close the socket, and open none until `connect`. */
  sleep() {
    this.#drop();
    if (this.state === "online") this.#addressUntil = Date.now() + ADDRESS_MS_MAX;
    this.#change("asleep", null);
  }

  /**
   * Send a request. After a temporary error, the server may have carried it out.
   * @param {string} method
   * @param {object} [params]
   * @returns {Promise<Json>}
   */
  request(method, params) {
    const socket = this.#socket;
    if (!socket || socket.readyState !== socket.OPEN) return Promise.reject(lost());
    const id = String(++this.#requests);
    const sent = JSON.stringify({ jsonrpc: "2.0", id, method, params });
    socket.send(sent);
    return new Promise((resolve, reject) =>
      this.#waiting.set(id, { method, sent, resolve, reject }),
    );
  }

  /**
   * Ask for events. Return the wishes that this gateway grants: it leaves out those it does not know.
   * @param {object} wishes
   * @returns {Promise<Record<string, boolean | undefined>>}
   */
  enable(wishes) {
    if (this.#early) return this.#early;
    return new Promise((resolve, reject) => {
      this.#enabling = { resolve, reject };
      this.request("event", { type: ENABLE, data: wishes }).catch((error) =>
        error.isTemporary ? reject(error) : resolve({}),
      );
    });
  }

  /**
   * Send an event. If the server answers, it does so with an event.
   * @param {string} type
   * @param {object} data
   */
  signal(type, data) {
    this.#notify("event", { type, data });
  }

  /**
   * @param {string} method
   * @param {object} params
   */
  #notify(method, params) {
    this.#socket?.send(JSON.stringify({ jsonrpc: "2.0", method, params }));
  }

  /** Give up this socket, and connect again after a pause. */
  lose(problem = lost(), isGatewayAway = false) {
    if (this.state === "asleep") return;
    this.#drop();
    // One failure may be this device's network. After two, other apps probably wait too.
    const isSpread = (++this.#failures > 1 && this.#hasOpened) || isGatewayAway;
    const pause = isSpread
      ? pauseAfter(1) + Math.random() * RETURN_MS_MAX
      : pauseAfter(this.#failures);
    this.#retry = setTimeout(() => this.connect(), pause + (this.watches?.returnMs() ?? 0));
    this.#change("lost", problem);
  }

  /** @param {ChatError | null} problem */
  end(problem) {
    this.#drop();
    this.place = {};
    this.#api.forgetToken();
    this.#change("ended", problem);
  }

  /**
   * @param {WebSocket} socket
   * @param {string} token
   * @param {string} deviceId
   */
  #use(socket, token, deviceId) {
    this.#socket = socket;
    this.#count = { heard: 0 };
    this.#expectFrame();
    socket.onopen = () => socket === this.#socket && this.#logIn(token, deviceId);
    socket.onerror = () => socket === this.#socket && this.#fail();
    socket.onclose = ({ code }) => socket === this.#socket && this.#fail(code === TRY_AGAIN_LATER);
    socket.onmessage = ({ data }) => socket === this.#socket && this.#take(String(data));
  }

  #fail(isGatewayAway = false) {
    const isWrongAddress = !this.#hasOpened && this.#failures >= ATTEMPTS_MAX;
    this.lose(isWrongAddress ? noSocket(this.#address) : lost(), isGatewayAway);
  }

  /**
   * @param {string} token
   * @param {string} deviceId
   */
  async #logIn(token, deviceId) {
    // During an upgrade, a gateway can still reject an early enable. So only one socket tries it.
    const isEarly = !this.#hasOpened && this.#api.savesTrips && !this.#api.watchOnly;
    this.#hasOpened = true;
    const attempt = this.#attempt;
    const { uid, deviceFlag } = this.#api;
    try {
      const connecting = this.request("connect", { uid, token, deviceId, deviceFlag });
      if (isEarly) {
        this.#early = new Promise((resolve, reject) => (this.#enabling = { resolve, reject }));
        this.#early.catch(() => {}); // The login can fail first.
        this.signal(ENABLE, this.#owner.wishes());
      }
      await connecting;
    } catch (thrown) {
      const { isTemporary, message, reason } = asChatError(thrown);
      if (!isTemporary) this.#takeRefusal("login_failed", message, reason);
      return;
    }
    if (attempt !== this.#attempt) return;
    this.#failures = 0;
    this.#ping = setInterval(() => {
      this.#expectFrame();
      this.request("ping").catch(() => {});
    }, PING_MS);
    this.#change("online", null);
  }

  /**
   * A wrong token may only have expired, so a fresh token gets one chance.
   * @param {string} code
   * @param {string} message
   * @param {number} reason
   */
  #takeRefusal(code, message, reason) {
    if (reason === WRONG_TOKEN && !this.#isTokenFresh) {
      this.#api.forgetToken();
      this.lose();
      this.#isTokenFresh = true;
    } else this.end(new ChatError(reason === BANNED ? "banned" : code, message, { reason }));
  }

  /** @param {string} received */
  #take(received) {
    clearTimeout(this.#silence);
    const { id, method, params, result, error } = JSON.parse(received);
    const asked = this.#waiting.get(id);
    this.#owner.traced({ method: asked?.method ?? method, sent: asked?.sent ?? null, received });
    if (this.watches?.take(method, params)) return;
    if (method === "recv") {
      const { header, messageId, messageSeq } = params;
      this.#notify("recvack", { header, messageId, messageSeq });
    }
    if (method === "event") this.#count.heard += 1;
    if (method === "event" && params.type === READY) {
      const granted = JSON.parse(params.data);
      this.place = Object.assign(this.#count, { cursor: granted.cursor });
      this.#skew = params.timestamp - Date.now();
      this.#enabling?.resolve(granted);
    }
    if (asked) {
      this.#waiting.delete(id);
      const { code = "refused", hint, retry_after } = error?.data ?? {};
      if (!error) asked.resolve(result);
      else
        asked.reject(new ChatError(code, error.message, { reason: error.code, hint, retry_after }));
    } else if (method === "disconnect") {
      this.#takeRefusal("logged_out", params.reason, params.reasonCode);
    } else this.#owner.notified(method, params);
  }

  #expectFrame() {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.#fail(), SILENCE_MS_MAX);
  }

  #drop() {
    this.#attempt += 1;
    clearInterval(this.#ping);
    clearTimeout(this.#silence);
    clearTimeout(this.#retry);
    this.#retry = this.#addressUntil = 0;
    const socket = this.#socket;
    this.#socket = this.#early = null;
    socket?.close();
    for (const { reject } of this.#waiting.values()) reject(lost());
    this.#waiting.clear();
    this.#enabling?.reject(lost());
  }

  /**
   * @param {State} state
   * @param {ChatError | null} problem
   */
  #change(state, problem) {
    if (this.state === "asleep") this.#api.wokeAt = performance.now();
    if (state === "asleep") this.#api.wokeAt = Infinity;
    this.#isTokenFresh = false;
    this.state = state;
    this.problem = problem;
    this.#api.hasEnded = state === "ended";
    this.#owner.changed();
  }
}
