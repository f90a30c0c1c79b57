// Most chats have no Markdown, so the parser loads with the first message that needs it.

import { addStyle } from "../styles/sheets.js";

/** @import { Context } from "../context.js" */

/** @type {typeof import("./index.js") | undefined} */
let parser;
/** @type {WeakSet<Context>} These elements have asked for the parser. A failed load is not retried. */
const askers = new WeakSet();

/**
 * Return the class `Markdown`, or undefined until it has loaded. The element then draws again.
 * @param {Context} ui
 */
export function markdownFor(ui) {
  if (parser) addStyle(ui.root, parser.MARKDOWN_STYLES);
  else if (!askers.has(ui)) {
    askers.add(ui);
    import("./index.js").then((module) => ((parser = module), ui.redraw()), console.warn);
  }
  return parser?.Markdown;
}
