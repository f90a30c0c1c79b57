"""Endpoints that list the members of a channel, or find them by name.

A name lives in its user's partition, and no index joins it with the user's groups: each new name
would cost a write in each group. So a search reads the members in order, and stops at a bound.
"""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Final, cast

from zmqim.chat.channels import members_channel, named_in
from zmqim.chat.features.groups.model import RolesQuery
from zmqim.chat.features.members.model import MembersQuery
from zmqim.chat.features.profiles.model import NO_PROFILE, Profile
from zmqim.chat.roles import MEMBER
from zmqim.chat.tenants import Tenants
from zmqim.gateway.budgets.prices import ROW_WORK
from zmqim.gateway.partitions.refusals import problem_of
from zmqim.http_api.calls.channel_fields import ONE_CHANNEL
from zmqim.http_api.calls.example import TEAM, Example
from zmqim.http_api.calls.route import post
from zmqim.http_api.groups.schemas import (
    ChannelMembers,
    ChannelMembersRequest,
    FoundMembers,
    MemberSearchRequest,
    NamedMember,
    Role,
)
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.names import channel_read_by
from zmqim.http_api.partitions.private_profiles import shown_members
from zmqim.http_api.partitions.user_reader import profiles_of, stored_names
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.ids import Channel
from zmqim.storage.indexer.text import beginnings_of, matches
from zmqim.topology.user_settings import UserFeature

SEARCHED_MEMBERS_MAX: Final = 5_000
"""Maximum number of members that one `/channel/member_search` examines. When reached: the response
has a `next_cursor`. Topic: groups."""
_MEMBERS_PER_STEP: Final = 1_000

_ALICE: Final = {"uid": "demo-alice", "name": "Alice", "avatar": "", "role": "owner"}
_members_call: Final = partial(
    post,
    scope=Scope.READ,
    for_users=Right.MEMBER,
    feature=UserFeature.MEMBERS,
    channels=ONE_CHANNEL,
    tag="groups",
)


@_members_call(
    "/channel/members",
    name="list_members",
    task="List members with names and roles",
    errors=["channel_not_accessible"],
    example=Example(
        {**TEAM, "limit": 100},
        {"members": [_ALICE], "member_count": 1, "next_cursor": ""},
        "A page of the members.",
    ),
)
async def channel_members(data: ChannelMembersRequest, caller: GivenCaller) -> ChannelMembers:
    """Return a page of a channel's members, with their names and roles. Send `next_cursor` as
    `cursor` until it is empty.

    - The endpoint works for each channel type. The acting user must be a member.
    - A topic lists the members of its community, and a direct chat lists its two users.
    - Only groups have owners and admins. In other channels, each `role` is `member`.
    - Under /me/, a profile that `private_profiles` hides has an empty name and avatar. So have the
      two users of a direct chat without the feature `profiles`.
    """
    channel = data.channel_type, channel_read_by(data.channel_type, data.channel_id, data.login_uid)
    page = await caller.members(MembersQuery(*members_channel(*channel), data.cursor, data.limit))
    roles = await _roles_for(caller, channel, data.login_uid)
    profiles = await _shown_profiles(caller, channel, page.uids)
    members = [_member(uid, profiles[uid], roles) for uid in page.uids]
    return ChannelMembers(members, page.count, page.next_after)


@_members_call(
    "/channel/member_search",
    name="find_members",
    task="Find members by name | mention autocomplete",
    errors=["channel_not_accessible"],
    example=Example(
        {**TEAM, "text": "demo-al"},
        {"members": [_ALICE], "next_cursor": ""},
        "The matching members.",
    ),
)
async def find_members(data: MemberSearchRequest, caller: GivenCaller) -> FoundMembers:
    """Find members of a channel by name or uid, for example to complete a mention. The acting user
    must be a member.

    - Each word of `text` must begin a word of the name. Case and accents do not count, so `zo qu`
      finds Zoë Quill.
    - In a script without spaces, such as Chinese, any part of the name matches.
    - The start of a uid finds its member too. A tenant's prefix counts only if `text` has it whole.
    - A name that `private_profiles` hides never matches.

    One request examines at most 5,000 members. If the response has a `next_cursor`, send it as
    `cursor` to search the rest, even after an empty page.
    """
    channel = data.channel_type, channel_read_by(data.channel_type, data.channel_id, data.login_uid)
    roles = await _roles_for(caller, channel, data.login_uid)
    found: list[str] = []
    cursor = data.cursor
    for _ in range(0, SEARCHED_MEMBERS_MAX, _MEMBERS_PER_STEP):
        query = MembersQuery(
            *members_channel(*channel), cursor, _MEMBERS_PER_STEP, may_be_short=True
        )
        page = await caller.read(query)
        names = await _shown_names(caller, channel, page.uids)
        await caller.pause(len(names) * ROW_WORK)
        found += _fitting(names, data.text, caller.tenants)
        cursor = page.next_after
        if not cursor or len(found) >= data.limit:
            break
    if len(found) > data.limit:
        del found[data.limit :]
        cursor = found[-1]
    profiles = await _shown_profiles(caller, channel, found)
    return FoundMembers([_member(uid, profiles[uid], roles) for uid in found], cursor)


async def _roles_for(caller: Caller, channel: Channel, uid: str) -> dict[str, str]:
    """Return the roles in a channel. Raise `ApiProblem` if `uid` is given and is no member."""
    found = await caller.read(RolesQuery(*channel, uid))
    if uid and not found.is_member:
        raise problem_of("channel_not_accessible", "the user is not a member of the channel")
    return found.roles


async def _shown_profiles(
    caller: Caller, channel: Channel, uids: Collection[str]
) -> dict[str, Profile]:
    """Return the profiles of these members as the caller may see them. A hidden profile is empty.
    Without the feature `profiles`, so are those of users whose uid is part of the channel's id, as
    in a direct chat."""
    profiles = await profiles_of(caller, uids, met=await shown_members(caller, channel, uids))
    if not caller.has(UserFeature.PROFILES):
        profiles |= dict.fromkeys(named_in(*channel), NO_PROFILE)
    return profiles


async def _shown_names(caller: Caller, channel: Channel, uids: list[str]) -> dict[str, str]:
    """Return the name of each uid, in order. A hidden name is empty, because a search hit would
    reveal it. Only for names that membership alone does not make visible, check the whole
    profile."""
    names = await stored_names(caller, uids)
    named = {uid for uid, name in names.items() if name}
    doubtful = named - await shown_members(caller, channel, named)
    profiles = await _shown_profiles(caller, channel, doubtful)
    return {uid: profiles[uid].name if uid in doubtful else names[uid] for uid in uids}


def _fitting(names: dict[str, str], text: str, tenants: Tenants) -> list[str]:
    """Return the uids that start with `text`, or whose names have words that start with the words
    of `text`. `names` has the name of each uid."""
    words, start = beginnings_of(text), text.strip().casefold()
    # Each letter of the prefix would find all members.
    shown = str if tenants.of_name(start) else tenants.without_prefix
    return [
        uid
        for uid, name in names.items()
        if shown(uid).casefold().startswith(start) or (name and matches(name, words))
    ]


def _member(uid: str, profile: Profile, roles: dict[str, str]) -> NamedMember:
    return NamedMember(uid, profile.name, profile.avatar, cast(Role, roles.get(uid, MEMBER)))
