"""Requests and responses of the endpoints for messages, with the names of WuKongIM v2.2."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import UNSET, Meta, Struct, UnsetType, field

from zmqim.base.formats.json_reader import AMOUNT, BASE64, JsonObject
from zmqim.gateway.rooms.event_schemas import RoomPerson
from zmqim.gateway.stored_message import StoredMessage
from zmqim.http_api.calls.schemas import (
    Flag,
    InChannel,
    MessageId,
    OfChannel,
    OptionalText,
    SequenceNumber,
    Text,
    Uids,
    about,
)
from zmqim.limits import EXPIRE_SECONDS_MAX, MESSAGES_BY_MAX, PAYLOAD_BYTES_MAX, PULL_MESSAGES_MAX

SYNC_BATCH_ITEMS_MAX = 200
"""Maximum number of channels per `/channel/messagesyncbatch`. When reached: HTTP 400.
Topic: history.

WuKongIM v2.2 has the same limit.
"""

Payload = Annotated[str, Meta(min_length=1, max_length=PAYLOAD_BYTES_MAX * 2, extra=BASE64)]
"""A payload in base64. Base64 is a third longer than the payload, and may have line breaks."""


ClientMsgNo = Annotated[
    str,
    Meta(min_length=1, max_length=512, description="The sender's own id of the message."),
]


RootsOnly = Annotated[
    Flag, about("True leaves out replies, except those whose root the reader cannot see.")
]
DeletedTo = Annotated[
    SequenceNumber,
    about(
        "With `roots_only`: the conversation's `deleted_to_seq`. The page then also has later "
        "replies to the roots up to this sequence number, which the app hides."
    ),
]
Covered = Annotated[
    list[int] | None,
    about(
        "With `thread` or `roots_only`: the first and last sequence number that the page covers."
    ),
]


_Peer = Annotated[
    OptionalText, about("In a direct chat: one of its users, if `channel_id` is the other.")
]


class MessageHeader(JsonObject):
    """Flags of a message."""

    no_persist: Flag = False
    red_dot: Flag = False
    sync_once: Flag = False


class SendRequest(JsonObject):
    """Body of /message/send. It needs either a channel or `subscribers`."""

    payload: Payload
    channel_id: OptionalText = ""
    channel_type: Annotated[int, Meta(ge=0, le=255)] = 0
    from_uid: OptionalText = ""
    client_msg_no: Annotated[
        OptionalText,
        about("Your id of the message, which makes a retry safe. Empty: the server chooses one."),
    ] = ""
    header: MessageHeader = msgspec.field(default_factory=MessageHeader)
    setting: Annotated[int, Meta(ge=0, le=255)] = 0
    expire: Annotated[int, Meta(ge=0, le=EXPIRE_SECONDS_MAX, extra=AMOUNT)] = 0
    topic: OptionalText = ""
    subscribers: Annotated[Uids, about("Instead of a channel: the receivers of a command.")] = (
        msgspec.field(default_factory=list)
    )
    sender_uid: Annotated[OptionalText, about("Another name for `from_uid`.")] = ""
    device_id: Annotated[
        OptionalText, about("Accepted for WuKongIM's backends, but without effect.")
    ] = ""
    is_stream: Annotated[
        Flag, about("1: the sender will add a stream to the message. The same as `setting` 2.")
    ] = False
    as_client: Flag = False


class SendBatchRequest(JsonObject):
    """Body of /message/sendbatch."""

    subscribers: Annotated[Uids, about("The receivers. A uid that is listed twice gets one copy.")]
    payload: Payload
    from_uid: OptionalText = ""
    header: MessageHeader = msgspec.field(default_factory=MessageHeader)
    client_msg_no: Annotated[
        OptionalText,
        about("Your id of the batch, which makes a retry safe. Empty: the server chooses one."),
    ] = ""
    as_client: Flag = False


class SendBatchAnswer(Struct):
    """Response of /message/sendbatch."""

    fail_uids: Annotated[list[str], about("Users whose copy of the message was not confirmed.")]
    reason: Annotated[
        list[str], about("For each user in `fail_uids`: what went wrong, as a sentence.")
    ]


class SendData(Struct):
    """The id and the sequence number of the message. Both are 0 if it was rejected."""

    message_id: int
    message_idstr: str
    client_msg_no: str
    message_seq: int
    reason: Annotated[
        int, about("1: accepted. 19: the channel is banned. 24: the channel is disbanded.")
    ] = 1
    is_deleted: (
        Annotated[int, about("1: an erased message has this `client_msg_no`. Nothing was stored.")]
        | UnsetType
    ) = UNSET


class SendAnswer(Struct):
    """Response of /message/send."""

    data: SendData
    status: int = 200


class SyncItem(InChannel):
    """The wanted page of one channel."""

    start_message_seq: SequenceNumber = 0
    end_message_seq: SequenceNumber = 0
    limit: Annotated[
        int,
        Meta(ge=0, le=PULL_MESSAGES_MAX, extra=AMOUNT),
        about("Maximum number of messages, without deleted ones. 0 stands for 50."),
    ] = 50
    pull_mode: Annotated[int, Meta(ge=0, le=1)] = 0
    event_summary_mode: OptionalText = ""
    thread: Annotated[
        int,
        Meta(ge=0, le=2**63 - 1),
        about("Only the replies to the root with this sequence number."),
    ] = 0
    roots_only: RootsOnly = False
    deleted_to_seq: DeletedTo = 0


class MessageSyncRequest(SyncItem, kw_only=True):
    """Body of /channel/messagesync."""

    login_uid: Text


class SyncBatchRequest(JsonObject):
    """Body of /channel/messagesyncbatch."""

    login_uid: Text
    items: Annotated[
        list[SyncItem], Meta(max_length=SYNC_BATCH_ITEMS_MAX), about("The wanted pages.")
    ]


_Sequences = Annotated[list[SequenceNumber], Meta(max_length=MESSAGES_BY_MAX)]
_MessageIds = Annotated[list[MessageId], Meta(max_length=MESSAGES_BY_MAX)]


class MessagesRequest(InChannel):
    """Body of /messages."""

    login_uid: OptionalText = ""
    message_seqs: _Sequences = field(default_factory=list)
    message_ids: _MessageIds = field(default_factory=list)
    client_msg_nos: Annotated[
        list[Text],
        Meta(max_length=MESSAGES_BY_MAX),
        about("Specifies messages by their `client_msg_no`."),
    ] = field(default_factory=list)


class MessageDeleteRequest(InChannel):
    """Body of /message/delete. It needs `message_seqs`, `message_ids` or both."""

    login_uid: _Peer = ""
    message_seqs: _Sequences = field(default_factory=list)
    message_ids: _MessageIds = field(default_factory=list)


class ChannelClearRequest(InChannel):
    """Body of /channel/clear."""

    message_seq: Annotated[SequenceNumber, about("Sequence number of the last message to delete.")]
    login_uid: _Peer = ""


class MessageRequest(InChannel):
    """Body of /message. It needs `message_id` or `client_msg_no`."""

    login_uid: OptionalText = ""
    message_id: MessageId = 0
    client_msg_no: OptionalText = ""


class MessageSyncAnswer(Struct, omit_defaults=True):
    """A list of messages, in ascending order."""

    start_message_seq: Annotated[int, about("As in the request, or 0.")]
    end_message_seq: Annotated[int, about("As in the request, or 0.")]
    more: int
    messages: list[StoredMessage]
    first_message_seq: Annotated[
        int,
        about("Sequence number at which the history begins, as after retention. Left out if 1."),
    ] = 0
    incomplete: Annotated[
        bool, about("True if the request stopped among very many expired messages. Repeat it.")
    ] = False
    covered: Covered = None
    people: Annotated[list[RoomPerson], about("Only for a live room under /me/: the senders.")] = []


class SyncBatchPage(OfChannel):
    """The page of one channel."""

    start_message_seq: Annotated[int, about("As in the request.")]
    end_message_seq: Annotated[int, about("As in the request.")]
    more: Annotated[int, about("1: more messages follow. With an `error`: a retry can help.")] = 0
    messages: list[StoredMessage] = field(default_factory=list)
    error: str = ""
    covered: Annotated[list[int] | UnsetType, about("As in /channel/messagesync.")] = UNSET


class SyncBatchAnswer(Struct):
    """Response of /channel/messagesyncbatch."""

    items: list[SyncBatchPage]


class MaxSequenceAnswer(Struct):
    """Response of /channel/max_message_seq."""

    message_seq: Annotated[int, about("Sequence number of the last message, or 0.")]


class MissingMessage(Struct):
    """The message does not exist. The HTTP status is 200, as in WuKongIM."""

    status: Annotated[int, about("404: the message does not exist.")] = 404
