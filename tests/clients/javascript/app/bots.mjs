// node bots.mjs: bots that answer each other stop, and still answer a person.
import assert from "node:assert/strict";
import { Bot } from "zmqim/bots";
import { backend, eventually, online } from "./users.mjs";

for (const uids of [["bot-a", "bot-b"], ["bot-c", "bot-d", "bot-e"]]) {
  const group = { channel_id: uids.join(), channel_type: 2 };
  await backend("/channel", { ...group, subscribers: ["asker", ...uids] });
  const chats = await Promise.all(uids.map((uid) => online(uid)));
  const answers = [];
  for (const chat of chats) {
    const bot = new Bot(chat);
    chat.on("message", async (question) => answers.push(await bot.answer(question, "again")));
  }
  for (const round of [1, 2]) {
    await backend("/message/send", { ...group, from_uid: "asker", payload: btoa("{}") });
    // Each bot has decided on the question, and on each answer of the others.
    await eventually(() => assert.equal(answers.length, uids.length + answers.filter(Boolean).length * (uids.length - 1)));
    const sent = answers.splice(0).filter(Boolean);
    const firsts = sent.filter((one) => /^re-\w+-1-/.test(one.number));
    assert.equal(firsts.length, uids.length, `round ${round}`);
    assert.ok(sent.length > uids.length && sent.length <= 10, `${sent.length} messages`);
  }
  for (const chat of chats) chat.close();
}
