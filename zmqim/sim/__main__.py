"""Run seeds of the simulated cluster, and report for each seed whether every promise held.

Start it with `python -m zmqim.sim`.

Usage:
  zmqim.sim [options]

Options:
  --seeds N     Number of seeds [default: 100].
  --first N     The first seed [default: 0].
  --small       Simulate three storages and two partitions for 20 s.
  --changing    Let storages join and leave, and change the number of replicas.
  --large       Simulate 1,000 processes on 100 hosts, which takes long.
  --deletes     Let an application delete messages, clear channels and erase a user.
  --streams     As --deletes, and delete messages while their streams are written.
  --seals       As --deletes or --streams, and let an operator run `zmqim segment seal`.
  --webhooks    Let a webhook follow the logs, also while replicas move or an operator seals.
  --lists       Let a backend change lists and bind people to commands, also while replicas move.
  --backups     Let an operator make backups and archive the log, also while replicas move.
  --replacing   Let storages stay away until the cluster replaces them (`replace_after`).
  --forgetting  As --seals, ask whether an erasure is complete, and remove a webhook.
  --logins      Let people sign in on one new phone after the other.
  --splits      Split the network of three hosts, for up to 40 s at a time.
  --zones       Put the storages into zones, and let whole zones fail, also while replicas move.
  --jobs N      Number of seeds that run at the same time, in a process each [default: 1].
  --held FILE   Skip the seeds that FILE lists as passed, and add those that pass now. Remove FILE
                when the code changes.
  -h --help     Show this text.

For a failing seed the output shows the broken promises and the command that repeats the seed. The
exit code is 1 if a seed failed.
"""

from __future__ import annotations

import multiprocessing
import signal
import sys
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TextIO

from docopt import docopt

from zmqim.sim.cluster.faults import WORLDS
from zmqim.sim.run import Report, attempt


def main(words: Sequence[str] | None = None) -> int:
    """Run the seeds that the arguments name, and return the exit code."""
    found = docopt(__doc__, argv=None if words is None else list(words))
    worlds = [name for name in WORLDS if name and found[f"--{name}"]]
    world = f"{worlds[0]} " if worlds else ""
    try:
        first, count, jobs = (int(found[name]) for name in ("--first", "--seeds", "--jobs"))
    except ValueError as error:
        sys.stderr.write(f"--first, --seeds and --jobs are numbers: {error}\n")
        return 2
    held = Path(found["--held"]) if found["--held"] else None
    known = _passed_seeds(held)
    seeds = [seed for seed in range(first, first + count) if f"{world}{seed}" not in known]
    failed = []
    try:
        with _held_file(held) as notes, _reports(seeds, jobs, world) as reports:
            for report in reports:
                sys.stdout.write(f"{report}\n")
                sys.stdout.flush()
                if report.violations:
                    failed.append(report.seed)
                elif notes is not None:
                    notes.write(f"{world}{report.seed}\n")
                    notes.flush()
    except KeyboardInterrupt:
        return 130
    for seed in failed:
        again = f"python -m zmqim.sim {world and f'--{world}'}--seeds 1 --first {seed}"
        sys.stdout.write(f"seed {seed} failed; again: {again}\n")
    return 1 if failed else 0


def _passed_seeds(path: Path | None) -> set[str]:
    if path is None or not path.exists():
        return set()
    return set(path.read_text().splitlines())


@contextmanager
def _held_file(path: Path | None) -> Iterator[TextIO | None]:
    if path is None:
        yield None
        return
    with path.open("a") as file:
        yield file


@contextmanager
def _reports(seeds: Sequence[int], jobs: int, world: str) -> Iterator[Iterable[Report]]:
    one = partial(attempt, world=world.strip())
    if jobs <= 1:
        yield map(one, seeds)
        return
    with ProcessPoolExecutor(jobs, multiprocessing.get_context("spawn")) as pool:
        try:
            yield pool.map(one, seeds)
        finally:
            pool.shutdown(wait=False, cancel_futures=True)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Ends the processes of --jobs.
    sys.exit(main())
