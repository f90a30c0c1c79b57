// Draws one message: its bubble, and the buttons around it.

import { PERSON } from "../../client/message.js";
import { element, icon } from "../../elements.js";
import { openPerson } from "../dialogs/details_on_demand.js";
import { personLink } from "../dialogs/person_link.js";
import { arrange, mark } from "../drawing.js";
import { avatarOf, face, nameOf } from "../faces.js";
import { CLOCK, problemOf } from "../texts/formats.js";
import { linkRow } from "../threads/links.js";
import { uidsMentionedBy } from "../writing/mentions.js";
import { endOf, sourcesOf, statusOf, stopRow } from "./answer.js";
import { withMentions } from "./mention_marks.js";
import { isNotice, wordsOf } from "./summaries.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Link } from "../threads/links.js" */
/** @import { Actions } from "./actions.js" */
/** @import { Row, Quote } from "./message_list.js" */

/**
 * How a message stands among the others.
 * @typedef {object} Place
 * @property {string} me
 * @property {Conversation} conversation
 * @property {Actions} actions
 * @property {Quote | null} quote
 * @property {Link | null} link
 * @property {boolean} isRead
 * @property {boolean} mayStop
 * @property {boolean} writes True if the user may write here.
 * @property {boolean} inGroup
 * @property {boolean} isFirst
 * @property {boolean} isLast
 */

/**
 * Fill a row of the `MessageList`.
 * @param {Context} ui
 * @param {Row} row
 * @param {Message} message
 * @param {Place} place
 */
export function fillRow(ui, row, message, place) {
  const { item, more, bubble } = row;
  const { payload, state, problem, stream } = message;
  const sender = { type: PERSON, id: message.sender };
  const content = row.content.draw(place.conversation);
  const shows = JSON.stringify([
    place.isFirst,
    place.isLast,
    place.mayStop,
    place.writes,
    uidsMentionedBy(message).map(ui.personName),
    state,
    problem,
    stream,
    payload.type,
    message.isDeleted,
    place.quote,
    place.link,
    place.isRead,
    message.id,
    message.version,
    message.reactions,
    message.isPinned,
    ui.personName(message.sender),
    avatarOf(ui, sender),
  ]);
  if (row.shows === shows && content.parentNode === (isNotice(message) ? item : bubble)) return;
  row.shows = shows;
  more.disabled = !message.id;
  row.link = place.link && linkRow(ui, row.link, place.link, () => place.actions.thread(message));
  item.dataset.sequence = String(message.sequence);
  if (isNotice(message)) {
    item.className = "notice";
    item.removeAttribute("aria-busy");
    arrange(item, [content, row.link]);
    return;
  }
  const isOwn = message.sender === place.me;
  const marks = [
    isOwn && "own",
    place.isFirst && "first",
    place.isLast && "last",
    !isOwn && message.mentions(place.me) && "for-me",
    state,
  ];
  item.className = `message ${marks.filter(Boolean).join(" ")}`;
  item.setAttribute("aria-busy", String(Boolean(stream?.isOpen)));
  bubble.setAttribute("part", isOwn ? "bubble own-bubble" : "bubble");
  const showsName = place.isFirst && !isOwn && place.inGroup;
  const inBubble = [
    showsName
      ? personLink(ui, message.sender, { class: "sender" })
      : element("span", { class: "visually-hidden" }, isOwn ? ui.say("self") : nameOf(ui, sender)),
    payload.forwarded === true &&
      element("span", { class: "forwarded" }, icon("forward"), ui.say("forwardedMark")),
    place.quote && quoteButton(place.quote, place.actions),
    statusOf(message),
    content,
    content.matches(".attachment") && captionOf(ui, message),
    sourcesOf(ui, message),
    endOf(ui, message, place.me),
    reactionsOf(message, place),
    element(
      "span",
      { class: "when" },
      message.isPinned && mark(ui, "pin", "pinned"),
      message.version > 0 && element("span", { class: "edited" }, ui.say("edited")),
      element("bdi", {}, ui.formatTime(CLOCK, message.time)),
      isOwn && stateOf(ui, message, place.isRead),
    ),
  ];
  arrange(bubble, inBubble);
  const inRow = [
    more,
    !isOwn &&
      place.inGroup &&
      (place.isLast
        ? Object.assign(face(ui, sender), { onclick: () => openPerson(ui, sender.id) })
        : element("span", { class: "face none" })),
    bubble,
    buttonsRow(ui, row, message, place),
    row.link,
    place.mayStop && stopRow(ui, row, message, place.actions),
    state === "failed" && problem && failure(ui, message, problem, place),
  ];
  arrange(item, inRow);
}

