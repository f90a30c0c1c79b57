// What the scripts share. They run in a project that has installed the packed client.
import { createHmac } from "node:crypto";
import { availableParallelism, loadavg } from "node:os";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { Chat } from "zmqim";

export const { ADDRESS: address, API_KEY, SECRET } = process.env;

export function jwtOf(uid, seconds = 3600) {
  const iat = Math.floor(Date.now() / 1000);
  const claims = { iss: "app", aud: "chat", sub: uid, name: uid.toUpperCase(), iat, exp: iat + seconds };
  const parts = [{ alg: "HS256" }, claims].map((one) => Buffer.from(JSON.stringify(one)).toString("base64url"));
  return [...parts, createHmac("sha256", SECRET).update(parts.join(".")).digest("base64url")].join(".");
}

let networkCount = 0;

/** Return a network that `set(false)` takes away. The dots in its address tell its calls from others. */
export function newNetwork() {
  const network = { isUp: true, sockets: [], address: address + "/.".repeat(++networkCount) };
  const { fetch } = globalThis;
  globalThis.fetch = async (url, options) =>
    !network.isUp && url.startsWith(`${network.address}/me`) ? noNetwork() : fetch(url, options);
  network.set = (isUp) => {
    network.isUp = isUp;
    if (!isUp) for (const socket of network.sockets.splice(0)) socket.terminate();
  };
  return network;
}

/**
 * Return a client. `link.socket` is its newest socket, which drops the frames that `link.loses`.
 * Under react_native.mjs or with `sleeps`, the client also follows `link.sleep` and `link.wake`.
 */
export function chatOf(uid, { network, sleeps = globalThis.phone, ...options } = {}) {
  const link = { socket: null, sockets: [], loses: () => false };
  class Socket extends WebSocket {
    constructor(url) {
      if (network?.isUp === false) noNetwork();
      super(url);
      network?.sockets.push(this);
      link.sockets.push((link.socket = this));
    }
    emit(name, ...values) {
      return (name === "message" && link.loses(String(values[0]), this)) || super.emit(name, ...values);
    }
  }
  // Without the periodic check, only pushes, events and the catch-up can make a test pass.
  const usual = { address, token: () => jwtOf(uid), WebSocket: Socket, checkSeconds: 3600 };
  if (network) usual.address = network.address;
  if (sleeps) usual.lifecycle = (client) => (Object.assign(link, client), () => {});
  return Object.assign(new Chat({ ...usual, ...options }), { link });
}

/** Return a client that gets events. */
export async function online(uid, options) {
  const chat = chatOf(uid, options);
  const listens = new Promise((resolve) => chat.on("frame", ({ method }) => method === "event" && resolve()));
  await Promise.all([chat.ready, listens]);
  return chat;
}

/** Return a store like AsyncStorage. `items` has its content. */
export function asyncStore(items = new Map()) {
  const later = (work) => async (key, value) => (await setImmediate(), work(key, value));
  return {
    items,
    getItem: later((key) => items.get(key) ?? null),
    setItem: later((key, value) => void items.set(key, value)),
    removeItem: later((key) => void items.delete(key)),
    getAllKeys: later(() => [...items.keys()]),
  };
}

export function noNetwork() {
  throw new Error("there is no network");
}

/** Run the cases that the command names, or else all. An error names its case. */
export async function runCases(cases, { together = false } = {}) {
  const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(cases);
  const run = (name) => cases[name](name).catch((cause) => Promise.reject(new Error(name, { cause })));
  if (together) await Promise.all(names.map(run));
  else for (const name of names) await run(name);
}

export async function backend(path, body) {
  const answer = await fetch(address + path, { method: "POST", headers: { token: API_KEY }, body: JSON.stringify(body) });
  if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
  return answer.json();
}

/** Return the bound of a wait at the present load, as helpers/machine/patience.py does. */
export const stretched = (seconds) => seconds * Math.min(Math.max(loadavg()[0] / availableParallelism(), 1), 4);

/** Repeat `check` until it throws nothing. */
export async function eventually(check, seconds = stretched(20)) {
  const end = Date.now() + 1000 * seconds;
  for (let pause = 20; ; pause = Math.min(2 * pause, 1000)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
      await sleep(pause);
    }
  }
}
