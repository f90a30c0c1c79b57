// The menu of a row in the list of conversations. A right click or a long press opens it.

import { element, icon } from "../../elements.js";
import { nameOf } from "../faces.js";
import { showMenuBeside } from "../messages/menu.js";
import { addStyle } from "../styles/sheets.js";

/** @import { Context } from "../context.js" */
/** @import { InboxView } from "../views/inbox_view.js" */
/** @import { RowButton } from "./conversation_list.js" */

const STYLE = `.menu-title { padding: 4px 10px; font-weight: 600; }`;

/**
 * @param {Context} ui
 * @param {InboxView} inbox
 * @param {RowButton} row
 */
export function showRowMenu(ui, inbox, row) {
  const { conversation } = row;
  const { unread, last, isPinned } = conversation;
  /** @type {(name: string, drawing: string, run: () => unknown) => HTMLElement} */
  function entry(name, drawing, run) {
    const onclick = ui.guarded(() => {
      menu.close();
      return run();
    });
    return element(
      "button",
      { class: "menu-item", "data-action": name, onclick },
      icon(drawing),
      ui.say(name),
    );
  }
  const pin = () => conversation.configure({ pinned: !isPinned });
  const entries = [
    unread > 0
      ? entry("markRead", "tick", () => conversation.markRead())
      : Boolean(last?.id) && entry("markUnread", "chat", () => inbox.markUnread(conversation)),
    ui.allows("settings") && entry(isPinned ? "unpin" : "pin", "pin", pin),
  ].filter((one) => one !== false);
  if (!entries.length || ui.root.querySelector("dialog[open]")) return;
  const name = nameOf(ui, conversation);
  // On a phone, the menu stands far from its row.
  const title = element("p", { class: "menu-title truncate muted small" }, name);
  addStyle(ui.root, STYLE);
  const menu = showMenuBeside(ui, row, name, [title, ...entries]);
}
