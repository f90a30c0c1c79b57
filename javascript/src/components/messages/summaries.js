// Messages and conversations in a few words.

import { PERSON } from "../../client/message.js";
import { fileName } from "../texts/formats.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

const NAMES_MAX = 200;
const SUMMARY_LENGTH_MAX = 400;

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 */
export const typingIn = (ui, { typers }) =>
  typers.length ? ui.say("typing", { names: ui.listed(typers.map(ui.personName)) }) : "";

/**
 * Any client may have written the payload, so its type can be anything.
 * @param {Message} message
 */
const typeOf = ({ payload }) => (typeof payload.type === "number" ? payload.type : "?");

/** @param {Message} message */
export const isNotice = (message) => Number(typeOf(message)) >= 1000 || message.isDeleted;

/**
 * Return the uids that a notice about a group names.
 * @param {Message} message
 * @returns {string[]}
 */
function peopleIn({ payload }) {
  const extra = Array.isArray(payload.extra) ? payload.extra.slice(0, NAMES_MAX) : [];
  return extra.map((one) => one?.uid).filter((uid) => uid && typeof uid === "string");
}

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {string} me
 */
export function previewOf(ui, { type, last }, me) {
  if (!last) return "";
  const text = describe(ui, last, me).slice(0, 200);
  if (isNotice(last)) return text;
  if (last.sender === me) return ui.say("you", { text });
  return type !== PERSON ? ui.say("says", { name: nameFor(ui, last.sender, me), text }) : text;
}

/**
 * Return the text of a message, or the caption of its file.
 * @param {Message} message
 */
export const wordsOf = ({ text, file }) => (file ? file.caption : text);

/**
 * A summary has one line, in which the marks of Markdown would only disturb.
 * @param {string} text
 */
const withoutMarks = (text) =>
  text
    .slice(0, SUMMARY_LENGTH_MAX)
    .replace(/\*\*|~~|`+|^(?:#+|>|[-*]) /gm, "")
    .replace(/!?\[([^[\]]*)\]\([^\s()]*\)/g, "$1")
    .replace(/\B\*([^\s*][^\n*]*)\*\B/g, "$1");

/**
 * @param {Context} ui
 * @param {Message} message
 */
export const usesMarkdown = ({ host }, message) =>
  Boolean(message.stream || message.text) &&
  Boolean(host.usesMarkdown?.(message) ?? message.stream);

/**
 * Return a message in a few words, also if it is no text.
 * @param {Context} ui
 * @param {Message} message
 * @param {string} me
 */
export function describe(ui, message, me) {
  const { payload, stream, sender, text, file } = message;
  if (stream || text) return (usesMarkdown(ui, message) ? withoutMarks(text) : text) || "…";
  if (message.revoker) return ui.say("recalled", { name: nameFor(ui, message.revoker, me) });
  if (message.isDeleted) return ui.say("deleted");
  if (ui.hasText(`type${typeOf(message)}`)) return ui.say(`type${typeOf(message)}`);
  if (file?.kind === "audio" && payload.recorded === true && !file.caption)
    return ui.say("voiceNote");
  if (file)
    return [file.kind === "file" ? fileName(ui, file) : ui.say(file.kind), wordsOf(message)]
      .filter(Boolean)
      .join(" · ");
  if (payload.type === 1001 || payload.type === 1002) {
    const people = peopleIn(message).map((uid) => nameFor(ui, uid, me));
    const name = nameFor(ui, sender, me);
    return ui.say(payload.type === 1001 ? "created" : "added", { name, people: ui.listed(people) });
  }
  return payload.type === 1 ? "" : ui.say("otherType", { type: typeOf(message) });
}

/**
 * @param {Context} ui
 * @param {string} uid
 * @param {string} me
 */
export const nameFor = (ui, uid, me) => (uid === me ? ui.say("self") : ui.personName(uid));
