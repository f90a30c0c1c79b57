// @ts-nocheck
// Problems, sizes, lengths and times in the language of an element.

const DAY_MS = 86_400_000;
export const CLOCK = { hour: "numeric", minute: "2-digit" };
const WEEKDAY = { weekday: "short" };
const DATE = { day: "numeric", month: "short" };

/** Return a sentence for a refused message. Rare reasons have only the words of the server. */
export function problemOf(ui, { reason, code, message, retryAfter }, bytesMax = 0) {
  if (retryAfter) return ui.say("refusedLimit", { when: timeFromNow(ui, retryAfter) });
  if (code === "file_too_large" && bytesMax)
    return ui.say("refusedSize", { size: sizeText(ui, bytesMax) });
  const name = [`refused_${code}`, `refused${reason}`].find((one) => ui.hasText(one));
  return name ? ui.say(name) : message;
}

function timeFromNow(ui, seconds) {
  const [size, unit] =
    seconds < 120 ? [1, "second"] : seconds < 7200 ? [60, "minute"] : [3600, "hour"];
  return new Intl.RelativeTimeFormat(ui.locale).format(Math.ceil(seconds / size), unit);
}

const UNITS = ["B", "KB", "MB", "GB"];

export function sizeText(ui, bytes) {
  const power = Math.max(
    0,
    UNITS.findLastIndex((_, index) => bytes >= 1024 ** index),
  );
  return `${(bytes / 1024 ** power).toLocaleString(ui.locale, { maximumFractionDigits: 1 })} ${UNITS[power]}`;
}

export const lengthText = (seconds) =>
  `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;

export const fileName = (ui, { name, kind }) => name || ui.say(kind);

export function shortTime(ui, time) {
  const days = (new Date().setHours(0, 0, 0, 0) - new Date(time).setHours(0, 0, 0, 0)) / DAY_MS;
  if (days < 1) return ui.formatTime(CLOCK, time);
  return ui.formatTime(days < 7 ? WEEKDAY : DATE, time);
}
