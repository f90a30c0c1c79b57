// The facts on the first page that an operator checks each day: backups, alerts and reports.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { readRows } from "./lists.js";
import { say } from "./texts.js";
import { facts, number, regularly, time } from "./tools.js";

/** The list of reports has their evidence too, so the page reads it seldom. */
const REPORTS_MS = 60_000;
/** Maximum number of reports that the page counts. When reached: it shows "500+". */
const COUNTED_MAX = 500;

/** Return the card, and a function that shows a response of /cluster/status in it. */
export function overview(signal) {
  const [made, complete, alerts] = [0, 1, 2].map(() => element("span", {}, "–"));
  const reports = element("a", { href: "#/reports" }, "–");
  const rows = [["lastBackup", made], ["offSiteUntil", complete], ["openAlerts", alerts], ["openReports", reports]];
  regularly(REPORTS_MS, signal, async () => {
    reports.textContent = await countReports().catch(() => say("unknown"));
  });
  function show({ refusal, backup, alerts: open = [] }) {
    const moment = (ms) => (refusal || ms === undefined ? say("unknown") : ms ? time(ms) : say("none"));
    made.textContent = moment(backup?.made_ms);
    complete.textContent = moment(backup?.complete_ms);
    alerts.textContent = refusal ? say("unknown") : number(open.length);
  }
  return [element("section", { class: "card overview" }, facts(rows)), show];
}

async function countReports() {
  async function read(cursor, limit) {
    const page = await call("/report/list", { status: "open", cursor, limit: Math.min(limit, 100) });
    return [page.reports, page.next_cursor];
  }
  const [reports, cursor] = await readRows(read, "", COUNTED_MAX);
  return number(reports.length) + (cursor ? "+" : "");
}
