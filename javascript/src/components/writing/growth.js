// Lets the field grow with its text in a browser without the style `field-sizing`.

/** @import { Context } from "../context.js" */

/**
 * Return a function that fits the height of the field to its text.
 * @param {Context} ui
 * @param {HTMLTextAreaElement} field
 * @param {HTMLElement} row The element whose height follows the field.
 */
export function growing(ui, field, row) {
  if (CSS.supports("field-sizing", "content")) return () => {};
  function fit() {
    // A row that shrinks for the measurement would move the messages.
    row.style.setProperty("min-height", `${row.offsetHeight}px`);
    field.style.height = "";
    if (field.value && field.scrollHeight > field.clientHeight)
      field.style.height = `${field.scrollHeight + 2 * field.clientTop}px`;
    row.style.removeProperty("min-height");
  }
  let width = 0;
  const sizes = new ResizeObserver(() => {
    if (width !== field.offsetWidth) ui.later(fit, 0); // An observer must not change its target.
    width = field.offsetWidth;
  });
  sizes.observe(field);
  ui.atEnd(() => sizes.disconnect());
  return fit;
}
