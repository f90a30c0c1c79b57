"""Queries of the notifier (ADR 0049)."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Query, Result, Value
from zmqim.chat.features.devices.model import DEVICE_USERS_MAX, DeviceRow
from zmqim.chat.features.messages.model import MessageRow
from zmqim.chat.schema.checks import check_channel_type, check_count, no_check
from zmqim.chat.schema.feature import Feature, QueryKind, Route

NOTIFIER: Final = "zmqim-notifications"
"""The notifier's name as a follower of the logs."""


class NewsQuery(Query["NewsPage"], tag=120, frozen=True):
    """Read the log as a `FollowQuery` of NOTIFIER does, but no payloads."""

    after: int
    counts_all: bool = False
    """As in `HeadsQuery`."""
    hides_blocked: bool = False
    """True if a block changes unread counts."""


class Run(Value, frozen=True):
    """New messages of a channel: the sequences and the times of the first and the last one."""

    first: int
    last: int
    first_ms: int
    last_ms: int
    sender: str = ""
    """The sender of the last message, for whom all these messages count as read."""
    is_of_one_client: bool = False
    """True if `sender` wrote all these messages, and is neither a backend nor a system uid."""


class NewsPage(Result, tag=120, frozen=True):
    """The effects of some log entries on unread counts. The first fields are as in
    `FollowedPage`."""

    position: int
    upto: int = 0
    more: bool = False
    has_gap: bool = False
    should_move: bool = False
    """True if the notifier should store its position, or begin to follow."""
    last_ms: int = 0
    """Time of the last entry, or 0."""
    runs: list[tuple[int, str, Run]] = msgspec.field(default_factory=list)
    channels: list[tuple[int, str]] = msgspec.field(default_factory=list)
    """Channels that may have lost unread messages."""
    uids: list[str] = msgspec.field(default_factory=list)
    """Users whose count may have changed without a new unread message."""
    conversations: list[tuple[str, int, str]] = msgspec.field(default_factory=list)
    """The conversations that some of these users have read, with the uid first."""


class ReceiversQuery(Query["Receivers"], tag=119, frozen=True):
    """Read users of one partition for their notifications."""

    uids: list[str]
    with_blocked: bool = False


class Receiver(Value, frozen=True):
    """A user with devices and conversations."""

    devices: list[DeviceRow]
    is_banned: bool
    quiet: list[tuple[int, str, str]]
    """The channels whose `notify` is not "all", with this setting."""
    conversations: bytes
    """An encoded list of the first `ConversationRow`s. `next` is as in `ConversationsPage`."""
    next: bytes
    blocked: bytes = b""
    """As in `HeadsQuery`, if the query is `with_blocked`."""


class Receivers(Result, tag=119, frozen=True):
    """The first users of the query, as many as fit."""

    rows: list[Receiver]


class UnreadWanted(Value, frozen=True):
    """A conversation, with the positions of its row.

    If `last` is not 0, the answer has the newest message from `first` to `last` that notifies.
    """

    uid: str
    channel_type: int
    channel_id: str
    floor: int
    deleted: int
    marked_count: int
    needs_mention: bool
    first: int = 0
    last: int = 0
    blocked: bytes = b""
    """As in `HeadsQuery`. A query needs it only in the first conversation of each user."""
    shown: int = 0
    """If not 0: the message that a device shows. A number above the last one stands for that."""
    shows_threads: bool = False
    """As in `DeviceRow`. If False, no reply counts, and the channel's read mark covers replies."""
    joined: int = 0
    """As in `ConversationRow`."""


class UnreadQuery(Query["UnreadPage"], tag=118, frozen=True):
    """Count conversations of any users in channels of one partition."""

    wanted: list[UnreadWanted]
    counts_all: bool
    only_openable: bool = False
    """True if only messages count that the user can open."""


class Unread(Value, frozen=True):
    """The share of a conversation in the badge. `title` is the name of a group."""

    count: int
    is_member: bool = True
    message: MessageRow | None = None
    title: str = ""
    seen: int = 0
    """For a query with `shown`: no message up to this one is unread."""
    recalled: int = 0
    """The sequence of the message `shown`, if it was recalled or deleted."""


class UnreadPage(Result, tag=118, frozen=True):
    """The first conversations of the query, as many as fit."""

    rows: list[Unread]


def _check_receivers(query: ReceiversQuery) -> None:
    check_count(query.uids, DEVICE_USERS_MAX, "uids in one query")


def _check_unread(query: UnreadQuery) -> None:
    check_count(query.wanted, DEVICE_USERS_MAX, "conversations in one query")
    for one in query.wanted:
        check_channel_type(one.channel_type)


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[
        QueryKind(NewsQuery, Route.ANY, no_check, reads_log=True),
        QueryKind(ReceiversQuery, Route.USERS, _check_receivers),
        QueryKind(UnreadQuery, Route.CHANNELS, _check_unread),
    ],
    results=[NewsPage, Receivers, UnreadPage],
)
