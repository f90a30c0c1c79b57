"""Controls a day of apps, and reports what one user costs."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from itertools import islice
from math import inf
from random import Random
from time import perf_counter

import aiohttp
import uvloop
from msgspec import Struct

from zmqim.bench.apps.crowd import Crowd
from zmqim.bench.day.meter import Meter
from zmqim.bench.day.plan import ACTION_EVERY_SECONDS, P99_MS, Target
from zmqim.bench.day.report import Result
from zmqim.bench.day.run import complete, prepare_process

IDLE_SECONDS = 3
"""Time for which the run measures the cluster without apps."""
_NEEDS = "Apps need a ws:// listener, and an http:// listener with me = true."


class AppsReport(Struct, frozen=True):
    """The results of a run."""

    online: int
    actions: Result
    idle_cores: float
    cores: float
    user_minute_ms: float
    """The processor time that one user adds to the idle cluster in a minute."""
    users_per_core: int

    def __str__(self) -> str:
        verdict = "holds" if self.actions.holds else "does not hold"
        return (
            f"{self.online:,} users online, who each act every {ACTION_EVERY_SECONDS} s: "
            f"{self.actions}\n"
            f"The cluster {verdict} this load with a p99 of {P99_MS} ms. It uses {self.cores:.2f} "
            f"cores, and {self.idle_cores:.2f} without users.\n"
            f"A user costs {self.user_minute_ms:.1f} ms a minute, so {self.users_per_core:,} users "
            "fill one core."
        )


def measure_apps(
    users: int, seconds: float, target: Target, tell: Callable[[str], None]
) -> AppsReport:
    """Put a day of apps on a server, and return the report. `tell` gets lines of progress."""
    prepare_process(users, users)
    return uvloop.run(_measure(users, seconds, target, tell))


async def _measure(
    users: int, seconds: float, target: Target, tell: Callable[[str], None]
) -> AppsReport:
    connector = aiohttp.TCPConnector(limit=0, keepalive_timeout=3)
    headers = {"content-type": "application/json"}
    async with aiohttp.ClientSession(connector=connector, headers=headers) as http:
        crowd = Crowd(users, target, http, Random())
        people, meter = crowd.people, Meter(target.pids, crowd)
        background = asyncio.create_task(crowd.stay_online())
        try:
            idle_cores = await _idle_cores(meter)
            tell(f"registering {users:,} users, with their contacts and groups")
            await _set_up(crowd)
            tell(f"starting {len(people.online):,} apps")
            await complete(partial(crowd.come_online, uid) for uid in people.online)
            await meter.settle(idle_cores)
            tell(f"measuring for {seconds:g} s")
            rate = len(people.online) / ACTION_EVERY_SECONDS
            actions = await meter.measure(
                lambda pacer: pacer.at_rate(crowd.any_action, rate, seconds, inf)
            )
        finally:
            background.cancel()
            await crowd.close()
    cores = actions.processor_ms * actions.done / seconds / 1_000
    user_cores = max(cores - idle_cores, 0) / len(people.online)
    return AppsReport(
        len(people.online),
        actions,
        round(idle_cores, 3),
        round(cores, 3),
        round(60_000 * user_cores, 2),
        round(1 / user_cores) if user_cores else 0,
    )


async def _set_up(crowd: Crowd) -> None:
    people = crowd.people
    await complete(partial(crowd.register, uid) for uid in people.uids)
    # A cluster without /me/ must fail before the long part.
    await complete([partial(crowd.come_online, people.online[0])], _NEEDS)
    await crowd.apps.pop(people.online[0]).close()
    await complete(partial(crowd.create_group, *group) for group in people.groups)
    pairs = islice(people.new_pairs(), people.contact_pairs_count)
    await complete(partial(crowd.introduce, *pair) for pair in pairs)


async def _idle_cores(meter: Meter) -> float:
    def used() -> float:
        return sum(one.cpu_seconds for one in meter.usages().values())

    before, began = used(), perf_counter()
    await asyncio.sleep(IDLE_SECONDS)
    return (used() - before) / (perf_counter() - began)
