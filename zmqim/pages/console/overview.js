// The facts on the first page that an operator checks each day: backups, alerts and reports.

import { element } from "../elements.js";
import { readRows } from "./lists.js";
import { reportsOf } from "./reports.js";
import { tenant } from "./tenant.js";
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
  const rows = [["lastBackup", made], ["offSiteUntil", complete], ["openAlerts", alerts], [tenant() ? "tenantReports" : "openReports", reports]];
  regularly(REPORTS_MS, signal, async () => {
    reports.textContent = await countReports().catch(() => say("unknown"));
  });
  function show({ refusal, last_backup, off_site, alerts: open = [] }) {
    const moment = (utc) => (utc ? time(Date.parse(utc)) : say(utc === null ? "none" : "unknown"));
    made.textContent = moment(last_backup);
    complete.textContent = off_site === null ? say("noOffSite") : moment(off_site?.complete_until);
    alerts.textContent = refusal ? say("unknown") : number(open.length);
  }
  return [element("section", { class: "card overview" }, facts(rows)), show];
}

async function countReports() {
  const [reports, cursor] = await readRows(reportsOf("open"), "", COUNTED_MAX);
  return number(reports.length) + (cursor ? "+" : "");
}
