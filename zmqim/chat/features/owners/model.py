"""Rows and operations that separate the owners of a uid (ADR 0034).

Each erasure has a number: the log index of its logout in the user's partition. The next owner of
the uid puts this number into each message. The first owner has the number 0. The uid's *fence* is
the lowest number that a partition still accepts, like a fencing token.
"""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import Reason
from zmqim.chat.encoding import Done, Operation, Result
from zmqim.chat.features.partition.model import Rejected
from zmqim.chat.schema.checks import check_type_of, no_check
from zmqim.chat.schema.feature import Content, Feature, OperationKind, OperationSender, RequestRoute
from zmqim.chat.schema.row_kinds import Backup, KeyPart, Lines, Omitted, OnDelete, RowKind
from zmqim.topology.ring.partitions import partition_of

FENCE: Final = RowKind(
    b"uf",
    (KeyPart.USER,),
    Backup.FOR_REPLAY,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.OWN_RULE,
    export=Omitted.GONE,
)
"""In each partition: the lowest owner number with which an erased uid may send."""
FENCE_FILTER: Final = RowKind(
    b"ub",
    (KeyPart.NUMBER,),
    Backup.FOR_REPLAY,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.GONE,
)
"""A block of the bitmap in which each uid with a fence has set one bit."""
ERASED_AT: Final = RowKind(
    b"ue",
    (KeyPart.USER,),
    Backup.FOR_REPLAY,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.OWN_RULE,
    export=Omitted.GONE,
)
"""In each partition: the HLC timestamp before which the messages of a uid are from an erased
owner."""
OWNER: Final = RowKind(
    b"uo",
    (KeyPart.USER,),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.DELETED,
    export=Omitted.GONE,
)
FORMER_MEMBER: Final = RowKind(
    b"xf",
    (KeyPart.CHANNEL, KeyPart.USER),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.SANCTION,
    export=Lines("erased_member"),
)
"""The uid was in this group before a self-erasure. Admins can still mute or bar the uid, and no
plain member can add it. Unlike a tombstone, the row gives no permission to read."""

SENDER_ERASED: Final = Rejected(
    Reason.AUTH_FAILED, "the sender is being erased; nothing was stored"
)
"""The result of a message whose owner number is below the fence."""


class OwnerRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `uo` in the user's partition: the fields of the last `EndErasure`."""

    number: int = 0
    reported: tuple[int, ...] = ()
    stamps: tuple[int, ...] = ()


class PrepareErasure(Operation[Done], tag=89, frozen=True):
    """Change no row. Logs of 0.3 have this operation before an erasure."""


class BeginErasure(Operation["Begun"], tag=86, frozen=True):
    """Delete the messages and reactions of `uid` in this partition. From now on, reject the
    messages of `uid` with an owner number below `number`."""

    uid: str
    number: int
    request_id: bytes = b""
    clears: bool = False
    """True if an operator removes an abuser, and False if a user asks to be forgotten."""
    is_own: bool = False
    """True if the user has requested the erasure. It then lifts no sanction (ban or mute) against
    the uid."""
    evidence_days: int = 0
    """Time for which open reports about the user keep their evidence after a self-erasure."""
    rows_max: int = 0
    """If the user has more replies or more reactions here, remove only this many, and answer
    `NOT_BEGUN`. The gateway then sends another entry. 0 stands for no bound."""


class ForgetUser(Operation[Done], tag=87, frozen=True):
    """Remove all traces of the membership of `uid` from a channel, unless `uid` has joined after
    the log index `begun_at`.

    With `stays`, a member stays, and the channel reports the member as one who joins now.
    If the channel's id names `uid`, hide the present messages and commands from `uid`.
    """

    channel_type: int
    channel_id: str
    uid: str
    begun_at: int
    request_id: bytes = b""
    stays: bool = False
    is_own: bool = False
    banned: tuple[str, ...] = ()
    """As in `ChangeGroup`."""
    empties_profile: bool = False
    """True if a group loses the name, avatar and `extra` that `uid` gave it."""


class LeaveAllowList(Operation[Done], tag=190, frozen=True):
    """Take `uid` off the allow list of a channel or a person, unless `uid` got there after the log
    index `begun_at`. The list stays in force. With `forgets`, the list also drops the tombstone of
    `uid`."""

    channel_type: int
    channel_id: str
    uid: str
    begun_at: int
    request_id: bytes = b""
    forgets: bool = False


class LeaveDenyList(Operation[Done], tag=191, frozen=True):
    """Take `uid` off the deny list of a channel or a person, unless `uid` got there after the log
    index `begun_at`."""

    channel_type: int
    channel_id: str
    uid: str
    begun_at: int
    request_id: bytes = b""


class EndErasure(Operation[Done], tag=88, frozen=True):
    """Delete the tokens, bans and conversations of `uid`, and give the next owner `number`.

    `begun_at` and `stamps` have the `Begun` of each partition. Later changes of members and later
    messages are for the next owner. `reported` has a log index of each partition up to which all
    reports have arrived, so that the user's partition can ignore their repeats.
    """

    uid: str
    number: int
    begun_at: tuple[int, ...]
    stamps: tuple[int, ...]
    request_id: bytes = b""
    reported: tuple[int, ...] = ()
    is_own: bool = False


class Begun(Result, tag=86, frozen=True):
    """The position of a `BeginErasure` in its log."""

    log_index: int
    hlc: int


NOT_BEGUN: Final = Begun(0, 0)


FEATURE: Final = Feature(
    rows=[FENCE, FENCE_FILTER, ERASED_AT, OWNER, FORMER_MEMBER],
    operations=[
        OperationKind(
            PrepareErasure,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.NONE,
            no_check,
            log_version=3,
        ),
        OperationKind(
            BeginErasure,
            OperationSender.GATEWAY,
            RequestRoute.ANY,
            Content.DELETES,
            no_check,
            log_version=3,
        ),
        OperationKind(
            ForgetUser,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            check_type_of,
            log_version=3,
        ),
        OperationKind(
            LeaveAllowList,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            check_type_of,
            log_version=6,
        ),
        OperationKind(
            LeaveDenyList,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.NONE,
            check_type_of,
            log_version=8,
        ),
        OperationKind(
            EndErasure,
            OperationSender.GATEWAY,
            RequestRoute.USER,
            Content.NONE,
            no_check,
            log_version=3,
        ),
    ],
    queries=[],
    results=[Begun],
)


def of_channel(positions: tuple[int, ...], channel_type: int, channel_id: str) -> int:
    """Return the value for the channel's partition from a tuple with one value per partition, such
    as `begun_at` or `stamps`. Return 0 for an empty tuple."""
    if not positions:
        return 0
    # After a restore the cluster can have another number of partitions. Its logs then begin above
    # all earlier positions.
    return positions[partition_of(route_key_of_channel(channel_type, channel_id), len(positions))]
