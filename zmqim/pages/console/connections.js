// Who is connected, at all gateways.

import { element } from "../elements.js";
import { showsUser, tenant, tenantPrefix } from "./tenant.js";
import { say } from "./texts.js";
import { attempt, cutOf, device, duration, field, number, regularly, table, userLink } from "./tools.js";

const LOOK_MS = 5_000;

export function showConnections(place, _words, signal) {
  const search = field("part", { type: "search", oninput: () => look() });
  const count = element("p", { class: "muted", role: "status" });
  const rows = element("div");
  const slowed = element("section", { class: "slowed" });
  place.append(element("div", { class: "search" }, search), slowed, count, rows);

  async function look() {
    const part = search.querySelector("input").value.trim();
    const found = await attempt("/cluster/connections", { uid: part || tenantPrefix(), limit: 200 });
    if (!found || signal.aborted || part !== search.querySelector("input").value.trim()) return;
    const [connections, throttled] = [found.connections, found.slowed ?? []].map((all) => all.filter((one) => showsUser(one.uid)));
    // The API's total also has other tenants' uids that contain the text.
    const total = tenant() ? number(connections.length) + (found.connections.length < found.total ? "+" : "") : number(found.total);
    count.textContent = [
      say("connected", { count: total }),
      ...found.silent.map((name) => say("silent", { name })),
    ].join(" ");
    // A new table would lose a click that has just begun.
    if (!slowed.matches(":active")) slowed.replaceChildren(...slowedOf(throttled));
    if (!rows.matches(":active")) rows.replaceChildren(...(tenant() ? [] : cutOf(connections, found.total)), tableOf(connections));
  }
  regularly(LOOK_MS, signal, look);
}

/** Return a heading and a table of the users over their budget, or nothing if there are none. */
function slowedOf(users) {
  if (!users.length) return [];
  const rows = users.map((one) => [
    userLink(one.uid),
    say(`slowed_${one.cause}`),
    one.gateway,
    number(one.times),
    duration(one.age_ms),
  ]);
  return [element("h2", {}, say("slowed")), table(["user", "slowedWhy", "gateway", "slowedTimes", "slowedAgo"], rows)];
}

/** Return a table of connections. */
export const tableOf = (connections) =>
  table(
    ["user", "device", "gateway", "address", "since", "idle", "sent", "received"],
    connections.map((one) => [
      userLink(one.uid),
      device(one.device_flag),
      one.gateway,
      one.address,
      duration(one.age_ms),
      duration(one.idle_ms),
      number(one.sent),
      number(one.received),
    ]),
  );
