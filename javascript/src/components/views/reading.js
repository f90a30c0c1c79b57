// Decides what counts as read in one open conversation or thread, and where its divider stands.
//
// A user has one read position. So a view that follows the newest message must stop at the first
// unread one before that message leaves it. Only the user can skip unread messages.

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Context } from "../context.js" */
/** @import { Scroller } from "./scroller.js" */

/** While the user scrolls, the server gets at most one mark in this time. */
const MARK_MS = 500;
const LOAD_AGAIN_MS = 5_000;

export class Reading {
  /** The divider stands before the messages from this sequence on. 0 shows none. */
  divider;
  #ui;
  #place;
  #scroller;
  #isSeen;
  #hasEnded = false;
  /** True from the user's own move until the view has reached the end. */
  #isMoved = false;
  /** @type {"no" | "loading" | "loaded"} The search for a first unread message that is not loaded. */
  #search = "no";
  /** The sequence that the last search has reached. */
  #searched = 0;
  #jumps = 0;
  #isMarkDue = false;

  /**
   * @param {Context} ui
   * @param {Conversation | Thread} place
   * @param {Scroller} scroller
   * @param {() => boolean} isSeen
   */
  constructor(ui, place, scroller, isSeen) {
    this.#ui = ui;
    this.#place = place;
    this.#scroller = scroller;
    this.#isSeen = isSeen;
    this.divider = place.firstUnread;
  }

  end() {
    this.#hasEnded = true;
  }

  /** Note that the user has chosen another place than the first unread message. */
  takeMove() {
    this.#isMoved = true;
    this.#search = "no";
  }

  /**
   * Wait for the user's jump. Meanwhile the view shows a place that the user has not chosen.
   * @param {Promise<void>} jump
   */
  async during(jump) {
    this.takeMove();
    this.#jumps += 1;
    await jump.finally(() => (this.#jumps -= 1));
  }

  /**
   * Call this after a drawing. Return the message that must come to the top, or else mark as read.
   * @param {Message[]} messages
   * @returns {Message | undefined}
   */
  settle(messages) {
    const [place, scroller] = [this.#place, this.#scroller];
    if (!scroller.isLaidOut || this.#search === "loading" || this.#jumps) return;
    const first = place.firstUnread;
    const unread = first ? messages.find(({ sequence }) => sequence >= first) : undefined;
    if (this.#search === "loaded") {
      this.takeMove();
      return unread ?? messages.at(-1);
    }
    if (!scroller.isFollowing) {
      this.#isMoved = true;
      return void this.markSoon();
    }
    const isSeen = this.#isSeen();
    if (first && !this.#isMoved) {
      if (!isSeen) this.divider = first;
      if (place.hasOlder && first !== this.#searched && !(messages[0]?.sequence <= first)) {
        if (place.isLoaded) this.#load(first);
        return;
      }
      if (unread && scroller.isAbove(unread, this.divider === first ? "start" : "end")) {
        this.divider = first;
        this.takeMove();
        return unread;
      }
    }
    if (isSeen) place.markRead();
    if (place.isLoaded) this.#isMoved = false;
  }

  /** Mark the messages that the user has scrolled to. */
  markSoon() {
    if (this.#isMarkDue || !this.#place.firstUnread) return;
    this.#isMarkDue = true;
    this.#ui.later(() => {
      this.#isMarkDue = false;
      if (this.#hasEnded || this.#search !== "no" || this.#scroller.isFollowing) return;
      const last = this.#isSeen() && this.#scroller.lastSeen;
      if (last) this.#place.markRead(last);
    }, MARK_MS);
  }

  /** @param {number} first */
  async #load(first) {
    this.divider = first;
    this.#search = "loading";
    /** @param {"no" | "loaded"} search */
    const goOn = (search) => {
      if (this.#hasEnded || this.#search !== "loading") return;
      this.#search = search;
      this.#ui.redraw();
    };
    try {
      await this.#place.jumpTo(first);
      this.#searched = first;
      goOn("loaded");
    } catch (error) {
      if (this.#hasEnded) return;
      this.#ui.tell(error);
      this.#ui.later(() => goOn("no"), LOAD_AGAIN_MS);
    }
  }
}
