"""Calls the push services. Each *destination* (a service, or an app at a service) has its own
queue, so a slow destination delays no other.

A *work item* says what a device may still need, and a *plan* lists the pushes for it. A *sweep*
scans all devices of a partition, when their work items were lost or did not fit into the queue.

A device has one call at a time, so its badges arrive in the order of their counting.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator
from contextlib import nullcontext
from functools import partial
from typing import Final

from lru import LRU

from zmqim.base.backoff import growing_pause
from zmqim.chat.features.devices.model import DeviceListQuery, DeviceRow
from zmqim.gateway.notifications.screens import Screens
from zmqim.gateway.notifications.services.values import Answer, Outcome
from zmqim.gateway.notifications.stages.plans import DevicePlan, Planner
from zmqim.gateway.notifications.stages.pushes import alerts_of, due_of, push_of, screen_after
from zmqim.gateway.notifications.stages.stage import RETRY_SECONDS, Stage
from zmqim.gateway.notifications.tallies import Tallies
from zmqim.gateway.notifications.tools import Tools
from zmqim.gateway.notifications.work_items import (
    EVERY_PARTITION,
    Name,
    Payload,
    Target,
    WorkItem,
    device_of,
    target_of,
)

DESTINATION_CALLS_MAX: Final = 64
"""Maximum number of open calls per service. When reached: other devices wait. Large channels get
three quarters of these calls."""
DESTINATION_DEVICES_MAX = 100_000
"""Maximum number of devices that wait for one service. When reached: the notifier finds the other
devices later, by reading all devices. Large channels fill only three quarters of this capacity."""
PLAN_SECONDS_MAX: Final = 2.0
"""Maximum time from reading a conversation to calling the service. When reached: the notifier
reads again, because the message may be read or recalled by now."""
RETRY_SECONDS_MAX: Final = 30
"""Maximum pause before a notification is retried, unless its service asks for more. The pause
begins at 1 s and doubles. When reached: the pause stops doubling."""
FAILING_DESTINATION_SECONDS: Final = 2.0
"""Pause before each batch for a service that has failed for DESTINATION_CALLS_MAX users in a
row."""
KNOWN_BADGES_MAX: Final = 200_000
"""Maximum number of devices whose badge the notifier remembers. When reached: it forgets the
oldest, and may send this badge again."""
EVERY_DESTINATION: Final = "*"
OWED: Final = ""
"""In place of a destination, a sweep can name all devices, or those with `DeviceRow.owed_ms`."""
_BATCH: Final = 256
_SWEEPS_AT_ONCE: Final = 4


class _Destination:
    def __init__(self, stage: Stage[Target]) -> None:
        self.stage = stage
        self.calls = asyncio.Semaphore(DESTINATION_CALLS_MAX)
        self.bulk_calls = asyncio.Semaphore(DESTINATION_CALLS_MAX * 3 // 4)
        self.failed_uids: set[str] = set()
        """The users whose calls have failed since the last success, at most
        DESTINATION_CALLS_MAX."""


class Delivery:
    """The work items of all devices."""

    def __init__(self, tasks: asyncio.TaskGroup, tools: Tools) -> None:
        self.sweeps: Stage[tuple[int, str]] = Stage(tasks, self._sweep, 1, _SWEEPS_AT_ONCE)
        """By partition and destination: work items of all devices there."""
        self.marks: dict[Target, int] = {}
        """The `owed_ms` of the devices that may have one. 0 if the value is in doubt."""
        self.tallies = Tallies()
        self.screens = Screens()
        self._tasks = tasks
        self._tools = tools
        self._planner = Planner(tools, self.screens, self.tallies)
        self._destinations: dict[str, _Destination] = {}
        self._badges: LRU[Target, tuple[int, int]] = LRU(KNOWN_BADGES_MAX)
        """The last badge of each device, with the serial of its registration."""

    def __contains__(self, target: Target) -> bool:
        return target in self._destination(target.destination).stage

    def work_items(self) -> Iterator[tuple[Target, WorkItem]]:
        for destination in self._destinations.values():
            yield from destination.stage.work_items()

    def add(self, target: Target, work_item: WorkItem) -> None:
        """Queue a device's work item. If its destination's queue is full, schedule a sweep
        instead."""
        stage = self._destination(target.destination).stage
        if (
            target in stage
            or len(stage) < DESTINATION_DEVICES_MAX * (3 if work_item.is_bulk else 4) // 4
        ):
            stage.add(target, work_item)
            return
        self._tools.port.count("notifications_put_off")
        partition = self._tools.reads.partition_of_user(target.uid)
        gaps = {EVERY_PARTITION: work_item.since_ms(self._tools.wall_ms())}
        self.sweeps.add((partition, target.destination), WorkItem(work_item.taken_at, gaps=gaps))

    def may_show(self, target: Target, row: DeviceRow, names: Iterable[Name]) -> bool:
        """Return True if the device may show one of these conversations, now or in a moment. That
        is so if this notifier has sent its notification, if the device has queued work, or if the
        device was registered while an earlier notifier handled the channel."""
        shown, partition_of = self.screens.of(target).shown, self._tools.reads.partition_of_channel
        return any(
            name in shown
            or target in self
            or row.first_ms <= self.screens.earlier_ms(partition_of(name))
            for name in names
        )

    def forget_badge(self, target: Target) -> None:
        """Forget which badge the device shows, so that the next recount sends it even if it is
        unchanged."""
        self._badges.pop(target, None)

    def forget_badges(self) -> None:
        """Forget which badges all devices show, so that each next recount sends its badge."""
        self._badges.clear()

    def _destination(self, name: str) -> _Destination:
        if name not in self._destinations:
            self._destinations[name] = _Destination(
                Stage(self._tasks, self._work, _BATCH, 3 * _BATCH)
            )
        return self._destinations[name]

    async def _sweep(self, batch: dict[tuple[int, str], WorkItem]) -> None:
        """Scan the devices of one partition, and queue a bulk work item for each that matches.

        The key's destination can also be EVERY_DESTINATION, or OWED for the devices whose row says
        that they lack notifications since `owed_ms`. `gaps` tells the planner from which time
        unread messages may lack their notification.
        """
        ((key, work_item),) = batch.items()
        (partition, destination), reads, after = key, self._tools.reads, ""
        if self._is_crowded(destination):
            self.sweeps.done(key, work_item, RETRY_SECONDS)
            return
        while True:
            query = DeviceListQuery(after, only_owed=destination == OWED)
            page = await reads.try_read(query.at(partition))
            if page is None:
                self.sweeps.done(key, work_item, RETRY_SECONDS)
                return
            for uid, row in page.devices:
                target, gaps = target_of(uid, row, self._tools.settings), work_item.gaps
                if destination == OWED:
                    gaps = {EVERY_PARTITION: row.owed_ms}
                    self.marks.setdefault(target, 0)
                if destination in (OWED, EVERY_DESTINATION, target.destination):
                    self.add(
                        target, WorkItem(work_item.taken_at, recounts=True, gaps=gaps, is_bulk=True)
                    )
            if not (after := page.next):
                self.sweeps.done(key)
                return
            while self._is_crowded(destination):
                await asyncio.sleep(RETRY_SECONDS)

    def _is_crowded(self, destination: str) -> bool:
        """Return True if the destination's queue is at least half full, so that a sweep must
        wait."""
        return (
            destination in self._destinations
            and len(self._destinations[destination].stage) >= DESTINATION_DEVICES_MAX // 2
        )

    async def _work(self, batch: dict[Target, WorkItem]) -> None:
        """Plan and send the pushes for a batch of devices. Pause first if the destination is
        failing."""
        destination = self._destinations[next(iter(batch)).destination]
        if len(destination.failed_uids) >= DESTINATION_CALLS_MAX:
            await asyncio.sleep(FAILING_DESTINATION_SECONDS)
        await self._planner.hand_out(batch, partial(self._carry_out_all, destination))

    async def _carry_out_all(self, destination: _Destination, plans: list[DevicePlan]) -> None:
        """Send the pushes of these plans concurrently. The plans expire after PLAN_SECONDS_MAX."""
        until = asyncio.get_running_loop().time() + PLAN_SECONDS_MAX
        await asyncio.gather(*(self._carry_out(destination, plan, until) for plan in plans))

    async def _carry_out(self, destination: _Destination, plan: DevicePlan, until: float) -> None:
        """Send the pushes of one device's plan, and queue the unfinished rest for a retry. After
        the time `until`, the plan is too old to be sent.

        `waits` has the retry time of each push that has failed by itself. If only such pushes
        remain, the device is parked until the first is due, or until new work arrives. A rest
        without new messages is dropped after `ttl_seconds`. A device whose token now belongs to
        another user is deleted.
        """
        row, answer, loop = plan.row, None, asyncio.get_running_loop()
        waits = dict(plan.work_item.waits)
        if row is not None and plan.has_lost_token:
            await self._tools.drop(plan.target, row)
            waits = {}
        elif row is None:
            waits = {} if plan.is_counted else waits
        elif ready := self._ready(plan, row, waits):
            async with (
                destination.bulk_calls if plan.work_item.is_bulk else nullcontext(),
                destination.calls,
            ):
                answer = await self._call(plan, row, ready, waits, until)
            if answer is None:
                destination.failed_uids.clear()
            elif len(destination.failed_uids) < DESTINATION_CALLS_MAX:
                destination.failed_uids.add(plan.target.uid)
        runs = plan.later_runs | {due.name: due.run for due in plan.due}
        is_planned = plan.is_counted and not plan.later_runs and not plan.later_gaps
        if is_planned and not waits:
            destination.stage.done(plan.target, pause=plan.pause)
            return
        work_item, pause = plan.work_item, RETRY_SECONDS / 2
        if answer is not None:
            pause = growing_pause(work_item.failures, 1, RETRY_SECONDS_MAX)
            if not answer.concerns_payload:
                pause = max(pause, answer.retry_after_ms / 1_000)
        rest = work_item._replace(
            runs=runs,
            recounts=not plan.is_counted or bool(waits),
            gaps=plan.later_gaps,
            failures=0 if answer is None else work_item.failures + 1,
            waits=waits,
        )
        age = loop.time() - work_item.taken_at
        if not runs and not plan.later_gaps and age > self._tools.settings.ttl_seconds:
            destination.stage.done(plan.target, pause=max(pause, plan.pause))
        elif is_planned:
            rest_pause = max(pause, min(waits.values()) - loop.time())
            destination.stage.park(plan.target, rest, plan.pause, rest_pause)
        else:
            destination.stage.done(plan.target, rest, max(pause, plan.pause))

    def _ready(
        self, plan: DevicePlan, row: DeviceRow, waits: dict[Payload, float]
    ) -> list[Payload]:
        """Return the pushes that may go now, in the order of sending. `Payload(None, badge)` is a
        badge update.

        `waits` has the retry time of each push that has failed by itself. Remove those that are no
        longer needed, unless the plan is incomplete.
        """
        now, needed = asyncio.get_running_loop().time(), alerts_of(plan)
        has_alert = any(waits.get(one, 0) <= now for one in needed)
        # An alert has the badge and `done` too, but it wakes no app that could remove the
        # notifications in `done`.
        if (not has_alert and self._needs_badge(plan, row)) or self._needs_waking(plan, row):
            needed.append(Payload(None, plan.badge))
        if plan.is_counted:
            for one in waits.keys() - needed:
                del waits[one]
        # A push that fails again and again must not stand before the others.
        turns = {one: waits.get(one, 0) for one in needed if waits.get(one, 0) <= now}
        if (badge := Payload(None, plan.badge)) in turns:  # It removes the replacements too.
            turns[badge] = max(
                turn for one, turn in turns.items() if one.is_recalled or one == badge
            )
        return sorted(turns, key=turns.__getitem__)

    def _needs_waking(self, plan: DevicePlan, row: DeviceRow) -> bool:
        """Return True if the device shows a notification that should go (`plan.done`), and a badge
        update can wake the app to remove it. The badge must be fully counted."""
        is_shown = not plan.screen.shown.keys().isdisjoint(plan.done)
        return is_shown and plan.is_counted and device_of(row).takes_badge_updates

    def _needs_badge(self, plan: DevicePlan, row: DeviceRow) -> bool:
        """Return True if the device's badge may differ from the planned one, and can be updated. If
        the last badge of this registration (`serial`) is unknown, assume a difference only after a
        recount or after messages without a notification."""
        if not plan.is_counted or not device_of(row).takes_badge_updates:
            return False
        known = self._badges.get(plan.target)
        if known is None or known[1] != row.serial:
            return plan.work_item.recounts or plan.has_quiet_messages
        return known[0] != plan.badge

    async def _call(
        self,
        plan: DevicePlan,
        row: DeviceRow,
        ready: list[Payload],
        waits: dict[Payload, float],
        until: float,
    ) -> Answer | None:
        """Make the calls of a plan, and leave the unfinished part in the plan and in `waits`.
        Return the answer that asks for a retry, if there is one.

        Setting `is_counted` to False makes the caller plan again: after the deadline `until`, after
        a failure, or if more notifications must be removed than one push can name.
        """
        loop = asyncio.get_running_loop()
        for payload in ready:
            if loop.time() >= until:
                plan.is_counted = False
                break
            answer = await self._send(plan, row, payload)
            if answer.outcome is Outcome.RETRY:
                if answer.concerns_payload:
                    waits[payload] = loop.time() + answer.retry_after_ms / 1_000
                plan.is_counted = False
                return answer
            if answer.outcome is Outcome.DEAD:
                plan.due = []
                waits.clear()
                break
            plan.due = [due for due in plan.due if due.name != payload.name]
            waits.pop(payload, None)
            unnamed = (plan.screen.shown.keys() & plan.done) - plan.recalled.keys()
            if payload.name is None and answer.outcome is Outcome.SENT and unnamed:
                plan.is_counted = False  # The next push names these.
        return None

    async def _send(self, plan: DevicePlan, row: DeviceRow, payload: Payload) -> Answer:
        """Send one push, and remember the badge and the notifications that the device now shows
        (its screen). A push without a reply (`is_in_doubt`) counts as shown if it has a new
        message."""
        tools, target, content = self._tools, plan.target, self._tools.settings.content
        push = push_of(plan, payload, tools.wall_ms(), tools.tenants, with_content=content)
        due = due_of(plan, payload)
        self._badges[target] = (plan.badge, row.serial)
        answer, _ = await tools.send(target, row, push, due and (due.name, due.run))
        if answer.outcome is not Outcome.SENT:
            self.forget_badge(target)
        # In doubt, a new text may have arrived, and its removal may have been lost.
        if answer.outcome is Outcome.SENT or (answer.is_in_doubt and due is not None):
            plan.screen = screen_after(plan, payload, push, with_content=content)
            self.screens.put(target, plan.screen)
            # The screen now has the texts of earlier notifiers, so a retry must not add them again.
            plan.work_item = plan.work_item._replace(deleted_ms=0)
        return answer
