"""Endpoints for the flags and members of channels. Each responds when all its changes are
committed. A *room* is a live channel (type 9).

For the manual:

## Channel types

A channel has a type and an id. Each message in its history has a sequence number: 1 for the first
message, then 2, and so on. Messages with `no_persist` are never stored. Commands (`sync_once`) are
not in the history, and have their own sequence numbers.

| type | id | who may send | who receives |
|---|---|---|---|
| 1 person (direct chat) | the other user's uid, or `a@b` | both users | both users |
| 2 group | a name | members | members |
| 3 customer service | `visitor\\|name` | everybody | the visitor and the members |
| 3 with a plain id | a name | everybody | members |
| 4 community | a name | members | members |
| 5 community topic | `community@topic` | the community's members | the community's members |
| 5 with a plain id (not a topic) | a name | members | members |
| 6 info | a name | everybody | members |
| 7 data | a name | members | members |
| 8 temporary | a name, with or without `@tmp` | members | members |
| 9 live | a name | members; viewers of an open room | members and viewers |
| 10 visitors | the visitor's uid | the visitor and the members | the visitor and the members |
| 11 agent | `uid@agent`; the user may write `agent` | both of them | both of them |
| 12 agent group | a name | members | members |
| 13 to 255, for your own use | a name | members | members |

Direct chats, agent channels and topics have no member list that you can change. Only groups (type
2) have [roles and invite links](groups.md#roles). A live channel can become a [live
room](groups.md#live-rooms).

Topics and live channels do not appear in conversation lists by themselves. Add the ones that a user
follows with /conversations/activate. If their earlier messages should count as read, call
/conversations/clearUnread too.

WKProto 1 to 5 has only 32 bits for a sequence number. A channel with 1,000 messages a second uses
them up in 49 days, so move to a new id before that. Clients with these versions get no later
message of the channel. Their own messages are still stored and delivered, but the SENDACK has
reason 27 and sequence number 0. WKProto 6, JSON-RPC and the HTTP API have no such limit.

## Channel ids

Names and uids consist of printable characters except `@`, `#` and `&`, and have at most 512 bytes.
Only the id of a direct chat may end with `____cmd`. A message to an invalid id gets reason 16, and
one to an unknown type gets reason 23.

Ids are compared byte for byte. So `x`, `X` and `x` with a trailing space are three users, and `t`
and `t@tmp` are two temporary channels.

The visitor of a customer service channel is the part before the first `|`. So the messages of
`a|b|shop` go to the user `a`. If your uids can contain `|`, use type 10.

## Who may send

zmqim checks a client's message in this order. The first rule that applies rejects the message with
its [reason code](../reason-codes.md). A *system uid* skips the rules from 5 on.

| | rule | reason |
|---|---|---|
| 1 | The sender has a send ban. | 25 |
| 2 | The channel is banned. | 19 |
| 3 | The channel is disbanded. | 24 |
| 4 | Nobody created the channel, and its type is not 1, 3, 6, 10 or 11. | 5 |
| 5 | The sender is on the channel's blacklist, or in a direct chat on the receiver's. | 4 |
| 6 | The [channel's type](#channel-types) does not let the sender write. | 3; for type 11: 11 |
| 7 | The channel's or the receiver's [whitelist](lists.md) stops the sender. | 13 |
| 8 | The channel has a send ban. | 25 |
| 9 | A live room's viewer sends a reply, a command or a message with `no_persist`. | 11 |
| 10 | The sender is muted in the group or live room. | 25 |
| 11 | Only owners and admins may send in the group. | 13 |
| 12 | The message mentions everybody, and only owners and admins may do that. | 11 |
| 13 | The sender must still wait in slow mode. | 11 |
| 14 | Types 3, 10 and 11: the other user in the id has blocked the sender. | 4 |
| 15 | Type 1 with `friends_only`: the sender is not on the receiver's whitelist. | 13 |
| 16 | The sender is a [stranger](#strangers), and the receiver rejects strangers. | 11 |
| 17 | Types 1, 3, 10 and 11: the receiver's [account is deleted](#deleted-accounts). | 11 |

- A banned user cannot log in. A message to a direct chat of two other users gets reason 16, even
  from a system uid.
- A retry of a stored message gets its first response, even if a rule would reject the message now.
  Only rule 1 rejects a retry too.
- A topic checks its own `ban` and `disband`, then all rules of its community, and then its own
  lists and send ban. Only the community must be created.
- The hosts of a live room skip rules 7 to 9, 12 and 13.

### Backends

A backend may send to every channel in every user's name. Members, lists, mutes and send bans do not
count, and the channel need not exist. Only rules 2 and 3 apply, for a topic also those of its
community. The response then has status 200, and `reason` 19 or 24.

Even these two rules do not stop a backend's commands, or its messages to the types 3, 6, 10 and 11.
With `as_client` 1, a backend's message is checked like a client's.

### Strangers

A user with `allow_stranger` 0 in /channel/info rejects first messages from strangers. A sender is
no stranger if the sender is on the user's whitelist, or if their direct chat has a message from
either side. Commands and messages with `no_persist` do not count.

The setting also applies to a channel of type 3, 10 or 11 whose id contains the user's uid, such as
`bob|shop`. There a sender is a stranger until the sender or the user has written in that channel.
The channel's members are never strangers, so your staff can write first.

### Deleted accounts

With the `defaults` of 0.9, a user's message to an erased uid gets the error `user_deleted`. This
ends when the uid has a new owner: with a token, a login or a profile. Your backend and system uids
can still write to the uid, and its next owner reads these messages.

With `private_profiles` in `[me]`, a user gets only reason 11, as from a person who accepts no
strangers. Those who could see the profile find `is_deleted` there.

### Friends only

With `friends_only` in `[chat]`, only the users on a user's whitelist may write to that user. An
empty whitelist stops everybody, even its owner. Earlier messages and `allow_stranger` do not count.

- The rule applies to clients, plug-ins and requests with `as_client`, even for commands and
  messages with `no_persist`.
- Backends and system uids may write to everybody, and everybody may write to a system uid.
- The rule covers only direct chats. A stranger can still reach a user through a channel of type 3
  or 11 whose id contains the user's uid. By default, `[public]` rejects these types.

## Changes of members and lists

These rules apply to the members, the blacklist and the whitelist of a channel.

- A request changes a list completely or not at all, even if its gateway crashes. Concurrent
  requests have the same result as requests that run one after the other.
- The requests are idempotent, so a retry is safe.
- A long list takes effect in steps of 1,000 uids, and other changes of the channel wait. Messages
  continue meanwhile, and each user has either the old or the new permissions.
- `reset` changes nothing for members who are also in the new list. They keep their unread count and
  their readable history.
- A channel is created by a change of its flags, blacklist or whitelist, by adding members, or by
  its first message. Commands and messages with `no_persist` create no channel.
- The endpoints on this page check no roles and no blocks. A change of members causes the event
  `group.updated` only in a live room, or in a group that a /group/ endpoint has changed.

## Removed members

A removed member gets no later messages, and can read the history up to the removal. But a user who
was removed from a community can no longer read its topics at all. A user whose uid is part of the
channel's id cannot be removed, only put on the blacklist.

- A message from just before the removal is still pushed, except just after a failure or a deletion
  of messages.
- A member who is added again can read the whole history, unless the group has `hide_history`. The
  messages from between the removal and the return are not pushed, except just after a failure or a
  deletion. They are not unread, except in live channels and topics. There /message/sync also
  returns the commands from that time.
- After the removal, /message/sync returns none of the channel's commands, not even earlier ones. So
  tell the user about the removal with a command in a direct chat.
- /message/cmd/bind gives a user the commands of a channel, even without a membership. So call
  /message/cmd/unbind when you remove such a user.

With `removed_members_read_all` in `[chat]`, the server API shows a removed member the whole
history, and your backend must check who may read. /conversation/syncByChannels then also returns
the messages that /conversations/delete has hidden. Pushes, commands and the conversation list do
not change.

## Reuse the id of a disbanded group

With the [defaults](../defaults.md) of 0.8, /channel with the id of a disbanded group creates a new,
empty group. **That permanently deletes the former group**, even for its members. To undo the
disbanding instead, call /channel/info with `disband` 0.

| of the former group | in the new group |
|---|---|
| messages, commands, files, threads and pins | deleted |
| sequence numbers | continue |
| each `client_msg_no` | free again |
| members, roles, profile, rules and whitelist | deleted |
| invite links and join requests | deleted |
| subscriptions to commands, and activated conversations | deleted |
| each user's read position, `notify` and `pinned` | deleted |
| unsent messages in the JavaScript client | fail with `disbanded` |
| reports and audit entries | visible only to API keys and to each reporter |
| blacklist, mutes, and removals with `for_good` | stay |

This applies to groups of each type, to a single topic, and to a community with all its topics. The
topics lose their flags too. A member of both the former and the new topic keeps the topic in the
conversation list. Its `notify` and `pinned` stay until the user's next setting for that topic.

/channel reopens the former channel, with its members and its history, in three cases:

- The channel is temporary.
- Its id contains a uid. So give a new channel of this kind a new id.
- The topology does not have the defaults of 0.8.
"""

