"""Endpoints for groups. The gateway checks bans and blocks, which the partitions of users store.
The group's partition checks all other permissions.

For the manual:

## Roles

Each member of a group (channel type 2) is an owner, an admin or a plain member. The *acting user*
is the user who logged in under /me/, or the `login_uid` of a backend's request. Without
`login_uid`, the backend itself acts: it needs no role, and ignores bans and blocks.

| action | owner | admin | plain member |
|---|---|---|---|
| read the members and the rules; leave | yes | yes | yes |
| send, pin, mention everybody | yes | yes | by default |
| add members | yes | yes | if `rights.add` is `member` |
| change the profile and the rules | yes | yes | no |
| manage invite links and join requests | yes | yes | no |
| recall any message, at any time | yes | yes | no |
| review reports, and read the audit log | yes | yes | no |
| remove members | all | plain members | no |
| mute members | admins and plain members | plain members | no |
| set roles; disband | yes | no | no |

- A group has up to 50 owners and admins together. Users can fill it up to 5,000 members.
- The group's blacklist suspends a member's role, and a ban of the group suspends all roles.
- A muted user cannot change the group, but can leave it.
- An owner or admin who is muted, or whose group is disbanded, recalls only their own messages and
  reviews no reports.
- A banned user can change nothing. A user with a send ban cannot create a group or an invite link,
  add or accept members, or call /group/update.
- A group from /channel has no owner, so users can neither manage nor leave it. A backend gives it a
  name with /group/update, and an owner with /group/set_role.

A change of the members, roles, profile, rules or mutes causes the event `group.updated`. A request
that changes nothing causes no event. Under /me/, the pre-send hook can reject each change. The hook
runs before the role is checked, so a change that it allows can still fail.

## When the last owner goes

A group can have several owners. If the last one leaves, is erased, or is removed with
/channel/subscriber_remove, the first admin becomes the owner. Without an admin, the member with the
lowest uid does.

- Blacklisted, muted and erased uids are chosen only if there is nobody else.
- A banned user is chosen last, and with the [defaults](../defaults.md) of 0.8 never. If all admins
  and the first 200 members are banned, the group then has no owner until a backend calls
  /group/set_role.
- An erased uid that stays a member loses its role, unless it is the only member.
- When the last member leaves or is erased, the group is disbanded and loses its profile. Its
  messages are deleted when no former member is left who can read them.

## Live rooms

A live room is a live channel (type 9) that a backend has opened with `open` 1 in /channel or
/channel/info. Its members are the *hosts*, and each host has the permissions of an admin. *Viewers*
watch over their WebSocket or TCP connection. They have no membership, unread count or notification.
The messages are ordinary ones, so the history, exports and webhooks have them.

| who | logs in with | can |
|---|---|---|
| host | a JWT or a token | do all that a member can, and moderate |
| user | a JWT or a token | watch, write, read the history, recall their own messages, report |
| guest | a JWT with `"guest": true` | watch, and send `room.react` |
| anonymous guest | an empty `uid`, and the token `guest` | the same, with `watch_without_token` |

- Only hosts edit, pin, react to single messages, reply in threads, search, mention everybody, and
  send commands or typing indicators.
- Slow mode, the send ban and the whitelist do not apply to hosts. Hosts cannot mute or ban each
  other.
- Hosts moderate with /group/update, /group/mute and /group/info, each with `channel_type` 9, and
  with /room/ban and /room/unban. They review the room's reports and audit log as a group's admins
  do. Under /me/, that needs the features `groups` and `reports`.
- A user who writes shows their name and avatar to all viewers. Everybody who may watch can open the
  room's private files.
- `open` 0, `ban` and `disband` each close the room. Then only hosts can read it.
- With `[public]`, users can write only if `channel_types` has `"live"`. Otherwise they can watch,
  and their messages get `channel_type_closed`.
"""

from __future__ import annotations

