"""Compare this build of zmqim with another build, both under full load at the same time.

Usage:
  tools.bench.side_by_side FOLDER [options]

Arguments:
  FOLDER  The other build, for example the folder `.compiled` from before a change.

Options:
  --one-storage  Measure quickstart instead of three-storages.
  --rounds N     Number of times that both builds are started and measured [default: 8].
  --seconds S    Measured time of each round [default: 10].
  --warmup S     Time before each measurement, which does not count [default: 3].
  --json         Print one line of JSON instead of a table.
  -h --help      Show this.

A change of the machine's speed hits both builds. So this command shows a difference of a few
percent, which runs in turns hide. The two clusters share the machine, so only the ratios have a
meaning. A difference is real if nearly all rounds show it. Each cluster gets the load of
`tools.bench.compare`.

`make side-by-side SIDE=FOLDER` compiles zmqim first. The exit code is 1 if a round failed, 2 if an
argument is wrong, and 130 after Ctrl-C. The command prints the results so far in each case.
"""

from __future__ import annotations

import asyncio
import json
import os
import signal
import sys
from contextlib import ExitStack
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from docopt import docopt

import zmqim
from tools.bench.compare import (
    EXIT_INTERRUPTED,
    ROOT,
    check,
    cost_of,
    full_load_of,
    no_syncs,
    quiet,
    say,
    summary_of,
    text_of,
)
from tools.bench.servers import address_of, on_free_ports, start_cluster
from zmqim.bench.plan import Plan
from zmqim.bench.prepare import prepare
from zmqim.bench.run import SETTLE_SECONDS, run_plan
from zmqim.bench.sampling import pids_of
from zmqim.errors import EXIT_FAILED, EXIT_OK, ZmqimError
from zmqim.node.cluster import Running

TITLES = {"acknowledged": "messages/s", "processor": "processor time for a message"}


class Round(NamedTuple):
    """The reports of both builds from the same seconds."""

    this: dict[str, Any]
    other: dict[str, Any]


def main() -> int:
    """Run the command and return its exit code."""
    arguments = docopt(__doc__)
    check(arguments, {"FOLDER": "zmqim/cli.py"})
    # Both load generators run this build, so that only the servers differ.
    this = os.environ["PYTHONPATH"] = f"{Path(zmqim.__file__).parents[1]}:{ROOT}"
    builds = {"this": this, "other": str(Path(arguments["FOLDER"]).resolve())}
    topology = "quickstart" if arguments["--one-storage"] else "three-storages"
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    rounds: list[Round] = []
    code = EXIT_OK
    try:
        for number in range(int(arguments["--rounds"])):
            say(f"round {number + 1} of {arguments['--rounds']}")
            reports = measured(builds, topology, full_load_of(arguments))
            rounds.append(Round(**reports))
            for name, report in sorted(reports.items(), reverse=True):
                say(f"  {name} build: {summary_of(report)}")
            builds = dict(reversed(builds.items()))  # No build always starts first.
    except (ZmqimError, OSError, ExceptionGroup) as error:
        say(f"  The round failed: {text_of(error)}")
        code = EXIT_FAILED
    except KeyboardInterrupt:
        say("stopped")
        code = EXIT_INTERRUPTED
    ratios = ratios_of(rounds)
    if arguments["--json"]:
        print(json.dumps({"topology": topology, "rounds": len(rounds), "ratios": ratios}))
    elif rounds:
        show(topology, len(rounds), ratios)
    return code


def measured(builds: dict[str, str], topology: str, plan: Plan) -> dict[str, dict[str, Any]]:
    """Start a cluster of each build, and return the report of each. `builds` has the PYTHONPATH of
    each build."""
    with ExitStack() as stack:
        clusters = {}
        for name, path in builds.items():
            folder = Path(stack.enter_context(TemporaryDirectory(prefix="zmqim-side-by-side-")))
            clusters[name] = start_cluster(on_free_ports(topology), path, stack, folder)
        return asyncio.run(loaded(clusters, plan))


async def loaded(clusters: dict[str, Running], plan: Plan) -> dict[str, dict[str, Any]]:
    """Put the load on all clusters at the same time, and return the report of each."""
    # Register all users first. A load that began later would run alone at its end, and win.
    tokens = {}
    for name, cluster in clusters.items():
        tokens[name], _ = await prepare(plan, cluster.gateways[0]["http"], cluster.api_key())
    await asyncio.sleep(SETTLE_SECONDS)
    runs = {}
    async with asyncio.TaskGroup() as group:
        for name, cluster in clusters.items():
            targets = [address_of(gateway["tcp"]) for gateway in cluster.gateways]
            pids = pids_of(cluster.folder.path)
            runs[name] = group.create_task(
                run_plan(plan, targets, tokens[name], pids, 1, no_syncs, quiet)
            )
    reports = {name: run.result() for name, run in runs.items()}
    for name, report in reports.items():
        if not report["acknowledged_per_s"]:
            raise ZmqimError(f"The cluster of the build {name!r} acknowledged no message.")
    return reports


def ratios_of(rounds: list[Round]) -> dict[str, dict[str, float]]:
    """Divide this build's figures by the other build's figures of the same round. Return the
    median, the range, and the number of rounds in which this build was better."""
    if not rounds:
        return {}
    rates = [one.this["acknowledged_per_s"] / one.other["acknowledged_per_s"] for one in rounds]
    costs = [sum(cost_of(one.this).values()) / sum(cost_of(one.other).values()) for one in rounds]
    return {
        "acknowledged": {**spread_of(rates), "better": sum(rate > 1 for rate in rates)},
        "processor": {**spread_of(costs), "better": sum(cost < 1 for cost in costs)},
    }


def spread_of(values: list[float]) -> dict[str, float]:
    """Return the median, the lowest and the highest value."""
    found = {"median": median(values), "lowest": min(values), "highest": max(values)}
    return {name: round(value, 3) for name, value in found.items()}


def show(topology: str, rounds: int, ratios: dict[str, dict[str, float]]) -> None:
    """Print the ratios as a table."""
    print(f"\n{topology}: this build ÷ the other build\n")
    print(f"{'':30}{'median':>8}{'lowest':>8}{'highest':>9}  this build was better")
    for name, found in ratios.items():
        print(
            f"{TITLES[name]:30}{found['median']:8.3f}{found['lowest']:8.3f}{found['highest']:9.3f}"
            f"  in {found['better']} of {rounds} rounds"
        )


if __name__ == "__main__":
    sys.exit(main())
