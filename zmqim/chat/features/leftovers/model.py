"""Rows, operations and queries that find and delete leftovers: rows that nobody can see any more
after an erasure.

A channel is *dead* if its id contains uids, and all its messages are erased. Nobody can leave such
a channel, so its conversations would stay permanently.

A query finds leftovers, because that takes many reads. The operation then checks that nothing has
changed since. So each operation here may arrive late or twice.
"""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Done, Operation, Query, Result, Value
from zmqim.chat.schema.checks import (
    check_channel_type,
    check_channels,
    check_count,
    check_ids,
    no_check,
)
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Omitted, OnDelete, RowKind

LEFTOVERS_AT_ONCE_MAX: Final = 500
"""Maximum number of channels whose leftovers one request finds or deletes. When reached: the
gateway sends another request."""

LISTS_FORGOTTEN: Final = RowKind(
    b"hl",
    (KeyPart.USER,),
    Backup.FOR_REPLAY,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.GONE,
)
"""`DropLeftovers.lists_upto` of an erased user, in 8 bytes. Block and allow rules of this user up
to that version are late duplicates. Without the row, such a duplicate would bring a deleted block
back."""


class DeadChannel(Value, frozen=True):
    """A channel that is dead as long as these are its last message and its last command."""

    channel_type: int
    channel_id: str
    sequence: int
    commands: int


class TracesQuery(Query["Traces"], tag=130, frozen=True):
    """Scan the next channels after the channel hash (chan16) `after` for traces of the erased user
    `uid`. Person channels count as dead only `with_persons`."""

    uid: str
    after: bytes = b""
    with_persons: bool = False
    with_removals: bool = False
    """True if `allowed_in` also has the people who have taken `uid` off their allow lists."""
    with_denials: bool = False


class DeadChannelsQuery(Query["Traces"], tag=131, frozen=True):
    """Ask which of these channels are dead."""

    channels: list[tuple[int, str]]


class Traces(Result, tag=130, frozen=True):
    """The findings of a query. `read_upto` is the next `after`, or empty at the end."""

    dead: list[DeadChannel]
    known_in: list[tuple[int, str]] = msgspec.field(default_factory=list)
    """The channels of which the user is or was a member, and those that are not dead and where the
    user has sent."""
    empty_groups: list[str] = msgspec.field(default_factory=list)
    """Groups without members that have not ended yet."""
    ruled: list[str] = msgspec.field(default_factory=list)
    """Person channels that have a rule from the user's lists."""
    read_upto: bytes = b""
    allowed_in: list[tuple[int, str]] = msgspec.field(default_factory=list)
    """The channels and people whose allow lists name the user. It is empty until the partition's
    log version has `LeaveAllowList`."""
    denied_in: list[tuple[int, str]] | None = None
    """The channels and people whose deny lists name the user, or once did, and the groups that
    bar the user. It is None unless the query is `with_denials`, and the partition's log version has
    `LeaveDenyList`."""


class DropLeftovers(Operation[Done], tag=130, frozen=True):
    """Remove the dead channels from their users' conversations, and close the empty groups.

    Also delete the rules of `uid` that have no effect from the person channels `ruled`. All rules
    of `uid` up to the version `lists_upto` must have arrived.
    """

    dead: list[DeadChannel]
    empty_groups: list[str] = msgspec.field(default_factory=list)
    uid: str = ""
    ruled: list[str] = msgspec.field(default_factory=list)
    lists_upto: int = 0


class DropConversations(Operation[Done], tag=131, frozen=True):
    """Delete the rows that `uid` has for dead channels, unless a row has a later `version`.

    The partition of the channels sends this operation. `version` is the log index there.
    """

    uid: str
    channels: list[tuple[int, str]]
    version: int


class DropLeftGroups(Operation[Done], tag=132, frozen=True):
    """Delete the conversation rows of these groups, if `uid` is no longer a member."""

    uid: str
    channel_ids: list[str]


class ForgetLists(Operation["ListsForgotten"], tag=133, frozen=True):
    """Delete the next former entries after `after` from the list `which` of `uid`."""

    uid: str
    which: int
    after: str = ""


class ListsForgotten(Result, tag=133, frozen=True):
    """The position of a `ForgetLists` in its log. `read_upto` is the next `after`, or empty."""

    log_index: int
    read_upto: str


def _check_channels(request: DeadChannelsQuery | DropConversations) -> None:
    check_channels(request.channels, LEFTOVERS_AT_ONCE_MAX, "channels in one request")


def _check_leftovers(operation: DropLeftovers) -> None:
    for some in (operation.dead, operation.empty_groups, operation.ruled):
        check_count(some, LEFTOVERS_AT_ONCE_MAX, "channels in one operation")
    for one in operation.dead:
        check_channel_type(one.channel_type)
        check_ids(one)


def _check_groups(operation: DropLeftGroups) -> None:
    check_count(operation.channel_ids, LEFTOVERS_AT_ONCE_MAX, "groups in one operation")


# The uids on a user's lists count as content. So the notifier passes the last entries that name
# them, and `zmqim segment seal` can remove these entries.
FEATURE: Final = Feature(
    rows=[LISTS_FORGOTTEN],
    operations=[
        OperationKind(
            DropLeftovers,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.CARRIES,
            _check_leftovers,
            log_version=5,
            may_be_late=True,
        ),
        OperationKind(
            DropConversations,
            OperationSender.PARTITION,
            RequestRoute.ANY,
            Content.NONE,
            _check_channels,
            log_version=5,
        ),
        OperationKind(
            DropLeftGroups,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            _check_groups,
            log_version=5,
            may_be_late=True,
        ),
        OperationKind(
            ForgetLists,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.CARRIES,
            no_check,
            log_version=5,
        ),
    ],
    queries=[
        QueryKind(TracesQuery, RequestRoute.ANY, no_check),
        QueryKind(DeadChannelsQuery, RequestRoute.CHANNELS, _check_channels),
    ],
    results=[Traces, ListsForgotten],
)
