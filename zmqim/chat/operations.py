"""Operations: the payloads of the log entries of a partition. One entry holds one operation.

The gateway encodes an operation once (`zmqim.chat.encoding`), and the router passes the
bytes on to the partition's log.
"""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.encoding import Value
from zmqim.errors import WireError

STREAM_SETTING: Final = 0x02
"""The bit in a message's `setting` that announces a stream: the sender will add events to the
message."""
DELETED_FLAG: Final = 0x10
"""The bit in a message's `flags` that says that its content was deleted.
No client can set this bit."""


class SendMessage(Value, tag=1, frozen=True):
    """Store one message. Result: `Sent`, `Strangers` or `Rejected`.

    `channel_id` is canonical. A message with the flag SYNC_ONCE is a command, and is stored in the
    channel's command channel.

    `origin` is the session that sent the message, and gets no push of it:
    ``first 4 bytes of the gateway's uuid << 32 ^ session``. `origin` is 0 for a message over HTTP.

    `privileged` marks a message of a system uid, and `backend` a message of a backend. Fewer rules
    apply to them (`zmqim.chat.machine.permissions`).

    `stranger` is a `zmqim.chat.codes.Stranger`. In a person channel the gateway first sends ASK. If
    the result is `Strangers`, the gateway reads the receiver's setting and sends the message again
    with WELCOME or UNWELCOME.
    """

    channel_type: int
    channel_id: str
    from_uid: str
    client_msg_no: str
    payload: bytes
    setting: int = 0
    flags: int = 0
    expire: int = 0
    topic: str = ""
    origin: int = 0
    privileged: bool = False
    stranger: int = 0
    backend: bool = False


class SetToken(Value, tag=10, frozen=True):
    """Store the salt and the BLAKE2b hash of a login token for (uid, device_flag)."""

    uid: str
    device_flag: int
    device_level: int
    salt: bytes
    token_hash: bytes
    request_id: bytes = b""


class ClearToken(Value, tag=11, frozen=True):
    """Remove the token of (uid, device_flag) and end its sessions. -1 stands for every flag."""

    uid: str
    device_flag: int
    request_id: bytes = b""


class SetUser(Value, tag=12, frozen=True):
    """Set a person's bans.

    `ban` rejects CONNECT with reason 19, and `send_ban` rejects SEND with reason 25.
    `allow_stranger` says whether strangers may write to this person (ADR 0010).
    """

    uid: str
    ban: bool
    send_ban: bool
    allow_stranger: bool = True
    request_id: bytes = b""


class UpsertChannel(Value, tag=20, frozen=True):
    """Create a channel or change its flags.

    A disbanded channel opens again only if `reopens` is true and `disband` is false.
    """

    channel_type: int
    channel_id: str
    large: bool = False
    ban: bool = False
    disband: bool = False
    send_ban: bool = False
    allow_stranger: bool = True
    request_id: bytes = b""
    reopens: bool = False


class AddMembers(Value, tag=21, frozen=True):
    """Add up to MEMBERS_PER_ENTRY_MAX members, and create the channel if it does not exist.

    `reset` removes all other members. A disbanded channel rejects the operation
    unless `closed_too` is true.
    """

    channel_type: int
    channel_id: str
    uids: list[str]
    reset: bool = False
    request_id: bytes = b""
    closed_too: bool = False


class RemoveMembers(Value, tag=22, frozen=True):
    """Remove the members `uids`, or with `everyone` all members."""

    channel_type: int
    channel_id: str
    uids: list[str]
    everyone: bool = False
    request_id: bytes = b""


class ChangeList(Value, tag=23, frozen=True):
    """Change the deny or allow list of a channel or of a person.

    For a person, `channel_type` is 1 and `channel_id` is the owner's uid.
    """

    channel_type: int
    channel_id: str
    which: int
    action: int
    uids: list[str]
    request_id: bytes = b""


class DeleteMessages(Value, tag=24, frozen=True):
    """Delete the messages `sequences` of a channel for everybody, and all messages up to `upto`."""

    channel_type: int
    channel_id: str
    sequences: list[int]
    upto: int = 0
    request_id: bytes = b""


class EraseUser(Value, tag=13, frozen=True):
    """Delete all messages that `uid` has sent in this partition.

    In the partition of `uid`, also delete the person's tokens, bans and
    conversations, and end all sessions.
    """

    uid: str
    request_id: bytes = b""


