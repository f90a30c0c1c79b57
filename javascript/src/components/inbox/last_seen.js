// The time at which a person was last online, and the switch that hides the own time.

import { element } from "../../elements.js";
import { timeText } from "../dialogs/panel.js";
import { CLOCK } from "../texts/formats.js";

/** @import { Context } from "../context.js" */

/**
 * Return the line for a time in milliseconds, or "" for 0.
 * @param {Context} ui
 * @param {number} time
 */
export function lastSeenText(ui, time) {
  if (!time) return "";
  const isToday = new Date(time).toDateString() === new Date().toDateString();
  return isToday
    ? ui.say("seenToday", { time: ui.formatTime(CLOCK, time) })
    : ui.say("seen", { time: timeText(ui, time) });
}

/**
 * Return a row for a dialog, or null if the server keeps no last seen. A change applies at once.
 * @param {Context} ui
 */
export function lastSeenRow(ui) {
  if (!ui.allows("last_seen")) return null;
  const problem = element("p", { class: "hint bad", role: "alert" });
  /** @type {HTMLInputElement} */
  const box = element("input", {
    id: "hide-last-seen",
    type: "checkbox",
    onchange: () => show(box.checked),
  });

  /**
   * Store a choice, if there is one, and show the choice that the server has.
   * @param {boolean} [choice]
   */
  async function show(choice) {
    box.disabled = true;
    try {
      if (choice !== undefined) await ui.chat.hideLastSeen(choice);
      box.checked = choice ?? (await ui.chat.call("/user/last_seen")).hidden;
      problem.textContent = "";
    } catch (error) {
      box.checked = choice === false;
      problem.textContent = ui.errorText(error);
      if (choice !== undefined && !box.isConnected) ui.tell(error);
    }
    box.disabled = false;
  }

  show();
  const label = element(
    "label",
    { class: "line" },
    element("span", { class: "grows" }, ui.say("hideLastSeen")),
    box,
  );
  return element("div", {}, label, problem);
}
