// Finds emoji by their names. The gateway has the names in the user's language and in English.

import { folded } from "../faces.js";

/** @import { Context } from "../context.js" */

const LOAD_MS_MAX = 15_000;
/** The gateway has these languages. Any other one gets the English names. */
const LANGUAGES = "ar de es fa fr id it ja ko pt ru tr zh".split(" ");
/** @type {Map<string, Promise<Map<string, string>>>} The names by emoji, for each address. */
const loads = new Map();

/**
 * Return the folded names by emoji. After a failure, the next call tries again.
 * @param {Context} ui
 */
export function emojiNames({ chat, locale }) {
  const [language] = locale.split("-");
  const address = `${chat.meAddress}/components/emoji/${LANGUAGES.includes(language) ? language : "en"}.json`;
  const loading = loads.get(address) ?? load(address);
  loads.set(address, loading);
  loading.catch(() => loads.delete(address));
  return loading;
}

/** @param {string} address */
async function load(address) {
  const response = await fetch(address, { signal: AbortSignal.timeout(LOAD_MS_MAX) });
  if (!response.ok) throw new Error(`${address} answered with status ${response.status}`);
  /** @type {Record<string, string>} */
  const names = await response.json();
  return new Map(Object.entries(names).map(([emoji, name]) => [emoji, ` ${folded(name)} `]));
}

/**
 * Return the emoji whose names have all typed words. Whole words come first, then their starts.
 * Among these, a short name fits best.
 * @param {string[]} all
 * @param {Map<string, string>} names
 * @param {string} typed
 */
export function emojiNamed(all, names, typed) {
  const words = folded(typed)
    .split(/[\s:_]+/)
    .filter(Boolean);
  /** @type {((word: string) => string)[]} */
  const forms = [(word) => ` ${word} `, (word) => ` ${word}`, (word) => word];
  /** @param {string} emoji The first code point is the emoji without its skin tone. */
  const nameOf = (emoji) => names.get([...emoji][0]) ?? "";
  const found = forms.flatMap((formOf) =>
    all
      .filter((emoji) => words.every((word) => nameOf(emoji).includes(formOf(word))))
      .sort((one, other) => nameOf(one).length - nameOf(other).length),
  );
  return [...new Set(found)];
}
