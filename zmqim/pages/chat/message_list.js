// Draws the messages of the open conversation or thread.

import { GROUP, PERSON } from "../client/index.js";
import { element, icon } from "../elements.js";
import { language } from "../words.js";
import { describe, isNotice, mark, nameFor, wordsOf } from "./conversation_list.js";
import { arrange, avatarOf, face, nameOf, personName, showIfChanged } from "./faces.js";
import { endOf, mayStop, sourcesOf, statusOf, stopRow } from "./features/answer.js";
import { withLinks } from "./features/links.js";
import { attachmentOf } from "./files/attachment.js";
import { problemOf, say } from "./texts.js";
import { linkOf, linkRow, repliesText } from "./threads/links.js";
import { chat } from "./user_calls.js";

const QUOTE_LENGTH_MAX = 200;
const TOGETHER_MS = 5 * 60_000;
const DAY_MS = 86_400_000;
const clock = new Intl.DateTimeFormat(language, { hour: "numeric", minute: "2-digit" });
const day = new Intl.DateTimeFormat(language, { weekday: "long", day: "numeric", month: "long" });
const fullDay = new Intl.DateTimeFormat(language, { dateStyle: "long" });
const ONLY_EMOJI = /^(?:\p{Extended_Pictographic}[\u{FE0F}\u{1F3FB}-\u{1F3FF}]?(?:\u{200D}\p{Extended_Pictographic}\u{FE0F}?)*){1,3}$/u;
/** The drawn element of each message, with what it shows. */
const drawn = new WeakMap();
const days = new Map();
const noRootLine = element("li", { class: "notice" }, say("noRoot"));
const repliesLine = element("li", { class: "replies-line" });

/** Draw the messages of a conversation, or of its `thread`, into `list`. `actions` has retry, discard,
 * menu, react, stop, jump and thread. */
export function drawMessages(list, conversation, thread, me, actions) {
  // The root stands above the oldest reply.
  const showsStart = thread && !thread.hasOlder;
  const root = showsStart ? thread.root : null;
  const messages = [root ?? [], (thread ?? conversation).messages].flat();
  const { unsent } = conversation.threads;
  const items = showsStart && !root && thread.isLoaded ? [noRootLine] : [];
  messages.forEach((message, index) => {
    const before = messages[index - 1];
    const next = messages[index + 1];
    if (!before || dayOf(before) !== dayOf(message)) items.push(dayLine(message));
    items.push(
      itemOf(message, {
        me,
        actions,
        quote: quoteOf(message, conversation, me),
        link: thread ? null : linkOf(message, conversation, unsent),
        // The read mark of the conversation says nothing about a reply.
        isRead: message.sender === me && !message.threadRoot && message.sequence <= conversation.readSequence,
        mayStop: mayStop(message, conversation, me),
        inGroup: conversation.type === GROUP,
        isFirst: before === root || !areTogether(before, message),
        isLast: message === root || !areTogether(message, next),
      }),
    );
    if (message !== root) return;
    const count = root.thread?.count ?? 0;
    showIfChanged(repliesLine, element("span", {}, next && !count ? say("repliesTitle") : repliesText(count)));
    items.push(repliesLine);
  });
  if (!items.length && !thread && conversation.isLoaded) {
    items.push(element("li", { class: "empty" }, say("noMessages")));
  }
  arrange(list, items);
}

const dayOf = ({ time }) => new Date(time).setHours(0, 0, 0, 0);

function areTogether(one, other) {
  if (!one || !other || isNotice(one) || isNotice(other)) return false;
  const isSoon = other.time - one.time < TOGETHER_MS;
  return one.sender === other.sender && isSoon && dayOf(one) === dayOf(other);
}

function dayLine(message) {
  const time = dayOf(message);
  if (!days.has(time)) {
    const ago = Math.round((new Date().setHours(0, 0, 0, 0) - time) / DAY_MS);
    const name = ["today", "yesterday"][ago];
    const text = name ? say(name) : (ago < 300 ? day : fullDay).format(time);
    days.set(time, element("li", { class: "day" }, element("span", {}, text)));
  }
  return days.get(time);
}

