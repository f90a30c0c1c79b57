"""Operations and queries of read marks and read receipts.

A *read mark* is the sequence number up to which a user has read a channel. A `Tick` is the read
receipt for an author: how far somebody else has read.
"""

from __future__ import annotations

from typing import Annotated, Final

import msgspec

from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import Done, Operation, Query, Result, Value
from zmqim.chat.schema.checks import check_channel_type, check_count, check_ids, check_type_of
from zmqim.chat.schema.event_kinds import EventKind
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Omitted, OnDelete, RowKind

READ_EVENT: Final = "message_read"
POSITIONS_PER_QUERY_MAX: Final = 500
"""Maximum number of uids in a `PositionsQuery`. When reached: the gateway sends several."""
MARKS_PER_REQUEST_MAX: Final = 200
"""Maximum number of read marks in one request to a partition. When reached: the gateway sends
several."""
READ_EVENT_MEMBERS_MAX: Final = 100
"""Maximum number of members of a channel in which each member gets each `message_read` event.
When reached: only the reader's devices and the authors get the event, if they have asked for
`details`. Topic: conversations."""

TICKS: Final = RowKind(
    b"rt",
    (KeyPart.CHANNEL,),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DERIVED,
)
TYPES_WITHOUT_TICKS_ROW: Final = (ChannelType.PERSON, ChannelType.AGENT, ChannelType.TEMPORARY)


class TicksRow(Value, frozen=True):
    """Row `rt`: the positions of a channel's two furthest readers."""

    reader: int = 0
    """A short hash of the first reader's uid, so that the row contains no uid after an erasure."""
    first: int = 0
    second: int = 0
    is_complete: bool = False
    """False while members may have positions from before this row."""
    second_reader: int = 0
    left_upto: int = 0
    """A position up to this sequence number may be that of a reader who has left."""


class NoteRead(Operation[Done], tag=171, frozen=True):
    """Tell a channel of a stored mark. The outbox of the reader's partition does this. A gateway
    does it only after it has read the positions of all members, and then `completes` the row."""

    channel_type: int
    channel_id: str
    uid: str
    sequence: int
    completes: bool = False


class TickQuery(Query["Tick"], tag=172, frozen=True):
    """Ask a channel's partition how far others than `uid` have read."""

    channel_type: int
    channel_id: str
    uid: str


class Tick(Result, tag=172, frozen=True):
    """Somebody else has read up to `sequence`. `written` is the user's last message, or 0."""

    sequence: int
    written: int
    is_complete: bool
    is_kept: bool
    """True if the partition accepts a `NoteRead` for this channel."""
    member_count: int = 0
    may_have_left: bool = False
    """True if the reader of `sequence` may be no member any more."""


class ReadMark(Value, frozen=True):
    """`uid` has read a channel up to `sequence`."""

    uid: str
    channel_type: int
    channel_id: str
    sequence: int
    owner: int = -1
    """As in `SendMessage`."""
    ends_upto: int = 0
    """As in `MoveCursor`. The mark of a pushed message has none, because its gateway tells the
    notifier whether the session got the end."""


class Marked(Result, tag=170, frozen=True):
    """The indexes in `MarkRead.marks` of the marks that need a `MoveCursor`."""

    refused: list[int]


class MarkRead(Operation[Marked | Done], tag=170, frozen=True):
    """Move the read positions of users of one partition.

    The gateway has made sure that each user may see the message. A mark creates no row, and ends no
    "mark as unread". So a late duplicate undoes nothing. The result is `Done` if no mark moves a
    row.
    """

    marks: list[ReadMark]


class ReadableQuery(Query["Positions"], tag=171, frozen=True):
    """Ask how far users may mark channels of one partition. Answer: `Positions`, with 0 for a user
    who never was a member."""

    marks: list[ReadMark]


class PositionsQuery(Query["Positions"], tag=100, frozen=True):
    """Ask how far users of one partition have read a channel."""

    channel_type: int
    channel_id: str
    uids: list[str]
    in_channel: bool = False
    """True in a query to the channel's partition, about any users. The answer has no sequence
    numbers."""


class Positions(Result, tag=100, frozen=True):
    """The last read sequence number of each uid in the query."""

    sequences: list[int]
    floors: list[int] = msgspec.field(default_factory=list)
    """For each uid: no message up to this sequence number is unread, as far as this partition knows
    (`zmqim.chat.reading.unread`)."""
    hidden: list[int] = msgspec.field(default_factory=list)
    """With `in_channel`, for each uid: the last sequence number that was for an erased owner."""
    ends_upto: list[int] = msgspec.field(default_factory=list)
    """For each mark of a `ReadableQuery`: as in `ConversationRow`."""
    joined: list[int] = msgspec.field(default_factory=list)
    """With `in_channel`, for each uid: the HLC timestamp of a join that the user's row lacks, or
    0."""


class ChannelReads(Value, frozen=True):
    """The new position of each reader. The authors up to the sequence number `floor` need no
    event."""

    channel_type: int
    channel_id: str
    readers: dict[str, int]
    floor: int = 0


