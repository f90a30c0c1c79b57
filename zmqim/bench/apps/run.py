"""Controls a day of apps, and reports what one user costs."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from functools import partial
from math import inf
from random import Random

import uvloop
from msgspec import Struct

from zmqim.bench.apps.crowd import Crowd
from zmqim.bench.day.plan import ACTION_EVERY_SECONDS
from zmqim.bench.meter import Meter
from zmqim.bench.pace import P99_MS
from zmqim.bench.population import prepare_process
from zmqim.bench.result import Result
from zmqim.bench.target import Target

IDLE_SECONDS = 3
"""Time for which the run measures the cluster without apps."""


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
    crowd, meter = Crowd(users, target, Random()), Meter(target)
    people = crowd.people
    background = asyncio.create_task(crowd.stay_online())
    try:
        idle_cores = await meter.cores(IDLE_SECONDS)
        tell(f"registering {users:,} users, with their contacts and groups")
        await crowd.set_up()
        tell(f"starting {len(people.online):,} apps")
        await crowd.complete(partial(crowd.come_online, uid) for uid in people.online)
        await meter.settle(idle_cores)
        tell(f"measuring for {seconds:g} s")
        rate = len(people.online) / ACTION_EVERY_SECONDS
        actions = await meter.measure(
            crowd, lambda pacer: pacer.at_rate(crowd.any_action, rate, seconds, inf)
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
