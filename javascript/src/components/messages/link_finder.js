// Finds web addresses and e-mail addresses in a text. No other scheme counts, so no link runs a script.

import { LinkifyIt, REBuilder } from "linkify-it";

/**
 * Chinese has no spaces, so its punctuation ends an address. The letters in the same blocks of
 * Unicode do not, such as 々. An invisible character ends an address too, except for a joiner inside
 * a word of a script such as Persian or Sinhala. The wide ＝ and the narrow ･ join the parts of a name.
 */
const WORDS =
  /(?:[^\s“”«»…\p{C}\u3000-\u303f\uff00-\uff65]|(?=[\p{L}\p{M}\p{N}])[\u3000-\u303f\uff00-\uff65]|(?<=[\u0600-\u109f\u1780-\u18af])[\u180e\u200c\u200d](?=[\p{L}_])|(?<=\p{L})[＝･](?=\p{L}))+/gu;
/** The scripts whose words touch an address: Thai, Lao, Tibetan, Burmese, Khmer, Chinese, Japanese, Korean. */
const TOUCHING = String.raw`[\u0e00-\u109f\u1780-\u17ff\u3000-\u9fff\uac00-\ud7a3\uff00-\uff9f\u{20000}-\u{3ffff}]`;
/** The start of an address behind a word. The files www.txt and icon@2x.png are no addresses. */
const START = String.raw`(?<=[^\0-\x7f])(?=https?://)|(?<=${TOUCHING})(?=www\.[^./]{1,63}\.|[\w.+-]{1,64}@(?!\dx\.))`;
/** A host with a name and a top-level domain. "www.abc" is only the start of a host. */
const HOST = String.raw`(?:(?<!/)@|www\.|://(?!www\.))[\p{L}\p{M}\w.-]{1,250}\.[a-z]{2,24}(?::\d{1,5})?`;
/** Apostrophes, middle dots, hyphens and the like, which stand inside words and names. */
const INNER_SIGN = String.raw`[‘’·‧・･゠\u2010-\u2013\u055a\u058a\u05be\u05f3\u05f4\u0f0b\u0f0c]`;
/** Maximum length of an address that begins with "www.". When reached: the link ends there. */
const LENGTH_MAX = 2_000;

/** The library's patterns, which alone would end a path at an inner sign between two letters. */
class Patterns extends REBuilder {
  get_path_extra() {
    const letter = this.get_pseudo_letter().source;
    return new RegExp(`(?=${INNER_SIGN}${letter})(?<=${letter}).|`);
  }
}

const finder = new LinkifyIt({ fuzzyLink: false, fuzzyEmail: true, rebuilder: new Patterns() })
  .add("ftp:", null)
  .add("//", null)
  // Without "www.", the name of a file such as main.py would be a link.
  .add("www.", {
    validate: (text, at, self) =>
      Math.max(0, self.testSchemaAt(`//${text.slice(at, at + LENGTH_MAX)}`, "https:", 0) - 2),
    normalize: (match) => void (match.url = `https://${match.raw}`),
  });

/** The top-level domains of the countries. The library's list lacks South Sudan's. */
const COUNTRIES = [...finder.re.get_tld().source.split("|"), "ss"].filter((it) => it.length === 2);
/** The rest of a host such as shop.jr東日本.jp. Behind a usual top-level domain, it is prose. */
const REST_OF_HOST = String.raw`(?<!\.(?:com|net|org|${COUNTRIES.join("|")}))(?:${TOUCHING}|[\d-]){1,63}\.[a-z]{2}`;
const BORDER = new RegExp(`${START}|(?=${TOUCHING})(?<=${HOST})(?!${REST_OF_HOST})`, "iu");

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
