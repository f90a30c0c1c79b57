// Reads Markdown line by line, and builds its blocks: paragraphs, headings, code, quotes, lists and
// tables. The rules follow CommonMark and GitHub's tables.
//
// Quotes and list items are containers. The innermost container has at most one leaf, the block
// that the next line may continue. The last line of a text can still grow, so it is only previewed.

import { element } from "../../elements.js";
import { inlineNodes } from "./inline.js";

/** @typedef {{copyLabel: string, copy: (code: string) => unknown, withLinks?: import("./inline.js").Linker}} Options */
/** @typedef {{node: HTMLElement, mark?: string, indent?: number}} Container A quote has only its node. */
/** @typedef {{kind: "paragraph", node: HTMLElement, before: string, line: string}} Paragraph */
/** @typedef {{kind: "indented"} | {kind: "fenced", fence: string, indent: number}} CodeStart */
/** @typedef {CodeStart & {node: HTMLElement, gap: string}} Code */
/** @typedef {(string | null)[]} Alignments The class of each column. */
/** @typedef {{kind: "table", node: HTMLElement, alignments: Alignments}} Table */

/** Maximum depth of quotes and lists. When reached: further marks are text. */
const DEPTH_MAX = 12;
const CODE_INDENT = 4;

const FENCE = /^(?:(`{3,})(?!`)([^`]*)|(~{3,})(?!~)(.*))$/s;
const HEADING = /^(#{1,6})(?:[ \t]|$)/;
const ITEM = /^(?:[-+*]|(\d{1,9})[.)])(?=[ \t]|$)/;
const RULE = /^(?:-{3,}|\*{3,}|_{3,})$/;
const UNDERLINE = /^(?:=+|-+)$/;
const COLUMN = /^(:?)-+(:?)$/;
/** @type {Record<string, string>} */
const ALIGNMENTS = { ":-": "md-left", "-:": "md-right", ":-:": "md-center" };

export class Blocks {
  #root;
  #options;
  /** @type {Container[]} The open containers, outermost first. */
  #containers = [];
  /** @type {Paragraph | Code | Table | null} A leaf is replaced and never changed, so that the end of a preview can restore it. */
  #leaf = null;
  /** @type {(() => unknown)[] | null} During a preview, the functions that take it back. */
  #undo = null;
  /** @type {WeakMap<Node, {text: string, isStreaming: boolean}>} What each paragraph shows now. */
  #drawn = new WeakMap();
  #isStreaming = false;

  /**
   * @param {HTMLElement} root
   * @param {Options} options
   */
  constructor(root, options) {
    this.#root = root;
    this.#options = options;
  }

  /**
   * Show the last line of the text, until `undoPreview`.
   * @param {string} line
   * @param {boolean} isStreaming
   */
  preview(line, isStreaming) {
    const [containers, leaf] = [[...this.#containers], this.#leaf];
    this.#undo = [() => ([this.#containers, this.#leaf] = [containers, leaf])];
    this.#isStreaming = isStreaming;
    if (line) this.read(line);
    // The row of dashes that proves a table has not come yet.
    if (isStreaming && this.#leaf?.kind === "paragraph" && this.#leaf.line.startsWith("|"))
      this.#startTable(
        this.#leaf,
        cellsOf(this.#leaf.line).map(() => null),
      );
    this.#drawParagraph(isStreaming);
    this.#isStreaming = false;
  }

  undoPreview() {
    while (this.#undo?.length) this.#undo.pop()?.();
    this.#undo = null;
  }

  /** @param {string} line */
  read(line) {
    let rest = line.endsWith("\r") ? line.slice(0, -1) : line;
    let depth = 0;
    for (const container of this.#containers) {
      const inner = within(container, rest);
      if (inner === null) break;
      rest = inner;
      depth += 1;
    }
    if (depth === this.#containers.length && this.#continueLeaf(rest)) return;
    for (let inner; (inner = this.#startContainer(rest, depth)) !== null; depth += 1) rest = inner;
    this.#readLeaf(rest, depth);
  }

  /**
   * Return true if the line belongs to open code, or makes a table or a heading of a paragraph.
   * @param {string} line
   */
  #continueLeaf(line) {
    const leaf = this.#leaf;
    const text = line.trim();
    const isIndented = indentOf(line) >= CODE_INDENT;
    if (leaf?.kind === "fenced") {
      const isEnd =
        !isIndented && text.startsWith(leaf.fence) && text === leaf.fence[0].repeat(text.length);
      if (isEnd) this.#leaf = null;
      else this.#addCode(leaf, dedent(line, leaf.indent));
      return true;
    }
    if (leaf?.kind === "indented") {
      // Empty lines count only if more code follows.
      if (!text) this.#leaf = { ...leaf, gap: `${leaf.gap}\n` };
      else if (isIndented) this.#addCode(leaf, dedent(line, CODE_INDENT));
      return !text || isIndented;
    }
    if (leaf?.kind !== "paragraph" || isIndented) return false;
    if (UNDERLINE.test(text)) {
      this.#removeParagraph(leaf);
      this.#addHeading(text[0] === "=" ? 1 : 2, leaf.before + leaf.line);
      return true;
    }
    const columns = cellsOf(text).map((cell) => COLUMN.exec(cell));
    const isTable =
      columns.length && columns.every(Boolean) && leaf.line.includes("|") && !ITEM.test(text);
    if (!isTable || columns.length !== cellsOf(leaf.line).length) return false;
    this.#startTable(
      leaf,
      columns.map((one) => one && ALIGNMENTS[`${one[1]}-${one[2]}`]),
    );
    return true;
  }

  /**
   * Open a quote or an item if the line begins one. Return the rest of the line, or null.
   * @param {string} line
   * @param {number} depth
   */
  #startContainer(line, depth) {
    const indent = indentOf(line);
    const text = dedent(line, indent);
    if (depth >= DEPTH_MAX || indent >= CODE_INDENT || isRule(text)) return null;
    if (text[0] === ">") {
      this.#close(depth);
      this.#containers.push({ node: this.#add(element("blockquote")) });
      return dedent(text.slice(1), 1);
    }
    const [bullet, number] = ITEM.exec(text) ?? [];
    if (!bullet) return null;
    const rest = text.slice(bullet.length);
    const isEmpty = !rest.trim();
    // A sentence that wraps before "2024. " begins no list.
    const isInParagraph = this.#leaf?.kind === "paragraph" && depth === this.#containers.length;
    if (isInParagraph && (isEmpty || Number(number ?? 1) !== 1)) return null;
    const mark = bullet.at(-1);
    const previous = this.#containers[depth];
    this.#close(depth);
    const start = Number(number ?? 1) === 1 ? null : Number(number);
    const list =
      (previous?.mark === mark && previous.node.parentElement) ||
      this.#add(element(number ? "ol" : "ul", { start }));
    const gap = isEmpty || indentOf(rest) > CODE_INDENT ? 1 : indentOf(rest);
    this.#containers.push({
      node: this.#add(element("li"), list),
      mark,
      indent: indent + bullet.length + gap,
    });
    return dedent(rest, gap);
  }

  /**
   * @param {string} line
   * @param {number} depth
   */
  #readLeaf(line, depth) {
    const leaf = this.#leaf;
    const text = line.trim();
    const indent = indentOf(line);
    const isIndented = indent >= CODE_INDENT;
    const [fence, heading] = [FENCE.exec(text), HEADING.exec(text)];
    const isPlain = text && (isIndented || !(fence || heading || isRule(text)));
    // A paragraph also goes on in a line that lacks the marks of its containers.
    if (isPlain && leaf?.kind === "paragraph") {
      this.#leaf = { ...leaf, before: `${leaf.before}${leaf.line}\n`, line: text };
      return;
    }
    if (isPlain && !isIndented && leaf?.kind === "table" && depth === this.#containers.length) {
      this.#addRow(leaf.node, "td", text, leaf.alignments);
      return;
    }
    this.#close(depth);
    if (!text) return;
    if (isIndented) {
      this.#addCode(this.#startCode({ kind: "indented" }, ""), dedent(line, CODE_INDENT));
    } else if (fence) {
      const [language] = (fence[2] ?? fence[4]).trim().split(/\s/, 1);
      this.#startCode({ kind: "fenced", fence: fence[1] ?? fence[3], indent }, language);
    } else if (heading)
      this.#addHeading(heading[1].length, text.slice(heading[0].length).replace(/(?:^|\s)#+$/, ""));
    else if (isRule(text)) this.#add(element("hr"));
    else this.#leaf = { kind: "paragraph", node: this.#add(element("p")), before: "", line: text };
  }

  /**
   * End the leaf, and the containers from `depth` on.
   * @param {number} depth
   */
  #close(depth) {
    this.#drawParagraph(false);
    this.#leaf = null;
    this.#containers.length = depth;
  }

  /**
   * @template {ChildNode} Added
   * @param {Added} node
   */
  #add(node, parent = this.#containers.at(-1)?.node ?? this.#root) {
    parent.append(node);
    this.#undo?.push(() => node.remove());
    return node;
  }

  /** @param {boolean} isStreaming */
  #drawParagraph(isStreaming) {
    if (this.#leaf?.kind !== "paragraph") return;
    const { node, before, line } = this.#leaf;
    const text = before + line;
    const drawn = this.#drawn.get(node);
    if (drawn?.text === text && drawn.isStreaming === isStreaming) return;
    this.#drawn.set(node, { text, isStreaming });
    node.replaceChildren(inlineNodes(text, isStreaming, this.#options.withLinks));
  }

  /** @param {Paragraph} paragraph */
  #removeParagraph({ node }) {
    const parent = node.parentNode;
    node.remove();
    this.#undo?.push(() => parent?.append(node));
    this.#leaf = null;
  }

  /**
   * A real heading would put a stranger's text into the outline of the app's page.
   * @param {number} level
   * @param {string} text
   */
  #addHeading(level, text) {
    this.#add(
      element(
        "p",
        { class: `md-heading md-h${level}` },
        inlineNodes(text.trim(), this.#isStreaming, this.#options.withLinks),
      ),
    );
  }

  /**
   * @param {CodeStart} leaf
   * @param {string} language
   * @returns {Code}
   */
  #startCode(leaf, language) {
    const { copyLabel, copy } = this.#options;
    const node = element("code");
    const button = element(
      "button",
      { type: "button", class: "md-copy", onclick: () => copy(node.textContent) },
      copyLabel,
    );
    const bar = element("div", { class: "md-bar" }, element("span", {}, language), button);
    // With a tabindex, the keyboard can scroll a wide block.
    this.#add(
      element("div", { class: "md-code" }, bar, element("pre", { dir: "ltr", tabindex: 0 }, node)),
    );
    return (this.#leaf = { ...leaf, node, gap: "" });
  }

  /**
   * @param {Code} leaf
   * @param {string} line
   */
  #addCode(leaf, line) {
    this.#add(document.createTextNode(leaf.gap + line), leaf.node);
    this.#leaf = { ...leaf, gap: "\n" };
  }

  /**
   * Make the last line of the paragraph the head of a table.
   * @param {Paragraph} leaf
   * @param {Alignments} alignments
   */
  #startTable(leaf, alignments) {
    const { before, line } = leaf;
    if (before) {
      this.#leaf = { ...leaf, before: before.slice(0, -1), line: "" };
      this.#drawParagraph(false);
    } else this.#removeParagraph(leaf);
    const [head, node] = [element("thead"), element("tbody")];
    this.#add(element("div", { class: "md-table", tabindex: 0 }, element("table", {}, head, node)));
    this.#addRow(head, "th", line, alignments);
    this.#leaf = { kind: "table", node, alignments };
  }

  /**
   * A short row gets no empty cells. Otherwise a text of n letters could ask for n² cells.
   * @param {HTMLElement} section
   * @param {"th" | "td"} tag
   * @param {string} line
   * @param {Alignments} alignments
   */
  #addRow(section, tag, line, alignments) {
    const row = element("tr");
    const cells = cellsOf(line).slice(0, alignments.length);
    for (const [index, cell] of cells.entries()) {
      const nodes = inlineNodes(
        cell,
        this.#isStreaming && index === cells.length - 1,
        this.#options.withLinks,
      );
      // Screen readers expect a text in each header.
      row.append(element(cell ? tag : "td", { class: alignments[index] }, nodes));
    }
    this.#add(row, section);
  }
}

/**
 * Return the line without the mark or the indent of a container, or null if the line ends it.
 * @param {Container} container
 * @param {string} line
 */
function within({ indent }, line) {
  const found = indentOf(line);
  if (indent) return found >= indent || !line.trim() ? dedent(line, indent) : null;
  const text = dedent(line, found);
  return found < CODE_INDENT && text[0] === ">" ? dedent(text.slice(1), 1) : null;
}

/** @param {string} text */
const isRule = (text) => RULE.test(text.replace(/[ \t]/g, ""));

/** @param {string} letter */
const widthOf = (letter) => (letter === " " ? 1 : letter === "\t" ? CODE_INDENT : 0);

/** @param {string} line */
function indentOf(line) {
  let columns = 0;
  for (let at = 0; widthOf(line[at]); at += 1) columns += widthOf(line[at]);
  return columns;
}

/**
 * Return the line with an indent that is smaller by up to `columns`.
 * @param {string} line
 * @param {number} columns
 */
function dedent(line, columns) {
  let at = 0;
  for (; columns > 0 && widthOf(line[at]); at += 1) columns -= widthOf(line[at]);
  return line.slice(at);
}

/** @param {string} line */
function cellsOf(line) {
  const cells = [""];
  for (const [part] of line.matchAll(/\\\|?|\||[^\\|]+/g)) {
    if (part === "|") cells.push("");
    else cells[cells.length - 1] += part === "\\|" ? "|" : part;
  }
  return cells.slice(cells[0] ? 0 : 1, cells.at(-1) ? cells.length : -1).map((cell) => cell.trim());
}
