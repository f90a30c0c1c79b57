"""Calls that delete messages for everybody.

A marker takes the place of each message, so the sequences of a channel have no gap.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from typing import Final

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import SYSTEM_UID, route_key_of_channel, route_key_of_user
from zmqim.chat.encoding import encode
from zmqim.chat.features.users.rows import EVERY_FLAG
from zmqim.chat.operations import DeleteMessages, EraseUser
from zmqim.chat.queries import ErasureQuery, MessagesBy, OutboxQuery
from zmqim.chat.results import Done, Erasure, MessagesFound, decode_result
from zmqim.gateway.requests.partition_keys import keys_of_partitions
from zmqim.http_api.calls.dependencies import GivenDirectory, GivenPartitions, GivenPort
from zmqim.http_api.calls.problems import Problem, bad_request
from zmqim.http_api.calls.route import get, post
from zmqim.http_api.calls.shapes import Ok
from zmqim.http_api.channels.temporary import TEMPORARY, leave_temporary_channels
from zmqim.http_api.conversations.directory import Directory
from zmqim.http_api.document.example import DONE, TEAM, Example
from zmqim.http_api.messages.shapes import ChannelClearRequest, MessageDeleteRequest
from zmqim.http_api.partitions.batches import request_id
from zmqim.http_api.partitions.requests import (
    PartitionCalls,
    channel_read_by,
    check_uid,
    write_together,
)
from zmqim.http_api.scopes import Scope
from zmqim.http_api.users.logout import log_out
from zmqim.http_api.users.shapes import ErasureAnswer, Uid, UserRequest
from zmqim.limits import CONVERSATIONS_PAGE_MAX, CONVERSATIONS_SHOWN_MAX, HTTP_SENDS_AT_ONCE_MAX
from zmqim.ring.partitions import partition_of

ID_DEADLINE_MS: Final = 500
"""Maximum time for which a deletion looks for a message's id. When reached: its event has no id."""
LEAVING_ROUNDS_MAX: Final = 3
"""Maximum number of times that /user/erase removes the user from temporary channels. A send to a
list during the call adds the user again. When reached: the user stays a member."""


@post(
    "/message/delete",
    scope=Scope.MANAGE,
    tag="messages",
    example=Example({**TEAM, "message_seqs": [17]}, DONE, "The messages are deleted."),
)
async def delete_messages(data: MessageDeleteRequest, partitions: GivenPartitions) -> Ok:
    """Delete messages of a channel for everybody. Their places in the history stay, with an empty
    payload and `is_deleted` 1. The call ignores messages that do not exist. Devices learn of the
    deletion from /channel/messageupdates."""
    channel_id = channel_read_by(data.channel_type, data.channel_id, data.login_uid)
    key = route_key_of_channel(data.channel_type, channel_id)
    sequences = set(data.message_seqs)
    id_of: dict[int, int] = {}
    if data.message_ids:
        # An answer that was cut has at least one message. So `ids` gets shorter with each query.
        ids = list(data.message_ids)
        while ids:
            query = MessagesBy(data.channel_type, channel_id, message_ids=ids)
            found = await partitions.read(key, query, MessagesFound)
            id_of |= {row.sequence: row.message_id for row in found.messages}
            known = {row.message_id for row in found.messages}
            ids = [one for one in ids if one not in known] if found.cut else []
    sequences.update(id_of)
    if not sequences and not data.message_ids:
        raise bad_request("no message is named", "send message_seqs or message_ids")
    if sequences:
        last_id = id_of.get(max(sequences)) or await _id_at(
            partitions, data.channel_type, channel_id, max(sequences)
        )
        operation = DeleteMessages(
            data.channel_type,
            channel_id,
            sorted(sequences),
            request_id=request_id(),
            last_id=last_id,
        )
        await partitions.write(key, operation)
    return Ok()


async def _id_at(partitions: PartitionCalls, kind: int, channel_id: str, sequence: int) -> int:
    """Return a message's id, by which SDKs update their conversation list. Return 0 after a
    failure, because operators also delete messages whose segments are damaged."""
    key = route_key_of_channel(kind, channel_id)
    query = MessagesBy(kind, channel_id, sequences=[sequence])
    answer = await partitions.port.ask(ItemKind.READ, key, encode(query), ID_DEADLINE_MS)
    found = decode_result(answer.result) if answer.code == OutcomeCode.DONE else None
    messages = found.messages if isinstance(found, MessagesFound) else []
    return messages[0].message_id if messages else 0


@post(
    "/channel/clear",
    scope=Scope.MANAGE,
    tag="messages",
    example=Example({**TEAM, "message_seq": 17}, DONE, "All messages up to there are deleted."),
)
async def clear_channel(data: ChannelClearRequest, partitions: GivenPartitions) -> Ok:
    """Delete all messages of a channel up to `message_seq` for everybody, as /message/delete does.
    Commands stay."""
    channel_id = channel_read_by(data.channel_type, data.channel_id, data.login_uid)
    operation = DeleteMessages(
        data.channel_type, channel_id, [], data.message_seq, request_id=request_id()
    )
    await partitions.write(route_key_of_channel(data.channel_type, channel_id), operation)
    return Ok()


