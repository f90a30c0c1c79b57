"""Requests and responses of the endpoints that change messages. As in WuKongIM v3, their 64-bit
numbers are decimal strings."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, Struct, field

from zmqim.base.formats.json_reader import AMOUNT, BASE64, JsonObject
from zmqim.chat.features.changes.model import EDIT_ID_BYTES_MAX, EMOJI_BYTES_MAX, UPDATES_MAX
from zmqim.chat.features.files.model import FILES_PER_MESSAGE_MAX
from zmqim.gateway.stored_message import EditCount, StoredMessage
from zmqim.http_api.calls.schemas import (
    Flag,
    InChannel,
    MessageId,
    OptionalText,
    Text,
    TypeNumber,
    about,
)

Decimal = Annotated[str, Meta(pattern="^[0-9]{1,19}$")] | MessageId


class ChangeRequest(JsonObject, kw_only=True):
    """Body of /message/recall."""

    login_uid: Annotated[
        OptionalText, about("The acting user. Your backend must check the user's permission.")
    ] = ""
    channel_id: Text
    channel_type: TypeNumber
    message_id: Annotated[Decimal, about("The message's `message_idstr`.")]


class EditRequest(ChangeRequest):
    """Body of /message/update."""

    expected_version: Annotated[
        Decimal, about('The `version` that the user saw, or "0" for a message without one.')
    ]
    request_id: Annotated[
        str,
        Meta(min_length=1, max_length=EDIT_ID_BYTES_MAX),
        about("Your id of this edit, which makes a retry safe."),
    ]
    payload: Annotated[
        str,
        Meta(min_length=1, extra=BASE64),
        about("The whole new payload, in base64. At most 64 KiB."),
    ]
    expected_content_epoch: Annotated[
        Decimal | None,
        about(
            "The header `X-WK-Content-Epoch` of the response that had the message. The edit is "
            "rejected if a restore came in between."
        ),
    ] = None
    removed_file_ids: Annotated[
        list[Annotated[str, Meta(max_length=64)]],
        Meta(max_length=FILES_PER_MESSAGE_MAX),
        about("The files to delete with this edit. Only for an encrypted or compressed payload."),
    ] = field(default_factory=list)


class ReactRequest(ChangeRequest):
    """Body of /message/react."""

    emoji: Annotated[
        str, Meta(min_length=1, max_length=EMOJI_BYTES_MAX), about("An emoji, or any short name.")
    ]
    on: Annotated[Flag, about("True sets the reaction, and false removes it.")] = True


class PinRequest(ChangeRequest):
    """Body of /message/pin."""

    on: Annotated[Flag, about("True pins the message, and false removes the pin.")] = True


class MessageVersion(Struct):
    """A message after a change."""

    message_id: str
    message_seq: str
    version: EditCount
    updated_at_ms: int
    change_seq: Annotated[
        int, about("The channel's change counter at the message's newest change.")
    ]


class ChangeAnswer(Struct):
    """The state of a message after an edit, a recall, a reaction or a pin."""

    data: MessageVersion
    status: int = 200


class PinsRequest(InChannel):
    """Body of /channel/pins."""

    login_uid: OptionalText = ""


class PinsAnswer(Struct):
    """Response of /channel/pins."""

    messages: list[StoredMessage]


class UpdatesRequest(PinsRequest):
    """Body of /channel/messageupdates."""

    update_cursor: Annotated[
        str,
        Meta(max_length=4_096),
        about("`next_update_cursor` of the last response. Empty: return only a first cursor."),
    ] = ""
    limit: Annotated[
        int, Meta(ge=1, le=UPDATES_MAX, extra=AMOUNT), about("Maximum number of changed messages.")
    ] = 100


class UpdatedMessage(StoredMessage):
    """The present state of a changed message. Its id and its sequence number are strings."""

    message_id: str  # type: ignore[assignment]
    message_seq: str  # type: ignore[assignment]


class UpdatesAnswer(Struct):
    """A page of /channel/messageupdates."""

    updates: Annotated[list[UpdatedMessage], about("One row for each changed message.")]
    next_update_cursor: Annotated[str, about("`update_cursor` for the next request.")]
    more: Annotated[
        bool, about("True: repeat the request with the new cursor, even if `updates` is empty.")
    ]
    reset_required: Annotated[
        bool, about("True: drop the channel's stored messages, and read the history again.")
    ]
