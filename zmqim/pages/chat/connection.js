// A client for the JSON-RPC protocol over WebSocket (docs/build/json-rpc.md). It connects again by itself.
//
//     const connection = new Connection(person, address);
//     connection.addEventListener("recv", (event) => event.detail);     also "event" for streams and changes
//     connection.addEventListener("state", () => connection.state);
//     const { messageSeq } = await connection.request("send", { … });

import { record } from "../calls.js";

const PING_MS = 25_000;
const SILENCE_MS_MAX = 10_000;
const PAUSE_MS = 500;
const PAUSE_MS_MAX = 4_000;

/** The reason code of a login with a wrong token. */
export const WRONG_TOKEN = 2;

/** The connection ended before the answer. The request may have been carried out. */
export class ConnectionLost extends Error {}

/** The server refused a request. `code` is a reason code of WKProto. */
export class RequestRefused extends Error {
  constructor({ code, message }) {
    super(message);
    this.code = code;
  }
}

export class Connection extends EventTarget {
  /** "connecting", "online", "lost" (connects again soon) or "ended" (the server ended the login). */
  state = "connecting";
  /** The reason code with which the server ended or refused the login. */
  reason = 0;
  /** The words with which the server refused the login, if it did. */
  refusal = "";
  /** True once a socket has opened. From then on the address is known to be right. */
  hasOpened = false;
  #person;
  #address;
  #socket = null;
  #waiting = new Map();
  #count = 0;
  #pause = PAUSE_MS;
  #retry = 0;
  #ping = 0;
  #silence = 0;

  /** `address` returns a promise of the WebSocket's address. */
  constructor(person, address) {
    super();
    this.#person = person;
    this.#address = address;
    addEventListener("online", () => this.#connectSoon());
    addEventListener("pageshow", (event) => event.persisted && this.#connectSoon());
    addEventListener("pagehide", () => this.#socket?.close());
    document.addEventListener("visibilitychange", () => !document.hidden && this.#connectSoon());
    this.connect();
  }

  /** Connect now, also after another login has ended this connection. */
  async connect() {
    clearTimeout(this.#retry);
    this.#retry = 0;
    if (this.state === "ended") this.#change("connecting");
    try {
      this.#use(new WebSocket(await this.#address()));
    } catch {
      this.#lose();
    }
  }

  /** Send a request, and return its result. Throw `ConnectionLost` or `RequestRefused`. */
  request(method, params) {
    const id = String(++this.#count);
    if (this.#socket?.readyState !== WebSocket.OPEN) return Promise.reject(new ConnectionLost());
    const text = JSON.stringify({ jsonrpc: "2.0", id, method, params });
    this.#socket.send(text);
    return new Promise((resolve, reject) => this.#waiting.set(id, { resolve, reject, text, method }));
  }

  #use(socket) {
    this.#socket = socket;
    this.#expect(SILENCE_MS_MAX);
    socket.onopen = () => this.#logIn();
    socket.onclose = () => socket === this.#socket && this.#lose();
    socket.onmessage = ({ data }) => {
      if (socket !== this.#socket) return;
      clearTimeout(this.#silence);
      this.#take(JSON.parse(data), data);
    };
  }

  async #logIn() {
    this.hasOpened = true;
    const { uid, token, device } = this.#person;
    try {
      await this.request("connect", { uid, token, deviceId: device, deviceFlag: 1 });
    } catch (error) {
      if (error instanceof RequestRefused) this.#end(error.code, error.message);
      return;
    }
    this.#pause = PAUSE_MS;
    clearInterval(this.#ping);
    this.#ping = setInterval(() => {
      this.#expect(SILENCE_MS_MAX);
      this.request("ping").catch(() => {});
    }, PING_MS);
    this.#change("online");
  }

  #take(message, text) {
    const asked = this.#waiting.get(message.id);
    if (asked) {
      this.#waiting.delete(message.id);
      if (asked.method !== "ping") {
        record({ method: "WS", path: asked.method, body: asked.text, answer: text, status: "↑" });
      }
      if (message.error) asked.reject(new RequestRefused(message.error));
      else asked.resolve(message.result);
      return;
    }
    record({ method: "WS", path: message.method, body: null, answer: text, status: "↓" });
    if (message.method === "disconnect") {
      this.#end(message.params.reasonCode);
      return;
    }
    if (message.method === "recv") {
      const { header, messageId, messageSeq } = message.params;
      const ack = { header, messageId, messageSeq };
      this.#socket.send(JSON.stringify({ jsonrpc: "2.0", method: "recvack", params: ack }));
    }
    this.dispatchEvent(new CustomEvent(message.method, { detail: message.params }));
  }

  /** Give up this socket if the server sends nothing for a while. */
  #expect(milliseconds) {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.#lose(), milliseconds);
  }

  #lose() {
    this.#drop();
    if (this.state === "ended") return;
    this.#change("lost");
    clearTimeout(this.#retry);
    this.#retry = setTimeout(() => this.connect(), this.#pause * (0.75 + Math.random() / 2));
    this.#pause = Math.min(2 * this.#pause, PAUSE_MS_MAX);
  }

  #end(reason, refusal = "") {
    this.refusal = refusal;
    this.reason = reason;
    this.#change("ended");
    this.#drop();
  }

  #drop() {
    clearInterval(this.#ping);
    clearTimeout(this.#silence);
    const socket = this.#socket;
    this.#socket = null;
    socket?.close();
    const waiting = [...this.#waiting.values()];
    this.#waiting.clear();
    for (const { reject } of waiting) reject(new ConnectionLost());
  }

  #connectSoon() {
    if (this.#retry) this.connect();
  }

  #change(state) {
    if (state === this.state) return;
    this.state = state;
    this.dispatchEvent(new CustomEvent("state"));
  }
}
