// Finds web addresses and e-mail addresses in a text. No other scheme counts, so no link runs a script.

import { LinkifyIt } from "linkify-it";

/**
 * Chinese has no spaces, so its punctuation ends an address. The letters in the same blocks of
 * Unicode do not, such as 々. An invisible character ends an address too, except for a joiner inside
 * a word of a script such as Persian or Sinhala.
 */
const WORDS =
  /(?:[^\s“”«»…\p{C}\u3000-\u303f\uff00-\uff65]|(?=[\p{L}\p{M}\p{N}])[\u3000-\u303f\uff00-\uff65]|(?<=[\u0600-\u109f])[\u200c\u200d](?=\p{L}))+/gu;
/** Chinese or Japanese words can touch the start of an address, and the end of its host. */
const BORDER =
  /(?<=[\u3000-\u9fff\uff00-\uff9f])(?=https?:\/\/|www\.|[\w.+-]{1,64}@)|(?=[\u3000-\u9fff\uff00-\uff9f])(?<=(?:@|www\.|\/\/)[\w.-]{1,250}\.[a-z]{2,24})/i;
/** Maximum length of an address that begins with "www.". When reached: the link ends there. */
const LENGTH_MAX = 2_000;

const finder = new LinkifyIt({ fuzzyLink: false, fuzzyEmail: true })
  .add("ftp:", null)
  .add("//", null)
  // Without "www.", the name of a file such as main.py would be a link.
  .add("www.", {
    validate: (text, at, self) =>
      Math.max(0, self.testSchemaAt(`//${text.slice(at, at + LENGTH_MAX)}`, "https:", 0) - 2),
    normalize: (match) => void (match.url = `https://${match.raw}`),
  });

/**
 * Return the links of a text, in their order.
 * @param {string} text
 */
export function linksIn(text) {
  const links = [];
  for (const { 0: words, index } of text.matchAll(WORDS)) {
    let at = index;
    for (const part of words.split(BORDER)) {
      for (const { index: start, lastIndex: end, url } of finder.match(part) ?? []) {
        // The library takes the closing mark of 'this' or *this* for a part of the path.
        const isEnclosed = "'*".includes(part[end - 1]) && part[start - 1] === part[end - 1];
        const href = isEnclosed ? url.slice(0, -1) : url;
        links.push({ start: at + start, end: at + end - Number(isEnclosed), href });
      }
      at += part.length;
    }
  }
  return links;
}
