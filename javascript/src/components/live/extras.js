// What a row of a live room shows besides words: a node of the app, or the file of a host.

import { element } from "../../elements.js";
import { Attachment } from "../files/attachment.js";
import { Content } from "../messages/content.js";
import { wordsIn } from "./rows.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/** @typedef {{node: HTMLElement, renew?: () => void, end?: () => void}} Extra */

/**
 * The app's functions get the room in place of a conversation.
 * @param {LiveRoom} room
 */
export const asConversation = (room) => /** @type {Conversation} */ (/** @type {unknown} */ (room));

/**
 * @param {Context} ui
 * @param {Message} message
 */
export const rendererOf = ({ host }, { payload: { type } }) =>
  Number.isInteger(type) ? host.renderers?.[Number(type)] : undefined;

/**
 * Return what stands in place of a message's words, or null.
 * @param {Context} ui
 * @param {LiveRoom} room
 * @param {Message} message
 * @param {boolean} isTrusted
 * @returns {Extra | null}
 */
export function extraOf(ui, room, message, isTrusted) {
  const actions = { discard: () => room.discard(message) };
  if (rendererOf(ui, message)) {
    const content = new Content(ui, message, actions);
    const node = content.draw(asConversation(room));
    if (node instanceof HTMLSlotElement) return { node, end: () => content.end() };
  }
  if (!message.file || !isTrusted) return null;
  // A file loads only at a click, because a whole crowd would ask for it in the same moment.
  /** @type {Attachment | undefined} */
  let attachment;
  function onclick() {
    attachment = new Attachment(ui, message, actions);
    node.replaceChildren(attachment.draw());
    ui.redraw();
  }
  const opener = element("button", { class: "button small", onclick }, wordsIn(ui, message));
  const node = element("span", { class: "live-text live-file" }, opener);
  return { node, renew: () => attachment?.draw() };
}
