// Asks the server for the members of a large group whose names fit what a person types after an @.

/** The time without a key after which the search begins. */
const PAUSE_MS = 150;
/** The server refuses a longer text, because no name has it. */
const LETTERS_MAX = 128;
/** With fewer hits the answer is complete, so further letters need no call. */
const HITS_MAX = 50;
const FRESH_MS = 60_000;

export class MemberFinder {
  /** @type {string[]} The uids that the last search has found. */
  uids = [];
  /** The words of that search. */
  words = "";
  #group;
  #found;
  /** @type {{words: string, abort: AbortController, time: number, isComplete?: boolean} | null} */
  #search = null;

  /**
   * @param {import("../../client/conversation.js").Conversation} group
   * @param {() => void} found Is called after each search.
   */
  constructor(group, found) {
    this.#group = group;
    this.#found = found;
  }

  /** @param {string} words Search for them, unless the last search covers them. */
  want(words) {
    const last = this.#search;
    const isCovered = last?.isComplete ? words.startsWith(last.words) : words === last?.words;
    if (last && isCovered && performance.now() < last.time + FRESH_MS) return;
    this.stop();
    if (words.length > LETTERS_MAX) return;
    const search = {
      words,
      abort: new AbortController(),
      time: performance.now(),
      isComplete: false,
    };
    this.#search = search;
    setTimeout(async () => {
      const { signal } = search.abort;
      if (signal.aborted) return;
      // After a failure the list has the members that are loaded, and the next letter tries again.
      const members = await this.#group
        .findMembers(words, { limit: HITS_MAX, signal })
        .catch(() => null);
      if (!members || signal.aborted) return;
      search.isComplete = members.length < HITS_MAX;
      this.uids = members.map(({ uid }) => uid);
      this.words = words;
      this.#found();
    }, PAUSE_MS);
  }

  stop() {
    this.#search?.abort.abort();
    this.#search = null;
  }
}
