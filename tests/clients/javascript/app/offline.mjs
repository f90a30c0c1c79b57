// node --import ./react_native.mjs offline.mjs [NAME...]: the offline copy.
import assert from "node:assert/strict";
import { clearCopy, offlineCopy } from "zmqim/offline";
import { asyncStore, backend, chatOf, eventually, jwtOf, noNetwork, online, runCases } from "./users.mjs";

const becomes = (read, wanted) => eventually(async () => assert.deepEqual(await read(), wanted), 40);
const texts = (place) => place.messages.map((one) => one.text);
const contentOf = (store) => [...store.items].join("\n");
const keeps = (store, text) => becomes(() => contentOf(store).includes(text), true);
const drops = (store, text) => becomes(() => contentOf(store).includes(text), false);
const withCopy = (uid, store, options) => online(uid, { uid, offline: offlineCopy(store), ...options });

/** Return a client that has no network until `goOnline`. */
async function withoutNetwork(uid, store) {
  let hasNetwork = false;
  const chat = chatOf(uid, { uid, offline: offlineCopy(store), token: () => (hasNetwork ? jwtOf(uid) : noNetwork()) });
  await chat.ready;
  return Object.assign(chat, { goOnline: () => ((hasNetwork = true), chat.link.wake()) });
}

/** Return a group of `uid`, "other" and "owner" with these lines, and a store that has them. */
async function storedGroup(uid, lines, store = asyncStore()) {
  const members = [uid, `${uid}-other`];
  const { channel_id } = await backend("/group/create", { name: `Team ${store.items.size}`, owner: `${uid}-owner`, members });
  const channel = { channel_id, channel_type: 2 };
  async function write(content, sender = "owner", fields = {}) {
    const payload = btoa(JSON.stringify({ type: 1, content }));
    const sent = await backend("/message/send", { ...channel, from_uid: `${uid}-${sender}`, header: { red_dot: 1 }, payload, ...fields });
    return sent.data ?? sent;
  }
  await backend("/user/profile_set", { uid: `${uid}-other`, name: "Otto Other" });
  for (const line of lines) await write(line, line.startsWith("secret") ? "other" : "owner");
  const chat = await withCopy(uid, store);
  const group = chat.group(channel_id);
  await group.open();
  await keeps(store, lines[0]);
  await keeps(store, "Otto Other");
  return { store, chat, group, channel, write, id: channel_id };
}

/** The copy must lose a text that `remove` removes, both while the client runs and while it is off. */
const obeys = (remove, { isLive = true } = {}) => async (name) => {
  for (const isRunning of isLive ? [false, true] : [false]) {
    const uid = `${name}-${isRunning}`;
    const { store, chat, group, channel, id } = await storedGroup(uid, ["secret words", "last line"]);
    const [{ id: message_id }] = group.messages;
    chat.close();
    const later = await withoutNetwork(uid, store);
    if (isRunning) later.goOnline();
    await becomes(() => later.isFromCopy, !isRunning);
    await remove({ uid, channel, message: { ...channel, message_id, login_uid: `${uid}-other` } });
    later.goOnline();
    await drops(store, "secret words");
    await becomes(() => texts(later.group(id)).includes("secret words"), false);
    await drops(store, "Otto Other");
    later.close();
  }
};

/** After `end`, the store has nothing of the user, also when a second tab goes on. */
const wipes = (end) => async (uid) => {
  const { store, chat, id } = await storedGroup(uid, ["secret words"]);
  store.items.set("the app's own key", "stays");
  const tab = await withoutNetwork(uid, store);
  tab.group(id).send("unsent words");
  await keeps(store, "unsent words");
  await end({ uid, chat, store });
  await drops(store, " words");
  tab.group(id).send("later words");
  for (const one of [chat, tab]) one.close();
  await new Promise((resolve) => setTimeout(resolve, 300)); // A write would come by now.
  await becomes(() => [contentOf(store).includes(" words"), store.items.get("the app's own key")], [false, "stays"]);
};