import hashlib
import secrets
from contextlib import suppress
from functools import partial
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from zmqim.chat.channels import (
    SYSTEM_UID,
)
from zmqim.chat.encoding import Operation
from zmqim.chat.features.controls.model import (
    REACTIONS_LEFT,
    RIGHTS,
    ControlsQuery,
    Expel,
    MuteMembers,
    SetControls,
)
from zmqim.chat.features.groups.model import (
    DAY_MS,
    GROUPS_PER_DAY_MAX,
    KEY_BYTES,
    ChangeGroup,
    ReserveGroup,
)
from zmqim.chat.features.profiles.model import (
    NAMED_UIDS_MAX,
    ConsentQuery,
)
from zmqim.chat.features.rooms.model import ROOM_TYPE, BanViewers, MuteViewers, SetRoomControls
from zmqim.chat.roles import GROUP_TYPE
from zmqim.gateway.partitions.bans import banned_heirs
from zmqim.gateway.partitions.client import request_id
from zmqim.gateway.partitions.refusals import Decided, problem_of
from zmqim.http_api.calls.audit import Audit
from zmqim.http_api.calls.channel_fields import NO_CHANNEL, ONE_CHANNEL
from zmqim.http_api.calls.errors import BAN_ERRORS, GROUP_ERRORS, HOOK_ERRORS
from zmqim.http_api.calls.example import DONE, TEAM, Example
from zmqim.http_api.calls.problems import ApiProblem, bad_request
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import (
    Ok,
)
from zmqim.http_api.channels.schemas import ChannelKey
from zmqim.http_api.groups.schemas import (
    CreateGroupRequest,
    GroupInfo,
    GroupOrRoomRequest,
    GroupRequest,
    GroupUsersRequest,
    MutedUser,
    MuteRequest,
    RemoveMembersRequest,
    RoleRequest,
    UpdateGroupRequest,
)
from zmqim.http_api.partitions.additions import count_additions, count_first_members
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.decisions import ask_application, check_bans, check_feature
from zmqim.http_api.partitions.known_uids import check_known
from zmqim.http_api.partitions.names import check_group, check_uid, check_uids
from zmqim.http_api.partitions.outbox import wait_for_outbox
from zmqim.http_api.partitions.tenants import check_tenants
from zmqim.http_api.scopes import Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.http_api.users.profile_fields import patch_of
from zmqim.topology.user_settings import UserFeature

EQUAL_CALL_MS: Final = 300_000
"""Time for which an equal /group/create without a `request_id` counts as a repeat."""

_TEAM: Final = {"channel_id": TEAM["channel_id"]}
_WITH_CAROL: Final = {**_TEAM, "uids": ["demo-carol"]}
group_call: Final = partial(
    post,
    scope=Scope.MANAGE,
    for_users=Right.MEMBER,
    feature=UserFeature.GROUPS,
    channels=ONE_CHANNEL,
    tag="groups",
    errors=GROUP_ERRORS,
    user_errors=HOOK_ERRORS,
)


