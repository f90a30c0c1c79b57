"""The lines that format 2 adds. Each class is the `value` of a kind, and the manual shows its
docstrings.

A value has no uid, so that --map finds all of them in the line. Only `Followed` has hashes of uids,
which --map replaces too.

For the manual:

Format 2 adds permissions, settings and each user's positions. The details of such a line stand in
the object `value`.

- In a direct chat, `uid` and `to` take the place of `channel`.
- A time is in milliseconds since 1970.
- A position such as `upto` is the `id` of a message, or `""` for the beginning.
- A line that names a missing message is a fault.
- Bytes are in Base64.
- With `--onto`, only new users and new channels take these lines. The others keep their state in
  the cluster, and a note lists each line that differs from that state.
"""

from __future__ import annotations

from enum import Flag, auto
from typing import Annotated, ClassVar, Final, Literal

import msgspec
from msgspec import Meta

from zmqim.chat.features.changes.model import EDITS_MAX
from zmqim.chat.features.controls.model import SLOW_SECONDS_MAX
from zmqim.chat.features.joining.model import LINK_ID_CHARACTERS_MAX, LINKS_MAX
from zmqim.chat.features.profiles.model import TITLE_CHARACTERS_MAX
from zmqim.chat.features.threads.model import FOLLOWED_THREADS_MAX
from zmqim.limits import PAYLOAD_BYTES_MAX

COUNTED_AS: Final = "rights and marks"
_LIST_MAX: Final = 10_000
Number = Annotated[int, Meta(ge=0, lt=1 << 53)]
Ms = Annotated[int, Meta(ge=0, lt=1 << 43)]
LinkId = Annotated[str, Meta(max_length=LINK_ID_CHARACTERS_MAX)]


class Needs(Flag):
    """The fields that a line has beside `kind` and `value`."""

    UID = auto()
    PEER = auto()
    """`to` names a second user, and the line belongs to no channel."""
    CHANNEL = auto()
    """`channel`, or `uid` and `to` for a direct chat."""
    GROUP = auto()
    """The channel must be a group."""
    ROOM = auto()
    """The channel must be a live channel, or with GROUP may be one."""
    MESSAGE = auto()
    """The `id` of a message."""


_OF_GROUP: Final = Needs.CHANNEL | Needs.GROUP
_IN_GROUP: Final = _OF_GROUP | Needs.UID
_IN_CHANNEL: Final = Needs.CHANNEL | Needs.UID


class Value(msgspec.Struct, omit_defaults=True, forbid_unknown_fields=True):
    """The base of all values."""

    kind: ClassVar[str]
    needs: ClassVar[Needs]
    rights: ClassVar[str] = ""
    """The name of these lines' permissions in the warning that an export in format 1 drops them."""

    @property
    def rank(self) -> int:
        """An import writes the lines of a channel in the order of their ranks."""
        return 0

    @property
    def has_rights(self) -> bool:
        return bool(self.rights)


class _Ordered(Value):
    order: Number = 0
    """Sorts the edits and the removals of members in one channel."""

    @property
    def rank(self) -> int:
        return self.order


class Account(Value):
    """A known user, with the bans."""

    kind, needs, rights = "account", Needs.UID, "bans of users"
    ban: bool = False
    """True if the user cannot log in."""
    send_ban: bool = False
    """True if the user cannot send."""
    allow_stranger: bool = True
    """False if the user takes no first message from strangers."""

    @property
    def has_rights(self) -> bool:
        return self != Account()


class SystemUser(Value):
    """A system uid, which may write to everybody."""

    kind, needs, rights = "system_user", Needs.UID, "system users"


class ChosenProfile(Value):
    """A login no longer changes the user's profile."""

    kind, needs = "chosen_profile", Needs.UID


class Block(Value):
    """`uid` has `to` on the blacklist."""

    kind, needs, rights = "block", Needs.UID | Needs.PEER, "blocks"


class Friend(Value):
    """`uid` has `to` on the whitelist, or once had."""

    kind, needs, rights = "friend", Needs.UID | Needs.PEER, "entries of whitelists"
    is_former: bool = False
    """True if `to` was removed from the whitelist."""


class LastSeen(Value):
    """When the user was last online, or the choice to hide that."""

    kind, needs, rights = "last_seen", Needs.UID, "choices to hide last seen"
    seconds: Ms = 0
    """The time, in seconds since 1970."""
    is_hidden: bool = False
    """True if the user hides the time."""

    @property
    def has_rights(self) -> bool:
        return self.is_hidden


class Logout(Value):
    """The user has logged out, so the cluster rejects older JWTs."""

    kind, needs = "logout", Needs.UID
    devices: Number
    """The device flag plus 1, or 0 for all flags. Numbers from 2⁴⁰ on are notes of the cluster."""
    time: Ms
    """The time of the logout."""


