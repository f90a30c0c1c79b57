// The button for hearts, and the reactions that float over a live room. A viewer who wants reduced
// motion gets their number in place of the animation.

import { element } from "../../elements.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Context } from "../context.js" */

const HEART = "❤️";
/** Maximum number of floating reactions. When reached: further ones do not show. */
const FLOATING_MAX = 24;
const PER_SUM_MAX = 8;
const FLOAT_MS = 2_000;
const SUM_MS = 1_000;
/** Any viewer can name a reaction, and no host can delete one. So only an emoji shows. */
const EMOJI = /^\p{Extended_Pictographic}[\p{Emoji_Modifier}\ufe0f]?$/u;

export class Hearts {
  layer = element("div", { class: "hearts", "aria-hidden": "true" });
  #ui;
  #heart;
  /** @type {LiveRoom | null} */
  #room = null;
  #count = element("span", { id: "heart-count", class: "heart-count", "aria-hidden": "true" });
  #calm = matchMedia("(prefers-reduced-motion: reduce)");
  #stopListening = () => {};
  #cancelClearing = () => {};

  /** @param {Context} ui */
  constructor(ui) {
    this.#ui = ui;
    const label = ui.say("liveHeart");
    const onclick = () => {
      this.#room?.react(HEART);
      this.#float(HEART, 0);
    };
    const named = { id: "heart", part: "heart", "aria-label": label, title: label };
    const button = { ...named, type: "button", class: "icon-button", onclick };
    this.#heart = element("button", button, HEART);
    this.button = element("span", { class: "heart" }, this.#heart, this.#count);
    ui.atEnd(() => this.#stopListening());
  }

  /** @param {LiveRoom | null} room */
  show(room) {
    this.#room = room;
    this.#stopListening();
    this.#stopListening = room?.onReactions((counts) => this.#take(counts)) ?? (() => {});
  }

  /** Nobody would get a heart while the socket is away. */
  draw() {
    this.#heart.disabled = this.#room?.state !== "watching";
  }

  /** @param {Record<string, number>} counts */
  #take(counts) {
    if (document.hidden) return;
    const shown = Object.entries(counts).filter(([emoji]) => EMOJI.test(emoji));
    const sum = shown.reduce((total, [, count]) => total + count, 0);
    if (!sum) return;
    this.#count.textContent = sum.toLocaleString(this.#ui.locale, { notation: "compact" });
    this.#cancelClearing();
    this.#cancelClearing = this.#ui.later(() => this.#count.replaceChildren(), FLOAT_MS);
    for (const [emoji, count] of shown) {
      const floats = Math.min(count, Math.round((PER_SUM_MAX * count) / sum));
      for (let made = 0; made < floats; made++) this.#float(emoji, Math.random() * SUM_MS);
    }
  }

  /**
   * @param {string} emoji
   * @param {number} delay
   */
  #float(emoji, delay) {
    if (this.#calm.matches || this.layer.childElementCount >= FLOATING_MAX) return;
    const node = this.layer.appendChild(element("span", {}, emoji));
    const end = `translate(${40 * Math.random() - 20}px, -220px) scale(1.2)`;
    node.animate(
      { transform: ["scale(0.6)", end], opacity: [1, 0.9, 0] },
      { duration: FLOAT_MS, delay, easing: "ease-out" },
    );
    this.#ui.later(() => node.remove(), delay + FLOAT_MS);
  }
}
