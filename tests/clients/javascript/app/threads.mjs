// node threads.mjs [CASE...]: threads in the client.
import assert from "node:assert/strict";
import { offlineCopy } from "zmqim/offline";
import { registerDevice } from "zmqim/phone";
import { threads } from "zmqim/threads";
import { asyncStore, backend, chatOf, eventually, newNetwork, online, runCases, stretched } from "./users.mjs";

const chats = [];
const texts = ({ messages }) => messages.map((one) => one.text);
const becomes = (look, wanted) => eventually(() => assert.deepEqual(look(), wanted));
const numbers = (first, end) => Array.from({ length: end - first }, (_, index) => `${first + index}`);
const stored = async (message) => (await becomes(() => message.state, "sent"), message);

async function start(uid, options) {
  const chat = await online(uid, { threads, ...options });
  chats.push(chat);
  return chat;
}

/** Return two clients and their open group, in which Ann has written the message 1. */
async function team(name, options) {
  const [ann, ben] = await Promise.all([start(`${name}-ann`, options), start(`${name}-ben`)]);
  const his = await ben.createGroup({ name, members: [ann.uid] });
  const hers = ann.group(his.id);
  await becomes(() => ann.conversations.length, 1);
  await Promise.all([hers.open(), his.open()]);
  await stored(hers.send("root"));
  await becomes(() => texts(his), ["root"]);
  const named = { channel_id: his.id, channel_type: 2 };
  const post = (payload, more) => backend("/message/send", { ...named, from_uid: ben.uid, payload: btoa(JSON.stringify(payload)), ...more });
  return { ann, ben, hers, his, named, post };
}

