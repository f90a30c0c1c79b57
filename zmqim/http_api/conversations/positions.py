"""Collects how far the members of a channel have read, and announces a position that moved.

Each position is only in its reader's partition. So marking as read costs the same in a channel of
any size, and counting the readers costs up to two look-ups for each member.
"""

from __future__ import annotations

from contextlib import nullcontext
from typing import Final, NamedTuple

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import members_channel, named_in, route_key_of_channel, route_key_of_user
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.receipts.model import (
    POSITIONS_PER_QUERY_MAX,
    AnnounceReads,
    Positions,
    PositionsQuery,
)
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


class Position(NamedTuple):
    """A member's last read sequence, and whether a message is among the member's unread ones."""

    read: int
    is_unread: bool


async def announce(caller: Caller, channel: Channel, uid: str, sequence: int) -> None:
    """Send the events of a stored position. Ignore a failure: the events are only hints."""
    key, furthest = route_key_of_channel(*channel), caller.shared.furthest_reads

    async def send() -> None:
        reads = furthest.reads_of(*channel, {uid: sequence})
        body = encode(AnnounceReads([reads]))
        answer = await caller.ask(ItemKind.READ, key, body, ANNOUNCE_DEADLINE_MS)
        if answer.code == OutcomeCode.DONE:
            furthest.note(reads)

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


async def position_of_peer(caller: Caller, channel: Channel, peer: str) -> tuple[int, int]:
    """Return the last sequence that one user of a person channel has read, and the last one that
    was for an erased owner of the uid. Both reads travel at the same time."""
    queries = [
        (route_key_of_user(peer), PositionsQuery(*channel, [peer])),
        (route_key_of_channel(*channel), PositionsQuery(*channel, [peer], in_channel=True)),
    ]
    (_, own), (_, shared) = await _ask(caller, queries)
    return own.sequences[0], max(shared.hidden, default=0)


async def _collect(caller: Caller, channel: Channel, sequence: int) -> dict[str, Position]:
    if channel[0] == ChannelType.PERSON:
        return await _read(caller, channel, set(named_in(*channel)), sequence)
    group = members_channel(*channel)
    found: dict[str, Position] = {}
    after = ""
    while True:
        async with caller.large_round() if after else nullcontext(caller) as reader:
            query = MembersQuery(*group, after, MEMBERS_AT_ONCE_MAX)
            page = await reader.members(query)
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