const CASES = {
  /** The user is in both groups, or only in the former one. */
  async nextGroup(name) {
    for (const [isRunning, stays] of [[false, true], [true, true], [false, false]]) {
      const uid = `${name}-${isRunning}-${stays}`;
      const { store, chat, channel, write, id } = await storedGroup(uid, ["secret words"]);
      chat.close();
      const later = await withoutNetwork(uid, store);
      if (isRunning) later.goOnline();
      await becomes(() => later.isFromCopy, !isRunning);
      await backend("/channel/delete", channel);
      await backend("/channel", { ...channel, subscribers: [`${uid}-owner`, ...(stays ? [uid] : [])] });
      later.goOnline();
      for (const text of ["secret words", "Team 0"]) await drops(store, text);
      await write("new words");
      if (stays) await later.group(id).open();
      await becomes(() => later.conversations.map(texts), stays ? [["new words"]] : []);
      later.close();
    }
  },

  async unsentToFormerGroup(uid) {
    const { store, chat, channel, id } = await storedGroup(uid, ["secret words"]);
    chat.close();
    const before = await withoutNetwork(uid, store);
    before.group(id).send("unsent words");
    await keeps(store, "unsent words");
    before.close();
    await backend("/channel/delete", channel);
    await backend("/channel", { ...channel, subscribers: [uid, `${uid}-next`] });
    await new Promise((resolve) => setTimeout(resolve, 2_000)); // A fresh message gets no check.
    const later = await withoutNetwork(uid, store);
    const failed = [];
    later.on("failed", ({ message }) => failed.push(message));
    later.goOnline();
    await becomes(() => failed.map((one) => [one.text, one.problem.code]), [["unsent words", "disbanded"]]);
    later.group(id).retry(failed[0]);
    await becomes(() => later.group(id).last?.sequence, 2);
    later.close();
  },

  async unsentToErasedPerson(uid) {
    const { store, chat } = await storedGroup(uid, ["secret words"]);
    const peer = `${uid}-peer`;
    // The clean-up would drop a chat in which only the erased user wrote.
    await backend("/message/send", { from_uid: uid, channel_id: peer, channel_type: 1, payload: btoa("hello") });
    await backend("/message/send", { from_uid: peer, channel_id: uid, channel_type: 1, payload: btoa("hi") });
    await keeps(store, `"channel_id":"${peer}"`);
    chat.close();
    const later = await withoutNetwork(uid, store);
    const talk = later.person(peer);
    const unsent = talk.send("words for the former owner");
    await backend("/user/erase", { uid: peer });
    await backend("/user/profile_set", { uid: peer, name: "Next Owner" });
    await new Promise((resolve) => setTimeout(resolve, 2_000)); // A fresh message gets no check.
    later.goOnline();
    await becomes(() => unsent.problem?.code, "user_deleted");
    const fresh = talk.send("words for the next owner");
    await becomes(() => fresh.sequence, 3);
    later.close();
  },

  async unsentToNextOwner(uid) {
    const peer = `${uid}-peer`;
    const write = (from_uid, channel_id) => backend("/message/send", { from_uid, channel_id, channel_type: 1, payload: btoa("hi") });
    const { store, chat } = await storedGroup(uid, ["secret words"]);
    await write(uid, peer);
    await keeps(store, `"channel_id":"${peer}"`);
    await backend("/user/erase", { uid: peer });
    await backend("/user/profile_set", { uid: peer, name: "Next Owner" });
    await write(peer, uid); // This raises `life`, but the push does not say so.
    await becomes(() => chat.person(peer).last?.sequence, 2);
    chat.link.sleep(); // The last changes must not wait for a timer.
    await new Promise((resolve) => setTimeout(resolve, 500));
    chat.close();
    const later = await withoutNetwork(uid, store);
    const answer = later.person(peer).send("words for the next owner");
    await new Promise((resolve) => setTimeout(resolve, 2_000));
    later.goOnline();
    await becomes(() => answer.sequence, 3);
    later.close();
  },

  async firstAnswer(uid) {
    const chat = await online(uid);
    const peer = { uid: `${uid}-peer`, name: "Pia Private" };
    await backend("/user/profile_set", peer);
    const talk = chat.person(peer.uid);
    await talk.open();
    talk.send("hello");
    await becomes(() => [chat.conversations.length, talk.last.sequence, talk.title], [1, 1, peer.uid]);
    await backend("/message/send", { from_uid: peer.uid, channel_id: uid, channel_type: 1, payload: btoa("hi") });
    await becomes(() => talk.title, peer.name);
    chat.close();
  },

  async start(uid) {
    assert.throws(() => chatOf(uid, { offline: offlineCopy(asyncStore()) }), /needs the option uid/);
    assert.throws(() => offlineCopy({ getItem() {}, setItem() {} }), /removeItem, getAllKeys/);
    assert.throws(() => offlineCopy(asyncStore(), { bytesMax: "1 MB" }), /bytesMax/);
    const { store, chat, group, write, id } = await storedGroup(uid, ["secret one", "two"]);
    await group.pin(group.messages[0]);
    await write("three");
    await becomes(() => group.unread, 3);
    chat.link.sleep(); // The last changes must not wait for a timer.
    await keeps(store, "three");
    chat.close();

    const first = await withoutNetwork(uid, store);
    const [shown] = first.conversations;
    assert.deepEqual(
      [first.isFromCopy, shown.title, shown.unread, shown.last.text, texts(shown), shown.isLoaded, shown.pins.length],
      [true, "Team 0", 3, "three", ["secret one", "two", "three"], false, 1],
    );
    assert.deepEqual([first.nameOf(`${uid}-other`), first.features], ["Otto Other", chat.features]);
    await shown.jumpTo(1);
    shown.send("queued", { replyTo: shown.messages[1] });
    await keeps(store, "queued");
    first.close();

    await write("four");
    const tabs = [await withoutNetwork(uid, store), await withoutNetwork(uid, store)];
    for (const [index, tab] of tabs.entries()) {
      assert.deepEqual([tab.group(id).last.text, tab.group(id).last.state], ["queued", "sending"]);
      tab.group(id).send(`tab ${index}`);
    }
    await becomes(() => [...store.items.keys()].filter((key) => key.includes("unsent")).length, 3);
    const opened = tabs.map((tab) => tab.group(id).open());
    for (const tab of tabs) tab.goOnline();
    await Promise.all(opened);
    const all = ["four", "queued", "secret one", "tab 0", "tab 1", "three", "two"];
    for (const tab of tabs) await becomes(() => [texts(tab.group(id)).sort(), tab.isFromCopy], [all, false]);
    await drops(store, "unsent");
    for (const tab of tabs) tab.close();
  },

  async members(uid) {
    const { store, chat, group, channel, id } = await storedGroup(uid, ["secret words", "last line"]);
    assert.ok(contentOf(store).includes('"members":[]'));
    const { length } = group.members;
    chat.close();
    await backend("/user/profile_set", { uid: `${uid}-silent`, name: "Sia Silent" });
    await backend("/group/add", { ...channel, uids: [`${uid}-silent`] });
    const keeper = await withCopy(uid, store, { offline: offlineCopy(store, { membersMax: 10 }) });
    await keeps(store, "Sia Silent");
    const later = await withoutNetwork(uid, asyncStore(new Map(store.items)));
    assert.deepEqual([later.group(id).members.length, later.nameOf(`${uid}-silent`)], [length + 1, "Sia Silent"]);
    later.close();
    await backend("/user/erase", { uid: `${uid}-other` });
    await becomes(() => ["Otto Other", "Sia Silent"].map((name) => contentOf(store).includes(name)), [false, true]);
    await backend("/group/remove", { ...channel, uids: [`${uid}-silent`] });
    await becomes(() => ["Sia Silent", '"members":[{'].map((text) => contentOf(store).includes(text)), [false, true]);
    keeper.close();
  },

  recall: obeys(({ message }) => backend("/message/recall", message)),
  erasure: obeys(({ uid }) => backend("/user/erase", { uid: `${uid}-other` })),
  purge: obeys(({ uid }) => backend("/user/purge", { uid: `${uid}-other` }), { isLive: false }),
  removal: obeys(({ uid, channel }) => backend("/group/remove", { ...channel, uids: [uid] })),
  hidden_history: obeys(
    async ({ uid, channel }) => {
      await backend("/group/update", { ...channel, hide_history: true });
      for (const path of ["/group/remove", "/group/add"]) await backend(path, { ...channel, uids: [uid] });
    },
    { isLive: false },
  ),

  async tab_with_a_dead_socket(uid) {
    const { store, chat, group, channel } = await storedGroup(uid, ["secret words", "last line"]);
    const written = [];
    const tab = await withCopy(uid, { ...store, setItem: async (key, text) => written.push(await store.setItem(key, text)) });
    await becomes(() => written.length, 2);
    tab.link.loses = () => true;
    await backend("/message/recall", { ...channel, message_id: group.messages[0].id, login_uid: uid });
    await drops(store, "secret words");
    chat.close();
    tab.link.sleep();
    await new Promise((resolve) => setTimeout(resolve, 300)); // A write would come by now.
    assert.ok(!contentOf(store).includes("secret words"));
    tab.close();
  },

  async expiry(uid) {
    const { store, chat, group, write, id } = await storedGroup(uid, ["secret one"]);
    await write("brief", "owner", { expire: 3600 });
    await keeps(store, "brief");
    const { expiresAt, time } = group.last;
    assert.equal(expiresAt - time, 3_600_000);
    chat.close();
    const aged = [...store.items].map(([key, text]) => [key, text.replaceAll(`"expiresAt":${expiresAt}`, `"expiresAt":1`)]);
    const later = await withoutNetwork(uid, asyncStore(new Map(aged)));
    assert.deepEqual([texts(later.group(id)), later.group(id).last], [["secret one"], null]);
    later.close();
  },

  logout: wipes(({ chat }) => chat.logOut()),
  own_erasure: wipes(({ chat }) => chat.eraseAccount()),
  logout_elsewhere: wipes(({ uid }) => backend("/user/device_quit", { uid, device_flag: 1 })),
  clear_copy: wipes(({ store }) => clearCopy(store)),
  other_user: wipes(async ({ uid, store }) => {
    const next = await withCopy(`${uid}-next`, store);
    assert.deepEqual(next.conversations, []);
    next.close();
  }),

  async logout_without_network(uid) {
    const { store, chat } = await storedGroup(uid, ["secret words"]);
    chat.close();
    const later = await withoutNetwork(uid, store);
    const refused = assert.rejects(later.logOut());
    await becomes(() => [store.items.size, later.conversations], [0, []]);
    later.close();
    await refused;
  },

  async refused_login(uid) {
    const { store, chat } = await storedGroup(uid, ["secret words"]);
    chat.close();
    const later = chatOf(uid, { uid, offline: offlineCopy(store), token: () => jwtOf(uid, -100) });
    await becomes(() => [later.problem?.code, store.items.size, later.conversations], ["login_failed", 0, []]);
  },

  /** The app leaves the screen while it renews its token, and the new token expires too. */
  async token_expires_twice(uid) {
    const store = asyncStore();
    const tokens = [() => jwtOf(uid), () => (chat.link.sleep(), jwtOf(uid, -100))];
    const chat = await withCopy(uid, store, { token: () => tokens.shift()?.() ?? jwtOf(uid) });
    chat.link.socket.emit("message", JSON.stringify({ method: "disconnect", params: { reasonCode: 2 } }));
    await becomes(() => chat.state, "asleep");
    const queued = chat.person("friend").send("queued");
    chat.link.wake();
    await becomes(() => [queued.state, chat.state], ["sent", "online"]);
    chat.close();
  },

  /** A restore has lost two messages that the client has stored. */
  async content_epoch(uid) {
    const { store, chat: first, write, id } = await storedGroup(uid, ["secret words"]);
    first.close();
    let epoch = 0;
    async function request(path, body, accessToken, takeHeaders) {
      const options = { method: body ? "POST" : "GET", headers: { authorization: `Bearer ${accessToken}` } };
      const answer = await fetch(first.meAddress + path, { ...options, body: body && JSON.stringify(body) });
      if (answer.headers.has("x-wk-content-epoch")) takeHeaders(new Headers({ "x-wk-content-epoch": epoch }));
      return answer.json();
    }
    const chat = await withCopy(uid, store, { request });
    const group = chat.group(id);
    await group.open();
    await becomes(() => chat.isFromCopy, false);
    group.close();
    const params = { header: { redDot: true }, channelId: id, channelType: 2, messageId: "1", fromUid: uid, timestamp: 1 };
    for (const messageSeq of [2, 3]) {
      const lost = { ...params, messageId: `${messageSeq}`, messageSeq, payload: { type: 1, content: "lost by the restore" } };
      chat.link.socket.emit("message", JSON.stringify({ method: "recv", params: lost }));
    }
    await keeps(store, "lost by the restore");
    epoch = 1_700_000_000_000;
    await chat.call("/conversation/overview");
    assert.deepEqual(texts(group), []);
    await drops(store, "lost by the restore");
    await write("after the restore");
    await group.open();
    await becomes(() => [texts(group), group.unread], [["secret words", "after the restore"], 2]);
    chat.close();

    // A second restore comes while the app is off.
    await keeps(store, `"epoch":${epoch}`);
    epoch += 1;
    const later = await withCopy(uid, store, { request });
    await drops(store, "secret words");
    assert.deepEqual(texts(later.group(id)), []);
    await keeps(store, `"epoch":${epoch}`);
    later.close();

    // A cluster that was set up anew has a lower epoch than the copy.
    const last = await withCopy(uid, store);
    await last.group(id).open();
    const own = last.group(id).send("a typo");
    await becomes(() => own.state, "sent");
    await last.group(id).edit(own, "no typo");
    last.close();
  },

  async bounds(uid) {
    const store = asyncStore();
    const chat = await online(uid, { uid, offline: offlineCopy(store, { conversationsMax: 2, messagesMax: 3, bytesMax: 40_000 }) });
    for (const [name, padding] of [["oldest", 0], ["short", 0], ["long", 1_000]]) {
      const place = chat.person(name);
      await place.open();
      const sent = [1, 2, 3, 4].map((line) => place.send(`${line}`.padEnd(padding, "山")));
      await becomes(() => sent[3].state, "sent");
      await new Promise((resolve) => setTimeout(resolve, 1_100)); // The list counts in seconds.
    }
    await eventually(async () => {
      const later = await withoutNetwork(uid, asyncStore(new Map(store.items)));
      later.close();
      const shown = later.conversations.map((one) => [one.id, texts(one).map((text) => text[0]).join("")]);
      assert.deepEqual(shown, [["long", "4"], ["short", "234"]]);
    });
    assert.ok(Buffer.byteLength(contentOf(store)) < 40_000);
    chat.close();
  },

  async damaged_copies(uid) {
    const { store, chat, id } = await storedGroup(uid, ["secret words"]);
    chat.close();
    const DAMAGES = [
      (key, text) => [key.replace(" v1 ", " v0 "), text],
      (key, text) => [key, key.includes(" v1 ") ? text.slice(0, 50) : text],
      (key, text) => [key, key.includes(" v1 ") ? '{"rows": [null], "messages": [1]}' : text],
      (key, text) => [key, key.includes("messages") ? text.replace('"payload":{', '"payload":null,"x":{') : text],
    ];
    const chats = DAMAGES.map(async (damage) => {
      const damaged = asyncStore(new Map([...store.items].map((item) => damage(...item))));
      damaged.items.set([...store.items.keys()].find((key) => key.endsWith("list")).replace("v1 list", "unsent x"), "{");
      const later = await withCopy(uid, damaged);
      await later.group(id).open();
      assert.deepEqual(texts(later.group(id)), ["secret words"]);
      await becomes(() => [...damaged.items.keys()].sort(), [...store.items.keys()].sort());
      later.close();
    });
    await Promise.all(chats);
  },

  async broken_stores(uid) {
    const METHODS = Object.keys(asyncStore()).slice(1);
    const chats = [noNetwork, async () => noNetwork(), () => new Promise(() => {})].map(async (method, index) => {
      const store = Object.fromEntries(METHODS.map((name) => [name, method]));
      const chat = chatOf(`${uid}${index}`, { uid: `${uid}${index}`, storage: store, offline: offlineCopy(store) });
      const errors = [];
      chat.on("error", ({ code }) => errors.push(code));
      const sent = chat.person("friend").send("hello");
      await chat.ready;
      await becomes(() => [sent.state, [...new Set(errors)]], ["sent", ["storage_failed"]]);
      chat.close();
    });
    await Promise.all(chats);
  },

  async full_store(uid) {
    const { store, chat, group, id } = await storedGroup(uid, ["secret words", "last line"]);
    const { setItem } = store;
    const errors = [];
    chat.on("error", ({ code }) => errors.push(code));
    store.setItem = (key, text) => (key.includes("messages") ? noNetwork() : setItem(key, text));
    await backend("/message/recall", { channel_id: id, channel_type: 2, message_id: group.messages[0].id, login_uid: uid });
    await drops(store, "secret words");
    await becomes(() => errors, ["storage_failed"]);
    chat.close();

    store.setItem = (key, text) => (store.items.size > 1 ? noNetwork() : setItem(key, text));
    const later = chatOf(uid, { uid, offline: offlineCopy(store), token: noNetwork });
    later.group(id).send("an unsent message takes the place of the list");
    await keeps(store, "an unsent message");
    later.close();
  },
};

await runCases(CASES, { together: true });
