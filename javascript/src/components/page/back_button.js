// Lets the browser's Back button leave what covers something else: a conversation that covers the
// list, a thread, or a picture. Each of them has one entry in the browser's history.

/** @import { Context } from "../context.js" */
/** @import { View } from "../elements/client_element.js" */
/** @import { Talk } from "../views/talk.js" */

/** @typedef {"conversation" | "thread" | "picture"} Layer */
/** @typedef {{uid: string, type: number, id: string, root: number, layers: Layer[]}} Entry */

/** A browser does not answer a step beyond the start of its history. */
const STEP_MS_MAX = 1_000;

/** @returns {Entry | undefined} The rest of the state belongs to the page's router. */
const entryNow = () => history.state?.zmqim;

/**
 * Return the function that brings the history up to date.
 * @param {Context} ui
 * @param {View} view
 * @param {Talk} talk
 */
export function followBackButton(ui, view, talk) {
  const isOn = () => ui.host.hasAttribute("back-button") && ui.isReady;
  /** @returns {HTMLDialogElement | null} */
  const picture = () => ui.root.querySelector("dialog.viewer[open]");
  /** What the history was last made to show. A router's own entries stay until that changes. */
  let written = "";
  /** @type {(() => void) | null} Set while the element's own step back is on its way. */
  let endStep = null;

  /** @returns {Entry | undefined} */
  function entryWanted() {
    const { open, thread } = talk;
    if (!open) return undefined;
    /** @type {Layer[]} */
    const layers = [];
    if (view.isNarrow) layers.push("conversation");
    if (thread && view.isNarrow !== false) layers.push("thread");
    if (picture()) layers.push("picture");
    return { uid: ui.chat.uid, type: open.type, id: open.id, root: thread?.sequence ?? 0, layers };
  }

  function write() {
    const wanted = entryWanted();
    const text = JSON.stringify(wanted ?? null);
    if (endStep || text === written) return;
    const layers = wanted?.layers ?? [];
    const depth = entryNow()?.layers.length ?? 0;
    if (depth > layers.length) {
      endStep = ui.later(afterStep, STEP_MS_MAX);
      written = text;
      return history.go(layers.length - depth);
    }
    written = text;
    for (let count = Math.max(depth, 1); wanted && count <= layers.length; count++) {
      const own = layers.slice(0, count);
      const root = layers.includes("thread") && !own.includes("thread") ? 0 : wanted.root;
      const state = { ...history.state, zmqim: { ...wanted, root, layers: own } };
      history[count > depth ? "pushState" : "replaceState"](state, "");
    }
  }

  function afterStep(hasMoved = false) {
    endStep?.();
    endStep = null;
    if (hasMoved) written = "";
    write();
  }

  /** Show what the present entry names. A picture does not open again. */
  function read() {
    const found = entryNow();
    const entry = found?.uid === ui.chat.uid ? found : undefined;
    picture()?.close();
    if (!entry) {
      if (view.isNarrow) return talk.open && talk.leave();
      return view.isNarrow === undefined && talk.thread && talk.closeThread();
    }
    const conversation = ui.chat.conversation(entry);
    if (conversation !== talk.open && !talk.hasInbox) return;
    if (conversation === talk.open && entry.root === (talk.thread?.sequence ?? 0)) return;
    if (conversation === talk.open && !entry.root) return talk.closeThread();
    return talk.choose(conversation, { focus: false, root: entry.root });
  }

  function update() {
    if (!isOn()) return;
    // After a reload, the history still has the entries.
    if (!written && entryNow() && (!talk.open || !talk.hasInbox)) ui.guarded(read)();
    write();
  }

  ui.listen(window, "popstate", () => {
    if (!isOn()) return;
    if (endStep) return afterStep(true);
    ui.guarded(read)();
    written = "";
    write();
  });
  // The event comes in the middle of a change.
  ui.listen(ui.host, "zmqim-open", () => queueMicrotask(update));
  const dialogs = new MutationObserver(update);
  dialogs.observe(ui.root, { subtree: true, attributeFilter: ["open"] });
  ui.atEnd(() => dialogs.disconnect());
  return update;
}
