"""Measure a live room beside its peers, and the viewers that a core holds.

Usage:
  tools.bench.rooms [options]

Rows beside each other, which take turns in each round:
  json        a room of zmqim, with JSON over WebSocket
  centrifugo  a channel of Centrifugo, with JSON over WebSocket
  batching    the same in a Centrifugo that gathers its writes for as long as zmqim does
  wkproto     a room of zmqim, with WKProto over TCP
Rows of groups, with WKProto over TCP and an acknowledgement for each delivery:
  group       a group of zmqim
  wukongim    a group of WuKongIM
Rows for sizing, each at 10 and at 50 messages a second:
  direct      a room of zmqim, with JSON over WebSocket
  caddy       the same behind Caddy with TLS, with half of the viewers

Options:
  --rows LIST        Rows with commas. By default, all rows whose program is there.
  --centrifugo PATH  The program of the row `centrifugo`.
  --batching PATH    The program of the row `batching`: docs/internals/benchmarks.md describes it.
  --wukongim PATH    The program of the row `wukongim`.
  --viewers N        Viewers of a room [default: 10000].
  --members N        Members of a group [default: 4000].
  --rate N           Messages a second, except in the rows for sizing [default: 20].
  --payload BYTES    Payload of a message [default: 100].
  --seconds S        Measured time of a run [default: 10].
  --warmup S         Time before the measurement [default: 2].
  --rounds N         Runs of each of the first four rows. A table has the median [default: 3].
  --save FILE        Write all runs to this file, as JSON.

Each run starts its own server, with one node. A server holds its crowd if no message is skipped or
missing, and if 99 % arrive within 500 ms. Otherwise a group or a row for sizing is measured again
with half of the crowd, at most three times. The exit code is 1 if a row has a fault or no result.

The row `caddy` has fixed ports, so run it as root in a network namespace:
unshare --net sh -c 'ip link set lo up; make rooms'
"""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Awaitable, Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median

import msgspec
import uvloop

from tools.bench.parts.builds import THIS, THIS_BUILD, machine_text, versions_of
from tools.bench.parts.caddy import DOMAIN, running_behind_caddy
from tools.bench.parts.centrifugo import start_centrifugo
from tools.bench.parts.command_line import (
    FAILURES,
    Arguments,
    path_of,
    run_tool,
    say,
    text_of,
    whole,
)
from tools.bench.parts.output import markdown
from tools.bench.parts.servers import on_free_ports, running_zmqim
from tools.bench.parts.wukongim import start_v2
from zmqim.base.system.process_limits import raise_soft_limits
from zmqim.commands.bench import gateways_of, target_of, viewer_addresses
from zmqim.errors import EXIT_FAILED, EXIT_OK, UsageError
from zmqim.gateway.rooms.room import GATHER_MS, GATHER_MS_MAX, WRITES_PER_MS
from zmqim.ops.bench.clients import GROUP, Backend
from zmqim.ops.bench.room.crowd import Venue
from zmqim.ops.bench.room.dialects import JsonRpc, WkProto
from zmqim.ops.bench.room.link import Address
from zmqim.ops.bench.room.report import Report
from zmqim.ops.bench.room.run import Plan, measure_room, open_room
from zmqim.ops.bench.room.tally import PAYLOAD_BYTES_MIN
from zmqim.ops.bench.target import Target

TITLES = {
    "json": "zmqim",
    "centrifugo": "Centrifugo",
    "batching": "Centrifugo with batching",
    "wkproto": "zmqim, a room",
    "group": "zmqim, a group",
    "wukongim": "WuKongIM, a group",
    "direct": "without TLS",
    "caddy": "behind Caddy with TLS",
}
IN_TURNS = ("json", "centrifugo", "batching", "wkproto")
GROUPS = ("group", "wukongim")
SIZING = ("direct", "caddy")
PEERS = ("centrifugo", "batching", "wukongim")
SIZING_RATES = (10, 50)
P99_MS_MAX = 500
HALVINGS_MAX = 3
MEMBERS_A_CALL = 500

Runs = dict[str, list[Report]]


