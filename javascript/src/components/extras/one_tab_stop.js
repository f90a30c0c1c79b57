// Lets Tab pass a list at one row, and the arrow keys move between its rows.

import { addStyle } from "../styles/sheets.js";

/** @import { Context } from "../context.js" */

const STOPS = "a[href], button, input, audio, video, slot, [tabindex]";
const STYLE = `
#messages > [tabindex] { border-radius: var(--_radius-small); scroll-margin: 24px; }
.message:focus-visible .more { opacity: 1; }
`;

/**
 * Watch the keys for the rows in `area`. Enter on a row that is no button calls `activate(row)`.
 * @param {Context} ui
 * @param {HTMLElement} area The element that scrolls.
 * @param {string} rowSelector
 * @param {(row: HTMLElement) => unknown} [activate]
 */
export function oneTabStop(ui, area, rowSelector, activate) {
  /** @type {HTMLElement | undefined} */
  let lastFocused;
  /** @type {Map<Element, string | null>} The stops that Tab skips now, with their own tabindex. */
  const skipped = new Map();
  const rowsOf = () => /** @type {HTMLElement[]} */ ([...area.querySelectorAll(rowSelector)]);

  /** @param {HTMLElement} row */
  function isInView(row) {
    const [inner, outer] = [row.getBoundingClientRect(), area.getBoundingClientRect()];
    return inner.bottom > outer.top && inner.top < outer.bottom;
  }

  /**
   * Return the row at which the keyboard enters. It is in view, so that the list does not jump.
   * @param {HTMLElement[]} rows
   */
  function currentOf(rows) {
    if (lastFocused?.matches(":focus-within")) return lastFocused;
    const seen = rows.filter(isInView);
    if (lastFocused && seen.includes(lastFocused)) return lastFocused;
    const marked = seen.find((row) => row.hasAttribute("aria-current"));
    return marked ?? seen.at(area.role === "log" ? -1 : 0) ?? rows[0];
  }

  /** The rows change all the time, so the stops change only while Tab is down. */
  function skipOtherRows() {
    restore();
    const rows = rowsOf();
    const current = currentOf(rows);
    for (const row of rows.filter((one) => one !== current)) {
      for (const stop of [row, ...row.querySelectorAll(STOPS)].filter((one) =>
        one.matches(STOPS),
      )) {
        skipped.set(stop, stop.getAttribute("tabindex"));
        stop.setAttribute("tabindex", "-1");
      }
    }
  }

  function restore() {
    for (const [stop, index] of skipped) {
      if (index === null) stop.removeAttribute("tabindex");
      else stop.setAttribute("tabindex", index);
    }
    skipped.clear();
  }

  /** @param {KeyboardEvent} event */
  function takeKey(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    const hasModifier = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey;
    // A player, a field and the app's own content have their own use for these keys.
    if (hasModifier || target.matches("input, audio, video") || !area.contains(target)) return;
    const rows = rowsOf();
    const at = rows.findIndex((row) => row.contains(target));
    if (event.key === "Enter" && activate && rows[at] === target) {
      event.preventDefault();
      activate(target);
    }
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const wanted = step && (at < 0 ? currentOf(rows) : rows[at + step]);
    if (!wanted) return;
    event.preventDefault();
    if (!wanted.matches(STOPS)) wanted.tabIndex = -1;
    wanted.focus();
  }

  addStyle(ui.root, STYLE);
  area.addEventListener("keydown", takeKey);
  area.addEventListener("focusin", ({ target }) => {
    lastFocused = rowsOf().find((row) => row.contains(/** @type {Node} */ (target))) ?? lastFocused;
  });
  const options = { capture: true, signal: ui.signal };
  document.addEventListener("keydown", ({ key }) => key === "Tab" && skipOtherRows(), options);
  document.addEventListener("keyup", restore, options);
}