class DerivePersonRule(Value, tag=30, frozen=True):
    """Set a rule of `owner` in the person channel `channel_id`: the owner
    denies or allows the other side.

    The owner's partition sends this operation. `version` is the log index there. An older or equal
    `version` changes nothing. `owner_restricts` is true while the owner's allow list has a name.
    """

    channel_id: str
    owner: str
    which: int
    present: bool
    version: int
    owner_restricts: bool = False


class DeriveConversations(Value, tag=40, frozen=True):
    """Record that `uids` joined or left the channel. All of these uids live in one partition.

    The channel's partition sends this operation. `version` is the log index there. An older or
    equal `version` changes nothing. `sequence` and `commands` are the last sequences at the time
    of the change.
    """

    channel_type: int
    channel_id: str
    uids: list[str]
    present: bool
    version: int
    sequence: int
    commands: int = 0


class MoveCursor(Value, tag=41, frozen=True):
    """Move the positions up to which `uid` has read and deleted a
    channel. Positions never move back.

    `marked_count` marks that many messages as unread until the person reads on. -1
    leaves the mark as it is. `listed` adds the channel to the person's conversations,
    even if the person is not a member.
    """

    uid: str
    channel_type: int
    channel_id: str
    read: int = 0
    deleted: int = 0
    marked_count: int = -1
    listed: bool = False
    request_id: bytes = b""


class CommandPlace(Value, frozen=True):
    """Place of a command message: its channel and its sequence there."""

    channel_type: int
    channel_id: str
    sequence: int


class NoteCommands(Value, tag=42, frozen=True):
    """Record that `uid` is shown these commands, and number them from `after` + 1 on.

    The operation is rejected if `after` is no longer the last number.
    """

    uid: str
    after: int
    commands: list[CommandPlace]
    request_id: bytes = b""


class AcknowledgeCommands(Value, tag=43, frozen=True):
    """Record that `uid` has received the commands with numbers up to
    `upto`, and the `pushed` ones."""

    uid: str
    upto: int
    request_id: bytes = b""
    pushed: list[CommandPlace] = msgspec.field(default_factory=list)


class BindCommands(Value, tag=44, frozen=True):
    """Subscribe `uid` to the commands of a channel above `sequence`, or end this subscription.

    Members need no subscription.
    """

    uid: str
    channel_type: int
    channel_id: str
    bound: bool
    sequence: int = 0
    request_id: bytes = b""


class AppendEvent(Value, tag=70, frozen=True):
    """Add an event to the stream of a stored message that `from_uid` sent. Result: `EventAppended`,
    `EventRefused` or `Rejected`. A repeat with the same `event_id` gets the first answer.

    - `client_msg_no`, `message_id` or both name the message.
    - `event_type` is an `EventType`, and `payload` is JSON text or empty.
    - `visibility` is that of the lane. Empty stands for "public" in the first event of a lane, and
      for no change in later ones.
    - `occurred_at` is in milliseconds since 1970; 0 stands for the time of the log entry.
    - `backend` marks an event of a backend, which no rule of the channel stops.
    """

    channel_type: int
    channel_id: str
    from_uid: str
    client_msg_no: str
    message_id: int
    event_id: str
    event_type: int
    event_key: str
    payload: bytes = b""
    visibility: str = ""
    occurred_at: int = 0
    privileged: bool = False
    request_id: bytes = b""
    backend: bool = False


class OutboxDone(Value, tag=31, frozen=True):
    """Remove the outbox rows up to and including `upto`, because other
    partitions have applied them."""

    upto: int


class Notified(Value, tag=32, frozen=True):
    """Record that the notices up to and including log index `upto` are acknowledged."""

    upto: int


class Follow(Value, tag=60, frozen=True):
    """Let a reader such as a webhook follow the partition's messages under this `name`. The
    replicas then keep the log for this follower, within limits.

    Result: `Done` with the follower's position, or `Rejected` if there are FOLLOWERS_MAX followers.
    """

    name: str


class FollowerMoved(Value, tag=61, frozen=True):
    """Record that the follower `name` (`Follow`) needs the log only after index `upto`.

    Result: `Done` with the position, or with 0 for an unknown follower.
    """

    name: str
    upto: int


class Unfollow(Value, tag=62, frozen=True):
    """Remove the follower `name` (`Follow`).

    Result: `Done` with the index of this entry, or with 0 for an unknown follower.
    """

    name: str


