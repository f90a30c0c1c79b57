"""Measures one load, with the work that the server still does after its last answer."""

from __future__ import annotations

import asyncio
import re
from collections import defaultdict
from collections.abc import Awaitable, Callable
from time import perf_counter, process_time
from typing import Protocol

from zmqim.bench.day.messages import Arrivals
from zmqim.bench.day.pace import Pacer
from zmqim.bench.day.report import Result
from zmqim.bench.sampling import Usage, children_of, usages_of
from zmqim.errors import ZmqimError

PUSH_SECONDS_MAX = 15
"""Maximum wait for pushes after the last answer of a load. When reached: they count as missing."""
SETTLE_SECONDS_MAX = 5
"""Maximum wait for an idle server after a load. When reached: later work is not counted."""
LOOK_SECONDS = 0.25
BUSY_CORES = 0.2
"""A server is busy while it uses this much more than before the load."""


class Receivers(Protocol):
    """The users of a run, who note each push."""

    arrivals: Arrivals


class Meter:
    """Watches the processes of a server, and the indexers that its storages have started."""

    def __init__(self, pids: dict[str, int], users: Receivers) -> None:
        self._users = users
        indexers = children_of(set(pids.values()))
        self._pids = pids | {f"indexer-{number}": pid for number, pid in enumerate(indexers, 1)}

    async def measure(self, load: Callable[[Pacer], Awaitable[None]]) -> Result:
        """Run a load, and return its result."""
        idle_cores = await self._cores()
        pacer = Pacer()
        arrivals = self._users.arrivals = Arrivals()
        before, client_before, began = self.usages(), process_time(), perf_counter()
        await load(pacer)
        answered = perf_counter()
        while arrivals.awaited and perf_counter() < answered + PUSH_SECONDS_MAX:
            await asyncio.sleep(LOOK_SECONDS / 10)
        # A server may answer first and push later. The wait for a failed action does not count,
        # because one timeout would decide the rate of a short load.
        ended = max(pacer.last_answer_at, arrivals.last_push_at) or answered
        arrivals.give_up()
        await self.settle(sum(idle_cores.values()))
        idle_seconds, done = perf_counter() - ended, pacer.times.total
        to_us = 1e6 / max(done, 1)
        return Result(
            done=done,
            late=pacer.late_count,
            per_s=round(done / (ended - began), 1),
            p50_ms=pacer.times.percentile_ms(50),
            p99_ms=pacer.times.percentile_ms(99),
            push_p99_ms=arrivals.push_times.percentile_ms(99),
            processor_us={
                kind: round(max(seconds - idle_cores[kind] * idle_seconds, 0) * to_us, 1)
                for kind, seconds in self._seconds_since(before).items()
            },
            client_us=round((process_time() - client_before) * to_us, 1),
            messages_read=arrivals.messages_read,
            faults=dict(pacer.failures + arrivals.faults),
        )

    def usages(self) -> dict[str, Usage]:
        """Return the usage of each process. Raise ZmqimError if a process has ended."""
        usages = usages_of(self._pids)
        if ended := sorted(self._pids.keys() - usages.keys()):
            raise ZmqimError(
                f"{', '.join(ended)} ended, so the figures would be wrong.",
                hint="The server's log may show the cause.",
            )
        return usages

    async def settle(self, idle_cores: float) -> None:
        """Wait until the server uses hardly more than `idle_cores`."""
        for _ in range(round(SETTLE_SECONDS_MAX / LOOK_SECONDS)):
            if sum((await self._cores()).values()) < idle_cores + BUSY_CORES:
                return

    async def _cores(self) -> dict[str, float]:
        before, began = self.usages(), perf_counter()
        await asyncio.sleep(LOOK_SECONDS)
        seconds = perf_counter() - began
        return {kind: used / seconds for kind, used in self._seconds_since(before).items()}

    def _seconds_since(self, before: dict[str, Usage]) -> dict[str, float]:
        used: dict[str, float] = defaultdict(float)
        for name, usage in self.usages().items():
            used[re.sub(r"[-.\d]+$", "", name)] += usage.cpu_seconds - before[name].cpu_seconds
        return used
