"""Counts the unread messages of a channel for a person, when somebody asks.

The formula is ``red(last) - red(floor)`` (docs/build/conversations.md). `red(s)` is the number of
red-dot messages up to the sequence s, which each message row stores. `floor` is the highest of four
sequences: the last message that the person read, deleted or sent, and the last one before the
person joined. Recalled messages after `floor` are subtracted. `erased.py` subtracts erased
messages.
"""

from __future__ import annotations

from collections.abc import Callable

from zmqim.chat.features.changes.rows import Changes
from zmqim.chat.features.history.rows import MessageRows
from zmqim.chat.machine.rows.heads import Channel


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
