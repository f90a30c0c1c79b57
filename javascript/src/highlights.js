// The highlights of a search. The server sends them as HTML, but the browser never parses it.

import { element } from "./elements.js";

/** So many characters stay in front of the first highlight. */
const LEAD_LENGTH = 24;
/** @type {Record<string, string>} */
const ESCAPES = { "&amp;": "&", "&lt;": "<", "&gt;": ">", "&quot;": '"', "&#x27;": "'" };

/**
 * Return texts and <mark> elements for a highlighted field.
 * @param {string} html
 */
export function highlighted(html, leadLength = LEAD_LENGTH) {
  const parts = html
    .split(/<\/?mark>/)
    .map((part) => part.replace(/&#?\w+;/g, (one) => ESCAPES[one] ?? one));
  const lead = [...parts[0]];
  if (parts.length > 1 && lead.length > leadLength)
    parts[0] = `…${lead.slice(-leadLength).join("")}`;
  return parts.map((part, index) => (index % 2 ? element("mark", {}, part) : part));
}
