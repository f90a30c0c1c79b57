"""Decides what a user may read and change. Each call under /me/ passes here before its handler.

The handler then reads in the user's name, so the partition ends a former member's history at the
removal.

A temporary channel gives a user only its commands. Its members are a backend's list of receivers,
who must not learn of each other, or of the messages to an earlier list.
"""

from __future__ import annotations

import dataclasses
from collections import defaultdict
from collections.abc import Iterable, Mapping
from typing import Any, Final

import msgspec
from msgspec.structs import replace

from zmqim.chat.channels import (
    canonical_channel_id,
    fault_of_name,
    named_in,
    peer_of,
    route_key_of_channel,
    route_key_of_user,
)
from zmqim.chat.codes import ChannelType, Reason
from zmqim.chat.features.access.model import Access, AccessPage, AccessQuery
from zmqim.chat.features.conversations.model import ConversationRow
from zmqim.chat.features.groups.model import Roles, RolesQuery
from zmqim.chat.features.messages.model import (
    DELETED_FLAG,
    MessageRow,
    MessagesBy,
    MessagesFound,
    decode_send,
)
from zmqim.chat.features.users.model import UserQuery, UserRow
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.calls.channel_fields import ChannelFields
from zmqim.http_api.calls.problems import Problem, bad_request
from zmqim.http_api.calls.route import Route
from zmqim.http_api.conversations.directory import Directory
from zmqim.http_api.me.access_tokens import User
from zmqim.http_api.me.user_calls import UserCalls, forbidden
from zmqim.http_api.scopes import Right
from zmqim.ids import HLC_COUNTER_BITS
from zmqim.limits import HEADS_PER_QUERY_MAX
from zmqim.ring.partitions import partition_of
from zmqim.topology import Topology
from zmqim.topology.user_settings import UserFeature

ChannelName = tuple[int, str]
"""The type and the canonical id of a channel."""
Fields = Mapping[str, Any]
"""The body or the query of a request."""

CHANNELS_MAX: Final = 200
"""Maximum number of channels that one call names. When reached: status 400."""
_USER_FIELDS: Final = ("login_uid", "uid", "from_uid")
BACKEND_FIELDS: Final = ("include_private", "intranet", "owner")
_TYPES_OF_TWO: Final = (ChannelType.PERSON, ChannelType.AGENT)


def user_field(names: Iterable[str]) -> str:
    """Return the field of a request that names the acting user."""
    return min(set(names).intersection(_USER_FIELDS), key=_USER_FIELDS.index)


def as_user(uid: str, fields: Fields) -> dict[str, Any]:
    """Return a request in the name of `uid`. Raise `Problem` if only a backend may send it."""
    acting = user_field(fields)
    if fields[acting] not in ("", uid):
        raise Problem(403, "backend_only", f"{acting} names another user", hint="leave it out")
    for name in BACKEND_FIELDS:
        if fields.get(name):
            raise Problem(403, "backend_only", f"only a backend sets {name}", hint="leave it out")
    return {**fields, acting: uid}


def channels_in(uid: str, declared: ChannelFields, fields: Fields) -> list[ChannelName]:
    """Return the channels that a request names. Raise `Problem` for an invalid id."""
    named = declared.named_in(fields)
    if len(named) > CHANNELS_MAX:
        msg = f"the request has more than {CHANNELS_MAX} channels"
        raise bad_request(msg, "split them over several calls")
    channels = [(kind, canonical_channel_id(kind, name, uid)) for kind, name in named]
    for kind, name in channels:
        if fault := fault_of_name(kind, name) if kind else "channel_type is missing":
            raise bad_request(fault, "docs/build/channels.md lists the ids of each type")
    return channels


def shows_presence(channel_type: int, access: Access) -> bool:
    """Return True if the user may see who is online in a channel. Anybody can start a conversation
    of two, so there the other user must have agreed."""
    if channel_type not in _TYPES_OF_TWO:
        return access.is_member and channel_type != ChannelType.TEMPORARY
    is_blocked = access.send_reason in (Reason.IN_BLACKLIST, Reason.NOT_IN_WHITELIST)
    return (access.has_peer_written or access.is_friend) and not is_blocked


