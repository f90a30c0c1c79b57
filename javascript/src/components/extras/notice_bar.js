// The notice above the message field: why the user cannot write, or that the user has blocked the
// other person.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { timeText } from "../dialogs/panel.js";
import { nameOf } from "../faces.js";
import { barrierOf, knownRules } from "../permissions.js";
import { addStyle } from "../styles/sheets.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */

const STYLE = `
.notice-bar {
  display: flex; flex: none; flex-wrap: wrap; align-items: center; justify-content: center; gap: 4px 12px; align-self: center;
  max-width: min(820px, 100% - 24px); margin-bottom: 4px; padding: 8px 16px; border: 1px solid var(--_line); border-radius: var(--_radius);
  background: var(--_surface); text-align: center; overflow-wrap: anywhere;
}
.talk:has(> #composer[hidden]) .notice-bar { margin-bottom: max(16px, env(safe-area-inset-bottom)); }
`;

/**
 * Return the text with this name, or "" without a name.
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {string} name
 */
export function noticeText(ui, conversation, name) {
  const time = timeText(ui, knownRules.get(conversation)?.mutedUntil ?? 0);
  return name && ui.say(name, { name: nameOf(ui, conversation), time });
}

/**
 * Add the bar, and return the function that draws it.
 * @param {Context} ui
 */
export function noticeBar(ui) {
  /** @type {Conversation} */
  let shown;
  const text = element("span", { role: "status" });
  async function unblock() {
    await ui.chat.block([shown.id], false);
    ui.part("talk-name")?.focus();
  }
  const properties = { id: "unblock", class: "button small", onclick: ui.guarded(unblock) };
  const button = element("button", properties, ui.say("unblock"));
  const bar = element(
    "div",
    { id: "notice", class: "notice-bar small", hidden: true },
    text,
    button,
  );
  addStyle(ui.root, STYLE);
  ui.part("subject").before(bar);
  return (/** @type {Conversation} */ conversation) => {
    shown = conversation;
    const isBlocked = shown.type === PERSON && ui.chat.blocked.includes(shown.id);
    const name = barrierOf(ui, shown) || (isBlocked ? "youBlocked" : "");
    const words = noticeText(ui, shown, name);
    if (text.textContent !== words) text.textContent = words;
    bar.hidden = !name;
    button.hidden = name !== "youBlocked";
  };
}
