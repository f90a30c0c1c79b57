"""Cause random faults in a real cluster under load, then check all promises.

Start this tool with `python -m tools.chaos`.

Usage:
  tools.chaos [options]

Options:
  --seed N         The seed that decides the faults, their targets and their times [default: 1].
  --runs N         Number of runs. Each run has the next seed [default: 1].
  --seconds S      Time with faults in each run [default: 60].
  --rate N         Messages per second, for all users together [default: 200].
  --payload BYTES  Plain payload of a message [default: 64].
  --nemeses WORDS  Only these kinds of faults, or groups of them, separated by commas. --list shows
                   all [default: all].
  --each           Cause each chosen kind once before any kind comes again.
  --longest S      Maximum time of a pause or a network cut [default: 30].
  --calm S         Maximum pause between two faults [default: 3].
  --count N        End a run after N faults. --seconds still limits it.
  --replicas N     `replicas` of the topology [default: 3].
  --partitions N   `partitions` of the topology [default: 32].
  --buffers BYTES  Size of LevelDB's write buffer in the storages. With a small one, LevelDB often
                   begins a new log file. Then the disk limits the load, and not the cluster
                   [default: 65536].
  --netns          Use three hosts in network namespaces, not loopback. This needs root.
  --report FILE    Append the reports to this file [default: tools/bench/results/chaos-DATE.jsonl].
  --keep           Keep data, logs and records also after a run without a violation.
  --list           Print all kinds of faults.
  -h --help        Show this.

The exit code is 1 if a promise was broken. For example, a message was lost, stored twice or out of
order, the cluster did not recover in time, or Porcupine did not accept the history. Porcupine needs
Go. The exit code is 2 for an unknown kind of fault.
"""

from __future__ import annotations

import signal
import sys
import time
from pathlib import Path

from docopt import docopt
from rich.console import Console

from tools.chaos.faults.nemeses import NEMESES
from tools.chaos.report import save, show
from tools.chaos.run import Options, run

DATED = "tools/bench/results/chaos-DATE.jsonl"


def main() -> int:
    """Run the command and return its exit code."""
    arguments = docopt(__doc__)
    console = Console(width=110)
    if arguments["--list"]:
        for name, nemesis in NEMESES.items():
            print(f"{nemesis.group:<13} {name:<19} {(nemesis.act.__doc__ or '').split(chr(10))[0]}")
        return 0
    known = {"all", *NEMESES, *(one.group for one in NEMESES.values())}
    if unknown := sorted(set(arguments["--nemeses"].split(",")) - known):
        print(f"There is no fault {unknown[0]!r}. --list shows all.", file=sys.stderr)
        return 2
    report = arguments["--report"]
    path = None if report == DATED else Path(report)
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # namespaces are removed then too
    began = time.monotonic()

    def say(line: str) -> None:
        print(f"{time.monotonic() - began:7.1f}  {line}", flush=True)

    violations = 0
    first = int(arguments["--seed"])
    for seed in range(first, first + int(arguments["--runs"])):
        outcome = run(_options(arguments, seed), say)
        show(outcome.report, console)
        say(f"appended to {save(outcome.report, path)} and the table beside it")
        violations += sum(outcome.verdict.counts.values())
    return int(violations > 0)


def _options(arguments: dict[str, str], seed: int) -> Options:
    return Options(
        seed=seed,
        seconds=float(arguments["--seconds"]),
        rate=float(arguments["--rate"]),
        payload=int(arguments["--payload"]),
        nemeses=tuple(arguments["--nemeses"].split(",")),
        netns=bool(arguments["--netns"]),
        replicas=int(arguments["--replicas"]),
        partitions=int(arguments["--partitions"]),
        buffers=int(arguments["--buffers"]),
        longest=float(arguments["--longest"]),
        calm=float(arguments["--calm"]),
        each=bool(arguments["--each"]),
        count=int(arguments["--count"] or 0),
        keep=bool(arguments["--keep"]),
        porcupine=True,
    )


if __name__ == "__main__":
    sys.exit(main())
