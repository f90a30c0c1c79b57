"""Structs of the rows of a partition, stored as msgpack arrays. New fields go at the end.

`zmqim.chat.machine.rows.keys` lists all rows. Some, for example members, have no struct here.
"""

from __future__ import annotations

from typing import Final, NamedTuple

import msgspec


class PersonRule(msgspec.Struct, array_like=True):
    """The rules that `owner` has for the other person in a person channel.

    The versions are log indexes in the owner's partition. `restricts` is true while the
    owner's allow list has a name.
    """

    owner: str
    deny: bool = False
    deny_version: int = 0
    allow: bool = False
    allow_version: int = 0
    restricts: bool = False


class HeadRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `C`: the head of a channel (`zmqim.chat.machine.rows.heads.Head`)."""

    channel_type: int
    channel_id: str
    command: bool
    last_sequence: int = 0
    red_count: int = 0
    large: bool = False
    ban: bool = False
    disband: bool = False
    send_ban: bool = False
    allow_stranger: bool = True
    member_count: int = 0
    member_version: int = 0
    deny_count: int = 0
    allow_count: int = 0
    rules: list[PersonRule] = msgspec.field(default_factory=list)
    senders: dict[str, int] = msgspec.field(default_factory=dict)
    """Sequence of the last message of each of the latest senders.
    Earlier senders have a row `Y`."""


class User(msgspec.Struct, array_like=True, frozen=True):
    """Row `S`: a person's bans."""

    ban: bool = False
    send_ban: bool = False
    allow_stranger: bool = True
    version: int = 0
    """Log index of the last change of the person's bans or tokens."""
    erased: bool = False
    """True if the person was ever erased."""


class Token(msgspec.Struct, array_like=True, frozen=True):
    """Row `T`: a login token."""

    device_level: int
    salt: bytes
    token_hash: bytes


class ConversationRow(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """Row `N`: a person in a channel (`zmqim.chat.machine.conversations`).

    - `joined`: last sequence of the channel when the person joined.
    - `read` and `deleted`: sequences up to which the person read and deleted the channel.
    - `marked_count`: number of messages that the person marked as unread when `read` was
      `marked_at`.
    - `version`: log index, in the channel's partition, of the entry by which the person last joined
      or left.
    - `hlc`: stamp of the last change of this row, except changes about commands.
    """

    channel_type: int
    channel_id: str
    present: bool = False
    version: int = 0
    joined: int = 0
    read: int = 0
    deleted: int = 0
    marked_count: int = 0
    marked_at: int = 0
    hlc: int = 0
    joined_commands: int = 0
    read_commands: int = 0
    bound: bool = False
    """True if the person gets the channel's commands without being a member."""
    taken: list[tuple[int, int]] = msgspec.field(default_factory=list)
    """Runs (first, last) of received commands above `read_commands`, ascending."""


decode_head_row: Final = msgspec.msgpack.Decoder(HeadRow).decode
decode_conversation: Final = msgspec.msgpack.Decoder(ConversationRow).decode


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


class LaneRow(msgspec.Struct, array_like=True):
    """A lane: the events of a stream with the same `event_key`.

    `last`, `hlc` and `index` are the number, stamp and log index of the lane's last event. Row
    `E t` has the snapshot of the events up to `folded`.
    """

    event_key: str
    visibility: str
    status: int
    last: int = 0
    hlc: int = 0
    index: int = 0
    folded: int = 0
    end_reason: int = 0
    error: str = ""


class StreamRow(msgspec.Struct, array_like=True):
    """Row `E s`: the stream of a message. `last` is the number of its last event, and `size` the
    size of the events that were sent to it."""

    client_msg_no: str
    from_uid: str
    message_id: int
    last: int = 0
    size: int = 0
    finished: bool = False
    lanes: list[LaneRow] = msgspec.field(default_factory=list)


class EventRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `E e`: an event. When a lane ends, only the event that ended it stays."""

    event_id: str
    event_type: int
    event_key: str
    occurred_at: int
    payload: bytes
    index: int


class Derived(NamedTuple):
    """An operation for another partition: the route key, and the encoded operation."""

    route_key: bytes
    operation: bytes


class OutboxRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `X`: an operation for another partition."""

    route_key: bytes
    operation: bytes


class FollowerRow(msgspec.Struct, array_like=True, frozen=True):
    """Row `Z`: position of a follower, such as a webhook, in the partition's log."""

    position: int


class Remembered(msgspec.Struct, array_like=True, frozen=True):
    """Row `R`: the first result for a request id."""

    hlc: int
    result: bytes


Bounds = tuple[tuple[int, int], ...]
"""(channel type, stamp) pairs, ascending. Messages up to the stamp do not exist. Type 0 stands for
all other types."""


class Sealing(msgspec.Struct, array_like=True, frozen=True):
    """Row `G p`: how far the messages of a partition are in segments.

    - `number`: the last finished segment, or with `is_open` the one that is being written.
    - `low`: all messages up to this stamp are in finished segments.
    - `high`, `after`: the messages up to the stamp `high` are being sealed. Those of them with a
      key up to `after` are in finished segments. Both fields are empty while no messages are being
      sealed.
    - `bytes_max`: size at which the open segment ends.
    - `sources`: the segments from which the open segment is merged.
    - `stamp`: stamp of the entry that began the open segment.
    - `expired`: the `Bounds` of retention when the open segment began.
    - `erased`: the segments have no content of messages that were deleted up to this stamp.
    """

    number: int = 0
    low: int = 0
    high: int = 0
    after: bytes = b""
    is_open: bool = False
    bytes_max: int = 0
    sources: tuple[int, ...] = ()
    stamp: int = 0
    erased: int = 0
    expired: Bounds = ()
