"""Runs the rounds of reminders for the partitions that belong to this gateway."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from contextlib import suppress
from typing import Final

from zmqim.chat.features.followers.model import FollowQuery
from zmqim.chat.features.reminders.model import REMINDERS, EndReminders
from zmqim.gateway.jobs.log_cursor import BEHIND_THE_LOG, poll_pause_ms, wait_for_poll
from zmqim.gateway.jobs.reminders.planner import Planner
from zmqim.gateway.jobs.reminders.sender import Sender
from zmqim.gateway.jobs.reminders.tools import Tools
from zmqim.gateway.partitions.client import PartitionClient
from zmqim.gateway.partitions.refusals import ApiProblem
from zmqim.gateway.webhooks.recipients import Unanswered

ROUND_MS: Final = 5_000
"""Interval of the rounds. A user who reads within this time causes no write."""
_FIRST_RETRY_SECONDS: Final = 0.2


def loops_of(tools: Tools, is_mine: Callable[[int], bool]) -> list[Coroutine[None, None, None]]:
    """Return two coroutines for each partition: one plans reminders, and one sends them. They work
    while `is_mine` is True for the partition, and run until they are cancelled."""
    for counter in ("reminders_sent", "reminders_dropped", "reminders_skipped"):
        tools.port.count(counter, 0)
    partitions = tools.reads.partitions
    pause_ms = max(min(ROUND_MS, tools.reads.after_ms // 4), poll_pause_ms(len(partitions)))
    return [
        loop(tools, partition, is_mine, pause_ms)
        for partition in partitions
        for loop in (_plan, _send)
    ]


async def end_reminders(client: PartitionClient) -> bool:
    """Delete all plans, and let the partitions truncate their logs. Return True if reminders were
    on. Raise `ApiProblem` if a partition does not answer."""
    were_on = False
    for partition in client.partitions:
        query = FollowQuery(REMINDERS, BEHIND_THE_LOG, 1).at(partition)
        while (await client.read(query)).position >= 0:
            were_on = True
            await client.write(EndReminders().at(partition))
    return were_on


async def end_former_reminders(client: PartitionClient) -> None:
    """End the reminders of an earlier topology, so that a later one begins with new messages."""
    while True:
        with suppress(ApiProblem):
            await end_reminders(client)
            return
        await asyncio.sleep(ROUND_MS / 1_000)


async def _plan(
    tools: Tools, partition: int, is_mine: Callable[[int], bool], pause_ms: int
) -> None:
    """Run the planner's rounds for one partition, whenever it belongs to this gateway."""
    planner = Planner(tools, partition)
    while True:
        if not is_mine(partition):
            planner = Planner(tools, partition)
            tools.note_planning(partition, is_stuck=False)
            await wait_for_poll(pause_ms)
            continue
        with suppress(Unanswered):
            if await planner.step():
                continue
        # Messages from before the registration cause no reminder, so retry the registration soon.
        await asyncio.sleep(pause_ms / 1_000 if planner.has_asked else _FIRST_RETRY_SECONDS)


async def _send(
    tools: Tools, partition: int, is_mine: Callable[[int], bool], pause_ms: int
) -> None:
    """Post the due reminders of one partition, whenever it belongs to this gateway."""
    sender, has_more = Sender(tools, partition), False
    while True:
        await wait_for_poll(poll_pause_ms(tools.reads.partition_count) if has_more else pause_ms)
        has_more = False
        tools.forget_failure()
        with suppress(Unanswered):
            has_more = is_mine(partition) and await sender.step()
