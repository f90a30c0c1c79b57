"""Wall clocks that leap by days and by centuries, and the operator who corrects them (P21).

Only runs with the fault ``clock_leap`` check their clocks. The fault ``clock`` of other runs stands
for a jump that a process has come to believe.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from random import Random

from tools.simulator.world import MS, World
from zmqim.base.system.checked_clock import LEAP_MS_MAX, CheckedClock, Leap, Trust
from zmqim.limits import DAY_MS

LEAPS_DAYS = (-36_500, -3, 3, 30, 22_000, 82_000)
"""22,000 days lead to a time that message ids can hold, and 82,000 days to the year 2250."""
CONFIRMATIONS_MAX = 3
"""Maximum number of confirmations before the end of the faults, because each can use up an era."""


class HostClock:
    """The wall clock of one node, and the time that the node keeps across its incarnations."""

    def __init__(
        self, kind: type[CheckedClock], now: Callable[[], int], right: Callable[[], int]
    ) -> None:
        self.leap_ms = 0
        self.excused_ms = 0
        """The largest leap that this clock had at a start, where it looks like a time of rest."""
        self._kind, self._now, self._right = kind, now, right
        self._checked = kind(now())
        self._is_new = True
        self._last: tuple[int, tuple[Leap, ...]] = (0, ())

    def join(self, member: HostClock) -> None:
        """Begin with the time of a storage of the cluster, as a joining storage does after its
        bootstrap. The simulator leaves that bootstrap out."""
        self._last = member._last[0], ()

    def start(self) -> None:
        """Begin a new incarnation of the process."""
        self._checked = self._kind(self._now(), *self._last)
        self._is_new = True
        self.read()

    def read(self) -> int:
        """Return the believed time."""
        time_ms = self._checked.read(self._now(), self._right() + self.leap_ms)
        if self._is_new:
            self._is_new = self.trust().is_doubted
            if self.leap_ms <= LEAP_MS_MAX:
                self.excused_ms = max(self.excused_ms, self.leap_ms)
        self._last = time_ms, self.trust().leaps
        return time_ms

    def hear(self, storage_ms: int) -> None:
        """Take the time in the heartbeat of a storage."""
        self._checked.hear(self._now(), storage_ms)

    def confirm(self) -> None:
        """Do what `zmqim clock confirm` does."""
        self.read()
        self._checked.confirm(self._now())

    def trust(self) -> Trust:
        """Return the facts for a storage."""
        return self._checked.trust(self._now())


class ClockLeaps:
    """Sets one clock or all clocks wrong for some seconds."""

    def __init__(
        self, world: World, random: Random, clocks: Callable[[], Sequence[HostClock]]
    ) -> None:
        self._world, self._random, self._clocks = world, random, clocks
        self._confirmations = 0

    def leap(self) -> None:
        """Begin a leap, unless a clock is wrong already."""
        clocks = self._clocks()
        if any(clock.leap_ms for clock in clocks):
            return
        leap_ms = self._random.choice(LEAPS_DAYS) * DAY_MS
        for clock in clocks if self._random.random() < 0.7 else [self._random.choice(clocks)]:
            clock.leap_ms = leap_ms
        self._world.after(self._random.randint(500, 5_000) * MS, self._end_leap)

    def correct(self, *, confirms: bool) -> None:
        """Set all clocks right."""
        for clock in self._clocks():
            clock.leap_ms = 0
            if confirms:
                clock.confirm()

    def _end_leap(self) -> None:
        confirms = self._confirmations < CONFIRMATIONS_MAX and self._random.random() < 0.5
        self._confirmations += confirms
        self.correct(confirms=confirms)
