"""Compare zmqim with WuKongIM and with a bare skeleton, in turns in one run.

Usage:
  tools.bench.compare [options]

Options:
  --wukongim PATH    Program of WuKongIM v2.2.5. It runs as one node, and as a cluster of three.
  --skeleton FOLDER  A bare skeleton of the message path with three storages, which shows what is
                     possible on this machine.
  --before FOLDER    Another build of zmqim, for example from before a change.
  --plain            Measure zmqim's plain source too.
  --encrypted-bus    Measure three-storages also with an encrypted bus.
  --half             Measure three-storages and the skeleton also at half of their highest rates.
  --groups           Measure three-storages also with 1,000 groups of 10 members, 4,096 people
                     online, and 1,000 messages per second.
  --single           Spread the full load over 400 connections with 1 message in flight each. Each
                     message then travels without others of its channel, as in most chats.
  --lasting S        Keep each server under full load for S further seconds, for example 420. Then
                     measure it again, six times as long.
  --only WORD        Measure only the servers whose name contains WORD, for example `three`.
  --rounds N         Number of times that every server is measured [default: 5].
  --seconds S        Measured time of each load [default: 10].
  --warmup S         Time before each measurement, which does not count [default: 3].
  --json             Print one line of JSON instead of tables.
  -h --help          Show this.

All servers get the same load from the same client: 100 connections with 4 messages in flight each,
100 bytes, encrypted. The results are medians of all rounds. The processor time is the time of all
server processes for one acknowledged message. In the last table, higher figures are better for
zmqim. Each ratio there compares two medians. If both servers finished at least two rounds,
brackets show the lowest and the highest ratio of a single round. If this range includes 1, the
rounds disagree about the winner. Search is off, because WuKongIM has none.

`make compare COMPARE="--wukongim PATH"` compiles zmqim first. The exit code is 1 if a server could
not be measured in a round, 2 if an option is wrong, and 130 after Ctrl-C, which prints the results
so far.
"""

from __future__ import annotations

import json
import os
import secrets
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from msgspec.structs import replace

import zmqim
from tools.bench.parts.command_line import (
    ROOT,
    arguments_of,
    full_load_of,
    lasting_load,
    say,
    text_of,
    treat_signals_as_ctrl_c,
)
from tools.bench.parts.reports import cost_of, summary_of
from tools.bench.parts.server_kinds import Run, start_skeleton, start_wukongim, start_zmqim
from tools.bench.parts.servers import ENCRYPTED_BUS
from zmqim.bench.plan import Plan, Shape
from zmqim.errors import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_OK, EXIT_USAGE, ZmqimError
from zmqim.version import version_text

LASTING = ", lasting"
"""End of the name of a measurement after `--lasting`."""
Rounds = dict[int, dict[str, Any]]
"""The reports of one server, by the number of their round. A failed round has no report."""


class Server(NamedTuple):
    """A server to measure. `start` starts it in a new folder."""

    name: str
    replicas: int
    start: Callable[[ExitStack, Path], Run]
    further_loads: tuple[str, ...] = ()
    """The options that also measure this server: `--half`, `--groups`, or both."""


def main() -> int:
    """Run the command and return its exit code."""
    files = {"--wukongim": "", "--skeleton": "gateway.py", "--before": "zmqim/cli.py"}
    arguments = arguments_of(__doc__, files)
    # The servers and the load generator must find the same zmqim as this process.
    os.environ["PYTHONPATH"] = f"{Path(zmqim.__file__).parents[1]}:{ROOT}"
    treat_signals_as_ctrl_c()
    full = full_load_of(arguments)
    if arguments["--single"]:
        full = replace(full, connections=full.connections * full.in_flight, in_flight=1)
    servers = servers_of(arguments)
    if not servers:
        say(f"--only: no server's name contains {arguments['--only']!r}.")
        return EXIT_USAGE
    reports: dict[str, Rounds] = {}
    code = EXIT_OK
    try:
        for number in range(int(arguments["--rounds"])):
            for server in servers:
                say(f"round {number + 1} of {arguments['--rounds']}: {server.name}")
                try:
                    for name, report in measured(server, full, arguments):
                        reports.setdefault(name, {})[number] = report
                        say(f"  {name}: {summary_of(report)}")
                except (ZmqimError, OSError, ExceptionGroup) as error:
                    say(f"  {server.name} could not be measured: {text_of(error)}")
                    code = EXIT_FAILED
    except KeyboardInterrupt:
        say("stopped")
        code = EXIT_INTERRUPTED
    results = {name: result_of(list(found.values())) for name, found in reports.items()}
    ratios = ratios_of(reports, {server.name: server.replicas for server in servers})
    if arguments["--json"]:
        setting = {"zmqim": version_text(), "search": False}
        print(json.dumps({**setting, "results": results, "ratios": ratios}))
    else:
        show(results, ratios)
    return code


def servers_of(arguments: dict[str, Any]) -> list[Server]:
    """Return the servers to measure, zmqim first. Say which servers are left out."""
    here = os.environ["PYTHONPATH"]
    builds = {"": here}
    if arguments["--before"]:
        builds[", before"] = str(Path(arguments["--before"]).resolve())
    if arguments["--plain"]:
        builds[", plain"] = str(ROOT)
    servers = [
        Server(
            f"{topology}{suffix}",
            replicas,
            partial(start_zmqim, topology, path),
            ("--half", "--groups") if replicas == 3 and suffix != ", plain" else (),
        )
        for suffix, path in builds.items()
        for topology, replicas in (("quickstart", 1), ("three-storages", 3))
    ]
    if arguments["--encrypted-bus"]:
        start = partial(start_zmqim, "three-storages", here, keys=ENCRYPTED_BUS)
        servers.append(Server("three-storages, encrypted bus", 3, start))
    if arguments["--wukongim"]:
        program = Path(arguments["--wukongim"]).resolve()
        servers.append(Server("WuKongIM, one node", 1, partial(start_wukongim, program, 1)))
        servers.append(Server("WuKongIM, three nodes", 3, partial(start_wukongim, program, 3)))
    else:
        say("WuKongIM is left out. `--wukongim PATH` measures it too.")
    if arguments["--skeleton"]:
        source = Path(arguments["--skeleton"]).resolve()
        servers.append(Server("skeleton", 3, partial(start_skeleton, source), ("--half",)))
    else:
        say("The skeleton is left out. `--skeleton FOLDER` measures it too.")
    return [server for server in servers if (arguments["--only"] or "") in server.name]


