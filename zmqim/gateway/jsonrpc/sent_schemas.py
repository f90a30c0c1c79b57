"""The types of the results and params that the server sends. `texts` fills them."""

from __future__ import annotations

from typing import Annotated, NotRequired, TypedDict

from msgspec import Meta, Raw

from zmqim.chat.features.allowances.refusal import CODES

EncodedHeader = Annotated[
    Raw, Meta(extra_json_schema={"$ref": "#/components/schemas/PacketHeader"})
]
"""A `PacketHeader`, which the server encodes only once."""
ShownPayload = Annotated[
    object,
    Meta(
        description="A JSON object of the application. Any other payload comes as base64.",
        extra_json_schema={"type": ["object", "string"]},
    ),
]


class PacketHeader(TypedDict):
    """The flags of a message."""

    noPersist: Annotated[bool, Meta(description="True if the message is not stored.")]
    redDot: Annotated[bool, Meta(description="True if the message counts as unread.")]
    syncOnce: Annotated[bool, Meta(description="True for a command.")]
    dup: Annotated[bool, Meta(description="True if the server repeats the packet.")]


class PacketSetting(TypedDict):
    """The settings of a message."""

    receipt: Annotated[bool, Meta(description="The sender's flag for receipts.")]
    signal: Annotated[bool, Meta(description="The sender's flag for its own encryption.")]
    topic: Annotated[bool, Meta(description="True if the message has a topic.")]
    stream: Annotated[bool, Meta(description="True if events of a stream will follow.")]


class ConnectResult(TypedDict):
    """The result of connect."""

    reasonCode: Annotated[int, Meta(description="Always 1.")]
    reason_code: Annotated[int, Meta(description="The same as `reasonCode`.")]
    serverVersion: Annotated[int, Meta(description="The version of the protocol.")]
    server_version: Annotated[int, Meta(description="The same as `serverVersion`.")]
    serverKey: Annotated[str, Meta(description="Always empty.")]
    server_key: Annotated[str, Meta(description="The same as `serverKey`.")]
    salt: Annotated[str, Meta(description="Always empty.")]
    timeDiff: Annotated[
        int, Meta(description="The server's clock minus `clientTimestamp`, in milliseconds, or 0.")
    ]
    time_diff: Annotated[int, Meta(description="The same as `timeDiff`.")]
    nodeId: Annotated[int, Meta(description="The number of the gateway.")]
    node_id: Annotated[int, Meta(description="The same as `nodeId`.")]


class SendResult(TypedDict):
    """The result of send."""

    reasonCode: Annotated[int, Meta(description="Always 1.")]
    reason_code: Annotated[int, Meta(description="The same as `reasonCode`.")]
    messageId: Annotated[str, Meta(description="The message's id, in decimal digits.")]
    message_id: Annotated[str, Meta(description="The same as `messageId`.")]
    messageSeq: Annotated[
        int, Meta(description="The message's sequence number. 0 if it is not stored.")
    ]
    message_seq: Annotated[int, Meta(description="The same as `messageSeq`.")]


class SubscribeResult(TypedDict):
    """The result of subscribe and unsubscribe."""

    reasonCode: Annotated[int, Meta(description="Always 1.")]
    reason_code: Annotated[int, Meta(description="The same as `reasonCode`.")]
    subNo: Annotated[str, Meta(description="As in the request.")]
    channelId: Annotated[str, Meta(description="As in the request.")]
    channelType: Annotated[int, Meta(description="As in the request.")]
    action: Annotated[int, Meta(description="0 for subscribe, 1 for unsubscribe.")]


class LimitReached(TypedDict):
    """The cause of a rejected message."""

    code: Annotated[str, Meta(description=CODES)]
    limit: Annotated[str, Meta(description="The key of `[public]` that caused the error.")]
    retry_after: Annotated[
        int, Meta(description="Seconds until a retry can succeed. 0 if waiting does not help.")
    ]
    hint: NotRequired[Annotated[str, Meta(description="What the developer can do.")]]


class RpcError(TypedDict):
    """The reason why a request failed."""

    code: Annotated[int, Meta(description="A reason code, or below 0 an error code of JSON-RPC.")]
    message: Annotated[str, Meta(description="What is wrong, as a sentence.")]
    data: NotRequired[
        Annotated[
            LimitReached,
            Meta(description="Only if `[public]` or a missing account is the cause."),
        ]
    ]


class RecvParams(TypedDict):
    """A message of another user or device. Answer it with recvack."""

    header: Annotated[EncodedHeader, Meta(description="The message's flags.")]
    messageId: Annotated[str, Meta(description="The message's id, in decimal digits.")]
    messageSeq: Annotated[
        int, Meta(description="The message's sequence number. 0 if it is not stored.")
    ]
    clientMsgNo: Annotated[str, Meta(description="The sender's own id of the message.")]
    timestamp: Annotated[int, Meta(description="The message's time, in Unix seconds.")]
    channelId: Annotated[
        str, Meta(description="The channel's id. In a direct chat, the other user's uid.")
    ]
    channelType: Annotated[
        int, Meta(description="The channel's type, such as 1 for a direct chat, or 2 for a group.")
    ]
    fromUid: Annotated[str, Meta(description="The sender. Empty for the system account.")]
    payload: ShownPayload
    setting: NotRequired[Annotated[PacketSetting, Meta(description="Only if a setting is on.")]]
    topic: NotRequired[Annotated[str, Meta(description="Only if the message has a topic.")]]
    threadSeq: NotRequired[
        Annotated[int, Meta(description="Only in a reply: its root's sequence number.")]
    ]
    expire: NotRequired[Annotated[int, Meta(description="Only if set: the lifetime in seconds.")]]


class EventParams(TypedDict):
    """An event. Its `type` decides the schema of `data`."""

    header: Annotated[EncodedHeader, Meta(description="Flags, as in `recv`.")]
    id: Annotated[str, Meta(description="The id of the event. It need not be unique.")]
    type: Annotated[str, Meta(description="The name of the event.")]
    timestamp: Annotated[int, Meta(description="The event's time, in Unix milliseconds.")]
    data: Annotated[str, Meta(description="The event's JSON, as a string.")]


class DisconnectParams(TypedDict):
    """The server ends the session. Connect again only after reason 2, with a new token."""

    reasonCode: Annotated[int, Meta(description="A reason code.")]
    reason_code: Annotated[int, Meta(description="The same as `reasonCode`.")]
    reason: Annotated[str, Meta(description="The reason, as a sentence.")]
