"""The endpoint for read receipts: who has read a message."""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import Meta, Struct

from zmqim.chat.features.history.rows import is_id_before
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
from zmqim.http_api.conversations.positions import positions_of_members
from zmqim.http_api.partitions.names import channel_read_by
from zmqim.http_api.partitions.undeleted import undeleted_message
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller

READERS_PAGE: Final = 100
READERS_PAGE_MAX: Final = 10_000
"""Maximum number of readers per page of a message's read receipts. When reached: the response has a
cursor. Topic: conversations."""


class ReceiptsRequest(InChannel):
    """Body of /message/receipts."""

    message_id: MessageId
    login_uid: LoginUid = ""
    cursor: Annotated[OptionalText, about("`next_cursor` of the previous page.")] = ""
    limit: Annotated[
        int, Meta(ge=0), about(f"Maximum number of readers, up to {READERS_PAGE_MAX:,}.")
    ] = READERS_PAGE


class Receipts(Struct):
    """Response of /message/receipts."""

    message_seq: int
    read_count: Annotated[int, about("Number of members who have read the message.")]
    unread_count: Annotated[int, about("Number of members for whom it is still unread.")]
    read_seq: Annotated[int, about("The highest read mark among these members.")]
    readers: Annotated[list[str], about("A page of the readers' uids, sorted.")]
    next_cursor: Annotated[str, about("`cursor` of the next page; empty on the last page.")]
    more: Annotated[bool, about("True if another page follows.")]


@post(
    "/message/receipts",
    name="get_receipts",
    scope=Scope.READ,
    for_users=Right.MEMBER,
    channels=ONE_CHANNEL,
    tag="messages",
    task="See who read a message | seen 已读",
    errors=["message_not_found"],
    example=Example(
        {**SEEN_BY_ALICE, "message_id": MESSAGE["message_id"]},
        {
            "message_seq": 1,
            "read_count": 1,
            "unread_count": 0,
            "read_seq": 1,
            "readers": ["demo-alice"],
            "next_cursor": "",
            "more": False,
        },
        "The counts, and a page of the readers.",
    ),
)
async def message_receipts(data: ReceiptsRequest, caller: GivenCaller) -> Receipts:
    """List the members who have read a message. A member has read it if their read mark, which
    /conversations/clearUnread moves, is at or after the message. While `more` is true, send
    `next_cursor` as `cursor` for further readers.

    - Only present members count, and never the sender.
    - `unread_count` follows the rules of unread counts. It leaves out a member who joined, wrote or
      deleted the conversation after the message. Such a member becomes a reader only by reading. So
      the sum of both counts can be below the number of members.
    - Each request looks up all members. In a large group, send it only when the user asks. To show
      read receipts at each message, use `tick_seq` of /channel/open.
    - A channel with more than 100,000 members gets `bad_request`. If the partition of any member
      has no leader, the request gets `unavailable`.
    """
    channel = data.channel_type, channel_read_by(data.channel_type, data.channel_id, data.login_uid)
    sequence, sender = await undeleted_message(
        caller, channel, data.login_uid, data.message_id, "receipts"
    )
    positions = await positions_of_members(caller, channel, sequence)
    positions.pop(sender, None)
    readers = [uid for uid, one in positions.items() if one.read >= sequence]
    following = sorted(uid for uid in readers if uid > data.cursor)
    page = following[: min(data.limit or READERS_PAGE, READERS_PAGE_MAX)]
    more = len(page) < len(following)
    return Receipts(
        message_seq=sequence,
        read_count=len(readers),
        unread_count=sum(
            one.is_unread and not is_id_before(data.message_id, one.joined_hlc)
            for one in positions.values()
        ),
        read_seq=max([one.read for one in positions.values()], default=0),
        readers=page,
        next_cursor=page[-1] if more else "",
        more=more,
    )
