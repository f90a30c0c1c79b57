// Decides which runs of `*`, `_` and `~` are emphasis, by the rules of CommonMark 0.31.

/**
 * @typedef {object} Run
 * @property {string} text
 * @property {string} mark
 * @property {number} length
 * @property {boolean} canOpen
 * @property {boolean} canClose
 * @property {("s" | "strong" | "em")[]} opens
 * @property {number} closeCount
 */

const SPACE = /\s/;
const PUNCTUATION = /[\p{P}\p{S}]/u;
/** These scripts have no spaces. By CommonMark's rules, `**注意：**这里` would show its stars. */
const WITHOUT_SPACES = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Hangul}]/u;

/**
 * Return the piece for the run from `start` to `end`. Its `text` has the marks that stay unused.
 * @param {string} text
 * @param {number} start
 * @param {number} end
 * @returns {Run}
 */
export function runAt(text, start, end) {
  const before = [...text.slice(Math.max(0, start - 2), start)].at(-1) ?? " ";
  const [after = " "] = text.slice(end, end + 2);
  const [isStart, isEnd] = [touchesWord(after, before), touchesWord(before, after)];
  const mark = text[start];
  // An underscore inside a word, as in snake_case, is a letter.
  const canOpen = isStart && (mark !== "_" || !isEnd || PUNCTUATION.test(before));
  const canClose = isEnd && (mark !== "_" || !isStart || PUNCTUATION.test(after));
  return {
    text: text.slice(start, end),
    mark,
    length: end - start,
    canOpen,
    canClose,
    opens: [],
    closeCount: 0,
  };
}

/**
 * Note in each run the tags that it opens, innermost first, and how many it closes.
 * @param {Run[]} runs
 * @param {boolean} isStreaming
 */
export function pairRuns(runs, isStreaming) {
  /** @type {Run[]} */
  const openers = [];
  /** @type {Map<string, number>} For each kind of closer, the openers below this index are known not to fit. */
  const floors = new Map();
  for (const run of runs) {
    const kind = `${run.mark}${run.canOpen}${run.length % 3}`;
    while (run.canClose && hasMarks(run)) {
      const floor = floors.get(kind) ?? 0;
      let index = openers.length - 1;
      while (index >= floor && !fits(openers[index], run)) index -= 1;
      if (index < floor) {
        floors.set(kind, openers.length);
        break;
      }
      const opener = openers[index];
      run.text = run.text.slice(open(opener, run.text.length));
      run.closeCount += 1;
      openers.length = hasMarks(opener) ? index + 1 : index;
      for (const [other, known] of floors) floors.set(other, Math.min(known, openers.length));
    }
    if (run.canOpen && hasMarks(run)) openers.push(run);
  }
  // The star of 2*3 could also close, and probably stays a star.
  for (const run of isStreaming ? openers : []) {
    while (!run.canClose && hasMarks(run)) open(run, 2);
  }
}

/**
 * @param {string} inner
 * @param {string} outer
 */
function touchesWord(inner, outer) {
  if (SPACE.test(inner)) return false;
  return (
    !PUNCTUATION.test(inner) ||
    SPACE.test(outer) ||
    PUNCTUATION.test(outer) ||
    WITHOUT_SPACES.test(outer)
  );
}

/** @param {Run} run */
const hasMarks = ({ text, mark }) => text.length >= (mark === "~" ? 2 : 1);

/**
 * The rule of three keeps the inner stars of `*a**b**c*` together.
 * @param {Run} opener
 * @param {Run} closer
 */
function fits(opener, closer) {
  if (opener.mark !== closer.mark) return false;
  const isAmbiguous = opener.mark !== "~" && (opener.canClose || closer.canOpen);
  return !isAmbiguous || (opener.length + closer.length) % 3 !== 0 || closer.length % 3 === 0;
}

/**
 * Let a run open one tag with up to `countMax` marks. Return the number of marks used.
 * @param {Run} run
 * @param {number} countMax
 */
function open(run, countMax) {
  const count = Math.min(2, countMax, run.text.length);
  run.opens.push(run.mark === "~" ? "s" : count === 2 ? "strong" : "em");
  run.text = run.text.slice(count);
  return count;
}
