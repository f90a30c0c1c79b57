// The row of one message in a live room: one line with face, name and text.

import { element, icon } from "../../elements.js";
import { face } from "../faces.js";
import { withLinks } from "../messages/links.js";
import { describe } from "../messages/summaries.js";
import { problemOf } from "../texts/formats.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/** Maximum length of a viewer's text. When reached: the field takes no more, and a row cuts it. */
export const TEXT_LENGTH_MAX = 500;
const HOST_TEXT_LENGTH_MAX = 4_000;

/**
 * @param {Element} node
 * @param {string} text
 */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/**
 * @param {Context} ui
 * @param {LiveRoom} room
 * @param {string} uid
 */
export const senderName = (ui, room, uid) =>
  uid ? ui.host.people?.nameOf?.(uid) || room.nameOf(uid) : ui.say("system");

/**
 * Return a message in words. Only a trusted text gets links, because a crowd has spammers.
 * @param {Context} ui
 * @param {Message} message
 * @param {boolean} isTrusted
 */
export function contentOf(ui, message, isTrusted) {
  const whole = wordsIn(ui, message);
  const length = isTrusted ? HOST_TEXT_LENGTH_MAX : TEXT_LENGTH_MAX;
  const text = whole.length > length ? `${whole.slice(0, length)}…` : whole;
  return element("bdi", { class: "live-text" }, isTrusted ? withLinks(text) : text);
}

/**
 * @param {Context} ui
 * @param {Message} message
 */
export function wordsIn(ui, message) {
  // A viewer can write the payload of a group's notice, whose names would cost calls.
  const { type } = message.payload;
  const isNotice = type === 1001 || type === 1002;
  return isNotice ? ui.say("otherType", { type }) : describe(ui, message, ui.chat.uid);
}

/**
 * @typedef {object} Look All that a row shows. The row is drawn again if one of these changes.
 * @property {string} name
 * @property {string} avatar
 * @property {boolean} isOfHost
 * @property {boolean} hasMenu
 * @property {boolean} mayRetry
 * @property {number} skipped
 * @property {Message["state"]} state
 * @property {Message["payload"]} payload
 * @property {boolean} hasRenderer
 */

/**
 * @param {Context} ui
 * @param {LiveRoom} room
 * @param {Message} message
 * @param {Look} look
 * @param {HTMLElement} [content] Stands in place of the words.
 */
export function rowOf(ui, room, message, look, content) {
  const { name, avatar, isOfHost, hasMenu, skipped, state } = look;
  const { sender } = message;
  const isOwn = Boolean(sender) && sender === ui.chat.uid;
  const kinds = ["live-row", state, isOfHost && "of-host", isOwn && "own"].filter(Boolean);
  const more = {
    class: "icon-button live-more",
    tabindex: -1,
    "aria-label": ui.say("liveActions"),
  };
  const line = element(
    "div",
    { class: kinds.join(" "), part: isOfHost ? "message host-message" : "message" },
    face(ui, { type: room.type, id: sender, avatar }, false, name),
    element(
      "p",
      {},
      isOfHost && element("span", { class: "badge host" }, ui.say("liveHost")),
      element("bdi", { class: "live-name" }, name),
      " ",
      content ?? contentOf(ui, message, isOfHost || !sender),
    ),
    hasMenu && element("button", more, icon("more")),
  );
  const number = skipped.toLocaleString(ui.locale);
  const gap = skipped > 0 && element("p", { class: "skipped" }, ui.say("liveSkipped", { number }));
  return element("li", {}, gap, line, failureOf(ui, room, message, look.mayRetry));
}

/**
 * @param {Context} ui
 * @param {LiveRoom} room
 * @param {Message} message
 * @param {boolean} mayRetry
 */
function failureOf(ui, room, message, mayRetry) {
  if (!message.problem) return null;
  /** @param {"retry" | "discard"} name */
  const button = (name) =>
    element(
      "button",
      { class: "button small quiet", onclick: ui.guarded(() => room[name](message)) },
      ui.say(name),
    );
  const text = ui.say("failed", { problem: problemOf(ui, message.problem) });
  return element(
    "p",
    { class: "failure small" },
    element("span", { role: "alert" }, text),
    mayRetry && button("retry"),
    button("discard"),
  );
}
