// Draws the list of conversations.

import { GROUP } from "../client/index.js";
import { element, icon } from "../elements.js";
import { language } from "../words.js";
import { arrange, avatarOf, face, listed, nameOf, personName } from "./faces.js";
import { fileName, say } from "./texts.js";

const NAMES_MAX = 200;
const DAY_MS = 86_400_000;
const clock = new Intl.DateTimeFormat(language, { hour: "numeric", minute: "2-digit" });
const weekday = new Intl.DateTimeFormat(language, { weekday: "short" });
const date = new Intl.DateTimeFormat(language, { day: "numeric", month: "short" });
const rows = new Map();
/** The buttons that have been on the screen. A look at `isOnline` subscribes, so only they look. */
const seen = new WeakSet();
const redraws = new WeakMap();
const observer = new IntersectionObserver((entries) => {
  for (const { target } of entries.filter((one) => one.isIntersecting)) {
    observer.unobserve(target);
    seen.add(target);
    redraws.get(target)();
  }
});

/** Draw `conversations` into `list`. `choose` is called with the one that a person clicks. */
export function drawConversations(list, conversations, { open, me, choose }) {
  arrange(
    list,
    conversations.map((one) => {
      if (!rows.has(one)) {
        const button = element("button", { class: "conversation", onclick: () => choose(one) });
        rows.set(one, element("li", {}, button));
        observer.observe(button);
      }
      const row = rows.get(one);
      const redraw = () => fill(row.firstChild, one, { isOpen: one === open, me });
      redraws.set(row.firstChild, redraw);
      redraw();
      return row;
    }),
  );
}

function fill(button, conversation, { isOpen, me }) {
  const { time, unread, typers, isPinned, isMentioned, isQuiet, notify } = conversation;
  const isOnline = seen.has(button) && conversation.isOnline;
  const name = nameOf(conversation);
  const threads = threadBadgeOf(conversation);
  const preview = typingIn(conversation) || previewOf(conversation, me);
  const drawn = JSON.stringify([
    name, avatarOf(conversation), preview, time, unread, isOpen, isOnline, isPinned, isMentioned, notify, threads,
  ]);
  if (button.dataset.drawn === drawn) return;
  button.dataset.drawn = drawn;
  if (isOpen) button.setAttribute("aria-current", "true");
  else button.removeAttribute("aria-current");
  button.replaceChildren(
    face(conversation, isOnline),
    element(
      "span",
      { class: "conversation-name" },
      element("span", { class: "truncate" }, name),
      notify !== "all" && mark("mute", "muted"),
      isPinned && mark("pin", "pinned"),
    ),
    element("time", { class: "muted" }, time ? shortTime(time) : ""),
    element("span", { class: `truncate muted ${typers.length ? "is-typing" : ""}` }, preview),
    element(
      "span",
      { class: "badges" },
      threads.count > 0 && badge(threads, "unreadThreads", icon("chat")),
      unread > 0 && badge({ count: unread, isQuiet, isMentioned }, isMentioned ? "mentioned" : "unread"),
    ),
  );
}

function threadBadgeOf({ threads }) {
  const { unread } = threads;
  return { count: unread.length, isQuiet: threads.badge === 0, isMentioned: unread.some((one) => one.isMentioned) };
}

const badge = ({ count, isQuiet, isMentioned }, label, drawing = null) =>
  element(
    "span",
    { class: `unread ${isQuiet ? "quiet" : ""}` },
    drawing,
    element("span", { "aria-hidden": "true" }, isMentioned && "@ ", count > 99 ? "99+" : count),
    element("span", { class: "visually-hidden" }, say(label, { count })),
  );

/** Return a small icon with the text `name` as its label. */
export function mark(drawing, name) {
  const label = say(name);
  return element("span", { class: `state is-${name}`, role: "img", "aria-label": label, title: label }, icon(drawing));
}

export const typingIn = ({ typers }) =>
  typers.length ? say("typing", { names: listed(typers.map(personName)) }) : "";

/** Any client may have written the payload, so its type can be anything. */
const typeOf = ({ payload }) => (typeof payload.type === "number" ? payload.type : "?");

export const isNotice = (message) => typeOf(message) >= 1000 || message.isDeleted;

/** Return the uids that a notice about a group names. */
function peopleIn({ payload }) {
  const extra = Array.isArray(payload.extra) ? payload.extra.slice(0, NAMES_MAX) : [];
  return extra.map((one) => one?.uid).filter((uid) => uid && typeof uid === "string");
}

function previewOf({ type, last }, me) {
  if (!last) return "";
  const text = describe(last, me).slice(0, 200);
  if (isNotice(last)) return text;
  if (last.sender === me) return say("you", { text });
  return type === GROUP ? say("says", { name: nameFor(last.sender, me), text }) : text;
}

/** Return the text of a message, or the caption of its file. */
export const wordsOf = ({ text, file }) => (file ? file.caption : text);

/** Return a message in a few words, also if it is no text. */
export function describe(message, me) {
  const { payload, stream, sender, text, file } = message;
  if (text || stream) return text || "…";
  if (message.revoker) return say("recalled", { name: nameFor(message.revoker, me) });
  if (message.isDeleted) return say("deleted");
  if (file) return [file.kind === "file" ? fileName(file) : say(file.kind), wordsOf(message)].filter(Boolean).join(" · ");
  if (payload.type === 1001 || payload.type === 1002) {
    const people = peopleIn(message).map((uid) => nameFor(uid, me));
    const name = nameFor(sender, me);
    return say(payload.type === 1001 ? "created" : "added", { name, people: listed(people) });
  }
  return payload.type === 1 ? "" : say("otherType", { type: typeOf(message) });
}

export const nameFor = (uid, me) => (uid === me ? say("self") : personName(uid));

export function shortTime(time) {
  const days = (new Date().setHours(0, 0, 0, 0) - new Date(time).setHours(0, 0, 0, 0)) / DAY_MS;
  if (days < 1) return clock.format(time);
  return (days < 7 ? weekday : date).format(time);
}
