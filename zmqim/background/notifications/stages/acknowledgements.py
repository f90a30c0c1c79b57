"""Lets the work item of an absent device pass, and gives a connected device time to acknowledge.

The notifier asks all gateways, because a device may have acknowledged a message and left.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from typing import Final, NamedTuple

import msgspec

from zmqim.background.notifications.port import live_gateways
from zmqim.background.notifications.records import NotificationState
from zmqim.background.notifications.stages.delivery import Delivery
from zmqim.background.notifications.stages.stage import Stage
from zmqim.background.notifications.tools import Tools
from zmqim.background.notifications.work_items import Name, Target, WorkItem, device_of, target_of
from zmqim.bus.messages import CallKind
from zmqim.chat.features.devices.model import DeviceRow
from zmqim.chat.features.news.model import Run
from zmqim.errors import DeadlinePassed
from zmqim.gateway.outbound.receipt_values import ABSENT, ACKNOWLEDGED, WAITING, ReceiptWanted

RECEIPTS_MS: Final = (400, 2_000)
"""Time for a gateway's first answer, and for its answer after `wait_ms`. Without an answer, the
gateway's devices have not acknowledged."""
WATCHED_DEVICES_MAX: Final = 100_000
"""Maximum number of devices whose acknowledgements the notifier waits for. When reached: further
devices count as absent."""
_BATCH: Final = 500


class _Login(NamedTuple):
    target: Target
    device_flag: int
    device_id: str


class _Question(NamedTuple):
    login: _Login
    name: Name
    run: Run


class Acknowledgements:
    """Passes the unacknowledged part of each work item to the delivery."""

    def __init__(self, tasks: asyncio.TaskGroup, tools: Tools, delivery: Delivery) -> None:
        self.stage: Stage[_Login] = Stage(tasks, self._work, _BATCH, 20 * _BATCH)
        self._tools = tools
        self._delivery = delivery

    def add(self, uid: str, row: DeviceRow, work_item: WorkItem) -> None:
        target = target_of(uid, row)
        if work_item.recounts and not device_of(row).takes_badge_updates:
            # A browser hears of a read only with its next notification.
            recalls = work_item.recalls if self._tools.settings.replace_recalled else ()
            work_item = work_item._replace(recounts=self._delivery.may_show(target, recalls))
        if work_item.runs and len(self.stage) < WATCHED_DEVICES_MAX:
            self.stage.add(_Login(target, row.device_flag, row.device_id), work_item)
        elif work_item.runs or work_item.recounts:
            self._delivery.add(target, work_item)

    async def _work(self, batch: dict[_Login, WorkItem]) -> None:
        waiting = await self._settle(batch, is_last=False)
        if waiting:
            newest_ms = max(
                run.last_ms for work_item in waiting.values() for run in work_item.runs.values()
            )
            age_ms = max(0, self._tools.wall_ms() - newest_ms)
            await asyncio.sleep(max(0, self._tools.settings.wait_ms - age_ms) / 1_000)
            await self._settle(waiting, is_last=True)

    async def _settle(
        self, batch: dict[_Login, WorkItem], *, is_last: bool
    ) -> dict[_Login, WorkItem]:
        """Ask the gateways, and return the work items of the devices that may still acknowledge."""
        asked = [
            _Question(login, *one)
            for login, work_item in batch.items()
            for one in work_item.runs.items()
        ]
        states: list[int] = []
        for first in range(0, len(asked), _BATCH):
            states += await self._states_of(asked[first : first + _BATCH], RECEIPTS_MS[is_last])
        left: dict[_Login, dict[Name, Run]] = {login: {} for login in batch}
        connected = set()
        for (login, name, run), state in zip(asked, states, strict=True):
            if state == ACKNOWLEDGED:
                self._tools.skip(login.target, NotificationState.ACKNOWLEDGED, name, run)
                self._delivery.forget_badge(login.target)  # The open app sets its own badge.
                continue
            left[login][name] = run
            if state == WAITING and not is_last:
                connected.add(login)
        waiting = {}
        for login, runs in left.items():
            work_item = batch[login]._replace(runs=runs)
            if login in connected:
                waiting[login] = work_item
                continue
            if runs or work_item.recounts:
                self._delivery.add(login.target, work_item)
            self.stage.done(login)
        return waiting

    async def _states_of(self, asked: list[_Question], deadline_ms: int) -> list[int]:
        port, wall_ms = self._tools.port, self._tools.wall_ms()
        wanted = [
            ReceiptWanted(target.uid, flag, device_id, *name, run.last, wall_ms - run.last_ms)
            for (target, flag, device_id), name, run in asked
        ]
        body = msgspec.msgpack.encode(wanted)
        calls = {
            name: port.call_gateway(name, int(CallKind.RECEIPTS), body, deadline_ms)
            for name in live_gateways(port)
        }
        states = [ABSENT] * len(wanted)
        silent: set[str] = set()
        for gateway, call in calls.items():
            answer = (await call).result
            if len(answer) == len(states):
                states = list(map(max, states, answer))
            else:
                silent.add(gateway)
        if silent:
            with suppress(DeadlinePassed):
                sessions = await port.online_sessions(sorted({one.uid for one in wanted}))
                there = {(one.uid, one.device_flag) for one in sessions if one.gateway in silent}
                for number, one in enumerate(wanted):
                    if (one.uid, one.device_flag) in there:
                        states[number] = max(states[number], WAITING)
        return states
