// Who is connected, at all gateways.

import { element } from "../elements.js";
import { say } from "./texts.js";
import { attempt, cutOf, device, duration, field, link, number, regularly, table } from "./tools.js";

const LOOK_MS = 5_000;

export function showConnections(place, _words, signal) {
  const search = field("part", { type: "search", oninput: () => look() });
  const count = element("p", { class: "muted", role: "status" });
  const rows = element("div");
  place.append(element("div", { class: "search" }, search), count, rows);

  async function look() {
    const part = search.querySelector("input").value.trim();
    const found = await attempt("/cluster/connections", { uid: part, limit: 200 });
    if (!found || signal.aborted || part !== search.querySelector("input").value.trim()) return;
    count.textContent = [
      say("connected", { count: number(found.total) }),
      ...found.silent.map((name) => say("silent", { name })),
    ].join(" ");
    // A new table would lose a click that has just begun.
    if (!rows.matches(":active")) rows.replaceChildren(...cutOf(found.connections, found.total), tableOf(found.connections));
  }
  regularly(LOOK_MS, signal, look);
}

/** Return a table of connections. */
export const tableOf = (connections) =>
  table(
    ["user", "device", "gateway", "address", "since", "idle", "sent", "received"],
    connections.map((one) => [
      link("user", one.uid),
      device(one.device_flag),
      one.gateway,
      one.address,
      duration(one.age_ms),
      duration(one.idle_ms),
      number(one.sent),
      number(one.received),
    ]),
  );
