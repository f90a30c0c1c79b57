// Builds the nodes of one paragraph, heading or cell: emphasis, code, links and line breaks.
//
// A scan cuts the text into pieces. A piece is a text, a node, a run of `*`, `_` or `~`, or one end
// of a link. Runs learn which tags they open and close. A second pass nests the pieces.

import { element } from "../../elements.js";
import { SCHEME, webAddress } from "./addresses.js";
import { pairRuns, runAt } from "./emphasis.js";

/** @import { Run } from "./emphasis.js" */

/** @typedef {{node?: Node, address?: URL | null, opensLink?: URL, closesLink?: boolean}} Content */
/** @typedef {Content & Partial<Run>} Piece */
/** @typedef {(text: string) => Node | string} Linker */

/** Maximum depth of emphasis and links. When reached: deeper text gets no element of its own. */
const DEPTH_MAX = 12;

const MARK =
  /\\[!-/:-@[-`{-~\n]|\n|<br ?\/?>|`+|\*+|_+|~{2,}|!?\[|\]|<https?:\/\/[^\s<>]+>|\bhttps?:\/\/|&#?\w{1,8};/gi;
/** The address and the title behind a label. An address may have one level of parentheses. */
const TARGET = /\(\s*(?:<([^<>\n]*)>|((?:[^\s()]|\([^\s()]*\))+))(?:\s+(?:"[^"]*"|'[^']*'))?\s*\)/y;
const UNFINISHED_TARGET = /(?:\((?:[^\s()]|\([^\s()]*(?:\)|$))*(?: "[^"]*"?)?)?$/y;
/** A bare address ends at a space, a quote, an invisible character or Chinese punctuation. */
const ADDRESS = /[^\s<>"“”`\]\p{C}\u3000-\u303f\uff00-\uff65]*/uy;
const ENTITIES = new Map(
  Object.entries({
    amp: "&",
    lt: "<",
    gt: ">",
    quot: '"',
    apos: "'",
    nbsp: "\xa0",
    copy: "©",
    reg: "®",
    deg: "°",
    times: "×",
    ndash: "–",
    mdash: "—",
    hellip: "…",
    larr: "←",
    rarr: "→",
  }),
);

/**
 * Return a fragment. While `isStreaming`, the end of the text closes all open marks.
 * @param {string} text
 * @param {boolean} isStreaming
 * @param {Linker} [withLinks]
 */
export function inlineNodes(text, isStreaming, withLinks) {
  // Marks at the end may be half of a longer mark.
  let end = text.length;
  while (isStreaming && end && "*_~`\\[ \n".includes(text[end - 1])) end -= 1;
  const nodes = nest(new Scan(text.slice(0, end), isStreaming).pieces);
  // Half an address leads to a wrong place.
  if (withLinks && !isStreaming) {
    nodes.normalize(); // The scan has cut "ann_lee@example.com" at the underscore.
    addLinks(nodes, withLinks);
  }
  return nodes;
}

/**
 * Pass each text outside of links and code through `withLinks`.
 * @param {Node} parent
 * @param {Linker} withLinks
 */
function addLinks(parent, withLinks) {
  for (const node of [...parent.childNodes]) {
    if (node instanceof Text) node.replaceWith(withLinks(node.data));
    else if (["EM", "STRONG", "S"].includes(node.nodeName)) addLinks(node, withLinks);
  }
}

class Scan {
  /** @type {Piece[]} */
  pieces = [];
  #text;
  #isStreaming;
  #at = 0;
  /** @type {Run[]} The runs that no link has enclosed yet. */
  #runs = [];
  /** @type {{piece: Piece, runCount: number}[]} The open brackets. */
  #brackets = [];
  /** @type {Map<number, number[]>} For each length, the places of the runs of backticks that lie ahead, the nearest last. */
  #backticks = new Map();

  /**
   * @param {string} text
   * @param {boolean} isStreaming
   */
  constructor(text, isStreaming) {
    this.#text = text;
    this.#isStreaming = isStreaming;
    for (const {
      0: { length },
      index,
    } of [...text.matchAll(/`+/g)].reverse()) {
      if (!this.#backticks.has(length)) this.#backticks.set(length, []);
      this.#backticks.get(length)?.push(index);
    }
    for (let mark; (mark = this.#match(MARK));) {
      this.pieces.push({ text: text.slice(this.#at, mark.index) });
      this.#at = mark.index + mark[0].length;
      this.pieces.push(this.#pieceFor(mark[0]));
    }
    this.pieces.push({ text: text.slice(this.#at) });
    pairRuns(this.#runs, isStreaming);
  }

  /** @param {RegExp} pattern */
  #match(pattern) {
    pattern.lastIndex = this.#at;
    return pattern.exec(this.#text);
  }

  /**
   * @param {string} mark
   * @returns {Piece}
   */
  #pieceFor(mark) {
    if (mark.endsWith("\n") || /^<b/i.test(mark)) return { node: element("br") };
    switch (mark[0]) {
      case "\\":
        return { text: mark[1] };
      case "&":
        return { text: letterOf(mark) };
      case "`":
        return this.#code(mark);
      case "<":
        return { text: mark.slice(1, -1), address: webAddress(mark.slice(1, -1)) };
      case "]":
        return this.#closeBracket();
      case "!":
      case "[":
        this.#brackets.push({ piece: { text: mark }, runCount: this.#runs.length });
        return this.#brackets[this.#brackets.length - 1].piece;
      case "*":
      case "_":
      case "~":
        this.#runs.push(runAt(this.#text, this.#at - mark.length, this.#at));
        return this.#runs[this.#runs.length - 1];
      default:
        return this.#bareAddress(mark);
    }
  }

  /** @param {string} mark */
  #code(mark) {
    const places = this.#backticks.get(mark.length) ?? [];
    while (places[places.length - 1] < this.#at) places.pop();
    if (!places.length && !this.#isStreaming) return { text: mark };
    const end = places.pop() ?? this.#text.length;
    const code = this.#text.slice(this.#at, end).replaceAll("\n", " ");
    this.#at = end + mark.length;
    const isPadded = code.startsWith(" ") && code.endsWith(" ") && code.trim();
    return { node: element("code", {}, isPadded ? code.slice(1, -1) : code) };
  }

  /** A picture becomes a link too: its address could carry the conversation to a stranger. */
  #closeBracket() {
    const { piece, runCount = 0 } = this.#brackets.pop() ?? {};
    const target = piece && this.#match(TARGET);
    const address = target && webAddress(unescaped(target[1] ?? target[2]));
    if (piece && target && address) {
      this.#at += target[0].length;
      Object.assign(piece, { text: "", opensLink: address });
      pairRuns(this.#runs.splice(runCount), false);
      return { closesLink: true };
    }
    if (!piece || !this.#isStreaming || !this.#match(UNFINISHED_TARGET)) return { text: "]" };
    // Half an address leads to a wrong place, so the label waits as text.
    this.#at = this.#text.length;
    piece.text = "";
    return { text: "" };
  }

  /** @param {string} scheme */
  #bareAddress(scheme) {
    const found = scheme + (this.#match(ADDRESS)?.[0] ?? "");
    const start = this.#at - scheme.length;
    const mayGrow = this.#isStreaming && start + found.length === this.#text.length;
    // The punctuation behind an address belongs to the sentence.
    let end = found.length;
    let surplus = found.split(")").length - found.split("(").length;
    while (".,;:!?'*_~".includes(found[end - 1]) || (found[end - 1] === ")" && surplus-- > 0))
      end -= 1;
    this.#at = start + end;
    const text = found.slice(0, end);
    return { text, address: mayGrow ? null : webAddress(text) };
  }
}

/**
 * Return a fragment with the pieces inside the elements that they open and close.
 * @param {Piece[]} pieces
 */
function nest(pieces) {
  const fragment = document.createDocumentFragment();
  /** @type {ParentNode[]} The open elements. A level that gets no element repeats its parent. */
  const parents = [fragment];
  /** @type {{node: HTMLElement, address: URL} | null} */
  let link = null;
  /** @param {HTMLElement | null} node */
  const open = (node) => {
    const parent = parents[parents.length - 1];
    parents.push(node && parents.length <= DEPTH_MAX ? parent.appendChild(node) : parent);
  };
  /** @param {URL} address */
  const openLink = (address) => {
    const node = link
      ? null
      : element("a", { href: address.href, target: "_blank", rel: "noopener noreferrer" });
    open(node);
    if (node?.parentNode) link = { node, address };
  };
  const close = () => {
    const closed = parents.pop();
    if (!link || closed !== link.node || parents.at(-1) === link.node) return;
    showHost(link.node, link.address);
    link = null;
  };
  for (const { text, node, address, opensLink, closesLink, opens = [], closeCount = 0 } of pieces) {
    for (let count = 0; count < closeCount; count += 1) close();
    const [target, content] = [address ?? opensLink, node ?? text];
    if (target) openLink(target);
    if (content) parents[parents.length - 1].append(content);
    if (address || closesLink) close();
    for (const tag of opens.reverse()) open(element(tag));
  }
  return fragment;
}

/**
 * A label can lie about its address. So the host follows, unless the label begins with it.
 * @param {HTMLElement} link
 * @param {URL} address
 */
function showHost(link, { host, href }) {
  if (!link.textContent.trim()) link.replaceChildren(href);
  const [shown] = link.textContent.replace(SCHEME, "").split(/[/?#]/, 1);
  if (shown.toLowerCase() !== host)
    link.after(element("span", { class: "md-host", dir: "ltr" }, ` (${host})`));
}

/** @param {string} text */
const unescaped = (text) =>
  text.replace(/\\([!-/:-@[-`{-~])|&#?\w{1,8};/g, (found, letter) => letter ?? letterOf(found));

/** @param {string} entity */
function letterOf(entity) {
  const name = entity.slice(1, -1);
  if (!/^#(?:\d+|x[\da-f]+)$/i.test(name)) return ENTITIES.get(name) ?? entity;
  const code = Number(`0${name.slice(1)}`);
  return code >= 32 && code <= 0x10ffff ? String.fromCodePoint(code) : entity;
}
