// The time at which a person was last online, and the switch that hides the own time.

import { element } from "../../elements.js";
import { language } from "../../words.js";
import { say } from "../texts.js";
import { chat, keepsLastSeen } from "../user_calls.js";

const clock = new Intl.DateTimeFormat(language, { timeStyle: "short" });
const dayAndClock = new Intl.DateTimeFormat(language, { dateStyle: "medium", timeStyle: "short" });

/** Return the line for a time in milliseconds, or "" for 0. */
export function lastSeenText(time) {
  if (!time) return "";
  const isToday = new Date(time).toDateString() === new Date().toDateString();
  return isToday ? say("seenToday", { time: clock.format(time) }) : say("seen", { time: dayAndClock.format(time) });
}

/** Return a row for a dialog, or null if the server keeps no last seen. A change applies at once. */
export function lastSeenRow() {
  if (!keepsLastSeen()) return null;
  const problem = element("p", { class: "hint bad", role: "alert" });
  const box = element("input", { id: "hide-last-seen", type: "checkbox", onchange: () => show(box.checked) });

  /** Store a choice, if there is one, and show the choice that the server has. */
  async function show(choice) {
    box.disabled = true;
    try {
      if (choice !== undefined) await chat.hideLastSeen(choice);
      box.checked = choice ?? (await chat.call("/user/last_seen")).hidden;
      problem.textContent = "";
    } catch (error) {
      box.checked = choice === false;
      problem.textContent = error.message;
    }
    box.disabled = false;
  }

  show();
  const label = element("label", { class: "line" }, element("span", { class: "grows" }, say("hideLastSeen")), box);
  return element("div", {}, label, problem);
}
