// A long press on a touch screen. Safari has no event for it.

import { addStyle } from "../styles/sheets.js";

/** @import { Context } from "../context.js" */

const PRESS_MS = 450;
/** A finger that moves further scrolls. */
const MOVE_PX_MAX = 10;
/** These keep the browser's own long press. */
const OWN_PRESS = "a, input, video";
/** The browser would select a word during the press. The menu has Copy. */
const STYLE = `
@media (pointer: coarse) {
  .bubble, .conversation { -webkit-user-select: none; -webkit-touch-callout: none; }
  .bubble a { -webkit-touch-callout: default; }
}
`;

/**
 * Call `act` with the element of `selector` on which a finger has rested.
 * @param {Context} ui
 * @param {string} selector
 * @param {(pressed: Element) => unknown} act
 */
export function watchLongPress(ui, selector, act) {
  /** @type {{x: number, y: number, cancel: () => void, hasActed: boolean} | null} */
  let press = null;

  function end() {
    press?.cancel();
    press = null;
  }

  /** @param {TouchEvent} event */
  function begin(event) {
    end();
    const path = event.composedPath().filter((one) => one instanceof Element);
    const pressed = path.find((one) => one.matches(selector));
    if (!pressed || event.touches.length > 1 || path.some((one) => one.matches(OWN_PRESS))) return;
    const [{ clientX: x, clientY: y }] = event.touches;
    const cancel = ui.later(() => {
      if (press) press.hasActed = true;
      act(pressed);
    }, PRESS_MS);
    press = { x, y, cancel, hasActed: false };
    // A drawing can remove the touched part, and its events then no longer bubble.
    path[0].addEventListener("touchend", lift, { once: true });
  }

  /** @param {TouchEvent} event */
  function move({ touches: [{ clientX, clientY }] }) {
    if (press && Math.hypot(clientX - press.x, clientY - press.y) > MOVE_PX_MAX) press.cancel();
  }

  /** @param {Event} event The lifted finger must not click on the menu that has opened below it. */
  function lift(event) {
    if (press?.hasActed && event.cancelable) event.preventDefault();
    end();
  }

  /** @param {Event} event Android sends its own event for the same press. */
  function dropOwnMenu(event) {
    if (!press || !event.isTrusted) return;
    event.preventDefault();
    event.stopPropagation();
  }

  addStyle(ui.root, STYLE);
  const { signal } = ui;
  const root = /** @type {HTMLElement} */ (ui.part("panes").parentElement);
  root.addEventListener("touchstart", begin, { passive: true, signal });
  root.addEventListener("touchmove", move, { passive: true, signal });
  root.addEventListener("touchcancel", end, { signal });
  root.addEventListener("contextmenu", dropOwnMenu, { capture: true, signal });
}
