// @ts-nocheck
// The bar above a conversation that counts the unread threads, and the list that it opens.

import { element, icon } from "../../elements.js";
import { arrange, showIfChanged } from "../drawing.js";
import { describe, nameFor } from "../messages/summaries.js";
import { shortTime } from "../texts/formats.js";
import { newsIn, repliesText } from "./links.js";

const ROOT_LENGTH_MAX = 200;

/** Draw the bar for the `threads` of a conversation. Null hides it. */
export function drawThreadsBar(ui, bar, threads) {
  bar.hidden = !threads?.followed.length;
  if (bar.hidden) return;
  const count = threads.unread.length;
  const text = count
    ? element("strong", {}, ui.say("unreadThreads", { count }))
    : element("span", {}, ui.say("followedThreads"));
  showIfChanged(bar, icon("chat"), text);
}

/** Show the followed threads. A click on one calls `choose(thread)`. */
export async function showFollowed(ui, { threads }, choose) {
  let listed = null;
  const rows = new Map();
  const list = element("div", { class: "thread-list" });
  const readAll = element(
    "button",
    { class: "button", onclick: ui.guarded(() => threads.markRead()) },
    ui.say("readThreads"),
  );
  const close = element(
    "button",
    { class: "button primary", onclick: () => dialog.close() },
    ui.say("closeThreads"),
  );
  const dialog = element(
    "dialog",
    { class: "dialog threads", "aria-labelledby": "threads-title" },
    element("h2", { id: "threads-title" }, ui.say("followedThreads")),
    list,
    element("div", { class: "row end" }, readAll, close),
  );

  function rowOf(thread) {
    const onclick = () => {
      dialog.close();
      choose(thread);
    };
    if (!rows.has(thread)) rows.set(thread, element("button", { class: "conversation", onclick }));
    showIfChanged(rows.get(thread), ...partsOf(ui, thread, listed ? "noRoot" : "earlier"));
    return rows.get(thread);
  }

  /** Without a network, the list has the threads that the client knows. */
  function draw() {
    const shown = threads.followed.filter(
      (one) => one.isUnread || one.root?.thread || listed?.includes(one),
    );
    const last = ({ root, sequence }) => root?.thread?.lastSequence ?? sequence;
    shown.sort((one, other) => other.isUnread - one.isUnread || last(other) - last(one));
    arrange(
      list,
      shown.length
        ? shown.map(rowOf)
        : [element("p", { class: "muted" }, listed ? ui.say("noThreads") : "…")],
    );
    readAll.disabled = threads.unread.length === 0;
  }

  const stopDrawing = ui.on("change", draw);
  dialog.addEventListener("close", stopDrawing);
  dialog.addEventListener("close", () => dialog.remove());
  draw();
  ui.showDialog(dialog);
  listed = await threads.list();
  draw();
}

function partsOf(ui, thread, withoutRoot) {
  const { root } = thread;
  const { count, lastSender, lastTime } = root?.thread ?? {};
  const title = root
    ? describe(ui, root, ui.chat.uid).slice(0, ROOT_LENGTH_MAX)
    : ui.say(withoutRoot);
  return [
    element("span", { class: "conversation-name truncate" }, title),
    element("time", { class: "muted", dir: "auto" }, count ? shortTime(ui, lastTime) : ""),
    element(
      "span",
      { class: "muted truncate" },
      count ? `${repliesText(ui, count)} · ${nameFor(ui, lastSender, ui.chat.uid)}` : "",
    ),
    element("span", { class: thread.isUnread ? "unread" : "" }, newsIn(ui, thread)),
  ];
}
