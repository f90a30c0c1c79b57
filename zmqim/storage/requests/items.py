"""Checks of incoming items, and the framing of answers."""

from __future__ import annotations

from typing import Final

from zmqim.bus.frames.batches import in_frames
from zmqim.bus.messages import Item, Outcome, Outcomes, Submit
from zmqim.chat.channels import CHANNEL_TYPE_MAX
from zmqim.chat.codes import ListAction
from zmqim.chat.operations import (
    DELETED_FLAG,
    AcknowledgeCommands,
    AddMembers,
    AppendEvent,
    BindCommands,
    ChangeList,
    CommandPlace,
    DeleteMessages,
    DeriveConversations,
    DerivePersonRule,
    Erased,
    Expire,
    Follow,
    FollowerMoved,
    Merge,
    MoveCursor,
    NoteCommands,
    Notified,
    OutboxDone,
    RemoveMembers,
    Seal,
    Sealed,
    SendMessage,
    Unfollow,
)
from zmqim.chat.queries import CommandsQuery, HeadsQuery, Together
from zmqim.errors import WireError
from zmqim.limits import (
    COMMANDS_SHOWN_MAX,
    EXPIRE_SECONDS_MAX,
    FOLLOWER_NAME_BYTES_MAX,
    HEADS_PER_QUERY_MAX,
    MEMBERS_PER_ENTRY_MAX,
    PAYLOAD_BYTES_MAX,
    STRING_BYTES_MAX,
    UID_BYTES_MAX,
)

STREAM_NAME_BYTES_MAX = 512
"""Maximum size of an event id and of an event key. When reached: the event is refused."""

OCCURRED_AT_MAX: Final = 2**53
"""The largest time that JavaScript can represent exactly, in milliseconds since 1970."""
ID_CHARACTERS_MAX: Final = 1_100
"""Maximum length of a uid, channel id or request id in an operation. The longest ids of our
gateways are two names of 512 characters with a character between them. When reached:
BAD_REQUEST."""
_SHORT_CHARACTERS: Final = STRING_BYTES_MAX // 4
"""A text with so many characters always fits into a string of WKProto."""
_FORBIDDEN_FLAGS: Final = ~0xFF | DELETED_FLAG
"""The flags of a message are one byte, and only a deletion sets DELETED_FLAG."""
_PAYLOAD_BYTES_MAX: Final = PAYLOAD_BYTES_MAX
"""A copy of an imported name, because compiled code looks up an imported name at each use."""


def check_message(message: SendMessage) -> None:
    """Raise `WireError` for a message that does not fit into a RECV of WKProto."""
    flags, expire = message.flags, message.expire
    if flags & _FORBIDDEN_FLAGS:
        raise WireError(f"flags is {flags}: use 1 NO_PERSIST, 2 RED_DOT and 4 SYNC_ONCE")
    if len(message.payload) > _PAYLOAD_BYTES_MAX:
        raise WireError(f"the payload is above {PAYLOAD_BYTES_MAX} bytes")
    if len(message.channel_id) > ID_CHARACTERS_MAX or len(message.from_uid) > ID_CHARACTERS_MAX:
        raise WireError(f"channel_id or from_uid has more than {ID_CHARACTERS_MAX} characters")
    if expire and not 0 < expire <= EXPIRE_SECONDS_MAX:
        raise WireError(f"expire is not between 0 and {EXPIRE_SECONDS_MAX}")
    if _is_too_long(message.client_msg_no) or _is_too_long(message.topic):
        raise WireError(f"client_msg_no or topic has more than {STRING_BYTES_MAX} bytes")


def _is_too_long(text: str) -> bool:
    return len(text) > _SHORT_CHARACTERS and len(text.encode()) > STRING_BYTES_MAX


