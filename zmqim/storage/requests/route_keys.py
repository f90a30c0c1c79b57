"""Checks that a write has reached the partition in which readers look for its result.

Routers choose the partition by the route key of an item, and do not read the item's body.
"""

from __future__ import annotations

from zmqim.chat.channels import (
    CHANNEL_TYPE_MAX,
    peers_of,
    person_channel_id,
    route_key_of_head,
    route_key_of_user,
)
from zmqim.chat.codes import ChannelType
from zmqim.chat.operations import (
    AcknowledgeCommands,
    AddMembers,
    AppendEvent,
    BindCommands,
    ChangeList,
    ClearToken,
    DeleteMessages,
    MoveCursor,
    NoteCommands,
    RemoveMembers,
    SendMessage,
    SetToken,
    SetUser,
    UpsertChannel,
)
from zmqim.errors import WireError
from zmqim.ring.partitions import partition_of


def check_route(operation: object, partition: int, partitions: int) -> None:
    """Raise `WireError` if readers would not look for the result of `operation` in `partition`."""
    if isinstance(operation, SendMessage) and operation.channel_type == ChannelType.PERSON:
        _check_person_channel(operation.channel_id)
    key = _route_key_of(operation)
    if key is None:
        return
    home = partition_of(key, partitions)
    if home != partition:
        raise WireError(
            f"the route key leads to partition {partition}, but this {type(operation).__name__} "
            f"belongs to partition {home}: use the key {key[:80]!r}"
        )


def _check_person_channel(channel_id: str) -> None:
    if "@" not in channel_id:
        raise WireError("the channel_id of a person channel is both uids, joined by @")
    canonical = person_channel_id(*peers_of(channel_id))
    if canonical != channel_id:
        raise WireError(f"the uids in channel_id are in the wrong order: use {canonical[:80]!r}")


def _route_key_of(operation: object) -> bytes | None:
    """Return None for an operation that every partition takes, or that a storage has routed."""
    if isinstance(
        operation,
        SendMessage
        | AppendEvent
        | DeleteMessages
        | UpsertChannel
        | AddMembers
        | RemoveMembers
        | ChangeList,
    ):
        if not 0 <= operation.channel_type <= CHANNEL_TYPE_MAX:
            return None  # No such channel can exist, so the operation will change nothing.
        return route_key_of_head(operation.channel_type, operation.channel_id)
    if isinstance(
        operation,
        SetToken
        | ClearToken
        | SetUser
        | MoveCursor
        | NoteCommands
        | AcknowledgeCommands
        | BindCommands,
    ):
        return route_key_of_user(operation.uid)
    return None
