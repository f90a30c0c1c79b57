// The reports of users: each with the reported version, the messages around it, and the measures.

import { API, call } from "../calls.js";
import { element } from "../elements.js";
import { filesOf, keptFile, namedFile, otherFields } from "./evidence.js";
import { recordsOf, showPages } from "./lists.js";
import { banButton, deleteButton, disbandButton, muteButton, purgeButton, removeButton, resolveButton } from "./measures.js";
import { userLabel } from "./names.js";
import { showsRow } from "./tenant.js";
import { say } from "./texts.js";
import { wholeText } from "./texts_of_messages.js";
import { badge, channelLink, channelOf, facts, fill, go, time, userLink } from "./tools.js";

const PAGE_REPORTS = 10;
const GROUP = 2;
const STATUSES = ["open", "resolved"];

export function showReports(place, [asked]) {
  const status = STATUSES.includes(asked) ? asked : "open";
  const choice = (one) =>
    element("button", { class: `button small ${one === status ? "primary" : ""}`, "aria-pressed": String(one === status), onclick: () => go("reports", one) }, say(`status_${one}`));
  const found = element("div", { class: "stack" });
  place.append(element("div", { class: "row" }, STATUSES.map(choice)), found);
  const cardsOf = (reports) =>
    reports.length ? element("div", { class: "stack" }, reports.map((one) => cardOf(one, again))) : element("p", { class: "empty" }, say("nothing"));
  const again = () => showPages(found, reportsOf(status), cardsOf, PAGE_REPORTS);
  again();
}

/** Return a `read` for the reports with this status. */
export const reportsOf = (status) => recordsOf("/report/list", "reports", { status }, (one) => showsRow(one, one.target_uid, one.reporter));

function cardOf(report, then) {
  const isOpen = report.status === "open";
  const canDecide = isOpen || Boolean(report.resolved_by);
  const channel = channelOf(report);
  const context = element("div", { class: "stack" });
  const hasContext = report.kind === "message" || Boolean(report.profile?.avatar);
  const readContext = () => hasContext && fill(context, () => contextOf(report, channel, readContext));
  readContext();
  return element(
    "article",
    { class: "card stack report" },
    element("div", { class: "row" }, element("h2", {}, say(`reported_${report.kind}`)), badge("warn", say(`reason_${report.reason}`))),
    facts(factsOf(report)),
    report.comment ? [element("h3", {}, say("comment")), element("p", {}, report.comment)] : null,
    report.message && [element("h3", {}, say("keptVersion")), element("blockquote", {}, wholeText(report.message)), otherFields(report.message)],
    hasContext && context,
    isOpen && element("div", { class: "row" }, measuresOf(report, channel, readContext)),
    canDecide && element("div", { class: "row end" }, resolveButton(report, "dismissed", then), resolveButton(report, "action_taken", then)),
  );
}

function factsOf(report) {
  const isResolved = report.status === "resolved";
  const resolver = () => (report.resolved_by ? userLink(report.resolved_by) : null);
  return [
    report.target_uid && ["user", userLink(report.target_uid)],
    report.channel_id && ["channel", channelLink(channelOf(report))],
    report.profile?.name && ["reportedName", element("q", { dir: "auto" }, report.profile.name)],
    ["reporter", report.reporter ? userLink(report.reporter) : "–"],
    ["time", time(report.created_at_ms)],
    report.evidence_until_ms && ["evidenceUntil", time(report.evidence_until_ms)],
    report.group_outcome && ["groupOutcome", element("span", {}, say(`outcome_${report.group_outcome}`), " (", resolver() ?? "–", ")")],
    isResolved && ["outcome", say(`outcome_${report.outcome}`)],
    isResolved && ["resolvedBy", resolver() ?? (report.resolved_with_key || "–")],
    report.note && ["note", report.note],
  ].filter(Boolean);
}

function measuresOf(report, channel, then) {
  const uid = report.target_uid;
  const isInGroup = channel.type === GROUP;
  return [
    uid && isInGroup && muteButton(uid, channel, then),
    uid && isInGroup && removeButton(uid, channel, then),
    uid && banButton({ uid, ban: 0 }, then),
    uid && purgeButton(uid, then),
    isInGroup && disbandButton(channel, then),
  ].filter(Boolean);
}

/** Return the kept files, and the reported message as it is now among its neighbours. */
async function contextOf(report, channel, then) {
  const { messages, files, neighbour_files: others = [], avatar } = await call("/report/context", { report_id: report.report_id });
  if (report.kind !== "message") {
    return [element("h3", {}, say("reportedAvatar")), avatar ? keptFile(avatar) : namedFile("picture", report.profile.avatar)];
  }
  function lineOf(one) {
    const isReported = one.message_seq === report.message_seq;
    const rest = isReported ? [] : [...filesOf(one, others.filter((file) => file.message_seq === one.message_seq)), otherFields(one)];
    return element(
      "li",
      { "aria-current": isReported && "true" },
      element("div", { class: "text" }, element("strong", {}, one.from_uid ? userLabel(one.from_uid) : say("system")), " ", wholeText(one), rest),
      isReported && deleteButton(one, channel, then),
    );
  }
  const neighbours = [element("h3", {}, say("neighbours")), element("ol", { class: "neighbours" }, messages.map(lineOf))];
  return [...filesOf(report.message, files), ...(messages.length ? neighbours : [])];
}
