"""The channel's part of an item in the conversation overview: mention, profile, role and
threads."""

from __future__ import annotations

from zmqim.chat.features.conversations.model import Summary
from zmqim.chat.features.groups.rows import group_of
from zmqim.chat.reading.reader import MessageReader
from zmqim.chat.reading.unread import UnreadMessages
from zmqim.chat.roles import MEMBER


def summary_of(reader: MessageReader, unread: UnreadMessages) -> Summary:
    """Return the summary, which is empty unless the reader is a member. Call `unread.count()`
    first, because the summary says when that count falls."""
    state, channel, uid = reader.state, reader.channel, reader.person
    if not reader.is_member:
        return Summary(0, False, 0, role="")
    mention = unread.mention()
    badges = unread.threads().badges() if state.threads.are_used else None
    group, head = group_of(state, channel), channel.head
    return Summary(
        mention,
        head.disband,
        head.member_version if group is None else group.version,
        None if group is None else group.profile,
        MEMBER if group is None else group.roles.get(uid, MEMBER),
        0 if group is None else head.member_count,
        badges,
        unread.falls_at_ms,
        reader.first_kept,
        reader.generation,
    )
