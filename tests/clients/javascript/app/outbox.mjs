// node outbox.mjs [NAME...]: what a user does without a network, and what the user then sees.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { SYSTEM_UID } from "zmqim";
import { offlineCopy } from "zmqim/offline";
import { asyncStore, backend, chatOf, eventually, jwtOf, newNetwork, noNetwork, online, runCases } from "./users.mjs";

const becomes = (read, wanted) => eventually(async () => assert.deepEqual(await read(), wanted), 40);
const has = (store, text, wanted = true) => becomes(() => [...store.items].join().includes(text), wanted);
const shown = (place) => place.messages.map((one) => `${one.file?.name ?? one.text} ${one.problem?.code ?? one.state}`);
const rowsOf = async (uid) => (await backend("/conversation/overview", { uid })).conversations;
const file = (name, size = 10) => new File([Uint8Array.from({ length: size }, (_, at) => at)], name);

function receive(uid, content, fields = {}) {
  const payload = btoa(JSON.stringify({ type: 1, content }));
  return backend("/message/send", { from_uid: "pal", channel_id: uid, channel_type: 1, header: { red_dot: 1 }, payload, ...fields });
}

/** Return a device without a network, whose copy has one unread message of "pal". */
async function offlineDevice(uid, keeping) {
  const [store, network] = [asyncStore(), newNetwork()];
  async function start(options) {
    const chat = chatOf(uid, { uid, network, offline: offlineCopy(store, keeping), ...options });
    await chat.ready;
    return Object.assign(chat, { pal: chat.person("pal") });
  }
  await receive(uid, "hello");
  await becomes(async () => (await rowsOf(uid)).length, 1);
  const first = await start();
  await first.pal.open();
  await has(store, " messages ");
  first.close();
  network.set(false);
  return { store, network, start };
}

// A case can skip the 30 s of the client's patience.
const now = performance.now.bind(performance);
let skippedMs = 0;
performance.now = () => now() + skippedMs;

