"""Rows, operations and queries of messages."""

from __future__ import annotations

from typing import Annotated, Final, TypeVar

import msgspec

from zmqim.chat.encoding import Directed, Operation, Query, Result, Value
from zmqim.chat.schema.checks import no_check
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
from zmqim.limits import MESSAGES_BY_MAX

MESSAGE: Final = RowKind(
    b"M",
    (KeyPart.CHANNEL, KeyPart.SEQUENCE),
    Backup.CONVERTED,
    with_message=OnDelete.OWN_RULE,
    with_user=OnDelete.KEPT,
    export=Lines("message"),
)
"""A message (`zmqim.chat.features.messages.body`). A deleted one becomes a marker when it moves
into a segment."""
DUPLICATE: Final = RowKind(
    b"D",
    (KeyPart.CHANNEL, KeyPart.USER, KeyPart.TEXT),
    Backup.LEFT_OUT,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DERIVED,
)
"""The sequence number of the message that the user sent under this client_msg_no."""
SENDER: Final = RowKind(
    b"Y",
    (KeyPart.CHANNEL, KeyPart.USER),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Lines("message"),
)
"""The last sequence number of a sender who is no longer in the head."""
LOW_ID: Final = RowKind(
    b"oi",
    (KeyPart.CHANNEL, KeyPart.NUMBER),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DERIVED,
)
"""By id: the sequence number of an imported message whose id is not above all earlier ids."""
HIGHEST_ID: Final = RowKind(
    b"os",
    (KeyPart.CHANNEL, KeyPart.SEQUENCE),
    Backup.COPIED,
    with_message=OnDelete.KEPT,
    with_user=OnDelete.KEPT,
    export=Omitted.DERIVED,
)
"""The highest id before a message with a LOW_ID. Sequence 0 marks a channel with such messages."""

STREAM_SETTING: Final = 0x02
"""The bit in a message's `setting` that announces a stream: the sender will add events to the
message."""
DELETED_FLAG: Final = 0x10
"""The bit in a message's `flags` that says that its content was deleted.
No client can set this bit."""
_T = TypeVar("_T")
_Few = Annotated[list[_T], msgspec.Meta(max_length=MESSAGES_BY_MAX)]


