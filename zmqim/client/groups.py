"""The calls about profiles, groups with owners, and the settings of conversations."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from secrets import token_hex
from typing import Any, Literal, NamedTuple

from zmqim.base.formats.named_tuples import tuple_from, with_later_fields
from zmqim.client.messages import Message, message_of_row
from zmqim.errors import DeadlinePassed

Role = Literal["owner", "admin", "member"]
"""The role of a member in a group."""
LowestRole = Literal["member", "admin"]
"""The lowest role that has a permission."""
Standing = Literal["none", "asked", "member"]
"""A user's relation to the group of an invite link. "asked" means an open request to join."""
Notify = Literal["all", "mentions", "none"]
"""The messages of a conversation that notify the user."""


class _Profile(NamedTuple):
    uid: str
    name: str
    avatar: str
    extra: dict[str, Any]
    """A JSON object of your app."""


@with_later_fields
class Profile(_Profile):
    """How a user appears to others."""

    is_deleted: bool = False
    """True if the account is deleted, and the uid has no new owner."""


class Member(NamedTuple):
    """A member of a channel."""

    uid: str
    name: str
    avatar: str
    role: Role


class Link(NamedTuple):
    """An invite link into a group."""

    link_id: str
    code: str
    """The secret with which a user joins."""
    creator: str
    created_at: int
    """Milliseconds since 1970."""
    expires_at: int
    """Milliseconds since 1970, or 0 if the link does not expire."""
    uses: int
    """Number of users who have joined or asked to join."""
    uses_max: int
    """Maximum number of such users, or 0 for no limit."""
    needs_approval: bool
    """True if an admin must accept each user."""


class GroupPreview(NamedTuple):
    """The facts about a group that an invite link shows before the user joins."""

    channel_id: str
    name: str
    avatar: str
    member_count: int
    needs_approval: bool
    state: Standing


class Joined(NamedTuple):
    """The group of a link, and whether the user is a member or has asked."""

    channel_id: str
    state: Standing


class JoinRequest(NamedTuple):
    """A user who asks to join a group."""

    uid: str
    name: str
    avatar: str
    link_id: str
    asked_at: int
    """Milliseconds since 1970."""


class GroupInfo(NamedTuple):
    """The permissions, the slow mode and the mutes of a group."""

    rights: dict[str, LowestRole]
    """The lowest role for each permission: `send`, `mention_all`, `pin` and `add`."""
    hide_history: bool
    """True if new members see no earlier messages."""
    slow_seconds: int
    """The wait between two messages of a plain member, or 0."""
    muted_until: int
    """The end of the user's own mute in milliseconds since 1970, or 0."""
    muted: dict[str, int]
    """The end of each mute, by uid. A plain member sees no other users here."""
    request_count: int
    """Number of open requests to join. It is 0 for a plain member."""


class OverviewRow(NamedTuple):
    """A conversation with all that a list of conversations shows."""

    channel_id: str
    channel_type: int
    title: str
    """The name of the group or of the other person, or an empty string."""
    avatar: str
    extra: dict[str, Any]
    unread: int
    """Number of unread messages."""
    mentioned: bool
    """True if an unread message mentions the user."""
    notify: Notify
    pinned: bool
    role: Role
    member_count: int
    """Number of members. It is 0 until a `/group/` endpoint changes the group."""
    disbanded: bool
    active_at: int
    """Time of the last message or of the join, in milliseconds since 1970."""
    last_message: Message | None
    unread_threads: int = 0
    """Number of followed threads with unread replies."""


def uid_list(uids: Iterable[str]) -> list[str]:
    """Return `uids` as a list. Raise TypeError for a str, because each of its characters would
    count as a uid."""
    if isinstance(uids, str):
        raise TypeError(f"Expected a list of uids, but {uids!r} is a str. Write [{uids!r}].")
    return list(uids)


