// node --import ./react_native.mjs SCRIPT: the client's modules get only React Native's globals.
// The script and Node.js itself keep theirs.
import { readFile } from "node:fs/promises";
import { register } from "node:module";
import { runInNewContext } from "node:vm";

export const phone = {
  /** While this is a list, the timers of the client wait in it. */
  stopped: null,
  /** The client's clock is so far ahead. */
  sleptMs: 0,
  /** Gets each upload first. It returns true if the upload is to go on. */
  takeUpload: () => true,
  /** The client's running timers, with their lengths. */
  timers: new Map(),
  /** The views of files that hold the phone's memory. */
  openBlobs: new Set(),
};

const stoppable = (set) => (work, ms) => {
  const run = () => (phone.stopped ? phone.stopped.push(run) : phone.timers.has(timer) && fire());
  const fire = () => (set === setTimeout && phone.timers.delete(timer), work());
  const timer = set(run, ms);
  phone.timers.set(timer, { ms, fire });
  return timer;
};
const clear = (timer) => (phone.timers.delete(timer), clearTimeout(timer));

/** It has no `stream` and no `arrayBuffer`. */
export class Blob {
  type = "";
  constructor(text) {
    Object.assign(this, { text, size: text.length });
  }
  slice(start, end) {
    return new Blob(this.text.slice(start, end)).open();
  }
  open() {
    phone.openBlobs.add(this);
    return this;
  }
  close() {
    phone.openBlobs.delete(this);
  }
}

/** As in React Native, `abort` reports nothing once the request has ended. */
class XMLHttpRequest {
  upload = {};
  headers = {};
  open(_, url) {
    this.url = url;
  }
  setRequestHeader(name, value) {
    this.headers[name] = value;
  }
  getResponseHeader(name) {
    return this.answer.headers.get(name);
  }
  abort() {}
  async send(file) {
    if (this.responseType === "blob") {
      this.response = await readFile(new URL(this.url)).then((bytes) => new Blob(bytes).open(), () => null);
      return this.response ? this.onload() : this.onerror();
    }
    if (!phone.takeUpload(this, file)) return;
    const body = file.uri ? await readFile(new URL(file.uri)) : file.text;
    this.upload.onprogress({ loaded: body.length, total: body.length });
    this.answer = await fetch(this.url, { method: "POST", headers: this.headers, body }).catch(() => null);
    if (!this.answer) return this.onerror();
    Object.assign(this, { status: this.answer.status, response: await this.answer.text() }).onload();
  }
}

/** Its signal has no `throwIfAborted`. */
class AbortController extends globalThis.AbortController {
  constructor() {
    super();
    Object.defineProperty(this.signal, "throwIfAborted", { value: undefined });
  }
}

// URL is missing here, because React Native's own is too incomplete to use.
phone.globals = {
  navigator: { product: "ReactNative" },
  performance: { now: () => performance.now() + phone.sleptMs },
  fetch: (...given) => fetch(...given),
  setTimeout: stoppable(setTimeout),
  setInterval: stoppable(setInterval),
  clearTimeout: clear,
  clearInterval: clear,
  ...{ AbortController, Blob, Response, URLSearchParams, XMLHttpRequest, atob, btoa, queueMicrotask },
};
phone.globals.globalThis = phone.globals;
globalThis.phone = phone;

for (const name of ["toSorted", "toReversed", "toSpliced", "with"]) delete Array.prototype[name];
const ofTheLanguage = runInNewContext("Object.getOwnPropertyNames(globalThis)");
const ofNode = Object.getOwnPropertyNames(globalThis).filter((name) => !ofTheLanguage.includes(name));
const names = new Set([...ofNode, ...Object.keys(phone.globals), "WebAssembly", "WeakRef", "Intl"]);
names.delete("phone");
const firstLine = `const {${[...names]}} = phone.globals;`;
const hook = `export async function load(url, context, next) {
  const found = await next(url, context);
  return url.includes("/zmqim/dist/") ? { ...found, source: ${JSON.stringify(firstLine)} + found.source } : found;
}`;
register(`data:text/javascript,${encodeURIComponent(hook)}`);
