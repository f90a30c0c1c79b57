// The browser's side of test_markdown.py.

import * as fc from "fast-check";
import MarkdownIt from "markdown-it";

import { Markdown } from "/components/markdown/index.js";

const reference = new MarkdownIt({ breaks: true, linkify: true });
reference.linkify.set({ fuzzyLink: false, fuzzyEmail: false });

const ALLOWED = {
  a: "href target rel", blockquote: "", br: "", button: "type class", code: "", div: "class dir tabindex",
  em: "", hr: "", li: "", ol: "start", p: "class", pre: "dir tabindex", s: "", span: "class dir", strong: "",
  table: "", tbody: "", td: "class", th: "class", thead: "", tr: "", ul: "",
};
const PARTS = [
  ..."*_~`[]()<>!#|-+:\\&\"' \t\r\n\n\na1.=é中😀\u202e\0", "**", "~~", "```", "\n\n", "    ", "- ", "1. ", "> ", "](", "![",
  "\n|-|-|\n", "|a|b|", "http://a.example/", "https://", "javascript:alert(1)", "data:text/html,", "//b.example", "&#106;",
  "&#x110000;", "&constructor;", "[a](https://a.example)", "[a](javascript:b)", "<br>", "<img src=x onerror=alert(1)>", "<script>",
];
const anyText = fc.oneof(
  fc.string({ unit: "binary" }),
  { weight: 8, arbitrary: fc.string({ unit: fc.constantFrom(...PARTS), maxLength: 60, size: "max" }) },
  fc.array(fc.tuple(fc.constantFrom(...PARTS), fc.nat(60)), { maxLength: 6 })
    .map((runs) => runs.map(([part, count]) => part.repeat(count)).join("")),
);

const newView = (copy) => new Markdown({ copyLabel: "Copy", copy });
const shown = (text, isStreaming) => newView().show(text, { isStreaming });

function checkNodes(node, depth = 0) {
  if (node.nodeType === Node.TEXT_NODE) return;
  const names = ALLOWED[node.localName]?.split(" ");
  const isLinkRight = node.localName !== "a" || (/^https?:\/\//.test(node.getAttribute("href")) && !node.querySelector("a"));
  if (!names || !node.getAttributeNames().every((name) => names.includes(name)) || !isLinkRight || depth > 45) {
    throw new Error(`not allowed: ${node.outerHTML}`);
  }
  for (const child of node.childNodes) checkNodes(child, depth + 1);
}

/** Return a node as text, without what only one of the two renderers adds. */
function outline(node) {
  if (node.nodeType === Node.TEXT_NODE) {
    const text = node.previousSibling?.localName === "br" ? node.data.replace(/^\n/, "") : node.data;
    return text.replace(/\n$/, "").replace(/^\n/, "").replaceAll("<", "&lt;");
  }
  if (node.matches(".md-host, .md-bar, tbody:empty")) return "";
  if (node.matches("pre")) return `<pre>${node.matches(".md-code *") ? node.textContent : node.textContent.slice(0, -1)}</pre>`;
  const inner = [...node.childNodes].map(outline).join("");
  if (node.matches("div, body, li > p:not(.md-heading)")) return inner;
  const tag = /md-(h\d)/.exec(node.className)?.[1] ?? (node.matches("thead td") ? "th" : node.localName);
  const detail = node.href ?? node.getAttribute("start") ?? (node.style.textAlign || /md-(left|right|center)/.exec(node.className)?.[1]);
  return `<${tag}${detail ? ` ${detail}` : ""}>${inner}</${tag}>`.replace(/<\/[bh]r>$/, "");
}

/** Count the letters that the searches of the engine pass. The profiler sees only our own loops. */
function scannedBy(work) {
  const { exec } = RegExp.prototype;
  let count = 0;
  RegExp.prototype.exec = function (text) {
    const start = this.global || this.sticky ? this.lastIndex : 0;
    const found = exec.call(this, text);
    count += found ? found.index + found[0].length - start : this.sticky ? 1 : text.length - start;
    return found;
  };
  try {
    work();
  } finally {
    RegExp.prototype.exec = exec;
  }
  return count;
}

function stream(view, text, step) {
  for (let end = 0; end < text.length; end += step) view.show(text.slice(0, end), { isStreaming: true });
  return view.show(text);
}

window.checks = {
  ours: (text, isStreaming) => outline(shown(text, isStreaming)),
  theirs: (text) => outline(new DOMParser().parseFromString(reference.render(text), "text/html").body),
  text: (text) => shown(text).textContent,
  direction: (text) => shown(text).dir,
  scannedAtOnce: (text) => scannedBy(() => [shown(text, true), shown(text, false)]),
  scannedAsStream: (text) => scannedBy(() => stream(newView(), text, 7)),

  /** Feed any texts. A view that has shown other texts must equal a new view. */
  anyText(numRuns, seed) {
    const view = newView();
    const property = fc.property(anyText, fc.array(fc.nat(200), { maxLength: 5 }), (text, ends) => {
      for (const [end, isStreaming] of [...ends.sort((a, b) => a - b).map((one) => [one, true]), [Infinity, false]]) {
        const node = view.show(text.slice(0, end), { isStreaming });
        checkNodes(node);
        if (!node.isEqualNode(shown(text.slice(0, end), isStreaming))) throw new Error(`differs at ${end}`);
      }
    });
    fc.assert(property, { numRuns, seed: seed ?? undefined, includeErrorInReport: true });
  },

  /** Stream `more` behind `text`. Return the texts that the first button copies before and after. */
  copiedBeforeAndAfter(text, more) {
    const copied = [];
    const view = newView((code) => copied.push(code));
    const button = view.show(text, { isStreaming: true }).querySelector("button");
    button.click();
    view.show(text + more);
    if (view.node.contains(button)) button.click();
    return copied;
  },
};