def check_change(operation: object) -> None:
    """Raise `WireError` for an operation that a gateway must not send."""
    if isinstance(operation, Notified | OutboxDone | Seal | Sealed | Merge | Erased | Expire):
        raise WireError("an operation that only a leader makes")
    if (
        isinstance(operation, AddMembers | RemoveMembers | ChangeList | DeriveConversations)
        and len(operation.uids) > MEMBERS_PER_ENTRY_MAX
    ):
        raise WireError(f"more than {MEMBERS_PER_ENTRY_MAX} uids in one operation")
    if isinstance(operation, DeleteMessages) and len(operation.sequences) > MEMBERS_PER_ENTRY_MAX:
        raise WireError(f"more than {MEMBERS_PER_ENTRY_MAX} messages in one operation")
    if len(_places_in(operation)) > COMMANDS_SHOWN_MAX:
        raise WireError(f"more than {COMMANDS_SHOWN_MAX} commands in one operation")
    if (
        isinstance(operation, Follow | FollowerMoved | Unfollow)
        and not 0 < len(operation.name.encode()) <= FOLLOWER_NAME_BYTES_MAX
    ):
        raise WireError(f"the name of a follower has 1 to {FOLLOWER_NAME_BYTES_MAX} bytes")
    if isinstance(operation, AppendEvent):
        _check_event(operation)
    for channel_type in _conversation_types(operation):
        # A reader of the conversation needs the route key, which has one byte for the type.
        if not 0 <= channel_type <= CHANNEL_TYPE_MAX:
            raise WireError(f"channel_type {channel_type} is not between 0 and {CHANNEL_TYPE_MAX}")
    # An outbox repeats an operation until it is accepted, and an older build stored longer ids.
    if not isinstance(operation, DerivePersonRule | DeriveConversations):
        _check_ids(operation)


def _check_ids(operation: object) -> None:
    """Raise `WireError` for ids so long that a page of them would not fit into a frame."""
    for field in ("uid", "channel_id", "request_id"):
        if len(getattr(operation, field, "")) > ID_CHARACTERS_MAX:
            raise WireError(f"{field} has more than {ID_CHARACTERS_MAX} characters")
    if any(len(place.channel_id) > ID_CHARACTERS_MAX for place in _places_in(operation)):
        raise WireError(f"channel_id has more than {ID_CHARACTERS_MAX} characters")
    if any(len(uid.encode()) > UID_BYTES_MAX for uid in _uids_added_by(operation)):
        raise WireError(f"one of the uids has more than {UID_BYTES_MAX} bytes")


def _uids_added_by(operation: object) -> list[str]:
    # A long uid that an older build stored can still be removed.
    if isinstance(operation, ChangeList) and operation.action != ListAction.REMOVE:
        return operation.uids
    return operation.uids if isinstance(operation, AddMembers) else []


def _conversation_types(operation: object) -> list[int]:
    """Return the channel types that the operation stores in the rows of a person."""
    if isinstance(operation, MoveCursor | BindCommands | DeriveConversations):
        return [operation.channel_type]
    return [place.channel_type for place in _places_in(operation)]


def _places_in(operation: object) -> list[CommandPlace]:
    if isinstance(operation, NoteCommands):
        return operation.commands
    return operation.pushed if isinstance(operation, AcknowledgeCommands) else []


def _check_event(event: AppendEvent) -> None:
    for name in (event.event_id, event.event_key):
        if not 0 < len(name.encode()) <= STREAM_NAME_BYTES_MAX:
            raise WireError(f"an event_id or event_key has 1 to {STREAM_NAME_BYTES_MAX} bytes")
    if len(event.visibility.encode()) > STREAM_NAME_BYTES_MAX:
        raise WireError(f"visibility has more than {STREAM_NAME_BYTES_MAX} bytes")
    if len(event.payload) > PAYLOAD_BYTES_MAX:
        raise WireError(f"the payload is above {PAYLOAD_BYTES_MAX} bytes")
    if not 0 <= event.occurred_at <= OCCURRED_AT_MAX:
        raise WireError("occurred_at is not a time in milliseconds since 1970")
    if not event.client_msg_no and not event.message_id:
        raise WireError("client_msg_no or message_id is missing")


def check_query(query: object) -> None:
    """Raise `WireError` for a query that reads too much at once."""
    if isinstance(query, Together):
        count = sum([len(part.query.channels) for part in query.parts])
        # A part without channels would not count towards the maximum.
        if count > HEADS_PER_QUERY_MAX or not all(part.query.channels for part in query.parts):
            raise WireError(f"no channel in a part, or more than {HEADS_PER_QUERY_MAX} in all")
    if isinstance(query, HeadsQuery | CommandsQuery) and len(query.channels) > HEADS_PER_QUERY_MAX:
        raise WireError(f"more than {HEADS_PER_QUERY_MAX} channels in one query")


def frames_of(outcomes: list[Outcome]) -> list[Outcomes]:
    """Split `outcomes` into messages that each fit into one frame."""
    sizes = [len(outcome.result) for outcome in outcomes]
    return [Outcomes(part) for part in in_frames(outcomes, sizes)]


def submits_of(items: list[Item]) -> list[Submit]:
    """Split `items` for other partitions into messages that each fit into one frame."""
    return [Submit(part) for part in in_frames(items, [len(item.body) for item in items])]
