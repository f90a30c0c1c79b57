"""The calls about profiles, groups with owners, and the settings of conversations."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from secrets import token_hex
from typing import Any, Literal, NamedTuple

from zmqim.client.messages import Message, message_of_row
from zmqim.errors import DeadlinePassed

Role = Literal["owner", "admin", "member"]
Notify = Literal["all", "mentions", "none"]


class Profile(NamedTuple):
    """How a user appears to others."""

    uid: str
    name: str
    avatar: str
    extra: dict[str, Any]


class Member(NamedTuple):
    """A member of a channel."""

    uid: str
    name: str
    avatar: str
    role: Role


class OverviewRow(NamedTuple):
    """A conversation with all that a list shows. docs/build/groups.md describes the fields."""

    channel_id: str
    channel_type: int
    title: str
    avatar: str
    extra: dict[str, Any]
    unread: int
    mentioned: bool
    notify: Notify
    pinned: bool
    role: Role
    member_count: int
    disbanded: bool
    active_at: int
    last_message: Message | None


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
        return [Profile._make(row[name] for name in Profile._fields) for row in rows]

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
        """Create a group that the user owns, and return its id. To repeat a failed call without
        making a second group, pass the same `request_id` to both."""
        body = {
            "login_uid": uid,
            "name": name,
            "members": uid_list(members),
            "request_id": request_id or token_hex(16),
        }
        return str((await self.call("/group/create", body))["channel_id"])

    async def add_to_group(self, uid: str, group: str, uids: Iterable[str]) -> None:
        """Add members, as an owner or an admin."""
        await self._change_group("add", uid, group, uids=uid_list(uids))

    async def remove_from_group(self, uid: str, group: str, uids: Iterable[str]) -> None:
        """Remove members, as an owner or an admin."""
        await self._change_group("remove", uid, group, uids=uid_list(uids))

    async def update_group(
        self,
        uid: str,
        group: str,
        *,
        name: str | None = None,
        avatar: str | None = None,
        extra: dict[str, Any] | None = None,
    ) -> None:
        """Change the group's profile, as an owner or an admin."""
        await self._change_group("update", uid, group, name=name, avatar=avatar, extra=extra)

    async def set_role(self, uid: str, group: str, uids: Iterable[str], role: Role) -> None:
        """Give members a role, as an owner."""
        await self._change_group("set_role", uid, group, uids=uid_list(uids), role=role)

    async def leave_group(self, uid: str, group: str) -> None:
        """Leave a group. The last owner must first name another owner."""
        await self._change_group("leave", uid, group)

    async def end_group(self, uid: str, group: str) -> None:
        """Disband a group, as an owner."""
        await self._change_group("disband", uid, group)

    async def members(self, uid: str, channel_id: str, channel_type: int = 2) -> list[Member]:
        """Return all members of a channel."""
        body = {"login_uid": uid, "channel_id": channel_id, "channel_type": channel_type}
        rows = await self._all_pages("/channel/members", body, "members")
        return [Member._make(row[name] for name in Member._fields) for row in rows]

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
            found.append(OverviewRow._make(row[name] for name in OverviewRow._fields))
        return sorted(found, key=lambda one: (one.pinned, one.active_at), reverse=True)

    async def _change_group(self, kind: str, uid: str, group: str, **fields: object) -> None:
        await self.call(f"/group/{kind}", {"login_uid": uid, "channel_id": group, **fields})

    async def _all_pages(self, path: str, body: dict[str, Any], field: str) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = []
        cursor = ""
        while True:
            page = await self.call(path, {**body, "cursor": cursor, "limit": 200})
            if page.get("unresolved"):
                raise DeadlinePassed("Some conversations could not be read.", hint="Try again.")
            rows += page[field]
            if not (cursor := page["next_cursor"]):
                return rows
