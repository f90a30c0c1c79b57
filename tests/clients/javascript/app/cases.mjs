// node cases.mjs NAME: one case of the client. The process must end by itself after `close`.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import WebSocket from "ws";
import { installProviders } from "zmqim/wukong";
import { address, backend, chatOf, eventually, jwtOf, online, stretched } from "./users.mjs";

const [name] = process.argv.slice(2);
const ann = await online(`ann-${name}-${process.pid}`);
const BEN = `ben-${name}-${process.pid}`;
/** A token must outlive its login. */
const BRIEF_SECONDS = Math.ceil(1 + stretched(2));
const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted));
const texts = (place) => place.messages.map((one) => one.text);
const toAnn = { from_uid: BEN, channel_id: ann.uid, channel_type: 1, header: { red_dot: 1 } };
const receive = (content, fields = {}) =>
  backend("/message/send", { ...toAnn, payload: btoa(JSON.stringify({ type: 1, content })), ...fields });

const CASES = {
  async renewal() {
    let tokens = 0;
    function token() {
      if (++tokens === 1) throw new Error("the backend is away");
      return jwtOf(BEN, tokens === 2 ? BRIEF_SECONDS : 3600);
    }
    const ben = await online(BEN, { token });
    await becomes(() => [tokens > 2, ben.state], [true, "online"]);
    await ben.setProfile({ name: "Benjamin" });
    await becomes(() => ann.nameOf(BEN), "Benjamin");
    await backend("/user/device_quit", { uid: BEN, device_flag: 1 });
    await becomes(() => [ben.state, ben.problem?.code], ["ended", "logged_out"]);
    await assert.rejects(ben.block([ann.uid]), { code: "ended" });
    await ben.connect();
    await becomes(() => ben.state, "online");
    ben.close();
  },

  /** Only an HTTP call ends a "mark as unread", and the client does not wait to learn that. */
  async closing() {
    const unread = async () => (await backend("/conversation/overview", { uid: ann.uid })).conversations[0].unread;
    await receive("one");
    await eventually(async () => assert.equal(await unread(), 1));
    await becomes(() => ann.person(BEN).unread, 1);
    await backend("/conversations/setUnread", { uid: ann.uid, channel_id: BEN, channel_type: 1, unread: 1 });
    ann.person(BEN).markRead();
    ann.close();
    await eventually(async () => assert.equal(await unread(), 0));
  },

  async refusals() {
    const tokens = { no_token: "", no_uid: "plain", login_failed: jwtOf(BEN, -100) };
    for (const [code, token] of Object.entries(tokens)) {
      await assert.rejects(chatOf(BEN, { token: () => token }).ready, { code });
    }
    assert.throws(() => chatOf(BEN, { address: "chat" }), /address must/);
    assert.equal(ann.person(BEN).send("x".repeat(2 ** 21)).problem.code, "too_large");
    const wrong = ann.person("a#b");
    await assert.rejects(wrong.open(), { status: 400 });
    wrong.close();
    await assert.rejects(ann.group("foreign").open(), { code: "channel_not_accessible" });
    assert.deepEqual(ann.conversations.map((one) => one.id), [BEN]);
  },

  async reload() {
    const items = new Map();
    const storage = { getItem: (key) => items.get(key) ?? null, setItem: (key, value) => items.set(key, value) };
    const before = await online(BEN, { storage });
    before.link.loses = () => true;
    const replyTo = before.person(ann.uid).send("stored");
    const mention = [ann.uid];
    const waiting = before.person(ann.uid).send("waiting", { replyTo, mention });
    mention.pop();
    assert.ok(waiting.mentions(ann.uid));
    await becomes(() => ann.unread, 1);
    before.close();
    const after = await online(BEN, { storage });
    await after.person(ann.uid).open();
    await becomes(() => after.person(ann.uid).messages.map((one) => one.sequence), [1, 2]);
    await becomes(() => texts(ann.person(BEN)), ["stored", "waiting"]);
    assert.equal(ann.person(BEN).last.replyTo, 1);
    after.close();
  },

  async gaps() {
    const place = ann.person(BEN);
    await place.open();
    ann.link.loses = (frame) => frame.includes("lost");
    for (const text of ["one", "lost", "three"]) await receive(text);
    await receive("", { client_msg_no: "answer", setting: 2 });
    for (const delta of ["a ", "lost ", "word"]) {
      const event = { client_msg_no: "answer", event_id: delta, event_type: "stream.delta", payload: { delta } };
      await backend("/message/event", { ...toAnn, ...event });
    }
    await becomes(() => [texts(place), place.unread], [["one", "lost", "three", "a lost word"], 4]);
    const answer = place.messages.at(-1);
    const events = [
      ["status", "snapshot", { text: "Search" }],
      ["status", "delta", { delta: "ing" }],
      ["__proto__", "open", { text: "no content" }],
      ["sources", "close", { snapshot: { kind: "list", items: [1] } }],
    ];
    for (const [lane, type, payload] of events) {
      const event = { client_msg_no: "answer", event_id: type, event_type: `stream.${type}`, event_key: lane, payload };
      await backend("/message/event", { ...toAnn, ...event });
    }
    const lanes = (status) => [
      ["status", { status, snapshot: { kind: "text", text: "Searching" } }],
      ["__proto__", { status, snapshot: null }],
      ["sources", { status: "closed", snapshot: { kind: "list", items: [1] } }],
    ];
    await becomes(() => Object.entries(answer.stream.lanes), lanes("open"));
    ann.link.loses = (frame) => /stream\.(cancel|finish)/.test(frame);
    await place.stop(answer);
    const { text, status, stoppedBy } = answer.stream;
    assert.deepEqual([text, status, stoppedBy], ["a lost word", "cancelled", ann.uid]);
    assert.deepEqual(Object.entries(answer.stream.lanes), lanes("cancelled"));
    await backend("/channel/clear", { ...toAnn, login_uid: BEN, message_seq: 3 });
    ann.link.socket.terminate();
    await becomes(() => texts(place), ["", "", "", "a lost word"]);
  },

  async pages() {
    const uids = Array.from({ length: 205 }, (_, index) => `${BEN}-${index}`);
    const group = await ann.createGroup({ name: "many", members: uids });
    await group.open();
    assert.deepEqual([group.members.length, group.hasMoreMembers], [100, true]);
    await group.loadMoreMembers();
    assert.deepEqual([group.members.length, group.hasMoreMembers], [200, true]);
    const more = Array.from({ length: 401 }, (_, index) => `${BEN}-more-${index}`);
    await group.add(more);
    assert.equal(group.memberCount, 607);
    await group.remove([...more, ...uids.slice(120)]);
    assert.deepEqual([group.members.length, group.hasMoreMembers], [121, false]);
    for (const uid of uids) await receive("hi", { from_uid: uid });
    const second = await online(ann.uid, { checkSeconds: 2 });
    for (const chat of [ann, second]) await becomes(() => [chat.conversations.length, chat.unread], [206, 205]);
    second.close();
  },

  async later_calls() {
    const team = await ann.createGroup({ name: "Team", members: [BEN] });
    for (let line = 1; line <= 130; line++) team.send(`line ${line}`);
    await becomes(() => team.last.sequence, 130);
    const shows = (place, sequence) => place.messages.some((one) => one.sequence === sequence);
    const ORDERS = [
      [(place) => [place.open(), place.jumpTo(5)], 5],
      [(place) => [place.jumpTo(5), place.open()], 5],
      [(place) => [place.open(), place.close(), place.open(), place.jumpTo(60), place.jumpTo(5)], 5],
      [(place) => [place.open(), place.jumpTo(5), place.jumpTo(130)], 130],
      [(place) => [place.open(), place.jumpTo(5), place.showNewest()], 130],
      [(place) => [place.jumpTo(5), place.close(), place.open()], 130],
    ];
    for (const [calls, sequence] of ORDERS) {
      const ben = await online(BEN);
      const place = ben.group(team.id);
      await Promise.all(calls(place));
      assert.deepEqual([shows(place, sequence), place.hasNewer], [true, sequence === 5], String(calls));
      ben.close();
    }

    const ben = await online(BEN);
    const place = ben.group(team.id);
    await place.open();
    await place.jumpTo(45);
    const { fetch } = globalThis;
    const newer = place.loadNewer();
    const isOlder = (options) => JSON.parse(options?.body ?? "{}").start_message_seq < 45;
    globalThis.fetch = async (url, options) => (isOlder(options) && (await newer), fetch(url, options));
    await Promise.all([place.loadOlder(), newer]);
    globalThis.fetch = fetch;
    assert.deepEqual([shows(place, 1), shows(place, 130)], [true, true]);
    ben.close();

    const again = await online(BEN);
    const jumped = again.group(team.id);
    await Promise.all([jumped.open(), jumped.jumpTo(5)]);
    await backend("/channel/clear", { login_uid: ann.uid, channel_id: team.id, channel_type: 2, message_seq: 2 });
    await becomes(() => [texts(jumped).includes("line 1"), shows(jumped, 5)], [false, true]);
    const own = jumped.send("mine");
    assert.equal(jumped.messages.at(-1), own);
    again.close();

    // The first of two changes needs a second attempt.
    const realFetch = fetch;
    const failing = ["/settings", "/react", "/profile_set"];
    globalThis.fetch = (url, options) => {
      const index = failing.findIndex((path) => url.endsWith(path));
      return index < 0 ? realFetch(url, options) : Promise.reject(failing.splice(index, 1));
    };
    await team.open();
    const [message] = team.messages.slice(-5);
    await Promise.all(
      [true, false].flatMap((on) => [team.configure({ pinned: on }), team.react(message, "👍", on), ann.setProfile({ name: `${on}` })]),
    );
    await becomes(() => [failing, team.isPinned, message.reactions, ann.nameOf(ann.uid)], [[], false, [], "false"]);
  },

  /** The server gives messages whole seconds. An own message and a join have milliseconds. */
  async order() {
    const firstId = () => ann.conversations[0]?.id;
    const startOfSecond = () => sleep(1_020 - (Date.now() % 1_000));
    await receive("hello", { from_uid: "cy", header: {} });
    await becomes(() => firstId(), "cy");
    await ann.person("cy").open();
    await startOfSecond();
    const own = ann.person("cy").send("older");
    await becomes(() => own.state, "sent");
    await receive("newer");
    await becomes(() => [ann.unread, firstId()], [1, BEN]);

    for (const isJoinLast of [false, true]) {
      let id;
      const create = async () => ({ channel_id: id } = await backend("/group/create", { login_uid: ann.uid, name: "Team", request_id: `${isJoinLast}` }));
      const steps = [create, () => receive("again")];
      await startOfSecond();
      for (const step of isJoinLast ? steps.reverse() : steps) await step().then(() => sleep(5));
      await becomes(() => [ann.group(id).title, ann.unread], ["Team", isJoinLast ? 3 : 2]);
      assert.equal(firstId(), isJoinLast ? id : BEN);
    }
  },

  /** The first page of a new chat comes before its row. */
  async first_row() {
    const { fetch } = globalThis;
    let release;
    const held = new Promise((resolve) => (release = resolve));
    globalThis.fetch = async (url, options) => (url.endsWith("/overview") && (await held), fetch(url, options));
    const place = ann.person(BEN);
    await receive("hello");
    await becomes(() => texts(place), ["hello"]);
    const opened = place.open();
    await becomes(() => place.isLoaded, true);
    assert.deepEqual(texts(place), ["hello"]);
    release();
    await opened;
  },

  async older_page() {
    const place = ann.person(BEN);
    for (let line = 1; line <= 90; line++) place.send(`line ${line}`);
    await becomes(() => place.last.sequence, 90);
    const other = await online(ann.uid);
    const loaded = other.person(BEN);
    await loaded.open();
    const { sort } = Array.prototype;
    let sorts = 0;
    Array.prototype.sort = function (compare) {
      if (this.length >= 40) sorts += 1;
      return sort.call(this, compare);
    };
    while (loaded.hasOlder) await loaded.loadOlder();
    Array.prototype.sort = sort;
    assert.deepEqual([texts(loaded), sorts], [texts(place), 2]);
    other.close();
  },

  async without_features() {
    const errors = [];
    ann.on("error", (error) => errors.push(error));
    await backend("/channel", { channel_id: "team", channel_type: 2, subscribers: [ann.uid, BEN] });
    await receive("hi", { channel_id: "team", channel_type: 2 });
    const team = ann.group("team");
    await team.open();
    await becomes(() => [texts(team), team.title, ann.nameOf(BEN), ann.blocked], [["hi"], "team", BEN, []]);
    await assert.rejects(ann.createGroup({ name: "mine" }), { code: "feature_off" });
    const withFile = team.sendFile(new Blob(["bytes"]));
    await becomes(() => [ann.files, withFile.problem?.code], [null, "files_off"]);
    assert.deepEqual(errors, []);
  },

  async wukong() {
    globalThis.WebSocket = WebSocket;
    const wk = await import("wukongimjssdk");
    const sdk = wk.WKSDK.shared();
    const group = await ann.createGroup({ name: "Team", members: [BEN, "cy"] });
    const first = group.send("a mistake");
    group.send({ type: 1, reply: { payload: 5 } });
    const last = group.send("你好", { mention: [BEN], replyTo: first });
    await becomes(() => last.state, "sent");
    await group.recall(first);
    await eventually(async () => assert.equal((await backend("/conversation/sync", { uid: BEN })).length, 1));
    let tokens = 0;
    const me = await installProviders(wk, { address, token: () => jwtOf(BEN, tokens++ ? 3600 : BRIEF_SECONDS) });
    sdk.connect();
    await me.call("/conversations/settings", { channel_id: group.id, channel_type: 2, notify: "none" });

    const [{ channel, channelInfo, unread, lastMessage, isMentionMe }] = await sdk.conversationManager.sync();
    assert.deepEqual(
      [channelInfo.title, channelInfo.mute, unread, lastMessage.content.text, isMentionMe],
      ["Team", true, 2, "你好", true],
    );
    const messages = await sdk.chatManager.syncMessages(channel, new wk.SyncOptions());
    assert.deepEqual(messages.map((one) => one.remoteExtra.revoke), [true, false, false]);
    assert.equal(messages[2].messageID, last.id);
    const person = new wk.Channel(ann.uid, 1);
    await sdk.channelManager.fetchChannelInfo(person);
    assert.equal(sdk.channelManager.getChannelInfo(person).title, ann.uid.toUpperCase());
    await sdk.channelManager.syncSubscribes(channel);
    await group.remove(["cy"]);
    await sdk.channelManager.syncSubscribes(channel);
    const members = sdk.channelManager.getSubscribes(channel).map((one) => [one.uid, one.role]);
    assert.deepEqual(members.sort(), [[ann.uid, 1], [BEN, 0]]);

    await becomes(() => [tokens, sdk.connectManager.connected()], [2, true]);
    await sdk.chatManager.send(new wk.MessageText("from the SDK"), channel);
    await becomes(() => group.last.text, "from the SDK");
    process.exit(0); // The SDK keeps its timers.
  },
};

await CASES[name]();
ann.close();
