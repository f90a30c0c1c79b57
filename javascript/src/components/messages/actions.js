// @ts-nocheck
// What a user can do with a message of the open conversation.

import { communityDialogs } from "../community/on_demand.js";
import { askTarget } from "../dialogs/dialogs.js";
import { nameOf } from "../faces.js";
import { copyText } from "./clipboard.js";
import { showMenu } from "./menu.js";
import { wordsOf } from "./summaries.js";

/** Return the actions by name. Each takes the message, and shows its own failure. */
export function messageActions(ui, talk, composer) {
  async function forward(message) {
    const { open } = talk;
    const others = ui.chat.conversations.filter((one) => one !== open && !one.isDisbanded);
    const target = await askTarget(ui, [...others, open]);
    if (!target) return;
    target.forward(message);
    if (talk.hasInbox) await talk.choose(target);
    else ui.toast(ui.say("forwarded", { name: nameOf(ui, target) }));
  }

  const works = {
    jump: (sequence) => talk.jump(sequence),
    retry: (message) => talk.open.retry(message),
    discard: (message) => talk.open.discard(message),
    menu: (anchor, message) =>
      showMenu(
        ui,
        anchor,
        talk.open,
        message,
        talk.thread ? { ...actions, thread: null } : actions,
      ),
    thread: (message) => talk.chooseThread(talk.open.thread(message)),
    reply: (message) => composer.reply(message),
    copy: (message) => copyText(ui, wordsOf(message)),
    forward,
    edit: (message) => composer.edit(message),
    recall: (message) => talk.open.recall(message),
    stop: (message) => talk.open.stop(message),
    report: async (message) => (await communityDialogs(ui)).askReport(ui, talk.open, message),
    react: (message, emoji, on) => talk.open.react(message, emoji, on),
    pin: (message) => talk.open.pin(message, !message.isPinned),
  };
  const actions = Object.fromEntries(
    Object.entries(works).map(([name, work]) => [name, ui.guarded(work)]),
  );
  return actions;
}
