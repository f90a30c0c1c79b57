// node trace.mjs: prints what the client sends for each action of `zmqim bench apps`. The test has
// given the user `real` a chat with `friend`, and the group `traced`.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { address, backend, chatOf, eventually } from "./users.mjs";

const steps = {};
const sent = [];
const timers = [];
const { fetch } = globalThis;
globalThis.setInterval = (work, ms) => (timers.push([ms, work]), 0);
globalThis.fetch = (url, options) => {
  if (url.startsWith(`${address}/me/`)) sent.push([url.slice(`${address}/me`.length), JSON.parse(options.body)]);
  return fetch(url, options);
};
class Socket extends WebSocket {
  send(text) {
    const { method, params = {} } = JSON.parse(text);
    sent.push([method, params]);
    super.send(text);
  }
}

async function step(name, action, isDone = () => true) {
  await action();
  await eventually(() => assert.ok(isDone(), name));
  await sleep(600); // A further call would come by now.
  steps[name] = sent.splice(0);
}

const chat = chatOf("real", { WebSocket: Socket, checkSeconds: undefined });
const [friend, group] = [chat.person("friend"), chat.group("traced")];
const hi = { from_uid: "friend", channel_id: "real", channel_type: 1, header: { red_dot: 1 }, payload: btoa("{}") };
await step("start", () => chat.ready.then(() => chat.readPresence()), () => chat.state === "online");
for (const [ms, work] of timers) await step(`every ${ms / 1000} s`, work);
await step("receive", () => backend("/message/send", hi), () => friend.unread === 1);
await step("open", () => friend.open().then(() => friend.markRead()));
await step("open a group", () => group.open().then(() => group.onlineUids));
await step("send", () => group.send("hello"), () => group.last.state === "sent");
await step("react", () => group.react(group.last, "👍"));
chat.close();
console.log(JSON.stringify(steps));
