// node blocks.mjs: with `hide_blocked`, a block hides a person in a group.
import assert from "node:assert/strict";
import { backend, chatOf, eventually, online } from "./users.mjs";

const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted));
const texts = (messages) => messages.map((one) => one.text);
const seen = (group) => [texts(group.messages), group.last?.text, texts(group.pins), group.unread, group.isMentioned];

await backend("/channel", { channel_id: "team", channel_type: 2, subscribers: ["ann", "ben", "eve"] });
const chats = await Promise.all(["ann", "ann", "ben", "eve"].map((uid) => online(uid)));
const [ann, tab] = chats;
const [ofAnn, ofTab, ofBen, ofEve] = chats.map((chat) => chat.group("team"));
async function say(group, text, options) {
  const message = group.send(text, options);
  await becomes(() => message.state, "sent");
  return message;
}
const found = async () => texts((await ann.search("word")).hits.map((hit) => hit.message)).sort();

const reactions = (group) => group.messages[0]?.reactions.map((one) => `${one.emoji} ${one.count}`);

const kind = await say(ofBen, "kind word");
await ofEve.react(kind, "ugly");
const rude = await say(ofEve, "rude word", { mention: ["ann"] });
await ofEve.pin(rude);
await Promise.all([ofAnn.open(), ofTab.open()]);
await becomes(() => seen(ofAnn), [["kind word", "rude word"], "rude word", ["rude word"], 2, true]);
await eventually(async () => assert.deepEqual(await found(), ["kind word", "rude word"]));
assert.deepEqual(reactions(ofTab), ["ugly 1"]);

await ann.block(["eve"]);
for (const group of [ofAnn, ofTab]) await becomes(() => seen(group), [["kind word"], "kind word", [], 1, false]);
assert.deepEqual(await found(), ["kind word"]);
await becomes(() => reactions(ofTab), []);
for (const group of [ofEve, ofBen]) await group.react(kind, "+");
await becomes(() => [reactions(ofAnn), reactions(ofTab)], [["+ 1"], ["+ 1"]]);

const announced = [];
ann.on("message", ({ message }) => announced.push(message.text));
await say(ofBen, "stop", { replyTo: rude });
await say(ofEve, "again", { mention: "all" });
await eventually(() => (ofEve.typing(), assert.deepEqual(ofBen.typers, ["eve"])));
const hidden = [["kind word", "stop"], "stop", [], 2, false];
await becomes(() => [seen(ofAnn), announced, ofAnn.typers, ofAnn.find(rude.sequence)], [hidden, ["stop"], [], undefined]);

// The list brings the blocks, so the start of an app needs no further call.
const calls = [];
const plainFetch = fetch;
globalThis.fetch = (url, options) => (calls.push(new URL(url).pathname), plainFetch(url, options));
const fresh = chatOf("ann");
chats.push(fresh);
await fresh.ready;
await fresh.group("team").open();
assert.deepEqual(seen(fresh.group("team")), hidden);
assert.ok(!calls.includes("/me/user/blocked"));

ofAnn.markRead();
await becomes(() => [ann.unread, tab.unread], [0, 0]);
await ann.block(["eve"], false);
await becomes(() => seen(ofTab), [["kind word", "rude word", "stop", "again"], "again", ["rude word"], 0, false]);
await becomes(() => reactions(ofTab), ["ugly 1", "+ 2"]);
for (const chat of chats) chat.close();
