"""Reads of many channels, of which each turn does only a slice. Writes and short reads pass them.

A read joins this queue once it may be answered. A later answer is right too, because the applied
state only moves forward.
"""

from __future__ import annotations

from collections import deque
from typing import Final

from zmqim.bus.messages import RoutedItem
from zmqim.chat.queries import CommandsQuery, HeadsQuery
from zmqim.ids import NodeName
from zmqim.storage.partition.bundles import Part
from zmqim.storage.partition.partition import Partition

TURN_CHANNELS_MAX: Final = 250
"""Number of channels after which a turn of a storage begins no further read of channels. When
reached: the reads wait for the next turns."""
SHORT_READ_CHANNELS_MAX: Final = 16
"""Maximum number of channels in a request that never waits for a later turn."""
WAITING_CHANNELS_MAX: Final = 100_000
"""Maximum number of channels in the waiting reads of a storage. When reached: further reads are
done at once."""

LongRead = tuple[Partition, NodeName, RoutedItem, HeadsQuery | CommandsQuery | Part]


class LongReads:
    """The reads of one storage that wait for a turn with room."""

    def __init__(self) -> None:
        self.waiting: deque[LongRead] = deque()
        self._waiting_channels = 0
        self._room = TURN_CHANNELS_MAX

    def begin_turn(self) -> list[LongRead]:
        """Return the waiting reads that this turn must do."""
        self._room = TURN_CHANNELS_MAX
        due: list[LongRead] = []
        while self.waiting and self._room > 0:
            read = self.waiting.popleft()
            count = _count_of(read[3])
            self._room -= count
            self._waiting_channels -= count
            due.append(read)
        return due

    def defer(self, read: LongRead) -> bool:
        """Keep the read for a later turn, and return True. Return False if it is due now."""
        asked = read[3]
        count = _count_of(asked)
        whole = asked.bundle.channel_count if isinstance(asked, Part) else count
        is_full = self._waiting_channels >= WAITING_CHANNELS_MAX
        if self._room > 0 or whole <= SHORT_READ_CHANNELS_MAX or is_full:
            self._room -= count
            return False
        self.waiting.append(read)
        self._waiting_channels += count
        return True


def _count_of(asked: HeadsQuery | CommandsQuery | Part) -> int:
    return len((asked.query if isinstance(asked, Part) else asked).channels)