class SendMessage(Operation["Sent | SentBeforeErasure | Strangers"], tag=1, frozen=True):
    """Store one message.

    `channel_id` is canonical. A message with the flag SYNC_ONCE is a command, and is stored in the
    channel's command channel.

    `origin` is the session that sent the message, and gets no push of it:
    ``first 4 bytes of the gateway's uuid << 32 ^ session``. `origin` is 0 for a message over HTTP.

    `privileged` marks a message of a system uid, and `backend` a message of a backend. Fewer rules
    apply to them (`zmqim.chat.features.messages.permissions`).

    `stranger` is a `zmqim.chat.codes.Stranger`. In a person channel the gateway first sends ASK. If
    the result is `Strangers`, the gateway reads the receiver's setting and sends the message again
    with WELCOME or UNWELCOME. In other channels with an addressee it first reads `UserRow.welcome`.
    There ASK takes the place of WELCOME if the gateway counts messages to strangers for `[public]`.
    After such a read, the gateway may add the receiver's owner number, which the leader removes
    (`zmqim.chat.features.owners.deleted`).

    The leader adds the root of a reply to `setting` (`zmqim.chat.features.threads.model`).

    `owner` is `UserRow.owner` of the sender. A partition rejects the message if this owner of the
    uid is erased. With -1 the partition does not check that.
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
    owner: int = -1


_send: Final[msgspec.msgpack.Decoder[SendMessage]] = msgspec.msgpack.Decoder(SendMessage)


def decode_send(body: bytes) -> SendMessage:
    """Decode a `SendMessage` from a row or a notice. Raise `WireError` if this fails."""
    try:
        return _send.decode(body)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise WireError(f"not a message: {error}") from None


class MessagesQuery(Query["MessagesPage"], tag=6, frozen=True):
    """Read a page of a channel's history as `login_uid` may see it.
    Answer: `MessagesPage`, ascending.

    - `pull_mode` 1 reads upwards, from `start` (inclusive) to `end` (exclusive; 0: no end).
    - `pull_mode` 0 reads downwards, from `start` (inclusive; 0: the newest message) to `end`
      (exclusive).
    - If `start` and `end` are both 0, the answer is the newest page.

    An empty `login_uid` may see everything. `command` reads the command channel.
    """

    channel_type: int
    channel_id: str
    login_uid: str = ""
    start: int = 0
    end: int = 0
    limit: int = 50
    pull_mode: int = 0
    command: bool = False
    streams: int = 0
    """Whether the page has the streams of its messages: 0 no, 1 without
    snapshots, 2 with snapshots."""
    past_removal: bool = False
    """True if a removed member sees the messages after the removal too."""
    blocked: bytes = b""
    """The people whose reactions the page leaves out, as `packed_blocks` gives them."""
    thread: int = 0
    """If not 0, the page has only the replies to this root."""
    roots_only: bool = False
    """True if the page leaves out the replies whose roots the reader can see."""
    deleted: int = 0
    """With `roots_only`: the reader has deleted the conversation up to this sequence number, and so
    lacks these roots."""
    for_mark: bool = False
    """True if the page needs `ends_upto`."""

    def packed(self) -> Directed[PackedMessages]:
        """Return this query for a reader who wants the messages still encoded."""
        return Directed(self, result=PackedMessages)


class MessagesBy(Query["MessagesFound"], tag=10, frozen=True):
    """Find messages of a channel by sequence numbers, ids or client_msg_nos, as `login_uid` may see
    them.

    If the channel has many senders, a search by client_msg_no takes several queries. Each answer
    has the `after_uid` for the next query.
    """

    channel_type: int
    channel_id: str
    login_uid: str = ""
    sequences: _Few[int] = msgspec.field(default_factory=list)
    message_ids: _Few[int] = msgspec.field(default_factory=list)
    client_msg_nos: _Few[str] = msgspec.field(default_factory=list)
    after_uid: str = ""
    streams: int = 0
    """As in `MessagesQuery`."""
    past_removal: bool = False
    """As in `MessagesQuery`."""
    only_own: bool = False
    """True if only `login_uid` counts as a sender of the client_msg_nos."""
    blocked: bytes = b""
    """As in `MessagesQuery`."""


class Sent(Result, tag=1, frozen=True):
    """The message is committed. `duplicate` means that an earlier attempt stored the message."""

    sequence: int
    message_id: int
    hlc: int
    duplicate: bool = False


class SentBeforeErasure(Result, tag=87, frozen=True):
    """Nothing was stored, because an erased owner of the uid has used this client_msg_no. Only a
    message with an `owner` and without an `origin` gets this result."""

    sequence: int
    message_id: int
    hlc: int


class Strangers(Result, tag=30, frozen=True):
    """Nothing was stored, because the sender and the receiver never exchanged a message.

    Read `UserRow.allow_stranger` of the receiver, and send again with
    `SendMessage.stranger` set accordingly.
    """


class MessageRow(Result, tag=7, frozen=True):
    """A stored message. `operation` is the encoded `SendMessage`.

    `red_count` is the number of red-dot messages in the channel up to and including this message.
    """

    sequence: int
    message_id: int
    hlc: int
    red_count: int
    operation: bytes
    extras: bytes = b""
    """A msgpack map with the JSON fields that features add to the message, or empty. Gateways cache
    JSON by the bytes of this struct, so a change here never meets stale JSON."""


decode_message: Final = msgspec.msgpack.Decoder(MessageRow).decode


class MessagesPage(Result, tag=8, frozen=True):
    """A page of messages, ascending by sequence number.

    `more` means that further messages follow in the direction of the query. `last_sequence` is that
    of the newest message that the reader may see.
    """

    messages: list[MessageRow]
    more: bool
    last_sequence: int
    streams: list[StreamView] = msgspec.field(default_factory=list)
    """Streams of the messages on this page, if the query asked for them."""
    first_sequence: int = 1
    """Sequence number of the channel's oldest message, or the next sequence number if there is
    none."""
    epoch: int = 0
    """The content epoch (`zmqim.chat.features.changes.model.CONTENT_EPOCH`)."""
    ends_upto: int = 0
    """As in `ConversationRow`, if the query is `for_mark`."""


class PackedMessages(Result, tag=8, frozen=True):
    """A `MessagesPage` whose messages are still encoded, so that a reader can skip known ones."""

    messages: list[msgspec.Raw]
    more: bool
    last_sequence: int
    streams: list[StreamView] = msgspec.field(default_factory=list)
    first_sequence: int = 1
    epoch: int = 0


class MessagesFound(Result, tag=10, frozen=True):
    """Messages ascending by sequence number, each once.

    `cut` means that some messages did not fit: query them again. If `after_uid` is not empty,
    repeat the query with it to search the other senders.
    """

    messages: list[MessageRow]
    cut: bool = False
    after_uid: str = ""
    streams: list[StreamView] = msgspec.field(default_factory=list)
    """Streams of these messages, if the query asked for them."""
    epoch: int = 0


class LaneView(Value, frozen=True):
    """One lane of a stream: its events with the same `event_key`. `last` is the number of the
    lane's last event.

    `snapshot` is the lane's content as JSON text, if the query asked for it.
    """

    event_key: str
    status: int
    last: int
    snapshot: bytes = b""
    end_reason: int = 0
    error: str = ""


class StreamView(Value, frozen=True):
    """The stream of the message `sequence`. `last` is the number of the stream's last event.

    The rows of reports hold this struct, so it cannot get new fields. After a stop, a last lane
    with STOP_KEY has the uid as its `error`.
    """

    sequence: int
    last: int
    finished: bool
    lanes: list[LaneView]


FEATURE: Final = Feature(
    rows=[MESSAGE, DUPLICATE, SENDER, LOW_ID, HIGHEST_ID],
    # The SEND path calls the compiled `zmqim.storage.requests.items.check_message` itself.
    operations=[
        OperationKind(
            SendMessage,
            OperationSender.GATEWAY,
            RequestRoute.CHANNEL,
            Content.CARRIES,
            no_check,
            log_version=0,
            may_be_late=True,
        )
    ],
    queries=[
        QueryKind(MessagesQuery, RequestRoute.CHANNEL, no_check, reads_history=True),
        QueryKind(MessagesBy, RequestRoute.CHANNEL, no_check, reads_history=True),
    ],
    results=[Sent, SentBeforeErasure, Strangers, MessageRow, MessagesPage, MessagesFound],
)
