"""Checks a link. A preview and a join share this code, so that they agree."""

from __future__ import annotations

from hmac import compare_digest
from typing import Final

from zmqim.chat.features.groups.model import GroupRow
from zmqim.chat.features.groups.rows import acting_role, group_of
from zmqim.chat.features.joining.model import (
    Entrance,
    Link,
    Preview,
)
from zmqim.chat.features.joining.rows import (
    entrance_of,
    has_asked,
    is_barred,
)
from zmqim.chat.features.profiles.model import Decision
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import DENY_TAG
from zmqim.chat.machine.tables import Tables
from zmqim.chat.roles import GROUP_TYPE, MEMBER
from zmqim.ids import is_over, ms_of

NO_LINK: Final = Decision("link_not_found", "the link is wrong, revoked, expired or used up")
BARRED: Final = Decision("cannot_join", "the group does not let this user join")


def channel_and_group(state: Tables, channel_id: str) -> tuple[Channel, GroupRow]:
    channel = state.heads.find(GROUP_TYPE, channel_id)
    return channel, group_of(state, channel) or GroupRow()


def live_entrance(state: Tables, channel: Channel, hlc: int) -> Entrance:
    """Return the group's row without the links that have expired or are used up."""
    entrance, now = entrance_of(state, channel) or Entrance(), ms_of(hlc)
    entrance.links = [one for one in entrance.links if not _is_dead(one, now)]
    return entrance


def _is_dead(link: Link, now_ms: int) -> bool:
    return is_over(link.expires_at, now_ms) or 0 < link.uses_max <= link.uses


def link_with(
    state: Tables, channel: Channel, group: GroupRow, entrance: Entrance, digest: bytes
) -> Link | None:
    for link in entrance.links:
        if compare_digest(link.digest, digest):
            is_valid = (
                not link.creator or acting_role(state, channel, group, link.creator) != MEMBER
            )
            return link if is_valid else None
    return None


def preview_for(
    state: Tables, channel: Channel, group: GroupRow, link: Link | None, uid: str
) -> Preview | Decision:
    """Return what the holder of a link sees. A user who has joined or asked needs no working link,
    because the user's own first try may have used it up."""
    head = channel.head
    if not channel.exists or head.disband or head.ban:
        return NO_LINK
    if state.sets.is_member(channel, uid):
        standing = "member"
    else:
        standing = "asked" if has_asked(state, channel, uid) else "none"
        if link is None and standing == "none":
            return NO_LINK
        if is_barred(state, channel, uid) or state.sets.holds(DENY_TAG, channel, uid):
            return BARRED
    needs_approval = standing == "asked" if link is None else link.needs_approval
    profile = group.profile
    return Preview(profile.name, profile.avatar, head.member_count, needs_approval, standing)
