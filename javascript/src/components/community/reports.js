// Reports: a person makes one and learns its outcome, and a group's admin answers it.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { ask, field } from "../dialogs/dialogs.js";
import { button, buttons, choice, showPanel, timeText } from "../dialogs/panel.js";
import { describe } from "../messages/summaries.js";
import { showMeasures } from "./measures.js";

/** @import { Report, Reason, Outcome } from "../../client/community/shapes.js" */
/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Child } from "../../elements.js" */
/** @import { Context } from "../context.js" */

/** @type {Reason[]} */
const REASONS = ["spam", "harassment", "inappropriate", "illegal", "other"];

/**
 * Report a message, or the member `uid`. Without both, report the other person or the group.
 * @param {Context} ui
 * @param {Pick<Conversation, "type" | "id" | "report">} conversation
 * @param {Message} [message]
 * @param {string} [uid]
 */
export async function askReport(ui, conversation, message, uid) {
  const kind = message ? "message" : uid || conversation.type === PERSON ? "user" : "group";
  /** @param {string} one */
  const textOf = (one) => ui.say(`reason_${one}`);
  const reason = choice("reason", REASONS, "spam", textOf);
  const comment = element("input", { id: "comment", maxlength: 1000, autocomplete: "off" });
  const isSure = await ask(ui, {
    title: ui.say(`report_${kind}`, {
      name: kind === "user" ? ui.personName(uid ?? conversation.id) : "",
    }),
    button: ui.say("report"),
    fields: [field(ui, "reason", "reason", reason), field(ui, "comment", "comment", comment)],
    read: () => true,
  });
  if (!isSure) return;
  await conversation.report(REASONS[reason.selectedIndex], {
    message,
    uid,
    comment: comment.value,
  });
  ui.toast(ui.say("reported"));
}

/** @param {Context} ui */
export function showOwnReports(ui) {
  /** @param {Report} report */
  const outcomeOf = ({ outcome, note, groupOutcome }) => [
    element(
      "p",
      {},
      element("span", { class: `badge ${outcome ? "good" : ""}` }, ui.say(`outcome_${outcome}`)),
    ),
    groupOutcome ? element("p", { class: "muted small" }, ui.say("answerOfGroup")) : null,
    note ? element("p", {}, note) : null,
  ];
  showPanel(ui, ui.say("myReports"), async () => listOf(ui, await ui.chat.reports(), outcomeOf));
}

/**
 * @param {Context} ui
 * @param {Conversation} group
 */
export function showGroupReports(ui, group) {
  showPanel(ui, ui.say("reports"), async (act) => {
    /** @type {(id: string, outcome: Outcome) => HTMLButtonElement} */
    const resolution = (id, outcome) =>
      button(
        ui,
        outcome,
        act(() => group.admin.resolve(id, outcome)),
      );
    /** @param {Report} report */
    const buttonsOf = ({ id, uid }) => {
      const measures = {
        class: "button small",
        "data-action": "measures",
        onclick: () => showMeasures(ui, group, uid),
      };
      const name = ui.personName(uid);
      return buttons(
        element("button", measures, ui.say("measuresOf", { name })),
        resolution(id, "dismissed"),
        resolution(id, "action_taken"),
      );
    };
    return listOf(ui, await group.admin.reports(), buttonsOf);
  });
}

/**
 * @param {Context} ui
 * @param {Report[]} reports
 * @param {(report: Report) => Child | Child[]} restOf
 */
function listOf(ui, reports, restOf) {
  if (!reports.length) return [element("p", { class: "muted" }, ui.say("noReports"))];
  return reports.map((report) => {
    const { uid, reason, time, message, comment } = report;
    return element(
      "div",
      { class: "entry" },
      element(
        "strong",
        { class: "truncate" },
        `${uid ? ui.personName(uid) : ui.say("aGroup")} · ${ui.say(`reason_${reason}`)}`,
      ),
      element("p", { class: "muted small" }, timeText(ui, time)),
      message && element("blockquote", {}, describe(ui, message, ui.chat.uid)),
      comment ? element("q", {}, comment) : null,
      restOf(report),
    );
  });
}
