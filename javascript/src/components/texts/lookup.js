// Chooses the language of an element, and finds its texts: the app's own, or else the built-in ones.

/** Return the locale of the nearest `lang`, or else that of the browser. */
export function localeOf(node) {
  const lang = node.closest("[lang]")?.getAttribute("lang");
  const { host } = node.getRootNode();
  if (!lang && host) return localeOf(host);
  try {
    return Intl.getCanonicalLocales((lang || navigator.language).replaceAll("_", "-"))[0];
  } catch {
    return "en";
  }
}

/** Return the texts of `table` for a locale. A text of `own` is a string, or has a string for each plural form. */
export function textsFor(table, locale, own = {}) {
  const column = /^zh\b/.test(locale) ? 1 : 0;
  const plurals = new Intl.PluralRules(locale);
  return {
    has: (name) => name in own || name in table,
    say(name, values = {}) {
      const given = own[name];
      const form =
        typeof given === "string" ? given : (given?.[plurals.select(values.count)] ?? given?.other);
      // A newer server can name an outcome or a role for which this build has no text.
      const text = form ?? table[name]?.[column] ?? name;
      return text.replace(/\{(\w+)\}/g, (whole, key) => String(values[key] ?? whole));
    },
  };
}