class Seal(Value, tag=80, frozen=True):
    """Begin segment `number` of this partition, for messages that are in no segment yet.

    The segment ends when the message bodies reach `bytes_max` bytes.
    """

    number: int
    bytes_max: int


class Sealed(Value, tag=81, frozen=True):
    """Record that the leader has finished segment `number`.

    The other fields are those of the `zmqim.segments.layout.SegmentInfo`, with which each replica
    compares its own segment. If `is_last` is false, the next segment continues after `last_key`.
    """

    number: int
    count: int
    raw_bytes: int
    last_key: bytes
    digest: bytes
    is_last: bool


class Merge(Value, tag=82, frozen=True):
    """Begin segment `number`, which replaces the finished segments `sources`.

    Without `sources`: give up the open merge `number`, because one of its segments is damaged, and
    no storage has a good copy.
    """

    number: int
    sources: tuple[int, ...]


class Erased(Value, tag=83, frozen=True):
    """Record that the finished segments have no content of messages that were deleted up to `upto`.

    Also delete the streams of deleted messages at the places `streams`, each a chan16 with a
    sequence in 8 bytes.
    """

    upto: int
    streams: list[bytes] = msgspec.field(default_factory=list)


class Expire(Value, tag=84, frozen=True):
    """Let old messages expire.

    `bounds` has pairs of a channel type and a stamp: messages of these channels up to this stamp no
    longer exist. Type 0 stands for all other types.
    """

    bounds: tuple[tuple[int, int], ...]


FollowerChange = Follow | FollowerMoved | Unfollow

Operation = (
    SendMessage
    | SetToken
    | ClearToken
    | SetUser
    | UpsertChannel
    | AddMembers
    | RemoveMembers
    | ChangeList
    | DeleteMessages
    | EraseUser
    | DerivePersonRule
    | OutboxDone
    | Notified
    | DeriveConversations
    | MoveCursor
    | NoteCommands
    | AcknowledgeCommands
    | BindCommands
    | Follow
    | FollowerMoved
    | Unfollow
    | AppendEvent
    | Seal
    | Sealed
    | Merge
    | Erased
    | Expire
)

_operation: Final[msgspec.msgpack.Decoder[Operation]] = msgspec.msgpack.Decoder(Operation)
DEPTH_MAX: Final = 256
"""Maximum depth of arrays and maps in an operation. When reached: BAD_REQUEST."""
_PLAIN_SEND: Final = 0x90 + 1 + len(SendMessage.__struct_fields__)
"""The highest first byte of a `SendMessage` without unknown fields: msgpack's head of an array
with the tag and all fields."""


def decode_operation(body: bytes) -> Operation:
    """Decode an operation that is not in the log yet. Raise `WireError` if this fails."""
    try:
        operation = _operation.decode(body)
        # The decoder skips unknown fields, and fails at a depth that depends on its caller. So an
        # operation could pass here, and fail when a replica applies or reads it.
        is_plain = body[0] <= _PLAIN_SEND and type(operation) is SendMessage
        if not is_plain and len(body) > DEPTH_MAX and _is_deep(body):
            raise WireError(f"the operation is nested deeper than {DEPTH_MAX}")
    # `TypeError` stands for a map whose key is a map.
    except (msgspec.DecodeError, ValueError, TypeError, RecursionError) as error:
        raise WireError(f"not an operation: {error}") from None
    return operation


def _is_deep(body: bytes) -> bool:
    level: list[object] = [msgspec.msgpack.decode(body)]
    for _ in range(DEPTH_MAX):
        inner: list[object] = []
        for value in level:
            if isinstance(value, dict):
                inner += [*value, *value.values()]
            elif isinstance(value, (list, tuple)):
                inner += value
        if not inner:
            return False
        level = inner
    return True


def decode_logged(body: bytes) -> Operation:
    """Decode the operation of a log entry. Raise `WireError` if this fails."""
    try:
        return _operation.decode(body)
    except (msgspec.DecodeError, ValueError) as error:
        raise WireError(f"not an operation: {error}") from None


_send: Final[msgspec.msgpack.Decoder[SendMessage]] = msgspec.msgpack.Decoder(SendMessage)


def decode_send(body: bytes) -> SendMessage:
    """Decode a `SendMessage` from a row or a notice. Raise `WireError` if this fails."""
    try:
        return _send.decode(body)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise WireError(f"not a message: {error}") from None