class GroupCalls(ABC):
    """A part of `Backend`. `uid` is the user who acts. A change of a group with an empty `uid`
    needs no role. An argument that is None leaves its field as it is."""

    @abstractmethod
    async def call(self, path: str, body: dict[str, Any] | list[Any]) -> Any:
        """POST `body` as JSON, and return the answer."""

    async def set_profile(
        self,
        uid: str,
        *,
        name: str | None = None,
        avatar: str | None = None,
        extra: dict[str, Any] | None = None,
    ) -> None:
        """Change the user's profile."""
        await self.call(
            "/user/profile_set", {"uid": uid, "name": name, "avatar": avatar, "extra": extra}
        )

    async def profiles(self, uid: str, uids: Iterable[str]) -> list[Profile]:
        """Return a profile for each of at most 200 `uids`."""
        rows = await self.call("/user/profiles", {"login_uid": uid, "uids": uid_list(uids)})
        return [tuple_from(Profile, row) for row in rows]

    async def block(self, uid: str, uids: Iterable[str], *, on: bool = True) -> None:
        """Block people, or unblock them."""
        await self.call("/user/block", {"uid": uid, "uids": uid_list(uids), "on": on})

    async def blocked(self, uid: str) -> list[str]:
        """Return the people whom the user has blocked."""
        return list((await self.call("/user/blocked", {"uid": uid}))["uids"])

    async def hide_last_seen(self, uid: str, *, on: bool = True) -> None:
        """Hide from everybody when the user was last online, or show it again."""
        await self.call("/user/last_seen_hide", {"uid": uid, "on": on})

    async def start_group(
        self, uid: str, name: str, members: Iterable[str] = (), *, request_id: str = ""
    ) -> str:
        """Create a group that the user owns, and return its id. A retry with the same `request_id`
        creates no second group."""
        body = {
            "login_uid": uid,
            "name": name,
            "members": uid_list(members),
            "request_id": request_id or token_hex(16),
        }
        return str((await self.call("/group/create", body))["channel_id"])

    async def add_to_group(self, uid: str, group: str, uids: Iterable[str]) -> None:
        """Add members, as an owner or an admin."""
        await self._group_call("add", uid, group, uids=uid_list(uids))

    async def remove_from_group(
        self,
        uid: str,
        group: str,
        uids: Iterable[str],
        *,
        for_good: bool = False,
        recall: bool = False,
    ) -> None:
        """Remove members, as an owner or an admin. With `for_good`, no invite link lets them in
        again. `recall` deletes their messages."""
        how = {"for_good": for_good, "recall": recall}
        await self._group_call("remove", uid, group, uids=uid_list(uids), **how)

    async def mute_in_group(self, uid: str, group: str, uids: Iterable[str], seconds: int) -> None:
        """Mute members with a lower role. To unmute them, give 0 seconds."""
        await self._group_call("mute", uid, group, uids=uid_list(uids), seconds=seconds)

    async def update_group(
        self,
        uid: str,
        group: str,
        *,
        name: str | None = None,
        avatar: str | None = None,
        extra: dict[str, Any] | None = None,
        rights: dict[str, LowestRole] | None = None,
        hide_history: bool | None = None,
        slow_seconds: int | None = None,
    ) -> None:
        """Change the group's profile or rules, as an owner or an admin. `GroupInfo` explains the
        rules."""
        rules = {"rights": rights, "hide_history": hide_history, "slow_seconds": slow_seconds}
        profile = {"name": name, "avatar": avatar, "extra": extra}
        await self._group_call("update", uid, group, **profile, **rules)

    async def group_info(self, uid: str, group: str) -> GroupInfo:
        """Return the permissions, the slow mode and the mutes of a group."""
        row = await self._group_call("info", uid, group)
        row["muted"] = {one["uid"]: one["until"] for one in row["muted"]}
        return tuple_from(GroupInfo, row)

    async def create_link(
        self,
        uid: str,
        group: str,
        *,
        uses_max: int = 0,
        seconds: int = 0,
        needs_approval: bool = False,
    ) -> Link:
        """Create an invite link into a group, as an owner or an admin. `uses_max` and `seconds`
        limit its users and its lifetime, and 0 means no limit."""
        terms = {"uses_max": uses_max, "seconds": seconds, "needs_approval": needs_approval}
        row = await self._group_call("link_create", uid, group, **terms)
        return tuple_from(Link, row)

    async def links(self, uid: str, group: str) -> list[Link]:
        """Return the links that still work, as an owner or an admin."""
        rows = (await self._group_call("links", uid, group))["links"]
        return [tuple_from(Link, row) for row in rows]

    async def revoke_link(self, uid: str, group: str, link_id: str) -> None:
        """Revoke an invite link and its open requests, as an owner or an admin."""
        await self._group_call("link_revoke", uid, group, link_id=link_id)

    async def preview_group(self, uid: str, code: str) -> GroupPreview:
        """Return the name, the avatar and the size of a link's group."""
        row = await self.call("/group/preview", {"login_uid": uid, "code": code})
        return tuple_from(GroupPreview, row)

    async def join_group(self, uid: str, code: str) -> Joined:
        """Join a group with the code of an invite link, or ask to join if the link needs
        approval."""
        row = await self.call("/group/join", {"login_uid": uid, "code": code})
        return Joined(row["channel_id"], row["state"])

    async def withdraw_request(self, uid: str, code: str) -> None:
        """Withdraw the user's own request to join the group of an invite link."""
        await self.call("/group/withdraw", {"login_uid": uid, "code": code})

    async def join_requests(self, uid: str, group: str) -> list[JoinRequest]:
        """Return the open requests to join, as an owner or an admin."""
        body = {"login_uid": uid, "channel_id": group}
        rows = await self._all_pages("/group/requests", body, "requests")
        return [tuple_from(JoinRequest, row) for row in rows]

    async def decide_requests(
        self, uid: str, group: str, uids: Iterable[str], *, accept: bool
    ) -> None:
        """Accept or decline requests to join, as an owner or an admin."""
        await self._group_call("decide", uid, group, uids=uid_list(uids), accept=accept)

    async def set_role(self, uid: str, group: str, uids: Iterable[str], role: Role) -> None:
        """Give members a role, as an owner."""
        await self._group_call("set_role", uid, group, uids=uid_list(uids), role=role)

    async def leave_group(self, uid: str, group: str) -> None:
        """Leave a group. The last owner must first name another owner."""
        await self._group_call("leave", uid, group)

    async def end_group(self, uid: str, group: str) -> None:
        """Disband a group, as an owner."""
        await self._group_call("disband", uid, group)

    async def members(self, uid: str, channel_id: str, channel_type: int = 2) -> list[Member]:
        """Return all members of a channel."""
        body = {"login_uid": uid, "channel_id": channel_id, "channel_type": channel_type}
        rows = await self._all_pages("/channel/members", body, "members")
        return [tuple_from(Member, row) for row in rows]

    async def find_members(
        self, uid: str, channel_id: str, text: str, channel_type: int = 2, limit: int = 20
    ) -> list[Member]:
        """Return the members with a word in their name or uid that begins with `text`. `limit` is
        at most 100."""
        body = {"login_uid": uid, "channel_id": channel_id, "channel_type": channel_type}
        found: list[Member] = []
        cursor = ""
        while True:
            asked = {**body, "text": text, "cursor": cursor, "limit": limit - len(found)}
            page = await self.call("/channel/member_search", asked)
            found += [tuple_from(Member, row) for row in page["members"]]
            if not (cursor := page["next_cursor"]) or len(found) == limit:
                return found

    async def set_conversation(
        self,
        uid: str,
        channel_id: str,
        channel_type: int = 1,
        *,
        notify: Notify | None = None,
        pinned: bool | None = None,
    ) -> None:
        """Mute or pin a conversation on all devices of the user."""
        body = {"uid": uid, "channel_id": channel_id, "channel_type": channel_type}
        await self.call("/conversations/settings", {**body, "notify": notify, "pinned": pinned})

    async def overview(self, uid: str) -> list[OverviewRow]:
        """Return the user's conversations with their titles: pinned ones first, then the newest."""
        found = []
        for row in await self._all_pages("/conversation/overview", {"uid": uid}, "conversations"):
            row["last_message"] = row["last_message"] and message_of_row(row["last_message"])
            found.append(tuple_from(OverviewRow, row))
        return sorted(found, key=lambda one: (one.pinned, one.active_at), reverse=True)

    async def _group_call(self, kind: str, uid: str, group: str, **fields: object) -> Any:
        return await self.call(f"/group/{kind}", {"login_uid": uid, "channel_id": group, **fields})

    async def _all_pages(self, path: str, body: dict[str, Any], field: str) -> list[dict[str, Any]]:
        """Return the rows in `field` of all pages of a paginated endpoint. Raise `DeadlinePassed`
        if a page lists conversations that the server could not read (`unresolved`)."""
        rows: list[dict[str, Any]] = []
        cursor = ""
        while True:
            page = await self.call(path, {**body, "cursor": cursor, "limit": 200})
            if page.get("unresolved"):
                raise DeadlinePassed("Some conversations could not be read.", hint="Try again.")
            rows += page[field]
            if not (cursor := page["next_cursor"]):
                return rows