from __future__ import annotations

from msgspec.structs import replace

from zmqim.chat.channels import fault_of_name, has_lives, is_valid_uid
from zmqim.chat.codes import ChannelType, ListAction, Reason
from zmqim.chat.features.long_changes.model import MEMBERS, ChangeSet, Disband
from zmqim.chat.features.rooms.model import ROOM_TYPE, SetRoom
from zmqim.chat.operations import SetUser, UpsertChannel
from zmqim.chat.queries import ChannelQuery, OutboxQuery, UserQuery
from zmqim.gateway.partitions.client import request_id
from zmqim.gateway.partitions.refusals import refused
from zmqim.http_api.calls.audit import Audit
from zmqim.http_api.calls.example import DONE, TEAM, Example
from zmqim.http_api.calls.problems import ApiProblem, bad_request
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import Ok
from zmqim.http_api.channels.schemas import (
    ChannelCreateRequest,
    ChannelKey,
    ChannelRequest,
    SubscribersRequest,
)
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.partitions.names import check_group, check_members, check_uid, check_uids
from zmqim.http_api.partitions.set_changes import add_members, change_set, is_ended, remove_members
from zmqim.http_api.scopes import Scope
from zmqim.http_api.serving.dependencies import GivenCaller


def upsert_of(data: ChannelRequest) -> UpsertChannel:
    """Return the operation that creates a channel, or updates it, with the flags in `data`. It may
    reopen a disbanded channel."""
    return UpsertChannel(
        data.channel_type,
        data.channel_id,
        bool(data.large),
        bool(data.ban),
        bool(data.disband),
        bool(data.send_ban),
        bool(data.allow_stranger),
        request_id(),
        reopens=True,
    )


