// The bar above a conversation that counts the unread threads.

import { element, icon } from "../../elements.js";
import { showIfChanged } from "../drawing.js";

/** @import { ThreadList } from "../../client/threads/thread_list.js" */
/** @import { Context } from "../context.js" */

/**
 * Draw the bar for the `threads` of a conversation. Without them, it is hidden.
 * @param {Context} ui
 * @param {HTMLElement} bar
 * @param {ThreadList} [threads]
 */
export function drawThreadsBar(ui, bar, threads) {
  bar.hidden = !threads?.followed.length;
  if (bar.hidden || !threads) return;
  const count = threads.unread.length;
  const text = count
    ? element("strong", {}, ui.say("unreadThreads", { count }))
    : element("span", {}, ui.say("followedThreads"));
  showIfChanged(bar, icon("chat"), text);
}
