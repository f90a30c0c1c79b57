// The menu of a message: reactions, reply, copy, pin, edit, recall, report, and who has read it.
// The app's `messageMenu` can add entries, and remove these.

import { element, icon } from "../../elements.js";
import { iconButton } from "../drawing.js";
import { pickEmoji } from "../emoji/index.js";
import { hasRight, mayWrite } from "../permissions.js";
import { wordsOf } from "./summaries.js";

/** @import { Chat } from "../../client/chat.js" */
/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Context } from "../context.js" */
/** @import { MenuEntry } from "../elements/types.js" */
/** @import { Actions } from "./actions.js" */

const EMOJIS = ["👍", "❤️", "😂", "😮", "🎉", "🙏"];
const READERS_SHOWN = 10;
const MARGIN_PX = 8;
/** @type {Record<string, string>} The icons that lack the name of their entry. */
const ICONS = { thread: "chat", report: "warning", reactors: "person" };

/**
 * @param {Message} message
 * @param {number} seconds
 */
const isInTime = ({ time }, seconds) => Date.now() - time < 1000 * seconds;

/**
 * @param {Chat} chat
 * @param {Message} message
 */
export const mayEdit = ({ uid, timeLimits }, message) =>
  message.sender === uid &&
  !message.stream &&
  Boolean(message.id && (message.text || message.file)) &&
  isInTime(message, timeLimits.edit);

/**
 * Return the conversations that can get a copy of a message from `open`.
 * @param {Context} ui
 * @param {Conversation} open
 */
export const forwardTargets = (ui, open) =>
  [...ui.chat.conversations.filter((one) => one !== open), open].filter((one) => mayWrite(ui, one));

/**
 * Return the built-in entries.
 * @param {Context} ui
 * @param {{conversation: Conversation, thread: Thread | null}} place
 * @param {Message} message
 * @param {Actions} actions
 * @returns {MenuEntry[]}
 */
function entriesOf(ui, { conversation, thread }, message, actions) {
  const isOwn = message.sender === ui.chat.uid;
  const writes = mayWrite(ui, conversation);
  const mayRecall =
    (conversation.role !== "member" && ui.allows("groups")) ||
    (isOwn && isInTime(message, ui.chat.timeLimits.recall));
  /**
   * @param {"reply" | "thread" | "copy" | "forward" | "pin" | "edit" | "recall" | "report" | "reactors"} name
   * @param {string} text
   */
  const entry = (name, text = name) => ({
    name,
    text: ui.say(text),
    run: () => actions[name](message),
  });
  return [
    writes && { name: "react" },
    writes && entry("reply"),
    writes &&
      ui.chat.hasThreads &&
      Boolean(conversation.threads) &&
      !thread &&
      entry("thread", "replyInThread"),
    Boolean(wordsOf(message)) && entry("copy", "copyText"),
    message.reactions.length > 0 && entry("reactors", "whoReacted"),
    forwardTargets(ui, conversation).length > 0 && entry("forward"),
    writes && hasRight(conversation, "pin") && entry("pin", message.isPinned ? "unpin" : "pin"),
    writes && mayEdit(ui.chat, message) && entry("edit"),
    mayRecall && entry("recall"),
    !isOwn && ui.allows("reports") && entry("report"),
    isOwn && { name: "readers" },
  ].filter((one) => one !== false);
}

/**
 * Show the menu beside `anchor`.
 * @param {Context} ui
 * @param {Element} anchor
 * @param {{conversation: Conversation, thread: Thread | null}} open
 * @param {Message} message
 * @param {Actions} actions
 */
export function showMenu(ui, anchor, open, message, actions) {
  const { conversation } = open;
  const builtIn = entriesOf(ui, open, message, actions);
  const names = builtIn.map(({ name }) => name);
  const entries = ui.host.messageMenu?.(builtIn, { message, conversation }) ?? builtIn;
  /** @param {() => unknown} run */
  const choice = (run) =>
    ui.guarded(() => {
      menu.close();
      return run();
    });
  /** @param {MenuEntry} entry */
  function nodeOf({ name = "", text, run }) {
    const isBuiltIn = names.includes(name);
    if (isBuiltIn && name === "react")
      return element("div", { class: "menu-emojis" }, emojis, more);
    if (isBuiltIn && name === "readers") return readersOf(ui, conversation, message);
    if (!run) return null;
    return element(
      "button",
      { class: `menu-item ${isBuiltIn ? name : "of-app"}`, onclick: choice(run) },
      isBuiltIn && icon(ICONS[name] ?? name),
      text,
    );
  }
  const emojis = EMOJIS.map((emoji) => {
    const isSet = Boolean(message.reactions?.some((one) => one.emoji === emoji && one.mine));
    const onclick = choice(() => actions.react(message, emoji, !isSet));
    return element("button", { "aria-pressed": String(isSet), onclick }, emoji);
  });
  const more = iconButton(ui, "more-emoji", "plus", "moreEmoji");
  const pick = () => pickEmoji(ui, anchor, (emoji) => actions.react(message, emoji, true));
  more.addEventListener("click", choice(pick));
  const nodes = entries.map(nodeOf).filter((one) => one !== null);
  if (!nodes.length) return;
  const menu = showMenuBeside(ui, anchor, ui.say("actions"), nodes);
}

/**
 * @param {Context} ui
 * @param {Element} anchor
 * @param {string} label
 * @param {Node[]} nodes
 */
export function showMenuBeside(ui, anchor, label, nodes) {
  const menu = element("dialog", { class: "menu", "aria-label": label }, nodes);
  menu.addEventListener("click", (event) => event.target === menu && menu.close());
  menu.addEventListener("close", () => menu.remove());
  ui.showDialog(menu);
  place(menu, anchor.getBoundingClientRect());
  return menu;
}

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {Message} message
 */
function readersOf(ui, conversation, message) {
  const line = element("p", { class: "menu-readers muted small truncate" }, "…");
  conversation.readers(message, READERS_SHOWN).then(
    ({ count, uids }) => {
      line.textContent = count
        ? ui.say("readBy", { count, names: ui.listed(uids.map(ui.personName)) })
        : ui.say("notRead");
      line.title = line.textContent;
    },
    () => line.remove(),
  );
  return line;
}

/**
 * Put the menu below its button, or above it if the window ends there.
 * @param {HTMLElement} menu
 * @param {DOMRect} button
 */
function place(menu, { left, top, bottom }) {
  const { offsetWidth: width, offsetHeight: height } = menu;
  const x = Math.max(MARGIN_PX, Math.min(left, innerWidth - width - MARGIN_PX));
  const y = bottom + height + MARGIN_PX < innerHeight ? bottom : top - height;
  menu.style.setProperty("--left", `${x}px`);
  menu.style.setProperty("--top", `${Math.max(MARGIN_PX, y)}px`);
}