class Policy:
    """Checks the rights of users. Their handlers get its `partitions`."""

    def __init__(self, port: GatewayPort) -> None:
        self._port = port
        strict = dataclasses.replace(self._topology.chat, removed_members_read_all=False)
        self.partitions = UserCalls(port, strict)

    @property
    def _topology(self) -> Topology:
        """The newest topology, so that all gateways give a user the same rights."""
        return self._port.context.topology

    async def check(self, user: User, route: Route, fields: Fields, wall_ms: int) -> None:
        """Raise `Problem` unless the user has the call's right in each channel of the request."""
        right = route.for_users
        assert right is not None
        if route.feature and route.feature not in self._topology.me.features:
            hint = f'add "{route.feature}" to `features` in the table [me] of the topology'
            raise Problem(403, "feature_off", "this call is switched off for users", hint=hint)
        if right is Right.STREAM and not self._topology.me.may_stream(user.uid):
            hint = "add the user to stream_uids in [me] of the topology"
            raise Problem(403, "may_not_stream", "the user may not stream", hint=hint)
        found = await self.access(user.uid, channels_in(user.uid, route.channels, fields))
        for channel, access in found.items():
            if channel[0] == ChannelType.TEMPORARY:
                msg = "only a backend reads a temporary channel"
                raise Problem(403, "channel_not_accessible", msg)
            if not _belongs(right, access):
                msg = f"the user is not a member of {channel[1][:64]!r}"
                raise Problem(403, "channel_not_accessible", msg)
            if right in (Right.WRITE, Right.SEND, Right.STREAM, Right.EDIT):
                self._check_sending(user, channel, access)
            if right is Right.SEND and access.is_stranger:
                await self._check_welcome(user, peer_of(channel[1], user.uid))
            if right is Right.RECALL and await self._moderates(user, channel):
                continue
            if right in (Right.EDIT, Right.RECALL):
                await self._check_author(user, right, channel, fields, wall_ms)

    async def access(self, uid: str, channels: Iterable[ChannelName]) -> dict[ChannelName, Access]:
        """Return the user's place in each channel."""
        places: dict[int, list[ChannelName]] = defaultdict(list)
        for channel in set(channels):
            key = route_key_of_channel(*channel)
            places[partition_of(key, self._topology.partitions)].append(channel)
        parts = [
            together[first : first + HEADS_PER_QUERY_MAX]
            for together in places.values()
            for first in range(0, len(together), HEADS_PER_QUERY_MAX)
        ]
        queries = [(route_key_of_channel(*part[0]), AccessQuery(uid, part)) for part in parts]
        pages = await self.partitions.read_each(queries, AccessPage)
        found: dict[ChannelName, Access] = {}
        for part, page in zip(parts, pages, strict=True):
            if isinstance(page, Problem):
                msg = "the members of a channel could not be read"
                raise Problem(503, "unavailable", msg, hint="try again")
            found.update(zip(part, page.channels, strict=True))
        return found

    async def _moderates(self, user: User, channel: ChannelName) -> bool:
        """Return True if the user may recall any message. The rule checks the role again."""
        if channel[0] != ChannelType.GROUP or UserFeature.GROUPS not in self._topology.me.features:
            return False
        query = RolesQuery(*channel, user.uid)
        found = await self.partitions.read(route_key_of_channel(*channel), query, Roles)
        return found.moderates

    async def _check_welcome(self, user: User, peer: str) -> None:
        """Raise `Problem` if `peer` takes no messages from strangers."""
        row = await self.partitions.read(route_key_of_user(peer), UserQuery(peer, 0), UserRow)
        if not row.allow_stranger and user.uid not in self.partitions.port.system_uids:
            raise forbidden(Reason.NOT_ALLOWED)

    def _check_sending(self, user: User, channel: ChannelName, access: Access) -> None:
        reason = Reason.SEND_BANNED if user.send_ban else access.send_reason
        needs_friend = self._topology.chat.friends_only and channel[0] == ChannelType.PERSON
        if reason == Reason.SUCCESS and needs_friend and not access.is_friend:
            reason = Reason.NOT_IN_WHITELIST
        if reason != Reason.SUCCESS:
            raise forbidden(reason)

    async def _check_author(
        self, user: User, right: Right, channel: ChannelName, fields: Fields, wall_ms: int
    ) -> None:
        query = MessagesBy(*channel, user.uid, message_ids=[int(fields["message_id"])])
        found = await self.partitions.read(route_key_of_channel(*channel), query, MessagesFound)
        if not found.messages:
            raise Problem(404, "message_not_found", "the channel has no such message")
        message = found.messages[0]
        send = decode_send(message.operation)
        if send.from_uid != user.uid:
            raise Problem(403, "not_own_message", f"only its sender can {right} a message")
        settings = self._topology.me
        seconds = settings.edit_seconds if right is Right.EDIT else settings.recall_seconds
        age_ms = max(0, wall_ms - (message.hlc >> HLC_COUNTER_BITS))
        # A repeat succeeds at any time. An edit of an earlier version is a repeat or a conflict.
        is_past = right is Right.EDIT and int(fields["expected_version"]) < _version_of(message)
        if age_ms >= seconds * 1_000 and not (is_past or send.flags & DELETED_FLAG):
            raise Problem(403, "too_late", f"users can {right} a message for {seconds} seconds")


def _belongs(right: Right, access: Access) -> bool:
    if right in (Right.OWN, Right.HISTORY):
        return access.has_joined
    return access.is_member or (right is Right.SEND and access.send_reason == Reason.SUCCESS)


def _version_of(message: MessageRow) -> int:
    return int(msgspec.msgpack.decode(message.extras).get("version", 0)) if message.extras else 0


class OwnDirectory(Directory):
    """Hides the conversations that a backend or an import gave to a user who is not a member."""

    def __init__(self, policy: Policy, partition_count: int, *, has_temporary: bool) -> None:
        super().__init__(policy.partitions, partition_count)
        self._policy = policy
        self._has_temporary = has_temporary

    async def allowed(self, uid: str, rows: list[ConversationRow]) -> list[ConversationRow]:
        """Return the rows, in which a stranger's conversations are not `present`."""
        rows = [
            one for one in rows if self._has_temporary or one.channel_type != ChannelType.TEMPORARY
        ]
        doubtful = {
            (one.channel_type, one.channel_id): number
            for number, one in enumerate(rows)
            if one.present and uid not in named_in(one.channel_type, one.channel_id)
        }
        for channel, access in (await self._policy.access(uid, doubtful)).items():
            if not access.is_member:
                number = doubtful[channel]
                rows[number] = replace(rows[number], present=False)
        return rows