@post(
    "/group/create",
    scope=Scope.MANAGE,
    for_users=Right.OWN,
    feature=UserFeature.GROUPS,
    channels=NO_CHANNEL,
    tag="groups",
    task="Create a group with an owner | start",
    errors=["cannot_add", "too_many_groups", *BAN_ERRORS],
    user_errors=[*HOOK_ERRORS, "unknown_user", "forbidden_word"],
    example=Example(
        {"login_uid": "demo-alice", "name": "Hikers", "members": ["demo-bob"], "request_id": "r-1"},
        {"channel_id": "g5f0c1d7e9a2b4c6d8e1f3a5b", "channel_type": 2},
        "The new group.",
    ),
)
async def create_group(data: CreateGroupRequest, caller: GivenCaller) -> ChannelKey:
    """Create a group with an owner and its first members. The server chooses the id. The owner is
    the acting user, or `owner` if the backend acts.

    - Send a random `request_id`, which makes a retry safe. For a day, the same `request_id` returns
      the same group, as long as that is among the owner's last 100 groups.
    - Without a `request_id`, an equal request returns the same group for five minutes, unless that
      group is disbanded.
    - The acting user can name only `members` whom /group/add would allow. If one of them cannot be
      added, no group is created.
    - A user can create 100 groups in 24 hours. The backend itself has no such limit.
    - With tenants, the id begins with the owner's tenant. If the owner is a shared uid, the group
      gets the tenant of its first `members`.

    The group appears in the members' conversation lists before its first message.
    """
    if bool(data.login_uid) == bool(data.owner):
        raise bad_request("the group needs one owner", "send either login_uid or owner")
    owner, patch = data.login_uid or data.owner, patch_of(data.name, data.avatar, data.extra)
    check_uid(owner)
    change = ChangeGroup(GROUP_TYPE, "", data.login_uid, "create", data.members, patch, owner=owner)
    prefix = _prefix_for(caller, [owner, *data.members])
    await _check_users(caller, change, data)
    identity = msgspec.json.encode(data.request_id or [patch, sorted(data.members)])
    for _ in range(GROUPS_PER_DAY_MAX):
        channel_id = await _reserve(caller, data, identity, prefix)
        change = replace(change, channel_id=channel_id, request_id=request_id())
        await count_first_members(caller, channel_id, change.uids)
        try:
            await caller.write(change)
        except Decided:
            if not data.request_id:  # The equal group is disbanded, so this is no retry.
                identity = channel_id.encode()
                continue
        await wait_for_lists(caller, change.channel_id)
        return ChannelKey(channel_id, GROUP_TYPE)
    raise _too_many_groups(EQUAL_CALL_MS)


@group_call(
    "/group/add",
    task="Add members as an admin | invite people",
    errors=["cannot_add", "group_full", *GROUP_ERRORS, "403 send_banned"],
    user_errors=[*HOOK_ERRORS, "unknown_user"],
    example=Example(_WITH_CAROL, DONE, "The users are members."),
)
async def add_to_group(data: GroupUsersRequest, caller: GivenCaller) -> Ok:
    """Add members to a group. If one of the users cannot be added, nobody is. A retry is safe.

    - The acting user must be an owner or an admin. If `rights.add` is `member`, plain members can
      add too, but not a former member or a declined user.
    - A user can add only people who would accept a first message from that user. So blocks,
      `allow_stranger` and `friends_only` apply.
    - A user cannot add a banned user, or one on the group's blacklist.
    - Under `[public]`, people who never wrote to the acting user count towards `additions_per_day`,
      unless they have that user on their whitelist.

    Adding a user closes that user's join request, and lifts a decline or a removal with `for_good`.
    A new member can also read the earlier messages, unless the group has `hide_history`.
    """
    return await _make(caller, replace(_change_of(data, "add"), uids=data.uids), data)


@group_call(
    "/group/remove",
    audit=Audit("remove"),
    for_moderators=True,
    task="Remove members as an admin | kick people",
    errors=[*GROUP_ERRORS, "last_owner"],
    example=Example(_WITH_CAROL, DONE, "The users are no longer members."),
)
async def remove_from_group(data: RemoveMembersRequest, caller: GivenCaller) -> Ok:
    """Remove members from a group, as an owner or an admin. They can still read the history up to
    the removal. A retry is safe.

    - Only an owner removes admins and owners. The last owner cannot be removed.
    - A removed member loses the role, and the invite links that the member created stop working
      permanently.
    - `for_good` and `recall` also work for a user who has already left. Under /me/, both need the
      feature `reports`.
    """
    change = replace(_change_of(data, "remove"), uids=data.uids)
    if not (data.for_good or data.recall):
        return await _make(caller, change, data)
    check_feature(caller, UserFeature.REPORTS)
    how = bool(data.for_good), bool(data.recall)
    expel = Expel(GROUP_TYPE, data.channel_id, data.login_uid, data.uids, *how, request_id())
    check_group(GROUP_TYPE, change.channel_id)
    await _check_users(caller, change, data)
    await write_expulsion(caller, expel)
    return Ok()


