// Who has sent, stored and been refused most, at all gateways.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { showsUser, tenant } from "./tenant.js";
import { say } from "./texts.js";
import { bytes, duration, fill, go, number, section, silentOf, table, userLink } from "./tools.js";

const SPANS = [15, 60, 1_440];
const ROWS = 10;
/** The number of users that the gateways keep for each count. */
const KEPT_ROWS = 100;

export function showUsage(place, [asked]) {
  const minutes = SPANS.find((one) => one === Number(asked)) ?? 60;
  const choice = (one) =>
    element("button", { class: `button small ${one === minutes ? "primary" : ""}`, "aria-pressed": String(one === minutes), onclick: () => go("usage", one) }, duration(60_000 * one));
  const found = element("div", { class: "stack" });
  place.append(element("div", { class: "row" }, SPANS.map(choice)), element("p", { class: "hint" }, say("aboutUsage"), " ", tenant() && say("tenantUsage", { count: KEPT_ROWS })), found);
  fill(found, async () => {
    const answer = await call("/cluster/usage", { minutes, limit: tenant() ? KEPT_ROWS : ROWS });
    return [...silentOf(answer), ...["sent", "stored_bytes", "refused"].map((count) => mostOf(answer.users.filter((one) => showsUser(one.uid)), count))];
  });
}

function mostOf(users, count) {
  const most = users.filter((one) => one[count]).sort((a, b) => b[count] - a[count]).slice(0, ROWS);
  const rows = most.map((one) => [userLink(one.uid), number(one.sent), bytes(one.stored_bytes), number(one.refused)]);
  const part = section(say(`most_${count}`), table(["user", "sent", "storedBytes", "refusals"], rows));
  part.classList.add("most");
  return part;
}