class AnnounceReads(Query["ReadsAnnounced"], tag=170, frozen=True):
    """Push the events of stored marks in channels of one partition.

    This is a query because the channel's partition stores nothing.
    """

    channels: list[ChannelReads]


class ReadsAnnounced(Result, tag=171, frozen=True):
    """The encoded notices. The leader gives them to a router, and answers with an empty list."""

    notices: list[bytes]


class PrepareMark(Query["PreparedMark"], tag=280, frozen=True):
    """Ask how far `uid` may mark a channel. Only released gateways and those in other languages
    send this query. `upto` and `floor` have no effect."""

    channel_type: int
    channel_id: str
    uid: str
    upto: int = 0
    floor: int = 0
    past_removal: bool = False


class PreparedMark(Result, tag=280, frozen=True):
    """The last sequence number that the user may read. The notice is empty, so the gateway sends
    `AnnounceReads`."""

    last_sequence: int
    notice: bytes = b""


class HasRead(msgspec.Struct):
    """The user `uid` has read the channel up to `read_seq`."""

    uid: Annotated[str, msgspec.Meta(description="The user who has read.")]
    read_seq: Annotated[
        int, msgspec.Meta(description="The sequence number up to which the user has read.")
    ] = 0


READ_KIND: Final = EventKind(
    READ_EVENT, HasRead, "A member has read a channel up to a message: a read receipt."
)
"""A session gets this event after `message_updates.enable` with `receipts`. `details` decides how
often:

- With `details`, the event comes when the user reads on another device, and when a message of the
  user gets its first reader. This works in a channel of any size.
- Without `details`, the event comes for each read mark of each member, but only in channels of up
  to {READ_EVENT_MEMBERS_MAX} members.

To show read receipts, start with `tick_seq` from `/channel/open`, and then follow this event. A
member gets no event for a mark among the messages that are hidden from the member.

```json
{"channel_id": "team", "channel_type": 2, "uid": "bob", "read_seq": 7}
```
"""


class ReadDetails(Value, frozen=True):
    """The `details` of a READ_EVENT: the authors who need the event, each with the sequence number
    of the author's last message."""

    authors: dict[str, int]
    is_logged: bool = False
    """True if the event follows from a log entry. It is only for authors who lack the read
    receipt."""
    earlier: int = 0
    """Any other member may have an unread message up to this sequence number."""


class AnnounceRead(Query["Announced"], tag=101, frozen=True):
    """`AnnounceReads` with one mark, and without events in a large channel. Only gateways in other
    languages send this query."""

    channel_type: int
    channel_id: str
    uid: str
    sequence: int


class Announced(Result, tag=101, frozen=True):
    """`notice` is the encoded notice that the leader gives to a router, or empty."""

    is_too_large: bool = False
    notice: bytes = b""


def _check_channel(
    named: PositionsQuery | AnnounceRead | ChannelReads | ReadMark | PrepareMark | TickQuery,
) -> None:
    check_channel_type(named.channel_type)
    check_ids(named)


def _check_positions(query: PositionsQuery) -> None:
    _check_channel(query)
    check_count(query.uids, POSITIONS_PER_QUERY_MAX, "uids in one query")


def _check_marks(request: MarkRead | ReadableQuery) -> None:
    check_count(request.marks, MARKS_PER_REQUEST_MAX, "marks in one request")
    for mark in request.marks:
        _check_channel(mark)


def _check_reads(query: AnnounceReads) -> None:
    check_count(query.channels, MARKS_PER_REQUEST_MAX, "channels in one query")
    uids = [uid for reads in query.channels for uid in reads.readers]
    check_count(uids, MARKS_PER_REQUEST_MAX, "marks in one request")
    for reads in query.channels:
        _check_channel(reads)


FEATURE: Final = Feature(
    rows=[TICKS],
    operations=[
        OperationKind(
            MarkRead,
            OperationSender.GATEWAY,
            RequestRoute.USERS,
            Content.NONE,
            _check_marks,
            log_version=5,
            may_be_late=True,
        ),
        OperationKind(
            NoteRead,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            check_type_of,
            log_version=6,
            may_be_late=True,
        ),
    ],
    queries=[
        QueryKind(TickQuery, RequestRoute.CHANNEL, _check_channel, is_small=True),
        QueryKind(PositionsQuery, RequestRoute.ANY, _check_positions, is_small=True),
        QueryKind(ReadableQuery, RequestRoute.CHANNELS, _check_marks, is_small=True),
        QueryKind(AnnounceReads, RequestRoute.CHANNELS, _check_reads, is_small=True),
        QueryKind(AnnounceRead, RequestRoute.CHANNEL, _check_channel, is_small=True),
        QueryKind(
            PrepareMark, RequestRoute.CHANNEL, _check_channel, is_small=True, reads_history=True
        ),
    ],
    results=[Marked, Positions, ReadsAnnounced, Announced, PreparedMark, Tick],
)