async def write_expulsion(caller: Caller, operation: Expel | BanViewers) -> None:
    """Write a removal or a ban, and repeat it while reactions are left to recall."""
    result = await caller.write(operation)
    with suppress(Decided):  # The first write stands, even if the user loses the role meanwhile.
        while result == REACTIONS_LEFT:
            result = await caller.write(replace(operation, request_id=request_id()))
            caller.changed_nothing = False


@group_call(
    "/group/mute",
    audit=Audit("mute"),
    for_moderators=True,
    feature=UserFeature.REPORTS,
    task="Mute members for a time | silence timeout",
    errors=[*GROUP_ERRORS, "not_a_member", "too_many_muted"],
    user_errors=[*HOOK_ERRORS, "unknown_user"],
    example=Example({**_WITH_CAROL, "seconds": 600}, DONE, "The users are muted."),
)
async def mute_in_group(data: MuteRequest, caller: GivenCaller) -> Ok:
    """Mute users in a group or live room for a time, or end their mutes. The acting user needs a
    higher role than each of them.

    - A muted user cannot send, edit, react, pin, upload or change the group. Messages get reason
      25. The user still receives and reads.
    - The mute ends by itself. Leaving the group, or erasing their own account, does not end it.
    - In a group, each user must be or have been a member. In a live room, a host can mute any user
      who is not a host.
    - A further request replaces the mute, so a retry starts the time again.
    - A group or room has at most 1,000 muted users. /group/info lists them.
    """
    check_uids(data.uids)
    await admit(caller, "/group/mute", data)
    group = data.channel_type, data.channel_id
    kind = MuteMembers
    if data.channel_type == ROOM_TYPE:  # A room does not know its viewers.
        kind = MuteViewers
        await check_known(caller, data.uids if data.seconds else [])
    mute = kind(*group, data.login_uid, data.uids, data.seconds, request_id())
    await caller.write(mute)
    return Ok()


@group_call(
    "/group/update",
    audit=Audit("ban", lambda data: data.channel_type == ROOM_TYPE and data.send_ban is not None),
    task="Rename a group, or set its rules | avatar rights slow mode history",
    errors=[*GROUP_ERRORS, "403 send_banned"],
    user_errors=[*HOOK_ERRORS, "forbidden_word"],
    example=Example({**_TEAM, "name": "Team"}, DONE, "The changes are stored."),
)
async def update_group(data: UpdateGroupRequest, caller: GivenCaller) -> Ok:
    """Change the profile or the rules of a group or live room, as an owner, admin or host. A field
    that the request leaves out stays as it is. A retry is safe.

    `rights` sets the lowest role, `member` or `admin`, for each of these permissions:

    - `send` covers messages, edits, reactions, pins and uploads. The default is `member`. A member
      who lacks the permission gets reason 13.
    - `mention_all` allows mentioning everybody. The default is `member`. A member who lacks the
      permission gets reason 11, or `role_too_low` for an edit.
    - `pin` allows pinning messages. The default is `member`. A member who lacks the permission gets
      `role_too_low`.
    - `add` allows /group/add. The default is `admin`. A member who lacks the permission gets
      `role_too_low`.

    In slow mode, a plain member must wait `slow_seconds` between two messages. A message that comes
    too early gets reason 11. Commands, messages with `no_persist`, and retries do not count. A
    backend's own messages pass all these rules.

    A user who joins while `hide_history` is on, through any endpoint, does not see the earlier
    messages. Changing the flag changes nothing for current members.

    - The messages are missing from the history, the conversation list, search, the pins, the feed
      of changes and notifications.
    - Their files, the events of their changes and streams, and their `msg.offline` are hidden too.
    - A quote of such a message finds nothing, unless the app has copied the text into the reply.

    A live room takes only `name`, `slow_seconds` and `send_ban`. Only a request with a room's
    `send_ban` gets an audit entry.

    Under /me/, turning on `hide_history`, and all `rights` except `pin`, need the feature
    `joining`. Turning on slow mode or `send_ban` needs the feature `reports`.
    """
    if data.channel_type == ROOM_TYPE:
        return await _update_room(data, caller)
    patch = patch_of(data.name, data.avatar, data.extra)
    change = replace(_change_of(data, "update"), patch=patch)
    rights = {str(right): str(role) for right, role in (data.rights or {}).items()}
    hides = None if data.hide_history is None else bool(data.hide_history)
    if not rights and hides is None and data.slow_seconds is None:
        return await _make(caller, change, data)
    if hides or rights.keys() - {"pin"}:  # Admins could always take a pin away.
        check_feature(caller, UserFeature.JOINING)
    if data.slow_seconds:
        check_feature(caller, UserFeature.REPORTS)
    group = GROUP_TYPE, data.channel_id, data.login_uid
    controls = SetControls(*group, patch, rights, data.slow_seconds, hides, request_id())
    return await _make(caller, change, data, controls)


