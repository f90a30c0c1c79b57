// The list of the threads that the user follows.

import { element } from "../../elements.js";
import { arrange, showIfChanged } from "../drawing.js";
import { describe, nameFor } from "../messages/summaries.js";
import { addStyle } from "../styles/sheets.js";
import { shortTime } from "../texts/formats.js";
import { newsIn, repliesText } from "./links.js";

/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { ThreadList } from "../../client/threads/thread_list.js" */
/** @import { Context } from "../context.js" */

const ROOT_LENGTH_MAX = 200;

const STYLE = `
.thread-list { max-height: 55dvh; margin: 12px 0 16px; overflow-y: auto; }
.thread-list .conversation { grid-template-columns: minmax(0, 1fr) auto; outline-offset: -2px; }
`;

/**
 * Show the followed threads. A click on one calls `choose(thread)`.
 * @param {Context} ui
 * @param {ThreadList} threads
 * @param {(thread: Thread) => unknown} choose
 */
async function showFollowed(ui, threads, choose) {
  /** @type {Thread[] | null} */
  let listed = null;
  /** @type {Map<Thread, HTMLElement>} */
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
  /** @type {HTMLDialogElement} */
  const dialog = element(
    "dialog",
    { class: "dialog threads", "aria-labelledby": "threads-title" },
    element("h2", { id: "threads-title" }, ui.say("followedThreads")),
    list,
    element("div", { class: "row end" }, readAll, close),
  );

  /** @param {Thread} thread */
  function rowOf(thread) {
    const onclick = () => {
      dialog.close();
      choose(thread);
    };
    const row = rows.get(thread) ?? element("button", { class: "conversation", onclick });
    rows.set(thread, row);
    showIfChanged(row, ...partsOf(ui, thread, listed ? "noRoot" : "earlier"));
    return row;
  }

  /** Without a network, the list has the threads that the client knows. */
  function draw() {
    const shown = threads.followed.filter(
      (one) => one.isUnread || one.root?.thread || listed?.includes(one),
    );
    /** @param {Thread} thread */
    const last = ({ root, sequence }) => root?.thread?.lastSequence ?? sequence;
    shown.sort(
      (one, other) => Number(other.isUnread) - Number(one.isUnread) || last(other) - last(one),
    );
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
  addStyle(ui.root, STYLE);
  ui.showDialog(dialog);
  listed = await threads.list();
  draw();
}

/**
 * @param {Context} ui
 * @param {Thread} thread
 * @param {string} withoutRoot
 */
function partsOf(ui, thread, withoutRoot) {
  const { root } = thread;
  const { count = 0, lastSender = "", lastTime = 0 } = root?.thread ?? {};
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

/**
 * Let the user choose a followed thread, unless the user has gone on since the click.
 * @param {Context} ui
 * @param {import("../views/talk.js").Talk} talk
 * @param {import("../../client/conversation.js").Conversation | null} open At the click.
 */
export async function offerFollowed(ui, talk, open) {
  if (!open?.threads || open !== talk.open || ui.root.querySelector("dialog[open]")) return;
  await showFollowed(
    ui,
    open.threads,
    ui.guarded((/** @type {Thread} */ thread) => talk.chooseThread(thread)),
  );
}
