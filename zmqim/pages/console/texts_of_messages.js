// Stored messages as texts, and the button that sends one as the system.

import { element, toast } from "../elements.js";
import { attachmentIn, bytesOf, decoded, encoded, stringOf } from "../client/internal.js";
import { sentence } from "./names.js";
import { say } from "./texts.js";
import { action, attempt } from "./tools.js";

const CHARACTERS_MAX = 500;

/** Return the words before the text of an edited message, or "". */
export const editMark = (message) => (Number(message.version) && !message.is_deleted ? `${say("edited")} ` : "");

/** Return a short text for a message of any app. */
export function shortText(message) {
  const text = wholeText(message);
  const start = Array.from(text).slice(0, CHARACTERS_MAX).join("");
  return start === text ? text : `${start} …`;
}

/** Return all words of a message. Blanks become one space, so that they push no word out of sight. */
export const wholeText = (message) => editMark(message) + textOf(message).replace(/[\s\u2800\u3164]+/g, " ");

function textOf(message) {
  if (message.is_deleted) return say("deleted");
  const streamed = message.event_meta?.events.find((one) => one.event_key === "main")?.snapshot?.text;
  if (streamed) return String(streamed);
  const payload = decoded(message.payload);
  const file = attachmentIn(payload);
  if (file) return [say(file.kind), stringOf(payload.name), stringOf(payload.content)].filter(Boolean).join(" ");
  if (typeof payload.content === "string") return payload.content;
  const bytes = bytesOf(message.payload ?? "");
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    return say("binary", { count: bytes.length });
  }
}

/** Return the link to the way of a message in a channel. */
export const wayLink = (message, { id, type }) =>
  element("a", { class: "to-way", href: `#/message/${message.message_idstr}/${type}/${encodeURIComponent(id)}` }, say("way"));

/** Return a button that sends a text to a user or group as the system. */
export function sendButton({ id, type }, then = () => {}) {
  const text = element("textarea", { name: "text", rows: 3, required: true, "aria-label": say("text") });
  const about = element("div", { class: "stack" }, sentence("aboutSend", { channel: { id, type } }), text);
  const send = async (form) => {
    const payload = encoded({ type: 1, content: form.get("text") });
    const header = { red_dot: 1 };
    if (await attempt("/message/send", { channel_id: id, channel_type: type, header, payload })) {
      toast(say("isSent"));
      then();
    }
  };
  return action("sendAsSystem", about, send, { isDangerous: false, scopes: ["send"] });
}
