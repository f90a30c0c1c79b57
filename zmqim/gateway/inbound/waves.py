"""Let the SENDs of a busy gateway travel in few large waves, and not in many small ones.

A *wave* is the SENDs that leave the gateway in one turn. A wave costs each router and storage on
its way a turn, and each storage a sync, however few SENDs the wave has. So while WAVES_MAX waves
wait for answers, new SENDs gather for the next wave. Nagle's algorithm does the same for TCP.

A wave counts for at most WAVE_MS_MAX. So a partition without a leader, or with a slow disk, delays
the SENDs to other partitions by no more than this time. With fewer than WAVE_SENDS_MIN unanswered
SENDs, a wave does not count at all.
"""

from __future__ import annotations

from collections.abc import Collection

WAVES_MAX = 2
"""Maximum number of unanswered waves of SENDs per gateway. When reached: new SENDs gather for the
next wave."""
WAVE_SENDS_MIN = 8
"""Number of unanswered SENDs from which a gateway counts its waves."""
WAVE_MS_MAX = 20
"""Maximum time for which an unanswered wave counts. When reached: the next wave leaves."""


class Waves:
    """The waves that wait for answers."""

    def __init__(self, unanswered: Collection[int]) -> None:
        """`unanswered` always has the request numbers of the SENDs without an answer."""
        self._unanswered = unanswered
        self._open: list[tuple[int, list[int]]] = []
        """For each wave, oldest first: the time until which it counts, and its request numbers."""

    def add(self, now: int, requests: list[int]) -> None:
        """Note that a wave leaves. `requests` has the last request number of each lane."""
        if len(self._unanswered) >= WAVE_SENDS_MIN:
            self._open.append((now + WAVE_MS_MAX, requests))

    def held_until(self, now: int) -> int | None:
        """Return None if the next wave may leave now, and otherwise when it leaves at the
        latest."""
        self._open = [wave for wave in self._open if wave[0] > now and self._waits(wave[1])]
        return self._open[0][0] if len(self._open) >= WAVES_MAX else None

    def _waits(self, requests: list[int]) -> bool:
        while requests and requests[-1] not in self._unanswered:
            requests.pop()
        return bool(requests)
