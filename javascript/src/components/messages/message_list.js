// Draws the messages of the open conversation or thread.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { arrange, showIfChanged } from "../drawing.js";
import { mayWrite } from "../permissions.js";
import { linkOf, repliesText } from "../threads/links.js";
import { mayStop } from "./answer.js";
import { Content } from "./content.js";
import { fillRow, menuButton } from "./message_row.js";
import { describe, isNotice, nameFor } from "./summaries.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Context } from "../context.js" */
/** @import { Actions } from "./actions.js" */

/** @typedef {{sequence: number, name: string, text: string}} Quote */
/**
 * The parts of a drawn message that outlast its changes.
 * @typedef {object} Row
 * @property {HTMLElement} item
 * @property {HTMLButtonElement} more
 * @property {HTMLElement} bubble
 * @property {Content} content
 * @property {HTMLElement | null} [link]
 * @property {HTMLElement} [stop]
 * @property {{shows: string, node: HTMLElement}} [buttons]
 * @property {HTMLElement} [dayLine]
 * @property {string} [shows]
 */

const QUOTE_LENGTH_MAX = 200;
const TOGETHER_MS = 5 * 60_000;
const DAY_MS = 86_400_000;
/** @type {Intl.DateTimeFormatOptions} */
const DAY_OF_YEAR = { weekday: "long", day: "numeric", month: "long" };
/** @type {Intl.DateTimeFormatOptions} */
const FULL_DAY = { dateStyle: "long" };

/**
 * Return the messages of a conversation, or the root and the replies of a thread.
 * @param {Conversation | Thread} [place]
 */
export function messagesOf(place) {
  const root = place && !place.hasOlder && "root" in place && place.root;
  return root ? [root, ...place.messages] : (place?.messages ?? []);
}

export class MessageList {
  #ui;
  #list;
  #actions;
  /** @type {Map<Message, Row>} */
  #rows = new Map();
  #repliesLine = element("li", { class: "replies-line" });
  #noRootLine;
  #emptyLine;
  #divider;

