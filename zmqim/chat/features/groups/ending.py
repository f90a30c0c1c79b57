"""Ends a group whose last member was erased.

A backend may remove all members and add others, so an empty group alone is no reason to end it.
"""

from __future__ import annotations

from typing import Final

from zmqim.chat.features.files.avatars import end_avatar
from zmqim.chat.features.groups.rows import forget_if_ended, group_of, put_group
from zmqim.chat.features.profiles.model import NO_PROFILE
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import MEMBER_TAG
from zmqim.chat.machine.tables import Tables
from zmqim.releases import V0_5

_ROWS_READ: Final = 1_000
"""Number of former members among whom a group looks for a reader. All replicas must use the
same."""


def end_group(state: Tables, channel: Channel) -> None:
    """End a group that had an owner and has no member: disband it, and delete its profile. Delete
    its messages too, unless a former member may still read them."""
    head = channel.head
    if head.member_count or state.version.number < V0_5.log_version:
        return
    if (group := group_of(state, channel)) is None or not (group.is_owned or head.disband):
        return
    state.heads.changed(channel)
    head.disband = True
    end_avatar(state, channel)
    forget_if_ended(state, channel, group)
    put_group(state, channel, group)
    if head.last_sequence and not _has_reader(state, channel):
        state.deletions.delete_beginning(state.applied.hlc, channel.chan16, head.last_sequence)
        state.file_endings.end_beginning(channel.chan16, head.last_sequence)
        channel.newest = None


def is_abandoned(state: Tables, channel: Channel) -> bool:
    """Return True for a group that `end_group` would have ended, if 0.4 had had this rule."""
    head = channel.head
    if head.member_count or not head.member_version or state.version.number < V0_5.log_version:
        return False
    if (group := group_of(state, channel)) is None:
        return False
    if head.disband:
        return group.profile != NO_PROFILE
    former = state.sets.rows(MEMBER_TAG, channel, "", _ROWS_READ)
    rows = [state.sets.get(MEMBER_TAG, channel, uid) for uid, _ in former]
    # Only an erasure removes a member and leaves no row with its version.
    was_erasure = all(row is None or row.version < head.member_version for row in rows)
    return group.is_owned and was_erasure and len(former) < _ROWS_READ


def _has_reader(state: Tables, channel: Channel) -> bool:
    """Return False if all former members are surely erased."""
    former = state.sets.rows(MEMBER_TAG, channel, "", _ROWS_READ)
    if len(former) == _ROWS_READ:
        return True
    return any(state.sets.of_member(channel, uid) is not None for uid, _ in former)
