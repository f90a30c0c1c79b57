// node thread_alerts.mjs: which replies disturb a user, with `hide_blocked` and in a hidden tab.
import assert from "node:assert/strict";
import { Notifications } from "zmqim/notifications";
import { threads } from "zmqim/threads";
import { eventually, online } from "./users.mjs";

const texts = ({ messages }) => messages.map((one) => one.text);
const becomes = (look, wanted) => eventually(() => assert.deepEqual(look(), wanted));
const stored = async (message) => (await becomes(() => message.state, "sent"), message);

/** Play a hidden tab with a subscription. Return the sequences that its worker is told to show. */
async function hideTab(chat) {
  const shown = [];
  const registration = {
    scope: `https://app.test/zmqim-${chat.uid}/`,
    pushManager: { getSubscription: async () => ({}) },
    getNotifications: async () => [],
    active: { postMessage: (notice) => shown.push(notice.message_seq) },
  };
  const browser = {
    PushManager: {},
    Notification: {},
    BroadcastChannel: class { postMessage() {} },
    document: { hidden: true, documentElement: { lang: "en" } },
    location: new URL("https://app.test/"),
    navigator: {
      locks: { request: (_, work) => work() },
      serviceWorker: { addEventListener() {}, getRegistrations: async () => [registration] },
    },
  };
  for (const [name, value] of Object.entries(browser)) Object.defineProperty(globalThis, name, { value });
  await new Notifications(chat, { worker: "/worker.js" }).ready;
  return shown;
}

const chats = await Promise.all(["ann", "ben", "cy"].map((name) => online(`alerts-${name}`, { threads })));
const [ann, ben, cy] = chats;
const his = await ben.createGroup({ name: "Alerts", members: [ann.uid, cy.uid] });
const [hers, rude] = [ann.group(his.id), cy.group(his.id)];
await becomes(() => ann.conversations.length, 1);
await stored(hers.send("her root"));
await stored(his.send("his root"));
const thread = hers.thread(1);
await thread.open();
const own = await stored(thread.send("own"));
const look = () => [texts(thread), hers.threads.unread.map((one) => one.sequence)];

await stored(rude.thread(1).send("before"));
await becomes(look, [["own", "before"], [1]]);
assert.equal(hers.isUnread(own), false);
await ann.block([cy.uid]);
await becomes(look, [["own"], []]);

const shown = await hideTab(ann);
const notified = () => shown.map((sequence) => hers.find(sequence).text);
for (const root of [1, 2]) await stored(rude.thread(root).send("blocked", { mention: [ann.uid] }));
await stored(his.thread(2).send("not followed"));
await stored(his.thread(1).send("followed"));
await becomes(notified, ["followed"]);
await becomes(look, [["own", "followed"], [1]]);

await hers.configure({ notify: "mentions" });
await stored(his.thread(1).send("quiet"));
await stored(his.thread(1).send("mention", { mention: [ann.uid] }));
await becomes(notified, ["followed", "mention"]);

await ann.block([cy.uid], false);
await becomes(look, [["own", "before", "blocked", "followed", "quiet", "mention"], [1, 2]]);
for (const chat of chats) chat.close();
