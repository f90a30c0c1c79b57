// @ts-nocheck
// The bar with the pinned messages. A click jumps to the shown pin, and shows the pin before it.

import { element, icon } from "../../elements.js";
import { describe } from "./summaries.js";

/** Fill the bar, and return the function that draws a list of pins into it. */
export function pinsBar(ui, bar, jump) {
  const title = element("strong");
  const text = element("span", { class: "truncate" });
  let clicks = 0;
  let shown = null;
  bar.append(icon("pin"), title, text);
  bar.addEventListener("click", () => {
    clicks += 1;
    jump(shown.sequence);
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
