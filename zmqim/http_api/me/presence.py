"""Tells a user who is online in the user's own conversations."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Annotated, Final

from msgspec import UNSET, Struct, UnsetType

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.channels import members_channel, named_in
from zmqim.chat.features.last_seen.model import LastSeenPage, LastSeenQuery
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.messages.permissions import MEMBER_TYPES
from zmqim.gateway.presence.blockers import BLOCKS_WAIT_MS
from zmqim.gateway.presence.rights import blocks_of, is_blocked, shows_presence
from zmqim.http_api.calls.channel_fields import CHANNEL_LIST
from zmqim.http_api.calls.schemas import about
from zmqim.http_api.conversations.schemas import ChannelKeys
from zmqim.http_api.me.policy import channels_in
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import access_of
from zmqim.limits import HEADS_PER_QUERY_MAX

MEMBERS_MAX: Final = 2_000
"""Maximum number of group members that one `/me/online` checks, in equal shares per group.
When reached: the group's row has `more`. Topic: presence."""


class OnlineRequest(JsonObject):
    """Body of /me/online."""

    channels: Annotated[ChannelKeys, about("Up to 200 channels.")]
    with_membership: Annotated[bool, about("Also return `is_member`.")] = False


class OnlineUsers(Struct):
    """The other users who are online in one channel."""

    channel_id: Annotated[str, about("The channel's id, as in the request.")]
    channel_type: int
    uids: Annotated[list[str], about("The other users who are online, sorted.")]
    more: Annotated[bool, about("True if the request checked only the group's first members.")]
    is_member: Annotated[
        bool | UnsetType, about("Only for `with_membership`: true if the user is a member.")
    ] = UNSET


async def online_users(caller: Caller, data: OnlineRequest) -> list[OnlineUsers]:
    """Return for each channel the other users who are online in it. The list is empty if the caller
    may not see presence there, for example because of a block. In a group, check only its share of
    MEMBERS_MAX members, and leave out members who have blocked the caller."""
    channels = channels_in(caller.uid, CHANNEL_LIST, {"channels": data.channels})
    blocks = {one: other for one in channels if (other := blocks_of(one))}
    access = await access_of(caller, [*channels, *blocks.values()])
    blocked = {one for one, other in blocks.items() if is_blocked(access[other])}
    shown = [one for one in channels if shows_presence(one[0], access[one]) and one not in blocked]
    users = {one: set(named_in(*one)) for one in shown}
    groups = [one for one in users if one[0] in MEMBER_TYPES]
    share = MEMBERS_MAX // max(len(groups), 1)
    reads = [MembersQuery(*members_channel(*one), limit=share, may_be_short=True) for one in groups]
    cut = set()
    for group, page in zip(groups, await caller.read_all(reads), strict=True):
        users[group].update(page.uids)
        if page.more:
            cut.add(group)
    others = sorted({one for some in users.values() for one in some} - {caller.uid})
    sessions = await caller.online_sessions(others) if others else []
    online = {session.uid for session in sessions}
    online -= await _blockers(caller, online & {uid for one in groups for uid in users[one]})
    return [
        OnlineUsers(
            key.channel_id,
            one[0],
            sorted(online & users.get(one, set())),
            one in cut,
            access[one].is_member if data.with_membership else UNSET,
        )
        for key, one in zip(data.channels, channels, strict=True)
    ]


async def _blockers(caller: Caller, uids: set[str]) -> set[str]:
    """Return the users among `uids` who have blocked the caller, or whose blocks are unknown."""
    parts = caller.split_users(sorted(uids), HEADS_PER_QUERY_MAX)
    queries = [LastSeenQuery(part, caller.uid) for part in parts]
    pages: Sequence[object]
    try:
        async with asyncio.timeout(BLOCKS_WAIT_MS / 1_000):
            pages = await caller.read_each(queries)
    except TimeoutError:
        # A partition without a leader delays the whole bundled read, so ask each partition
        # separately.
        pages = await asyncio.gather(*[caller.try_read(one, BLOCKS_WAIT_MS) for one in queries])
    hidden: set[str] = set()
    for part, page in zip(parts, pages, strict=True):
        hidden.update(page.blockers if isinstance(page, LastSeenPage) else part)
    return hidden
