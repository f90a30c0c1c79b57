// Draws the messages of the open conversation.

import { element, icon } from "../elements.js";
import { language } from "../words.js";
import { textOf } from "./conversations.js";
import { describe } from "./conversation_list.js";
import { arrange, face, nameOf } from "./faces.js";
import { GROUP, PERSON } from "./server.js";
import { say } from "./texts.js";

const PICTURE_WIDTH_MAX = 420;
const PICTURE_HEIGHT_MAX = 320;
const TOGETHER_MS = 5 * 60_000;
const DAY_MS = 86_400_000;
const clock = new Intl.DateTimeFormat(language, { hour: "numeric", minute: "2-digit" });
const day = new Intl.DateTimeFormat(language, { weekday: "long", day: "numeric", month: "long" });
const fullDay = new Intl.DateTimeFormat(language, { dateStyle: "long" });
const OWN_PICTURE = /^data:image\/(png|jpeg|gif|webp);base64,/;
const ONLY_EMOJI = /^(?:\p{Extended_Pictographic}[\u{FE0F}\u{1F3FB}-\u{1F3FF}]?(?:\u{200D}\p{Extended_Pictographic}\u{FE0F}?)*){1,3}$/u;
/** The drawn element of each message, with what it shows. */
const drawn = new WeakMap();
const days = new Map();

/** Draw the messages of a conversation into `list`. `actions` has `retry` and `discard`. */
export function drawMessages(list, conversation, me, actions) {
  const { messages } = conversation;
  const items = [];
  messages.forEach((message, index) => {
    const before = messages[index - 1];
    const next = messages[index + 1];
    if (!before || dayOf(before) !== dayOf(message)) items.push(dayLine(message));
    items.push(
      itemOf(message, {
        me,
        actions,
        inGroup: conversation.type === GROUP,
        isFirst: !areTogether(before, message),
        isLast: !areTogether(message, next),
      }),
    );
  });
  if (!items.length && conversation.isLoaded) {
    items.push(element("li", { class: "empty" }, say("noMessages")));
  }
  arrange(list, items);
}

const isNotice = ({ payload }) => payload?.type >= 1000 || payload?.isDeleted === true;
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
  const shows = JSON.stringify([
    place.isFirst, place.isLast, state, problem, stream, payload?.type, payload?.isDeleted,
  ]);
  const known = drawn.get(message);
  if (known?.shows === shows) return known.item;
  const item = known?.item ?? element("li");
  drawn.set(message, { shows, item });
  if (isNotice(message)) {
    item.className = "notice";
    item.replaceChildren(describe(message, place.me));
    return item;
  }
  const isOwn = message.sender === place.me;
  const marks = [isOwn && "own", place.isFirst && "first", place.isLast && "last", state];
  item.className = `message ${marks.filter(Boolean).join(" ")}`;
  item.setAttribute("aria-busy", String(Boolean(stream?.isOpen)));
  const sender = { type: PERSON, id: message.sender };
  const showsName = place.isFirst && !isOwn && place.inGroup;
  item.replaceChildren(
    ...[
      !isOwn && place.inGroup && (place.isLast ? face(sender) : element("span", { class: "face none" })),
      element(
        "div",
        { class: "bubble" },
        showsName
          ? element("span", { class: "sender" }, nameOf(sender))
          : element("span", { class: "visually-hidden" }, isOwn ? say("self") : nameOf(sender)),
        contentOf(message),
        element("span", { class: "when" }, clock.format(message.time), isOwn && stateOf(message)),
      ),
      state === "failed" && failure(message, place.actions),
    ].filter(Boolean),
  );
  return item;
}

function contentOf(message) {
  const { payload, stream } = message;
  if (payload?.type === 2 && OWN_PICTURE.test(payload.url)) {
    const alt = say("pictureOf", { name: message.sender });
    return element("img", { src: payload.url, alt, ...sizeOf(payload) });
  }
  const text = textOf(message) || (stream ? "" : describe(message));
  const kind = `text ${ONLY_EMOJI.test(text) ? "emoji" : ""}`;
  return element(
    "div",
    { class: kind, dir: "auto" },
    text,
    stream?.isOpen && element("span", { class: "caret", role: "img", "aria-label": say("writing") }),
    stream?.hasFailed && element("p", { class: "small" }, say("interrupted")),
  );
}

/** Return the size in which a picture is shown. So the page does not jump when it is decoded. */
function sizeOf({ width, height }) {
  if (!(width > 0 && height > 0)) return {};
  const scale = Math.min(1, PICTURE_WIDTH_MAX / width, PICTURE_HEIGHT_MAX / height);
  return { width: Math.round(scale * width), height: Math.round(scale * height) };
}

function stateOf({ state }) {
  const mark = icon({ sending: "clock", sent: "tick", failed: "warning" }[state]);
  const text = state === "failed" ? "" : say(state);
  return element("span", { class: "state" }, mark, element("span", { class: "visually-hidden" }, text));
}

function failure(message, { retry, discard }) {
  // The second click of a double click would hit the message that has moved to this place.
  const once = (act) => (event) => event.detail < 2 && act(message);
  return element(
    "div",
    { class: "failure small" },
    element("span", {}, say("failed", { problem: message.problem })),
    element("button", { class: "button quiet small", onclick: once(retry) }, say("retry")),
    element("button", { class: "button quiet small", onclick: once(discard) }, say("discard")),
  );
}