def main(arguments: Arguments) -> int:
    programs = {row: path_of(arguments, f"--{row}") for row in PEERS if arguments[f"--{row}"]}
    rows = rows_of(arguments["--rows"], programs)
    plan = Plan(
        whole(arguments, "--viewers", least=2),
        whole(arguments, "--rate"),
        whole(arguments, "--payload", least=PAYLOAD_BYTES_MIN),
        whole(arguments, "--seconds"),
        whole(arguments, "--warmup", least=0),
    )
    members, rounds = whole(arguments, "--members"), whole(arguments, "--rounds")
    if arguments["--save"]:
        Path(arguments["--save"]).touch()  # A wrong path must not cost the results.
    raise_soft_limits()
    version = versions_of({THIS: THIS_BUILD})[THIS]
    runs: Runs = {row: [] for row in rows}
    problems = []

    def add(row: str, load: Plan, halvings: int) -> None:
        report, problem = largest_held(partial(run_once, row, programs), row, load, halvings)
        runs[row] += [report] if report else []
        problems.extend([f"{row} with {load.rate} messages a second: {problem}"] * bool(problem))

    for row in [row for _ in range(rounds) for row in rows if row in IN_TURNS]:
        add(row, plan, 0)
    for row in rows:
        if row in GROUPS:
            add(row, plan._replace(viewers=members), HALVINGS_MAX)
        for rate in SIZING_RATES if row in SIZING else ():
            viewers = plan.viewers // 2 if row == "caddy" else plan.viewers
            add(row, plan._replace(viewers=viewers, rate=rate), HALVINGS_MAX)
    if arguments["--save"]:
        Path(arguments["--save"]).write_bytes(msgspec.json.encode(runs))
    head = (
        f"{version} on {machine_text()}. {plan.rate} messages a second with payloads of "
        f"{plan.payload_bytes} bytes, in runs of {plan.seconds} s."
    )
    print("\n\n".join(filter(None, [head, *tables_of(runs), *problems])))
    return EXIT_FAILED if problems else EXIT_OK


def rows_of(text: str | None, programs: dict[str, Path]) -> list[str]:
    """Return the rows to measure. Raise UsageError for an unknown row, or one without a program."""
    lacking = {row: f"--{row} PATH" for row in PEERS if row not in programs}
    if not shutil.which("caddy"):
        lacking["caddy"] = "the program caddy"
    if text is None:
        for row, what in lacking.items():
            say(f"The row `{row}` is left out, because it needs {what}.")
        return [row for row in TITLES if row not in lacking]
    rows = list(dict.fromkeys(text.split(",")))
    for row in rows:
        if row not in TITLES:
            raise UsageError(f"There is no row {row!r}. The rows are {', '.join(TITLES)}.")
        if row in lacking:
            raise UsageError(f"The row `{row}` needs {lacking[row]}.")
    return rows


def largest_held(
    run: Callable[[Plan], Report], row: str, plan: Plan, halvings: int
) -> tuple[Report | None, str]:
    """Halve the crowd until the server holds it. Return the last run, and what was wrong in it."""
    report, problem = None, ""
    for viewers in [plan.viewers >> step for step in range(halvings + 1) if plan.viewers >> step]:
        say(f"{row}: {viewers:,} viewers, {plan.rate} messages a second")
        try:
            report = run(plan._replace(viewers=viewers))
        except FAILURES as error:
            report, problem = None, text_of(error)
            say(f"    failed: {problem}")
            continue
        say("\n".join(f"    {line}" for line in report.lines()[2:]))
        problem = f"{report.missing:,} missing, faults {report.faults}" * report.has_failed
        if is_held(report):
            break
    return report, problem


def is_held(report: Report) -> bool:
    """Return True if each viewer got each message, and nearly all of them in time."""
    return not (report.has_failed or report.skipped) and report.p99_ms <= P99_MS_MAX