/**
 * @param {Context} ui
 * @param {Message} message
 * @param {Actions} actions
 */
export function menuButton(ui, message, { menu }) {
  /** @param {{currentTarget: Element}} event */
  const onclick = (event) => menu(event.currentTarget, message);
  const properties = {
    class: "icon-button more",
    "aria-label": ui.say("actions"),
    "aria-haspopup": "dialog",
  };
  return element("button", { ...properties, onclick }, icon("more"));
}

/**
 * @param {Quote} quote
 * @param {Actions} actions
 */
const quoteButton = ({ sequence, name, text }, { jump }) =>
  element(
    "button",
    { class: "quote", onclick: () => jump(sequence) },
    element("strong", { class: "truncate" }, name),
    element("span", { class: "truncate" }, text),
  );

/**
 * @param {Message} message
 * @param {Place} place
 */
function reactionsOf(message, { actions, writes }) {
  if (!message.reactions?.length) return null;
  const buttons = message.reactions.map(({ emoji, count, mine = false }) => {
    const onclick = () =>
      writes ? actions.react(message, emoji, !mine) : actions.reactors(message);
    return element(
      "button",
      { class: "reaction", "aria-pressed": String(mine), onclick },
      `${emoji} ${count}`,
    );
  });
  return element("span", { class: "reactions" }, buttons);
}

/**
 * Return the answers that a message offers. They stay in their `row`, so that no click is lost.
 * @param {Context} ui
 * @param {Row} row
 * @param {Message} message
 * @param {Place} place
 */
function buttonsRow(ui, row, message, { me, actions, writes }) {
  const { buttons } = message;
  if (!buttons.length) return null;
  const shows = JSON.stringify([buttons, writes]);
  if (row.buttons?.shows === shows) return row.buttons.node;
  const nodes = buttons.map((button) => {
    /** @param {MouseEvent} event A double click sends one answer. */
    const onclick = (event) => event.detail < 2 && actions.press(message, button);
    const properties = {
      class: "button small",
      part: "answer",
      dir: "auto",
      disabled: message.sender === me || !writes,
    };
    return element(
      "button",
      { ...properties, onclick },
      element("span", { class: "truncate" }, button.text),
    );
  });
  const node = element(
    "div",
    { class: "answers", role: "group", "aria-label": ui.say("answers") },
    nodes,
  );
  row.buttons = { shows, node };
  return node;
}

/**
 * @param {Context} ui
 * @param {Message} message
 */
function captionOf(ui, message) {
  const text = wordsOf(message);
  return text
    ? element("div", { class: "text caption", dir: "auto" }, withMentions(ui, message, text))
    : null;
}

/**
 * @param {Context} ui
 * @param {Message} message
 * @param {boolean} isRead
 */
function stateOf(ui, { state }, isRead) {
  if (state === "failed") return element("span", { class: "state" }, icon("warning"));
  if (state === "sending") return mark(ui, "clock", "sending");
  return isRead ? mark(ui, "ticks", "read") : mark(ui, "tick", "sent");
}

/**
 * @param {Context} ui
 * @param {Message} message
 * @param {NonNullable<Message["problem"]>} problem
 * @param {Place} place
 */
function failure(ui, message, problem, { actions: { retry, discard }, writes }) {
  // The second click of a double click would hit the message that has moved to this place.
  /** @type {(act: (message: Message) => unknown) => (event: MouseEvent) => unknown} */
  const once = (act) => (event) => event.detail < 2 && act(message);
  return element(
    "div",
    { class: "failure small" },
    element(
      "span",
      {},
      ui.say("failed", { problem: problemOf(ui, problem, ui.chat.files?.bytesMax) }),
    ),
    writes &&
      !["file_too_large", "file_lost", "user_deleted"].includes(problem.code) &&
      element("button", { class: "button quiet small", onclick: once(retry) }, ui.say("retry")),
    element("button", { class: "button quiet small", onclick: once(discard) }, ui.say("discard")),
  );
}
