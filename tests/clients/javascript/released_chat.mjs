// Two users chat through the JavaScript client in a given folder, until the standard input ends.
// Then each user must show every message once, and in the same order.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";

const [folder, address] = process.argv.slice(2);
const { Chat } = await import(`${folder}/index.js`);
const uids = ["app-ann", "app-ben"];
const chats = uids.map((uid) => new Chat({ address, uid, token: () => `token-${uid}`, WebSocket }));
await Promise.all(chats.map((chat) => chat.ready));
const rooms = chats.map((chat, place) => chat.person(uids[1 - place]));
await Promise.all(rooms.map((room) => room.open()));
console.log("chatting");

let isOver = false;
process.stdin.on("end", () => (isOver = true)).resume();
const texts = [];
while (!isOver) {
  texts.push(`text ${texts.length}`);
  rooms[texts.length % 2].send(texts.at(-1));
  await sleep(700);
}

const shown = (room) => room.messages.filter((one) => one.sequence).map((one) => one.text);
const isWhole = (room) => shown(room).length >= texts.length;
for (let look = 0; look < 300 && !rooms.every(isWhole); look++) {
  for (const room of rooms) if (room.hasOlder) await room.loadOlder();
  await sleep(200);
}
assert.deepEqual(shown(rooms[0]).toSorted(), texts.toSorted());
assert.deepEqual(shown(rooms[1]), shown(rooms[0]));
for (const chat of chats) chat.close();
