// Who is connected, at all gateways.

import { element } from "../elements.js";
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
    const found = await attempt("/cluster/connections", { uid: part, limit: 200 });
    if (!found || signal.aborted || part !== search.querySelector("input").value.trim()) return;
    count.textContent = [
      say("connected", { count: number(found.total) }),
      ...found.silent.map((name) => say("silent", { name })),
    ].join(" ");
    // A new table would lose a click that has just begun.
    if (!slowed.matches(":active")) slowed.replaceChildren(...slowedOf(found.slowed ?? []));
    if (!rows.matches(":active")) rows.replaceChildren(...cutOf(found.connections, found.total), tableOf(found.connections));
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
