// @ts-nocheck
// Turns the web addresses in a text into links. Only http and https count, so no link runs a script.

import { element } from "../../elements.js";

/** An address ends at a space, a quote, an invisible character or Chinese punctuation. */
const ADDRESS = /(https?:\/\/[^\s<>"“”\p{C}\u3000-\u303f\uff00-\uff65]{1,2000})/iu;

/** Return the parts of a text: strings and links. */
export const withLinks = (text) =>
  text.split(ADDRESS).flatMap((part, index) => (index % 2 ? linkAndRest(part) : part));

function linkAndRest(text) {
  // The punctuation behind an address belongs to the sentence.
  const punctuation = text.includes("(") ? ".,;:!?'" : ".,;:!?')";
  let end = text.length;
  while (punctuation.includes(text[end - 1])) end -= 1;
  const href = text.slice(0, end);
  if (!URL.canParse(href)) return [text];
  return [
    element("a", { href, target: "_blank", rel: "noopener noreferrer" }, href),
    text.slice(end),
  ];
}
