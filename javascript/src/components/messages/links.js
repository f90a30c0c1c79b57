// Turns the addresses in a text into links. The first text that may have one loads the finder.

import { element } from "../../elements.js";
import { onDemand } from "../loading.js";

const MAY_HAVE_LINK = /:\/\/|www\.|\S@\S/i;
const withFinder = onDemand(() => import("./link_finder.js"));

/**
 * Return a text with its links. Without a network, it may stay plain.
 * @param {string} text
 */
export function withLinks(text) {
  if (!MAY_HAVE_LINK.test(text)) return text;
  const node = element("span", {}, text);
  withFinder(({ linksIn }) => {
    let at = 0;
    const parts = linksIn(text).flatMap(({ start, end, href }) => {
      const before = text.slice(at, start);
      at = end;
      return [before, linkTo(href, text.slice(start, end))];
    });
    node.replaceChildren(...parts, text.slice(at));
  }).catch(console.warn);
  return node;
}

/** @type {(href: string, text: string) => HTMLElement} */
const linkTo = (href, text) =>
  element("a", { href, target: "_blank", rel: "noopener noreferrer", dir: "ltr" }, text);
