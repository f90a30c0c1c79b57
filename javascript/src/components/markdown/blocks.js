// @ts-nocheck
// Reads Markdown line by line, and builds its blocks: paragraphs, headings, code, quotes, lists and
// tables. The rules follow CommonMark and GitHub's tables.
//
// Quotes and list items are containers. The innermost container has at most one leaf, the block
// that the next line may continue. The last line of a text can still grow, so it is only previewed.

import { element } from "../../elements.js";
import { inlineNodes } from "./inline.js";

/** Maximum depth of quotes and lists. When reached: further marks are text. */
const DEPTH_MAX = 12;
const CODE_INDENT = 4;

const FENCE = /^(?:(`{3,})(?!`)([^`]*)|(~{3,})(?!~)(.*))$/s;
const HEADING = /^(#{1,6})(?:[ \t]|$)/;
const ITEM = /^(?:[-+*]|(\d{1,9})[.)])(?=[ \t]|$)/;
const RULE = /^(?:-{3,}|\*{3,}|_{3,})$/;
const UNDERLINE = /^(?:=+|-+)$/;
const COLUMN = /^(:?)-+(:?)$/;
const ALIGNMENTS = { ":-": "md-left", "-:": "md-right", ":-:": "md-center" };

export class Blocks {
  #root;
  #options;
  /** The open containers, outermost first: { node } for a quote, { node, mark, indent } for an item. */
  #containers = [];
  /** A leaf is replaced and never changed, so that the end of a preview can restore it. */
  #leaf = null;
  /** During a preview, the functions that take it back. */
  #undo = null;
  /** What each paragraph shows now. */
  #drawn = new WeakMap();
  #isStreaming = false;

  constructor(root, options) {
    this.#root = root;
    this.#options = options;
  }

  /** Show the last line of the text, until `undoPreview`. */
  preview(line, isStreaming) {
    const [containers, leaf] = [[...this.#containers], this.#leaf];
    this.#undo = [() => ([this.#containers, this.#leaf] = [containers, leaf])];
    this.#isStreaming = isStreaming;
    if (line) this.read(line);
    // The row of dashes that proves a table has not come yet.
    if (isStreaming && this.#leaf?.line?.startsWith("|"))
      this.#startTable(cellsOf(this.#leaf.line).map(() => null));
    this.#drawParagraph(isStreaming);
    this.#isStreaming = false;
  }

  undoPreview() {
    while (this.#undo?.length) this.#undo.pop()();
    this.#undo = null;
  }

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

  /** Return true if the line belongs to open code, or makes a table or a heading of a paragraph. */
  #continueLeaf(line) {
    const leaf = this.#leaf;
    const text = line.trim();
    const isIndented = indentOf(line) >= CODE_INDENT;
    if (leaf?.kind === "fenced") {
      const isEnd =
        !isIndented && text.startsWith(leaf.fence) && text === leaf.fence[0].repeat(text.length);
      if (isEnd) this.#leaf = null;
      else this.#addCode(dedent(line, leaf.indent));
      return true;
    }
    if (leaf?.kind === "indented") {
      // Empty lines count only if more code follows.
      if (!text) this.#leaf = { ...leaf, gap: `${leaf.gap}\n` };
      else if (isIndented) this.#addCode(dedent(line, CODE_INDENT));
      return !text || isIndented;
    }
    if (leaf?.kind !== "paragraph" || isIndented) return false;
    if (UNDERLINE.test(text)) {
      this.#removeParagraph();
      this.#addHeading(text[0] === "=" ? 1 : 2, leaf.before + leaf.line);
      return true;
    }
    const columns = cellsOf(text).map((cell) => COLUMN.exec(cell));
    const isTable =
      columns.length && columns.every(Boolean) && leaf.line.includes("|") && !ITEM.test(text);
    if (!isTable || columns.length !== cellsOf(leaf.line).length) return false;
    this.#startTable(columns.map(([, left, right]) => ALIGNMENTS[`${left}-${right}`]));
    return true;
  }

  /** Open a quote or an item if the line begins one. Return the rest of the line, or null. */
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
      previous?.mark === mark
        ? previous.node.parentNode
        : this.#add(element(number ? "ol" : "ul", { start }));
    const gap = isEmpty || indentOf(rest) > CODE_INDENT ? 1 : indentOf(rest);
    this.#containers.push({
      node: this.#add(element("li"), list),
      mark,
      indent: indent + bullet.length + gap,
    });
    return dedent(rest, gap);
  }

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
      this.#startCode({ kind: "indented" }, "");
      this.#addCode(dedent(line, CODE_INDENT));
    } else if (fence) {
      const [language] = (fence[2] ?? fence[4]).trim().split(/\s/, 1);
      this.#startCode({ kind: "fenced", fence: fence[1] ?? fence[3], indent }, language);
    } else if (heading)
      this.#addHeading(heading[1].length, text.slice(heading[0].length).replace(/(?:^|\s)#+$/, ""));
    else if (isRule(text)) this.#add(element("hr"));
    else this.#leaf = { kind: "paragraph", node: this.#add(element("p")), before: "", line: text };
  }

  /** End the leaf, and the containers from `depth` on. */
  #close(depth) {
    this.#drawParagraph(false);
    this.#leaf = null;
    this.#containers.length = depth;
  }

  #add(node, parent = this.#containers.at(-1)?.node ?? this.#root) {
    parent.append(node);
    this.#undo?.push(() => node.remove());
    return node;
  }

  #drawParagraph(isStreaming) {
    if (this.#leaf?.kind !== "paragraph") return;
    const { node, before, line } = this.#leaf;
    const text = before + line;
    const drawn = this.#drawn.get(node);
    if (drawn?.text === text && drawn.isStreaming === isStreaming) return;
    this.#drawn.set(node, { text, isStreaming });
    node.replaceChildren(inlineNodes(text, isStreaming));
  }

  #removeParagraph() {
    const { node } = this.#leaf;
    const parent = node.parentNode;
    node.remove();
    this.#undo?.push(() => parent.append(node));
    this.#leaf = null;
  }

  /** A real heading would put a stranger's text into the outline of the app's page. */
  #addHeading(level, text) {
    this.#add(
      element(
        "p",
        { class: `md-heading md-h${level}` },
        inlineNodes(text.trim(), this.#isStreaming),
      ),
    );
  }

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
    this.#leaf = { ...leaf, node, gap: "" };
  }

  #addCode(line) {
    this.#add(document.createTextNode(this.#leaf.gap + line), this.#leaf.node);
    this.#leaf = { ...this.#leaf, gap: "\n" };
  }

  /** Make the last line of the paragraph the head of a table. */
  #startTable(alignments) {
    const { before, line } = this.#leaf;
    if (before) {
      this.#leaf = { ...this.#leaf, before: before.slice(0, -1), line: "" };
      this.#drawParagraph(false);
    } else this.#removeParagraph();
    const [head, node] = [element("thead"), element("tbody")];
    this.#add(element("div", { class: "md-table", tabindex: 0 }, element("table", {}, head, node)));
    this.#addRow(head, "th", line, alignments);
    this.#leaf = { kind: "table", node, alignments };
  }

  /** A short row gets no empty cells. Otherwise a text of n letters could ask for n² cells. */
  #addRow(section, tag, line, alignments) {
    const row = element("tr");
    const cells = cellsOf(line).slice(0, alignments.length);
    for (const [index, cell] of cells.entries()) {
      const nodes = inlineNodes(cell, this.#isStreaming && index === cells.length - 1);
      // Screen readers expect a text in each header.
      row.append(element(cell ? tag : "td", { class: alignments[index] }, nodes));
    }
    this.#add(row, section);
  }
}

/** Return the line without the mark or the indent of a container, or null if the line ends it. */
function within({ indent }, line) {
  const found = indentOf(line);
  if (indent) return found >= indent || !line.trim() ? dedent(line, indent) : null;
  const text = dedent(line, found);
  return found < CODE_INDENT && text[0] === ">" ? dedent(text.slice(1), 1) : null;
}

const isRule = (text) => RULE.test(text.replace(/[ \t]/g, ""));

const widthOf = (letter) => (letter === " " ? 1 : letter === "\t" ? CODE_INDENT : 0);

function indentOf(line) {
  let columns = 0;
  for (let at = 0; widthOf(line[at]); at += 1) columns += widthOf(line[at]);
  return columns;
}

/** Return the line with an indent that is smaller by up to `columns`. */
function dedent(line, columns) {
  let at = 0;
  for (; columns > 0 && widthOf(line[at]); at += 1) columns -= widthOf(line[at]);
  return line.slice(at);
}

function cellsOf(line) {
  const cells = [""];
  for (const [part] of line.matchAll(/\\\|?|\||[^\\|]+/g)) {
    if (part === "|") cells.push("");
    else cells[cells.length - 1] += part === "\\|" ? "|" : part;
  }
  return cells.slice(cells[0] ? 0 : 1, cells.at(-1) ? cells.length : -1).map((cell) => cell.trim());
}