const CASES = {
  async long_tunnel(uid) {
    const network = newNetwork();
    let attempts = 0;
    function upload(path) {
      if (attempts++ && network.isUp) return { url: "https://example.com/a", name: path.split("name=")[1] };
      network.set(false);
      skippedMs += 31_000;
      throw new Error("there is no network");
    }
    const chat = await online(uid, { network, upload });
    const first = chat.person("pal").sendFile(file("file1"));
    const second = chat.person("pal").sendFile(file("file2"), { replyTo: first });
    await becomes(() => [chat.state, chat.hasUnsavedFiles], ["lost", true]);
    network.set(true);
    await becomes(() => [shown(chat.person("pal")), second.replyTo], [["file1 sent", "file2 sent"], 1]);
    chat.close();
  },

  async files_over_a_restart(uid) {
    const { store, network, start } = await offlineDevice(uid, { fileBytesMax: 50_000 });
    const before = await start();
    before.pal.discard(before.pal.sendFile(file("discarded")));
    before.pal.sendFile(file("kept", 30_001), { fields: { album: 7 } });
    await becomes(() => before.hasUnsavedFiles, false);
    before.pal.sendFile(file("above the bound", 30_000));
    before.pal.sendFile(file("empty", 0));
    await has(store, " bytes 0");
    assert.ok(before.hasUnsavedFiles);
    before.close();
    await becomes(() => before.isUploading, false);
    network.set(true);
    const after = await start();
    await becomes(() => shown(after.pal).sort(), ["above the bound file_lost", "empty sent", "hello sent", "kept sent"]);
    const { url, album } = after.pal.find(2).payload;
    assert.deepEqual([album, await (await after.download(url)).arrayBuffer()], [7, await file("", 30_001).arrayBuffer()]);
    await has(store, "unsent", false);
    after.close();
  },

  async discard_beside_the_first_list(uid) {
    const { store, network, start } = await offlineDevice(uid);
    await backend("/channel", { channel_id: uid, channel_type: 2, subscribers: ["pal"] });
    let letListPass;
    const listMayPass = new Promise((resolve) => (letListPass = resolve));
    const { fetch } = globalThis;
    globalThis.fetch = async (url, options) => {
      if (url.startsWith(`${network.address}/me/conversation/`)) await listMayPass;
      return fetch(url, options);
    };
    network.set(true);
    const { getAllKeys } = store;
    let beforeKeys = null;
    store.getAllKeys = async () => (await beforeKeys?.(), getAllKeys());
    const chat = await start();
    const place = chat.group(uid);
    const dropped = place.send("dropped");
    await has(store, `failed ${dropped.number}`);
    // After the first list, the client looks for failed messages of an earlier start.
    beforeKeys = () => (place.discard(dropped), sleep(100));
    letListPass();
    await has(store, "dropped", false);
    assert.deepEqual(shown(place), []);
    chat.close();
  },

  async unseen_failure(uid) {
    const { store, network, start } = await offlineDevice(uid);
    const failed = [];
    async function restart() {
      network.set(false);
      const chat = await start();
      chat.on("failed", ({ message }) => failed.push(message.text));
      network.set(true);
      return [chat, chat.group(uid)];
    }
    const group = { channel_id: uid, channel_type: 2 };
    await backend("/channel", { ...group, subscribers: ["pal"] });
    let [chat, place] = await restart();
    const [, dropped] = [place.send("refused"), place.send("dropped")];
    await has(store, `failed ${dropped.number}`);
    place.discard(dropped);
    await has(store, "dropped", false);
    const [refused] = shown(place);
    for (let count = 0; count < 2; count++) {
      chat.close();
      [chat, place] = await restart();
      await becomes(() => [shown(place), failed], [[refused], ["refused", "dropped", "refused"]]);
      await has(store, "isTold");
    }
    await backend("/channel/subscriber_add", { ...group, subscribers: [uid] });
    await receive(uid, "welcome", group);
    await eventually(() => place.open());
    await becomes(() => shown(place), ["welcome sent", refused]);
    await has(store, " failed ", false);
    await eventually(() => {
      place.retry(place.messages[1]);
      assert.deepEqual(shown(place), ["welcome sent", "refused sent"]);
    });
    chat.close();
  },

  async retry_without_the_bytes(uid) {
    const { store, network, start } = await offlineDevice(uid);
    network.set(true);
    await backend("/channel", { channel_id: uid, channel_type: 2, subscribers: ["pal"] });
    const before = await start();
    const { number } = before.group(uid).sendFile(file("photo"));
    await has(store, `failed ${number}`);
    await has(store, "unsent", false);
    before.close();
    const after = await start();
    const place = after.group(uid);
    await becomes(() => shown(place), shown(before.group(uid)));
    place.retry(place.messages[0]);
    await becomes(() => [shown(place), after.isUploading], [["photo file_lost"], false]);
    after.close();
  },

  async closed_tab(uid) {
    const { store, network, start } = await offlineDevice(uid);
    network.set(true);
    const stays = await start();
    await becomes(() => stays.isFromCopy, false);
    const closes = await start({ token: noNetwork });
    closes.pal.send("older");
    closes.pal.sendFile(file("photo"));
    await has(store, " bytes ");
    stays.pal.send("newer");
    await becomes(() => [shown(stays.pal), stays.isUploading], [["hello sent", "older sent", "newer sent"], false]);
    closes.close();
    await becomes(() => shown(stays.pal).slice(3), ["photo sent"]);
    stays.close();
  },

  async expired_login(name) {
    const ENDS = [[true, "expiry", 3], [false, "expiry", 1], [true, "logout", 1], [true, "discard", 2]];
    const runs = ENDS.map(async ([keepUnsent, end, count]) => {
      const uid = `${name}-${keepUnsent}-${end}`;
      const { store, network, start } = await offlineDevice(uid, { keepUnsent });
      const before = await start({ token: () => jwtOf(uid, -100) });
      before.pal.send("queued");
      const photo = before.pal.sendFile(file("photo"));
      await has(store, " bytes ");
      network.set(true);
      await becomes(() => before.problem?.code, "login_failed");
      await has(store, "hello", false);
      if (end === "logout") await assert.rejects(before.logOut(), { code: "ended" });
      if (end === "discard") {
        await becomes(() => photo.progress, null);
        before.pal.discard(photo);
        await has(store, " bytes ", false);
      }
      await has(store, "unsent", count > 1);
      const after = await start();
      await after.pal.open();
      await becomes(() => shown(after.pal), ["hello sent", "queued sent", "photo sent"].slice(0, count));
      after.close();
    });
    await Promise.all(runs);
  },

  async mark_over_a_restart(uid) {
    const { store, network, start } = await offlineDevice(uid);
    const before = await start();
    before.pal.markRead();
    await has(store, " read {");
    before.close();
    await receive(uid, "not seen");
    const after = await start();
    assert.equal(after.unread, 0);
    network.set(true);
    await becomes(async () => [(await rowsOf(uid))[0].read_seq, after.unread], [1, 1]);
    await has(store, " read {", false);
    after.close();
  },

  async crossed_messages(uid) {
    const [ann, ben] = await Promise.all([online(`${uid}-ann`), online(uid)]);
    for (const [from, to] of [[ann, ben], [ben, ann]]) {
      const message = from.person(to.uid).send("are you there?");
      await becomes(() => message.state, "sent");
    }
    await ben.person(ann.uid).open();
    ben.person(ann.uid).markRead();
    await becomes(() => ann.person(uid).readSequence, 1);
    for (const chat of [ann, ben]) chat.close();
  },

  async each_read_event(uid) {
    const [watcher, reader] = await Promise.all([online(uid, { allReadEvents: true }), online(`${uid}-reader`)]);
    const readers = new Set();
    watcher.on("event", ({ type, data }) => type === "message_read" && readers.add(data.uid));
    const { id } = await watcher.createGroup({ name: "Team", members: [reader.uid, "pal"] });
    await receive(id, "hello", { channel_type: 2 });
    await becomes(() => reader.unread, 1);
    reader.group(id).markRead();
    await becomes(() => [...readers], [reader.uid]);
    for (const chat of [watcher, reader]) chat.close();
  },

  async system_notice(uid) {
    const chat = await online(uid, { systemName: "Shop" });
    const commands = [];
    chat.on("command", ({ conversation, message }) => commands.push([conversation, message.text]));
    await receive(uid, "shipped", { from_uid: "" });
    await becomes(() => chat.conversations.map((one) => [one.id, one.title, one.unread]), [[SYSTEM_UID, "Shop", 1]]);
    await becomes(() => commands, [[null, "shipped"]]);
    const [notices] = chat.conversations;
    await notices.open();
    notices.markRead();
    await becomes(async () => [shown(notices), (await rowsOf(uid))[0]?.unread], [["shipped sent"], 0]);
    chat.close();
  },

  async deletion(uid) {
    const { store, network, start } = await offlineDevice(uid);
    network.set(true);
    const chat = await start();
    await chat.pal.open();
    await chat.pal.delete();
    assert.deepEqual([chat.conversations, chat.pal.messages, await rowsOf(uid)], [[], [], []]);
    await has(store, "hello", false);
    const other = await online(uid);
    await other.person("pal").open();
    assert.deepEqual(other.person("pal").messages, []);
    other.close();
    await receive(uid, "again");
    await chat.pal.open();
    await becomes(() => [shown(chat.pal), chat.unread], [["again sent"], 1]);
    chat.close();
  },
};

await runCases(CASES, { together: true });

// This case changes the clock of the process, so it runs alone.
async function wrong_clock(uid) {
  const [token, trueNow] = [await jwtOf(uid), Date.now];
  Date.now = () => trueNow() + 3_600_000;
  const chat = await online(uid, { token: () => token });
  const own = chat.person("other").send("first");
  const isNow = () => Math.abs(own.time - trueNow()) < 600_000;
  assert.ok(isNow(), "while it waits");
  await becomes(() => own.state, "sent");
  assert.ok(isNow(), "when it is stored");
  await receive(uid, "second");
  await becomes(() => chat.conversations.map((one) => one.id), ["pal", "other"]);
  chat.close();
  Date.now = trueNow;
}

if (process.argv.length === 2) await wrong_clock("wrong_clock");
