// Small parts that all views draw, and how a list changes on the page.

import { element, icon } from "../elements.js";

/** @import { Context } from "./context.js" */

/**
 * Return a small icon with the text `name` as its label.
 * @param {Context} ui
 * @param {string} drawing
 * @param {string} name
 */
export function mark(ui, drawing, name) {
  const label = ui.say(name);
  return element(
    "span",
    { class: `state is-${name}`, role: "img", "aria-label": label, title: label },
    icon(drawing),
  );
}

/**
 * Give `parent` these children if they differ. A new avatar element would flicker.
 * @param {Element} parent
 * @param {...Element} children
 */
export function showIfChanged(parent, ...children) {
  if (children.some((child, index) => !child.isEqualNode(parent.children[index])))
    parent.replaceChildren(...children);
}

/**
 * Let `parent` have exactly these children. Children that stay keep their focus.
 * @param {Element} parent
 * @param {(Element | false | null | undefined | "")[]} parts Empty ones are left out.
 */
export function arrange(parent, parts) {
  const children = parts.filter((one) => !!one);
  const root = /** @type {ShadowRoot} */ (parent.getRootNode());
  const focused = /** @type {HTMLElement | null} */ (root.activeElement);
  // Old parts go first. Otherwise the parts behind them would move, and lose a click.
  const kept = new Set(children);
  for (const old of [...parent.children]) if (!kept.has(old)) old.remove();
  children.forEach((child, index) => {
    if (parent.children[index] !== child)
      parent.insertBefore(child, parent.children[index] ?? null);
  });
  if (focused !== root.activeElement && focused?.isConnected)
    focused.focus({ preventScroll: true });
}

/**
 * Return a button with an icon, and the text `name` as its label.
 * @param {Context} ui
 * @param {string} id
 * @param {string} drawing
 * @param {string} name
 */
export function iconButton(ui, id, drawing, name) {
  const label = ui.say(name);
  return element(
    "button",
    { id, type: "button", class: "icon-button", "aria-label": label, title: label },
    icon(drawing),
  );
}