async def _update_room(data: UpdateGroupRequest, caller: Caller) -> Ok:
    """Change the name, the slow mode or the send ban of a live room."""
    if any(one is not None for one in (data.avatar, data.extra, data.rights, data.hide_history)):
        raise bad_request("a live room has only name, slow_seconds and send_ban")
    if data.slow_seconds or data.send_ban:
        check_feature(caller, UserFeature.REPORTS)
    await admit(caller, "/group/update", data, reaches_others=True)
    change = SetRoomControls(
        ROOM_TYPE,
        data.channel_id,
        data.login_uid,
        patch_of(data.name, None, None),
        slow_seconds=data.slow_seconds,
        request_id=request_id(),
        send_ban=None if data.send_ban is None else bool(data.send_ban),
    )
    await caller.write(change)
    return Ok()


@group_call(
    "/group/info",
    name="get_group",
    scope=Scope.READ,
    task="Read the rules of a group | rights slow mode muted",
    errors=["channel_not_found", "channel_not_accessible"],
    user_errors=(),
    example=Example(
        _TEAM,
        {
            "rights": {"send": "member", "add": "admin", "pin": "admin", "mention_all": "member"},
            "hide_history": False,
            "slow_seconds": 0,
            "muted_until": 0,
            "muted": [{"uid": "demo-carol", "until": 1767226200123}],
            "request_count": 0,
        },
        "The group's rules and mutes.",
    ),
)
async def group_info(data: GroupOrRoomRequest, caller: GivenCaller) -> GroupInfo:
    """Return the permissions, the slow mode and the mutes of a group or live room. The acting user
    must be a member or a host.

    Owners, admins, hosts and the backend also get all mutes, the number of join requests, and a
    room's bans. The group's name and avatar are in /conversation/overview, and its roles are in
    /channel/members.
    """
    check_group(GROUP_TYPE, data.channel_id)
    query = ControlsQuery(data.channel_type, data.channel_id, data.login_uid)
    page = await caller.read(query)
    controls = page.controls
    return GroupInfo(
        {right: "admin" if right in controls.for_admins else "member" for right in RIGHTS},
        controls.hides_history,
        controls.slow_seconds,
        page.muted.get(data.login_uid, 0),
        [MutedUser(uid, until) for uid, until in page.muted.items()],
        page.request_count,
        list(page.banned) if data.channel_type == ROOM_TYPE else msgspec.UNSET,
    )


