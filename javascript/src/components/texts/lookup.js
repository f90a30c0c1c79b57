// Chooses the language of an element, and finds its texts: the app's own, or else the built-in ones.

/** @import { Texts } from "../elements/types.js" */

/** @typedef {Record<string, string | number>} Values The values for the {names} in a text. */
/** @typedef {{has(name: string): boolean, say(name: string, values?: Values): string}} Lookup */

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
  return {
    has: (name) => name in own || name in table,
    say(name, values = {}) {
      const given = own[name];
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
