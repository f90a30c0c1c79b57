// Turns the styles into constructed sheets, which need no 'unsafe-inline' in a content policy.
//
// Before Safari 17.5 and Chrome 123, `light-dark(a, b)` is unknown. There it becomes
// `var(--_light, a) var(--_dark, b)`, and the variable of the other scheme is empty.

/** Only the browser knows which scheme a page has. This colour tells it, and each change of it. */
const PROBE = `:host::before { content: ""; position: absolute; color: CanvasText; transition: color 1ms; }`;
const LIGHT = ":host { --_light: initial; --_dark: ; }";
const DARK = ":host { --_light: ; --_dark: initial; }";
const COLOUR = String.raw`((?:[^(),]|\((?:[^()]|\([^()]*\))*\))+)`;
const PAIR = new RegExp(String.raw`light-dark\(${COLOUR},${COLOUR}\)`, "g");

/** @type {Map<string, CSSStyleSheet>} */
const sheets = new Map();

const hasLightDark = () => CSS.supports("color", "light-dark(red, red)");

/** @param {string} text */
export const withoutLightDark = (text) => text.replace(PAIR, "var(--_light,$1) var(--_dark,$2)");

/** @param {string} text */
export function sheetOf(text) {
  let sheet = sheets.get(text);
  if (!sheet) {
    sheets.set(text, (sheet = new CSSStyleSheet()));
    sheet.replaceSync(hasLightDark() ? text : withoutLightDark(text));
  }
  return sheet;
}

/**
 * Give a shadow root its styles. Return a function to call whenever its host may have come into view.
 * @param {ShadowRoot} root
 * @param {string[]} styles
 */
export function adoptStyles(root, styles) {
  root.adoptedStyleSheets = styles.map(sheetOf);
  if (hasLightDark()) return () => {};
  const scheme = new CSSStyleSheet();
  root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheetOf(PROBE), scheme];
  function takeScheme() {
    const red = getComputedStyle(root.host, "::before").color.match(/\d+/);
    scheme.replaceSync(Number(red) > 127 ? DARK : LIGHT);
  }
  root.host.addEventListener("transitionend", takeScheme);
  // A hidden element has no transitions. It gets a size when it shows again.
  new ResizeObserver(takeScheme).observe(root.host);
  return takeScheme;
}

/**
 * Give an element the style of a part that has loaded on demand.
 * @param {ShadowRoot} root
 * @param {string} text
 */
export function addStyle(root, text) {
  const sheet = sheetOf(text);
  if (!root.adoptedStyleSheets.includes(sheet))
    root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet];
}
