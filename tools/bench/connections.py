"""Measure many connections on one port: their memory, and their return after a restart.

Usage:
  tools.bench.connections [options]

Options:
  --connections N  Number of users, each with one connection over TCP [default: 10000].
  --workers N      Number of the gateway's workers [default: 2].
  --storages N     Number of storages, and of replicas [default: 1].
  --pending N      `connects_pending_max` of each worker [default: 4000].
  --wait S         Maximum time for each step [default: 300].
  --data DIR       The data folder is made in this folder, and removed again [default: /tmp].
  -h --help        Show this.

The tool starts a cluster, registers a token for each user, and prints a line of JSON for each step:

connect  All users connect at once.
kill     All workers get SIGKILL at once.
down-up  The whole cluster stops and starts.
restart  `zmqim restart` restarts one worker after the other.

`seconds` is the time from the start of the step to the last login. A client connects again after 1
to 2 s, and after failures within 8 s. `kb_per_connection` is the growth of the resident memory,
without the kernel's memory for sockets. The exit code is 1 if users are missing after a step.
"""

from __future__ import annotations

import json
import multiprocessing
import os
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from multiprocessing.sharedctypes import RawValue
from pathlib import Path
from tempfile import TemporaryDirectory
from time import monotonic, sleep
from typing import Any

import uvloop
from docopt import docopt

import zmqim
from tools.bench.parts.command_line import say, treat_signals_as_ctrl_c
from tools.bench.parts.idle_clients import Counts, keep_online
from tools.bench.parts.servers import ZMQIM, address_of, start_cluster
from tools.ports import free_port
from zmqim.bench.plan import Plan, Shape, uid_of
from zmqim.bench.prepare import prepare
from zmqim.bench.sampling import Usage, usages_of
from zmqim.errors import UsageError, ZmqimError
from zmqim.ids import gateway_of
from zmqim.limits import KB, MB, SESSIONS_MAX
from zmqim.node.cluster import Running
from zmqim.node.control import ask
from zmqim.system.process_limits import file_shares, raise_soft_limits
from zmqim.version import is_compiled

CLIENTS_PER_PROCESS_MAX = 10_000
"""Each client process has its own source address. With more clients Linux finds ports slowly."""
GATEWAY = "gateway-1"
LOOK_SECONDS = 0.2
SAY_SECONDS = 10
EVENTS = ("logins", "refused", "closed_before_login")
NUMBERS = ("--connections", "--workers", "--storages", "--pending", "--wait")


def main() -> int:
    """Measure all steps, and return the exit code."""
    arguments = docopt(__doc__)
    treat_signals_as_ctrl_c()
    raise_soft_limits()
    try:
        count, workers, storages, pending, wait = (_number(arguments, one) for one in NUMBERS)
        room = file_shares(SESSIONS_MAX).clients
        if count > workers * room:
            raise UsageError(f"A worker holds {room:,} connections here. Use more --workers.")
        with TemporaryDirectory(dir=arguments["--data"]) as folder:
            _measure(_topology(workers, storages, pending), count, wait, Path(folder))
    except ZmqimError as error:
        say(error.what)
        return error.exit_code
    return 0


def _number(arguments: dict[str, Any], option: str) -> int:
    text = arguments[option]
    if not text.isdecimal() or not int(text):
        raise UsageError(f"{option} must be a whole number from 1 on, not {text!r}.")
    return int(text)


def _topology(workers: int, storages: int, pending: int) -> str:
    text = f"""
cluster = "connections"
replicas = {storages}
bus_port = {free_port(2 * (workers + 1 + storages))}
[limits]
connects_pending_max = {pending}
[[gateway]]
name = "{GATEWAY}"
workers = {workers}
listeners = ["wkproto://127.0.0.1:{free_port(1)}", "http://127.0.0.1:{free_port(1)}"]
[[router]]
name = "router-1"
"""
    return text + "".join(f'[[storage]]\nname = "storage-{n + 1}"\n' for n in range(storages))


