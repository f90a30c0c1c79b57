// Decides which messages are drawn, and keeps the user's place while rows come and go.
//
// The browser's own scroll anchoring is off, because Safari has none.

/** @import { Message } from "../../client/message.js" */

/** @typedef {HTMLElement & {message: Message}} MessageRow */
/** @typedef {{row: MessageRow, offset: number, middle: Message}} Anchor */

/** Maximum number of drawn messages. With a line for each day, they make fewer than 300 rows. */
const DRAWN_MAX = 140;
/** A user who scrolls down to so near to the end follows new messages. */
const END_PX = 80;
/** Browsers round the position. */
const ROUNDING_PX = 1;
/** Room above the first unread message, for the divider. */
const DIVIDER_PX = 72;
/** So near to an edge, the view draws or loads further messages. */
const EDGE_PX = 320;

export class Scroller {
  /** True while the view stays at the newest message. */
  isFollowing = true;
  #area;
  #list;
  /** @type {Message | undefined} The first drawn message. */
  #first;
  /** Whether loaded messages lie beyond the drawn ones. */
  #hasAbove = false;
  #hasBelow = false;
  #hasNewer = false;
  /** The last known scroll position. Only the user's scrolling ends `isFollowing`, no new size. */
  #top = 0;
  #wasHidden = false;
  #size = "";

  /**
   * Each row of `list` that shows a message has it as its property `message`.
   * @param {HTMLElement} area
   * @param {HTMLElement} list
   */
  constructor(area, list) {
    this.#area = area;
    this.#list = list;
  }

  /**
   * The edge at which the user needs messages that are not loaded: "older", "newer" or null.
   * @param {{hasOlder: boolean, hasNewer: boolean}} place
   */
  wantedOf({ hasOlder, hasNewer }) {
    if (!this.isLaidOut) return null; // A hidden view is near both edges, and would load everything.
    if (hasOlder && !this.#hasAbove && this.#area.scrollTop < EDGE_PX) return "older";
    return hasNewer && !this.#hasBelow && this.#pixelsBelow < EDGE_PX ? "newer" : null;
  }

  /** The newest stored message whose end has come into view. */
  get lastSeen() {
    const bottom = this.#area.scrollTop + this.#area.clientHeight + ROUNDING_PX;
    return this.#rows.findLast(
      (row) => row.message.sequence && row.offsetTop + row.offsetHeight <= bottom,
    )?.message;
  }

  /**
   * Return true if the start or the end of a message lies above the view.
   * @param {Message} message
   * @param {"start" | "end"} edge
   */
  isAbove(message, edge) {
    const row = this.#rowOf(message);
    if (!row) return true;
    return row.offsetTop + (edge === "end" ? row.offsetHeight : 0) < this.#area.scrollTop;
  }

  /** Follow the newest message from the next drawing on. */
  toEnd() {
    this.isFollowing = true;
    if (this.isLaidOut) this.#top = this.#area.scrollTop;
  }

  /** Stay at the end after the rows have grown by themselves. */
  keepEnd() {
    this.#readPosition();
    if (!this.isFollowing || !this.isLaidOut) return;
    this.#area.scrollTop = this.#area.scrollHeight;
    this.#top = this.#area.scrollTop;
  }

  /** A browser forgets the position of an element that has moved on the page. */
  restore() {
    this.#wasHidden = true;
  }

  /** Take the user's scrolling. Return true if it calls for a drawing. */
  takeScroll() {
    const { isFollowing } = this;
    this.#readPosition();
    return isFollowing !== this.isFollowing || this.#needsOtherRows(this.#hasAbove, this.#hasBelow);
  }

