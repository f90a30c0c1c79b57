// What the server lets the user do in a conversation. The views offer only that.

import { PERSON } from "../client/message.js";

/** @import { Rules } from "../client/community/shapes.js" */
/** @import { Conversation } from "../client/conversation.js" */
/** @import { Context } from "./context.js" */

/** @type {WeakMap<Conversation, Rules>} extras/rules.js reads the rules of each group that opens. */
export const knownRules = new WeakMap();

/**
 * Return true if the user's role has this right.
 * @param {Conversation} conversation
 * @param {keyof Rules["rights"]} right
 */
export const hasRight = (conversation, right) =>
  conversation.role !== "member" || knownRules.get(conversation)?.rights[right] !== "admin";

/**
 * Return the name of the text that says why the user cannot write, or "".
 * @param {Context} ui
 * @param {Conversation} conversation
 */
export function barrierOf({ chat }, conversation) {
  if (conversation.isDisbanded) return "disbanded";
  if (conversation.type === PERSON && chat.profile(conversation.id).isDeleted) return "accountGone";
  if (!hasRight(conversation, "send")) return "onlyAdminsWrite";
  return Number(knownRules.get(conversation)?.mutedUntil) > Date.now() ? "youAreMuted" : "";
}

/**
 * Return true if the user may send, edit and react.
 * @param {Context} ui
 * @param {Conversation} conversation
 */
export const mayWrite = (ui, conversation) => !barrierOf(ui, conversation);
