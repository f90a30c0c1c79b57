"""Collects how far the members of a channel have read, and announces a position that moved.

Each position is only in its reader's partition. So marking as read costs the same in a channel of
any size, and counting the readers costs up to two look-ups for each member.
"""

from __future__ import annotations

from contextlib import nullcontext
from typing import Final, NamedTuple

from zmqim.chat.channels import members_channel, named_in, route_key_of_channel, route_key_of_user
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.receipts.model import (
    POSITIONS_PER_QUERY_MAX,
    Announced,
    AnnounceRead,
    Positions,
    PositionsQuery,
)
from zmqim.gateway.partitions.asking import try_read
from zmqim.gateway.partitions.grouping import portions
from zmqim.http_api.calls.problems import Problem, bad_request
from zmqim.http_api.partitions.caller import Caller
from zmqim.ids import Channel
from zmqim.limits import READ_DEADLINE_MS

RECEIPT_MEMBERS_MAX: Final = 100_000
"""Maximum number of members of a channel with receipts. When reached: the call is refused."""
MEMBERS_AT_ONCE_MAX: Final = 2_000
"""Maximum number of positions that one call reads at a time. When reached: the call reads them in
rounds, and takes turns with the gateway's other large calls."""
ANNOUNCE_DEADLINE_MS: Final = 500
"""Maximum time for which a call tries to announce a position. When reached: no event is sent."""
SKIPPED_ANNOUNCEMENTS: Final = 100
"""Number of positions that a gateway does not announce after it has found a channel too large."""


class Position(NamedTuple):
    """A member's last read sequence, and whether a message is among the member's unread ones."""

    read: int
    is_unread: bool


async def announce(caller: Caller, read: AnnounceRead) -> None:
    """Send the event of a stored position. Ignore a failure: the event is only a hint."""
    channel, skips_left = (read.channel_type, read.channel_id), caller.shared.announcements_to_skip

    async def send() -> None:
        key = route_key_of_channel(*channel)
        result = await try_read(caller, key, read, Announced, ANNOUNCE_DEADLINE_MS)
        if result is not None and result.is_too_large:
            skips_left[channel] = SKIPPED_ANNOUNCEMENTS

    if skips := skips_left.pop(channel, 0):
        skips_left[channel] = skips - 1
    else:
        await caller.hint(send())


async def positions_of_members(
    caller: Caller, channel: Channel, sequence: int
) -> dict[str, Position]:
    """Return the position of each present member towards the message `sequence`, by uid."""
    try:
        async with caller.timeout(READ_DEADLINE_MS):
            return await _collect(caller, channel, sequence)
    except TimeoutError:
        raise _unavailable() from None


async def _collect(caller: Caller, channel: Channel, sequence: int) -> dict[str, Position]:
    group = members_channel(*channel)
    found: dict[str, Position] = {}
    after = ""
    while True:
        async with caller.large_round() if after else nullcontext(caller) as reader:
            query = MembersQuery(*group, after, MEMBERS_AT_ONCE_MAX)
            page = await reader.members(route_key_of_channel(*group), query)
            if page.count > RECEIPT_MEMBERS_MAX:
                raise bad_request(
                    f"a channel of more than {RECEIPT_MEMBERS_MAX} members has no receipts",
                    "read the position of one user with /conversation/syncByChannels",
                )
            found |= await _read(reader, channel, {*page.uids, *named_in(*channel)}, sequence)
        after = page.next_after
        if not after:
            return found


async def _read(
    caller: Caller, channel: Channel, uids: set[str], sequence: int
) -> dict[str, Position]:
    count, size = caller.partition_count, POSITIONS_PER_QUERY_MAX
    parts = portions(uids, route_key_of_user, count, size)
    queries = [(key, PositionsQuery(*channel, some)) for key, some in parts]
    found: dict[str, Position] = {}
    for portion, answer in await _ask(caller, queries):
        for uid, read, floor in zip(portion, answer.sequences, answer.floors, strict=True):
            found[uid] = Position(read, floor < sequence)
    # Only the channel knows who has written after the message, and who cannot see it.
    named, key = named_in(*channel), route_key_of_channel(*channel)
    doubtful = [uid for uid, one in found.items() if one.is_unread or uid in named]
    queries = [
        (key, PositionsQuery(*channel, doubtful[first : first + size], in_channel=True))
        for first in range(0, len(doubtful), size)
    ]
    for portion, answer in await _ask(caller, queries):
        for uid, floor, hidden in zip(portion, answer.floors, answer.hidden, strict=False):
            read = found[uid].read if hidden < sequence else 0
            found[uid] = Position(read, found[uid].is_unread and floor < sequence)
    return found


async def _ask(
    caller: Caller, queries: list[tuple[bytes, PositionsQuery]]
) -> list[tuple[list[str], Positions]]:
    """Return the uids and the answer of each query."""
    found = []
    for (_, query), answer in zip(queries, await caller.read_each(queries, Positions), strict=True):
        if isinstance(answer, Problem):
            raise _unavailable()
        found.append((query.uids, answer))
    return found


def _unavailable() -> Problem:
    return Problem(
        503,
        "unavailable",
        "the read positions of some members are not available now",
        hint="try again",
    )
