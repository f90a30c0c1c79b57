// A user with live and resumed devices, each with all conversations open or closed.
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, request } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { ChatError } from "zmqim";
import { address, chatOf, eventually } from "../users.mjs";
import { differences, threadIn, viewOf } from "./views.mjs";

const agent = new Agent({ keepAlive: true });
const PATIENCE_SECONDS = Number(process.env.PATIENCE_SECONDS);
export const soon = (check) => eventually(check, PATIENCE_SECONDS);

const open = (conversation) => (threadIn(conversation) ?? conversation).open();

export class Watcher {
  /** The views of the last new client. */
  wanted = null;
  devices = [];
  /** True if a device was told to read everything. A failed resume ends so. */
  hasReadAll = false;

  constructor(uid, token, threads) {
    Object.assign(this, { uid, token, threads });
  }

  /** Return a client whose safety check never comes. */
  async newClient() {
    let calls = 0;
    const request = (...call) => (calls++, callOf(...call).finally(() => calls--));
    const chat = chatOf(this.uid, { token: () => this.token, request, sleeps: true, checkSeconds: 86_400, threads: this.threads });
    Object.assign(chat, { errors: [], isReading: () => calls > 0 });
    chat.on("error", (error) => chat.errors.push(error.message));
    chat.on("frame", ({ received }) => {
      if (!received.includes("message_updates.stale")) return;
      chat.isTold = true;
      this.hasReadAll ||= Boolean(JSON.parse(JSON.parse(received).params.data).all);
    });
    await chat.ready;
    return chat;
  }

  /** Start a live and a resumed device for each of the `states`, "open" and "closed". */
  async start(states) {
    for (const name of states.flatMap((state) => [`live, ${state}`, `resumed, ${state}`])) {
      this.devices.push({ name, chat: await this.newClient(), opened: new Set() });
    }
  }

  get #sleepers() {
    return this.devices.filter(({ name }) => name.startsWith("resumed")).map(({ chat }) => chat);
  }

  get isAsleep() {
    return this.#sleepers[0].state === "asleep";
  }

  sleep() {
    if (this.isAsleep) return;
    return Promise.all(this.#sleepers.map(({ link }) => (link.sleep(), once(link.socket, "close"))));
  }

  async wake() {
    for (const chat of this.#sleepers) chat.isTold = false;
    for (const { link } of this.#sleepers) link.wake();
    await soon(() => assert.ok(this.#sleepers.every(({ isTold }) => isTold), "a cursor got no answer"));
  }

  /** Take the views of a new client. */
  async look() {
    const chat = await this.newClient();
    try {
      const closed = await settledView(chat, false);
      await Promise.all(chat.conversations.map(open));
      const channels = chat.conversations.map(({ type, id }) => ({ type, id }));
      this.wanted = { closed, open: await settledView(chat, true), channels };
    } finally {
      chat.close();
    }
  }

  /** Wait until each device equals a new client. The server ends some work after its answer. */
  async compare(check) {
    let attempts = 0;
    await soon(async () => {
      if (attempts++) await this.look();
      check(this.wanted);
      const ends = await Promise.allSettled(this.devices.map((one) => this.#compare(one)));
      const faults = ends.flatMap(({ reason }, index) => (reason ? `${this.uid} (${this.devices[index].name}): ${reason.message}` : []));
      assert.ok(!faults.length, faults.join("\n"));
    });
    assert.deepEqual(this.devices.flatMap(({ chat }) => chat.errors.splice(0)), []);
  }

  async #compare({ name, chat, opened }) {
    const listed = this.wanted.channels.map((one) => chat.conversation(one));
    const close = (one) => (threadIn(one)?.close(), one.close(), opened.delete(one));
    const briefly = (check) => eventually(check, 2);
    const equals = (state) => {
      const found = differences(viewOf(chat, state === "open"), this.wanted[state], state);
      assert.ok(!found.length, found.slice(0, 4).join("; "));
    };
    for (const one of [...opened].filter((one) => !listed.includes(one))) {
      await briefly(() => assert.ok(one.isGone || !one.messages.length, `${one.id} stays`));
      close(one);
    }
    if (name.endsWith("closed")) await briefly(() => equals("closed"));
    try {
      await briefly(() => assert.ok(listed.every((one) => chat.conversations.includes(one)), "a row is missing"));
      await Promise.all(listed.map((one) => opened.has(one) || (opened.add(one), open(one))));
      await briefly(() => equals("open"));
    } finally {
      if (name.endsWith("closed")) opened.forEach(close);
    }
  }
}

/** Make a client's call. This takes much less processor time than `fetch`. */
async function callOf(path, body, accessToken, takeHeaders) {
  const headers = accessToken ? { authorization: `Bearer ${accessToken}` } : {};
  const sent = request(`${address}/me${path}`, { method: body ? "POST" : "GET", headers, agent });
  const [answer] = await once(sent.end(body && JSON.stringify(body)), "response");
  takeHeaders(new Map(Object.entries(answer.headers)));
  const found = await json(answer);
  if (answer.statusCode === 200) return found;
  throw new ChatError(found.code, `${path}: ${found.msg}`, { ...found, status: answer.statusCode });
}

/** Return the view after the reads that a first look causes. */
async function settledView(chat, isOpen) {
  viewOf(chat, isOpen);
  // A new client reads profiles 30 ms after its list. This timer starts later, so it ends later.
  await Promise.all([chat.readPresence(), sleep(30)]);
  do await sleep(10);
  while (chat.isReading());
  return viewOf(chat, isOpen);
}
