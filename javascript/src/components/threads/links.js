// The button under a message that leads to its thread.

import { element, icon } from "../../elements.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Context } from "../context.js" */

/** @typedef {{text: string, news: string, hasUnsent: boolean}} Link */

/**
 * @param {Context} ui
 * @param {number} count
 */
export const repliesText = (ui, count) =>
  ui.say(["noReplies", "oneReply"][count] ?? "replies", { count });

/**
 * Return the words of a thread's badge, or "".
 * @param {Context} ui
 * @param {Thread} thread
 */
export const newsIn = (ui, { isUnread, isMentioned }) =>
  isUnread ? `${isMentioned ? "@ " : ""}${ui.say("newReplies")}` : "";

/**
 * Return what the button of a message shows, or null. `unsent` has the threads with unsent replies.
 * @param {Context} ui
 * @param {Message} message
 * @param {Conversation} conversation
 * @param {Thread[]} unsent
 * @returns {Link | null}
 */
export function linkOf(ui, message, conversation, unsent) {
  const hasUnsent = unsent.some(({ sequence }) => sequence === message.sequence);
  if (!message.thread && !message.threadRoot && !hasUnsent) return null;
  const text = message.thread
    ? repliesText(ui, message.thread.count)
    : ui.say(message.threadRoot ? "inThread" : "thread");
  return { text, hasUnsent, news: newsIn(ui, conversation.thread(message)) };
}

/**
 * Return the row with the button. An earlier `row` keeps its button, so that no click is lost.
 * @param {Context} ui
 * @param {HTMLElement | null | undefined} row
 * @param {Link} link
 * @param {() => unknown} onclick
 */
export function linkRow(ui, row, { text, news, hasUnsent }, onclick) {
  row ??= element(
    "div",
    { class: "thread-row" },
    element("button", { class: "thread-link", onclick }),
  );
  row.children[0].replaceChildren(
    icon("chat"),
    element("span", {}, text),
    news && element("span", { class: "unread" }, news),
    hasUnsent ? element("span", { class: "unread quiet" }, ui.say("unsentReply")) : "",
  );
  return row;
}
