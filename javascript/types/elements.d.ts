/** @typedef {Node | string | number | false | null | undefined} Child */
/** @typedef {string | number | boolean | null | undefined | ((event: any) => unknown)} Property */
/**
 * Return a new element. `properties` are attributes; functions such as `onclick` are listeners.
 * Attributes that are null, undefined or false are left out, and so are such children.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, Property>} [properties]
 * @param {...(Child | Child[])} children
 */
export function element<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, properties?: Record<string, Property>, ...children: (Child | Child[])[]): HTMLElementTagNameMap[Tag];
/**
 * Return an icon of icons.js. Screen readers skip it, so its button needs an aria-label.
 * @param {string} name
 */
export function icon(name: string): SVGSVGElement;
/**
 * Show a sentence for a few seconds. `kind` "bad" is for errors. Screen readers read it aloud.
 * @param {string} text
 */
export function toast(text: string, kind?: string): void;
export function prose(text: string): (string | HTMLElement)[];
export type Child = Node | string | number | false | null | undefined;
export type Property = string | number | boolean | null | undefined | ((event: any) => unknown);
