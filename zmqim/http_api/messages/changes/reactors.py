"""The endpoint that says who has reacted to a message.

The response has only uids. Names come from /user/profiles, which knows whose profile is private.
"""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta, Struct

from zmqim.chat.features.changes.model import REACTORS_PAGE_MAX, ReactorsQuery
from zmqim.http_api.calls.channel_fields import ONE_CHANNEL
from zmqim.http_api.calls.example import MESSAGE, SEEN_BY_ALICE, Example
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import (
    InChannel,
    LoginUid,
    MessageId,
    OptionalText,
    about,
)
from zmqim.http_api.partitions.names import channel_read_by, check_uid
from zmqim.http_api.partitions.undeleted import undeleted_message
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller


class ReactionsRequest(InChannel):
    """Body of /message/reactions."""

    message_id: MessageId
    login_uid: LoginUid = ""
    cursor: Annotated[OptionalText, about("`next_cursor` of the previous page.")] = ""
    limit: Annotated[
        int, Meta(ge=0), about(f"Maximum number of users, up to {REACTORS_PAGE_MAX}.")
    ] = REACTORS_PAGE_MAX


class Reactor(Struct):
    """A user who has reacted."""

    uid: str
    emojis: Annotated[list[str], about("The user's reactions.")]


class ReactionsAnswer(Struct):
    """A page of the users who have reacted to a message."""

    users: Annotated[list[Reactor], about("The users on this page. No user is on two pages.")]
    next_cursor: Annotated[str, about("`cursor` of the next page; empty on the last page.")]
    more: Annotated[bool, about("True if another page follows.")]


@post(
    "/message/reactions",
    name="list_reactions",
    scope=Scope.READ,
    for_users=Right.MEMBER,
    channels=ONE_CHANNEL,
    tag="changes",
    task="See who reacted to a message",
    errors=["message_not_found"],
    example=Example(
        {**SEEN_BY_ALICE, "message_id": MESSAGE["message_id"]},
        {"users": [{"uid": "demo-alice", "emojis": ["👍"]}], "next_cursor": "", "more": False},
        "A page of the users, with their emojis.",
    ),
)
async def message_reactions(data: ReactionsRequest, caller: GivenCaller) -> ReactionsAnswer:
    """List the users who have reacted to a message, with their emojis. While `more` is true, send
    `next_cursor` as `cursor` for the next page.

    The response has only uids. Get the names from /user/profiles, which keeps private profiles
    private. Under /me/ with `hide_blocked`, the list leaves out the people whom the user has
    blocked, as the counts of a message do.
    """
    uid, cursor = data.login_uid, data.cursor or ""
    if cursor:
        check_uid(cursor)
    channel = data.channel_type, channel_read_by(data.channel_type, data.channel_id, uid)
    sequence, _ = await undeleted_message(caller, channel, uid, data.message_id, "reactions")
    limit = min(data.limit or REACTORS_PAGE_MAX, REACTORS_PAGE_MAX)
    blocked = await caller.viewer.blocks(caller)
    page = await caller.read(ReactorsQuery(*channel, uid, sequence, cursor, limit, blocked))
    users = [Reactor(*one) for one in page.emojis.items()]
    return ReactionsAnswer(users, users[-1].uid if page.more else "", page.more)
