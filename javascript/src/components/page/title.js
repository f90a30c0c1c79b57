// Begins the page's title with the number of unread messages.

/** @import { Context } from "../context.js" */

/** @type {Set<Context>} The elements that want the count. A page has one title for all of them. */
const counted = new Set();
/** @type {MutationObserver | undefined} The page may set a new title at any time. */
let titles;
let prefix = "";

function draw() {
  const byClient = new Map([...counted].map((ui) => [ui.chat, ui.unread]));
  const count = [...byClient.values()].reduce((sum, one) => sum + one, 0);
  const { title } = document;
  const plain = title.startsWith(prefix) ? title.slice(prefix.length).trimStart() : title;
  prefix = count ? `(${count > 99 ? "99+" : count})` : "";
  const wanted = `${prefix} ${plain}`.trim();
  if (title !== wanted) document.title = wanted;
  titles ??= new MutationObserver(draw);
  if (count) titles.observe(document.head, { subtree: true, childList: true, characterData: true });
  else titles.disconnect();
}

/**
 * Return the function that brings the title up to date.
 * @param {Context} ui
 */
export function followTitle(ui) {
  ui.atEnd(() => counted.delete(ui) && draw());
  return () => {
    if (ui.host.titleCount) counted.add(ui);
    else if (!counted.delete(ui)) return;
    draw();
  };
}