class Allowance(Value):
    """The user's consumption of the rate limits in `[public]`."""

    kind, needs = "allowance", Needs.UID
    time: Ms
    """The time at which the waits were measured."""
    waits_ms: Annotated[list[Number], Meta(max_length=_LIST_MAX)]
    """The wait of each limit."""


class MadeGroups(Value):
    """The user has lately made groups. They count towards the limit of new groups."""

    kind, needs = "made_groups", Needs.UID
    times: Annotated[list[Ms], Meta(max_length=_LIST_MAX)]
    """The time of each group."""


class Avatar(Value):
    """An uploaded avatar. The line needs `uid` or `channel`, and one entry in `files`."""

    kind, needs = "avatar", Needs(0)
    address: Annotated[str, Meta(max_length=2_048)]
    """The avatar's URL in the profile."""


class Flags(Value):
    """The flags of a channel, if one differs from its default."""

    kind, needs, rights = "flags", Needs.CHANNEL, "bans and flags of channels"
    large: bool = False
    """The flag `large`, as in `/channel`."""
    ban: bool = False
    """True if the channel is banned."""
    disband: bool = False
    """True if the channel is disbanded."""
    send_ban: bool = False
    """True if clients cannot send."""
    allow_stranger: bool = True
    """The flag `allow_stranger`, as in `/channel`."""


class Room(Value):
    """The live channel is a live room, whose members are its hosts."""

    kind, needs, rights = "room", Needs.CHANNEL | Needs.ROOM, "flags of live rooms"
    open: bool = False
    """True if the room is open for viewers."""
    watch_without_token: bool = False
    """True if a viewer needs no token."""
    name: Annotated[str, Meta(max_length=TITLE_CHARACTERS_MAX)] = ""
    """The name of the room."""
    slow_seconds: Annotated[int, Meta(ge=0, le=SLOW_SECONDS_MAX)] = 0
    """The pause of slow mode, or 0."""


class Controls(Value):
    """The settings of a group."""

    kind, needs, rights = "controls", _OF_GROUP, "settings of groups"
    for_admins: tuple[str, ...]
    """The permissions that plain members lack: `send`, `add`, `pin` or `mention_all`."""
    slow_seconds: Annotated[int, Meta(ge=0, le=SLOW_SECONDS_MAX)] = 0
    """The pause of slow mode, or 0."""
    hides_history: bool = False
    """True if new members see no earlier messages."""


class Generation(Value):
    """Former groups have had the group's id."""

    kind, needs = "life", _OF_GROUP
    number: Number
    """The number of former groups."""

    @property
    def rank(self) -> int:
        return -1


class Ownership(Value):
    """The group has had an owner. Only `maker` lines then say who has made the group."""

    kind, needs = "ownership", _OF_GROUP
    has_heir: bool = False
    """True if a user has become the owner without asking for it."""
    is_vacant: bool = False
    """True if the group waits for an owner from the backend."""
    skips_banned: bool = False
    """True if a banned member never inherits the group."""

    @property
    def rank(self) -> int:
        return -1


class BannedHeir(Value):
    """A banned member, who is the last choice for the group's next owner."""

    kind, needs = "banned_heir", _IN_GROUP


class Maker(Value):
    """The first owner of the group. A purge of this user finds the group."""

    kind, needs = "maker", _IN_GROUP


class Invited(Value):
    """Another user has added the member, who had not asked for it."""

    kind, needs = "invited", _IN_GROUP


class Author(Value):
    """The user gave the group a part of its profile. The user's erasure removes this part."""

    kind, needs = "author", _IN_GROUP | Needs.ROOM
    fields: list[Literal["name", "avatar", "extra"]]
    """The fields of the profile that the user has set."""


class Barred(Value):
    """The user cannot join through an invite link."""

    kind, needs, rights = "barred", _IN_GROUP, "users whom no link lets in"


class ErasedMember(Value):
    """The uid was a member before the user erased their own account."""

    kind, needs = "erased_member", _IN_GROUP


class Denied(Value):
    """The user is on the channel's blacklist. In a direct chat, write `block` instead."""

    kind, needs, rights = "denied", _IN_CHANNEL, "entries of blacklists"


class Allowed(Value):
    """The user is on the channel's whitelist. In a direct chat, write `friend` instead."""

    kind, needs, rights = "allowed", _IN_CHANNEL, "entries of whitelists"


class Mute(Value):
    """The user is muted, and cannot write."""

    kind, needs, rights = "mute", _IN_GROUP | Needs.ROOM, "mutes of members"
    until: Ms
    """The time at which the mute expires."""


class LastSend(Value):
    """The user has written in slow mode."""

    kind, needs = "last_send", _IN_GROUP
    time: Ms
    """The time of the user's last message."""


class Link(Value):
    """An invite link of `uid`."""

    kind, needs, rights = "link", _IN_GROUP, "invite links"
    link_id: LinkId
    """The id of the link."""
    digest: Annotated[bytes, Meta(max_length=32)]
    """The SHA-256 of the link's secret."""
    created_at: Ms
    """The time at which the link was made."""
    expires_at: Ms
    """The time at which the link expires, or 0 for never."""
    uses_max: Number
    """The number of users that the link lets in, or 0 for any number."""
    needs_approval: bool
    """True if an admin must approve each user."""
    uses: Number = 0
    """The number of users that the link has counted."""


