// What a user can do with a message of the open conversation.

import { communityDialogs } from "../community/on_demand.js";
import { askTarget } from "../dialogs/dialogs.js";
import { nameOf } from "../faces.js";
import { loaded } from "../loading.js";
import { copyText } from "./clipboard.js";
import { forwardTargets, showMenu } from "./menu.js";
import { wordsOf } from "./summaries.js";

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Talk } from "../views/talk.js" */
/** @import { Composer } from "../writing/composer.js" */
/** @import { Button } from "../../client/message.js" */

/** @typedef {ReturnType<typeof messageActions>} Actions */

/**
 * Return the actions by name. Each takes the message, and shows its own failure.
 * @param {Context} ui
 * @param {Talk} talk
 * @param {Composer} composer
 */
export function messageActions(ui, talk, composer) {
  /** @param {Message} message */
  async function forward(message) {
    const { open } = talk;
    if (!open) return;
    const target = await askTarget(ui, forwardTargets(ui, open));
    if (!target) return;
    const copy = target.forward(message);
    if (talk.hasInbox) return talk.choose(target);
    talk.forwarded.add(copy.number);
    if (ui.chat.state !== "online") ui.toast(`${nameOf(ui, target)} · ${ui.say("sending")}`);
  }

  /** @type {(work: (message: Message) => unknown) => (message: Message) => Promise<void>} */
  const action = ui.guarded;

  /** @type {(anchor: Element, message: Message) => void} */
  function menu(anchor, message) {
    if (talk.open)
      showMenu(ui, anchor, { conversation: talk.open, thread: talk.thread }, message, actions);
  }

  /** @type {(message: Message, emoji: string, on: boolean) => unknown} */
  const react = (message, emoji, on) => talk.open?.react(message, emoji, on);

  /** @type {(message: Message, button: Button) => void} */
  function press(message, button) {
    const answer = talk.sender?.press(message, button);
    if (answer?.threadRoot === (talk.thread?.sequence ?? 0)) talk.toEnd();
  }

  /** @param {Message} message */
  async function reactors(message) {
    const { open } = talk;
    const { showReactors } = await loaded(ui, import("./reactors.js"));
    if (open) await showReactors(ui, open, message);
  }

  const actions = {
    jump: ui.guarded((/** @type {number} */ sequence) => talk.jump(sequence)),
    retry: action((message) => talk.sender?.retry(message)),
    discard: action((message) => talk.open?.discard(message)),
    menu: ui.guarded(menu),
    thread: action((message) => talk.open && talk.chooseThread(talk.open.thread(message))),
    reply: action((message) => composer.reply(message)),
    copy: action((message) => copyText(ui, wordsOf(message))),
    forward: action(forward),
    edit: action((message) => composer.edit(message)),
    recall: action((message) => talk.open?.recall(message)),
    stop: action((message) => talk.open?.stop(message)),
    report: action(async (message) => {
      const { open } = talk;
      if (open) await (await communityDialogs(ui)).askReport(ui, open, message);
    }),
    react: ui.guarded(react),
    pin: action((message) => talk.open?.pin(message, !message.isPinned)),
    reactors: action(reactors),
    press: ui.guarded(press),
  };
  return actions;
}
