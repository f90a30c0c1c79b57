"""Tells the checks of the promises which messages were deleted or removed by retention, and
checks that deleted content is gone (I-20)."""

from __future__ import annotations

from collections.abc import Iterator

from zmqim.sim.checks.history import MARKER, ChannelKey, History, Seen, Sending
from zmqim.sim.world import SECOND

PUSHED_WITHIN = 2 * SECOND
"""Maximum time that a message is on its way from its storage to a session that reads, if no link is
down."""

Complaints = Iterator[str]


def is_excused(history: History, expected: Seen, found: Seen | None, sent: Sending) -> bool:
    """Return True if an acknowledged message may be missing from the log because it is too old, or
    may have lost its payload because somebody deleted it."""
    if found is None:
        is_before = expected.sequence < history.firsts.get(expected.channel, 1)
        return is_before and may_be_too_old(history, sent, history.ended)
    is_marker = found == expected._replace(payload=MARKER)
    return is_marker and any(one.may_cover(expected) for one in history.deletions)


def may_be_too_old(history: History, sent: Sending, at: int) -> bool:
    """Return True if the message can have ended by this time."""
    return bool(history.keep_us) and sent.attempts[0].began + history.keep_us <= at


def is_same(one: Seen, other: Seen) -> bool:
    """Return True if both are the same message. One of them can be deleted."""
    if MARKER in (one.payload, other.payload):
        return one._replace(payload=MARKER) == other._replace(payload=MARKER)
    return one == other


def deleted_is_gone(history: History) -> Complaints:
    """P2: after the answer to a deletion, no reader finds the content of the messages, and no
    session gets a first push with it. A storage that has finished the removal has no copy."""
    gone = _gone_since(history)
    for log in history.stored.values():
        for seen in log:
            is_deleted = seen.payload == MARKER or (seen.channel, seen.sequence) in gone
            if is_deleted and seen.message_id in history.contents:
                yield f"{seen} is deleted, but on the disk of {history.contents[seen.message_id]}"
    for pull in history.pulls:
        for seen in pull.rows:
            since = gone.get((seen.channel, seen.sequence))
            if since is not None and seen.payload != MARKER and pull.began > since:
                yield f"{seen} was deleted, and a later pull has its content"
    if history.may_miss_pushes:
        return
    for push in history.pushes:
        seen = push.seen
        since = gone.get((seen.channel, seen.sequence))
        if since is None or push.repeated or seen.payload == MARKER:
            continue
        if push.at > since + PUSHED_WITHIN and push.session not in history.deaf:
            yield f"{seen} was deleted, and {push.session} got it for the first time later"


def _gone_since(history: History) -> dict[tuple[ChannelKey, int], int]:
    """Return the times from which on the content of deleted messages must be gone, by channel and
    sequence."""
    acknowledged = [
        (sending, answer)
        for sending in history.sendings
        if not sending.transient and (answer := sending.first_acknowledged) is not None
    ]
    gone: dict[tuple[ChannelKey, int], int] = {}
    for deletion in history.deletions:
        if not deletion.answered:
            continue
        if deletion.channel is None:
            places = [
                (sending.channel, answer.sequence)
                for sending, answer in acknowledged
                if sending.uid == deletion.sender and answer.at < deletion.began
            ]
        else:
            sequences = {*deletion.sequences, *range(1, deletion.upto + 1)}
            places = [(deletion.channel, sequence) for sequence in sorted(sequences)]
        for place in places:
            gone[place] = min(deletion.answered, gone.get(place, deletion.answered))
    return gone