def _with_all_flags(data: ChannelRequest) -> ChannelRequest:
    """Return the request with False for each ban flag that it leaves out. The handler lifts those
    bans, so the audit log must show them."""
    return replace(
        data, ban=bool(data.ban), disband=bool(data.disband), send_ban=bool(data.send_ban)
    )


async def _lifts_ban(data: ChannelRequest, caller: Caller) -> bool:
    """Return True if the channel or user has a ban now. A request without ban flags lifts that ban,
    and so needs an entry in the audit log. An invalid id gives False."""
    if data.channel_type == ChannelType.PERSON:
        if not is_valid_uid(data.channel_id):
            return False
        user = await caller.read(UserQuery(data.channel_id, 0))
        return user.ban or user.send_ban
    if fault_of_name(data.channel_type, data.channel_id):
        return False
    channel = await caller.read(ChannelQuery(data.channel_type, data.channel_id))
    return channel.ban or channel.send_ban


@post(
    "/channel",
    scope=Scope.MANAGE,
    audit=Audit(
        "ban", lambda data: data.ban or data.send_ban or data.disband, _with_all_flags, _lifts_ban
    ),
    of_wukongim=True,
    tag="channels",
    task="Create a group or channel | new live room 创建群",
    errors=["disbanded", "not_yet_everywhere"],
    example=Example(
        {**TEAM, "subscribers": ["demo-alice", "demo-bob"]},
        DONE,
        "The channel has these flags and members.",
    ),
)
async def create_channel(data: ChannelCreateRequest, caller: GivenCaller) -> Ok:
    """Create a channel or set its flags, and add members.

    - The request sets all flags as /channel/info does. So it lifts an existing `ban` or `send_ban`
      that it leaves out. To change only the members, use /channel/subscriber_add.
    - With the `defaults` of 0.8, a new and empty group replaces a disbanded group with this id.
      That permanently deletes the former group's history. If the request has `disband` 1, the
      former group stays, and `subscribers` fails with `disbanded`.
    - With `reset`, a closed channel reopens only after its members are replaced. But if the request
      sets `ban`, `disband` or `send_ban` to 1, the flags are set first.
    - For `channel_type` 1, the request changes a user, as /channel/info does. Types 1 and 11 and
      topics take no `subscribers`.
    - The new group has no owner, so users can neither manage nor leave it. Give it an owner with
      /group/set_role, or use /group/create instead.
    - For a live room, use `channel_type` 9 with `open` 1. The members are its hosts.

    The request gets an audit entry only if it sets `ban`, `send_ban` or `disband`. With the
    `defaults` of 0.8, it also gets one if it lifts a ban or a send ban.
    """
    _check_room_flags(data)
    if data.channel_type == ChannelType.PERSON and not data.subscribers:
        return await _change_info(data, caller)
    adds = bool(data.subscribers or data.reset)
    check = check_members if adds else check_group
    check(data.channel_type, data.channel_id)
    check_uids(data.subscribers)
    name, flags = (data.channel_type, data.channel_id), upsert_of(data)
    renews = await is_ended(caller, *name)
    if renews and data.disband:
        if data.subscribers:
            raise _ended()
        renews = False
    elif renews:
        # The events of the former group must not reach the new members.
        await caller.read(OutboxQuery(0).at(caller.partition_of_channel(name)))
    elif caller.topology.behaviours.names_begin_empty and has_lives(*name):
        flags = replace(flags, reopens=False)  # A group that is disbanded meanwhile stays closed.
    await _close_room(data, caller)
    if adds or renews:
        action = ListAction.SET if data.reset else ListAction.ADD
        change = ChangeSet(*name, MEMBERS, action, data.subscribers, flags=flags)
        await change_set(caller, change, renews=renews)
    else:
        await caller.write(flags)
    await _open_room(data, caller)
    return Ok()


