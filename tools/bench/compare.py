"""Measure an ordinary day on this build, on an earlier build and on WuKongIM, in turns.

Usage:
  tools.bench.compare [options]

Options:
  --wukongim PATH  Program of WuKongIM v2.2.5. It runs as one node.
  --three-nodes    Run WuKongIM also as three nodes. On 2 cores they fail many calls.
  --before FOLDER  Another build of zmqim: the folder `.compiled` of its clone, or plain source.
  --only WORD      Measure only the servers whose name contains WORD: `one`, `three`, `zmqim`.
  --users N        Number of users [default: 2000].
  --kinds LIST     Kinds of work of `zmqim bench day`, and `peak`, with commas [default: all].
  --search         Turn zmqim's search on. WuKongIM has none.
  --lasting S      Keep the mix at full load for S seconds, for example 420. Then measure it again.
  --rounds N       Number of times that every server is measured [default: 3].
  --seconds S      Measured time of each kind and each rate [default: 8].
  --warmup S       Time before the measurement of the peak, which does not count [default: 2].
  --save FILE      Write the JSON to this file after each server, for `tools.bench.figures`.
  --json           Print one line of JSON instead of tables.
  -h --help        Show this.

Each server starts in a new folder, and gets the same load from the same client. `peak` is the load
of `zmqim bench person`, and comes last. The tables have the medians of all rounds. After a ratio,
brackets show the lowest and the highest ratio of a single round. If this range includes 1, the
rounds disagree about the winner.

`make compare COMPARE="--wukongim PATH --before FOLDER"` compiles zmqim first. The exit code is 1 if
a server could not be measured in a round, 2 if an option is wrong, and 130 after Ctrl-C, which
prints the results so far.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

import msgspec

import zmqim
from tools.bench.figures.comparison import (
    BEFORE,
    ONE,
    PEAK,
    THIS,
    THREE,
    TITLES,
    WUKONGIM,
    Comparison,
    machine_text,
    name_of,
)
from tools.bench.figures.tables import all_tables
from tools.bench.parts.command_line import (
    ROOT,
    arguments_of,
    full_load_of,
    say,
    text_of,
    treat_signals_as_ctrl_c,
)
from tools.bench.parts.reports import FAULTS, cost_of
from tools.bench.parts.server_kinds import loaded, start_wukongim, start_zmqim
from tools.bench.parts.servers import START_SECONDS_MAX, ZMQIM
from zmqim.bench.day.plan import LONG_LIST, Day, Target, kinds_of, users_of
from zmqim.bench.day.report import Result
from zmqim.bench.day.run import measure_day
from zmqim.errors import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_OK, EXIT_USAGE, UsageError, ZmqimError


class Server(NamedTuple):
    """A server to measure. `start` starts it in a new folder."""

    name: str
    start: Callable[[ExitStack, Path], Target]


def main() -> int:
    """Run the command and return its exit code."""
    arguments = arguments_of(__doc__, {"--wukongim": "", "--before": "zmqim/cli.py"})
    # The servers and the load generator must find the same zmqim as this process.
    os.environ["PYTHONPATH"] = f"{Path(zmqim.__file__).parents[1]}:{ROOT}"
    builds = {THIS: os.environ["PYTHONPATH"]}
    if arguments["--before"]:
        builds[BEFORE] = str(Path(arguments["--before"]).resolve())
    try:
        day = Day(
            users_of(arguments["--users"]),
            int(arguments["--seconds"]),
            kinds_of(arguments["--kinds"], tuple(TITLES)),
            lasting=int(arguments["--lasting"] or 0),
        )
        servers = servers_of(arguments, builds)
        versions = {name: version_of(path) for name, path in builds.items()}
        comparison = Comparison(machine_text(), versions, arguments["--search"], day.seconds)
        save(comparison, arguments["--save"])
    except (UsageError, OSError, subprocess.SubprocessError) as error:
        say(str(error))
        return EXIT_USAGE
    treat_signals_as_ctrl_c()
    try:
        code = measure_rounds(comparison, servers, day, arguments)
    except KeyboardInterrupt:
        say("stopped")
        code = EXIT_INTERRUPTED
    print(
        msgspec.json.encode(comparison).decode() if arguments["--json"] else all_tables(comparison)
    )
    return code


def servers_of(arguments: dict[str, Any], builds: dict[str, str]) -> list[Server]:
    """Return the servers to measure. Raise UsageError if there is none."""
    servers = []
    for size, topology, nodes in ((ONE, "quickstart", 1), (THREE, "three-storages", 3)):
        for build, path in builds.items():
            start = partial(start_zmqim, topology, path, arguments["--search"])
            servers.append(Server(name_of(build, size), start))
        if arguments["--wukongim"] and (size == ONE or arguments["--three-nodes"]):
            start = partial(start_wukongim, Path(arguments["--wukongim"]).resolve(), nodes)
            servers.append(Server(name_of(WUKONGIM, size), start))
    if not arguments["--wukongim"]:
        say("WuKongIM is left out. `--wukongim PATH` measures it too.")
    chosen = [server for server in servers if (arguments["--only"] or "") in server.name]
    if not chosen:
        names = "; ".join(server.name for server in servers)
        raise UsageError(f"--only: no name contains {arguments['--only']!r}. The names: {names}.")
    return chosen


def version_of(path: str) -> str:
    """Return the output of `zmqim --version` for the build in the PYTHONPATH `path`."""
    environment = os.environ | {"PYTHONPATH": path}
    words = [*ZMQIM, "--version"]
    return subprocess.check_output(
        words, env=environment, text=True, timeout=START_SECONDS_MAX
    ).strip()


def save(comparison: Comparison, file: str | None) -> None:
    """Write the results so far, if the user named a file."""
    if file:
        Path(file).write_bytes(msgspec.json.encode(comparison) + b"\n")


def measure_rounds(
    comparison: Comparison, servers: list[Server], day: Day, arguments: dict[str, Any]
) -> int:
    """Add the reports of all rounds to `comparison`, and return the exit code."""
    code = EXIT_OK
    for number in range(int(arguments["--rounds"])):
        for server in servers:
            say(f"round {number + 1} of {arguments['--rounds']}: {server.name}")
            try:
                with TemporaryDirectory(prefix="zmqim-compare-") as folder, ExitStack() as stack:
                    target = server.start(stack, Path(folder))
                    report = measure_day(
                        day_for(server, day), target, lambda text: say(f"  {text}")
                    )
                    comparison.reports.setdefault(server.name, {})[number] = report
                    if PEAK in day.kinds:
                        report.kinds[PEAK] = peak_of(loaded(target, full_load_of(arguments)))
                        say(f"  {TITLES[PEAK]}: {report.kinds[PEAK]}")
            except (ZmqimError, OSError, ExceptionGroup) as error:
                say(f"  {server.name} could not be measured: {text_of(error)}")
                code = EXIT_FAILED
            finally:
                save(comparison, arguments["--save"])
    return code


def day_for(server: Server, day: Day) -> Day:
    """Return the day of a server. WuKongIM gets no long lists, because they stay incomplete."""
    if not server.name.startswith(WUKONGIM):
        return day
    return day._replace(kinds=tuple(kind for kind in day.kinds if kind != LONG_LIST))


def peak_of(report: dict[str, Any]) -> Result:
    """Return a report of `zmqim bench person` as a result of the day."""
    counts = report | {"refused": sum(report["refused"].values())}
    return Result(
        done=round(report["acknowledged_per_s"] * report["seconds"]),
        per_s=report["acknowledged_per_s"],
        p50_ms=report["p50_ms"],
        p99_ms=report["p99_ms"],
        processor_us={kind: round(used, 1) for kind, used in cost_of(report).items()},
        faults={name: counts[name] for name in FAULTS if counts[name]},
    )


if __name__ == "__main__":
    sys.exit(main())
