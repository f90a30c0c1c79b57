// Problems, sizes, lengths and times in the language of an element.

/** @import { Context } from "../context.js" */

const DAY_MS = 86_400_000;
/** @type {Intl.DateTimeFormatOptions} */
export const CLOCK = { hour: "numeric", minute: "2-digit" };
/** @type {Intl.DateTimeFormatOptions} */
const WEEKDAY = { weekday: "short" };
/** @type {Intl.DateTimeFormatOptions} */
const DATE = { day: "numeric", month: "short" };

/**
 * Return a sentence for a refused message. Rare reasons have only the words of the server.
 * @param {Context} ui
 * @param {{message: string, reason?: number, code?: string, retryAfter?: number}} problem
 */
export function problemOf(ui, { reason, code, message, retryAfter }, bytesMax = 0) {
  if (retryAfter) return ui.say("refusedLimit", { when: timeFromNow(ui, retryAfter) });
  if (code === "file_too_large" && bytesMax)
    return ui.say("refusedSize", { size: sizeText(ui, bytesMax) });
  const name = [`refused_${code}`, `refused${reason}`].find((one) => ui.hasText(one));
  return name ? ui.say(name) : message;
}

/**
 * @param {Context} ui
 * @param {number} seconds
 */
function timeFromNow(ui, seconds) {
  /** @type {[number, Intl.RelativeTimeFormatUnit]} */
  const [size, unit] =
    seconds < 120 ? [1, "second"] : seconds < 7200 ? [60, "minute"] : [3600, "hour"];
  return new Intl.RelativeTimeFormat(ui.locale).format(Math.ceil(seconds / size), unit);
}

const UNITS = ["B", "KB", "MB", "GB"];

/**
 * @param {Context} ui
 * @param {number} bytes
 */
export function sizeText(ui, bytes) {
  const power = Math.max(
    0,
    UNITS.findLastIndex((_, index) => bytes >= 1024 ** index),
  );
  return `${(bytes / 1024 ** power).toLocaleString(ui.locale, { maximumFractionDigits: 1 })} ${UNITS[power]}`;
}

/** @param {number} seconds */
export const lengthText = (seconds) =>
  `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;

/**
 * @param {Context} ui
 * @param {{name?: string, kind: string}} file
 */
export const fileName = (ui, { name, kind }) => name || ui.say(kind);

/**
 * @param {Context} ui
 * @param {number} time
 */
export function shortTime(ui, time) {
  const days = (new Date().setHours(0, 0, 0, 0) - new Date(time).setHours(0, 0, 0, 0)) / DAY_MS;
  if (days < 1) return ui.formatTime(CLOCK, time);
  return ui.formatTime(days < 7 ? WEEKDAY : DATE, time);
}
