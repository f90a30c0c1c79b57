// Counts the unread messages of a conversation: the server's count, and what has happened since.

export class Unread {
  /** The server's count up to the sequence `last`. */
  #counted = { count: 0, last: 0, mention: 0, read: 0 };
  /** @type {Map<number, boolean>} Later unread messages, and whether each mentions the user. */
  #pushed = new Map();
  /** A read position that the server's count does not have yet, or 0. */
  #read = 0;

  get count() {
    const { count, last } = this.#counted;
    return (
      this.#pushed.size + (this.#read ? Math.min(count, Math.max(0, last - this.#read)) : count)
    );
  }

  /** True if a mark lies among messages of which only some count. `count` may then be too high. */
  get isUnsure() {
    const { count, last, read } = this.#counted;
    return this.#read > 0 && this.#read < last && count > 0 && count < last - read;
  }

  get isMentioned() {
    return this.#counted.mention > this.#read || [...this.#pushed.values()].includes(true);
  }

  /** No message before this sequence is unread. 0 if all are read. */
  get first() {
    const { count, last, read } = this.#counted;
    if (count && last > this.#read) return Math.max(read, this.#read) + 1;
    return this.#pushed.size ? [...this.#pushed.keys()].reduce((a, b) => Math.min(a, b)) : 0;
  }

  /** @param {import("../message.js").Json} row A row of the overview. */
  takeRow(row) {
    const last = row.last_msg_seq;
    this.#counted = { count: row.unread, last, mention: row.mention_seq, read: row.read_seq ?? 0 };
    if (row.read_seq >= this.#read) this.#read = 0;
    this.#forgetUpTo(last);
  }

  /**
   * @param {number} sequence
   * @param {boolean} isMention
   */
  add(sequence, isMention) {
    if (sequence > Math.max(this.#counted.last, this.#read)) this.#pushed.set(sequence, isMention);
  }

  /**
   * Note a recall. Return false if only the server can tell the new count.
   * @param {number} sequence
   */
  remove(sequence) {
    const { count, last } = this.#counted;
    this.#pushed.delete(sequence);
    return sequence > last || !count || sequence <= this.#read;
  }

  /** @param {number} sequence */
  has(sequence) {
    const { count, last } = this.#counted;
    return (
      this.#pushed.has(sequence) ||
      (sequence <= last && sequence > Math.max(last - count, this.#read))
    );
  }

  /** @param {number} sequence */
  readUpTo(sequence) {
    this.#read = Math.max(this.#read, sequence);
    this.#forgetUpTo(sequence);
  }

  /** @param {number} last */
  #forgetUpTo(last) {
    for (const sequence of this.#pushed.keys()) if (sequence <= last) this.#pushed.delete(sequence);
  }
}
