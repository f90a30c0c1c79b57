// @ts-nocheck
// Decides which messages are drawn, and keeps the user's place while rows come and go.
//
// The browser's own scroll anchoring is off, because Safari has none.

/** Maximum number of drawn messages. With a line for each day, they make fewer than 300 rows. */
const DRAWN_MAX = 140;
/** So near to the end, the view follows new messages. */
const END_PX = 80;
/** So near to an edge, the view draws or loads further messages. */
const EDGE_PX = 320;

export class Scroller {
  /** True while the view stays at the newest message. */
  isFollowing = true;
  #area;
  #list;
  /** The first drawn message, and whether loaded messages lie beyond the drawn ones. */
  #first = null;
  #hasAbove = false;
  #hasBelow = false;
  #hasNewer = false;
  /** The last known scroll position. Only the user's scrolling ends `isFollowing`, no new size. */
  #top = 0;
  #wasHidden = false;

  /** Each row of `list` that shows a message has it as its property `message`. */
  constructor(area, list) {
    this.#area = area;
    this.#list = list;
  }

  /** The edge at which the user needs messages that are not loaded: "older", "newer" or null. */
  wantedOf({ hasOlder, hasNewer }) {
    if (!this.#isLaidOut) return null; // A hidden view is near both edges, and would load everything.
    if (hasOlder && !this.#hasAbove && this.#area.scrollTop < EDGE_PX) return "older";
    return hasNewer && !this.#hasBelow && this.#pixelsBelow < EDGE_PX ? "newer" : null;
  }

  /** Follow the newest message from the next drawing on. */
  toEnd() {
    this.isFollowing = true;
    if (this.#isLaidOut) this.#top = this.#area.scrollTop;
  }

  /** Stay at the end after the rows have grown by themselves. */
  keepEnd() {
    this.#readPosition();
    if (!this.isFollowing || !this.#isLaidOut) return;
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

  /** Call `paint(start, end)` with the part of `messages` to draw. `target` comes to the middle. */
  draw(messages, { hasNewer, target }, paint) {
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
    if (!this.#isLaidOut) return;
    const area = this.#area;
    const row = target && this.#rows.find((one) => one.message === target);
    // `scrollIntoView` would also scroll the page around the element.
    if (row) area.scrollTop = row.offsetTop - Math.max(0, area.clientHeight - row.offsetHeight) / 2;
    else if (this.isFollowing) area.scrollTop = area.scrollHeight;
    else if (anchor?.row.isConnected) {
      const shift = this.#offsetOf(anchor.row) - anchor.offset;
      if (Math.abs(shift) >= 0.5) area.scrollTop += shift; // Each assignment stops a swipe on an iPhone.
    }
    this.#top = area.scrollTop;
    this.isFollowing = this.#isAtEnd;
  }

  #readPosition() {
    const area = this.#area;
    const wasHidden = this.#wasHidden;
    this.#wasHidden = !this.#isLaidOut;
    if (this.#wasHidden) return;
    if (wasHidden) area.scrollTop = this.#top;
    else if (area.scrollTop !== this.#top) this.isFollowing = this.#isAtEnd;
    this.#top = area.scrollTop;
  }

  #startIn(messages, target, anchor) {
    const last = Math.max(0, messages.length - DRAWN_MAX);
    if (this.isFollowing) return last;
    const first = messages.indexOf(this.#first);
    const mustMove = first < 0 || this.#needsOtherRows(first > 0, first < last);
    const middle = target ?? (mustMove ? anchor?.middle : null);
    const start = middle ? messages.indexOf(middle) - DRAWN_MAX / 2 : first;
    return Math.max(0, Math.min(start, last));
  }

  /** Return the row that must keep its place, and the message in the middle of the view. */
  #anchor() {
    if (!this.#isLaidOut) return null;
    const { scrollTop, clientHeight } = this.#area;
    const isVisible = (row) =>
      row.offsetTop + row.offsetHeight > scrollTop && row.offsetTop < scrollTop + clientHeight;
    const rows = this.#rows;
    const visible = rows.filter(isVisible);
    // A very low view can show only the line of a day.
    if (!visible.length)
      visible.push(...rows.filter((one) => one.offsetTop > scrollTop).slice(0, 1));
    // The first row loses its sender's name when an older message of that sender comes above it.
    const row = visible.find((one) => one.message !== this.#first) ?? visible[0];
    return (
      row && { row, offset: this.#offsetOf(row), middle: visible[visible.length >> 1].message }
    );
  }

  #offsetOf(row) {
    return row.getBoundingClientRect().top - this.#area.getBoundingClientRect().top;
  }

  get #rows() {
    return [...this.#list.children].filter((row) => row.message);
  }

  #needsOtherRows(hasAbove, hasBelow) {
    if (!this.#isLaidOut) return false;
    return (
      (hasAbove && this.#area.scrollTop < EDGE_PX) || (hasBelow && this.#pixelsBelow < EDGE_PX)
    );
  }

  get #isLaidOut() {
    return this.#area.clientHeight > 0;
  }

  get #pixelsBelow() {
    return this.#area.scrollHeight - this.#area.scrollTop - this.#area.clientHeight;
  }

  get #isAtEnd() {
    return !this.#hasNewer && !this.#hasBelow && this.#pixelsBelow < END_PX;
  }
}
