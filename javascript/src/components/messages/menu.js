// @ts-nocheck
// The menu of a message: reactions, reply, copy, pin, edit, recall, report, and who has read it.

import { element, icon } from "../../elements.js";
import { iconButton } from "../drawing.js";
import { pickEmoji } from "../emoji/index.js";
import { wordsOf } from "./summaries.js";

const EMOJIS = ["👍", "❤️", "😂", "😮", "🎉", "🙏"];
const READERS_SHOWN = 10;
const MARGIN_PX = 8;

const isInTime = ({ time }, seconds) => Date.now() - time < 1000 * seconds;

export const mayEdit = ({ uid, timeLimits }, message) =>
  message.sender === uid &&
  !message.stream &&
  Boolean(message.id && (message.text || message.file)) &&
  isInTime(message, timeLimits.edit);

/** Show the menu beside `anchor`. `actions` has react, reply, copy, forward, pin, edit, recall
 * and report. Outside a thread, it also has thread. */
export function showMenu(ui, anchor, conversation, message, actions) {
  const isOwn = message.sender === ui.chat.uid;
  const mayRecall =
    (conversation.role !== "member" && ui.allows("groups")) ||
    (isOwn && isInTime(message, ui.chat.timeLimits.recall));
  const choice =
    (act, ...given) =>
    () => {
      menu.close();
      act(message, ...given);
    };
  const item = (name, text = name, drawing = name) =>
    element(
      "button",
      { class: `menu-item ${name}`, onclick: choice(actions[name]) },
      icon(drawing),
      ui.say(text),
    );
  const emojis = EMOJIS.map((emoji) => {
    const isSet = Boolean(message.reactions?.some((one) => one.emoji === emoji && one.mine));
    const onclick = choice(actions.react, emoji, !isSet);
    return element("button", { "aria-pressed": String(isSet), onclick }, emoji);
  });
  const more = iconButton(ui, "more-emoji", "plus", "moreEmoji");
  const pick = () => pickEmoji(ui, anchor, (emoji) => actions.react(message, emoji, true));
  more.addEventListener("click", choice(ui.guarded(pick)));
  const menu = element(
    "dialog",
    { class: "menu", "aria-label": ui.say("actions") },
    element("div", { class: "menu-emojis" }, emojis, more),
    item("reply"),
    ui.chat.hasThreads &&
      Boolean(conversation.threads && actions.thread) &&
      item("thread", "replyInThread", "chat"),
    Boolean(wordsOf(message)) && item("copy", "copyText"),
    item("forward"),
    item("pin", message.isPinned ? "unpin" : "pin"),
    mayEdit(ui.chat, message) && item("edit"),
    mayRecall && item("recall"),
    !isOwn && ui.allows("reports") && item("report", "report", "warning"),
    isOwn && readersOf(ui, conversation, message),
  );
  menu.addEventListener("click", (event) => event.target === menu && menu.close());
  menu.addEventListener("close", () => menu.remove());
  ui.showDialog(menu);
  place(menu, anchor.getBoundingClientRect());
}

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

/** Put the menu below its button, or above it if the window ends there. */
function place(menu, { left, top, bottom }) {
  const { offsetWidth: width, offsetHeight: height } = menu;
  const x = Math.max(MARGIN_PX, Math.min(left, innerWidth - width - MARGIN_PX));
  const y = bottom + height + MARGIN_PX < innerHeight ? bottom : top - height;
  menu.style.setProperty("--left", `${x}px`);
  menu.style.setProperty("--top", `${Math.max(MARGIN_PX, y)}px`);
}
