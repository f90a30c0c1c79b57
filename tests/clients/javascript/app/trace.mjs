// node trace.mjs: prints what the client sends for each action of `zmqim bench apps`. The test has
// given the user `real` chats with `friend` and `other`, and the group `traced`. The screen does not
// show `other`.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { address, backend, chatOf, eventually } from "./users.mjs";

const steps = {};
const sent = [];
const timers = [];
const { fetch, setTimeout } = globalThis;
// The check of the list plans each of its rounds anew.
globalThis.setTimeout = (work, ms, ...values) =>
  ms > 600_000 ? setInterval(work, 60_000 * Math.round(ms / 60_000)) : setTimeout(work, ms, ...values);
globalThis.setInterval = (work, ms) => (timers.push([ms, work]), 0);
globalThis.fetch = (url, options) => {
  if (url.startsWith(`${address}/me/`)) sent.push([url.slice(`${address}/me`.length), JSON.parse(options.body ?? "{}")]);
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

let phone;
const lifecycle = (client) => ((phone = client), () => {});
const has = (name) => sent.some(([method, { type }]) => name === (type ?? method));
const chat = chatOf("real", { WebSocket: Socket, lifecycle, checkSeconds: undefined });
const [friend, group] = [chat.person("friend"), chat.group("traced")];
const hi = { from_uid: "friend", channel_id: "real", channel_type: 1, header: { red_dot: 1 }, payload: btoa("{}") };
chat.on("change", () => chat.conversations.length && friend.isOnline);
await step("start", () => chat.ready, () => has("presence.subscribe"));
for (const [ms, work] of [...timers]) await step(`every ${ms / 1000} s`, work);
await step("leave", phone.sleep);
await step("return", phone.wake, () => has("presence.subscribe"));
await step("receive", () => backend("/message/send", hi), () => friend.unread === 1);
await step("leave again", phone.sleep);
await step("miss a message", () => backend("/message/send", hi));
await step("return to a message", phone.wake, () => friend.unread === 2 && has("presence.subscribe"));
await step("open", () => friend.open().then(() => friend.markRead()));
await step("open a group", () => group.open().then(() => group.onlineUids));
await step("send", () => group.send("hello"), () => group.last.state === "sent");
await step("react", () => group.react(group.last, "👍"));
chat.close();
console.log(JSON.stringify(steps));
