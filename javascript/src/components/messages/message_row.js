// @ts-nocheck
// Draws one message: its bubble, and the buttons around it.

import { PERSON } from "../../client/message.js";
import { element, icon } from "../../elements.js";
import { arrange, mark } from "../drawing.js";
import { avatarOf, face, nameOf } from "../faces.js";
import { CLOCK, problemOf } from "../texts/formats.js";
import { linkRow } from "../threads/links.js";
import { endOf, sourcesOf, statusOf, stopRow } from "./answer.js";
import { withLinks } from "./links.js";
import { isNotice, wordsOf } from "./summaries.js";

/** Fill a row of the `MessageList`. `place` tells how the message stands among the others. */
export function fillRow(ui, row, message, place) {
  const { item, more, bubble } = row;
  const { payload, state, problem, stream } = message;
  const sender = { type: PERSON, id: message.sender };
  const content = row.content.draw(place.conversation);
  const shows = JSON.stringify([
    place.isFirst,
    place.isLast,
    place.mayStop,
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
  item.dataset.sequence = message.sequence;
  if (isNotice(message)) {
    item.className = "notice";
    item.removeAttribute("aria-busy");
    arrange(item, [content, row.link].filter(Boolean));
    return;
  }
  const isOwn = message.sender === place.me;
  const marks = [isOwn && "own", place.isFirst && "first", place.isLast && "last", state];
  item.className = `message ${marks.filter(Boolean).join(" ")}`;
  item.setAttribute("aria-busy", String(Boolean(stream?.isOpen)));
  bubble.setAttribute("part", isOwn ? "bubble own-bubble" : "bubble");
  const showsName = place.isFirst && !isOwn && place.inGroup;
  const inBubble = [
    showsName
      ? element("span", { class: "sender" }, nameOf(ui, sender))
      : element("span", { class: "visually-hidden" }, isOwn ? ui.say("self") : nameOf(ui, sender)),
    place.quote && quoteButton(place.quote, place.actions),
    statusOf(message),
    content,
    content.matches(".attachment") && captionOf(message),
    sourcesOf(ui, message),
    endOf(ui, message, place.me),
    reactionsOf(message, place.actions),
    element(
      "span",
      { class: "when" },
      message.isPinned && mark(ui, "pin", "pinned"),
      message.version > 0 && element("span", { class: "edited" }, ui.say("edited")),
      element("bdi", {}, ui.formatTime(CLOCK, message.time)),
      isOwn && stateOf(ui, message, place.isRead),
    ),
  ];
  arrange(bubble, inBubble.filter(Boolean));
  const inRow = [
    more,
    !isOwn &&
      place.inGroup &&
      (place.isLast ? face(ui, sender) : element("span", { class: "face none" })),
    bubble,
    row.link,
    place.mayStop && stopRow(ui, row, message, place.actions),
    state === "failed" && failure(ui, message, place.actions),
  ];
  arrange(item, inRow.filter(Boolean));
}

export function menuButton(ui, message, { menu }) {
  const onclick = (event) => menu(event.currentTarget, message);
  const properties = {
    class: "icon-button more",
    "aria-label": ui.say("actions"),
    "aria-haspopup": "dialog",
  };
  return element("button", { ...properties, onclick }, icon("more"));
}

const quoteButton = ({ sequence, name, text }, { jump }) =>
  element(
    "button",
    { class: "quote", onclick: () => jump(sequence) },
    element("strong", { class: "truncate" }, name),
    element("span", { class: "truncate" }, text),
  );

function reactionsOf(message, { react }) {
  if (!message.reactions?.length) return null;
  const buttons = message.reactions.map(({ emoji, count, mine = false }) => {
    const onclick = () => react(message, emoji, !mine);
    return element(
      "button",
      { class: "reaction", "aria-pressed": String(mine), onclick },
      `${emoji} ${count}`,
    );
  });
  return element("span", { class: "reactions" }, buttons);
}

function captionOf(message) {
  const text = wordsOf(message);
  return text ? element("div", { class: "text caption", dir: "auto" }, withLinks(text)) : null;
}

function stateOf(ui, { state }, isRead) {
  if (state === "failed") return element("span", { class: "state" }, icon("warning"));
  if (state === "sending") return mark(ui, "clock", "sending");
  return isRead ? mark(ui, "ticks", "read") : mark(ui, "tick", "sent");
}

function failure(ui, message, { retry, discard }) {
  // The second click of a double click would hit the message that has moved to this place.
  const once = (act) => (event) => event.detail < 2 && act(message);
  return element(
    "div",
    { class: "failure small" },
    element(
      "span",
      {},
      ui.say("failed", { problem: problemOf(ui, message.problem, ui.chat.files?.bytesMax) }),
    ),
    !["file_too_large", "file_lost"].includes(message.problem.code) &&
      element("button", { class: "button quiet small", onclick: once(retry) }, ui.say("retry")),
    element("button", { class: "button quiet small", onclick: once(discard) }, ui.say("discard")),
  );
}