def measured(
    server: Server, full: Plan, arguments: dict[str, Any]
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Start the server in a new folder, and yield the name and the report of each load."""
    with TemporaryDirectory(prefix="zmqim-compare-") as folder, ExitStack() as stack:
        run = server.start(stack, Path(folder))
        report = run(replace(full, run=secrets.token_hex(3)))
        yield server.name, report
        if arguments["--half"] and "--half" in server.further_loads:
            rate = round(report["acknowledged_per_s"] / 2)
            yield (
                f"{server.name}, half rate",
                run(replace(full, run=secrets.token_hex(3), rate=rate)),
            )
        if arguments["--groups"] and "--groups" in server.further_loads:
            groups = replace(
                full,
                shape=Shape.GROUP,
                run=secrets.token_hex(3),
                connections=4_096,
                rate=1_000.0,
                groups=1_000,
                group_size=10,
            )
            yield f"{server.name}, groups", run(groups)
        if arguments["--lasting"]:
            lasting = lasting_load(full, float(arguments["--lasting"]))
            yield server.name + LASTING, run(replace(lasting, run=secrets.token_hex(3)))


def result_of(reports: list[dict[str, Any]]) -> dict[str, Any]:
    """Return the medians of all rounds."""
    costs = [cost_of(report) for report in reports]
    return {
        **{
            name: round(median(report[name] for report in reports), 1)
            for name in ("acknowledged_per_s", "delivered_per_s", "p50_ms", "p99_ms")
        },
        "processor_us": round(median(sum(cost.values()) for cost in costs), 1),
        "processor_us_by_process": {
            kind: round(median(cost.get(kind, 0.0) for cost in costs), 1) for kind in costs[0]
        },
        "rounds": len(reports),
    }


def ratios_of(reports: dict[str, Rounds], replicas: dict[str, int]) -> list[dict[str, Any]]:
    """Compare zmqim with each other server that has as many replicas."""
    pairs = [
        (server + age, other + age)
        for age in ("", LASTING)
        for server in ("quickstart", "three-storages")
        for other in replicas
        if server != other and replicas.get(server) == replicas[other]
    ]
    return [
        {"server": server, "against": other, **compared(reports[server], reports[other])}
        for server, other in pairs
        if {server, other} <= reports.keys()
    ]


def compared(ours: Rounds, theirs: Rounds) -> dict[str, Any]:
    """Return the ratios of the medians, and the ratios of each round that both servers finished."""
    common = [number for number in ours if number in theirs]
    return {
        **advantage_of(list(ours.values()), list(theirs.values())),
        "by_round": [advantage_of([ours[number]], [theirs[number]]) for number in common],
    }


def advantage_of(ours: list[dict[str, Any]], theirs: list[dict[str, Any]]) -> dict[str, float]:
    """Divide the medians of two servers' reports. Higher ratios are better for `ours`."""
    our, their = result_of(ours), result_of(theirs)
    return {
        "acknowledged": round(our["acknowledged_per_s"] / their["acknowledged_per_s"], 2),
        "processor": round(their["processor_us"] / our["processor_us"], 2),
    }


def show(results: dict[str, dict[str, Any]], ratios: list[dict[str, Any]]) -> None:
    """Print the results and the ratios as tables."""
    print(f"\nzmqim {version_text()}, search off")
    print("medians; µs: processor time of the servers for a message\n")
    print(f"{'':40}{'acked/s':>9}{'delivered/s':>13}{'p50 ms':>9}{'p99 ms':>9}{'µs':>7}")
    for name, found in results.items():
        parts = ", ".join(
            f"{kind} {used:.0f}" for kind, used in found["processor_us_by_process"].items()
        )
        print(
            f"{name:40}{found['acknowledged_per_s']:9,.0f}{found['delivered_per_s']:13,.0f}"
            f"{found['p50_ms']:9.1f}{found['p99_ms']:9.1f}{found['processor_us']:7.0f}  {parts}"
        )
    for name, fresh in results.items():
        if name + LASTING in results:
            growth = results[name + LASTING]["processor_us"] / fresh["processor_us"]
            print(f"{name}: the lasting cost of a message is {growth:.2f}× the fresh cost")
    if ratios:
        title = "zmqim against other servers (higher is better)"
        print(f"\n{title:64}{'messages/s':23}processor time")
    for ratio in ratios:
        pair = f"{ratio['server'].removesuffix(LASTING)} against {ratio['against']}"
        print(f"{pair:64}{cell_of(ratio, 'acknowledged'):23}{cell_of(ratio, 'processor')}")


def cell_of(ratio: dict[str, Any], figure: str) -> str:
    """Return a ratio as text, with its range if there are several rounds."""
    text = f"{ratio[figure]:.2f}×"
    values = [one[figure] for one in ratio["by_round"]]
    return f"{text} ({min(values):.2f} to {max(values):.2f})" if len(values) > 1 else text


if __name__ == "__main__":
    sys.exit(main())
