// Shows the Markdown that assistants write, also while it streams.
//
// The text is a stranger's. So this folder builds nodes and never HTML, loads no picture, takes
// only http and https as targets, and does work that is linear in the text.

import { element } from "../../elements.js";
import { Blocks } from "./blocks.js";

export { MARKDOWN_STYLES } from "./styles.js";

/** Such a start of a line can still become a list, a rule, a fence or a table. It waits for more. */
const ONLY_MARKS = /^[\s\d#*+\-.:=>_`|~)]*$/;
const RIGHT_TO_LEFT = /^\P{L}*[\p{sc=Arabic}\p{sc=Hebrew}\p{sc=Syriac}\p{sc=Thaana}]/u;
/** The first letter decides the direction, if it stands within so many characters. */
const DIRECTION_LENGTH_MAX = 32;

export class Markdown {
  node = element("div", { class: "markdown" });
  #options;
  #blocks;
  /** The whole lines that `#blocks` has read for good. */
  #read = "";

  /**
   * A block of code gets a button with the text `copyLabel`. A click calls `copy(code)`.
   * `withLinks` finds the addresses that have no scheme.
   * @param {import("./blocks.js").Options} options
   */
  constructor(options) {
    this.#options = options;
    this.#blocks = new Blocks(this.node, this.#options);
  }

  /**
   * Show `text`, and return the node. While `isStreaming`, marks that are still open count as closed.
   * If the text has only grown, all nodes stay, except those of the last line and its paragraph.
   * @param {string} text
   */
  show(text, { isStreaming = false } = {}) {
    // With dir="auto", Chromium needs time for each new child that grows with the number of children.
    this.node.dir = RIGHT_TO_LEFT.test(text.slice(0, DIRECTION_LENGTH_MAX)) ? "rtl" : "ltr";
    this.#blocks.undoPreview();
    if (!text.startsWith(this.#read)) {
      this.node.replaceChildren();
      this.#blocks = new Blocks(this.node, this.#options);
      this.#read = "";
    }
    const lines = text.slice(this.#read.length).split("\n");
    const last = lines.pop() ?? "";
    for (const line of lines) this.#blocks.read(line);
    this.#read = text.slice(0, text.length - last.length);
    this.#blocks.preview(isStreaming && ONLY_MARKS.test(last) ? "" : last, isStreaming);
    return this.node;
  }
}
