"""Numbers in packets and rows: channel types, reasons, flags, lists."""

from __future__ import annotations

from enum import IntEnum, IntFlag
from typing import Final


class ChannelType(IntEnum):
    """Types of channels in WuKongIM v2.2. docs/reference/server-api/channels.md describes them."""

    PERSON = 1
    GROUP = 2
    CUSTOMER_SERVICE = 3
    COMMUNITY = 4
    COMMUNITY_TOPIC = 5
    INFO = 6
    DATA = 7
    TEMPORARY = 8
    LIVE = 9
    VISITORS = 10
    AGENT = 11
    AGENT_GROUP = 12


MASTER: Final = 1
"""Device level of a master device. A command that this device acknowledges counts as received by
the person. Level 0 is a slave device (WuKongIM v2.2)."""


class Reason(IntEnum):
    """Reason codes of WKProto, of the HTTP API and of JSON-RPC. Those up to 29 are WuKongIM's.

    The reference shows the text of each code. A text that begins with "Unused" marks a code that
    only an application can give.
    """

    UNKNOWN = 0
    """Unused. It stands for no reason."""
    SUCCESS = 1
    """The request has succeeded."""
    AUTH_FAILED = 2
    """At a login, the token is neither the stored one of this user and device flag, nor a valid
    JWT. In a `disconnect`, the JWT has expired. For a message or an HTTP request, the user was
    logged out or is being erased. Get a new token from your backend, and log in again."""
    NOT_SUBSCRIBER = 3
    """The sender is not a member of the channel. Do not retry. A backend adds members with
    `/channel/subscriber_add`."""
    IN_BLACKLIST = 4
    """The user is on the channel's blacklist, is blocked by the receiver, or is banned from the
    live room. Do not retry."""
    CHANNEL_NOT_FOUND = 5
    """The channel does not exist. A group must be created before anybody sends to it. Check the
    channel's id and type."""
    USER_NOT_ON_NODE = 6
    """Unused. In WuKongIM, the user is not on this node."""
    SENDER_OFFLINE = 7
    """Unused. In WuKongIM, the sender is offline."""
    MSG_KEY_ERROR = 8
    """Only in WKProto: the signature of the SEND does not match its fields. Check the client's
    encryption."""
    PAYLOAD_DECODE_ERROR = 9
    """The payload is larger than {PAYLOAD_BYTES_MAX}, or the server cannot decode or decrypt it.
    Correct the payload, and upload large content as a file."""
    FORWARD_ERROR = 10
    """Unused. In WuKongIM, a node could not forward the message."""
    NOT_ALLOWED = 11
    """A rule forbids the request:

    - The receiver accepts no messages from strangers, or the agent channel belongs to other users.
    - The receiver's account is deleted, or with `known_uids_only` the receiver has never logged in.
    - The group is in slow mode, or only its admins may mention everybody.
    - The sender is a guest. Or a viewer of a live room sent a reply, a command or a message that is
      not stored.
    - The pre-send hook has rejected the message, or `[public]` forbids a word or the channel's
      type.
    - For `subscribe`, the channel is no open live room.

    Show the message as failed. A retry helps only after the pause of slow mode.
    """
    KICKED = 12
    """The server has ended the session. A master device with the same device flag has logged in,
    the user was logged out, an operator ended the session, or the user has more connections than
    `[public]` allows. Do not reconnect. Show the login screen."""
    NOT_IN_WHITELIST = 13
    """The channel or the receiver has a whitelist without the sender, or only admins may send in
    this group. With `friends_only` in `[chat]`, each direct message needs an entry in the
    receiver's whitelist. Do not retry."""
    TOKEN_LOOKUP_ERROR = 14
    """Unused. In WuKongIM, the server could not look up the token."""
    SYSTEM_ERROR = 15
    """The server could not serve the request, for example because a disk is full, the pre-send hook
    failed, or a live room cannot be read now. Retry later, and keep a message's `client_msg_no`.

    At a login, the code usually means that the uid is empty, too long, or has a forbidden
    character. Correct the uid.
    """
    CHANNEL_ID_ERROR = 16
    """The channel's id is empty, too long or invalid for its type, or it names a direct chat of two
    other users, or a user or channel of another tenant. Correct the id."""
    NODE_MATCH_ERROR = 17
    """Unused. In WuKongIM, the server could not choose a node."""
    NODE_NOT_MATCH = 18
    """Unused. In WuKongIM, the request reached the wrong node."""
    BANNED = 19
    """At a login or in a `disconnect`, the user is banned. For a message, the channel or the sender
    is banned. Do not retry or reconnect. A backend ends a ban with `/channel/info`."""
    HEADER_NOT_SUPPORTED = 20
    """Unused. In WuKongIM, the packet's header is not supported."""
    CLIENT_KEY_EMPTY = 21
    """Only in WKProto: the CONNECT has no usable public key. Send an X25519 key in base64."""
    RATE_LIMITED = 22
    """The client has reached a rate limit, or a queue of the server is full. Nothing was stored.
    Retry after a second, and keep a message's `client_msg_no`.

    If a quota of `[public]` is the cause, the error has `retry_after`. Wait for this number of
    seconds. With 0, the request alone is too large. A guest who sends too many packets gets this
    code in a `disconnect`.
    """
    CHANNEL_TYPE_NOT_SUPPORTED = 23
    """The channel's type is unknown, or does not support the request. Correct the type."""
    DISBANDED = 24
    """The channel is disbanded, and accepts no messages or members. Its history stays readable. Do
    not retry."""
    SEND_BANNED = 25
    """The sender or the channel has a send ban, or the sender is muted in this group or live room.
    Do not retry before the ban or the mute ends."""
    CHANNEL_DELETING = 26
    """Unused. In WuKongIM, the channel is being deleted."""
    PROTOCOL_UPGRADE_REQUIRED = 27
    """Only in WKProto: the message is stored, but its sequence number does not fit into the 32 bits
    of the client's protocol version. Do not retry. Upgrade to an SDK with version 6."""
    IDEMPOTENCY_CONFLICT = 28
    """The sender has used this `client_msg_no` in the channel before, with another payload. Give
    each new message a new `client_msg_no`, and retry only with the same payload."""
    SEQUENCE_EXHAUSTED = 29
    """Unused. In WuKongIM, the channel has no sequence number left."""
    BAD_THREAD = 64
    """The `thread` in the payload names no message that the sender can reply to, or the reply would
    expire before its root. Remove `thread` from a payload that you forward, and give a reply no
    `expire`. WuKongIM lacks this code."""


