// Builds elements of a page. Texts become text nodes, never HTML, so the texts of users are safe.

import { ICONS } from "./icons.js";

/** @typedef {Node | string | number | false | null | undefined} Child */
/** @typedef {string | number | boolean | null | undefined | ((event: any) => unknown)} Property */

/**
 * Return a new element. `properties` are attributes; functions such as `onclick` are listeners.
 * Attributes that are null, undefined or false are left out, and so are such children.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, Property>} [properties]
 * @param {...(Child | Child[])} children
 */
export function element(tag, properties = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (typeof value === "function") made.addEventListener(name.slice(2), value);
    else if (value === true) made.setAttribute(name, "");
    else if (value !== null && value !== undefined && value !== false) {
      made.setAttribute(name, String(value));
    }
  }
  const shown = children.flat().filter((one) => one !== null && one !== undefined && one !== false);
  made.append(...shown.map((one) => (typeof one === "number" ? String(one) : one)));
  return made;
}

/**
 * Return the parts of a text. Words between backticks become code.
 * @param {string} text
 */
export const prose = (text) =>
  text.split("`").map((part, index) => (index % 2 ? element("code", {}, part) : part));

/**
 * Return an icon of icons.js. Screen readers skip it, so its button needs an aria-label.
 * @param {string} name
 */
export function icon(name) {
  const namespace = "http://www.w3.org/2000/svg";
  const drawing = document.createElementNS(namespace, "svg");
  const attributes = {
    viewBox: "0 0 24 24",
    fill: "none",
    stroke: "currentColor",
    "stroke-width": "1.8",
    "stroke-linecap": "round",
    "stroke-linejoin": "round",
    "aria-hidden": "true",
  };
  for (const [key, value] of Object.entries(attributes)) drawing.setAttribute(key, value);
  const path = document.createElementNS(namespace, "path");
  path.setAttribute("d", ICONS[name]);
  drawing.append(path);
  return drawing;
}

/**
 * Show a sentence for a few seconds. `kind` "bad" is for errors. Screen readers read it aloud.
 * @param {string} text
 */
export function toast(text, kind = "") {
  let place = document.querySelector(".toasts");
  if (!place) {
    place = element("div", { class: "toasts", role: "status" });
    document.body.append(place);
  }
  const shown = element("div", { class: `toast ${kind}` }, text);
  place.append(shown);
  setTimeout(() => shown.remove(), 3000 + 60 * text.length);
}
