"""Counts the unread messages of a channel for a person, when somebody asks.

The formula is ``red(last) - red(floor)`` (docs/build/conversations.md). `red(s)` is the number of
red-dot messages up to the sequence s, which each message row stores. `floor` is the highest of four
sequences: the last message that the person read, deleted or sent, and the last one before the
person joined. Recalled messages after `floor` are subtracted. `erased.py` subtracts erased
messages.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from zmqim.chat.features.changes.rows import Changes
from zmqim.chat.features.messages.rows import MessageRows
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import Keys
from zmqim.replicated.view import RowView

SENDERS_IN_HEAD: Final = 16
"""Maximum number of senders whose last sequence is stored in the channel's head, which each message
writes anyway. When reached: the sender whose last message is the oldest gets a row instead."""


class Senders:
    """The sequence of each sender's last message in a channel."""

    def __init__(self, keys: Keys, view: RowView) -> None:
        self._keys = keys
        self._view = view

    def note(self, channel: Channel, uid: str) -> None:
        """Store that `uid` sent the last message of the channel."""
        head = channel.head
        senders = head.senders
        senders[uid] = head.last_sequence
        if len(senders) > SENDERS_IN_HEAD:
            oldest, sequence = min(senders.items(), key=_sequence)
            del senders[oldest]
            self._view.put(self._keys.sender(channel.chan16, oldest), sequence.to_bytes(8, "big"))

    def last(self, channel: Channel, uid: str) -> int:
        """Return the sequence of the last message of `uid`, or 0."""
        senders = channel.head.senders
        found = senders.get(uid)
        if found is not None:
            return found
        if len(senders) < SENDERS_IN_HEAD:
            return 0  # The head still has all senders.
        body = self._view.get(self._keys.sender(channel.chan16, uid))
        return 0 if body is None else int.from_bytes(body, "big")

    def first(self, channel: Channel, limit: int) -> dict[str, int]:
        """Return the last sequences of the senders in the head, and of up to `limit` others."""
        senders, keys = channel.head.senders, self._keys
        if len(senders) < SENDERS_IN_HEAD:
            return senders
        rows = self._view.scan(*keys.senders(channel.chan16, None), limit=limit)
        return {keys.sender_of(key): int.from_bytes(body, "big") for key, body in rows} | senders

    def behind(self, channel: Channel, uid: str | None) -> str | None:
        """Return the next sender after `uid` among all who ever sent to
        `channel`, or None after the last one.

        With `uid` None, return the first sender.
        """
        after = b"" if uid is None else uid.encode()
        names = [name.encode() for name in channel.head.senders]
        following = [name for name in names if name > after]
        keys = self._keys
        for key, _ in self._view.scan(*keys.senders(channel.chan16, uid), limit=1):
            following.append(keys.sender_of(key).encode())
        return min(following).decode() if following else None


def _sequence(sender: tuple[str, int]) -> int:
    return sender[1]


def red_up_to(messages: MessageRows, channel: Channel, sequence: int) -> int:
    """Return the number of red-dot messages up to `sequence`."""
    head = channel.head
    if sequence >= head.last_sequence:
        return head.red_count
    if sequence < messages.first_kept(channel):
        return messages.red_count_before(channel)
    return messages.red_count_of(channel, sequence)


def unread_behind(
    messages: MessageRows, changes: Changes, channel: Channel, floor: int, counts_all: bool
) -> int:
    """Return the number of unread messages after the sequence `floor`. With `counts_all`, messages
    without a red dot count too."""
    head = channel.head
    if floor >= head.last_sequence:
        return 0
    floor = max(floor, messages.first_kept(channel) - 1)
    if counts_all:
        count = head.last_sequence - floor
    else:
        count = head.red_count - red_up_to(messages, channel, floor)
    return max(count - changes.recalled_after(channel.chan16, floor, not counts_all), 0)


def floor_leaving(unread: Callable[[int], int], count: int, first_kept: int, visible: int) -> int:
    """Return the sequence up to which a person must read so that at most `count` messages stay
    unread. `unread` counts after a sequence. The person sees the messages up to `visible`."""
    wanted = unread(visible) + count
    low, high = min(first_kept - 1, visible), visible
    while low < high:
        middle = (low + high) // 2
        if unread(middle) > wanted:
            low = middle + 1
        else:
            high = middle
    return low
