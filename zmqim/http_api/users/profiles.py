"""Endpoints for the profiles of users, and for the people whom a user blocks.

For the manual:

## Profiles

A user's profile has a `name`, an `avatar` and a JSON object `extra`. Users choose all three, so do
not trust them:

- A name is one line of text, and may contain `<`. Never show it as HTML. The server removes
  Unicode's controls for the text direction.
- An avatar is an http(s) URL, or a path that begins with `/`. Limit `img-src` in your page's
  content security policy.
- By default, each user can read the profile of each uid. So keep secrets out of `extra`. No
  endpoint lists the uids for users.

With the feature `profiles`, /me/login copies the claims `name` and `picture` of a JWT into the
profile. It stops once /user/profile_set or /user/avatar has changed the profile. A CONNECT copies
nothing.

## Private profiles

With `private_profiles` in `[me]`, each endpoint under /me/ gives a user only the profiles of these
people. Everybody else has an empty profile, like an unknown uid. A backend gets all profiles, even
with `login_uid`.

| person | is visible to the user |
|---|---|
| the user | always |
| the other person of a direct chat | after writing there, or with the user on the whitelist |
| a member of a channel | while both are members |
| an author in a channel | while the user is a member, and has the message in the history |
| somebody who asks to join a group | in /group/requests |
| a deleted account, with `is_deleted` | if a direct chat showed the person's profile |

With the `defaults` of 0.8, only an act of the person or of your backend reveals a profile:

- A member whom another user has added becomes visible with the member's first message in the group.
  An agent also becomes visible with its first message.
- A member is visible at once after joining by a link, or if your backend added the member without
  `login_uid`.

Without these defaults, anybody who writes to a person, or adds the person to a group, learns the
profile.
"""

from __future__ import annotations

from typing import Annotated, Final

from msgspec import UNSET, Struct, UnsetType

from zmqim.base.formats.json_reader import JsonObject
from zmqim.chat.codes import ChannelType, ListName
from zmqim.chat.features.members.model import ListQuery
from zmqim.chat.features.profiles.model import DELETED_PROFILE, Block, Profile, SetProfile
from zmqim.gateway.partitions.client import request_id
from zmqim.http_api.calls.channel_fields import NO_CHANNEL
from zmqim.http_api.calls.errors import HOOK_ERRORS
from zmqim.http_api.calls.example import DONE, Example
from zmqim.http_api.calls.problems import bad_request
from zmqim.http_api.calls.route import post
from zmqim.http_api.calls.schemas import (
    Flag,
    Ok,
    OptionalText,
    Text,
    about,
)
from zmqim.http_api.partitions.batches import read_list
from zmqim.http_api.partitions.decisions import ask_application, check_bans
from zmqim.http_api.partitions.known_uids import check_known
from zmqim.http_api.partitions.names import check_uid, check_uids
from zmqim.http_api.partitions.outbox import wait_for_outbox
from zmqim.http_api.partitions.user_reader import profiles_of
from zmqim.http_api.scopes import Cost, Right, Scope
from zmqim.http_api.serving.dependencies import GivenCaller
from zmqim.http_api.users.profile_fields import (
    Avatar,
    Extra,
    Name,
    NamedUids,
    NewAvatar,
    NewExtra,
    NewName,
    extra_of,
    patch_of,
)
from zmqim.http_api.users.schemas import UidRequest
from zmqim.topology.user_settings import UserFeature

_PERSON: Final = int(ChannelType.PERSON)
_ALICE: Final = {"uid": "demo-alice"}
_PROFILE: Final = {**_ALICE, "name": "Alice", "avatar": "/avatars/alice.png", "extra": {}}


class ProfileRequest(JsonObject):
    """Body of /user/profile_set."""

    uid: Text
    name: NewName = None
    avatar: NewAvatar = None
    extra: NewExtra = None


class ProfilesRequest(JsonObject):
    """Body of /user/profiles."""

    uids: NamedUids
    login_uid: Annotated[OptionalText, about("Has no effect: a backend gets all profiles.")] = ""


class UserProfile(Struct):
    """How a user appears to others."""

    uid: str
    name: Name
    avatar: Avatar
    extra: Extra
    is_deleted: Annotated[
        bool | UnsetType, about("True if the account is deleted. Otherwise the field is missing.")
    ] = UNSET


class BlockRequest(JsonObject):
    """Body of /user/block."""

    uid: Text
    uids: Annotated[NamedUids, about("The people to block or unblock.")]
    on: Annotated[Flag, about("True blocks the people, and false unblocks them.")] = True


class BlockedUsers(Struct):
    """Response of /user/blocked."""

    uids: Annotated[list[str], about("The blocked people.")]