def run_once(row: str, programs: dict[str, Path], plan: Plan) -> Report:
    """Start the server of a row, and measure it."""
    prepare: Callable[[], Awaitable[Venue]]
    with ExitStack() as stack:
        if row == "wukongim":
            target = start_v2(programs[row], 1, stack)
            gateways, prepare = list(target.pids), partial(open_group, target, plan.viewers)
        elif row in PEERS:
            gather_ms = min(max(GATHER_MS, plan.viewers // WRITES_PER_MS), GATHER_MS_MAX)
            target, venue = start_centrifugo(programs[row], gather_ms, stack)
            gateways, prepare = list(target.pids), lambda: asyncio.sleep(0, venue)
        elif row == "caddy":
            cluster, caddy_pid, tls = stack.enter_context(running_behind_caddy())
            target, gateways = target_of(cluster), gateways_of(cluster)
            target.pids["caddy"] = caddy_pid
            address = Address("127.0.0.1", 443, "/im", tls, DOMAIN)
            prepare = partial(open_room, target, [address], JsonRpc)
        else:
            cluster = stack.enter_context(running_zmqim(on_free_ports("quickstart")))
            target, gateways = target_of(cluster), gateways_of(cluster)
            addresses = viewer_addresses(cluster, is_wkproto=row == "wkproto")
            prepare = partial(
                open_room, target, addresses, WkProto if row == "wkproto" else JsonRpc
            )
            if row == "group":
                prepare = partial(open_group, target, plan.viewers)
        return uvloop.run(measure_room(plan, target, gateways, prepare, lambda _: None))


async def open_group(target: Target, members_count: int) -> Venue:
    """Create a group with a writer and this many other members."""
    uids, backend = [f"member-{number}" for number in range(members_count + 1)], Backend(target)
    try:
        await backend.create_group("crowd", uids[:1], 0)
        for first in range(0, len(uids), MEMBERS_A_CALL):
            part = uids[first : first + MEMBERS_A_CALL]
            await asyncio.gather(*(backend.register(uid, uid, 0) for uid in part))
            fields = {"channel_id": "crowd", "channel_type": GROUP, "subscribers": part}
            await backend.post("/channel/subscriber_add", **fields)
    finally:
        backend.close()
    host, *members = [(uid, uid) for uid in uids]
    return Venue([Address(*one) for one in target.tcp], WkProto, ("crowd", GROUP), host, members)


def tables_of(runs: Runs) -> list[str]:
    """Return the tables for JSON, for WKProto and for sizing. A table without rows is empty."""
    head = [
        "viewers", "deliveries a second", "p50 in ms", "p99 in ms", "skipped", "missing", "cores",
        "µs for a delivery", "bytes of a delivery", "KB for a viewer",
    ]  # fmt: skip
    tables = [
        markdown([title, *head], [_beside(row, runs[row]) for row in rows if runs.get(row)])
        for title, rows in (
            ("JSON over WebSocket", ("json", "centrifugo", "batching")),
            ("WKProto over TCP", ("wkproto", *GROUPS)),
        )
    ]
    head = [
        "a live room", "messages a second", "viewers in the run", "p99 in ms", "cores of zmqim",
        "cores of Caddy", "viewers for a core", "KB for a viewer", "of it in Caddy",
    ]  # fmt: skip
    sizing = [_sizing(row, report) for row in SIZING for report in runs.get(row, ())]
    return [*tables, markdown(head, sizing)]


def _beside(row: str, reports: list[Report]) -> list[str]:
    def middle(field: str, form: str) -> str:
        return format(median(getattr(one, field) for one in reports), form)

    costs = sorted(one.us_per_delivery for one in reports)
    spread = f" ({costs[0]:.1f} to {costs[-1]:.1f})" if len(costs) > 1 else ""
    return [
        TITLES[row],
        *(middle(field, ",.0f") for field in ("viewers", "deliveries_per_s", "p50_ms", "p99_ms")),
        f"{sum(one.skipped for one in reports):,}",
        f"{sum(one.missing for one in reports):,}",
        middle("cores", ".2f"),
        middle("us_per_delivery", ".1f") + spread,
        middle("bytes_per_delivery", ",.0f"),
        middle("gateway_kb_per_viewer", ".1f"),
    ]


def _sizing(row: str, report: Report) -> list[str]:
    caddy = report.processes.get("caddy")
    cores, kb = (caddy.cores, caddy.kb_per_viewer) if caddy else (0, 0)
    is_known = is_held(report) and report.cores
    return [
        TITLES[row],
        str(report.rate),
        f"{report.viewers:,}",
        f"{report.p99_ms:,.0f}",
        f"{report.cores - cores:.2f}",
        f"{cores:.2f}" if caddy else "",
        f"{report.viewers / report.cores // 100 * 100:,.0f}" if is_known else "not held",
        f"{report.gateway_kb_per_viewer + kb:.0f}",
        f"{kb:.0f}" if caddy else "",
    ]


if __name__ == "__main__":
    run_tool(__doc__, main)
