"""Rows, operations and queries of commands."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Done, Operation, Query, Result, Value
from zmqim.chat.features.conversations.model import BindCommands
from zmqim.chat.features.messages.model import MessageRow
from zmqim.chat.schema.checks import (
    check_channel_type,
    check_count,
    check_ids,
    check_type_of,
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
from zmqim.limits import COMMANDS_SHOWN_MAX, HEADS_PER_QUERY_MAX

PENDING: Final = RowKind(
    b"J",
    (KeyPart.USER,),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.DELIVERY,
)


class PendingCommand(msgspec.Struct, array_like=True, frozen=True):
    """A command that a person was shown under `number` and has not acknowledged."""

    number: int
    channel_type: int
    channel_id: str
    sequence: int


class PendingRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `J`: the commands that a person was shown and has not acknowledged, ascending."""

    last_number: int = 0
    commands: list[PendingCommand] = msgspec.field(default_factory=list)


class CommandPlace(Value, frozen=True):
    """Place of a command message: its channel and its sequence number there."""

    channel_type: int
    channel_id: str
    sequence: int


class NoteCommands(Operation[Done], tag=42, frozen=True):
    """Record that `uid` is shown these commands, and number them from `after` + 1 on.

    The operation is rejected if `after` is no longer the last number.
    """

    uid: str
    after: int
    commands: list[CommandPlace]
    request_id: bytes = b""


class AcknowledgeCommands(Operation[Done], tag=43, frozen=True):
    """Record that `uid` has received the commands with numbers up to
    `upto`, and the `pushed` ones."""

    uid: str
    upto: int
    request_id: bytes = b""
    pushed: list[CommandPlace] = msgspec.field(default_factory=list)


class CommandsWanted(Value, frozen=True):
    """One channel of a `CommandsQuery`: the commands above the sequence number
    `above`, without the ranges `taken`.

    A range is (first, last), and ranges ascend. The answer has no command from after the removal of
    the member `uid`.
    """

    channel_type: int
    channel_id: str
    above: int
    taken: list[tuple[int, int]] = msgspec.field(default_factory=list)
    uid: str = ""
    life: int = -1
    """For a subscription or an activation: the generation of the channel's id in which it was made.
    In a later generation only `member` gets commands, and only as a member."""
    member: str = ""


class CommandsQuery(Query["CommandsPage"], tag=22, frozen=True):
    """Read the oldest commands of several channels, up to `limit` for each."""

    channels: list[CommandsWanted]
    limit: int = 200
    for_parking: bool = False
    """True if the answer has `oldest` and `can_watch` in place of the commands."""


class PendingQuery(Query["PendingCommands"], tag=23, frozen=True):
    """Read the commands that `uid` was shown and has not acknowledged."""

    uid: str


class CommandsOf(Value, frozen=True):
    """Commands of one channel, ascending. `last_sequence` is that of the channel's last command."""

    last_sequence: int
    messages: list[MessageRow]
    oldest: int = 0
    """HLC timestamp of the first command, or 0."""
    can_watch: bool = False
    life: int = 0
    """The present generation of the channel's id, if the query specifies a generation."""


class CommandsPage(Result, tag=22, frozen=True):
    """The answer for the first channels of a `CommandsQuery`, as many as fit."""

    channels: list[CommandsOf]


class PendingCommands(Result, tag=23, frozen=True):
    """The commands that a person was shown and has not acknowledged.

    `last_number` is the last number that a command got.
    """

    last_number: int
    commands: list[PendingCommand]


def _check_places(operation: NoteCommands | AcknowledgeCommands) -> None:
    """Raise `WireError` if the operation names too many commands, or a command has an invalid
    channel type or id."""
    places = operation.commands if isinstance(operation, NoteCommands) else operation.pushed
    check_count(places, COMMANDS_SHOWN_MAX, "commands in one operation")
    for place in places:
        check_channel_type(place.channel_type)
        check_ids(place)


def _check_channels(query: CommandsQuery) -> None:
    check_count(query.channels, HEADS_PER_QUERY_MAX, "channels in one query")


FEATURE: Final = Feature(
    rows=[PENDING],
    operations=[
        OperationKind(
            NoteCommands,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            _check_places,
            log_version=0,
        ),
        OperationKind(
            AcknowledgeCommands,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            _check_places,
            log_version=0,
        ),
        OperationKind(
            BindCommands,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            check_type_of,
            log_version=0,
        ),
    ],
    queries=[
        QueryKind(CommandsQuery, RequestRoute.CHANNELS, _check_channels),
        QueryKind(PendingQuery, RequestRoute.USER, no_check),
    ],
    results=[CommandsPage, PendingCommands],
)
