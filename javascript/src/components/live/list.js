// The messages of a live room. The list follows the newest message, and holds still while the
// reader has scrolled up, points at it, or has a dialog open. The room then keeps its rows' messages.

import { element } from "../../elements.js";
import { arrange } from "../drawing.js";
import { extraOf, rendererOf } from "./extras.js";
import { hasMenu, showLiveMenu } from "./measures.js";
import { rowOf, senderName, setText } from "./rows.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Extra } from "./extras.js" */
/** @import { Look } from "./rows.js" */

const BOTTOM_PX = 8;
/** A reader who scrolls so near to the top gets older messages. */
const TOP_PX = 200;
/** After a touch, a wheel or a move of the mouse, the list holds still for this time. */
const POINTED_MS = 1_500;
const STUCK_MS = 10_000;
/** @type {Record<string, number | undefined>} */
const KEY_STEPS = { ArrowUp: -1, ArrowDown: 1 };

export class LiveList {
  #ui;
  /** @type {LiveRoom | null} */
  #room = null;
  /** @type {Map<Message, {look: Look, node: HTMLElement, extra: Extra | null}>} */
  #rows = new Map();
  #isScrolledUp = false;
  #isPressed = false;
  #holds = false;
  #pointedUntil = 0;
  #mouse = "";
  #top = 0;
  /** @type {HTMLElement | undefined} */
  #stuck;
  /** @type {Promise<void> | undefined} */
  #loading;
  #cancelLook = () => {};
  #list = element("ol", { id: "messages", part: "messages" });
  #empty;
  #scroll;
  #older = element("button", { id: "older", class: "live-older button quiet small", hidden: true });
  #newest = element("button", { id: "newest", class: "newest button small", hidden: true });

