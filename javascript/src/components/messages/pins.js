// The bar with the pinned messages. A click jumps to the shown pin, and shows the pin before it.

import { element, icon } from "../../elements.js";
import { describe } from "./summaries.js";

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/**
 * Fill the bar, and return the function that draws a list of pins into it.
 * @param {Context} ui
 * @param {HTMLElement} bar
 * @param {(sequence: number) => unknown} jump
 * @returns {(pins: Message[]) => void}
 */
export function pinsBar(ui, bar, jump) {
  const title = element("strong");
  const text = element("span", { class: "truncate" });
  let clicks = 0;
  /** @type {Message | undefined} */
  let shown;
  bar.append(icon("pin"), title, text);
  bar.addEventListener("click", () => {
    clicks += 1;
    if (shown) jump(shown.sequence);
  });
  return (pins) => {
    const count = pins.length;
    bar.hidden = count === 0;
    if (count < 2) clicks = 0;
    const number = count - (clicks % count);
    shown = pins[number - 1];
    title.textContent = count > 1 ? ui.say("pinOf", { number, count }) : ui.say("pinned");
    text.textContent = shown ? describe(ui, shown, ui.chat.uid) : "";
  };
}
