"""Calls the services. Each service has a *lane* of its own, so a slow one delays no other.

A device has one call at a time, so its badges arrive in the order of their counting.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import nullcontext
from functools import partial
from typing import Final

from lru import LRU

from zmqim.backoff import growing_pause
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.features.devices.model import DeviceList, DeviceListQuery, DeviceRow
from zmqim.gateway.notifications.services.values import Answer, BadgeUpdate, Outcome
from zmqim.gateway.notifications.stages.plans import DevicePlan, Planner
from zmqim.gateway.notifications.stages.stage import RETRY_SECONDS, Stage
from zmqim.gateway.notifications.tools import Tools
from zmqim.gateway.notifications.work_items import (
    EVERY_PARTITION,
    Target,
    WorkItem,
    device_of,
    target_of,
)

LANE_CALLS_MAX: Final = 64
"""Maximum number of open calls per service. When reached: other devices wait. Large channels get
three quarters of these calls."""
LANE_DEVICES_MAX = 100_000
"""Maximum number of devices that wait for one service. When reached: the notifier finds the other
devices later, by reading all devices. Large channels fill only three quarters of this room."""
PLAN_SECONDS_MAX: Final = 2.0
"""Maximum time from reading a conversation to calling the service. When reached: the notifier
reads again, because the message may be read or recalled by now."""
RETRY_SECONDS_MAX: Final = 30
"""Maximum pause before a notification is retried, unless its service asks for more. The pause
begins at 1 s and doubles."""
FAILING_LANE_SECONDS: Final = 2.0
"""Pause before each batch for a service that has failed for LANE_CALLS_MAX users in a row."""
KNOWN_BADGES_MAX: Final = 200_000
"""Maximum number of devices whose badge the notifier remembers. When reached: it forgets the
oldest, and may send this badge again."""
EVERY_LANE: Final = "*"
OWED: Final = ""
"""In place of a lane, a sweep can name all devices, or those with `DeviceRow.owed_ms`."""
_BATCH: Final = 256
_SWEEPS_AT_ONCE: Final = 4


class _Lane:
    def __init__(self, stage: Stage[Target]) -> None:
        self.stage = stage
        self.calls = asyncio.Semaphore(LANE_CALLS_MAX)
        self.bulk_calls = asyncio.Semaphore(LANE_CALLS_MAX * 3 // 4)
        self.failed_uids: set[str] = set()
        """The users whose calls have failed since the last success, at most LANE_CALLS_MAX."""


class Delivery:
    """The work items of all devices."""

    def __init__(self, tasks: asyncio.TaskGroup, tools: Tools) -> None:
        self.sweeps: Stage[tuple[int, str]] = Stage(tasks, self._sweep, 1, _SWEEPS_AT_ONCE)
        """By partition and lane: work items of all devices there."""
        self.marks: dict[Target, int] = {}
        """The `owed_ms` of the devices that may have one. 0 if the value is in doubt."""
        self._tasks = tasks
        self._tools = tools
        self._planner = Planner(tools)
        self._lanes: dict[str, _Lane] = {}
        self._badges: LRU[Target, tuple[int, int]] = LRU(KNOWN_BADGES_MAX)
        """The last badge of each device, with the serial of its registration."""

    def __contains__(self, target: Target) -> bool:
        return target in self._lane(target.lane).stage

    def work_items(self) -> Iterator[tuple[Target, WorkItem]]:
        for lane in self._lanes.values():
            yield from lane.stage.work_items()

    def add(self, target: Target, work_item: WorkItem) -> None:
        stage = self._lane(target.lane).stage
        if target in stage or len(stage) < LANE_DEVICES_MAX * (3 if work_item.is_bulk else 4) // 4:
            stage.add(target, work_item)
            return
        self._tools.port.count("notifications_put_off")
        partition = self._tools.reads.partition_of(route_key_of_user(target.uid))
        gaps = {EVERY_PARTITION: work_item.since_ms(self._tools.wall_ms())}
        self.sweeps.add((partition, target.lane), WorkItem(work_item.taken_at, gaps=gaps))

    def forget_badge(self, target: Target) -> None:
        self._badges.pop(target, None)

    def forget_badges(self) -> None:
        self._badges.clear()

    def _lane(self, name: str) -> _Lane:
        if name not in self._lanes:
            self._lanes[name] = _Lane(Stage(self._tasks, self._work, _BATCH, 3 * _BATCH))
        return self._lanes[name]

    async def _sweep(self, batch: dict[tuple[int, str], WorkItem]) -> None:
        ((key, work_item),) = batch.items()
        (partition, lane), reads, after = key, self._tools.reads, ""
        if self._is_crowded(lane):
            self.sweeps.done(key, work_item, RETRY_SECONDS)
            return
        while True:
            query = DeviceListQuery(after, only_owed=lane == OWED)
            page = await reads.page(reads.keys[partition], query, DeviceList)
            if page is None:
                self.sweeps.done(key, work_item, RETRY_SECONDS)
                return
            for uid, row in page.devices:
                target, gaps = target_of(uid, row), work_item.gaps
                if lane == OWED:
                    gaps = {EVERY_PARTITION: row.owed_ms}
                    self.marks.setdefault(target, 0)
                if lane in (OWED, EVERY_LANE, target.lane):
                    self.add(
                        target, WorkItem(work_item.taken_at, recounts=True, gaps=gaps, is_bulk=True)
                    )
            if not (after := page.next):
                self.sweeps.done(key)
                return
            while self._is_crowded(lane):
                await asyncio.sleep(RETRY_SECONDS)

    def _is_crowded(self, lane: str) -> bool:
        return lane in self._lanes and len(self._lanes[lane].stage) >= LANE_DEVICES_MAX // 2

    async def _work(self, batch: dict[Target, WorkItem]) -> None:
        lane = self._lanes[next(iter(batch)).lane]
        if len(lane.failed_uids) >= LANE_CALLS_MAX:
            await asyncio.sleep(FAILING_LANE_SECONDS)
        await self._planner.hand_out(batch, partial(self._carry_out_all, lane))

    async def _carry_out_all(self, lane: _Lane, plans: list[DevicePlan]) -> None:
        until = asyncio.get_running_loop().time() + PLAN_SECONDS_MAX
        await asyncio.gather(*(self._carry_out(lane, plan, until) for plan in plans))

    async def _carry_out(self, lane: _Lane, plan: DevicePlan, until: float) -> None:
        row, answer = plan.row, None
        if row is not None and plan.has_lost_token:
            await self._tools.drop(plan.target, row)
        elif row is not None and (plan.due or self._needs_badge(plan, row)):
            async with lane.bulk_calls if plan.work_item.is_bulk else nullcontext(), lane.calls:
                answer = await self._call(plan, row, until)
            if answer is None:
                lane.failed_uids.clear()
            elif len(lane.failed_uids) < LANE_CALLS_MAX:
                lane.failed_uids.add(plan.target.uid)
        runs = plan.later_runs | {due.name: due.run for due in plan.due}
        if plan.is_counted and not runs and not plan.later_gaps:
            lane.stage.done(plan.target, pause=plan.pause)
            return
        work_item, pause = plan.work_item, RETRY_SECONDS / 2
        if answer is not None:
            pause = max(
                growing_pause(work_item.failures, 1, RETRY_SECONDS_MAX),
                answer.retry_after_ms / 1_000,
            )
        recounts, failures = not plan.is_counted, 0 if answer is None else work_item.failures + 1
        rest = WorkItem(
            work_item.taken_at, runs, recounts, plan.later_gaps, work_item.is_bulk, failures
        )
        age = asyncio.get_running_loop().time() - work_item.taken_at
        gives_up = not runs and not plan.later_gaps and age > self._tools.settings.ttl_seconds
        lane.stage.done(plan.target, None if gives_up else rest, max(pause, plan.pause))

    def _needs_badge(self, plan: DevicePlan, row: DeviceRow) -> bool:
        if not plan.is_counted or not device_of(row).takes_badge_updates:
            return False
        known = self._badges.get(plan.target)
        if known is None or known[1] != row.serial:
            return plan.work_item.recounts or plan.has_quiet_news
        return known[0] != plan.badge

    async def _call(self, plan: DevicePlan, row: DeviceRow, until: float) -> Answer | None:
        """Make the calls of a plan, and leave the unfinished part in the plan. Return the answer
        that asks for a retry, if there is one."""
        tools, target, loop = self._tools, plan.target, asyncio.get_running_loop()
        while loop.time() < until:
            self._badges[target] = (plan.badge, row.serial)
            if plan.due:
                due = plan.due[0]
                what = plan.notification(due, with_content=tools.settings.content)
                answer, _ = await tools.send(target, row, what, (due.name, due.run))
            else:
                answer, _ = await tools.send(target, row, BadgeUpdate(target.uid, plan.badge))
            if answer.outcome is not Outcome.SENT:
                self.forget_badge(target)
            if answer.outcome is Outcome.RETRY:
                plan.is_counted = False
                return answer
            plan.due = [] if answer.outcome is Outcome.DEAD else plan.due[1:]
            if not plan.due:
                return None
        plan.is_counted = False
        return None