@group_call(
    "/group/set_role",
    audit=Audit("role"),
    task="Name owners and admins | transfer",
    errors=[*GROUP_ERRORS, "last_owner", "not_a_member", "group_full"],
    example=Example(
        {**_TEAM, "uids": ["demo-alice"], "role": "owner"}, DONE, "The members have the role."
    ),
)
async def set_role(data: RoleRequest, caller: GivenCaller) -> Ok:
    """Give members of a group a role, as an owner. A retry is safe, but gets `role_too_low` if the
    acting user is no longer an owner.

    - A group can have several owners, and must keep at least one. To transfer a group, make another
      member an owner, and then leave or lower your own role.
    - A user who becomes a plain member loses their invite links.
    - A backend hands a group from /channel over to its users by naming the first owner.
    """
    change = replace(_change_of(data, "set_role"), uids=data.uids, role=data.role)
    return await _make(caller, change, data)


@group_call(
    "/group/leave",
    task="Leave a group",
    for_users=Right.HISTORY,
    errors=["channel_not_found", "last_owner", "role_too_low", "403 banned"],
    example=Example({**_TEAM, "login_uid": "demo-carol"}, DONE, "The user is no longer a member."),
)
async def leave_group(data: GroupRequest, caller: GivenCaller) -> Ok:
    """Let the acting user leave a group. The user can still read the history up to that moment. A
    retry is safe.

    - A backend must send `login_uid`.
    - The last owner gets `last_owner`, and must first name another owner. That does not apply to
      the last member, or after the group was inherited or a user has named an owner.
    - Everybody can leave a disbanded or banned group, even its last owner.
    - Nobody can leave a group that never had an owner, such as one from /channel. The request gets
      `role_too_low`.
    - When the last member leaves, the group is disbanded.
    """
    if not data.login_uid:
        raise bad_request("login_uid is missing", "name the user who leaves")
    return await _make(caller, _change_of(data, "leave"), data)


@group_call(
    "/group/disband",
    audit=Audit("disband"),
    for_moderators=True,
    task="Disband a group as its owner | close",
    example=Example(_TEAM, DONE, "The group is disbanded."),
)
async def disband_group(data: GroupRequest, caller: GivenCaller) -> Ok:
    """Disband a group, as an owner. Clients can no longer send to it. A retry is safe.

    The members can still read the history, and the group stays in their conversation lists until
    they leave. The invite links, the join requests and an uploaded avatar are deleted. Only a
    backend can reopen the group, with /channel/info.
    """
    return await _make(caller, _change_of(data, "disband"), data)


def _change_of(data: GroupRequest, kind: str) -> ChangeGroup:
    """Return the operation for a change of the request's group by its `login_uid`. `kind` names the
    change, such as "add" or "leave"."""
    return ChangeGroup(GROUP_TYPE, data.channel_id, data.login_uid, kind, request_id=request_id())


async def admit(
    caller: Caller, path: str, data: GroupRequest, *, reaches_others: bool = False
) -> None:
    """Validate the group and the acting user. Raise `ApiProblem` if the application's webhook,
    asked about the endpoint `path`, or a ban stops the user's change. A send ban counts only if the
    change `reaches_others`. A backend's change, without `login_uid`, always passes."""
    check_group(GROUP_TYPE, data.channel_id)
    if data.login_uid:
        check_uid(data.login_uid)
        await ask_application(caller, (data.channel_type, data.channel_id), path, data)
        await check_bans(caller, data.login_uid, reaches_others=reaches_others)


async def _make(
    caller: Caller, change: ChangeGroup, data: GroupRequest, wider: Operation | None = None
) -> Ok:
    """Check the users and commit `change`, or a `wider` operation that includes it. For a leave,
    first find the banned members who are first in line to become the owner, so that the partition
    can pass them over. After adding members, wait until their conversation lists have the group."""
    check_group(GROUP_TYPE, change.channel_id)
    await _check_users(caller, change, data)
    if change.kind == "leave":
        never = caller.topology.behaviours.banned_never_inherit
        group = GROUP_TYPE, change.channel_id
        banned = await banned_heirs(caller, group, change.uid, never=never)
        change = replace(change, banned=banned)
    await caller.write(wider or change)
    if change.kind == "add":
        await wait_for_lists(caller, change.channel_id)
    return Ok()


