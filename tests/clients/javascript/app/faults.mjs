// node faults.mjs SEED [PROCESS...]: four clients act at random while they sleep and their sockets break.
// The test kills each process whose name this script prints. Then each client must show the server's
// state. Under react_native.mjs their offline copies must have that state too.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { ChatError, GROUP } from "zmqim";
import { offlineCopy } from "zmqim/offline";
import { threads } from "zmqim/threads";
import { newTraveller } from "./traveller.mjs";
import { asyncStore, backend, chatOf, eventually, noNetwork, online } from "./users.mjs";

const STEPS = 240;
const [seed, ...victims] = process.argv.slice(2);
let draws = 0;
const below = (count) => createHash("sha256").update(`${seed} ${draws++}`).digest().readUInt32BE() % count;
const pick = (list) => list[below(list.length)];

const uids = ["ann", "ben", "cy"].map((name) => `${name}-${seed}`);
const stores = new Map(uids.map((uid) => [uid, asyncStore()]));
const copyOf = (uid) => globalThis.phone && { uid, offline: offlineCopy(stores.get(uid)) };
// The second user's app knows no threads, and shows a flat history.
const threadsOf = (uid) => uid !== uids[1] && { threads };
const chats = await Promise.all([...uids, uids[0]].map((uid) => online(uid, { sleeps: true, ...copyOf(uid), ...threadsOf(uid) })));
// The guest only comes and goes.
const guest = await online(`dan-${seed}`);
for (const uid of uids) guest.person(uid).send("hello");
const groupIds = [];
for (const chat of chats.slice(0, 2)) groupIds.push((await chat.createGroup({ name: "team", members: [...uids, guest.uid] })).id);
const placesOf = (chat) => [
  ...groupIds.map((id) => chat.group(id)),
  ...uids.filter((uid) => uid !== chat.uid).map((uid) => chat.person(uid)),
];
await Promise.all(chats.slice(0, 3).flatMap(placesOf).map((place) => place.open()));

const sent = [];
const send = ({ place, text, uid }) => sent.push([place, place.send(text, { mention: [uid] })]);
const reply = ({ place, thread, text, uid, on }) => sent.push([place, (thread ?? place).send(text, { mention: on ? [] : [uid] })]);
const ACTIONS = [
  ...Array(4).fill(reply),
  ({ thread, on }) => (on ? thread?.open() : thread?.close()),
  ({ thread, on }) => (on ? thread?.markRead() : thread?.follow(!thread.isFollowed)),
  ...Array(7).fill(send),
  ({ place, own, text }) => own && place.edit(own, text),
  ({ place, own }) => own && place.recall(own),
  ({ place, any, on }) => any && place.react(any, "👍", on),
  ({ place, any, on }) => any && place.pin(any, on),
  ({ place }) => place.markRead(),
  ({ place, on }) => (on ? place.open() : place.close()),
  ({ place, on }) => place.configure({ notify: pick(["all", "mentions", "none"]), pinned: on }),
  ({ group, uid, on }) => (on ? group.add(uids) : group.remove([uid])),
  ({ group, uid, on }) => group.setRole([uid], on ? "admin" : "member"),
  ({ group, text }) => group.update({ name: text }),
  ({ chat, text }) => victims.length && chat.setProfile({ name: text }),
  ({ chat, group }) => [chat.conversations.map((one) => one.isOnline), group.onlineUids],
  ({ on }) => (on ? guest.connect() : guest.close()),
  async function breakSocket({ chat: { link } }) {
    const { socket } = link;
    link.loses = (_, one) => one === socket; // The server still gets what the client sends.
    await sleep(below(500));
    socket.terminate();
  },
  async function lockPhone({ chat: { link } }) {
    link.sleep();
    await sleep(below(500));
    link.wake();
  },
];

async function act(step) {
  const chat = pick(chats);
  const place = pick(placesOf(chat));
  const root = pick(place.messages.slice(0, 2));
  const thread = chat.hasThreads && root?.id ? place.threads?.of(root) : null;
  const messages = [...place.messages, ...(thread?.messages ?? [])];
  const any = pick(messages);
  const own = pick(messages.filter(({ sender }) => sender === chat.uid));
  const group = chat.group(pick(groupIds));
  try {
    await pick(ACTIONS)({ chat, place, thread, group, any, own, uid: pick(uids), on: below(3) > 0, text: `step ${step}` });
  } catch (error) {
    if (!(error instanceof ChatError)) throw error;
  }
}

// The traveller has its own draws, so that a seed gives it the same steps at any speed.
let travels = 0;
const pickTravel = (list) => list[createHash("sha256").update(`${seed} travel ${travels++}`).digest().readUInt32BE() % list.length];
const traveller = await newTraveller(`eve-${seed}`, pickTravel, { hasKills: victims.length > 0 });

const killSteps = victims.map(() => 20 + below(STEPS - 20));
const running = [];
for (let step = 0; step < STEPS; step++) {
  victims.forEach((name, index) => killSteps[index] === step && console.log(name));
  running.push(act(step));
  if (step % 3 === 0) await traveller.act(step);
  await sleep(victims.length ? 80 : 30);
}
await Promise.all([...running, traveller.check()]);