class MessageFlag(IntFlag):
    """The low four bits of a WKProto header byte. DUP is never stored."""

    NO_PERSIST = 1
    RED_DOT = 2
    SYNC_ONCE = 4
    DUP = 8


REPLY_SETTING: Final = 0x01
"""The bit in a message's `setting` by which a client of WKProto knows a reply."""


class Stranger(IntEnum):
    """Values of `SendMessage.stranger`. Strangers are two people who never exchanged a message
    (ADR 0010)."""

    UNSAID = 0
    """The message passes without a check. Old messages have this value."""
    ASK = 1
    """The gateway has not yet read the receiver's setting. If the two are strangers, the partition
    answers `Strangers`."""
    WELCOME = 2
    """The receiver accepts messages from strangers (`UserRow.allow_stranger`)."""
    UNWELCOME = 3
    """The receiver rejects messages from strangers who are not on the receiver's allow list."""
    FRIENDS_ONLY = 4
    """The sender must be on the receiver's allow list, stranger or not. The leader sets this value
    (`zmqim.chat.later_rules`)."""
    BLOCKED = 5
    """The receiver has blocked the sender. Only channels of other types than person need this
    value (`zmqim.chat.features.messages.addressees`)."""
    ASK_AS_FRIEND = 6
    """Under "friends only", the gateway can take `Strangers` for an erased receiver
    (`zmqim.chat.features.owners.deleted`). The leader replaces this value with FRIENDS_ONLY."""


PUBLIC: Final = "public"
"""The visibility of a lane (a part of a stream) that all members see."""


class EventType(IntEnum):
    """Types of stream events (WuKongIM v2.2). Clients see them as ``stream.delta`` and so on."""

    OPEN = 1
    DELTA = 2
    SNAPSHOT = 3
    CLOSE = 4
    ERROR = 5
    CANCEL = 6
    FINISH = 7


class StreamStatus(IntEnum):
    """Status of one lane of a stream: the events with the same `event_key`."""

    OPEN = 1
    CLOSED = 2
    ERROR = 3
    CANCELLED = 4


class ListName(IntEnum):
    """The two lists of each channel, and of each person for private messages."""

    DENY = 0
    ALLOW = 1


class ListAction(IntEnum):
    """Ways in which `ChangeList` changes a list."""

    ADD = 0
    SET = 1
    REMOVE = 2
    REMOVE_ALL = 3
