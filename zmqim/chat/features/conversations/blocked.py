"""Hides the messages of blocked people from a reader's lists and notifications.

The reader's partition has the blocks, and the channel's partition has the messages. So a query
carries the blocks, as a hash of 8 bytes for each uid. Each `blocked` here is such a value.
"""

from __future__ import annotations

from typing import Final

from xxhash import xxh3_64_digest

from zmqim.chat.channels import SYSTEM_UID
from zmqim.chat.codes import ChannelType
from zmqim.chat.features.conversations.unread import SENDERS_IN_HEAD
from zmqim.chat.features.messages.model import DELETED_FLAG, MessageRow, decode_send
from zmqim.chat.features.messages.rows import RED_DOT
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.errors import SegmentDamaged

HIDDEN_LOOK_MAX: Final = 64
"""Maximum number of unread messages among which a count looks for those of blocked people, between
the messages of others. When reached: older hidden messages count until the user reads the group."""
_LOOK_BYTES: Final = 64_000
_PERSON: Final = int(ChannelType.PERSON)


def packed_blocks(uids: list[str]) -> bytes:
    """Return the blocked uids as a query carries them."""
    return b"".join([xxh3_64_digest(uid.encode()) for uid in uids if uid != SYSTEM_UID])


def blocks_in(channel_type: int, blocked: bytes) -> bytes:
    """Return the blocks that hide messages in a channel. A chat of two keeps its history."""
    return b"" if channel_type == _PERSON else blocked


def _has(blocked: bytes, uid: str) -> bool:
    return xxh3_64_digest(uid.encode()) in blocked


def is_hidden(message: MessageRow, blocked: bytes) -> bool:
    """Return True if a blocked person has sent the message."""
    return bool(blocked) and _has(blocked, decode_send(message.operation).from_uid)


def _last_sent(channel: Channel, blocked: bytes, *, by_blocked: bool) -> int:
    """Return a sequence after which no blocked person has sent, or else nobody but them."""
    senders = channel.head.senders
    # The senders whom the head has dropped sent earlier than all senders in it.
    last = min(senders.values()) - 1 if len(senders) >= SENDERS_IN_HEAD else 0
    for uid, sequence in senders.items():
        if sequence > last and _has(blocked, uid) == by_blocked:
            last = sequence
    return last


def last_shown(channel: Channel, blocked: bytes) -> int:
    """Return a sequence after which all messages are hidden."""
    last = channel.head.last_sequence
    if not blocked or _last_sent(channel, blocked, by_blocked=True) < last:
        return last
    return _last_sent(channel, blocked, by_blocked=False)


def unread_shown(
    state: Tables, channel: Channel, floor: int, counts_all: bool, blocked: bytes
) -> int:
    """Return the number of unread messages after the sequence `floor`, without hidden ones."""
    count = state.erased.unread(channel, floor, counts_all)
    if not count or not blocked:
        return count
    shown = last_shown(channel, blocked)
    if shown <= floor:
        return 0
    count -= state.erased.unread(channel, shown, counts_all)
    last = min(shown, _last_sent(channel, blocked, by_blocked=True))
    if last > floor:
        first = max(floor, last - HIDDEN_LOOK_MAX) + 1
        try:
            messages = state.messages.run(channel, first, last, down=True, bytes_max=_LOOK_BYTES)
        except SegmentDamaged:
            messages = []  # A count that is too high is better than no list.
        for message in messages:
            send = decode_send(message.operation)
            is_counted = not send.flags & DELETED_FLAG and (counts_all or send.flags & RED_DOT > 0)
            if is_counted and _has(blocked, send.from_uid):
                count -= 1
    return max(count, 0)
