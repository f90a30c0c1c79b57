"""Queries of read receipts."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Query, Result
from zmqim.chat.schema.checks import check_channel_type, check_count, check_ids
from zmqim.chat.schema.feature import Feature, QueryKind

READ_EVENT: Final = "message_read"
POSITIONS_PER_QUERY_MAX: Final = 500
"""Maximum number of uids in a `PositionsQuery`. When reached: the gateway sends several."""
READ_EVENT_MEMBERS_MAX: Final = 100
"""Maximum number of members of a channel with read events. Their number grows with the square of
the members. When reached: clients get no such events, and call /message/receipts."""


class PositionsQuery(Query, tag=100, frozen=True):
    """Ask how far users of one partition have read a channel. Answer: `Positions`."""

    channel_type: int
    channel_id: str
    uids: list[str]
    in_channel: bool = False
    """True in a query to the channel's partition, about any users. The answer has no sequences."""


class Positions(Result, tag=100, frozen=True):
    """The last read sequence of each uid in the query."""

    sequences: list[int]
    floors: list[int] = msgspec.field(default_factory=list)
    """For each uid: no message up to this sequence is unread, as far as this partition knows
    (`zmqim.chat.features.conversations.unread`)."""
    hidden: list[int] = msgspec.field(default_factory=list)
    """With `in_channel`, for each uid: the last sequence that was for an erased owner."""


class AnnounceRead(Query, tag=101, frozen=True):
    """Tell the online members that `uid` has read up to `sequence`. Answer: `Announced`.

    This is a query because the channel's partition stores nothing.
    """

    channel_type: int
    channel_id: str
    uid: str
    sequence: int


class Announced(Result, tag=101, frozen=True):
    """`notice` is the encoded notice that the leader gives to a router, or empty."""

    is_too_large: bool = False
    notice: bytes = b""


def _check_channel(query: PositionsQuery | AnnounceRead) -> None:
    check_channel_type(query.channel_type)
    check_ids(query)


def _check_positions(query: PositionsQuery) -> None:
    _check_channel(query)
    check_count(query.uids, POSITIONS_PER_QUERY_MAX, "uids in one query")


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[
        QueryKind(PositionsQuery, _check_positions, is_small=True),
        QueryKind(AnnounceRead, _check_channel, is_small=True),
    ],
    results=[Positions, Announced],
)
