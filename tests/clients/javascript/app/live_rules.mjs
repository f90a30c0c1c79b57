// The rules of a watch that need a huge or slow crowd. A scripted socket plays the gateway.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { Chat } from "zmqim";

const ROOM = { channel_id: "stage", channel_type: 9 };
const sockets = [];
class Socket {
  OPEN = 1;
  readyState = 1;
  constructor() {
    sockets.push(this);
    setImmediate(() => this.onopen());
  }
  send(text) {
    const { id, method } = JSON.parse(text);
    const error = { code: 11, message: "refused", data: { code: "channel_type_closed" } };
    const answer = method === "send" ? { id, error } : { id, result: {} };
    if (id) setImmediate(() => this.onmessage({ data: JSON.stringify(answer) }));
  }
  close() {}
}
const tell = (method, params) => sockets.at(-1).onmessage({ data: JSON.stringify({ method, params }) });
const event = (name, data) => tell("event", { type: `room.${name}`, data: JSON.stringify({ ...ROOM, ...data }) });
function push(sequence, sender = "ann") {
  const place = { channelId: "stage", channelType: 9, messageId: `${sequence}`, messageSeq: sequence };
  tell("recv", { ...place, header: {}, fromUid: sender, payload: { type: 1, content: `${sequence}` } });
}
const turn = () => new Promise((resolve) => setImmediate(resolve));

const request = async () => ({ ws_addr: "ws://gateway.test" });
const chat = new Chat({ address: "http://gateway.test", watchOnly: true, WebSocket: Socket, request });
const room = await chat.watch("stage");
await chat.ready;
event("entered", { messages: [], pins: [], people: [], hosts: [], viewers: 10_000, settings: {} });
const skips = () => [...room.skips].map(([message, count]) => [message.sequence, count]);

// An entry names the long messages that it left out.
const stored = [1, 4].map((sequence) => ({ message_seq: sequence, message_idstr: `${sequence}`, payload: btoa("{}") }));
event("entered", { messages: stored, left_out: [2, 3, 5] });
push(6);
assert.deepEqual(skips(), [[4, 2], [6, 1]]);
event("entered", { messages: [] });

// A deleted message passes its gap on to the next message.
event("skipped", { count: 4 });
push(5);
event("skipped", { count: 2 });
push(8);
assert.deepEqual(skips(), [[5, 4], [8, 2]]);
event("changed", { deleted: [5] });
assert.deepEqual(skips(), [[8, 6]]);

// A pause keeps its messages and their senders' names, and edits reach them.
event("people", { people: [{ uid: "ann", name: "Ann", avatar: "" }] });
room.pause();
for (let sequence = 9; sequence < 5_109; sequence++) {
  event("people", { people: [{ uid: `u${sequence}`, name: "Fan", avatar: "" }] });
  push(sequence, `u${sequence}`);
}
const payload = btoa(JSON.stringify({ type: 1, content: "edited" }));
event("changed", { messages: [{ message_seq: 8, message_idstr: "8", from_uid: "ann", payload }] });
assert.deepEqual([room.messages.map((one) => one.text), room.missed], [["edited"], 5_100]);
assert.deepEqual(["ann", "u9", "u5108"].map((uid) => room.nameOf(uid)), ["Ann", "u9", "Fan"]);
const [pushedOut] = room.messages;
room.pause(false);
assert.deepEqual([room.messages.length, room.messages.at(-1).sequence], [200, 5_108]);

// An app that has rendered none of the newest messages gets no empty list.
for (const [last, length, missed] of [[room.messages[149], 150, 50], [pushedOut, 200, 0]]) {
  room.pause(true, last);
  assert.deepEqual([room.messages.length, room.missed], [length, missed]);
  room.pause(false);
}
assert.throws(() => room.send("hello"), { code: "guest" });
await assert.rejects(chat.call("/user/blocked"), { code: "guest" });

// The wait after a lost socket is 0.5 s, and here half of 1 ms for each viewer.
mock.method(Math, "random", () => 0.5);
mock.timers.enable({ apis: ["setTimeout"] });
sockets[0].onclose({ code: 1006 });
for (const [ms, count] of [[5_499, 1], [1, 2]]) {
  mock.timers.tick(ms);
  await turn();
  assert.equal(sockets.length, count);
}
mock.timers.reset();

// The console names the key that keeps users from writing.
const logged = mock.method(console, "error", () => {});
const token = () => `e30.${btoa('{"sub":"ann"}')}.x`;
const user = new Chat({ address: "http://gateway.test", token, watchOnly: true, WebSocket: Socket, request });
const own = await user.watch("stage");
await user.ready;
event("entered", { messages: [], pins: [], people: [], hosts: [], viewers: 1, settings: {} });
const message = own.send("hello");
for (let turns = 0; turns < 10; turns++) await turn();
assert.equal(message.problem.code, "channel_type_closed");
assert.match(logged.mock.calls[0].arguments[0], /"live" to channel_types/);
process.exit(0);