class JoinRequest(Value):
    """The user waits for the answer of an admin."""

    kind, needs = "join_request", _IN_GROUP
    link_id: LinkId
    """The link that the user has used."""
    asked_at: Ms
    """The time of the request."""


class UsedLinks(Value):
    """Invite links have counted the user."""

    kind, needs = "used_links", _IN_GROUP
    link_ids: Annotated[list[LinkId], Meta(max_length=2 * LINKS_MAX)]
    """The ids of these links."""


class Hidden(Value):
    """The channel hides its earlier history from the user."""

    kind, needs, rights = "hidden", _IN_CHANNEL, "hidden histories"
    upto: str
    """The last message that the user does not see."""
    deleted: bool = False
    """In a direct chat: true if the user's account is deleted, and the uid has no new owner."""


class Dropped(Value):
    """The channel was removed from its users' conversation lists."""

    kind, needs = "dropped", Needs.CHANNEL
    upto: str
    """The message after this one brings the channel back."""


class FormerMember(_Ordered):
    """A removed member, who still reads the earlier messages, with the edits of a lower `order`."""

    kind, needs, rights = "former_member", _IN_CHANNEL, "former members"
    upto: str = ""
    """The last message that the user reads."""
    is_of_former_group: bool = False
    """True if the user was a member of a former group with this id."""


class Edit(_Ordered):
    """A version of an edited message."""

    kind, needs = "edit", Needs.CHANNEL | Needs.MESSAGE
    version: Annotated[int, Meta(ge=0, le=EDITS_MAX)] = 0
    """The number of the version."""
    time: Ms = 0
    """The time of the edit."""
    payload: Annotated[bytes, Meta(max_length=PAYLOAD_BYTES_MAX)] | None = None
    """Only in an earlier version: the payload, which a former member still reads."""


class Pin(Value):
    """The message is pinned."""

    kind, needs = "pin", Needs.CHANNEL | Needs.MESSAGE


class Conversation(Value):
    """The channel in the user's conversation list. This line replaces a `read` line."""

    kind, needs, rights = "conversation", _IN_CHANNEL, "deleted conversations"
    is_listed: bool = True
    """False if the conversation is not in the list."""
    joined: str = ""
    """The last message before the user joined."""
    read: str = ""
    """The last message that the user has read."""
    deleted: str = ""
    """The last message before the user deleted the conversation."""
    marked_unread: Number = 0
    """The unread count that the user has set, or 0."""
    gets_commands: bool = False
    """True if `/message/cmd/bind` gives the user the channel's commands."""

    @property
    def has_rights(self) -> bool:
        return bool(self.deleted)


class NoConversation(Value):
    """The uid is part of the channel's id, but has no such conversation, as after an erasure."""

    kind, needs = "no_conversation", _IN_CHANNEL


class Settings(Value):
    """The user's settings of one conversation."""

    kind, needs = "settings", _IN_CHANNEL
    notify: Literal["all", "mentions", "none"] = "all"
    """The messages that cause a notification."""
    pinned: bool = False
    """True if the conversation is pinned."""


class Postponed(Value):
    """A message that a bot has not finished."""

    kind, needs = "postponed", _IN_CHANNEL | Needs.MESSAGE


class Followed(msgspec.Struct, omit_defaults=True, forbid_unknown_fields=True):
    """A followed thread."""

    root: str
    """The root of the thread."""
    read: str = ""
    """The last reply that the user has read."""
    mentions: Annotated[tuple[str, ...], Meta(max_length=FOLLOWED_THREADS_MAX)] = ()
    """The replies that mention the user."""
    added_by: Annotated[tuple[bytes, ...], Meta(max_length=FOLLOWED_THREADS_MAX)] = ()
    """Hashes of the uids whose messages have made the user follow."""


class Threads(Value):
    """All threads that the user follows in the channel, and those that the user has left."""

    kind, needs = "threads", _IN_CHANNEL
    follows: Annotated[tuple[Followed, ...], Meta(max_length=FOLLOWED_THREADS_MAX)] = ()
    """The followed threads."""
    left: Annotated[tuple[str, ...], Meta(max_length=FOLLOWED_THREADS_MAX)] = ()
    """The roots of the threads that the user has left."""


_CLASSES: Final[list[type[Value]]] = [*Value.__subclasses__(), *_Ordered.__subclasses__()]
VALUES: Final = {one.kind: one for one in _CLASSES if one is not _Ordered}
"""The classes by their kinds."""


def value_of(kind: str, body: bytes) -> Value:
    """Return the value in a line's JSON. Raise `msgspec.DecodeError` if it does not fit."""
    return msgspec.json.decode(body, type=VALUES[kind])
