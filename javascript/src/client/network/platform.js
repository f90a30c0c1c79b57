// The few things that the client needs of browsers, Node.js and React Native alike.

const GLOBALS = ["fetch", "atob", "btoa", "AbortController", "URLSearchParams", "queueMicrotask"];

export const isReactNative = () => globalThis.navigator?.product === "ReactNative";

/** A missing global would otherwise look like an empty text, or like a fault of the network. */
export function checkGlobals() {
  const missing = GLOBALS.filter((name) => !(name in globalThis));
  if (missing.length) throw new TypeError(`load a polyfill for ${missing}`);
}
