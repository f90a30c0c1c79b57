// Chooses the language of an element, and finds its texts: the app's own, or else the built-in ones.

/** @import { Texts } from "../elements/types.js" */

/** @typedef {Record<string, string | number>} Values The values for the {names} in a text. */
/**
 * @typedef {object} Lookup
 * @property {(name: string) => boolean} has
 * @property {(name: string, values?: Values) => string} say
 * @property {boolean} isRightToLeft
 */

/** @type {Map<string, () => Promise<{default: Texts}>>} English and Chinese are always there. */
const LANGUAGES = new Map([
  ["ar", () => import("./languages/ar.js")],
  ["de", () => import("./languages/de.js")],
  ["es", () => import("./languages/es.js")],
  ["fr", () => import("./languages/fr.js")],
  ["ja", () => import("./languages/ja.js")],
  ["pt", () => import("./languages/pt.js")],
  ["ru", () => import("./languages/ru.js")],
]);
/** @type {Map<string, Texts>} */
const translations = new Map();

/** @param {string} locale */
const languageOf = (locale) => locale.split("-")[0];

/**
 * Return the texts of a locale, if they have been loaded.
 * @param {string} locale
 */
export const translationOf = (locale) => translations.get(languageOf(locale));

/**
 * Load the texts of a locale. Return nothing if there is nothing to load. English stays after a failure.
 * @param {string} locale
 */
export function loadLanguage(locale) {
  const language = languageOf(locale);
  if (translations.has(language)) return undefined;
  return LANGUAGES.get(language)?.().then(
    (loaded) => void translations.set(language, loaded.default),
    console.warn,
  );
}

/**
 * Return the locale of the nearest `lang`, or else that of the browser.
 * @param {Element} node
 * @returns {string}
 */
export function localeOf(node) {
  const lang = node.closest("[lang]")?.getAttribute("lang");
  const { host } = /** @type {Partial<ShadowRoot>} */ (node.getRootNode());
  if (!lang && host) return localeOf(host);
  try {
    return Intl.getCanonicalLocales((lang || navigator.language).replaceAll("_", "-"))[0];
  } catch {
    return "en";
  }
}

/**
 * Return the texts of `table` for a locale. A text of `own` is a string, or has a string for each plural form.
 * @param {Record<string, string[]>} table
 * @param {string} locale
 * @param {Texts} [own]
 * @returns {Lookup}
 */
export function textsFor(table, locale, own = {}) {
  const column = /^zh\b/.test(locale) ? 1 : 0;
  const plurals = new Intl.PluralRules(locale);
  const translation = translationOf(locale);
  return {
    isRightToLeft: Boolean(translation) && languageOf(locale) === "ar",
    has: (name) => name in own || name in table,
    say(name, values = {}) {
      const given = own[name] ?? translation?.[name];
      const form =
        typeof given === "string"
          ? given
          : (given?.[plurals.select(Number(values.count))] ?? given?.other);
      // A newer server can name an outcome or a role for which this build has no text.
      const text = form ?? table[name]?.[column] ?? name;
      return text.replace(/\{(\w+)\}/g, (whole, key) => String(values[key] ?? whole));
    },
  };
}
