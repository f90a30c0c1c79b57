// Reports: a person makes one and learns its outcome, and a group's admin answers it.

import { PERSON } from "../../client/index.js";
import { element, toast } from "../../elements.js";
import { describe } from "../conversation_list.js";
import { ask, field } from "../dialogs.js";
import { personName } from "../faces.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";
import { showMeasures } from "./measures.js";
import { button, buttons, choice, showPanel, timeText } from "./panel.js";

const REASONS = ["spam", "harassment", "inappropriate", "illegal", "other"];

/** Report a message. Without one, report the other person or the group. */
export async function askReport(conversation, message) {
  const kind = message ? "message" : conversation.type === PERSON ? "user" : "group";
  const reason = choice("reason", REASONS, "spam", (one) => say(`reason_${one}`));
  const comment = element("input", { id: "comment", maxlength: 1000, autocomplete: "off" });
  const isSure = await ask({
    title: say(`report_${kind}`, { name: personName(conversation.id) }),
    button: say("report"),
    fields: [field("reason", "reason", reason), field("comment", "comment", comment)],
    read: () => true,
  });
  if (!isSure) return;
  await conversation.report(reason.value, { message, comment: comment.value });
  toast(say("reported"));
}

export function showOwnReports() {
  const outcomeOf = ({ outcome, note, groupOutcome }) => [
    element("p", {}, element("span", { class: `badge ${outcome ? "good" : ""}` }, say(`outcome_${outcome}`))),
    groupOutcome ? element("p", { class: "muted small" }, say("answerOfGroup")) : null,
    note ? element("p", {}, note) : null,
  ];
  showPanel(say("myReports"), async () => listOf(await chat.reports(), outcomeOf));
}

export function showGroupReports(group) {
  showPanel(say("reports"), async (act) => {
    const resolution = (id, outcome) => button(outcome, act(() => group.admin.resolve(id, outcome)));
    const buttonsOf = ({ id, uid }) => {
      const measures = { class: "button small", "data-action": "measures", onclick: () => showMeasures(group, uid) };
      const name = personName(uid);
      return buttons(element("button", measures, say("measuresOf", { name })), resolution(id, "dismissed"), resolution(id, "action_taken"));
    };
    return listOf(await group.admin.reports(), buttonsOf);
  });
}

function listOf(reports, restOf) {
  if (!reports.length) return [element("p", { class: "muted" }, say("noReports"))];
  return reports.map((report) => {
    const { uid, reason, time, message, comment } = report;
    return element(
      "div",
      { class: "entry" },
      element("strong", { class: "truncate" }, `${uid ? personName(uid) : say("aGroup")} · ${say(`reason_${reason}`)}`),
      element("p", { class: "muted small" }, timeText(time)),
      message && element("blockquote", {}, describe(message, chat.uid)),
      comment ? element("q", {}, comment) : null,
      restOf(report),
    );
  });
}
