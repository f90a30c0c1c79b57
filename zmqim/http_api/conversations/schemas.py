"""Requests and responses of the endpoints for conversations, with the names of WuKongIM v2.2 and
v3."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta, Struct

from zmqim.base.formats.json_reader import AMOUNT, JsonObject
from zmqim.gateway.stored_message import EditCount, StoredMessage
from zmqim.http_api.calls.schemas import (
    Flag,
    HiddenTo,
    OfChannel,
    SequenceNumber,
    Text,
    TypeNumber,
    about,
)
from zmqim.http_api.channels.schemas import ChannelKey
from zmqim.limits import COMMANDS_SHOWN_MAX, CONVERSATIONS_SHOWN_MAX

RECENT_MESSAGES_MAX = 1_000
"""Maximum number of recent messages that a request asks for per conversation. When reached: the
gateway lowers the number to this maximum. Topic: conversations."""

MessageCount = Annotated[int, Meta(ge=0, le=RECENT_MESSAGES_MAX, extra=AMOUNT)]
RecentCount = Annotated[int, Meta(ge=1, le=RECENT_MESSAGES_MAX, extra=AMOUNT)]
"""A number of messages. 0 stands for the default, as in WuKongIM."""
ActingUid = Annotated[Text, about("The acting user.")]
_Unused = Annotated[SequenceNumber, about("Accepted for WuKongIM's apps, but without effect.")]
ChannelKeys = Annotated[list[ChannelKey], Meta(max_length=CONVERSATIONS_SHOWN_MAX)]


class ConversationSyncRequest(JsonObject):
    """Body of /conversation/sync."""

    uid: Text
    version: Annotated[
        SequenceNumber,
        about("The highest `version` of the last response. 0: return all conversations."),
    ] = 0
    last_msg_seqs: Annotated[
        str,
        Meta(max_length=1 << 20),
        about(
            "The last message that the client has in each channel, as `id:type:seq|id:type:seq`."
        ),
    ] = ""
    msg_count: Annotated[
        MessageCount, about("Maximum number of `recents` for each conversation. 0: none.")
    ] = 0
    only_unread: Annotated[Flag, about("1: leave out conversations without unread messages.")] = (
        False
    )
    exclude_channel_types: Annotated[
        list[TypeNumber],
        Meta(max_length=255),
        about("Leave out conversations of these types, except those in `last_msg_seqs`."),
    ] = msgspec.field(default_factory=list)
    page: Annotated[
        int,
        Meta(ge=0, le=1 << 20, extra=AMOUNT),
        about(
            "Number of the page, from 1. The order does not change between pages. 0: return all"
            " conversations, newest first."
        ),
    ] = 0
    page_size: Annotated[
        int, Meta(ge=1, le=500, extra=AMOUNT), about("Maximum number of conversations on a page.")
    ] = 100


class NamedChannel(JsonObject):
    """A channel in a request. The channel need not exist."""

    channel_id: str = ""
    channel_type: TypeNumber = 2


class ConversationsByChannelsRequest(JsonObject):
    """Body of /conversation/syncByChannels."""

    uid: Text
    channels: Annotated[list[NamedChannel], Meta(max_length=CONVERSATIONS_SHOWN_MAX)]
    msg_count: RecentCount = 15


class KnownChannel(JsonObject):
    """A channel, and the position from which to return messages. The channel need not exist."""

    channel_id: str = ""
    channel_type: Annotated[int, Meta(ge=0, le=255)] = 0
    last_msg_seq: Annotated[SequenceNumber, about("The lowest sequence number to return.")] = 0


class RecentMessagesRequest(JsonObject):
    """Body of /conversation/syncMessages."""

    uid: Text
    channels: Annotated[list[KnownChannel], Meta(max_length=CONVERSATIONS_SHOWN_MAX)]
    msg_count: RecentCount = 15
    order_by_last: Annotated[
        Flag,
        about("1: return the newest messages, newest first. 0: return the oldest, oldest first."),
    ] = False


class RecentMessages(OfChannel):
    """Messages of one channel."""

    messages: Annotated[
        list[StoredMessage], about("The messages, in the order that `order_by_last` selects.")
    ]
    user_last_msg_seq: Annotated[
        int, about("Sequence number of the last message that the user sent.")
    ]


class _OfConversation(JsonObject):
    uid: Text
    channel_id: Text
    channel_type: TypeNumber


class ClearUnreadRequest(_OfConversation):
    """Body of /conversations/clearUnread."""

    message_seq: Annotated[
        SequenceNumber, about("Sequence number of the last read message. 0: the newest.")
    ] = 0


class SetUnreadRequest(_OfConversation):
    """Body of /conversations/setUnread."""

    unread: Annotated[
        int, Meta(ge=0, le=1_000_000, extra=AMOUNT), about("The unread count to show.")
    ] = 0
    message_seq: _Unused = 0


class DeleteConversationRequest(_OfConversation):
    """Body of /conversations/delete."""


class CommandsRequest(JsonObject):
    """Body of /message/sync."""

    uid: Text
    message_seq: _Unused = 0
    limit: Annotated[
        int,
        Meta(ge=0, le=COMMANDS_SHOWN_MAX, extra=AMOUNT),
        about("Maximum number of commands. 0 stands for 1,000."),
    ] = 200


class CommandsAckRequest(JsonObject):
    """Body of /message/syncack."""

    uid: Text
    last_message_seq: Annotated[
        SequenceNumber, about("`message_seq` of the last received command from /message/sync.")
    ]


class CommandChannelRequest(_OfConversation):
    """Body of /message/cmd/bind and /message/cmd/unbind."""


class ConversationListRequest(JsonObject):
    """Body of /conversation/list."""

    uid: Text
    cursor: Annotated[
        str,
        Meta(max_length=256),
        about("`next_cursor` of the previous page. Empty for the first page."),
    ] = ""
    limit: Annotated[
        int, Meta(ge=0, le=500, extra=AMOUNT), about("Maximum number of conversations.")
    ] = 100
    completed_coverage: Annotated[
        Annotated[str, Meta(max_length=256)] | Annotated[int, Meta(ge=0, le=2**63 - 1)],
        about(
            "`coverage` of an earlier list, to get only the later changes. A string, or a number "
            "of nanoseconds."
        ),
    ] = ""


class ConversationRetryRequest(JsonObject):
    """Body of /conversation/retry and /conversations/activate."""

    uid: Text
    channels: ChannelKeys


class LastMessage(Struct, omit_defaults=True):
    """The newest message of a conversation."""

    message_id: int
    message_idstr: str
    message_seq: int
    from_uid: str
    client_msg_no: str
    server_timestamp_ms: Annotated[
        int, about("Time when the message was stored, in Unix milliseconds.")
    ]
    payload: str
    is_deleted: int = 0
    version: EditCount = ""
    updated_at_ms: int = 0
    revoke: int = 0


class ListedConversation(OfChannel, omit_defaults=True):
    """One conversation in the format of /conversation/list."""

    active_at: Annotated[int, about("Time of the last message, in Unix milliseconds.")]
    read_seq: Annotated[int, about("Sequence number up to which nothing is unread.")]
    deleted_to_seq: HiddenTo
    unread: int
    last_message: Annotated[
        LastMessage | None, about("The newest message. Null if it has expired or is too large.")
    ]
    change_seq: int = 0
    marked_seq: Annotated[
        int, about("The user's read mark. Left out unless a later own message has passed it.")
    ] = 0


class _Forgotten(Struct, kw_only=True):
    tombstones_retained_since: Annotated[int, about("Always 0. See `reset_required`.")] = 0
    reset_required: Annotated[
        bool,
        about(
            "True if `deletes` may lack a conversation. Then replace your list with one without "
            "`completed_coverage`."
        ),
    ] = False


class _ListPage(_Forgotten):
    conversations: Annotated[list[ListedConversation], about("Conversations on this page.")]
    deletes: Annotated[list[ChannelKey], about("Conversations that are no longer in the list.")]
    unresolved: Annotated[
        list[ChannelKey],
        about("Channels that could not be read. Read them with /conversation/retry."),
    ]
    next_cursor: Annotated[str, about("`cursor` for the next page.")]
    done: Annotated[bool, about("True on the last page.")]


class ConversationListAnswer(_ListPage):
    """A page of /conversation/list."""

    coverage: Annotated[
        str,
        about("Only on the last page: the value of `completed_coverage` for a later list."),
    ]


class NanosecondListAnswer(_ListPage):
    """The page for a number in `completed_coverage`. Its `active_at` has nanoseconds."""

    coverage: Annotated[
        int, about("Only on the last page: a later `completed_coverage`, in nanoseconds.")
    ]
