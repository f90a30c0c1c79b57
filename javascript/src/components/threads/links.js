// @ts-nocheck
// The button under a message that leads to its thread.

import { element, icon } from "../../elements.js";

export const repliesText = (ui, count) =>
  ui.say(["noReplies", "oneReply"][count] ?? "replies", { count });

/** Return the words of a thread's badge, or "". */
export const newsIn = (ui, { isUnread, isMentioned }) =>
  isUnread ? `${isMentioned ? "@ " : ""}${ui.say("newReplies")}` : "";

/** Return what the button of a message shows, or null. `unsent` has the threads with unsent replies. */
export function linkOf(ui, message, conversation, unsent) {
  const hasUnsent = unsent.some(({ sequence }) => sequence === message.sequence);
  if (!message.thread && !message.threadRoot && !hasUnsent) return null;
  const text = message.thread
    ? repliesText(ui, message.thread.count)
    : ui.say(message.threadRoot ? "inThread" : "thread");
  return { text, hasUnsent, news: newsIn(ui, conversation.thread(message)) };
}

/** Return the row with the button. An earlier `row` keeps its button, so that no click is lost. */
export function linkRow(ui, row, { text, news, hasUnsent }, onclick) {
  row ??= element(
    "div",
    { class: "thread-row" },
    element("button", { class: "thread-link", onclick }),
  );
  row.firstChild.replaceChildren(
    icon("chat"),
    element("span", {}, text),
    news && element("span", { class: "unread" }, news),
    hasUnsent ? element("span", { class: "unread quiet" }, ui.say("unsentReply")) : "",
  );
  return row;
}
