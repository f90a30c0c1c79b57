// node returns.mjs METRICS OTHER_SOCKET: counts the calls and rows of an app that starts, returns and
// rests, with 100 and with 1,000 conversations. Then it checks an expiry, an erasure and a slow server.
import assert from "node:assert/strict";
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { backend, chatOf, eventually } from "./users.mjs";

const [metrics, otherSocket] = process.argv.slice(2);
const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted), 60);
const write = (from_uid, more) => backend("/message/send", { from_uid, channel_id: "ann", channel_type: 1, payload: btoa("{}"), ...more });

let calls = [];
let delay = async () => {};
const plainFetch = fetch;
globalThis.fetch = async (url, options) => {
  const path = url.split("/me/")[1];
  if (path) calls.push(path);
  await delay(path);
  return plainFetch(url, options);
};

/** The client's timers, so that two minutes can pass at once. */
const timers = new Map();
for (const kind of ["Timeout", "Interval"]) {
  const [set, clear] = [globalThis[`set${kind}`], globalThis[`clear${kind}`]];
  globalThis[`set${kind}`] = (work, ms, ...rest) => {
    const timer = set(() => (kind === "Timeout" && timers.delete(timer), work(...rest)), ms);
    if (new Error().stack.split("\n")[2].includes("node_modules/zmqim")) timers.set(timer, { work, ms });
    return timer;
  };
  globalThis[`clear${kind}`] = (timer) => (timers.delete(timer), clear(timer));
}

const rowsRead = () => eventually(async () => Number((await (await plainFetch(metrics)).text()).match(/^zmqim_storage_read_work_total\S* (\S+)/m)[1]));

async function costsOf(action) {
  const before = await rowsRead();
  calls = [];
  await action();
  await sleep(400); // A needless call would come by now.
  return { calls: [...calls], rows: (await rowsRead()) - before };
}

/** Return the cheapest of three runs, because an idle cluster also reads now and then. */
async function leastCostsOf(action) {
  const runs = [await costsOf(action), await costsOf(action), await costsOf(action)];
  return runs.sort((one, other) => one.rows - other.rows)[0];
}

let isElsewhere = false;
const nextAddresses = [];
class Socket extends WebSocket {
  constructor(url) {
    super(nextAddresses.shift() ?? (isElsewhere ? otherSocket : url));
  }
}

async function start() {
  const chat = chatOf("ann", { WebSocket: Socket, sleeps: true, checkSeconds: undefined });
  chat.on("event", ({ data }) => (chat.isTracked ||= data.track));
  await chat.ready;
  return chat;
}

async function returnAfter(chat, absence) {
  const told = new Promise((resolve) => chat.on("frame", ({ received }) => received.includes("updates.stale") && resolve()));
  chat.link.sleep();
  await absence();
  chat.link.wake();
  await told;
}

for (isElsewhere of [true, false]) {
  await eventually(async () => {
    const chat = await start();
    chat.close();
    assert.ok(chat.isTracked);
  });
}

let count = 0;
for (const size of [100, 1000]) {
  while (count < size) await Promise.all(Array.from({ length: 20 }, () => write(`friend-${count++}`)));
  await eventually(async () => assert.equal((await backend("/conversation/overview", { uid: "ann", limit: 1000 })).conversations.length, size));
  let chat;
  const started = await costsOf(async () => (chat = await start()));
  assert.deepEqual(started.calls, ["login", ...Array(Math.ceil(size / 200)).fill("conversation/overview")]);
  const place = chat.person("friend-0");
  await place.open();
  const here = await leastCostsOf(() => returnAfter(chat, () => {}));
  const elsewhere = await leastCostsOf(() => returnAfter(chat, () => (isElsewhere = !isElsewhere)));
  const quiet = await leastCostsOf(() => [...timers.values()].forEach(({ work, ms }) => ms > 20_000 && ms <= 120_000 && work()));
  console.log(JSON.stringify({ size, started, here, elsewhere, quiet }));
  assert.ok([...timers.values()].some(({ ms }) => ms > 3_000_000));
  assert.deepEqual([here.calls, elsewhere.calls, quiet.calls], [[], [], []]);
  assert.ok(started.rows > size && started.rows <= 27 * size);
  assert.ok(Math.max(here.rows, elsewhere.rows) <= started.rows / 5 && quiet.rows <= started.rows / 30);
  const { length } = place.messages;
  const changed = await costsOf(async () => {
    await returnAfter(chat, () => write("friend-0"));
    await becomes(() => place.messages.length, length + 1);
  });
  assert.ok(changed.calls.length <= 3, changed.calls.join());
  chat.close();
}

// A slow login causes no second list, and a push during a slow page no second page.
let ann;
delay = (path) => path === "login" && sleep(2200);
assert.equal((await costsOf(async () => (ann = await start()))).calls.length, 6);
const place = ann.person("friend-1");
delay = (path) => path === "channel/open" && write("friend-1").then(() => becomes(() => place.last.sequence > 1, true));
assert.deepEqual((await costsOf(() => place.open())).calls, ["channel/open"]);
delay = () => {};

// If the last gateway has become silent, a returning app asks for another one, and never seems lost.
const silent = createServer((socket) => socket.on("error", () => {}).unref()).unref();
await new Promise((resolve) => silent.listen(0, "127.0.0.1", resolve));
const states = [];
ann.on("state", (state) => states.push(state));
const moved = await costsOf(() => returnAfter(ann, () => nextAddresses.push(`ws://127.0.0.1:${silent.address().port}`)));
assert.deepEqual([moved.calls[0], states], ["route", ["asleep", "connecting", "online"]]);

await backend("/user/profile_set", { uid: "friend-1", name: "Ben" });
await becomes(() => place.title, "Ben");
await write("friend-1", { expire: 4 });
await becomes(() => place.messages.length, 3);
await becomes(() => [place.messages.length, place.last], [2, null]);
await backend("/user/erase", { uid: "friend-1" });
await becomes(() => [place.title, place.messages.every((one) => one.isDeleted)], ["friend-1", true]);
ann.close();