@post(
    "/user/profile_set",
    scope=Scope.MANAGE,
    for_users=Right.OWN,
    feature=UserFeature.PROFILES,
    channels=NO_CHANNEL,
    tag="users",
    task="Set a name and an avatar | nickname",
    user_errors=[*HOOK_ERRORS, "403 send_banned", "forbidden_word"],
    example=Example(_PROFILE, DONE, "The profile is stored."),
)
async def set_profile(data: ProfileRequest, caller: GivenCaller) -> Ok:
    """Change a user's name, avatar or extra data. A field that the request leaves out keeps its
    value.

    - A change causes the event `user.updated` with the `kind` `profile`. A retry changes nothing.
    - A new or empty `avatar` deletes the picture that /user/avatar had stored.
    - A user with a send ban cannot change the profile, but a backend can.
    - The pre-send hook can reject a user's request.
    """
    uid = data.uid
    check_uid(uid)
    patch = patch_of(data.name, data.avatar, data.extra)
    await ask_application(caller, (_PERSON, uid), "/user/profile_set", data)
    await check_bans(caller, caller.uid, reaches_others=True)
    await caller.write(SetProfile(uid, patch, False, request_id()))
    return Ok()


@post(
    "/user/profiles",
    name="get_profiles",
    scope=Scope.READ,
    for_moderators=True,
    for_users=Right.OWN,
    feature=UserFeature.PROFILES,
    channels=NO_CHANNEL,
    tag="users",
    task="Get names and avatars | nickname",
    example=Example({"uids": ["demo-alice"]}, [_PROFILE], "One row for each uid."),
)
async def read_profiles(data: ProfilesRequest, caller: GivenCaller) -> list[UserProfile]:
    """Return the profiles of users, in the order of `uids`. An unknown user has an empty profile.
    For a user, so has each person of another tenant.
    An erased user has `is_deleted`, until the uid gets a token, a login or a profile.

    With `private_profiles` in `[me]`, a user also gets an empty profile for each person who shares
    no channel with the user:

    - The server searches up to 10,000 of the user's conversations, and reads up to 50,000 rows. It
      begins with the groups that the user has read last.
    - It finds a live channel or a topic only after /conversations/activate.
    """
    check_uids(data.uids)
    found = await profiles_of(caller, data.uids)
    return [_shown(uid, found[uid]) for uid in data.uids]


def _shown(uid: str, profile: Profile) -> UserProfile:
    is_deleted = profile is DELETED_PROFILE or UNSET
    return UserProfile(uid, profile.name, profile.avatar, extra_of(profile.extra), is_deleted)


@post(
    "/user/block",
    name="block_user",
    scope=Scope.MANAGE,
    cost=Cost.BYTES,
    for_users=Right.OWN,
    feature=UserFeature.BLOCKS,
    channels=NO_CHANNEL,
    tag="users",
    task="Block or unblock people",
    errors=["too_many_blocked", "not_yet_everywhere"],
    user_errors=[*HOOK_ERRORS, "unknown_user"],
    example=Example(
        {**_ALICE, "uids": ["demo-eve"], "on": True}, DONE, "The blacklist is changed."
    ),
)
async def block(data: BlockRequest, caller: GivenCaller) -> Ok:
    """Block or unblock people. The request changes the user's blacklist, including the entries that
    a backend has made. A blocked person cannot write to the user, add the user to a group, or see
    the user's presence.

    - A user can block up to 2,000 people. Users cannot block themselves.
    - A change causes the event `user.updated` with the `kind` `block` or `unblock`. It is in effect
      when the response comes. A retry changes nothing.
    - The pre-send hook can reject a user's request.

    With `hide_blocked` in `[me]`, a block also hides the person's messages and reactions in each
    shared channel except direct chats, until the user unblocks the person:

    - In the lists of conversations under /me/, these messages are no preview, no mention and not
      unread. With the `defaults` of 0.7, they neither move a group up, nor list a deleted
      conversation again.
    - In messages under /me/, `reactions` leaves the person out. The counts in an event still
      include the person, so read /channel/messageupdates after the event.
    - The messages cause no push notification, and the badge leaves them out. With the `defaults` of
      0.8, `msg.offline` does not list the user for them.
    - Clients still receive the messages. The JavaScript SDK hides them, also as pins, quotes and
      search results, and hides the person's typing indicator. In another client, hide the senders
      in `blocked` of /me/conversation/overview.
    """
    uid = data.uid
    check_uids([uid, *data.uids])
    if data.on and uid in data.uids:
        raise bad_request("users cannot block themselves")
    await check_known(caller, data.uids if data.on else ())
    await ask_application(caller, (_PERSON, uid), "/user/block", data)
    await caller.write(Block(_PERSON, uid, data.uids, bool(data.on), request_id()))
    await wait_for_outbox(caller, (_PERSON, uid))
    return Ok()


@post(
    "/user/blocked",
    name="list_blocked_users",
    scope=Scope.READ,
    for_users=Right.OWN,
    feature=UserFeature.BLOCKS,
    channels=NO_CHANNEL,
    tag="users",
    task="List blocked people",
    errors=["answer_too_large"],
    example=Example(_ALICE, {"uids": ["demo-eve"]}, "The user's blacklist."),
)
async def blocked(data: UidRequest, caller: GivenCaller) -> BlockedUsers:
    """List the people whom a user has blocked. The response has the user's whole blacklist,
    including the entries that a backend has made. There is no pagination."""
    check_uid(data.uid)
    query = ListQuery(_PERSON, data.uid, ListName.DENY)
    return BlockedUsers(await read_list(caller, query))
