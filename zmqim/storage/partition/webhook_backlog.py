"""Finds out how long messages have waited for a webhook. `zmqim apply` asks before replicas move.

The distance between a webhook's position and the end of the log does not tell this, because the
position stays behind entries without a message. So the leader looks for the next message.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Final

from zmqim.chat.queries import FollowQuery
from zmqim.errors import SegmentDamaged
from zmqim.ids import HLC_COUNTER_BITS
from zmqim.storage.partition.partition import Partition
from zmqim.store.interface import JournalReader

ENTRIES_MAX: Final = 16_384
"""Maximum number of log entries that a storage reads for one webhook and one question, because
messages wait meanwhile. When reached: the answer leaves out the other partitions."""


def waited_ms(
    replicas: Iterable[Partition], journal: JournalReader, webhooks: Sequence[str], time_ms: int
) -> dict[str, int]:
    """Return for each webhook the age of the oldest message that waits in a partition which this
    storage leads. The age is 0 if no message waits."""
    led = [replica for replica in replicas if replica.duties is not None]
    return {name: _waited_ms(led, journal, name, time_ms) for name in webhooks}


def _waited_ms(led: Sequence[Partition], journal: JournalReader, name: str, time_ms: int) -> int:
    oldest, room = time_ms, ENTRIES_MAX
    for replica in led:
        after = replica.state.followers.position(name)
        with suppress(SegmentDamaged):
            while after is not None and room > 0:
                page = replica.read_followed(journal, FollowQuery(name, after, 1))
                room -= page.upto - max(after, page.lost_upto)
                if page.messages:
                    oldest = min(oldest, page.messages[0].hlc >> HLC_COUNTER_BITS)
                after = page.upto if page.more and not page.messages else None
    return time_ms - oldest
