"""The query for a user's membership and permissions in channels."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Query, Result
from zmqim.chat.schema.checks import check_channels
from zmqim.chat.schema.feature import Feature, QueryKind, RequestRoute
from zmqim.limits import HEADS_PER_QUERY_MAX

LAST_SEEN_CHANGED: Final = 0
"""Takes the place of the channel type in a change whose subject is a user's last-seen time."""


class AccessQuery(Query["AccessPage"], tag=26, frozen=True):
    """Read the membership and permissions of `uid` in `channels`, each given as (type, id)."""

    uid: str
    channels: list[tuple[int, str]]
    report_after: int = -1
    """If not -1: also return the partition's `RightChanges` after this log index. 0 stands for the
    current index."""


class ChannelAccess(msgspec.Struct, array_like=True, frozen=True):
    """A user's membership and permissions in one channel. A user whose uid is part of the channel
    id is always a member."""

    has_joined: bool
    """True for a member, and for a former member."""
    is_member: bool
    send_reason: int
    """The `Reason` that the channel would give to a message of this user."""
    has_peer_written: bool = False
    """True if the other user of a direct chat has written in it."""
    is_friend: bool = False
    """True if the other user of a person channel has this user on the allow list."""
    is_stranger: bool = False
    """True if the other user's `allow_stranger` decides about a message of this user."""
    may_watch: bool = False
    """True if the channel is an open room that has not banned the user."""


class RightChanges(msgspec.Struct, array_like=True, frozen=True):
    """All permission changes after the log index `after`, up to `upto`. Each has its index and its
    subject (`zmqim.chat.features.access.recent`)."""

    after: int
    upto: int
    changes: list[tuple[int, int, str]]


class AccessPage(Result, tag=26, frozen=True):
    """A `ChannelAccess` for each channel of the query."""

    channels: list[ChannelAccess]
    report: RightChanges | None = None


def _check(query: AccessQuery) -> None:
    check_channels(query.channels, HEADS_PER_QUERY_MAX, "channels in one query")


FEATURE: Final = Feature(
    rows=[],
    operations=[],
    queries=[QueryKind(AccessQuery, RequestRoute.CHANNELS, _check, is_small=True)],
    results=[AccessPage],
)
