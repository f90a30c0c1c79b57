"""Rows and operations that separate the owners of a uid (ADR 0034).

Each erasure has a number: the log index of its logout in the user's partition. The next owner of
the uid puts this number into each message. The first owner has the number 0.
"""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.codes import Reason
from zmqim.chat.encoding import Operation
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.schema.checks import check_channel_type, no_check
from zmqim.chat.schema.feature import Content, Feature, OperationKind, Route, Sender
from zmqim.chat.schema.row_kinds import Backup, Fate, Part, RowKind

FENCE: Final = RowKind(
    b"uf", (Part.USER,), Backup.FOR_REPLAY, with_message=Fate.KEPT, with_user=Fate.OWN_RULE
)
"""In each partition: the lowest owner number with which an erased uid may send."""
FENCE_FILTER: Final = RowKind(
    b"ub", (Part.NUMBER,), Backup.FOR_REPLAY, with_message=Fate.KEPT, with_user=Fate.KEPT
)
"""A block of the bitmap in which each uid with a fence has set one bit."""
REUSED: Final = RowKind(
    b"ur", (Part.USER,), Backup.COPIED, with_message=Fate.KEPT, with_user=Fate.OWN_RULE
)
"""Says that the partition has stored a message of this uid since its erasure."""
OWNER: Final = RowKind(
    b"uo", (Part.USER,), Backup.COPIED, with_message=Fate.KEPT, with_user=Fate.DELETED
)

SENDER_ERASED: Final = Rejected(
    Reason.AUTH_FAILED, "the sender is being erased; nothing was stored"
)
"""The result of a message whose owner number is below the fence."""


class OwnerRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `uo` in the user's partition: the fields of the last `EndErasure`."""

    number: int = 0
    begun_at: tuple[int, ...] = ()


class BeginErasure(Operation, tag=86, frozen=True):
    """Delete the messages and reactions of `uid` in this partition. From now on, reject the
    messages of `uid` with an owner number below `number`."""

    uid: str
    number: int
    request_id: bytes = b""


class ForgetUser(Operation, tag=87, frozen=True):
    """Make `uid` a stranger to a channel, unless `uid` has joined after the log index `begun_at`.

    If the channel's id names `uid`, hide the present messages and commands from `uid`.
    """

    channel_type: int
    channel_id: str
    uid: str
    begun_at: int
    request_id: bytes = b""


class EndErasure(Operation, tag=88, frozen=True):
    """Delete the tokens, bans and conversations of `uid`, and give the next owner `number`.

    `begun_at` has the log index of `BeginErasure` for each partition. A change of members after
    this index belongs to the next owner.
    """

    uid: str
    number: int
    begun_at: tuple[int, ...]
    request_id: bytes = b""


def _check_channel(operation: ForgetUser) -> None:
    check_channel_type(operation.channel_type)


FEATURE: Final = Feature(
    rows=[FENCE, FENCE_FILTER, REUSED, OWNER],
    operations=[
        OperationKind(
            BeginErasure,
            Sender.GATEWAY,
            Route.ANY,
            Content.DELETES,
            no_check,
            log_version=3,
            has_fallback=True,
        ),
        OperationKind(
            ForgetUser, Sender.GATEWAY, Route.CHANNEL, Content.NONE, _check_channel, log_version=3
        ),
        OperationKind(
            EndErasure, Sender.GATEWAY, Route.USER, Content.NONE, no_check, log_version=3
        ),
    ],
    queries=[],
    results=[],
)
