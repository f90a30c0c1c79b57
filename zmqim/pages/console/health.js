// Whether the cluster works: the verdict with all problems, rates and latencies, and each process.

import { call, isAway } from "../calls.js";
import { element, icon } from "../elements.js";
import { Chart } from "./chart.js";
import { overview } from "./overview.js";
import { say } from "./texts.js";
import { duration, failure, number, regularly, section, table } from "./tools.js";

const STATUS_MS = 5_000;
const LOAD_MS = 2_000;
const GIGABYTE = 1e9;
const GOOD = ["alive"];
const LOOKS = { alive: "good", starting: "warn", suspect: "warn", down: "bad", failed: "bad", left: "bad" };

const rounded = (value) => number(Number(value.toFixed(value < 100 ? 1 : 0)));

export function showHealth(place, _words, signal) {
  const verdict = element("section", { class: "card verdict", role: "status" }, say("loading"));
  const problems = element("ul", { class: "problems" });
  const [daily, showDaily] = overview(signal);
  const charts = {
    sends: new Chart(say("sends"), 1, rounded, say("perSecond")),
    pushes: new Chart(say("pushes"), 2, rounded, say("perSecond")),
    latency_p99_ms: new Chart(say("latency"), 3, rounded, "ms"),
    sync_p99_ms: new Chart(say("sync"), 4, rounded, "ms"),
  };
  const processes = element("div");
  const partitions = element("ul", { class: "partitions" });
  place.append(
    verdict,
    problems,
    daily,
    element("div", { class: "charts" }, Object.values(charts).map((chart) => chart.element)),
    section(say("processes"), processes),
    section(say("partitions"), partitions),
  );
  regularly(STATUS_MS, signal, async () => {
    const status = await call("/cluster/status").catch((refusal) => ({ refusal }));
    showVerdict(verdict, problems, status);
    showDaily(status);
    partitions.replaceChildren(...(status.partitions ?? []).map(partition));
  });
  regularly(STATUS_MS, signal, async () => {
    const history = await call("/cluster/metrics/history").catch(() => []); // The verdict says why.
    if (!history.length) return;
    for (const [field, chart] of Object.entries(charts)) chart.show(history, field);
  });
  regularly(LOAD_MS, signal, async () => {
    const load = await call("/cluster/metrics").catch((refusal) => processes.replaceChildren(failure(refusal)));
    if (!load) return;
    processes.replaceChildren(tableOf(load.processes));
  });
}

function showVerdict(verdict, problems, status) {
  const found = status.refusal ? [status.refusal.message] : status.problems;
  const notes = status.notes ?? [];
  const warnings = status.warnings?.length ?? 0;
  const running = (status.processes ?? []).filter((one) => GOOD.includes(one.state)).length;
  let title = found.length ? say("problems", { count: found.length }) : warnings ? say("warnings", { count: warnings }) : say("works");
  // A key without the scope, or a wrong proxy, says nothing about the cluster.
  if (status.refusal && !isAway(status.refusal)) title = say("cannotAsk");
  verdict.classList.toggle("bad", found.length > 0);
  verdict.classList.toggle("warn", !found.length && warnings > 0);
  verdict.replaceChildren(
    icon(found.length || warnings ? "warning" : "tick"),
    element(
      "div",
      {},
      element("h2", {}, title),
      element("p", { class: "muted" }, status.refusal ? "" : say("running", { running, total: status.processes.length, cluster: status.cluster })),
    ),
  );
  // An alert's name leads to its runbook in the manual.
  const alerts = new Map((status.alerts ?? []).map((one) => [one.text, one.name]));
  const line = (kind, text) => element("li", { class: kind }, alerts.has(text) && [element("code", {}, alerts.get(text)), " "], text);
  problems.replaceChildren(...found.map((text) => line("problem", text)), ...notes.map((text) => line("note", text)));
}

/** Return one partition as a small box. Its colour says whether it serves and has all copies. */
function partition(one) {
  const isStopped = one.stopped?.length && !one.serving;
  const kind = one.leader === null || isStopped ? "bad" : one.fully_replicated ? "" : "warn";
  const replicas = one.voters
    .map(({ name, catching_up, match_lag }) => (catching_up ? say("catchingUp", { name, entries: number(match_lag) }) : name))
    .join(", ");
  const title = `${say("leader")}: ${one.leader ?? say("none")}\n${say("copies")}: ${replicas || "?"}`;
  return element("li", { class: kind, title }, String(one.id));
}

function tableOf(processes) {
  return table(
    ["process", "state", "uptime", "memory", "clients", "leads", "room"],
    processes.map((one) => [
      element("strong", {}, one.name),
      element("span", { class: `badge ${LOOKS[one.state] ?? "bad"}` }, element("span", { class: "dot" }), one.state in LOOKS ? say(one.state) : one.state),
      duration(one.uptime_ms),
      `${number(Math.round(one.memory_bytes / 2 ** 20))} MB`,
      one.role === "gateway" ? number(one.sessions) : "",
      one.role === "storage" ? `${one.partitions_led} / ${one.partitions}` : "",
      one.role === "storage" ? `${number(Math.round(one.disk_free_bytes / GIGABYTE))} GB` : "",
    ]),
  );
}
