// "Today" and a time without a date become wrong at midnight.

/** @import { Context } from "../context.js" */

/** One timer until midnight would be late after the device has slept. */
const CHECK_MS = 5_000;

/**
 * Draw the element again when the date changes.
 * @param {Context} ui
 * @param {number} [drawn] The day of the month at the last check.
 */
export function watchDay(ui, drawn) {
  const day = new Date().getDate();
  if (drawn && day !== drawn) ui.redraw();
  ui.later(() => watchDay(ui, day), CHECK_MS);
}
