// node counts.mjs: with the defaults of 0.8, each badge leads to a message.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { offlineCopy } from "zmqim/offline";
import { asyncStore, backend, eventually, online, runCases } from "./users.mjs";

const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted));
const badgeOf = (group) => [group.unread, group.isMentioned];

async function groupOf(uid, id = uid) {
  const channel = { channel_id: id, channel_type: 2 };
  await backend("/channel", { ...channel, subscribers: [uid, "ben", "eve"] });
  async function write(content, fields) {
    const payload = btoa(JSON.stringify({ type: 1, content, mention: { uids: content === "mention" ? [uid] : [] } }));
    const sent = await backend("/message/send", { ...channel, from_uid: "ben", header: { red_dot: 1 }, payload, ...fields });
    return { ...channel, message_seq: (sent.data ?? sent).message_seq };
  }
  return { channel, write };
}

/** One client has counted a mention from its push, and one from the list. Both must see it go. */
const lowers = (remove, fields) => async (uid) => {
  const { write } = await groupOf(uid);
  await write("first");
  const chats = [await online(uid)];
  await becomes(() => chats[0].unread, 1);
  const mention = await write("mention", fields);
  await write("last");
  await becomes(() => badgeOf(chats[0].group(uid)), [3, true]);
  chats.push(await online(uid));
  const left = await remove(mention);
  for (const chat of chats) await becomes(() => badgeOf(chat.group(uid)), [left, false]);
  for (const chat of chats) chat.close();
};

const BADGES = {
  deletion: lowers(async (message) => (await backend("/message/delete", { ...message, message_seqs: [message.message_seq] }), 2)),
  clear: lowers(async (message) => (await backend("/channel/clear", message), 1)),
  expiry: lowers(() => 2, { expire: 4 }),

  async edits(uid) {
    await groupOf(uid);
    const [reader, writer] = await Promise.all([online(uid), online("ben")]);
    const [hers, his] = [reader.group(uid), writer.group(uid)];
    await his.open();
    for (const text of ["keys?", "root"]) his.send(text);
    await becomes(() => [badgeOf(hers), his.find(2)?.text], [[2, false], "root"]);
    for (const [mention, isMentioned] of [[[uid], true], [undefined, true], [[], false], ["all", true]]) {
      await his.edit(his.find(1), `keys? ${mention}`, { mention });
      assert.equal(his.find(1).mentions(uid), isMentioned);
      await becomes(() => badgeOf(hers), [2, isMentioned]);
    }
    for (const chat of [reader, writer]) chat.close();
  },

  async markAmongMessagesWithoutDot(uid) {
    const { write } = await groupOf(uid);
    for (const red_dot of [1, 1, 0, 1, 0, 0]) await write("text", { header: { red_dot } });
    const chat = await online(uid);
    const group = chat.group(uid);
    await group.open();
    assert.equal(group.unread, 3);
    for (const [sequence, left] of [[2, 1], [4, 0]]) {
      group.markRead(group.find(sequence));
      await becomes(() => chat.unread, left);
    }
    chat.close();
  },

  async mentionWithoutDot(uid) {
    const { write } = await groupOf(uid);
    await write("mention", { header: {}, expire: 8 });
    const chat = await online(uid);
    await becomes(() => badgeOf(chat.group(uid)), [0, true]);
    await becomes(() => badgeOf(chat.group(uid)), [0, false]);
    chat.close();
  },

  async block(uid) {
    const [old, deleted, recent] = await Promise.all(["old", "deleted", "recent"].map((id) => groupOf(uid, id)));
    for (const group of [old, deleted, recent]) await group.write("hello");
    const chat = await online(uid);
    const order = (one = chat) => one.conversations.map(({ id }) => id);
    await becomes(order, ["recent", "deleted", "old"]);
    await chat.block(["eve"]);
    await chat.group("deleted").delete();
    await becomes(order, ["recent", "old"]);
    const orders = new Set();
    chat.on("change", () => orders.add(order().join()));
    for (const group of [deleted, old]) await group.write("rude", { from_uid: "eve" });
    await recent.write("last");
    await becomes(() => chat.unread, 3);
    const fresh = await online(uid);
    assert.deepEqual([[...orders], order(fresh), fresh.unread], [["recent,old"], ["recent", "old"], 3]);
    for (const one of [chat, fresh]) one.close();
  },
};

/** Retention removes the messages of all users, so this case runs last. */
const ALONE = {
  // The client is away during the removal, and does not open the conversations afterwards.
  async retention(uid) {
    const store = asyncStore();
    const has = () => ["old words", "lone words", "new words"].map((text) => [...store.items].join().includes(text));
    const withCopy = () => online(uid, { uid, offline: offlineCopy(store) });
    const [busy, quiet] = await Promise.all(["busy", "quiet"].map((id) => groupOf(uid, id)));
    await busy.write("old words");
    await quiet.write("lone words");
    const oldUpTo = Date.now() + 1;
    const chat = await withCopy();
    await busy.write("new words");
    await becomes(() => chat.conversations.length, 2);
    await Promise.all(chat.conversations.map((one) => one.open()));
    await becomes(has, [true, true, true]);
    chat.close();
    writeFileSync("old", String(oldUpTo));
    const countIn = async ({ channel }) => (await backend("/channel/messagesync", { ...channel, login_uid: uid })).messages.length;
    await eventually(async () => assert.deepEqual([await countIn(busy), await countIn(quiet)], [1, 0]));
    const later = await withCopy();
    await becomes(has, [false, false, true]);
    assert.deepEqual(later.group("busy").messages.map((one) => one.text), ["new words"]);
    later.close();
  },
};

await runCases(BADGES, { together: true });
await runCases(ALONE);