  /**
   * Call `paint(start, end)` with the part of `messages` to draw. `target` comes to the middle,
   * or with `atTop` to the top.
   * @param {Message[]} messages
   * @param {{hasNewer: boolean, target?: Message, atTop?: boolean}} options
   * @param {(start: number, end: number) => void} paint
   */
  draw(messages, { hasNewer, target, atTop }, paint) {
    this.#readPosition();
    if (target || hasNewer) this.isFollowing = false;
    const anchor = this.isFollowing || target ? null : this.#anchor();
    const start = this.#startIn(messages, target, anchor);
    const end = Math.min(messages.length, start + DRAWN_MAX);
    paint(start, end);
    this.#first = messages[start];
    this.#hasAbove = start > 0;
    this.#hasBelow = end < messages.length;
    this.#hasNewer = hasNewer;
    if (!this.isLaidOut) return;
    const area = this.#area;
    const row = target && this.#rowOf(target);
    // `scrollIntoView` would also scroll the page around the element.
    if (row && atTop) area.scrollTop = row.offsetTop - Math.min(DIVIDER_PX, area.clientHeight / 2);
    else if (row)
      area.scrollTop = row.offsetTop - Math.max(0, area.clientHeight - row.offsetHeight) / 2;
    else if (this.isFollowing) area.scrollTop = area.scrollHeight;
    else if (anchor?.row.isConnected) {
      const shift = this.#offsetOf(anchor.row) - anchor.offset;
      if (Math.abs(shift) >= 0.5) area.scrollTop += shift; // Each assignment stops a swipe on an iPhone.
    }
    this.#top = area.scrollTop;
    this.isFollowing = this.#isNearEnd(ROUNDING_PX);
  }

  #readPosition() {
    const area = this.#area;
    const wasHidden = this.#wasHidden;
    this.#wasHidden = !this.isLaidOut;
    if (this.#wasHidden) return;
    const size = this.#size;
    this.#size = `${area.clientWidth} ${area.clientHeight}`;
    const isResized = size !== this.#size;
    if (wasHidden) area.scrollTop = this.#top;
    else if (area.scrollTop > this.#top) this.isFollowing = this.#isNearEnd(END_PX);
    // The smallest move up counts. Otherwise a growing answer would undo each step of a slow reader.
    else if (area.scrollTop < this.#top && !isResized)
      this.isFollowing = this.#isNearEnd(ROUNDING_PX);
    this.#top = area.scrollTop;
  }

  /**
   * @param {Message[]} messages
   * @param {Message | undefined} target
   * @param {Anchor | null} anchor
   */
  #startIn(messages, target, anchor) {
    const last = Math.max(0, messages.length - DRAWN_MAX);
    if (this.isFollowing) return last;
    const first = this.#first ? messages.indexOf(this.#first) : -1;
    const mustMove = first < 0 || this.#needsOtherRows(first > 0, first < last);
    const middle = target ?? (mustMove ? anchor?.middle : null);
    const start = middle ? messages.indexOf(middle) - DRAWN_MAX / 2 : first;
    return Math.max(0, Math.min(start, last));
  }

  /**
   * Return the row that must keep its place, and the message in the middle of the view.
   * @returns {Anchor | null}
   */
  #anchor() {
    if (!this.isLaidOut) return null;
    const { scrollTop, clientHeight } = this.#area;
    /** @param {HTMLElement} row */
    const isVisible = (row) =>
      row.offsetTop + row.offsetHeight > scrollTop && row.offsetTop < scrollTop + clientHeight;
    const rows = this.#rows;
    const visible = rows.filter(isVisible);
    // A very low view can show only the line of a day.
    if (!visible.length)
      visible.push(...rows.filter((one) => one.offsetTop > scrollTop).slice(0, 1));
    // The first row loses its sender's name when an older message of that sender comes above it.
    const row = visible.find((one) => one.message !== this.#first) ?? visible[0];
    if (!row) return null;
    return { row, offset: this.#offsetOf(row), middle: visible[visible.length >> 1].message };
  }

  /** @param {HTMLElement} row */
  #offsetOf(row) {
    return row.getBoundingClientRect().top - this.#area.getBoundingClientRect().top;
  }

  get #rows() {
    return /** @type {MessageRow[]} */ ([...this.#list.children].filter((row) => "message" in row));
  }

  /** @param {Message} message */
  #rowOf(message) {
    return this.#rows.find((row) => row.message === message);
  }

  /**
   * @param {boolean} hasAbove
   * @param {boolean} hasBelow
   */
  #needsOtherRows(hasAbove, hasBelow) {
    if (!this.isLaidOut) return false;
    return (
      (hasAbove && this.#area.scrollTop < EDGE_PX) || (hasBelow && this.#pixelsBelow < EDGE_PX)
    );
  }

  get isLaidOut() {
    return this.#area.clientHeight > 0;
  }

  get #pixelsBelow() {
    return this.#area.scrollHeight - this.#area.scrollTop - this.#area.clientHeight;
  }

  /** @param {number} pixels */
  #isNearEnd(pixels) {
    return !this.#hasNewer && !this.#hasBelow && this.#pixelsBelow <= pixels;
  }
}
