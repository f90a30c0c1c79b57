"""Queries: reads of a partition's state (`zmqim.chat.machine.reading`).

The leader answers a query after it has confirmed its leadership, except for a `FollowQuery`.
"""

from __future__ import annotations

from typing import Annotated, Final, TypeVar

import msgspec

from zmqim.chat.encoding import Value
from zmqim.errors import WireError
from zmqim.limits import MESSAGES_BY_MAX

_T = TypeVar("_T")
_Few = Annotated[list[_T], msgspec.Meta(max_length=MESSAGES_BY_MAX)]


class Probe(Value, tag=1, frozen=True):
    """Ask whether a leader serves this partition. Answer: `Done`."""


class UserQuery(Value, tag=2, frozen=True):
    """Read a person's bans and the login token for `device_flag`. Answer: `UserRow`."""

    uid: str
    device_flag: int


class ErasureQuery(Value, tag=8, frozen=True):
    """Ask whether the partition still has content of messages of an
    erased user. Answer: `Erasure`."""

    uid: str


class ChannelQuery(Value, tag=3, frozen=True):
    """Read the flags and counters of a channel. Answer: `ChannelRow`."""

    channel_type: int
    channel_id: str


class MembersQuery(Value, tag=4, frozen=True):
    """Read the members after `after_uid`, in byte order. Answer: `MembersPage`.

    If `as_of` is not -1, the page has the members as of this member version. If the leader no
    longer remembers the changes since then, the page has the present members and version.

    With `may_be_short` the leader reads a bounded number of rows. So the page can be short or
    empty although more members follow.
    """

    channel_type: int
    channel_id: str
    after_uid: str = ""
    limit: int = 10_000
    as_of: int = -1
    may_be_short: bool = False


class MembershipQuery(Value, tag=25, frozen=True):
    """Ask when `uid` last joined or left the members who get a channel's messages. Answer: `Done`
    with the log index of this change, or with 0."""

    channel_type: int
    channel_id: str
    uid: str


class ListQuery(Value, tag=5, frozen=True):
    """Read a deny or allow list after `after_uid`, in byte order. Answer: `MembersPage`."""

    channel_type: int
    channel_id: str
    which: int
    after_uid: str = ""
    limit: int = 10_000


class MessagesQuery(Value, tag=6, frozen=True):
    """Read a page of a channel's history as `login_uid` may see it.
    Answer: `MessagesPage`, ascending.

    - `pull_mode` 1 reads upwards, from `start` (inclusive) to `end` (exclusive; 0: no end).
    - `pull_mode` 0 reads downwards, from `start` (inclusive; 0: the newest message) to `end`
      (exclusive).
    - If `start` and `end` are both 0, the answer is the newest page.

    An empty `login_uid` may see everything. `command` reads the command channel.
    """

    channel_type: int
    channel_id: str
    login_uid: str = ""
    start: int = 0
    end: int = 0
    limit: int = 50
    pull_mode: int = 0
    command: bool = False
    streams: int = 0
    """Whether the page has the streams of its messages: 0 no, 1 without
    snapshots, 2 with snapshots."""


class ConversationsQuery(Value, tag=20, frozen=True):
    """Read a page of the conversations of `uid`. Answer: `ConversationsPage`.

    `after` is `next` of the page before, or empty.
    """

    uid: str
    after: bytes = b""
    limit: int = 1_000


class HeadWanted(Value, frozen=True):
    """One channel of a `HeadsQuery`.

    - `floor`: the answer counts the unread messages after this sequence.
    - `above` and `messages`: the answer has the newest messages above the sequence `above`, at most
      `messages` of them.
    - `leaving`: if it is not -1, the answer says up to which sequence the person must read so that
      `leaving` messages stay unread.
    - `streams`: as in `MessagesQuery`.
    """

    channel_type: int
    channel_id: str
    floor: int
    above: int = 0
    messages: int = 0
    leaving: int = -1
    streams: int = 0


class HeadsQuery(Value, tag=21, frozen=True):
    """Read the latest state of several channels as `uid` sees them. Answer: `HeadsPage`."""

    uid: str
    channels: list[HeadWanted]


class CommandsWanted(Value, frozen=True):
    """One channel of a `CommandsQuery`: the commands above the sequence
    `above`, without the runs `taken`.

    A run is (first, last), and runs ascend. The answer has no command from after the removal of
    the member `uid`.
    """

    channel_type: int
    channel_id: str
    above: int
    taken: list[tuple[int, int]] = msgspec.field(default_factory=list)
    uid: str = ""


class CommandsQuery(Value, tag=22, frozen=True):
    """Read the oldest commands of several channels, up to `limit` for
    each. Answer: `CommandsPage`."""

    channels: list[CommandsWanted]
    limit: int = 200


class PendingQuery(Value, tag=23, frozen=True):
    """Read the commands that `uid` was shown and has not acknowledged.
    Answer: `PendingCommands`."""

    uid: str


class PartQuery(Value, frozen=True):
    """One part of a `Together`: a query about channels of one partition."""

    partition: int
    query: HeadsQuery | CommandsQuery


class Together(Value, tag=24, frozen=True):
    """Queries for several partitions in one request to a storage. Answer: `Answers`.

    The storage answers the parts for partitions that it leads.
    """

    parts: list[PartQuery]


class EventsQuery(Value, tag=50, frozen=True):
    """Read the events of a message's stream after the number `after`, as `uid` may see them.
    Answer: `EventsPage`. An empty `event_key` stands for all lanes."""

    channel_type: int
    channel_id: str
    uid: str
    client_msg_no: str
    event_key: str = ""
    after: int = 0
    limit: int = 200
    include_private: bool = False


class OutboxQuery(Value, tag=7, frozen=True):
    """Wait until every outbox row up to `upto` is delivered, or every present row if
    `upto` is 0. Answer: `Done`, or an error after a timeout."""

    upto: int


class MessagesBy(Value, tag=10, frozen=True):
    """Find messages of a channel by sequences, ids or client_msg_nos, as `login_uid` may see
    them. Answer: `MessagesFound`.

    If the channel has many senders, a search by client_msg_no takes several queries. Each answer
    has the `after_uid` for the next query.
    """

    channel_type: int
    channel_id: str
    login_uid: str = ""
    sequences: _Few[int] = msgspec.field(default_factory=list)
    message_ids: _Few[int] = msgspec.field(default_factory=list)
    client_msg_nos: _Few[str] = msgspec.field(default_factory=list)
    after_uid: str = ""
    streams: int = 0
    """As in `MessagesQuery`."""


class FollowQuery(Value, tag=40, frozen=True):
    """Read the messages that the log got after index `after`, or after the position of the follower
    `name` if that is higher. Answer: `FollowedPage`.

    The leader answers without confirming its leadership, because the page has committed entries
    only.
    """

    name: str
    after: int = -1
    limit: int = 100


Query = (
    Probe
    | UserQuery
    | ErasureQuery
    | ChannelQuery
    | MembersQuery
    | MembershipQuery
    | ListQuery
    | MessagesQuery
    | OutboxQuery
    | ConversationsQuery
    | HeadsQuery
    | CommandsQuery
    | PendingQuery
    | Together
    | MessagesBy
    | FollowQuery
    | EventsQuery
)

_query: Final[msgspec.msgpack.Decoder[Query]] = msgspec.msgpack.Decoder(Query)


def decode_query(body: bytes) -> Query:
    """Decode a query. Raise `WireError` if this fails."""
    try:
        return _query.decode(body)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise WireError(f"not a query: {error}") from None