function itemOf(message, place) {
  const { payload, state, problem, stream } = message;
  const sender = { type: PERSON, id: message.sender };
  const attachment = message.file && attachmentOf(message, place.actions);
  const shows = JSON.stringify([
    place.isFirst, place.isLast, place.mayStop, state, problem, stream, payload.type, message.isDeleted,
    place.quote, place.link, place.isRead, message.id, message.version, message.reactions, message.isPinned,
    isNotice(message) ? describe(message, place.me) : personName(message.sender), avatarOf(sender),
  ]);
  const known = drawn.get(message);
  // A video that moves into a new bubble would leave the full screen.
  if (known?.shows === shows || attachment?.contains(document.fullscreenElement)) return known.item;
  const item = known?.item ?? element("li");
  // The button stays when the message changes, because a browser drops a click on a part that is gone.
  const more = known?.more ?? menuButton(message, place.actions);
  more.disabled = !message.id;
  const link = place.link && linkRow(known?.link, place.link, () => place.actions.thread(message));
  drawn.set(message, { shows, item, more, link });
  item.dataset.sequence = message.sequence;
  if (isNotice(message)) {
    item.className = "notice";
    item.replaceChildren(describe(message, place.me), link ?? "");
    return item;
  }
  const isOwn = message.sender === place.me;
  const marks = [isOwn && "own", place.isFirst && "first", place.isLast && "last", state];
  item.className = `message ${marks.filter(Boolean).join(" ")}`;
  item.setAttribute("aria-busy", String(Boolean(stream?.isOpen)));
  const showsName = place.isFirst && !isOwn && place.inGroup;
  arrange(
    item,
    [
      more,
      !isOwn && place.inGroup && (place.isLast ? face(sender) : element("span", { class: "face none" })),
      element(
        "div",
        { class: "bubble" },
        showsName
          ? element("span", { class: "sender" }, nameOf(sender))
          : element("span", { class: "visually-hidden" }, isOwn ? say("self") : nameOf(sender)),
        place.quote && quoteButton(place.quote, place.actions),
        statusOf(message),
        attachment ?? textOf(message),
        attachment && captionOf(message),
        sourcesOf(message),
        endOf(message, place.me),
        reactionsOf(message, place.actions),
        element(
          "span",
          { class: "when" },
          message.isPinned && mark("pin", "pinned"),
          message.version > 0 && element("span", { class: "edited" }, say("edited")),
          clock.format(message.time),
          isOwn && stateOf(message, place.isRead),
        ),
      ),
      link,
      place.mayStop && stopRow(message, place.actions),
      state === "failed" && failure(message, place.actions),
    ].filter(Boolean),
  );
  return item;
}

function menuButton(message, { menu }) {
  const onclick = (event) => menu(event.currentTarget, message);
  const properties = { class: "icon-button more", "aria-label": say("actions"), "aria-haspopup": "dialog" };
  return element("button", { ...properties, onclick }, icon("more"));
}

/** Return the present state of the message that a reply quotes, or null if this is no reply. */
function quoteOf(message, conversation, me) {
  const sequence = message.replyTo;
  if (!sequence) return null;
  const quoted = conversation.find(sequence);
  if (!quoted) return { sequence, name: say("reply"), text: say("earlier") };
  const name = quoted.isDeleted ? say("reply") : nameFor(quoted.sender, me);
  return { sequence, name, text: describe(quoted, me).slice(0, QUOTE_LENGTH_MAX) };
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
    return element("button", { class: "reaction", "aria-pressed": String(mine), onclick }, `${emoji} ${count}`);
  });
  return element("span", { class: "reactions" }, buttons);
}

function captionOf(message) {
  const text = wordsOf(message);
  return text ? element("div", { class: "text caption", dir: "auto" }, withLinks(text)) : null;
}

function textOf(message) {
  const { stream } = message;
  const text = message.text || (stream ? "" : describe(message));
  const kind = `text ${ONLY_EMOJI.test(text) ? "emoji" : ""}`;
  return element(
    "div",
    { class: kind, dir: "auto" },
    withLinks(text),
    stream?.isOpen && element("span", { class: "caret", role: "img", "aria-label": say("writing") }),
  );
}

function stateOf({ state }, isRead) {
  if (state === "failed") return element("span", { class: "state" }, icon("warning"));
  if (state === "sending") return mark("clock", "sending");
  return isRead ? mark("ticks", "read") : mark("tick", "sent");
}

function failure(message, { retry, discard }) {
  // The second click of a double click would hit the message that has moved to this place.
  const once = (act) => (event) => event.detail < 2 && act(message);
  return element(
    "div",
    { class: "failure small" },
    element("span", {}, say("failed", { problem: problemOf(message.problem, chat.files?.bytesMax) })),
    !["file_too_large", "file_lost"].includes(message.problem.code) &&
      element("button", { class: "button quiet small", onclick: once(retry) }, say("retry")),
    element("button", { class: "button quiet small", onclick: once(discard) }, say("discard")),
  );
}