async def _check_users(caller: Caller, change: ChangeGroup, data: Struct) -> None:
    """Raise `ApiProblem` if the application's webhook, a ban or a block stops a user's change.
    Users to be added must be known and accept being added, and strangers among them count towards
    the acting user's quota. For a backend (empty `change.uid`), only validate the uids."""
    check_uids(change.uids)
    uid, adds = change.uid, change.kind in ("create", "add")
    if not uid:
        return
    check_uid(uid)
    channel = GROUP_TYPE, change.channel_id
    await ask_application(caller, channel, f"/group/{change.kind}", data)
    await check_bans(caller, uid, reaches_others=adds or change.kind == "update")
    if adds:
        await check_known(caller, change.uids)
        await _check_consent(caller, uid, [one for one in change.uids if one != uid])
    if change.kind == "add":
        await count_additions(caller, change.uids, data)


async def _check_consent(caller: Caller, uid: str, others: list[str]) -> None:
    """Raise `ApiProblem` if one of `others` does not accept being added to a group by `uid`, for
    example because of a block. The system account never accepts."""
    unwilling = {SYSTEM_UID}.intersection(others)
    parts = caller.split_users(dict.fromkeys(others), NAMED_UIDS_MAX)
    queries = [ConsentQuery(uid, caller.chat.friends_only, part) for part in parts]
    for answer in await caller.read_all(queries):
        unwilling.update(answer.uids)
    if unwilling:
        raise problem_of("cannot_add", f"the user may not add {', '.join(sorted(unwilling))}")


def _prefix_for(caller: Caller, uids: list[str]) -> str:
    """Return the start of the id of a new group with these members. Raise `ApiProblem` if they mix
    tenants, or if their tenant leaves no room for the rest of the id."""
    check_tenants(caller, uids)
    prefix = caller.tenants.prefix_for(uids)
    check_group(GROUP_TYPE, _new_id(prefix))
    return prefix


def _new_id(prefix: str) -> str:
    return f"{prefix}g{secrets.token_hex(12)}"


async def _reserve(caller: Caller, data: CreateGroupRequest, identity: bytes, prefix: str) -> str:
    """Return a new group id, or the id that an earlier request with this `identity` got, so that a
    retry creates no second group. `identity` is derived from the request's id or content. Raise a
    429 error above a user's daily limit."""
    # A shared owner can repeat a `request_id` with the members of another tenant.
    reserve = ReserveGroup(
        data.login_uid or data.owner,
        hashlib.sha256(prefix.encode() + identity).digest()[:KEY_BYTES],
        _new_id(prefix),
        repeat_ms=DAY_MS if data.request_id else EQUAL_CALL_MS,
        is_limited=bool(data.login_uid),
        request_id=request_id(),
    )
    reserved = await caller.write(reserve)
    if not reserved.channel_id:
        raise _too_many_groups(reserved.wait_ms)
    return reserved.channel_id


def _too_many_groups(wait_ms: int) -> ApiProblem:
    msg = f"a user can create {GROUPS_PER_DAY_MAX} groups in 24 hours"
    return ApiProblem(429, "too_many_groups", msg, hint=f"try again in {wait_ms // 60_000 + 1} min")


async def wait_for_lists(caller: Caller, channel_id: str) -> None:
    """Wait until the conversation lists of the new members have the group, that is until its
    partition has delivered its outbox. Ignore a timeout, which does not undo the change."""
    with suppress(ApiProblem):
        await wait_for_outbox(caller, (GROUP_TYPE, channel_id))
