"""The gateway's part of parking (`zmqim.chat.features.parking.model`).

Parking only saves later work. If a step fails, the lists stay as they are, and the call goes on.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import route_key_of_channel, route_key_of_user
from zmqim.chat.encoding import encode
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.parking.model import (
    LIST_TYPE,
    LISTS_AT_ONCE_MAX,
    AcceptedLists,
    ParkLists,
    SeenList,
    WatchLists,
)
from zmqim.chat.queries import OutboxQuery
from zmqim.chat.results import CommandsOf, decode_result
from zmqim.chat.views.command_list import wanted_of
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.partitions.channel_reader import ChannelReader
from zmqim.http_api.partitions.requests import PartitionCalls

UNPARKED_LISTS_MAX: Final = 16
"""Maximum number of a user's lists of receivers that each sync reads. When reached: the sync parks
the lists."""
PARKING_WAIT_MS: Final = 2_000
"""Maximum time that a sync waits for one step of parking. When reached: a later sync parks."""
WAKING_WAIT_MS: Final = 1_000
"""Maximum time that a stored send to a list waits until the receivers' partitions know of it. When
reached: the call answers, and a sync shows the message a little later."""


async def wait_for_waking(partitions: PartitionCalls, key: bytes) -> None:
    """Wait until the next sync of each receiver finds a message that a list has just stored."""
    await partitions.port.ask(ItemKind.READ, key, encode(OutboxQuery(0)), WAKING_WAIT_MS)


class ListParker:
    """Parks lists of one user during one call, until a step fails."""

    def __init__(self, partitions: PartitionCalls, channels: ChannelReader, uid: str) -> None:
        self._port = partitions.port
        self._channels = channels
        self._uid = uid
        self._has_failed = False

    async def park(self, rows: Sequence[ConversationRow], *, are_queued: bool = False) -> set[str]:
        """Park the lists, and return the ids of the parked lists. Lists that `are_queued` get
        their right places in the queue, also if they can no longer be parked."""
        if self._has_failed:
            return set()
        wanted = [wanted_of(self._uid, row) for row in rows]
        try:
            answers = await self._channels.commands(wanted, 1, for_parking=True)
        except Problem:
            self._has_failed = True
            return set()
        both = [(_seen(row, one), one.can_watch) for row, one in zip(rows, answers, strict=True)]
        watched = await self._watch([seen for seen, can_watch in both if can_watch])
        lists = [
            replace(seen, is_watched=seen.channel_id in watched)
            for seen, _ in both
            if are_queued or seen.channel_id in watched
        ]
        parked: set[str] = set()
        for some in _portions(lists):
            parked |= await self._write(
                [(route_key_of_user(self._uid), ParkLists(self._uid, some))]
            )
        return parked

    async def _watch(self, lists: list[SeenList]) -> set[str]:
        by_partition: dict[int, list[SeenList]] = defaultdict(list)
        for seen in lists:
            by_partition[self._channels.place_of(LIST_TYPE, seen.channel_id)].append(seen)
        writes = [
            (route_key_of_channel(LIST_TYPE, some[0].channel_id), WatchLists(self._uid, some))
            for together in by_partition.values()
            for some in _portions(together)
        ]
        return await self._write(writes)

    async def _write(self, writes: Sequence[tuple[bytes, WatchLists | ParkLists]]) -> set[str]:
        """Send the operations at the same time, and return the ids of the accepted lists."""
        if self._has_failed:
            return set()
        asked = [
            self._port.ask(ItemKind.WRITE, key, encode(operation), PARKING_WAIT_MS)
            for key, operation in writes
        ]
        accepted: set[str] = set()
        for one in asked:
            answer = await one
            result = decode_result(answer.result) if answer.code == OutcomeCode.DONE else None
            if isinstance(result, AcceptedLists):
                accepted.update(result.channel_ids)
            else:
                self._has_failed = True
        return accepted


def _seen(row: ConversationRow, answer: CommandsOf) -> SeenList:
    oldest = answer.oldest if row.present or row.bound else 0
    return SeenList(row.channel_id, answer.last_sequence, oldest, row.hlc, row.bound)


def _portions(lists: list[SeenList]) -> list[list[SeenList]]:
    size = LISTS_AT_ONCE_MAX
    return [lists[first : first + size] for first in range(0, len(lists), size)]
