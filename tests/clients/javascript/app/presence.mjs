// node presence.mjs NAME: one case about who is online.
import assert from "node:assert/strict";
import WebSocket from "ws";
import { backend, eventually, online } from "./users.mjs";

const [name] = process.argv.slice(2);
const run = Date.now();
const becomes = (read, wanted, seconds) => eventually(() => assert.deepEqual(read(), wanted), seconds);
const write = (from, to) => backend("/message/send", { from_uid: from, channel_id: to, channel_type: 1, payload: btoa("{}") });

const calls = [];
const intervals = [];
const { fetch, setInterval } = globalThis;
globalThis.fetch = (url, options) => (url.includes("/me/") && calls.push(new URL(url).pathname), fetch(url, options));
globalThis.setInterval = (work, ms) => (intervals.push([work, ms]), setInterval(work, ms));

/** Return Ann, who has a chat with Ben and one with Cy, and Ben. Cy is offline. */
async function friends(options) {
  const [ann, ben, cy] = ["ann", "ben", "cy"].map((one) => `${one}-${run}`);
  await Promise.all([write(ben, ann), write(cy, ann)]);
  await eventually(async () => assert.equal((await backend("/conversation/sync", { uid: ann })).length, 2));
  const other = await online(ben);
  intervals.length = 0;
  return [await online(ann, options), other];
}

const dots = (chat) => chat.conversations.filter((one) => one.isOnline).map((one) => one.id);

const CASES = {
  async pushed() {
    const [ann, ben] = await friends();
    const group = await ann.createGroup({ name: "team", members: [ben.uid] });
    await group.open();
    await becomes(() => [dots(ann), group.onlineUids], [[ben.uid], [ben.uid]]);
    ben.close();
    await becomes(() => [dots(ann), group.onlineUids], [[], []]);
    const { lastSeen } = ann.person(ben.uid);
    if (ann.features.includes("last_seen")) assert.ok(run - 2000 <= lastSeen && lastSeen <= Date.now());
    else assert.equal(lastSeen, 0);
    await ben.connect();
    ann.link.socket.terminate();
    await becomes(() => [dots(ann), group.onlineUids], [[ben.uid], [ben.uid]]);
    assert.ok(!calls.includes("/me/online"));
    return [ann, ben];
  },

  async hidden() {
    const [ann, ben] = await friends();
    await ben.hideLastSeen();
    const named = new Set();
    ann.on("event", ({ type, data }) => type === "presence.changed" && data.channels.forEach((row) => named.add(row.channel_id)));
    await becomes(() => ann.person(ben.uid).isOnline, true);
    await ann.readPresence({ all: false });
    assert.deepEqual([...named], [ben.uid]);
    await ann.readPresence();
    await becomes(() => named.size, 2);
    await becomes(() => dots(ann), [ben.uid]);
    ben.close();
    await becomes(() => dots(ann), []);
    assert.equal(ann.person(ben.uid).lastSeen, 0);
    return [ann];
  },

  /** The script runs the client's timers of one minute, and asks as often as /chat/. */
  async minute() {
    const [ann, ben] = await friends({ checkSeconds: undefined });
    await becomes(() => dots(ann), [ben.uid]);
    for (let count = -1; count < calls.length; await new Promise((end) => setTimeout(end, 1000))) count = calls.length;
    calls.length = 0;
    for (const [work, ms] of intervals) for (let due = ms; due <= 60_000; due += ms) work();
    for (let poll = 0; poll < 12; poll++) await ann.readPresence();
    await new Promise((end) => setTimeout(end, 1000));
    assert.ok(calls.length <= 1, calls.join());
    assert.deepEqual(dots(ann), [ben.uid]);
    return [ann, ben];
  },

  /** The gateway grants tracking only with its second answer. */
  async tracked_late() {
    const waits = [];
    const { setTimeout } = globalThis;
    globalThis.setTimeout = (work, ms, ...rest) => (waits.push(ms), setTimeout(work, ms, ...rest));
    let socket;
    class Untracked extends WebSocket {
      send(text) {
        socket = this;
        super.send(text.replace('"track":true', '"track":false'));
      }
    }
    const [ann, ben] = await friends({ checkSeconds: undefined, WebSocket: Untracked });
    await becomes(() => dots(ann), [ben.uid]);
    calls.length = waits.length = 0;
    const events = { ready: { enabled: true, presence: true, track: true, cursor: "1:a:b" }, stale: { all: true } };
    for (const [name, data] of Object.entries(events)) {
      const params = { type: `message_updates.${name}`, timestamp: Date.now(), data: JSON.stringify(data) };
      socket.emit("message", JSON.stringify({ method: "event", params }));
    }
    assert.ok(waits.some((ms) => ms > 3_000_000));
    await becomes(() => calls.includes("/me/conversation/overview"), true);
    assert.deepEqual(dots(ann), [ben.uid]);
    return [ann, ben];
  },

  async polled() {
    const [ann, ben] = await friends();
    await ann.readPresence();
    assert.deepEqual([dots(ann), calls.filter((path) => path === "/me/online").length], [[ben.uid], 1]);
    ben.close();
    await eventually(async () => (await ann.readPresence(), assert.deepEqual(dots(ann), [])));
    return [ann];
  },

  /** The test stops the gateway when this script prints its name. */
  async restart() {
    const uids = Array.from({ length: 24 }, (_, index) => `app-${index}-${run}`);
    await Promise.all(uids.map((uid, index) => write(uids.at(index - 1), uid)));
    const chats = await Promise.all(uids.map((uid) => online(uid)));
    const seeAll = () => chats.map((chat, index) => chat.person(uids.at(index - 1)).isOnline).every(Boolean);
    await becomes(seeAll, true);
    const returns = [];
    const offline = [];
    chats.forEach((chat, index) => {
      chat.on("state", (state) => state === "online" && returns.push(Date.now()));
      chat.on("event", ({ data }) => {
        offline.push(...(data.channels ?? []).filter((row) => row.channel_id === uids.at(index - 1) && !row.uids.length));
      });
    });
    console.log("gateway-1");
    await becomes(() => [returns.length >= uids.length, seeAll()], [true, true], 90);
    assert.deepEqual(offline, []);
    assert.ok(Math.max(...returns) - Math.min(...returns) > 1500);
    return chats;
  },
};

for (const chat of await CASES[name]()) chat.close();
