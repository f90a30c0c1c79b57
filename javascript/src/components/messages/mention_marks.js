// Highlights the mentions of a message. A name counts only if the payload mentions its person.

import { element } from "../../elements.js";
import { personLink } from "../dialogs/person_link.js";
import { findMentions, uidsMentionedBy } from "../writing/mentions.js";
import { withLinks } from "./links.js";

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/**
 * Return a text of a message with its links and mentions.
 * @param {Context} ui
 * @param {Message} message
 * @param {string} text
 */
export function withMentions(ui, message, text) {
  if (!message.payload.mention) return withLinks(text);
  const members = uidsMentionedBy(message).map((uid) => ({ uid }));
  let at = 0;
  const parts = findMentions(ui, text, members).flatMap(({ start, end, uids: [uid] }) => {
    if (!uid && !message.mentions("")) return [];
    const before = withLinks(text.slice(at, start));
    at = end;
    const properties = { class: "mention", part: "mention", dir: "auto" };
    return [before, personLink(ui, uid ?? "", properties, text.slice(start, end))];
  });
  return element("span", {}, parts, withLinks(text.slice(at)));
}
