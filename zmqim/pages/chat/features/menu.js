// The menu of a message: reactions, reply, copy, pin, edit, recall, report, and who has read it.

import { element, icon } from "../../elements.js";
import { wordsOf } from "../conversation_list.js";
import { listed, personName } from "../faces.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";

const EMOJIS = ["👍", "❤️", "😂", "😮", "🎉", "🙏"];
const READERS_SHOWN = 10;
const MARGIN_PX = 8;

/** Show the menu beside `anchor`. `actions` has react, reply, copy, forward, pin, edit, recall
 * and report. Outside a thread, it also has thread. */
export function showMenu(anchor, conversation, message, me, actions) {
  const isOwn = message.sender === me;
  const isInTime = (seconds) => Date.now() - message.time < 1000 * seconds;
  const mayRecall = conversation.role !== "member" || (isOwn && isInTime(chat.timeLimits.recall));
  const choice = (act, ...given) => () => {
    menu.close();
    act(message, ...given);
  };
  const item = (name, text = name, drawing = name) =>
    element("button", { class: `menu-item ${name}`, onclick: choice(actions[name]) }, icon(drawing), say(text));
  const emojis = EMOJIS.map((emoji) => {
    const isSet = Boolean(message.reactions?.some((one) => one.emoji === emoji && one.mine));
    const onclick = choice(actions.react, emoji, !isSet);
    return element("button", { "aria-pressed": String(isSet), onclick }, emoji);
  });
  const menu = element(
    "dialog",
    { class: "menu", "aria-label": say("actions") },
    element("div", { class: "menu-emojis" }, emojis),
    item("reply"),
    chat.hasThreads && Boolean(actions.thread) && item("thread", "replyInThread", "chat"),
    Boolean(wordsOf(message)) && item("copy", "copyText"),
    item("forward"),
    item("pin", message.isPinned ? "unpin" : "pin"),
    isOwn && !message.stream && Boolean(message.text || message.file) && isInTime(chat.timeLimits.edit) && item("edit"),
    mayRecall && item("recall"),
    !isOwn && item("report", "report", "warning"),
    isOwn && readersOf(conversation, message),
  );
  menu.addEventListener("click", (event) => event.target === menu && menu.close());
  menu.addEventListener("close", () => menu.remove());
  document.body.append(menu);
  menu.showModal();
  place(menu, anchor.getBoundingClientRect());
}

function readersOf(conversation, message) {
  const line = element("p", { class: "menu-readers muted small truncate" }, "…");
  conversation.readers(message, READERS_SHOWN).then(({ count, uids }) => {
    line.textContent = count ? say("readBy", { count, names: listed(uids.map(personName)) }) : say("notRead");
    line.title = line.textContent;
  }, () => line.remove());
  return line;
}

/** Put the menu below its button, or above it if the window ends there. */
function place(menu, { left, top, bottom }) {
  const { offsetWidth: width, offsetHeight: height } = menu;
  const x = Math.min(left, innerWidth - width - MARGIN_PX);
  const y = bottom + height + MARGIN_PX < innerHeight ? bottom : top - height;
  menu.style.setProperty("--left", `${x}px`);
  menu.style.setProperty("--top", `${Math.max(MARGIN_PX, y)}px`);
}
