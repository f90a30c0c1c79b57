// node --import ./react_native.mjs phone.mjs [NAME...]: the client in an app on a phone.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { appLifecycle, pageLifecycle, pickedFile, registerDevice } from "zmqim/phone";
import { Blob, phone } from "./react_native.mjs";
import { asyncStore, backend, chatOf, eventually, jwtOf, noNetwork, online, runCases } from "./users.mjs";

const becomes = (read, wanted) => eventually(async () => assert.deepEqual(await read(), wanted));
const texts = (place) => place.messages.map((one) => one.text);
const openSockets = ({ link }) => link.sockets.filter((one) => one.readyState <= one.OPEN).length;
const picture = pickedFile({ uri: pathToFileURL("hills.jpg").href, type: "image", mimeType: "image/jpeg" });

function receive({ uid }, content) {
  const payload = Buffer.from(JSON.stringify({ type: 1, content })).toString("base64");
  return backend("/message/send", { from_uid: "friend", channel_id: uid, channel_type: 1, header: { red_dot: 1 }, payload });
}

/** Return React Native's AppState and NetInfo. In the background the client's timers stop. */
function newApp(currentState = "active") {
  const [states, networks] = [new Set(), new Set()];
  const appState = { currentState, addEventListener: (_, one) => (states.add(one), { remove: () => states.delete(one) }) };
  const netInfo = { addEventListener: (one) => (networks.add(one), () => networks.delete(one)) };
  return {
    lifecycle: appLifecycle(appState, netInfo),
    listeners: () => states.size + networks.size,
    setNetwork: (type) => networks.forEach((one) => one({ type, isConnected: type !== "none" })),
    setState(state) {
      if (state === "background") phone.stopped ??= [];
      const due = state === "active" ? phone.stopped : null;
      if (due) Object.assign(phone, { stopped: null, sleptMs: phone.sleptMs + 3_600_000 });
      for (const one of states) one(state);
      for (const run of due ?? []) run();
    },
  };
}

