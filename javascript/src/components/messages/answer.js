// The parts of a streamed answer beside its text: status, sources, end and Stop button.

import { stringOf } from "../../client/files/shapes.js";
import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { webAddress } from "../markdown/addresses.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Actions } from "./actions.js" */
/** @import { Row } from "./message_list.js" */

/** Maximum number of sources that an answer shows. When reached: the others are left out. */
const SOURCES_MAX = 10;
const LABEL_LENGTH_MAX = 200;

/** @param {unknown} value */
const labelOf = (value) => stringOf(value).slice(0, LABEL_LENGTH_MAX);

/**
 * @param {Message} message
 * @param {Conversation} conversation
 * @param {string} me
 */
export const mayStop = ({ stream, sender, payload }, { type, role }, me) =>
  Boolean(stream?.isOpen) &&
  (type === PERSON || [sender, payload.asker].includes(me) || ["owner", "admin"].includes(role));

/**
 * The button stays in its `row` while the answer grows, because a browser drops a click on a part that is gone.
 * @param {Context} ui
 * @param {Row} row
 * @param {Message} message
 * @param {Actions} actions
 */
export function stopRow(ui, row, message, { stop }) {
  const button = () =>
    element(
      "button",
      { class: "button small", onclick: () => stop(message) },
      ui.say("stopAnswer"),
    );
  return (row.stop ??= element("div", { class: "stop-answer" }, button()));
}

/** @param {Message} message */
export function statusOf({ stream }) {
  const lane = stream?.isOpen ? stream.lanes.status : null;
  const text = lane?.status === "open" && labelOf(lane.snapshot?.text);
  return text ? element("p", { class: "answer-status small muted", dir: "auto" }, text) : null;
}

/**
 * @param {Context} ui
 * @param {Message} message
 */
export function sourcesOf(ui, { stream }) {
  const items = stream?.lanes.sources?.snapshot?.items;
  const shown = Array.isArray(items)
    ? items.slice(0, SOURCES_MAX).map(sourceOf).filter(Boolean)
    : [];
  return shown.length
    ? element("ol", { class: "sources small", "aria-label": ui.say("sources") }, shown)
    : null;
}

/**
 * Only a web address becomes a link. Its host shows, because the title can claim anything.
 * @param {{url?: unknown, title?: unknown} | null} item
 */
function sourceOf(item) {
  const [href, title] = [stringOf(item?.url), labelOf(item?.title)];
  const host = webAddress(href)?.host;
  if (!host) return title && element("li", {}, title);
  const link = element(
    "a",
    { href, target: "_blank", rel: "noopener noreferrer", dir: "auto" },
    title || host,
  );
  return element("li", {}, link, title && element("span", { class: "muted" }, ` ${host}`));
}

/**
 * Return the line that says why an answer is incomplete, or null.
 * @param {Context} ui
 * @param {Message} message
 * @param {string} me
 */
export function endOf(ui, { stream, sender }, me) {
  if (!stream || ["open", "closed"].includes(stream.status)) return null;
  const uid = stream.stoppedBy;
  const isByReader = !["", "____system", sender].includes(uid);
  const text = isByReader
    ? ui.say(uid === me ? "stoppedBySelf" : "stoppedBy", { name: ui.personName(uid) })
    : ui.say("interrupted");
  return element("p", { class: "answer-end small muted" }, text);
}
