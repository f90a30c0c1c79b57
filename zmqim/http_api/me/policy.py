"""Decides what a user may read and change. Each request under /me/ passes here before its handler.

The handler then reads in the user's name, so the partition ends a former member's history at the
removal.

For the manual:

## Permissions

Each endpoint states the permission that the user needs in each channel of the request. A request
has at most 200 channels. Some endpoints also need a name in `features` in the table `[me]`.

- A member is a subscriber of the channel, or a user whose uid is part of the channel's id. This
  also holds for channels to which everybody can write. A topic has the members of its community.
- A member also reads the history from before joining, unless the group hides it. A former member
  sees nothing from after the removal, even with `removed_members_read_all`.
- In a temporary channel, members can read only the commands. So the receivers of a message to a
  list of users do not learn of each other.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any, Final

import msgspec

from zmqim.chat.channels import (
    canonical_channel_id,
    fault_of_name,
    named_in,
    peer_of,
)
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.features.access.model import ChannelAccess
from zmqim.chat.features.groups.model import RolesQuery
from zmqim.chat.features.messages.model import (
    DELETED_FLAG,
    MessageRow,
    MessagesBy,
    decode_send,
)
from zmqim.chat.features.users.model import UserQuery
from zmqim.gateway.inbound.receivers import user_deleted
from zmqim.http_api.calls.channel_fields import ChannelFields
from zmqim.http_api.calls.problems import ApiProblem, bad_request, forbidden
from zmqim.http_api.calls.route import HttpRoute
from zmqim.http_api.me.user_caller import UserCaller
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.channel_reader import access_of
from zmqim.http_api.partitions.known_uids import check_known_peers
from zmqim.http_api.partitions.user_reader import is_blocked_in, takes_no_messages
from zmqim.http_api.scopes import Right, Scope
from zmqim.ids import ms_of
from zmqim.topology.user_settings import UserFeature

ChannelName = tuple[int, str]
"""The type and the canonical id of a channel."""
Fields = Mapping[str, Any]
"""The body or the query of a request."""

CHANNELS_MAX: Final = 200
"""Maximum number of channels in one request. When reached: HTTP 400. Topic: me."""
_USER_FIELDS: Final = ("login_uid", "uid", "from_uid")
BACKEND_FIELDS: Final = ("include_private", "intranet", "owner")


def user_field(names: Iterable[str]) -> str:
    """Return the one of a request's field `names` that specifies the acting user: `login_uid`, or
    else `uid`, or else `from_uid`."""
    return min(set(names).intersection(_USER_FIELDS), key=_USER_FIELDS.index)


def as_user(uid: str, fields: Fields) -> dict[str, Any]:
    """Return the request's fields with `uid` as the acting user. Raise `ApiProblem` if the request
    specifies another user, or sets a field that only backends may set."""
    acting = user_field(fields)
    if fields[acting] not in ("", uid):
        raise names_another_user(acting)
    for name in BACKEND_FIELDS:
        if fields.get(name):
            raise ApiProblem(
                403, "backend_only", f"only a backend sets {name}", hint="leave it out"
            )
    return {**fields, acting: uid}


def names_another_user(field: str) -> ApiProblem:
    """Return the error for a request that would act for another user."""
    hint = "leave it out: a call under /me/ acts only as the user who logged in"
    return ApiProblem(403, "backend_only", f"{field} names another user", hint=hint)


def channels_in(uid: str, declared: ChannelFields, fields: Fields) -> list[ChannelName]:
    """Return the type and the stored id of each channel in the `declared` fields of a request of
    `uid`. Raise `ApiProblem` for an invalid id or too many channels."""
    named = declared.named_in(fields)
    if len(named) > CHANNELS_MAX:
        msg = f"the request has more than {CHANNELS_MAX} channels"
        raise bad_request(msg, "split them over several calls")
    channels = [(kind, canonical_channel_id(kind, name, uid)) for kind, name in named]
    for kind, name in channels:
        if fault := fault_of_name(kind, name) if kind else "channel_type is missing":
            raise bad_request(fault, "docs/build/channels.md lists the ids of each type")
    return channels


def check_feature(caller: Caller, route: HttpRoute) -> None:
    """Raise `ApiProblem` if the topology has not enabled the endpoint for users."""
    if route.feature is UserFeature.STOP and caller.topology.me.may_stream(caller.uid):
        return  # A blocked bot has no other way to end its own answer.
    if route.feature and not caller.has(route.feature):
        hint = f'add "{route.feature}" to `features` in the table [me] of the topology'
        raise ApiProblem(403, "feature_off", "this call is switched off for users", hint=hint)


async def check_rights(caller: UserCaller, route: HttpRoute, fields: Fields, wall_ms: int) -> None:
    """Raise `ApiProblem` unless the user has the endpoint's permission in each channel of the
    request.

    Each permission needs a membership. Writing also needs the right to send, and no block. Editing
    or recalling needs an own, recent message, but a moderator may recall any. A pure membership
    check of a single channel is deferred until the caller's first read or `check`.
    """
    right = route.for_users
    assert right is not None
    check_feature(caller, route)
    if right is Right.STREAM and not caller.topology.me.may_stream(caller.uid):
        hint = "add the user to stream_uids in [me] of the topology"
        raise ApiProblem(403, "may_not_stream", "the user may not stream", hint=hint)
    channels = channels_in(caller.uid, route.channels, fields)
    if caller.public is not None and right in (Right.WRITE, Right.SEND, Right.STREAM, Right.EDIT):
        caller.public.check_types(kind for kind, _ in channels)
    if route.scope is not Scope.READ:
        await check_known_peers(caller, channels)
    if right in (Right.OWN, Right.HISTORY, Right.MEMBER):
        # A user whose uid is in the channel id is always a member, so only the other channels need
        # a read.
        channels = [one for one in channels if caller.uid not in named_in(*one)]
        if len(channels) == 1:
            caller.require(channels[0], partial(_refusal_of, route, channels[0]))
            return
    if not channels:
        return
    found = await access_of(caller, channels)
    for channel, access in found.items():
        if refusal := _refusal_of(route, channel, access):
            raise refusal
        if right in (Right.WRITE, Right.SEND, Right.STREAM, Right.EDIT):
            _check_sending(caller, channel, access)
            if await is_blocked_in(caller, channel, caller.uid):
                raise forbidden(Reason.IN_BLACKLIST)
        if right is Right.SEND and channel[0] == ChannelType.PERSON and access.is_stranger:
            await _check_welcome(caller, peer_of(channel[1], caller.uid))
        if right is Right.RECALL and await _moderates(caller, channel):
            continue
        if right in (Right.EDIT, Right.RECALL):
            await _check_author(caller, right, channel, fields, wall_ms)


async def _moderates(caller: Caller, channel: ChannelName) -> bool:
    """Return True if the user's role in a group or live room allows recalling any message, and the
    feature `groups` is on. The partition checks the role again."""
    if channel[0] not in (ChannelType.GROUP, ChannelType.LIVE) or not caller.has(
        UserFeature.GROUPS
    ):
        return False
    query = RolesQuery(*channel, caller.uid)
    found = await caller.read(query)
    return found.moderates


async def _check_welcome(caller: Caller, peer: str) -> None:
    """Raise `ApiProblem` if `peer` accepts no messages from strangers, with whom `peer` has never
    exchanged a message, or if the account is deleted. System uids are exempt."""
    if caller.uid in caller.system_uids:
        return
    row = await caller.read(UserQuery(peer, 0))
    if takes_no_messages(caller, row):
        is_private = caller.topology.me.private_profiles
        raise forbidden(Reason.NOT_ALLOWED) if is_private else user_deleted(403)
    if not row.allow_stranger:
        raise forbidden(Reason.NOT_ALLOWED)


def _check_sending(caller: Caller, channel: ChannelName, access: ChannelAccess) -> None:
    """Raise `ApiProblem` if the user may not send to the channel, for example because of a send ban
    or `friends_only`."""
    reason = Reason.SEND_BANNED if caller.user and caller.user.send_ban else access.send_reason
    needs_friend = caller.topology.chat.friends_only and channel[0] == ChannelType.PERSON
    if reason == Reason.SUCCESS and needs_friend and not access.is_friend:
        reason = Reason.NOT_IN_WHITELIST
    if reason != Reason.SUCCESS:
        raise forbidden(reason)


async def _check_author(
    caller: Caller, right: Right, channel: ChannelName, fields: Fields, wall_ms: int
) -> None:
    """Raise `ApiProblem` unless the message is the user's own, and is recent enough for an edit or
    a recall."""
    query = MessagesBy(*channel, caller.uid, message_ids=[int(fields["message_id"])])
    found = await caller.read(query)
    if not found.messages:
        raise ApiProblem(404, "message_not_found", "the channel has no such message")
    message = found.messages[0]
    send = decode_send(message.operation)
    if send.from_uid != caller.uid:
        raise ApiProblem(403, "not_own_message", f"only its sender can {right} a message")
    settings = caller.topology.me
    seconds = settings.edit_seconds if right is Right.EDIT else settings.recall_seconds
    age_ms = max(0, wall_ms - ms_of(message.hlc))
    # A retry must not fail as too late. So skip the time limit for a deleted message, and for an
    # edit of an earlier version, which is a retry or a conflict.
    is_past = right is Right.EDIT and int(fields["expected_version"]) < _version_of(message)
    if age_ms >= seconds * 1_000 and not (is_past or send.flags & DELETED_FLAG):
        raise ApiProblem(403, "too_late", f"users can {right} a message for {seconds} seconds")


def _refusal_of(route: HttpRoute, channel: ChannelName, access: ChannelAccess) -> ApiProblem | None:
    """Return the error if the user lacks the membership that the route needs in this channel, or
    None."""
    if channel[0] == ChannelType.TEMPORARY:
        return ApiProblem(403, "channel_not_accessible", "only a backend reads a temporary channel")
    if not (_belongs(route.for_users, access) or (route.for_viewers and access.may_watch)):
        msg = f"the user is not a member of {channel[1][:64]!r}"
        return ApiProblem(403, "channel_not_accessible", msg)
    return None


def _belongs(right: Right | None, access: ChannelAccess) -> bool:
    """Return True if the user's membership is enough for the permission `right`. A former member
    may still read the history. A non-member may send where the channel allows that."""
    if right in (Right.OWN, Right.HISTORY):
        return access.has_joined
    return access.is_member or (right is Right.SEND and access.send_reason == Reason.SUCCESS)


def _version_of(message: MessageRow) -> int:
    """Return the message's version, which counts its edits, or 0 if it was never edited."""
    return int(msgspec.msgpack.decode(message.extras).get("version", 0)) if message.extras else 0
