// Draws the list of conversations.

import { element, icon } from "../../elements.js";
import { arrange, mark } from "../drawing.js";
import { avatarOf, face, nameOf } from "../faces.js";
import { previewOf, typingIn } from "../messages/summaries.js";
import { shortTime } from "../texts/formats.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */

/** @typedef {HTMLButtonElement & {conversation: Conversation}} RowButton */

export class ConversationList {
  #ui;
  #list;
  #choose;
  #offer;
  /** @type {Map<Conversation, {row: HTMLElement, button: RowButton}>} */
  #rows = new Map();
  /** @type {Conversation | null} */
  #open = null;
  /** The buttons that have been on the screen. A look at `isOnline` subscribes, so only they look. */
  #seen = new WeakSet();
  #observer = new IntersectionObserver((entries) => {
    for (const { target } of entries.filter((one) => one.isIntersecting)) {
      this.#observer.unobserve(target);
      this.#seen.add(target);
      this.#fill(/** @type {RowButton} */ (target));
    }
  });

  /**
   * `choose` is called with the conversation that the user clicks, and `offer` with the row whose
   * menu the user wants.
   * @param {Context} ui
   * @param {HTMLElement} list
   * @param {(conversation: Conversation) => unknown} choose
   * @param {(row: RowButton) => unknown} offer
   */
  constructor(ui, list, choose, offer) {
    this.#ui = ui;
    this.#list = list;
    this.#choose = choose;
    this.#offer = offer;
    ui.atEnd(() => this.#observer.disconnect());
  }

  /**
   * @param {Conversation[]} conversations
   * @param {Conversation | null} open
   */
  draw(conversations, open) {
    this.#open = open;
    arrange(
      this.#list,
      conversations.map((one) => this.#rowOf(one)),
    );
  }

  /** @param {Conversation | null} conversation */
  focus(conversation) {
    if (conversation) this.#rows.get(conversation)?.button.focus();
  }

  /** @param {Conversation} conversation */
  #rowOf(conversation) {
    let known = this.#rows.get(conversation);
    if (!known) {
      const plain = element("button", {
        class: "conversation",
        part: "row",
        onclick: () => this.#choose(conversation),
      });
      const button = Object.assign(plain, { conversation });
      button.addEventListener("contextmenu", (event) => {
        event.preventDefault();
        this.#offer(button);
      });
      this.#rows.set(conversation, (known = { row: element("li", {}, button), button }));
      this.#observer.observe(button);
    }
    this.#fill(known.button);
    return known.row;
  }

  /** @param {RowButton} button */
  #fill(button) {
    const { conversation } = button;
    fill(this.#ui, button, conversation, {
      isOpen: conversation === this.#open,
      isSeen: this.#seen.has(button),
    });
  }
}

/**
 * @param {Context} ui
 * @param {HTMLElement} button
 * @param {Conversation} conversation
 * @param {{isOpen: boolean, isSeen: boolean}} state
 */
function fill(ui, button, conversation, { isOpen, isSeen }) {
  const { time, unread, typers, isPinned, isMentioned, isQuiet, notify } = conversation;
  const isOnline = isSeen && conversation.isOnline;
  const name = nameOf(ui, conversation);
  const threads = threadBadgeOf(conversation);
  const preview = typingIn(ui, conversation) || previewOf(ui, conversation, ui.chat.uid);
  const when = time ? shortTime(ui, time) : "";
  const drawn = JSON.stringify([
    name,
    avatarOf(ui, conversation),
    preview,
    when,
    unread,
    isOpen,
    isOnline,
    isPinned,
    isMentioned,
    notify,
    threads,
  ]);
  if (button.dataset.drawn === drawn) return;
  button.dataset.drawn = drawn;
  if (isOpen) button.setAttribute("aria-current", "true");
  else button.removeAttribute("aria-current");
  button.replaceChildren(
    face(ui, conversation, isOnline),
    element(
      "span",
      { class: "conversation-name" },
      element("span", { class: "truncate", dir: "auto" }, name),
      notify !== "all" && mark(ui, "mute", "muted"),
      isPinned && mark(ui, "pin", "pinned"),
    ),
    element("time", { class: "muted", dir: "auto" }, when),
    element(
      "span",
      { class: `preview truncate muted ${typers.length ? "is-typing" : ""}`, dir: "auto" },
      preview,
    ),
    element(
      "span",
      { class: "badges" },
      threads.count > 0 && badge(ui, threads, "unreadThreads", icon("chat")),
      unread > 0 &&
        badge(ui, { count: unread, isQuiet, isMentioned }, isMentioned ? "mentioned" : "unread"),
    ),
  );
}

/** @param {Conversation} conversation */
function threadBadgeOf({ threads }) {
  const unread = threads?.unread ?? [];
  return {
    count: unread.length,
    isQuiet: threads?.badge === 0,
    isMentioned: unread.some((one) => one.isMentioned),
  };
}

/**
 * @param {Context} ui
 * @param {{count: number, isQuiet: boolean, isMentioned: boolean}} counted
 * @param {string} label
 * @param {SVGElement | null} drawing
 */
const badge = (ui, { count, isQuiet, isMentioned }, label, drawing = null) =>
  element(
    "span",
    { class: `unread ${isQuiet ? "quiet" : ""}` },
    drawing,
    element("span", { "aria-hidden": "true" }, isMentioned && "@ ", count > 99 ? "99+" : count),
    element("span", { class: "visually-hidden" }, ui.say(label, { count })),
  );