@post(
    "/user/erase",
    scope=Scope.MANAGE,
    tag="users",
    example=Example({"uid": "demo-former-user"}, DONE, "The user's messages and data are deleted."),
)
async def erase_user(
    data: UserRequest, partitions: GivenPartitions, directory: GivenDirectory, port: GivenPort
) -> Ok:
    """Delete all messages that a user has sent, in all channels, as /message/delete does. Also
    delete the user's tokens, bans and conversations, and end the user's sessions.

    First remove the user from all channels and lists, because this call removes the user only from
    temporary channels. If the call fails, repeat it. GET /user/erase says when the content has also
    left the disks.
    """
    check_uid(data.uid)
    if data.uid == SYSTEM_UID:
        raise bad_request(f"{SYSTEM_UID} is the system account, not a user", "use another uid")
    count, own_key = port.context.topology.partitions, route_key_of_user(data.uid)
    # An open session could go on sending to partitions that have already erased the user.
    await log_out(partitions, data.uid, EVERY_FLAG)
    keys = keys_of_partitions(count)
    own = partition_of(own_key, count)
    operation = EraseUser(data.uid, request_id())
    await write_together([partitions.write(keys[one], operation) for one in keys if one != own])
    is_settled = await _wait_for_outboxes(partitions, keys.values())
    # The backend cannot know the channels of its sends to lists of users. A repeat cannot find
    # these channels either, because the last step deletes the conversations.
    for _ in range(LEAVING_ROUNDS_MAX):
        if not await leave_temporary_channels(partitions, directory, data.uid) or not is_settled:
            break
        is_settled = await _wait_for_outboxes(partitions, keys.values())
    channels = await _channels_of(directory, data.uid)
    near = {one for one in channels if partition_of(route_key_of_channel(*one), count) == own}
    await _announce_erasure(partitions, data.uid, sorted(channels - near))
    # The user's partition comes last, because GET /user/erase reads `is_erased` there.
    await partitions.write(own_key, EraseUser(data.uid, request_id()))
    await _announce_erasure(partitions, data.uid, sorted(near))
    if not is_settled:
        raise Problem(
            503,
            "not_yet_everywhere",
            "the user is erased, but earlier changes of members may still add a conversation",
            hint="send the same call again",
        )
    return Ok()


async def _channels_of(directory: Directory, uid: str) -> set[tuple[int, str]]:
    """Return the channels in the conversation rows of `uid`, also those that the user has left."""
    channels: set[tuple[int, str]] = set()
    after = b""
    while True:
        page = await directory.page(uid, after, CONVERSATIONS_PAGE_MAX)
        rows = [one.row for one in page.rows if one.row.channel_type != TEMPORARY]
        channels |= {(row.channel_type, row.channel_id) for row in rows}
        after = page.next
        if not after or len(channels) >= CONVERSATIONS_SHOWN_MAX:
            return channels


async def _announce_erasure(
    partitions: PartitionCalls, uid: str, channels: list[tuple[int, str]]
) -> None:
    """Let these channels count the erasure as a change, for open screens and conversation lists."""
    for first in range(0, len(channels), HTTP_SENDS_AT_ONCE_MAX):
        await write_together(
            partitions.write(route_key_of_channel(*one), DeleteMessages(*one, [], erased_uid=uid))
            for one in channels[first : first + HTTP_SENDS_AT_ONCE_MAX]
        )


async def _wait_for_outboxes(partitions: PartitionCalls, keys: Iterable[bytes]) -> bool:
    """Wait until earlier changes of members and first messages have reached the users'
    conversations. Return False if a partition does not confirm that in time."""
    waits = await partitions.read_each([(key, OutboxQuery(0)) for key in keys], Done)
    return not any(isinstance(wait, Problem) for wait in waits)


@get(
    "/user/erase",
    scope=Scope.READ,
    tag="users",
    example=Example(
        {"uid": "demo-former-user"},
        {"is_erased": 1, "is_complete": 1, "partitions_left": 0},
        "Whether the content has left the disks.",
    ),
)
async def erasure_state(uid: Uid, partitions: GivenPartitions, port: GivenPort) -> ErasureAnswer:
    """Return whether the content of an erased user's messages has left the disks. The storages
    begin to remove the content an hour after POST /user/erase, or at once with `zmqim segment
    seal`."""
    keys = keys_of_partitions(port.context.topology.partitions).values()
    found = await asyncio.gather(
        *[partitions.read(key, ErasureQuery(uid), Erasure) for key in keys]
    )
    left = sum([one.is_open for one in found])
    is_erased = any(one.was_erased for one in found)
    return ErasureAnswer(int(is_erased), int(is_erased and not left), left)
