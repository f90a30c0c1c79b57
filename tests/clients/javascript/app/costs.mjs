// node costs.mjs SIZE: counts the calls, trips and frames of the usual actions, in a group of SIZE.
import assert from "node:assert/strict";
import WebSocket from "ws";
import { address, API_KEY, backend, chatOf, eventually } from "./users.mjs";

const SIZE = Number(process.argv[2]);
const ONLINE = 6;
const uids = Array.from({ length: SIZE }, (_, index) => `costs${SIZE}-${index}`);
const team = { channel_id: `costs${SIZE}`, channel_type: 2 };
const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted));
const payload = btoa('{"type":1,"content":"hi"}');

let calls = [];
const answers = [];
const plainFetch = fetch;
globalThis.fetch = async (url, options) => {
  const answer = await plainFetch(url, options);
  if (url.includes("/me/")) calls.push(new URL(url).pathname.slice("/me".length));
  if (url.endsWith("/me/conversation/overview")) answers.push(await answer.clone().json());
  return answer;
};

/** Return the number of requests to partitions for which users have waited. */
async function trips() {
  const text = await (await fetch(`${address}/metrics`, { headers: { token: API_KEY } })).text();
  return Number(text.match(/^zmqim_gateway_user_requests_total\S* (\S+)/m)?.[1] ?? 0);
}

const chats = [];
const frames = new Map();

/** Return the costs of an action. `frames` is the highest count of a user, in both directions. */
async function costsOf(action) {
  const before = await trips();
  calls = [];
  frames.clear();
  await action();
  await new Promise((resolve) => setTimeout(resolve, 400)); // A needless call would come by now.
  return { calls, frames: Math.max(0, ...frames.values()), trips: (await trips()) - before };
}

/** Return the costs of the cheapest run. On a slow machine, the client can lose its patience. */
async function leastCostsOf(action) {
  const runs = [];
  for (let run = 0; run < 3; run++) runs.push(await costsOf(() => action(run)));
  return runs.sort((one, other) => one.calls.length - other.calls.length || one.frames - other.frames || one.trips - other.trips)[0];
}

function assertCosts(found, wanted) {
  console.log(JSON.stringify(found));
  assert.deepEqual(found.calls, wanted.calls);
  assert.ok(found.frames <= wanted.frames && found.trips > 0 && found.trips <= wanted.trips, JSON.stringify(found));
}

async function start(uid) {
  const chat = chatOf(uid);
  await chat.ready;
  await becomes(() => chat.state, "online");
  const { socket } = chat.link;
  const count = (frame) => /"ping"|"pong"|"result":null|presence/.test(frame) || frames.set(chat, 1 + (frames.get(chat) ?? 0));
  const send = socket.send.bind(socket);
  socket.send = (frame) => (count(frame), send(frame));
  socket.on("message", (frame) => count(String(frame)));
  chats.push(chat);
}

// Otherwise each first login stores a name, which the contacts then read.
for (const uid of uids.slice(0, ONLINE)) await backend("/user/profile_set", { uid, name: uid });
await backend("/channel", { ...team, subscribers: uids });
await backend("/message/send", { ...team, from_uid: uids[0], payload });
for (const uid of uids.slice(1, ONLINE)) {
  await backend("/message/send", { from_uid: uid, channel_id: uids[0], channel_type: 1, payload });
  await eventually(async () => assert.equal((await backend("/conversation/overview", { uid })).conversations.length, 2));
}
for (const uid of uids.slice(0, ONLINE - 3)) await start(uid);
const [ann, ben] = chats;

const openApp = await leastCostsOf((run) => start(uids[ONLINE - 3 + run]));
assertCosts(openApp, { calls: ["/login", "/conversation/overview"], frames: 0, trips: 4 });

const openChat = await leastCostsOf((run) => chats[run + 1].person(ann.uid).open());
assertCosts(openChat, { calls: ["/channel/open"], frames: 0, trips: 6 });

for (const chat of chats) chat.on("change", () => chat.conversations.forEach((one) => one.isLoaded && one.markRead()));
const read = await leastCostsOf(async (run) => {
  ann.person(ben.uid).send("hello");
  await becomes(() => ann.person(ben.uid).readSequence, run + 2);
});
assertCosts(read, { calls: [], frames: 4, trips: 1 });

const groups = chats.map((chat) => chat.group(team.channel_id));
const openGroup = await costsOf(() => Promise.all(groups.map((group) => group.open())));
assert.deepEqual([openGroup.calls, groups[1].members.length], [groups.map(() => "/channel/open"), Math.min(SIZE, 100)]);

const allRead = await leastCostsOf(async (run) => {
  groups[0].send("hello all");
  await becomes(() => [groups[0].readSequence, ...groups.map((one) => [one.last.sequence, one.unread])], [run + 2, ...groups.map(() => [run + 2, 0])]);
});
assertCosts(allRead, { calls: [], frames: 4, trips: ONLINE - 1 });
await eventually(async () => assert.equal((await groups[0].readers(groups[0].last)).count, ONLINE - 1));

const reaction = await leastCostsOf(async (run) => {
  await groups[run].react(groups[run].last, "👍");
  const shown = groups.map((_, index) => [{ emoji: "👍", count: run + 1, mine: index <= run }]);
  await becomes(() => groups.map((one) => one.last.reactions), shown);
});
assertCosts(reaction, { calls: ["/message/react"], frames: 1, trips: 2 });

const own = groups[0].last;
const changes = await costsOf(async () => {
  await groups[0].edit(own, "edited");
  await groups[0].pin(own);
  await becomes(() => groups.map((one) => one.pins.map(({ text }) => text)), groups.map(() => ["edited"]));
  await groups[0].recall(own);
  await becomes(() => groups.map((one) => [one.last.isDeleted, one.pins]), groups.map(() => [true, []]));
});
assert.deepEqual(changes.calls, ["/message/update", "/message/pin", "/message/recall"]);

// A lost event leaves a gap, and only its client reads.
ben.link.loses = (frame) => frame.includes("lost");
const gap = await costsOf(async () => {
  for (const emoji of ["lost", "next"]) await groups[0].react(groups[0].find(emoji === "lost" ? 2 : 3), emoji);
  await becomes(() => [2, 3].map((at) => groups[1].find(at).reactions[0]?.emoji), ["lost", "next"]);
});
assert.equal(gap.calls.filter((path) => path === "/channel/messageupdates").length, 1);

// A reconnect that cannot resume gets only the rows that have changed since the last list.
groups[0].close();
const { send } = WebSocket.prototype;
WebSocket.prototype.send = function (frame) {
  send.call(this, frame.replace(/"cursor":"\d+/, '"cursor":"0'));
};
for (const changed of [null, [team.channel_id]]) {
  answers.length = 0;
  if (changed) await backend("/message/send", { ...team, from_uid: ben.uid, payload });
  ann.link.socket.terminate();
  const list = await eventually(() => answers.find((one) => one.conversations.length + one.unchanged.length === ONLINE) ?? assert.fail());
  if (changed) assert.deepEqual(list.conversations.map((row) => row.channel_id), changed);
}
for (const chat of chats) chat.close();