def _measure(topology: str, count: int, wait: int, folder: Path) -> None:
    build = str(Path(zmqim.__file__).parents[1])
    with ExitStack() as server, ExitStack() as clients:
        cluster = start_cluster(topology, build, server, folder)
        say(f"Registering {count:,} users.")
        plan = Plan(Shape.IDLE, count, 0, 0, 0, 0)
        tokens, _ = uvloop.run(prepare(plan, cluster.gateways[0]["http"], cluster.api_key()))
        crowd, idle = Crowd(cluster, count, wait), usages_of(cluster.pids())
        with crowd.step("connect"):
            crowd.start([(uid_of(plan, n), token) for n, token in enumerate(tokens)], clients)
        _print_costs(idle, usages_of(cluster.pids()), count)
        with crowd.step("kill"):
            for name in crowd.workers:
                os.kill(cluster.pids()[name], signal.SIGKILL)
        with crowd.step("down-up"):
            server.close()
            start_cluster(topology, build, server, folder)
        with crowd.step("restart"):
            words = [*ZMQIM, "restart", GATEWAY, "--data", str(cluster.data)]
            subprocess.run(words, stdout=subprocess.DEVNULL, check=True)


def _print_costs(idle: dict[str, Usage], loaded: dict[str, Usage], count: int) -> None:
    """Print the sums for each kind of process."""
    for kind in ("gateway", "router", "storage"):
        names = [name for name in loaded if name.startswith(kind)]
        before, after = (sum(one[name].rss_bytes for name in names) for one in (idle, loaded))
        seconds = sum(loaded[name].cpu_seconds - idle[name].cpu_seconds for name in names)
        line = {
            "kind": kind,
            "processes": len(names),
            "compiled": is_compiled(),
            "idle_mb": before // MB,
            "loaded_mb": after // MB,
            "kb_per_connection": round((after - before) / KB / count, 2),
            "cpu_us_per_login": round(1e6 * seconds / count),
        }
        print(json.dumps(line), flush=True)


class Crowd:
    """The client processes."""

    def __init__(self, cluster: Running, count: int, wait: int) -> None:
        self.workers = [name for name in cluster.pids() if gateway_of(name) == GATEWAY]
        self._cluster = cluster
        self._count = count
        self._wait = wait
        self._counts: list[Counts] = []
        self._pids: dict[str, int] = {}

    def start(self, users: Sequence[tuple[str, str]], stack: ExitStack) -> None:
        """Start the processes. They end with `stack`."""
        server = address_of(self._cluster.gateways[0]["tcp"])
        size = file_shares(CLIENTS_PER_PROCESS_MAX).clients
        for number, first in enumerate(range(0, len(users), size)):
            counts, source = RawValue(Counts), f"127.1.{number % 256}.1"
            process = multiprocessing.get_context("fork").Process(
                target=keep_online, args=(users[first : first + size], source, server, counts)
            )
            process.start()
            stack.callback(process.join)
            stack.callback(process.kill)
            self._counts.append(counts)
            self._pids[str(number)] = process.pid or 0

    @contextmanager
    def step(self, name: str) -> Iterator[None]:
        """After the block, wait until each user has logged in anew, and print the figures."""
        began, before = monotonic(), self._totals()
        yield
        say_at = began + SAY_SECONDS
        while not (by_worker := self._sessions(before["logins"])):
            state = f"{name}, after {monotonic() - began:.0f} s: {dict(self._totals())}"
            if monotonic() > began + self._wait or len(usages_of(self._pids)) < len(self._pids):
                raise ZmqimError(f"Users are missing in the step {state}")
            if monotonic() > say_at:
                say_at = monotonic() + SAY_SECONDS
                say(state)
            sleep(LOOK_SECONDS)
        grown = self._totals() - before
        line = {
            "step": name,
            "seconds": round(max(one.last_login for one in self._counts) - began, 1),
            **{key: grown[key] for key in (*EVENTS, "client_cpu_ms")},
            "by_worker": by_worker,
        }
        print(json.dumps(line), flush=True)

    def _totals(self) -> Counter[str]:
        keys = ("online", *EVENTS)
        totals = Counter({key: sum(getattr(one, key) for one in self._counts) for key in keys})
        seconds = sum(one.cpu_seconds for one in usages_of(self._pids).values())
        totals["client_cpu_ms"] = round(1_000 * seconds)
        return totals

    def _sessions(self, logins_before: int) -> list[int]:
        """Return the sessions of each worker, if clients and workers agree that all are back."""
        totals = self._totals()
        if min(totals["online"], totals["logins"] - logins_before) < self._count:
            return []
        try:
            answers = [ask(self._cluster.folder.run, one, "status") for one in self.workers]
        except ZmqimError:
            return []
        sessions = [int(str(answer["sessions"])) for answer in answers]
        return sessions if sum(sessions) == self._count else []


if __name__ == "__main__":
    sys.exit(main())
