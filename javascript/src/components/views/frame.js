// What both kinds of view have around their panes: the bar about the connection, and the border
// to the page for keys and links.

import { element } from "../../elements.js";
import { isComposing } from "../writing/keys.js";
import { watchDay } from "./day.js";
import { watchPresence } from "./presence.js";

/** @import { Context } from "../context.js" */
/** @import { Problem } from "../elements/problems.js" */

/** @type {Record<string, string>} The texts for the causes that a user can tell apart. */
const TEXT_NAMES = {
  banned: "banned",
  logged_out: "elsewhere",
  closed: "elsewhere",
  login_failed: "loginRefused",
  no_token: "loginRefused",
  no_uid: "loginRefused",
  no_listener: "noListener",
  no_secure_listener: "noSecureListener",
  no_socket: "noSocket",
};

const HEAD_PARTS = ["talk-face", "talk-name", "talk-about", "typing"];

export class Frame {
  #ui;
  #bar = element("p", {
    id: "connection",
    class: "connection",
    part: "connection",
    role: "status",
    hidden: true,
  });
  #idle = element("p", { class: "idle" });

  /**
   * `panes` stand side by side.
   * @param {Context} ui
   * @param {...HTMLElement} panes
   */
  constructor(ui, ...panes) {
    this.#ui = ui;
    ui.mount(this.#bar, element("div", { id: "panes", class: "panes" }, panes, this.#idle));
    keepKeys(ui);
    ui.listen(ui.root, "click", (event) => {
      const href = event.target.closest?.("a[target=_blank]")?.href;
      if (href && !ui.emit("link", { href }, true)) event.preventDefault();
    });
    // The bar already says that there is no connection.
    ui.on(
      "error",
      (error) =>
        (!("status" in error && error.status === 0) || ui.chat.state === "online") &&
        ui.tell(error),
    );
    ui.listen(window, "beforeunload", (event) => ui.chat.hasUnsavedWork && event.preventDefault());
    watchPresence(ui);
    watchDay(ui);
  }

  /**
   * Show the text `name` in place of a conversation. Null shows none.
   * @param {string | null} name
   */
  drawIdle(name) {
    const { isReady, say } = this.#ui;
    // The closed pane is hidden, but its head still has names.
    if (this.#ui.isLoggedOut) for (const id of HEAD_PARTS) this.#ui.part(id)?.replaceChildren();
    this.#idle.hidden = name === null;
    const text = isReady ? name : this.#bar.hidden && "connecting";
    this.#idle.textContent = text ? say(text) : "";
  }

  /** @param {Problem | null} problem */
  showProblem(problem) {
    const ui = this.#ui;
    if (!problem && !this.#bar.hidden) ui.toast(ui.say("again"));
    this.#bar.hidden = !problem;
    if (ui.isLoggedOut) ui.closeDialogs();
    if (problem) {
      const hasEnded = ui.chat.state === "ended";
      const { message: why = "", hint: address = "" } = problem.error ?? {};
      const fallback = hasEnded ? "unavailable" : ui.isReady ? "lost" : "unreachable";
      const text = ui.say(TEXT_NAMES[problem.code] ?? fallback, {
        name: ui.chat.uid,
        why,
        address,
      });
      const onclick = () => this.#reconnect();
      this.#bar.replaceChildren(
        element("bdi", {}, text), // A page in Hebrew gets the English texts.
        hasEnded ? element("button", { class: "button small", onclick }, ui.say("reconnect")) : "",
      );
    }
    ui.redraw();
  }

  #reconnect() {
    // The bar shows a further refusal.
    if (this.#ui.emit("reconnect", {}, true)) this.#ui.chat.connect().catch(() => {});
  }
}

/**
 * The page sees the element as the target of a key, not a field. So typing would fire its shortcuts.
 * @param {Context} ui
 */
function keepKeys(ui) {
  for (const name of ["keydown", "keypress", "keyup"]) {
    ui.listen(ui.root, name, (event) => {
      const { target, key, ctrlKey, metaKey } = event;
      if (target.getRootNode() !== ui.root || key === "Tab") return;
      const isShortcut = (ctrlKey || metaKey) && !event.getModifierState("AltGraph");
      const isTyped = target.matches("input, textarea, select") && !isShortcut && key !== "Escape";
      if (isTyped || event.defaultPrevented || isComposing(event) || target.closest("dialog"))
        event.stopPropagation();
    });
  }
}
