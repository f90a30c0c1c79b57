// The emoji of the picker. A group is a few ranges of Unicode, and the browser knows which signs in
// them are emoji, and which of them its font has.

export const FONT = '"Apple Color Emoji", "Segoe UI Emoji", "Noto Color Emoji", sans-serif';
/** The first tone is the yellow default. */
export const TONES = ["", "\u{1f3fb}", "\u{1f3fc}", "\u{1f3fd}", "\u{1f3fe}", "\u{1f3ff}"];

/** Each group has its sign and its code points. The text `emoji_<name>` names it. */
export const GROUPS = [
  {
    name: "faces",
    sign: "😀",
    ranges: `1f600-1f637 1f641-1f644 263a 2639 1f910-1f917 1f920-1f925 1f927-1f92f 1f970-1f976
      1f978-1f97a 1f9d0 1fae0-1fae5 1fae8-1fae9 1f479-1f47b 1f47d-1f480 1f4a9 1f638-1f640 1f648-1f64a`,
  },
  {
    name: "people",
    sign: "👋",
    ranges: `1f446-1f450 270a-270d 261d 1f590-1f596 1f918-1f91f 1f90c 1f90f 1f932-1f933 1faf0-1faf8
      1f64b-1f64f 1f645-1f647 1f4aa 1f440-1f445 1f9e0 1f926 1f930-1f931 1f934-1f939 1f466-1f478 1f47c
      1f481-1f483 1f485-1f487 1f574-1f575 1f57a 1f9b8-1f9b9 1f9cd-1f9cf 1f9d1-1f9df 1f3c3 1f6b6`,
  },
  {
    name: "nature",
    sign: "🐻",
    ranges: `1f400-1f43f 1f980-1f9ae 1f54a 1f577-1f578 1f490 1f940 1f330-1f344 1fab0-1fabf 2600-2604
      2614 2618 26a1 26c4-26c5 26c8 2744 1f308 1f30a 1f311-1f32c 1f525 1f4a7`,
  },
  {
    name: "food",
    sign: "🍎",
    ranges: "1f345-1f37f 1f32d-1f32f 1f382 2615 1f942-1f944 1f950-1f96f 1f9c0-1f9cb 1fad0-1fadc",
  },
  {
    name: "leisure",
    sign: "⚽",
    ranges: `26bd-26be 1f3c0-1f3c2 1f3c4-1f3d3 1f3f8-1f3f9 26f3 26f7-26f9 1f6b4-1f6b5 1f93a-1f93e 1f941
      1f945-1f94f 1f380-1f381 1f383-1f393 1f396-1f3bf 265f 1f9e7-1f9e9 1f9f8 1fa80-1fa88`,
  },
  {
    name: "travel",
    sign: "🚗",
    ranges: `1f680-1f6a9 1f6b2 1f6e3-1f6fc 2708 2693 26f0-26f2 26f4-26f5 26fa 26fd 26e9-26ea 1f3d4-1f3f0
      1f54b-1f54d 1f5fa-1f5ff 1f300-1f307 1f309 1f30b-1f310 1f9ed 1f9f3`,
  },
  {
    name: "objects",
    sign: "💡",
    ranges: `1f4a1 1f4b0-1f4ff 231a-231b 23f0-23f3 260e 2702 2709 270f 1f50b-1f517 1f526-1f52e 1f56f-1f570
      1f576 1f587-1f58d 1f5a5-1f5d3 1f451-1f462 1f484 1f488-1f48a 1f48d-1f48e 1f6aa 1f6bd 1f6bf 1f6c1
      1f6cb 1f6cd-1f6cf 1f6d2 1f6e0-1f6e1 1f9e2-1f9e6 1f9ea-1f9ec 1f9ee-1f9f2 1f9f4-1f9f7 1f9f9-1f9ff
      1fa70-1fa74 1fa78-1fa7c 1fa90-1faaf`,
  },
  {
    name: "symbols",
    sign: "❤️",
    ranges: `2764 1f9e1 1f493-1f49f 1f5a4 1f90d-1f90e 1fa75-1fa77 1f48b-1f48c 1f4a2-1f4a6 1f4a8 1f4ab-1f4af
      2728 2b50 2705 2714 274c 274e 2753-2757 203c 2049 26a0 26d4 1f6ab 1f6d1 267b 262e-262f 2648-2653
      2660-2666 2795-2797 27a1 2b05-2b07 1f191-1f19a 1f500-1f50a 1f518-1f524 1f534-1f53d 1f7e0-1f7eb`,
  },
];

/** A code point that no font has. */
const NO_SIGN = "\u{10fffd}";
/** This selector turns a sign of plain text, such as a heart, into its picture. */
const AS_PICTURE = "\ufe0f";

/** @param {string} ranges */
const signsIn = (ranges) =>
  ranges.split(/\s+/).flatMap((range) => {
    const [first, last = first] = range.split("-").map((digits) => parseInt(digits, 16));
    return Array.from({ length: last - first + 1 }, (_, at) => String.fromCodePoint(first + at));
  });

/**
 * Leave out what would show as an empty box. If all shapes are the same, they tell nothing.
 * @param {string[]} signs
 */
function drawable(signs) {
  const canvas = document.createElement("canvas").getContext("2d");
  if (!canvas) return signs;
  canvas.font = `32px ${FONT}`;
  /** @param {string} sign */
  const shapeOf = (sign) => {
    const { width, actualBoundingBoxRight, actualBoundingBoxAscent } = canvas.measureText(sign);
    return [width, actualBoundingBoxRight, actualBoundingBoxAscent].join();
  };
  const box = shapeOf(NO_SIGN);
  const found = signs.filter((sign) => shapeOf(sign) !== box);
  return found.length ? found : signs;
}

/**
 * Return the emoji of a group. Hands and people get the skin tone.
 * @param {string} ranges
 * @param {string} tone
 */
export const emojiIn = (ranges, tone) =>
  drawable(signsIn(ranges).filter((sign) => /\p{Emoji}/u.test(sign))).map((sign) => {
    // Fonts have no tones for the family, the dancers and the wrestlers.
    if (tone && /(?![👪👯🤼])\p{Emoji_Modifier_Base}/u.test(sign)) return sign + tone;
    return /\p{Emoji_Presentation}/u.test(sign) ? sign : sign + AS_PICTURE;
  });