def _check_room_flags(data: ChannelRequest) -> None:
    """Reject a request that sets `open` or `watch_without_token` on a channel that is not a
    room."""
    if (data.open or data.watch_without_token) and data.channel_type != ROOM_TYPE:
        msg = "only a live channel has the flags open and watch_without_token"
        raise bad_request(msg, f"set channel_type to {ROOM_TYPE}")


async def _close_room(data: ChannelRequest, caller: Caller) -> None:
    """Write those room flags (`open`, `watch_without_token`) that the request sets to false. Call
    this before other changes, so that lifting a ban cannot show the room for a moment."""
    await _set_room(data, caller, False)


async def _open_room(data: ChannelRequest, caller: Caller) -> None:
    """Write those room flags (`open`, `watch_without_token`) that the request sets to true. Call
    this after other changes, so that the first viewer finds the room's hosts and its send ban."""
    await _set_room(data, caller, True)


async def _set_room(data: ChannelRequest, caller: Caller, value: bool) -> None:
    """Write those room flags (`open`, `watch_without_token`) of the request that equal `value`. The
    operation gets None for any other flag, which leaves that flag unchanged."""
    is_open, without_token = (
        value if flag is not None and bool(flag) == value else None
        for flag in (data.open, data.watch_without_token)
    )
    if data.channel_type == ROOM_TYPE and (is_open, without_token) != (None, None):
        change = SetRoom(ROOM_TYPE, data.channel_id, is_open, without_token, request_id())
        await caller.write(change)


def _ended() -> ApiProblem:
    """Return the error for adding members to a disbanded group."""
    problem = refused(Reason.DISBANDED, "the group is disbanded, and takes no members")
    problem.hint = "/channel makes a new group with this id, and /channel/info opens the old one"
    return problem


@post(
    "/channel/info",
    name="update_channel",
    scope=Scope.MANAGE,
    for_moderators=True,
    audit=Audit(
        "ban", completed=lambda data: data if _has_only_room_flags(data) else _with_all_flags(data)
    ),
    of_wukongim=True,
    tag="channels",
    task="Ban or configure a channel or user | group flags unban",
    example=Example({**TEAM, "send_ban": False}, DONE, "The channel has these flags."),
)
async def channel_info(data: ChannelRequest, caller: GivenCaller) -> Ok:
    """Set the flags of a channel, or the bans of a user. A channel that does not exist is created.
    A retry is safe.

    - Each flag that the request leaves out gets its default. So a request without `ban`, `send_ban`
      or `disband` lifts that ban, or reopens the channel with its members and history. To change
      only a send ban, use /channel/send_ban or /user/send_ban.
    - `open` and `watch_without_token` are the exception: they stay if the request leaves them out.
      A request with only these two flags changes no other flag.
    - For a user, set `channel_type` to 1 and `channel_id` to the uid. `ban`, `send_ban` and
      `allow_stranger` then apply to that user.
    - A user's ban reaches the open sessions a moment after the response. While a router starts or
      fails, that can take some seconds.
    """
    _check_room_flags(data)
    return await _change_info(data, caller)


async def _change_info(data: ChannelRequest, caller: Caller) -> Ok:
    """Set the flags of a channel, or the bans of a user if the type is 1. Room flags are cleared
    first and set last, so that viewers never see a state in between."""
    if data.channel_type == ChannelType.PERSON:
        check_uid(data.channel_id)
        operation = SetUser(
            data.channel_id,
            bool(data.ban),
            bool(data.send_ban),
            bool(data.allow_stranger),
            request_id(),
        )
        await caller.write(operation)
        return Ok()
    check_group(data.channel_type, data.channel_id)
    await _close_room(data, caller)
    if not _has_only_room_flags(data):
        await caller.write(upsert_of(data))
    await _open_room(data, caller)
    return Ok()