await runCases({
  async rootOfADeletedConversation(name) {
    const { ann, hers, his } = await team(name);
    await hers.delete();
    await stored(his.thread(1).send("late"));
    await becomes(() => [hers.last?.text, texts(hers)], ["late", ["late"]]);
    const tablet = (await start(ann.uid)).group(his.id);
    await tablet.open();
    assert.deepEqual(texts(tablet), ["late"]);
  },

  async badges(name) {
    const { ann, hers, his } = await team(name);
    const tablet = await start(ann.uid);
    const reply = await stored(his.thread(1).send("one"));
    await becomes(() => [ann.unread, tablet.unread, hers.unread, hers.find(1).thread?.count], [1, 1, 0, 1]);
    assert.deepEqual([texts(hers), his.unread, hers.isUnread(reply)], [["root"], 1, true]);
    hers.markRead();
    assert.deepEqual((await hers.threads.list()).map((one) => [one.root.text, one.isUnread]), [["root", true]]);
    hers.thread(reply).markRead();
    assert.equal(ann.unread, 0);
    await becomes(() => tablet.unread, 0);

    await hers.thread(1).follow(false);
    his.thread(1).send("two", { mention: "all" });
    await becomes(() => [hers.find(1).thread.count, ann.unread], [2, 0]);
    const mention = await stored(his.thread(1).send("three", { mention: [ann.uid] }));
    await becomes(() => hers.thread(1).isMentioned, true);
    await his.recall(mention);
    await becomes(() => [ann.unread, tablet.unread, hers.find(1).thread.count], [0, 0, 2]);
    await hers.recall(hers.find(1));
    his.thread(1).send("four");
    await becomes(() => [tablet.unread, ann.unread, hers.find(1).thread.count], [1, 1, 3]);
    hers.threads.markRead();
    await becomes(() => tablet.unread, 0);
    his.thread(1).send("five", { mention: "all" });
    await becomes(() => hers.thread(1).isMentioned, true);
  },

  async single_messages(name) {
    const { ann, hers, his } = await team(name);
    const sent = [await stored(his.send("his root")), await stored(his.thread(1).send("read"))];
    await becomes(() => hers.thread(1).isUnread, true);
    hers.thread(1).markRead();
    sent.push(await stored(his.thread(1).send("new")));
    sent.push(await stored(his.thread(2).send("before she follows")));
    for (const text of ["look", "again"]) sent.push(await stored(his.thread(2).send(text, { mention: [ann.uid] })));
    const fresh = (await start(ann.uid)).group(his.id);
    await fresh.open();
    const unreadIn = (group) => sent.filter((one) => group.isUnread(one)).map((one) => one.text);
    for (const group of [hers, fresh]) await becomes(() => unreadIn(group), ["his root", "new", "look", "again"]);
    fresh.markRead();
    assert.deepEqual(unreadIn(fresh), ["new", "look", "again"]);
  },

  async flat(name) {
    const { hers, his } = await team(name, { threads: undefined });
    his.thread(1).send("reply");
    await becomes(() => texts(hers), ["root", "reply"]);
    hers.forward(hers.find(2));
    await becomes(() => texts(his), ["root", "reply"]);
    assert.throws(() => hers.thread(1), /zmqim\/threads/);
    const lost = his.thread(99).send("lost");
    await becomes(() => [lost.problem?.reason, texts(his.thread(99))], [64, ["lost"]]);
  },

  async registration(name) {
    for (const option of [threads, undefined]) {
      const chat = await start(name, { threads: option, storage: asyncStore(), sleeps: true });
      const call = chat.call.bind(chat);
      let told;
      chat.call = (path, body) => ((told = body.threads), call(path, body));
      await assert.rejects(registerDevice(chat, { service: "fcm", token: "t" }), { code: "notifications_off" });
      assert.deepEqual([told, chat.conversations], [Boolean(option), []]);
    }
  },

  async long(name) {
    const { ann, his, post } = await team(name);
    await stored(his.thread(1).send("0"));
    await becomes(() => ann.unread, 1);
    const network = newNetwork();
    const quiet = (await start(ann.uid, { network })).group(his.id);
    await quiet.open();
    quiet.close();
    const calls = [];
    const { fetch } = globalThis;
    globalThis.fetch = (url, options) => (url.startsWith(`${network.address}/me`) && calls.push(url), fetch(url, options));
    for (const content of numbers(1, 210)) await post({ type: 1, content, thread: 1 });
    await becomes(() => quiet.messages.map((one) => one.thread.count), [210]);
    // A late hint about the new group can cost a row and a feed.
    assert.ok(calls.length <= 4, `${calls}`);

    for (const content of numbers(0, 45)) await post({ type: 1, content });
    const fresh = (await start(ann.uid)).group(his.id);
    const thread = await fresh.threads.locate(5);
    await thread.open();
    assert.deepEqual([thread.root.text, texts(thread)], ["root", numbers(170, 210)]);
    await Promise.all([thread.loadOlder(), thread.loadOlder()]);
    assert.deepEqual(texts(thread), numbers(130, 210));
    const fork = thread.fork();
    await fork.jumpTo(5);
    assert.deepEqual([texts(fork), texts(thread)], [numbers(0, 44), numbers(130, 210)]);
    await thread.jumpTo(5);
    fork.showNewest();
    assert.deepEqual(texts(fork), numbers(130, 210));
    assert.deepEqual([texts(thread), thread.hasOlder], [numbers(0, 44), false]);
    while (thread.hasNewer) await thread.loadNewer();
    assert.deepEqual(texts(thread), numbers(0, 210));
    await fresh.jumpTo(1);
    await fresh.loadNewer();
    assert.deepEqual(texts(fresh), ["root", ...numbers(0, 45)]);
  },

  async hidden_root(name) {
    const { ben, his, named } = await team(name);
    const cy = await start(`${name}-cy`);
    await ben.call("/group/update", { ...named, hide_history: true });
    await his.add([cy.uid]);
    const group = cy.group(his.id);
    await group.open();
    his.thread(1).send("look", { mention: [cy.uid] });
    await becomes(() => [texts(group), cy.unread], [["look"], 1]);
    const [thread] = await group.threads.list();
    await thread.open();
    assert.deepEqual([thread.root, texts(thread)], [null, ["look"]]);
  },

  async streamed(name) {
    const { ann, ben, his, named, post } = await team(name);
    const event = (id, type, payload) =>
      backend("/message/event", { ...named, from_uid: ben.uid, client_msg_no: name, event_id: id, event_type: `stream.${type}`, payload });
    await post({ type: 1, thread: 1 }, { client_msg_no: name, setting: 2 });
    await event("1", "delta", { kind: "text", delta: "a" });
    const thread = (await start(ann.uid)).group(his.id).thread(1);
    await thread.open();
    await event("2", "delta", { kind: "text", delta: "b" });
    await becomes(() => texts(thread), ["ab"]);
    await event("3", "finish", {});
    await becomes(() => thread.messages[0].stream.isOpen, false);
  },

  async expiring(name) {
    const [uid, store, network] = [`${name}-ann`, asyncStore(), newNetwork()];
    const { ann, hers, post } = await team(name, { uid, network, offline: offlineCopy(store) });
    await post({ type: 1, content: "soon gone" }, { expire: Math.ceil(6 + stretched(4)) });
    await post({ type: 1, content: "too", thread: 2, mention: { uids: [ann.uid] } });
    await post({ type: 1, content: "stays" });
    await becomes(() => hers.threads.badge, 1);
    // The tablet has no message of the thread, and no network when the thread expires.
    const tablet = await start(ann.uid, { network });
    const { threads: own } = tablet.group(hers.id);
    let drawn = own.badge;
    assert.equal(drawn, 1);
    tablet.on("change", () => (drawn = own.badge));
    await becomes(() => ['"unread":[2]', '"too"', '"lastSequence":3'].every((one) => [...store.items].join().includes(one)), true);
    network.set(false);
    const saved = [...store.items];
    async function restart() {
      const chat = chatOf(uid, { uid, threads, network, offline: offlineCopy(asyncStore(new Map(saved))) });
      chats.push(chat);
      await chat.ready;
      const thread = chat.group(hers.id).thread(2);
      thread.open().catch((error) => assert.equal(error.code, "ended"));
      return () => [thread.isUnread, texts(thread)];
    }
    const early = await restart();
    assert.deepEqual(early(), [true, ["too"]]);
    await becomes(() => [hers.threads.badge, drawn, ...early()], [0, 0, false, []]);
    const late = await restart();
    await becomes(late, [false, []]);
  },

  async without_network(name) {
    const [uid, store, network] = [`${name}-ann`, asyncStore(), newNetwork()];
    const options = { uid, threads, network, offline: offlineCopy(store) };
    const { ann, his } = await team(name, options);
    const holds = (...parts) => becomes(() => parts.filter((one) => ![...store.items].join().includes(one)), []);
    async function restart(before) {
      before.close();
      const chat = chatOf(uid, options);
      chats.push(chat);
      await chat.ready;
      const thread = chat.group(his.id).thread(1);
      thread.open().catch((error) => assert.equal(error.code, "ended"));
      return [chat, thread];
    }
    his.thread(1).send("question");
    await holds('"unread":[1]', '"lastSequence":2');
    network.set(false);
    let [chat, thread] = await restart(ann);
    assert.deepEqual([chat.unread, texts(thread.conversation), texts(thread)], [1, ["root"], ["question"]]);
    thread.markRead();
    thread.send("answer");
    thread.sendFile(new File(["plan"], "plan.txt"));
    await holds("seenTo", "answer", "plan.txt");
    await becomes(() => chat.hasUnsavedFiles, false);
    [chat, thread] = await restart(chat);
    await becomes(() => [chat.unread, texts(thread.conversation), texts(thread)], [0, ["root"], ["question", "answer", ""]]);
    network.set(true);
    await his.thread(1).open();
    for (const one of [thread, his.thread(1)]) {
      await becomes(() => one.messages.map(({ id, text, file }) => id && (text || file.name)).sort(), ["answer", "plan.txt", "question"]);
    }
    await becomes(() => [...store.items.keys()].join().includes("seenTo"), false);
  },
}, { together: true });
for (const chat of chats) chat.close();
