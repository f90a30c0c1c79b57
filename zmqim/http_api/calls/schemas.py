"""Types that the endpoints of several resources share.

Flags may be 0/1 or true/false, because WuKongIM's backends send both.
"""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, Struct

from zmqim.base.formats.json_reader import AMOUNT, JsonObject
from zmqim.limits import (
    HTTP_LIST_MAX,
)

Text = Annotated[str, Meta(min_length=1, max_length=512)]
OptionalText = Annotated[str, Meta(max_length=512)]
Flag = bool | Annotated[int, Meta(ge=0, le=1)]
TypeNumber = Annotated[int, Meta(ge=1, le=255)]
SequenceNumber = Annotated[int, Meta(ge=0, le=2**63 - 1, extra=AMOUNT)]
MessageId = Annotated[int, Meta(ge=0, le=2**63 - 1)]
Uids = Annotated[list[Text], Meta(max_length=HTTP_LIST_MAX)]


ChannelId = Annotated[
    str,
    Meta(
        min_length=1,
        max_length=512,
        description="The channel's id. In a direct chat, the other user's uid, or both uids "
        "joined by @.",
    ),
]
TypeOfChannel = Annotated[
    int,
    Meta(
        ge=1,
        le=255,
        description="The channel's type, such as 1 for a direct chat, or 2 for a group.",
    ),
]
LoginUid = Annotated[
    str,
    Meta(
        max_length=512,
        description="The reader. The response has only what this user may see. Without a reader, "
        "it has everything, and a direct chat needs both uids in `channel_id`.",
    ),
]


def about(description: str) -> Meta:
    """Return the description of a field, for `Annotated[int, about("…")]`."""
    return Meta(description=description)


HiddenTo = Annotated[int, about("The user has hidden the messages up to this sequence number.")]


class InChannel(JsonObject):
    """Base of the requests that begin with their channel."""

    channel_id: Text
    channel_type: TypeNumber


class OfChannel(Struct):
    """Base of the rows of a response that begin with their channel."""

    channel_id: str
    channel_type: int


class Ok(Struct):
    """The request succeeded, and returns no data."""

    status: Annotated[int, about("200. Only /user/token can have 19 here, for a banned user.")] = (
        200
    )
