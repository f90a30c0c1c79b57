"""Where a channel begins again for the next owner of an erased uid.

A user cannot leave a channel whose id contains the user's uid, such as a person channel. Example:
ann is erased after 7 messages with bob. Her *start* is 7. Bob keeps his own messages, the next ann
reads from sequence 8 on, and message 8 gives her the conversation. The channel's head (metadata
row) stores the starts in its field `floors`.
"""

from __future__ import annotations

from typing import Final

from zmqim.chat.channels import named_in
from zmqim.chat.features.conversations.model import DeriveConversations
from zmqim.chat.features.conversations.rows import outbox_report
from zmqim.chat.features.partition.model import Derived
from zmqim.chat.machine.rows.heads import Head

DROPPED: Final = "@"
"""The key of a start for all users of the channel, set when the channel was dropped from their
conversations. No uid has this name. This start hides no message, but the next one brings the
conversations back."""


def next_owner_reports(base: Head, log: Head, index: int) -> list[Derived]:
    """Return the outbox rows that add the conversation for each user whose start is directly before
    the last message of `log`.

    `log` is `base`, or the head of its command channel. A start has two sequence numbers, one for
    messages and one for commands. `index` is the log index of the new message.
    """
    reports: list[Derived] = []
    for uid, (sequence, command) in _starts(base).items():
        if log.last_sequence == (command if log.command else sequence) + 1:
            report = DeriveConversations(
                base.channel_type, base.channel_id, [uid], True, index, sequence, command
            )
            reports.append(outbox_report(report))
    return reports


def _starts(head: Head) -> dict[str, tuple[int, int]]:
    """Return the start of each user, as (last message, last command). The key DROPPED marks a
    channel that was removed from its users' conversations because all its messages were erased.
    Then each user in the channel id has a start."""
    if DROPPED not in head.floors:
        return head.floors
    return {uid: start_of(head, uid) for uid in named_in(head.channel_type, head.channel_id)}


def is_dropped(head: Head) -> bool:
    """Return True if the channel has left its users' conversations, and has no later message."""
    return DROPPED in head.floors and head.floors[DROPPED][0] >= head.last_sequence


def own_start(head: Head, uid: str) -> int:
    """Return the last sequence number from before the erasure of `uid`, or 0."""
    return head.floors.get(uid, (0, 0))[0]


def start_of(head: Head, uid: str) -> tuple[int, int]:
    """Return the sequence numbers after which a message or a command gives `uid` the conversation.
    They are the user's own start, or a later one from the removal of the channel from all its
    users' conversations (DROPPED)."""
    return max(head.floors.get(uid, (0, 0)), head.floors.get(DROPPED, (0, 0)))