const textOf = (row) => (row && !row.is_deleted ? JSON.parse(atob(row.payload)).content : "");
const named = (uid, { id, type }) => ({ login_uid: uid, channel_id: id, channel_type: type });
const historyOf = async (uid, place, part) => (await backend("/channel/messagesync", { ...named(uid, place), limit: STEPS, ...part })).messages;

function badgesOf({ followed, unread }) {
  const roots = (list) => list.map((one) => one.sequence);
  return { followed: roots(followed), unread: roots(unread), mentioned: roots(unread.filter((one) => one.isMentioned)) };
}

function compareRows({ messages }, rows) {
  assert.deepEqual(
    messages.filter((one) => one.state !== "failed").map((one) => [one.id, one.sender, one.text, one.reactions, one.thread?.count]),
    rows.map((row) => [row.message_idstr, row.from_uid, textOf(row), row.reactions ?? [], row.thread?.count]),
  );
}

async function compareList(chat) {
  const { conversations: rows, unresolved } = await backend("/conversation/overview", { uid: chat.uid });
  assert.deepEqual([chat.state, unresolved], ["online", []]);
  const shown = chat.conversations.filter((one) => one.time).map((one) => [
    one.id, one.title, one.unread, one.isMentioned, one.notify, one.isPinned, one.role, one.last?.text ?? "",
  ]);
  const stored = rows.map((row) => [
    row.channel_id, row.title, row.unread, row.mentioned, row.notify, row.pinned, row.role, textOf(row.last_message),
  ]);
  assert.deepEqual(shown.sort(), stored.sort());
  for (const row of rows) {
    const list = chat.conversation({ type: row.channel_type, id: row.channel_id }).threads;
    const { followed = [], unread = [], mentioned = [] } = row.threads ?? {};
    if (list) assert.deepEqual(badgesOf(list), { followed, unread, mentioned });
  }
}

async function compareMessages(uid, place) {
  await place.loadOlder();
  const rows = await historyOf(uid, place);
  compareRows(place, place.threads ? await historyOf(uid, place, { roots_only: true }) : rows);
  for (const root of new Set(place.threads && rows.flatMap((row) => row.thread_seq ?? []))) {
    await place.thread(root).open();
    compareRows(place.thread(root), await historyOf(uid, place, { thread: root }));
  }
  assert.deepEqual(place.pins.map((one) => one.id), rows.filter((row) => row.is_pinned).map((row) => row.message_idstr));
  const numbers = rows.map((row) => row.client_msg_no).filter(Boolean);
  assert.equal(new Set(numbers).size, numbers.length);
  if (place.type !== GROUP) return;
  const roles = ({ members }) => members.map((one) => [one.uid, one.role]);
  assert.deepEqual(roles(place), roles(await backend("/channel/members", named(uid, place))));
}

async function compareReadMarks(uid, place) {
  const own = place.messages.findLast((one) => one.id && one.sender === uid && !one.isDeleted);
  if (!own) return;
  const { read_seq: furthest } = await backend("/message/receipts", { ...named(uid, place), message_id: own.id });
  assert.equal(place.readSequence >= own.sequence, furthest >= own.sequence, `${uid} in ${place.id}`);
}

async function comparePresence(chat) {
  const places = chat.conversations.filter((one) => one.time);
  await chat.readPresence();
  const rows = await chat.call("/online", { channels: places.map((one) => named(undefined, one)) });
  assert.deepEqual(places.map((one) => [...one.onlineUids].sort()), rows.map((row) => row.uids));
}

/** A start without a network must show what the client shows. */
async function compareCopy(chat) {
  const offline = offlineCopy(asyncStore(new Map(stores.get(chat.uid).items)));
  const later = chatOf(chat.uid, { uid: chat.uid, offline, token: noNetwork, ...threadsOf(chat.uid) });
  const newest = ({ messages }) => messages.filter((one) => one.id).slice(-10).map((one) => [one.id, one.text, one.reactions, one.isPinned]);
  const factsOf = (place) => [place.id, place.title, place.unread, place.last?.text, newest(place), place.threads && badgesOf(place.threads)];
  const shownBy = ({ conversations }) => conversations.filter((one) => one.time).map(factsOf).sort();
  try {
    await eventually(() => assert.ok(later.isFromCopy));
    assert.deepEqual(shownBy(later), shownBy(chat));
  } finally {
    later.close();
  }
}

await eventually(() => assert.deepEqual(sent.filter(([, one]) => one.state === "sending"), []), 90);
for (const chat of chats) {
  await eventually(() => compareList(chat), 40);
  for (const place of chat.conversations) {
    await place.open();
    await eventually(() => compareMessages(chat.uid, place));
    await eventually(() => compareReadMarks(chat.uid, place));
    const own = sent.filter(([where, one]) => where === place && one.state === "sent" && !one.threadRoot).map(([, one]) => one.id);
    assert.deepEqual(place.messages.map((one) => one.id).filter((id) => own.includes(id)), own);
  }
  await eventually(() => comparePresence(chat), 60);
  if (!globalThis.phone) continue;
  // With the next list, the client writes again what a slower tab has removed.
  chat.link.sleep();
  chat.link.wake();
  await eventually(() => compareCopy(chat), 40);
}
assert.ok(sent.filter(([, one]) => one.state === "sent").length > STEPS / 6);
for (const chat of [...chats, guest]) chat.close();
