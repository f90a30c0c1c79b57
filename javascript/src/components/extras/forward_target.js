// Says in the dialog "Forward" that the user cannot write in the chosen group. The list of
// conversations has no rules, and a read for each of its groups would reach the rate limit.

import { element } from "../../elements.js";
import { barrierOf, knownRules } from "../permissions.js";
import { noticeText } from "./notice_bar.js";
import { canReadRules } from "./rules.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */

/**
 * @param {Context} ui
 * @param {HTMLSelectElement} choice It has an option for each of the `conversations`.
 * @param {Conversation[]} conversations
 */
export function checkTarget(ui, choice, conversations) {
  const problem = element("p", { id: "target-problem", class: "hint bad", role: "alert" });
  /** @type {Set<Conversation>} */
  const asked = new Set();

  function draw() {
    const target = conversations[choice.selectedIndex];
    problem.textContent = noticeText(ui, target, barrierOf(ui, target));
    problem.hidden = !problem.textContent;
    choice.form?.querySelector(".primary")?.toggleAttribute("disabled", !problem.hidden);
    if (asked.has(target) || !canReadRules(ui, target)) return;
    asked.add(target);
    target.rules().then(
      (rules) => (knownRules.set(target, rules), draw()),
      () => {},
    );
  }

  choice.after(problem);
  choice.addEventListener("change", draw);
  draw();
}