def _has_only_room_flags(data: ChannelRequest) -> bool:
    """Return True if the request is for a room, sets `open` or `watch_without_token`, and leaves
    all other fields at their defaults."""
    plain = ChannelRequest(data.channel_id, ROOM_TYPE)
    return data != plain and replace(data, open=None, watch_without_token=None) == plain


@post(
    "/channel/delete",
    scope=Scope.MANAGE,
    audit=Audit("disband"),
    of_wukongim=True,
    tag="channels",
    task="Disband a group | close 解散",
    example=Example(
        {"channel_id": "demo-closed-team", "channel_type": 2}, DONE, "The channel is disbanded."
    ),
)
async def delete_channel(data: ChannelKey, caller: GivenCaller) -> Ok:
    """Disband a channel. Clients can no longer send to it, and its members can still read the
    history. A direct chat cannot be disbanded. A retry is safe.

    - The channel keeps its other flags, members, lists and messages. A group loses its uploaded
      avatar.
    - The request does nothing for a channel that nobody created, such as a topic without messages.
      Use /channel/info with `disband` 1 there.
    - Unlike /group/disband, it causes no `group.updated` event, and keeps the invite links and join
      requests.
    - To reopen the channel, call /channel/info with `disband` 0. Do not use /channel for that: with
      the `defaults` of 0.8, it replaces the group with an empty one.
    """
    check_group(data.channel_type, data.channel_id)
    await caller.write(Disband(data.channel_type, data.channel_id, request_id()))
    return Ok()


@post(
    "/channel/subscriber_add",
    scope=Scope.MANAGE,
    of_wukongim=True,
    tag="channels",
    task="Add members | group join invite user",
    errors=["disbanded", "not_yet_everywhere"],
    example=Example({**TEAM, "subscribers": ["demo-carol"]}, DONE, "The users are members."),
)
async def add_subscribers(data: SubscribersRequest, caller: GivenCaller) -> Ok:
    """Add members, and create the channel if it does not exist. The flags stay as they are.

    - A new member can also read the earlier messages, unless the group has `hide_history`.
    - With the `defaults` of 0.8, a disbanded group takes no members, and the request fails with
      `disbanded`.
    - Types 1 and 11 and topics have no member list. For a topic, add the users to its community.
    """
    if data.temp_subscriber:
        raise bad_request("temporary subscribers are not supported", "use a channel of type 8")
    check_members(data.channel_type, data.channel_id)
    check_uids(data.subscribers)
    if data.subscribers and await is_ended(caller, data.channel_type, data.channel_id):
        raise _ended()
    await add_members(
        caller, data.channel_type, data.channel_id, data.subscribers, bool(data.reset)
    )
    return Ok()


@post(
    "/channel/subscriber_remove",
    scope=Scope.MANAGE,
    of_wukongim=True,
    tag="channels",
    task="Remove members | group leave kick user",
    errors=["not_yet_everywhere"],
    example=Example(
        {**TEAM, "subscribers": ["demo-carol"]}, DONE, "The users are no longer members."
    ),
)
async def remove_subscribers(data: SubscribersRequest, caller: GivenCaller) -> Ok:
    """Remove members. They get no later messages, and can still read the history up to the removal.

    The request skips a uid that is not a member, and does nothing for a channel that does not
    exist. If it removes the last owner of a group, another member becomes the owner.
    """
    check_members(data.channel_type, data.channel_id)
    check_uids(data.subscribers)
    await remove_members(caller, data.channel_type, data.channel_id, data.subscribers)
    return Ok()


@post(
    "/channel/subscriber_remove_all",
    scope=Scope.MANAGE,
    of_wukongim=True,
    tag="channels",
    task="Remove all members | group",
    errors=["not_yet_everywhere"],
    example=Example(
        {"channel_id": "demo-old-team", "channel_type": 2}, DONE, "The channel has no members."
    ),
)
async def remove_all_subscribers(data: ChannelKey, caller: GivenCaller) -> Ok:
    """Remove all members. They can still read the history up to the removal.

    The channel is not disbanded. It keeps its flags, lists and messages, and takes new members.
    """
    check_members(data.channel_type, data.channel_id)
    change = ChangeSet(data.channel_type, data.channel_id, MEMBERS, ListAction.REMOVE_ALL, [])
    await change_set(caller, change)
    return Ok()
