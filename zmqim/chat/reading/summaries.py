"""The part of a row of the overview that the channel's partition knows."""

from __future__ import annotations

from zmqim.chat.features.conversations.model import HeadWanted, Summary
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.features.overview.mentions import is_member
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.reader import Reader
from zmqim.chat.roles import MEMBER


def summary_of(state: Tables, uid: str, wanted: HeadWanted, blocked: bytes, hlc: int) -> Summary:
    """Return the summary, which is empty for a stranger."""
    channel = state.heads.find(wanted.channel_type, wanted.channel_id)
    if not is_member(state, channel, uid):
        return Summary(0, False, 0, role="")
    reader = Reader(state, channel, uid, hlc, False, blocked)
    mention = reader.mention(reader.read_upto(max(wanted.floor, wanted.above)))
    group, head = group_of(state, channel), channel.head
    if group is None:
        return Summary(mention, head.disband, head.member_version)
    role = group.roles.get(uid, MEMBER)
    return Summary(mention, head.disband, group.version, group.profile, role, head.member_count)