  /** @param {Context} ui */
  constructor(ui) {
    this.#ui = ui;
    this.#empty = element("p", { class: "empty" }, ui.say("liveEmpty"));
    // The announcer speaks in place of the log.
    const log = { role: "log", "aria-live": "off", "aria-label": ui.say("messages"), tabindex: 0 };
    const area = { id: "scroll", class: "scroll-area", ...log };
    const scroll = (this.#scroll = element("div", area, this.#older, this.#empty, this.#list));
    this.node = element("div", { class: "live-list" }, scroll, this.#newest);
    this.#older.textContent = ui.say("liveOlder");
    this.#older.onclick = () => this.#loadOlder();
    this.#newest.onclick = () => this.showNewest();
    scroll.onscroll = () => this.#takeScroll();
    scroll.onclick = (event) => this.#takeClick(/** @type {Element} */ (event.target));
    scroll.onkeydown = (event) => this.#takeKey(event);
    scroll.onpointerdown = () => ((this.#isPressed = true), this.#point());
    // A browser also reports a move when the rows move under a resting mouse.
    scroll.onpointermove = ({ clientX, clientY }) => {
      if (this.#mouse !== (this.#mouse = `${clientX} ${clientY}`)) this.#point();
    };
    scroll.addEventListener("wheel", () => this.#point(), { passive: true });
    for (const name of ["pointerup", "pointercancel", "blur"]) {
      ui.listen(window, name, () => this.#isPressed && ((this.#isPressed = false), this.#point()));
    }
    const resizes = new ResizeObserver(() => this.#isScrolledUp || this.#scrollDown());
    resizes.observe(scroll);
    ui.atEnd(() => (resizes.disconnect(), this.show(null)));
  }

  /** @param {LiveRoom | null} room */
  show(room) {
    if (this.#holds) this.#room?.pause(false);
    this.#room = room;
    for (const { extra } of this.#rows.values()) extra?.end?.();
    this.#rows.clear();
    this.#isScrolledUp = false;
  }

  showNewest() {
    this.#isScrolledUp = false;
    this.#pointedUntil = 0;
    if (this.#hasKeyboard || this.#ui.root.activeElement === this.#newest) this.#scroll.focus();
    this.#scrollDown();
    this.#hold();
  }

  /** @param {Message[]} messages */
  draw(messages) {
    const [ui, room] = [this.#ui, this.#room];
    const before = this.#rows;
    this.#rows = new Map();
    if (room) {
      const { skips } = room;
      const hosts = new Set(room.hosts);
      for (const message of messages) {
        const { sender, state, payload } = message;
        /** @type {Look} */
        const look = {
          name: senderName(ui, room, sender),
          avatar: room.profile(sender).avatar,
          isOfHost: hosts.has(sender),
          hasMenu: hasMenu(ui, room, message),
          mayRetry: state === "failed" && !room.restriction,
          skipped: skips.get(message) ?? 0,
          state,
          payload,
          hasRenderer: Boolean(rendererOf(ui, message)),
        };
        let row = before.get(message);
        if (row && isEqual(row.look, look)) {
          before.delete(message);
          row.extra?.renew?.();
        } else {
          const extra = extraOf(ui, room, message, look.isOfHost || !sender);
          row = { look, extra, node: rowOf(ui, room, message, look, extra?.node) };
        }
        this.#rows.set(message, row);
      }
    }
    for (const { extra } of before.values()) extra?.end?.();
    if (!room?.hasOlder && ui.root.activeElement === this.#older) this.#scroll.focus();
    this.#empty.hidden = messages.length > 0 || Boolean(room?.hasOlder);
    const nodes = [...this.#rows.values()].map(({ node }) => node);
    const { children } = this.#list;
    const isSame =
      nodes.length === children.length && nodes.every((one, at) => one === children[at]);
    if (!isSame || this.#older.hidden === Boolean(room?.hasOlder)) {
      this.#arrange(nodes);
    }
    this.#stickHost();
    const count = room?.missed ?? 0;
    this.#newest.hidden = !this.#isScrolledUp && !count;
    setText(this.#newest, count ? ui.say("newMessages", { count }) : ui.say("toNewest"));
    this.#hold();
  }

  /** A crowd pushes a message out of view at once. So a host's new message stops at the top. */
  #stickHost() {
    const [message, row] = [...this.#rows].findLast(([, { look }]) => look.isOfHost) ?? [];
    const ms = Math.min(STUCK_MS, (message?.time ?? 0) + STUCK_MS - Date.now());
    const node = ms > 0 && !this.#isScrolledUp ? row?.node : undefined;
    if (node === this.#stuck) return;
    this.#stuck?.classList.remove("stuck");
    node?.classList.add("stuck");
    this.#stuck = node;
    if (node) this.#ui.later(this.#ui.redraw, ms);
  }

  /** @param {HTMLElement[]} nodes A deletion above the reader's place must not move that place. */
  #arrange(nodes) {
    const scroll = this.#scroll;
    // A stuck row moves with the view, so it marks no place.
    const anchor =
      this.#isScrolledUp &&
      nodes.find(
        (one) => one.isConnected && one !== this.#stuck && one.offsetTop >= scroll.scrollTop,
      );
    const offset = anchor ? anchor.offsetTop - scroll.scrollTop : 0;
    this.#older.hidden = !this.#room?.hasOlder;
    arrange(this.#list, nodes);
    if (anchor) scroll.scrollTop = anchor.offsetTop - offset;
    else this.#scrollDown();
    this.#top = scroll.scrollTop;
  }

  #scrollDown() {
    this.#scroll.scrollTop = this.#scroll.scrollHeight;
    this.#top = this.#scroll.scrollTop;
  }

  #takeScroll() {
    const { scrollTop, scrollHeight, clientHeight } = this.#scroll;
    const isAtBottom = scrollHeight - scrollTop - clientHeight <= BOTTOM_PX;
    // A list that only grows or shrinks has not been scrolled by the reader.
    const isScrolledUp = !isAtBottom && (this.#isScrolledUp || scrollTop < this.#top);
    const wantsOlder = scrollTop < Math.min(this.#top, TOP_PX) && isScrolledUp;
    this.#top = scrollTop;
    if (isScrolledUp !== this.#isScrolledUp) {
      this.#isScrolledUp = isScrolledUp;
      this.#hold();
      this.#ui.redraw();
    }
    if (wantsOlder && this.#room?.state !== "entering") this.#loadOlder();
  }

  #loadOlder() {
    const loading = this.#room?.loadOlder();
    // Each step of a scroll gets the same read, whose failure shows once.
    if (loading !== this.#loading) (this.#loading = loading)?.catch(this.#ui.tell);
  }

  #point() {
    this.#pointedUntil = performance.now() + POINTED_MS;
    this.#hold();
  }

  get #hasKeyboard() {
    return Boolean(this.#list.querySelector(".live-more:focus-visible"));
  }

  /** Pause or resume the room. A passing reason for a pause has no event at its end. */
  #hold() {
    const isBusy =
      this.#isPressed ||
      performance.now() < this.#pointedUntil ||
      this.#hasKeyboard ||
      Boolean(this.#ui.root.querySelector("dialog[open]"));
    const holds = isBusy || this.#isScrolledUp;
    // Another element can show the same room, and hold it.
    const last = [...this.#rows.keys()].findLast((one) => one.sequence);
    if (holds || this.#holds) this.#room?.pause(holds, last);
    this.#holds = holds;
    this.#cancelLook();
    if (isBusy) this.#cancelLook = this.#ui.later(() => this.#hold(), POINTED_MS / 3);
  }

  /** @param {Element} target On a phone, the whole row opens its menu. */
  #takeClick(target) {
    const more = target.closest("li")?.querySelector(".live-more");
    const isWanted = target.closest(".live-more") || matchMedia("(hover: none)").matches;
    const [message] = [...this.#rows].find(([, { node }]) => node.contains(target)) ?? [];
    if (!this.#room || !more || !message || !isWanted || target.closest("a, .live-file")) return;
    showLiveMenu(this.#ui, more, this.#room, message);
    this.#hold();
  }

  /** @param {KeyboardEvent} event The arrows go through the rows' buttons, which Tab leaves out. */
  #takeKey(event) {
    if (event.key === "Escape") return this.showNewest();
    const step = KEY_STEPS[event.key];
    const buttons = /** @type {HTMLElement[]} */ ([...this.#list.querySelectorAll(".live-more")]);
    if (!step || !buttons.length) return;
    event.preventDefault();
    const at = buttons.findIndex((one) => one === event.target);
    buttons[at < 0 ? buttons.length - 1 : at + step]?.focus();
    this.#hold();
  }
}

/**
 * @param {Look} one
 * @param {Look} other
 */
const isEqual = (one, other) =>
  /** @type {(keyof Look)[]} */ (Object.keys(one)).every((name) => one[name] === other[name]);
