// Tells whether the user can see a part of an element. Only then do its messages count as read.

/** @import { Context } from "../context.js" */

/** No event tells when `visibility` or `opacity` stops hiding an element, so it looks so often. */
const LOOK_AGAIN_MS = 1_000;

/**
 * Return a function that is true while the user can see `target`. A change draws the element.
 * @param {Context} ui
 * @param {Element} target
 */
export function watchVisibility(ui, target) {
  let isInWindow = false;
  let cancelLook = () => {};
  const observer = new IntersectionObserver((entries) => {
    isInWindow = entries[entries.length - 1].isIntersecting;
    ui.redraw();
  });
  observer.observe(target);
  ui.atEnd(() => observer.disconnect());
  ui.listen(document, "visibilitychange", ui.redraw);

  // The observer tells of a move only at the next frame.
  function hasLeftWindow() {
    const { top, bottom, left, right } = target.getBoundingClientRect();
    return bottom < 0 || right < 0 || top > innerHeight || left > innerWidth;
  }

  function isSeen() {
    cancelLook();
    if (document.hidden || !isInWindow) return false;
    if (isPainted(target) && !hasLeftWindow()) return true;
    cancelLook = ui.later(() => isSeen() && ui.redraw(), LOOK_AGAIN_MS);
    return false;
  }
  return isSeen;
}

/**
 * Return false if `visibility` or `opacity` hides an element.
 * @param {Element} target
 */
function isPainted(target) {
  for (let /** @type {Element | null} */ one = target; one; one = parentOf(one)) {
    if (getComputedStyle(one).getPropertyValue("opacity") === "0") return false;
  }
  return getComputedStyle(target).visibility === "visible";
}

/** @type {(node: Element) => Element | null} */
const parentOf = ({ assignedSlot, parentElement, parentNode }) =>
  assignedSlot ?? parentElement ?? (parentNode instanceof ShadowRoot ? parentNode.host : null);
