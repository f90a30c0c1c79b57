/**
 * Load the texts of a locale. Return nothing if there is nothing to load. English stays after a failure.
 * @param {string} locale
 */
export function loadLanguage(locale: string): Promise<void | undefined> | undefined;
/**
 * Return the locale of the nearest `lang`, or else that of the browser.
 * @param {Element} node
 * @returns {string}
 */
export function localeOf(node: Element): string;
/**
 * Return the texts of `table` for a locale. A text of `own` is a string, or has a string for each plural form.
 * @param {Record<string, string[]>} table
 * @param {string} locale
 * @param {Texts} [own]
 * @returns {Lookup}
 */
export function textsFor(table: Record<string, string[]>, locale: string, own?: Texts): Lookup;
export function translationOf(locale: string): Texts | undefined;
/**
 * The values for the {names} in a text.
 */
export type Values = Record<string, string | number>;
export type Lookup = {
    has: (name: string) => boolean;
    say: (name: string, values?: Values) => string;
    isRightToLeft: boolean;
};
import type { Texts } from "../elements/types.js";
