"""Rows, operations and queries of settings and mentions."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Operation, Query, Result, Value
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.profiles.model import Decision
from zmqim.chat.schema.checks import check_channel_type, check_channels, check_count, check_name
from zmqim.chat.schema.feature import (
    Content,
    Feature,
    OperationKind,
    OperationSender,
    QueryKind,
    RequestRoute,
)
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Lines, Omitted, OnDelete, RowKind
from zmqim.errors import WireError
from zmqim.limits import HEADS_PER_QUERY_MAX, UID_BYTES_MAX

SETTINGS_MAX = 1_000
"""Maximum number of pinned or muted conversations per user. When reached: HTTP 409.
Topic: conversations."""

SETTINGS: Final = RowKind(
    b"vs",
    (KeyPart.USER, KeyPart.NUMBER, KeyPart.TEXT),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Lines("settings"),
)
"""By user, channel type and channel id: the `Settings`, unless they are the default."""
MENTIONS: Final = RowKind(
    b"vm",
    (KeyPart.CHANNEL, KeyPart.USER),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.DERIVED,
)
"""The sequence numbers of the last messages that mention a member, newest first, in 8 bytes
each."""
MENTIONS_OF_ALL: Final = RowKind(
    b"va",
    (KeyPart.CHANNEL,),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DERIVED,
)
EDITED_MENTION: Final = RowKind(
    b"ve",
    (KeyPart.CHANNEL, KeyPart.SEQUENCE, KeyPart.USER),
    Backup.COPIED,
    with_message=OnDelete.DELETED,
    with_user=OnDelete.DELETED,
    export=Omitted.DELIVERY,
)
"""An `EditedMention`, by message and by the member whose mention an edit has added or removed."""
EDITED_MENTION_OF_ALL: Final = RowKind(
    b"vf",
    (KeyPart.CHANNEL, KeyPart.SEQUENCE),
    Backup.COPIED,
    with_message=OnDelete.DELETED,
    with_user=OnDelete.KEPT,
    export=Omitted.DELIVERY,
)


class EditedMention(Value, frozen=True):
    """Rows `ve` and `vf`: the HLC timestamps of two edits, by which the notifier finds their
    effects."""

    changed: int
    """The last edit that has added or removed this mention."""
    first: int = 0
    """The edit that has added the mention, if no earlier payload had mentioned these people."""
    adds_follower: bool = False
    """True if this edit has made the member follow the thread of the message."""


class Mention(msgspec.Struct):
    """The field `mention` of a payload, as WuKongIM's SDKs write it."""

    all: bool | int | None = None
    uids: list[str] | None = None


class Mentioning(msgspec.Struct):
    """A payload with a mention."""

    mention: Mention


class Settings(Value, frozen=True):
    """A user's settings of one conversation."""

    notify: str = "all"
    pinned: bool = False


DEFAULT_SETTINGS: Final = Settings()


class ChangeSettings(Operation[Decision], tag=105, frozen=True):
    """Change `Settings`. None leaves a field as it is."""

    uid: str
    channel_type: int
    channel_id: str
    notify: str | None = None
    pinned: bool | None = None
    request_id: bytes = b""
    generation: int = 0
    """The present generation of the channel's id."""


class SettingsQuery(Query["SettingsPage"], tag=107, frozen=True):
    """Read the settings of `uid`: all of them, or those of `channels`."""

    uid: str
    channels: list[tuple[int, str]]


class SettingsPage(Result, tag=107, frozen=True):
    """Settings by channel type and id, and a row for each channel of the query."""

    settings: list[tuple[int, str, Settings]]
    rows: list[ConversationRow]


class MuteWanted(Value, frozen=True):
    """One conversation of one user."""

    uid: str
    channel_type: int
    channel_id: str


class MutesQuery(Query["Mutes"], tag=311, frozen=True):
    """Read the setting `notify` for conversations of the users of one partition."""

    channels: list[MuteWanted]
    with_blocked: bool = False


class Mutes(Result, tag=311, frozen=True):
    """The `notify` of each conversation of the query. With blocks, only of the first ones."""

    notify: list[str]
    blocked: dict[str, bytes] = msgspec.field(default_factory=dict)
    """For a query `with_blocked`: the packed block list of each user who has one."""


def _check_change(change: ChangeSettings) -> None:
    check_name(change.uid, UID_BYTES_MAX, "uid")
    check_channel_type(change.channel_type)
    if change.notify not in (None, "all", "mentions", "none"):
        raise WireError("notify is all, mentions or none")


def _check_query(query: SettingsQuery) -> None:
    check_channels(query.channels, HEADS_PER_QUERY_MAX, "channels in one query")


def _check_mutes(query: MutesQuery) -> None:
    check_count(query.channels, HEADS_PER_QUERY_MAX, "channels in one query")
    for one in query.channels:
        check_channel_type(one.channel_type)


FEATURE: Final = Feature(
    rows=[SETTINGS, MENTIONS, MENTIONS_OF_ALL, EDITED_MENTION, EDITED_MENTION_OF_ALL],
    operations=[
        OperationKind(
            ChangeSettings,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            _check_change,
            log_version=4,
        )
    ],
    queries=[
        QueryKind(SettingsQuery, RequestRoute.USER, _check_query),
        QueryKind(MutesQuery, RequestRoute.USERS, _check_mutes),
    ],
    results=[Mutes, SettingsPage],
)
