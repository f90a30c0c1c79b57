// Tells which addresses of a stranger may become links.

export const SCHEME = /^https?:\/\//i;

/**
 * Return the URL, or null unless the text is an address with http or https.
 * @param {string} text
 */
export function webAddress(text) {
  try {
    return SCHEME.test(text) ? new URL(text) : null;
  } catch {
    return null;
  }
}
