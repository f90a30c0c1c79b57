// The menu of a message: reactions, reply, pin, edit, recall, and who has read the message.

import { element, icon } from "../../elements.js";
import { textOf } from "../conversations.js";
import { listed } from "../faces.js";
import { receiptsOf } from "../server.js";
import { say } from "../texts.js";
import { timeLimits } from "../user_calls.js";
import { nullIfRefused } from "./changes.js";

const EMOJIS = ["👍", "❤️", "😂", "😮", "🎉", "🙏"];
const MARGIN_PX = 8;

/** Show the menu beside `anchor`. `actions` has react, reply, pin, edit and recall. */
export function showMenu(anchor, conversation, message, me, actions) {
  const isOwn = message.sender === me;
  const isInTime = (seconds) => Date.now() - message.time < 1000 * seconds;
  const choice = (act, ...given) => () => {
    menu.close();
    act(message, ...given);
  };
  const item = (name, text = name) =>
    element("button", { class: `menu-item ${name}`, onclick: choice(actions[name]) }, icon(name), say(text));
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
    item("pin", message.isPinned ? "unpin" : "pin"),
    isOwn && !message.stream && textOf(message) && isInTime(timeLimits.edit) && item("edit"),
    isOwn && isInTime(timeLimits.recall) && item("recall"),
    isOwn && readersOf(conversation, message, me),
  );
  menu.addEventListener("click", (event) => event.target === menu && menu.close());
  menu.addEventListener("close", () => menu.remove());
  document.body.append(menu);
  menu.showModal();
  place(menu, anchor.getBoundingClientRect());
}

function readersOf(conversation, message, me) {
  const line = element("p", { class: "menu-readers muted small truncate" }, "…");
  receiptsOf(me, conversation, message).then(({ read_count: count, readers }) => {
    line.textContent = count ? say("readBy", { count, names: listed(readers) }) : say("notRead");
    line.title = line.textContent;
  }, nullIfRefused);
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
