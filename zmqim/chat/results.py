"""Results of operations and answers to queries, as a partition sends them."""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import Final, TypeVar

import msgspec

from zmqim.chat.encoding import Value
from zmqim.chat.machine.rows.row_structs import ConversationRow, PendingCommand
from zmqim.errors import WireError


class Sent(Value, tag=1, frozen=True):
    """The message is committed. `duplicate` means that an earlier attempt stored the message."""

    sequence: int
    message_id: int
    hlc: int
    duplicate: bool = False


class Rejected(Value, tag=2, frozen=True):
    """The operation was rejected and changed nothing. `reason` is a `Reason`."""

    reason: int
    text: str = ""


class Done(Value, tag=3, frozen=True):
    """The change is committed. If `outbox_upto` is not 0, outbox rows up to this number carry the
    change to other partitions."""

    log_index: int = 0
    outbox_upto: int = 0


class UserRow(Value, tag=4, frozen=True):
    """A user as CONNECT needs it. `salt` is empty if no token is stored for the device flag."""

    uid: str
    exists: bool
    salt: bytes = b""
    token_hash: bytes = b""
    device_level: int = 0
    ban: bool = False
    send_ban: bool = False
    version: int = 0
    """Log index of the last change of the person's bans or tokens."""
    allow_stranger: bool = True
    login_no: int = 0
    """The number for a login with this answer. A later answer has a higher number. Storages of
    earlier builds send 0."""


class Erasure(Value, tag=25, frozen=True):
    """Whether content of an erased user's messages may still be on the disk.

    `was_erased` is only set in the partition of the user.
    """

    is_open: bool
    was_erased: bool = False


class ChannelRow(Value, tag=5, frozen=True):
    """Flags and counters of a channel. `member_version` is the log index of the last change of its
    members."""

    exists: bool
    large: bool = False
    ban: bool = False
    disband: bool = False
    send_ban: bool = False
    allow_stranger: bool = True
    last_sequence: int = 0
    member_count: int = 0
    member_version: int = 0


class MembersPage(Value, tag=6, frozen=True):
    """A page of uids in byte order. `count` is the number of uids on all pages.

    A short page has in `read_upto` the last uid that the leader has looked at. `has_many_former`
    is true if the leader has met more former members than one query may read.
    """

    version: int
    count: int
    uids: list[str]
    more: bool
    read_upto: str = ""
    has_many_former: bool = False

    @property
    def next_after(self) -> str:
        """The `after_uid` of the next page. It is empty if no page follows."""
        if not self.more:
            return ""
        return self.read_upto or (self.uids[-1] if self.uids else "")


class MessageRow(Value, tag=7, frozen=True):
    """A stored message. `operation` is the encoded `SendMessage`.

    `red_count` is the number of red-dot messages in the channel up to and including this message.
    """

    sequence: int
    message_id: int
    hlc: int
    red_count: int
    operation: bytes


class LaneView(Value, frozen=True):
    """One lane of a stream. `last` is the number of the lane's last event.

    `snapshot` is the lane's content as JSON text, if the query asked for it.
    """

    event_key: str
    status: int
    last: int
    snapshot: bytes = b""
    end_reason: int = 0
    error: str = ""


class StreamView(Value, frozen=True):
    """The stream of the message `sequence`. `last` is the number of the stream's last event."""

    sequence: int
    last: int
    finished: bool
    lanes: list[LaneView]


class MessagesPage(Value, tag=8, frozen=True):
    """A page of messages, ascending by sequence.

    `more` means that further messages follow in the direction of the query. `last_sequence` is that
    of the newest message that the reader may see.
    """

    messages: list[MessageRow]
    more: bool
    last_sequence: int
    streams: list[StreamView] = msgspec.field(default_factory=list)
    """Streams of the messages on this page, if the query asked for them."""
    first_sequence: int = 1
    """Sequence of the channel's oldest message, or the next sequence if there is none."""


class PackedMessages(Value, tag=8, frozen=True):
    """A `MessagesPage` whose messages are still encoded, so that a reader can skip known ones."""

    messages: list[msgspec.Raw]
    more: bool
    last_sequence: int
    streams: list[StreamView] = msgspec.field(default_factory=list)
    first_sequence: int = 1


class ConversationsPage(Value, tag=20, frozen=True):
    """A page of a person's conversations. `next` is the place where the next page
    starts, or empty at the end.

    No later change of a conversation in this partition gets an `hlc` below `promise`.
    """

    rows: list[ConversationRow]
    next: bytes
    promise: int


class PackedConversations(Value, tag=20, frozen=True):
    """A `ConversationsPage` with the rows as they are stored."""

    rows: list[msgspec.Raw]
    next: bytes
    promise: int


class HeadView(Value, frozen=True):
    """The latest state of a channel as a person sees it.

    `last_hlc` is the stamp of the channel's newest message. `sent` is the sequence of the person's
    own last message. `read_to` is the answer to `HeadWanted.leaving`.
    """

    last_sequence: int
    last_hlc: int
    unread: int
    sent: int
    messages: list[MessageRow]
    read_to: int = 0
    streams: list[StreamView] = msgspec.field(default_factory=list)
    """Streams of these messages, if the query asked for them."""
    streams_hlc: int = 0
    """Stamp of the last event of these messages or of the newest message, if the query asked for
    streams."""


