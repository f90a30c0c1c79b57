// Draws the list of conversations.

import { element } from "../elements.js";
import { language } from "../words.js";
import { keyOf, peopleIn, textOf } from "./conversations.js";
import { arrange, face, listed, nameOf } from "./faces.js";
import { GROUP, PERSON } from "./server.js";
import { say } from "./texts.js";

const DAY_MS = 86_400_000;
const clock = new Intl.DateTimeFormat(language, { hour: "numeric", minute: "2-digit" });
const weekday = new Intl.DateTimeFormat(language, { weekday: "short" });
const date = new Intl.DateTimeFormat(language, { day: "numeric", month: "short" });
const rows = new Map();

/** Draw `conversations` into `list`. `choose` is called with the one that a person clicks. */
export function drawConversations(list, conversations, { open, me, choose }) {
  arrange(
    list,
    conversations.map((one) => {
      const key = keyOf(one);
      if (!rows.has(key)) {
        const button = element("button", { class: "conversation", onclick: () => choose(one) });
        rows.set(key, element("li", {}, button));
      }
      const row = rows.get(key);
      fill(row.firstChild, one, { isOpen: one === open, me });
      return row;
    }),
  );
}

function fill(button, conversation, { isOpen, me }) {
  const { last, unread, typers } = conversation;
  const preview = typers.length ? say("typing", { names: listed(typers) }) : previewOf(conversation, me);
  const drawn = JSON.stringify([preview, last?.time, unread, isOpen, conversation.isOnline]);
  if (button.dataset.drawn === drawn) return;
  button.dataset.drawn = drawn;
  if (isOpen) button.setAttribute("aria-current", "true");
  else button.removeAttribute("aria-current");
  button.replaceChildren(
    face(conversation),
    element("span", { class: "conversation-name truncate" }, nameOf(conversation)),
    element("time", { class: "muted" }, last ? shortTime(last.time) : ""),
    element("span", { class: `truncate muted ${typers.length ? "is-typing" : ""}` }, preview),
    unread > 0 &&
      element(
        "span",
        { class: "unread" },
        element("span", { "aria-hidden": "true" }, unread > 99 ? "99+" : unread),
        element("span", { class: "visually-hidden" }, say("unread", { count: unread })),
      ) || "",
  );
}

function previewOf({ type, last }, me) {
  if (!last) return "";
  const text = describe(last, me).slice(0, 200);
  if (last.payload?.type >= 1000 || last.payload?.isDeleted) return text;
  if (last.sender === me) return say("you", { text });
  return type === GROUP ? say("says", { name: nameFor(last.sender, me), text }) : text;
}

/** Return a message in a few words, also if it is no text. */
export function describe(message, me) {
  const { payload, stream, sender } = message;
  const text = textOf(message);
  if (text || stream) return text || "…";
  if (message.revoker) return say("recalled", { name: nameFor(message.revoker, me) });
  if (payload?.isDeleted) return say("deleted");
  if (payload?.type === 2) return say("picture");
  if (payload?.type === 1001 || payload?.type === 1002) {
    const people = peopleIn(message).map((uid) => nameFor(uid, me));
    const name = nameFor(sender, me);
    return say(payload.type === 1001 ? "created" : "added", { name, people: listed(people) });
  }
  return payload?.type === 1 ? "" : say("otherType", { type: payload?.type ?? "?" });
}

export const nameFor = (uid, me) => (uid === me ? say("self") : nameOf({ type: PERSON, id: uid }));

export function shortTime(time) {
  const days = (new Date().setHours(0, 0, 0, 0) - new Date(time).setHours(0, 0, 0, 0)) / DAY_MS;
  if (days < 1) return clock.format(time);
  return (days < 7 ? weekday : date).format(time);
}
