"""Checks the guarantees of docs/build/webhooks.md for stored messages (I-26)."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from zmqim.sim.checks.deletions import gone_since, is_same
from zmqim.sim.checks.history import MARKER, History, Reported

_NO_END = 1 << 63
"""Higher than all message ids."""


def webhook_reports_everything(history: History) -> Iterator[str]:
    """A webhook reports each stored message at least once and in order, or reports a gap in its
    place. It reports no content that was deleted before it asked."""
    if history.reported is None:
        return
    pages: dict[int, list[Reported]] = defaultdict(list)
    for page in history.reported:
        pages[page.partition].append(page)
    told = {seen.message_id for page in history.reported for seen in page.messages}
    gaps = {partition: list(_gaps_in(found)) for partition, found in pages.items()}
    stored = {(one.channel, one.sequence): one for log in history.stored.values() for one in log}
    for seen in stored.values():
        if seen.message_id not in told:
            own = gaps.get(history.partitions[seen.channel], [])
            if not any(before < seen.message_id < after for before, after in own):
                yield f"{seen} is stored, and the webhook reported neither it nor a gap"
    gone = gone_since(history)
    for page in history.reported:
        if page.lost_upto and not has_reason(history, page.partition, page.lost_upto):
            yield f"the webhook reported a gap in partition {page.partition} without a reason"
        for seen in page.messages:
            place = (seen.channel, seen.sequence)
            if place in stored and not is_same(seen, stored[place]):
                yield f"the webhook reported {seen}, but {stored[place]} is stored"
            if seen.payload != MARKER and page.began > gone.get(place, page.began):
                yield f"{seen} was deleted, and the webhook read its content later"
    for found in pages.values():
        yield from _disorder(found)


def has_reason(history: History, partition: int, lost_upto: int) -> bool:
    """Return True if the plan allows gaps, or if a snapshot ends exactly where this gap ends."""
    return history.may_have_gaps or (partition, lost_upto) in history.snapshots


def _gaps_in(pages: Sequence[Reported]) -> Iterator[tuple[int, int]]:
    """Yield the ids of the messages before and after each gap of a partition."""
    before, is_open = 0, False
    for page in pages:
        is_open = is_open or page.lost_upto > 0
        if page.messages:
            if is_open:
                yield before, page.messages[0].message_id
            before, is_open = max(before, page.messages[-1].message_id), False
    if is_open:
        yield before, _NO_END


def _disorder(pages: Sequence[Reported]) -> Iterator[str]:
    """Yield a sentence for each message that came for the first time behind a later one."""
    known: set[int] = set()
    newest = 0
    for page in pages:
        for seen in page.messages:
            if seen.message_id < newest and seen.message_id not in known:
                yield f"the webhook reported {seen} behind the message {newest}"
            known.add(seen.message_id)
            newest = max(newest, seen.message_id)