class HeadsPage(Value, tag=21, frozen=True):
    """The answer for the first channels of a `HeadsQuery`, as many as fit.

    No later message in this partition gets an `hlc` below `promise`.
    """

    heads: list[HeadView]
    promise: int


class PackedHeads(Value, tag=21, frozen=True):
    """A `HeadsPage` whose heads are still encoded, so that a reader can skip known ones."""

    heads: list[msgspec.Raw]
    promise: int


class CommandsOf(Value, frozen=True):
    """Commands of one channel, ascending. `last_sequence` is that of the channel's last command."""

    last_sequence: int
    messages: list[MessageRow]


class CommandsPage(Value, tag=22, frozen=True):
    """The answer for the first channels of a `CommandsQuery`, as many as fit."""

    channels: list[CommandsOf]


class PendingCommands(Value, tag=23, frozen=True):
    """The commands that a person was shown and has not acknowledged.

    `last_number` is the last number that a command got.
    """

    last_number: int
    commands: list[PendingCommand]


class MessagesFound(Value, tag=10, frozen=True):
    """Messages ascending by sequence, each once.

    `cut` means that some messages did not fit: query them again. If `after_uid` is not empty,
    repeat the query with it to search the other senders.
    """

    messages: list[MessageRow]
    cut: bool = False
    after_uid: str = ""
    streams: list[StreamView] = msgspec.field(default_factory=list)
    """Streams of these messages, if the query asked for them."""


class Answers(Value, tag=24, frozen=True):
    """One encoded result for each part of a `Together`, or b"" for a part without an answer."""

    results: list[bytes]


class Strangers(Value, tag=30, frozen=True):
    """Nothing was stored, because the sender and the receiver never exchanged a message.

    Read `UserRow.allow_stranger` of the receiver, and send again with
    `SendMessage.stranger` set accordingly.
    """


class FollowedPage(Value, tag=40, frozen=True):
    """The next messages for a follower such as a webhook. `position` is -1 for an unknown follower.

    `messages` are in the order of the log, up to index `upto`, where the next page continues.
    `more` means that the next page is ready now. The log no longer has the entries `lost_from` to
    `lost_upto`, if these are not 0. `is_cut` means that the log lacks the entry after `position`.
    The follower should then store its position, even if it has read these entries already.
    """

    position: int
    upto: int = 0
    messages: list[MessageRow] = msgspec.field(default_factory=list)
    more: bool = False
    lost_from: int = 0
    lost_upto: int = 0
    is_cut: bool = False


class EventAppended(Value, tag=50, frozen=True):
    """The event is committed. `sequence` is its number among the events of the message.

    `duplicate` means that an earlier attempt stored the event.
    """

    sequence: int
    status: int
    client_msg_no: str
    duplicate: bool = False


class EventRefused(Value, tag=51, frozen=True):
    """The event was rejected and not appended. `code` is for programs, `text` for people.

    Do not reword any `text`. The text is part of the digest that replicas compare.
    """

    code: str
    text: str


class EventView(Value, frozen=True):
    """A stored event. If the event ended its lane, `snapshot` is the lane's final content."""

    sequence: int
    event_id: str
    event_type: int
    event_key: str
    visibility: str
    occurred_at: int
    payload: bytes
    snapshot: bytes = b""


class EventsPage(Value, tag=52, frozen=True):
    """A page of events, ascending by sequence."""

    events: list[EventView]
    more: bool
    until_ms: int = 0
    """Time when the message expires, in milliseconds since 1970, or 0 if it never does."""


Result = (
    Sent
    | Rejected
    | Done
    | UserRow
    | Erasure
    | ChannelRow
    | MembersPage
    | MessageRow
    | MessagesPage
    | ConversationsPage
    | HeadsPage
    | CommandsPage
    | PendingCommands
    | Answers
    | MessagesFound
    | Strangers
    | FollowedPage
    | EventAppended
    | EventRefused
    | EventsPage
)

_result: Final[msgspec.msgpack.Decoder[Result]] = msgspec.msgpack.Decoder(Result)


def decode_result(body: bytes) -> Result:
    """Decode a result. Raise `WireError` if this fails."""
    try:
        return _result.decode(body)
    except (msgspec.DecodeError, ValueError) as error:
        raise WireError(f"not a result: {error}") from None


_ResultT = TypeVar("_ResultT", bound=Value)

decode_head: Final = msgspec.msgpack.Decoder(HeadView).decode
decode_message: Final = msgspec.msgpack.Decoder(MessageRow).decode
"""Decode the items of `PackedHeads` and of `PackedMessages`."""


def decode_answer(body: bytes, expected: type[_ResultT]) -> _ResultT | Rejected:
    """Decode a result of the `expected` type, or a refusal. Raise `WireError` if this fails."""
    try:
        return _decoder_of(expected)(body)
    except (msgspec.DecodeError, ValueError) as error:
        raise WireError(f"not a valid {expected.__name__}: {error}") from None


@cache
def _decoder_of(expected: type[_ResultT]) -> Callable[[bytes], _ResultT | Rejected]:
    return msgspec.msgpack.Decoder(expected | Rejected).decode