await runCases({
  async missing_parts(uid) {
    assert.throws(() => chatOf(uid, { lifecycle: undefined }), /give the option lifecycle/);
    assert.throws(() => chatOf(uid, { address: "/" }), /address must/);
    assert.throws(() => appLifecycle(), /give AppState/);
    assert.throws(() => pickedFile({ assets: [] }), /one of the picker's assets/);
    const { atob } = phone.globals;
    delete phone.globals.atob;
    assert.throws(() => chatOf(uid), /load a polyfill for atob/);
    phone.globals.atob = atob;
    const chat = chatOf(uid);
    await assert.rejects(registerDevice(chat, { service: "fcm", token: "t" }), { code: "no_device_id" });
    await assert.rejects(registerDevice(chat, { service: "fcm", token: "ExponentPushToken[x]" }), { code: "expo_token" });
    chat.close();
  },

  async background(name) {
    const app = newApp();
    const chat = await online(`${name}-你`, { lifecycle: app.lifecycle });
    const friend = chat.person("friend");
    const unread = async () => (await backend("/conversation/overview", { uid: chat.uid })).conversations[0]?.unread;
    await receive(chat, "Grüße 你好 👍");
    await friend.open();
    await becomes(() => [texts(friend), friend.unread], [["Grüße 你好 👍"], 1]);
    app.setState("inactive");
    assert.equal(chat.state, "online");

    app.setState("background");
    assert.deepEqual([chat.state, openSockets(chat)], ["asleep", 0]);
    friend.markRead();
    app.setNetwork("wifi");
    await becomes(() => backend("/user/onlinestatus", [chat.uid]), []);
    await receive(chat, "while away");
    await becomes(unread, 2);
    assert.deepEqual([chat.state, friend.unread, chat.link.sockets.length], ["asleep", 1, 1]);
    const waiting = friend.send("再见");

    for (const state of ["active", "background", "inactive", "active", "active"]) app.setState(state);
    app.setNetwork("wifi");
    await becomes(() => [texts(friend), waiting.state], [["Grüße 你好 👍", "while away", "再见"], "sent"]);
    assert.deepEqual([openSockets(chat), chat.link.sockets.length], [1, 2]);

    app.setNetwork("cellular");
    await becomes(() => [chat.state, openSockets(chat), chat.link.sockets.length], ["online", 1, 3]);
    await friend.edit(waiting, "改");
    assert.equal(waiting.text, "改");
    chat.close();
    assert.equal(app.listeners(), 0);
  },

  async start_in_the_background(uid) {
    const app = newApp("background");
    const chat = chatOf(uid, { lifecycle: app.lifecycle });
    await chat.ready;
    assert.deepEqual([chat.state, chat.link.sockets], ["asleep", []]);
    app.setState("active");
    await becomes(() => chat.state, "online");
    chat.close();
  },

  async hidden_pages() {
    const { navigator } = phone.globals;
    for (const [userAgent, maxTouchPoints, wanted] of [
      ["Linux; Android 14", 5, ["wake", "sleep"]],
      ["iPhone Mobile/15E148", 5, ["wake", "sleep"]],
      ["Macintosh", 5, ["wake", "sleep"]],
      ["Macintosh", 0, []],
      ["Windows NT 10.0", 10, []],
    ]) {
      const calls = [];
      Object.assign(navigator, { userAgent, maxTouchPoints });
      const document = (globalThis.document = phone.globals.document = new EventTarget());
      const stop = pageLifecycle()({ sleep: () => calls.push("sleep"), wake: () => calls.push("wake") });
      Object.assign(document, { hidden: true }).dispatchEvent(new Event("visibilitychange"));
      stop();
      document.dispatchEvent(new Event("visibilitychange"));
      assert.deepEqual(calls, wanted, userAgent);
    }
    delete globalThis.document;
    delete phone.globals.document;
  },

  async uploads(uid) {
    const app = newApp();
    const chat = await online(uid, { lifecycle: app.lifecycle });
    const friend = chat.person("friend");
    const nextUpload = () => new Promise((resolve) => (phone.takeUpload = (request) => ((phone.takeUpload = () => true), resolve(request), false)));
    const isSent = (message) => becomes(() => message.problem ?? message.state, "sent");

    // The connection breaks during a sleep that is far longer than the client's patience.
    let upload = nextUpload();
    const sent = friend.sendFile(picture);
    const broken = await upload;
    app.setState("background");
    app.setState("active");
    broken.onerror();
    await isSent(sent);
    assert.deepEqual([sent.file.kind, sent.file.name, sent.file.width], ["picture", "hills.jpg", 1200]);
    await becomes(() => /\/thumbnail\?.+&download=1$/.test(chat.fileAddress(sent.file.url, { thumbnail: true, download: true })), true);

    upload = nextUpload();
    const late = friend.sendFile(new Blob("hello"), { name: "a & 山.txt" });
    (await upload).ontimeout();
    await isSent(late);
    assert.deepEqual([late.file.name, await (await chat.download(late.file.url)).text()], ["a & 山.txt", "hello"]);

    upload = nextUpload();
    const silent = friend.sendFile(picture);
    await upload;
    phone.sleptMs += 120_000;
    [...phone.timers.values()].find(({ ms }) => ms === 120_000).fire();
    await becomes(() => [silent.problem?.code, chat.isUploading], ["unreachable", false]);
    friend.retry(silent);
    await isSent(silent);
    await chat.setAvatar(picture);

    // A large picked file goes on where the connection broke, and then leaves the memory.
    const [content, offsets] = [randomBytes(3e6), []];
    await writeFile("large.bin", content);
    phone.takeUpload = ({ url, headers, onerror }, file) => {
      if (offsets.push(headers["upload-offset"]) > 1 || file.uri) return true;
      fetch(url, { method: "POST", headers, body: file.text.subarray(0, 1e6) }).then(onerror);
    };
    const large = friend.sendFile(pickedFile({ uri: pathToFileURL("large.bin").href, size: 2.5e6 }));
    await isSent(large);
    assert.deepEqual([offsets, phone.openBlobs.size], [["0", "1000000"], 0]);
    assert.ok(content.equals(Buffer.from(await (await chat.download(large.file.url)).arrayBuffer())));
    chat.close();

    let calls = 0;
    const own = await online(uid, { upload: () => new Promise(() => calls++) });
    const stuck = own.person("friend").sendFile(picture);
    await becomes(() => calls, 1);
    own.person("friend").discard(stuck);
    await becomes(() => own.isUploading, false);
    own.close();
  },

  async restart(uid) {
    const storage = asyncStore();
    const before = chatOf(uid, { uid, storage, token: noNetwork });
    before.person("friend").send("first");
    const id = await before.deviceId();
    await eventually(() => assert.match([...storage.items.values()].join(), /first/));
    before.close();

    let hasNetwork = false;
    const after = chatOf(uid, { uid, storage, token: () => (hasNetwork ? jwtOf(uid) : noNetwork()) });
    const second = after.person("friend").send("second"); // The store has not answered yet.
    const connects = [];
    after.on("frame", ({ method, sent }) => method === "connect" && connects.push(JSON.parse(sent).params.deviceId));
    await becomes(() => after.state, "lost");
    hasNetwork = true;
    after.link.wake();
    await becomes(() => [texts(after.person("friend")), second.sequence], [["first", "second"], 2]);
    assert.deepEqual([id.length, connects[0].startsWith(id)], [16, true]);
    after.close();
  },
});
