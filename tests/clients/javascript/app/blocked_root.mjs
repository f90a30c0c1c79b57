// node blocked_root.mjs: with `hide_blocked`, a friend's reply to a blocked person can be opened.
import assert from "node:assert/strict";
import { threads } from "zmqim/threads";
import { backend, eventually, online } from "./users.mjs";

const becomes = (read, wanted) => eventually(() => assert.deepEqual(read(), wanted));
const uids = ["root-ann", "root-ben", "root-eve"];
await backend("/channel", { channel_id: "roots", channel_type: 2, subscribers: uids });
const chats = await Promise.all(uids.map((uid) => online(uid, { threads })));
const [ofAnn, ofBen, ofEve] = chats.map((chat) => chat.group("roots"));
await chats[0].block(["root-eve"]);
await ofAnn.open();

const rude = ofEve.send("rude");
await becomes(() => rude.state, "sent");
ofBen.thread(rude.sequence).send("kind");
await becomes(() => ofAnn.messages.map((one) => [one.text, one.isDeleted]), [["", true]]);
const thread = ofAnn.thread(ofAnn.messages[0]);
await thread.open();
assert.deepEqual([thread.root, thread.messages.map((one) => one.text)], [null, ["kind"]]);
for (const chat of chats) chat.close();
