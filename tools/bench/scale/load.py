"""Sets the users up with the whole machine, and then measures each row on the slow hosts.

The load generator keeps the real clock. `row_of` turns its figures into those of the hosts' clocks.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator
from contextlib import AsyncExitStack, contextmanager
from functools import partial
from itertools import islice, repeat
from pathlib import Path
from random import Random

import aiohttp
import uvloop

from tools.bench.parts.command_line import say
from tools.bench.scale.apps import BusyCrowd
from tools.bench.scale.hosts import Hosts
from tools.bench.scale.plan import APPS, TITLES, Options
from tools.bench.scale.results import Row, row_of
from zmqim.bench.day import actions, clients, meter, pace
from zmqim.bench.day.actions import Action, Users
from zmqim.bench.day.meter import Meter
from zmqim.bench.day.pace import Pacer
from zmqim.bench.day.run import complete, prepare_process

WARMUP_SHARE = 0.1
"""Each row first runs for this share of its time, which opens the HTTP connections."""
_HINT = "The machine may be too busy, or too small for so many processes."


def measure_rows(hosts: Hosts, options: Options, rows: dict[str, Row], *, is_0_4: bool) -> None:
    """Add each row to `rows` as soon as it is measured."""
    users = options.users_of(hosts.count)
    at_once = max(options.at_once_of(row, hosts.count) for row in options.rows)
    prepare_process(users, 2 * users + 2 * at_once)
    hosts.slow_clocks_down()
    with _limits_for_slow_hosts(options.slower, options.cores * hosts.count, at_once):
        uvloop.run(_measure(hosts, options, rows, is_0_4))


@contextmanager
def _limits_for_slow_hosts(slower: int, cores: int, at_once: int) -> Iterator[None]:
    """Stretch the load generator's times, and let it make all its HTTP calls at once. With its
    usual bound, a large cluster would get fewer calls for each host than a small cluster."""
    limits = [
        (pace, "ACTION_SECONDS_MAX", pace.ACTION_SECONDS_MAX * slower),
        (meter, "PUSH_SECONDS_MAX", meter.PUSH_SECONDS_MAX * slower),
        (meter, "BUSY_CORES", meter.BUSY_CORES * cores / 3 / slower),
        (actions, "PING_SECONDS", actions.PING_SECONDS * slower),
        (clients, "CALLS_AT_ONCE", max(clients.CALLS_AT_ONCE, at_once)),
    ]
    before = [(module, name, getattr(module, name)) for module, name, _ in limits]
    try:
        for limit in limits:
            setattr(*limit)
        yield
    finally:
        for limit in before:
            setattr(*limit)


async def _measure(hosts: Hosts, options: Options, rows: dict[str, Row], is_0_4: bool) -> None:
    count = options.users_of(hosts.count)
    loads: dict[str, tuple[Users | BusyCrowd, Action]] = {}
    async with AsyncExitStack() as stack:
        if set(options.rows) != {APPS}:
            say(f"  setting up {count:,} users")
            users = Users(count, hosts.target, Random())
            stack.callback(users.close)
            await _set_up_users(users, hosts.count * options.cores)
            stack.callback(asyncio.create_task(users.keep_online()).cancel)
            loads |= {row: (users, action) for row, action in users.actions.items()}
        if APPS in options.rows:
            say(f"  setting up {count:,} users of apps")
            http = aiohttp.ClientSession(
                connector=aiohttp.TCPConnector(limit=0, keepalive_timeout=clients.REUSE_SECONDS),
                headers={"content-type": "application/json"},
            )
            await stack.enter_async_context(http)
            crowd = BusyCrowd(count, hosts.target, http, is_0_4=is_0_4)
            stack.push_async_callback(crowd.close)
            stack.callback(asyncio.create_task(crowd.keep_open(options.slower)).cancel)
            await _set_up_apps(crowd, hosts.count * options.cores)
            loads[APPS] = crowd, crowd.act
        stack.callback(hosts.lift_limits)
        hosts.limit_processors()
        for name in options.rows:
            rows[name] = await _measure_row(hosts, options, name, *loads[name])
            say(f"  {TITLES[name]}: {rows[name]}")


async def _set_up_users(users: Users, cores: int) -> None:
    people, run = users.people, partial(_complete, cores)
    await run(partial(users.register, uid) for uid in people.uids)
    await run(partial(users.create_group, *group) for group in people.groups)
    await run(partial(users.come_online, uid) for uid in people.online)
    await run(repeat(users.actions["first"], people.contact_pairs_count))


async def _set_up_apps(crowd: BusyCrowd, cores: int) -> None:
    people, run = crowd.people, partial(_complete, cores)
    await run(partial(crowd.register, uid) for uid in people.uids)
    await run(partial(crowd.create_group, *group) for group in people.groups)
    pairs = islice(people.new_pairs(), people.contact_pairs_count)
    await run(partial(crowd.introduce, *pair) for pair in pairs)
    await run(partial(crowd.come_online, uid) for uid in people.online)


async def _complete(cores: int, steps: Iterable[Action]) -> None:
    """Run the steps. More cores get more steps at once, which then share their frames."""
    remaining = iter(steps)
    async with asyncio.TaskGroup() as group:
        for _ in range(cores // 3):
            group.create_task(complete(remaining, _HINT))


async def _measure_row(
    hosts: Hosts, options: Options, name: str, users: Users | BusyCrowd, action: Action
) -> Row:
    at_once, real_seconds = options.at_once_of(name, hosts.count), options.seconds * options.slower
    watch = Meter(hosts.target.pids, users)
    await Pacer().at_full_load(repeat(action), at_once, WARMUP_SHARE * real_seconds)
    counts = await asyncio.to_thread(hosts.counts)
    machine_busy = 0.0

    async def load(pacer: Pacer) -> None:
        nonlocal machine_busy
        idle_before, all_before = _machine_ticks()
        await pacer.at_full_load(repeat(action), at_once, real_seconds)
        idle, everything = _machine_ticks()
        machine_busy = 1 - (idle - idle_before) / max(everything - all_before, 1)

    result = await watch.measure(load)
    added = await asyncio.to_thread(hosts.counts)
    added.subtract(counts)
    return row_of(result, added, machine_busy, options.slower, options.cores * hosts.count)


def _machine_ticks() -> tuple[int, int]:
    """Return the idle time and the whole time of this machine's cores. Stolen time is not idle."""
    ticks = [int(one) for one in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)
