"""The endpoints with which a bot remembers unfinished messages that its read position has
passed."""

from __future__ import annotations

from typing import Annotated

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.features.postponed.model import Postpone, PostponedQuery
from zmqim.gateway.partitions.client import request_id
from zmqim.http_api.calls.channel_fields import NO_CHANNEL, ONE_CHANNEL
from zmqim.http_api.calls.example import DONE, SEEN_BY_ALICE, TEAM, Example
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import (
    OfChannel,
    Ok,
    SequenceNumber,
    Text,
    TypeNumber,
    about,
)
from zmqim.http_api.conversations.schemas import ActingUid
from zmqim.http_api.partitions.names import channel_read_by, check_uid
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller


class PostponeRequest(JsonObject):
    """Body of /conversations/postpone."""

    login_uid: ActingUid
    channel_id: Text
    channel_type: TypeNumber
    message_seq: SequenceNumber
    on: Annotated[bool, about("False removes the message from the list.")] = True


class PostponedRequest(JsonObject):
    """Body of /conversations/postponed."""

    login_uid: ActingUid


class PostponedRow(OfChannel):
    """The place of a postponed message."""

    message_seq: int


@post(
    "/conversations/postpone",
    scope=Scope.MANAGE,
    for_users=Right.HISTORY,
    channels=ONE_CHANNEL,
    tag="conversations",
    task="Postpone a message | bot",
    example=Example({**SEEN_BY_ALICE, "message_seq": 1}, DONE, "The list has the message."),
)
async def postpone_message(data: PostponeRequest, caller: GivenCaller) -> Ok:
    """Add a message to the user's list of postponed messages, or remove it with `on` false. A bot
    does this before its read mark passes a message that still grows. After a restart, the bot finds
    the message with /conversations/postponed.

    The list keeps the user's newest 128 entries, and changes no unread count. A retry adds no
    second entry.
    """
    check_uid(data.login_uid)
    channel_read_by(data.channel_type, data.channel_id, data.login_uid)
    place = data.channel_type, data.channel_id, data.message_seq
    await caller.write(Postpone(data.login_uid, *place, data.on, request_id()))
    return Ok()


@post(
    "/conversations/postponed",
    scope=Scope.READ,
    for_users=Right.OWN,
    channels=NO_CHANNEL,
    tag="conversations",
    task="List postponed messages | bot",
    example=Example(
        {"login_uid": "demo-alice"}, [{**TEAM, "message_seq": 1}], "The postponed messages."
    ),
)
async def list_postponed(data: PostponedRequest, caller: GivenCaller) -> list[PostponedRow]:
    """List the messages that a user has added with /conversations/postpone, oldest entry first. The
    list has at most 128 entries, so it has no pages."""
    check_uid(data.login_uid)
    found = await caller.read(PostponedQuery(data.login_uid))
    return [PostponedRow(one.channel_id, one.channel_type, one.sequence) for one in found.messages]
