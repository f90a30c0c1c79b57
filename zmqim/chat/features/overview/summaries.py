"""The part of a row of the overview that the channel's partition knows."""

from __future__ import annotations

from zmqim.chat.features.conversations.blocked import blocks_in
from zmqim.chat.features.conversations.model import HeadWanted, Summary
from zmqim.chat.features.groups.model import MEMBER
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.overview.mentions import is_member, last_mention
from zmqim.chat.machine.tables import Tables


def summary_of(state: Tables, uid: str, wanted: HeadWanted, sent: int, blocked: bytes) -> Summary:
    """Return the summary, which is empty for a stranger. `sent` is as in `HeadView`."""
    channel = state.heads.find(wanted.channel_type, wanted.channel_id)
    if not is_member(state, channel, uid):
        return Summary(0, False, 0, role="")
    floor = max(wanted.floor, wanted.above, sent, state.floor(uid, channel))
    mention = last_mention(state, channel, uid, floor, blocks_in(wanted.channel_type, blocked))
    group, head = group_of(state, channel), channel.head
    if group is None:
        return Summary(mention, head.disband, head.member_version)
    role = group.roles.get(uid, MEMBER)
    return Summary(mention, head.disband, group.version, group.profile, role, head.member_count)
