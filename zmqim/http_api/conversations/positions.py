"""Collects how far the members of a channel have read, and announces a position that moved.

Each position is only in its reader's partition. So marking as read costs the same in a channel of
any size, and counting the readers costs up to two look-ups for each member.
"""

from __future__ import annotations

import asyncio
from contextlib import nullcontext
from typing import Final, NamedTuple

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import members_channel, named_in, route_key_of_channel, route_key_of_user
from zmqim.chat.encoding import encode
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.receipts.model import (
    POSITIONS_PER_QUERY_MAX,
    Announced,
    AnnounceRead,
    Positions,
    PositionsQuery,
)
from zmqim.chat.results import decode_result
from zmqim.errors import WireError
from zmqim.http_api.calls.problems import Problem, bad_request
from zmqim.http_api.partitions.requests import PartitionCalls
from zmqim.limits import READ_DEADLINE_MS
from zmqim.ring.partitions import partition_of

RECEIPT_MEMBERS_MAX: Final = 100_000
"""Maximum number of members of a channel with receipts. When reached: the call is refused."""
MEMBERS_AT_ONCE_MAX: Final = 2_000
"""Maximum number of positions that one call reads at a time. When reached: the call reads them in
rounds, and takes turns with the gateway's other large calls."""
ANNOUNCE_DEADLINE_MS: Final = 500
"""Maximum time for which a call tries to announce a position. When reached: no event is sent."""
SKIPPED_ANNOUNCEMENTS: Final = 100
"""Number of positions that a gateway does not announce after it has found a channel too large."""
LARGE_CHANNELS_MAX: Final = 10_000
"""Maximum number of such channels that a gateway remembers. When reached: it forgets all."""


class Position(NamedTuple):
    """A member's last read sequence, and whether a message is among the member's unread ones."""

    read: int
    is_unread: bool


class ReadPositions:
    """The read positions of channels, for the calls of one gateway."""

    def __init__(self, partitions: PartitionCalls, partition_count: int) -> None:
        self._partitions = partitions
        self._partition_count = partition_count
        self._skips_left: dict[tuple[int, str], int] = {}

    async def announce(self, read: AnnounceRead) -> None:
        """Send the event of a stored position. Ignore a failure: the event is only a hint."""
        channel = read.channel_type, read.channel_id
        if skips := self._skips_left.pop(channel, 0):
            self._skips_left[channel] = skips - 1
        else:
            await self._partitions.hint(self._send_event(channel, read))

    async def _send_event(self, channel: tuple[int, str], read: AnnounceRead) -> None:
        answer = await self._partitions.port.ask(
            ItemKind.READ, route_key_of_channel(*channel), encode(read), ANNOUNCE_DEADLINE_MS
        )
        try:
            result = decode_result(answer.result) if answer.code == OutcomeCode.DONE else None
        except WireError:
            self._partitions.port.count("wire_errors")
            return
        if isinstance(result, Announced) and result.is_too_large:
            if len(self._skips_left) >= LARGE_CHANNELS_MAX:
                self._skips_left.clear()
            self._skips_left[channel] = SKIPPED_ANNOUNCEMENTS

    async def of_members(
        self, channel_type: int, channel_id: str, sequence: int
    ) -> dict[str, Position]:
        """Return the position of each present member towards the message `sequence`, by uid."""
        # Under /me/, each read has its own deadline, and the gate bounds each wait for a turn.
        seconds = None if self._partitions.serves_users else READ_DEADLINE_MS / 1_000
        try:
            async with asyncio.timeout(seconds):
                return await self._collect(channel_type, channel_id, sequence)
        except TimeoutError:
            raise _unavailable() from None

    async def _collect(
        self, channel_type: int, channel_id: str, sequence: int
    ) -> dict[str, Position]:
        group = members_channel(channel_type, channel_id)
        found: dict[str, Position] = {}
        after = ""
        while True:
            async with self._partitions.large_round() if after else nullcontext():
                query = MembersQuery(*group, after, MEMBERS_AT_ONCE_MAX)
                page = await self._partitions.members(route_key_of_channel(*group), query)
                if page.count > RECEIPT_MEMBERS_MAX:
                    raise bad_request(
                        f"a channel of more than {RECEIPT_MEMBERS_MAX} members has no receipts",
                        "read the position of one user with /conversation/syncByChannels",
                    )
                uids = {*page.uids, *named_in(channel_type, channel_id)}
                found |= await self._read(channel_type, channel_id, uids, sequence)
            after = page.next_after
            if not after:
                return found

    async def _read(
        self, channel_type: int, channel_id: str, uids: set[str], sequence: int
    ) -> dict[str, Position]:
        by_partition: dict[int, list[str]] = {}
        for uid in uids:
            partition = partition_of(route_key_of_user(uid), self._partition_count)
            by_partition.setdefault(partition, []).append(uid)
        queries = [
            (route_key_of_user(portion[0]), PositionsQuery(channel_type, channel_id, portion))
            for together in by_partition.values()
            for portion in _portions(together)
        ]
        found: dict[str, Position] = {}
        for portion, answer in await self._ask(queries):
            for uid, read, floor in zip(portion, answer.sequences, answer.floors, strict=True):
                found[uid] = Position(read, floor < sequence)
        # Only the channel knows who has written after the message, and who cannot see it.
        named = named_in(channel_type, channel_id)
        doubtful = [uid for uid, one in found.items() if one.is_unread or uid in named]
        key = route_key_of_channel(channel_type, channel_id)
        queries = [
            (key, PositionsQuery(channel_type, channel_id, portion, in_channel=True))
            for portion in _portions(doubtful)
        ]
        for portion, answer in await self._ask(queries) if queries else []:
            for uid, floor, hidden in zip(portion, answer.floors, answer.hidden, strict=False):
                read = found[uid].read if hidden < sequence else 0
                found[uid] = Position(read, found[uid].is_unread and floor < sequence)
        return found

    async def _ask(
        self, queries: list[tuple[bytes, PositionsQuery]]
    ) -> list[tuple[list[str], Positions]]:
        """Return the uids and the answer of each query."""
        answers = await self._partitions.read_each(queries, Positions)
        found = []
        for (_, query), answer in zip(queries, answers, strict=True):
            if isinstance(answer, Problem):
                raise _unavailable()
            found.append((query.uids, answer))
        return found


def _portions(uids: list[str]) -> list[list[str]]:
    size = POSITIONS_PER_QUERY_MAX
    return [uids[first : first + size] for first in range(0, len(uids), size)]


def _unavailable() -> Problem:
    return Problem(
        503,
        "unavailable",
        "the read positions of some members are not available now",
        hint="try again",
    )