  /**
   * @param {Context} ui
   * @param {HTMLElement} list
   * @param {Actions} actions
   */
  constructor(ui, list, actions) {
    this.#ui = ui;
    this.#list = list;
    this.#actions = actions;
    this.#noRootLine = element("li", { class: "notice" }, ui.say("noRoot"));
    this.#divider = element("li", { class: "divider", part: "divider" }, ui.say("firstUnread"));
    this.#emptyLine = element(
      "li",
      { class: "empty" },
      element("slot", { name: "empty" }, ui.say("noMessages")),
    );
    ui.atEnd(() => this.clear());
  }

  /**
   * Draw `messages` from the index `start` to before `end`. The divider stands before the
   * first message of another person from the sequence `divider` on.
   * @param {Conversation} conversation
   * @param {Thread | null} thread
   * @param {Message[]} messages
   * @param {{start: number, end: number, divider: number}} part
   */
  draw(conversation, thread, messages, { start, end, divider }) {
    const ui = this.#ui;
    const me = ui.chat.uid;
    const writes = mayWrite(ui, conversation);
    const hasOlder = ui.place?.hasOlder;
    const showsStart = thread && !hasOlder && start === 0;
    const root = showsStart ? thread.root : null;
    const unsent = conversation.threads?.unsent;
    const unread = divider && messages.find((one) => one.sequence >= divider && one.sender !== me);
    // The message at the divider may not be loaded yet.
    const isDivided = unread !== messages[0] || messages[0]?.sequence === divider || !hasOlder;
    /** @type {HTMLElement[]} */
    const items = showsStart && !root && thread.isLoaded ? [this.#noRootLine] : [];
    this.#keepOnly(new Set(messages.slice(start, end)));
    for (let index = start; index < end; index++) {
      const [before, message, next] = [messages[index - 1], messages[index], messages[index + 1]];
      if (!before || dayOf(before) !== dayOf(message)) items.push(this.#dayLine(message));
      if (message === unread && isDivided) items.push(this.#divider);
      const row = this.#rowOf(message);
      fillRow(ui, row, message, {
        me,
        conversation,
        actions: this.#actions,
        quote: quoteOf(ui, message, conversation, me),
        link: thread || !unsent ? null : linkOf(ui, message, conversation, unsent),
        // The read mark of the conversation says nothing about a reply.
        isRead:
          message.sender === me &&
          !message.threadRoot &&
          message.sequence <= conversation.readSequence,
        mayStop: ui.allows("stop") && mayStop(message, conversation, me),
        writes,
        inGroup: conversation.type !== PERSON,
        isFirst: before === root || message === unread || !areTogether(before, message),
        isLast: message === root || next === unread || !areTogether(message, next),
      });
      items.push(row.item);
      if (message !== root) continue;
      const count = root.thread?.count ?? 0;
      showIfChanged(
        this.#repliesLine,
        element("span", {}, next && !count ? ui.say("repliesTitle") : repliesText(ui, count)),
      );
      items.push(this.#repliesLine);
    }
    if (!items.length && !thread && conversation.isLoaded) items.push(this.#emptyLine);
    arrange(this.#list, items);
  }

  /**
   * Mark the message to which the user has jumped.
   * @param {Message} [message]
   */
  highlight(message) {
    this.#list.querySelector("[aria-current]")?.removeAttribute("aria-current");
    if (message) this.#rows.get(message)?.item.setAttribute("aria-current", "true");
  }

  clear() {
    this.#keepOnly(new Set());
    this.#list.replaceChildren();
  }

  /** @param {Set<Message>} messages */
  #keepOnly(messages) {
    for (const [message, { content }] of this.#rows) {
      if (messages.has(message)) continue;
      content.end();
      this.#rows.delete(message);
    }
  }

  /**
   * These parts stay when the message changes, because a browser drops a click on a part that is gone.
   * @param {Message} message
   * @returns {Row}
   */
  #rowOf(message) {
    const row = this.#rows.get(message) ?? {
      item: Object.assign(element("li"), { message }),
      more: menuButton(this.#ui, message, this.#actions),
      bubble: element("div", { class: "bubble" }),
      content: new Content(this.#ui, message, this.#actions),
    };
    this.#rows.set(message, row);
    return row;
  }

  /** @param {Message} message */
  #dayLine(message) {
    const row = this.#rowOf(message);
    row.dayLine ??= element("li", { class: "day" });
    showIfChanged(row.dayLine, element("span", {}, dayText(this.#ui, dayOf(message))));
    return row.dayLine;
  }
}

/** @param {Message} message */
const dayOf = ({ time }) => new Date(time).setHours(0, 0, 0, 0);

/**
 * @param {Message | undefined} one
 * @param {Message | undefined} other
 */
function areTogether(one, other) {
  if (!one || !other || isNotice(one) || isNotice(other)) return false;
  const isSoon = other.time - one.time < TOGETHER_MS;
  return one.sender === other.sender && isSoon && dayOf(one) === dayOf(other);
}

/**
 * @param {Context} ui
 * @param {number} time
 */
function dayText(ui, time) {
  const ago = Math.round((new Date().setHours(0, 0, 0, 0) - time) / DAY_MS);
  const name = ["today", "yesterday"][ago];
  return name ? ui.say(name) : ui.formatTime(ago < 300 ? DAY_OF_YEAR : FULL_DAY, time);
}

/**
 * Return the present state of the message that a reply quotes, or null if this is no reply.
 * @param {Context} ui
 * @param {Message} message
 * @param {Conversation} conversation
 * @param {string} me
 * @returns {Quote | null}
 */
function quoteOf(ui, message, conversation, me) {
  const sequence = message.replyTo;
  if (!sequence) return null;
  const quoted = conversation.find(sequence);
  if (!quoted) return { sequence, name: ui.say("reply"), text: ui.say("earlier") };
  const name = quoted.isDeleted ? ui.say("reply") : nameFor(ui, quoted.sender, me);
  return { sequence, name, text: describe(ui, quoted, me).slice(0, QUOTE_LENGTH_MAX) };
}
