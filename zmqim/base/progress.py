"""The progress of a long job: how much is done, and how much time is left, over all its phases.

A job counts each phase in a unit of its own, such as bytes or rows. The *weights* of the phases say
how they share the job's time. Example: with the weights (3, 1), half of the first phase is 37 % of
the job. If that took 60 s, then 100 s are left.

A command that counts bytes uses `zmqim.commands.output.progress.ProgressLine`, which has a meter.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from zmqim.base.formats.words import duration

ESTIMATE_AFTER_SECONDS: Final = 3.0
"""Time for which a meter watches a job before it estimates the time that is left."""


class Progress(NamedTuple):
    """The state of a job at one moment."""

    percent: int | None
    """Finished part of the whole job, from 0 to 99, or None while the total is unknown."""
    seconds_left: int | None
    """Estimate for the whole job, or None while the speed is unknown."""

    def after(self, text: str) -> str:
        """Return `text` and the known figures: ``copied 3 of 8 MB (37 %, about a minute left)``."""
        if self.percent is None:
            return text
        left = "" if self.seconds_left is None else f", {duration(self.seconds_left)} left"
        return f"{text} ({self.percent} %{left})"


UNKNOWN: Final = Progress(None, None)


class ProgressMeter:
    """Turns the counts of one job into its `Progress`. The percentage never falls, even if a total
    grows. It never reaches 100, because a job that still reports is not finished."""

    def __init__(self, weights: Sequence[float] = (1,)) -> None:
        self._weights = weights
        self._phase = 0
        self._share = 0.0
        self._first: tuple[float, float] | None = None
        """The time and the share of the first measurement. The job may have begun earlier."""

    def next_phase(self) -> None:
        """Count the present phase as finished."""
        self._phase += 1
        assert self._phase < len(self._weights), "each phase needs a weight"

    def measure(self, seconds: float, done: float, total: float) -> Progress:
        """Return the job's progress when the present phase has finished `done` of `total` units.
        `total` is 0 if it is unknown. `seconds` is the time on a monotonic clock."""
        if not total and not self._phase:
            return UNKNOWN
        part = min(done / total, 1) if total else 0
        finished = sum(self._weights[: self._phase]) + part * self._weights[self._phase]
        share = self._share = max(self._share, finished / sum(self._weights))
        began, first_share = self._first = self._first or (seconds, share)
        left = None
        if share > first_share and seconds - began >= ESTIMATE_AFTER_SECONDS:
            left = round((1 - share) * (seconds - began) / (share - first_share))
        return Progress(min(int(share * 100), 99), left)


class Countdown:
    """Measures a job of which only the remaining work is known, such as a backlog. Work that is
    added meanwhile raises the total. After a count of 0, the next job begins."""

    def __init__(self) -> None:
        self._meter = ProgressMeter()
        self._left = self._done = 0.0

    def measure(self, seconds: float, left: float) -> Progress:
        """Return the job's progress when `left` units of work remain."""
        self._done += max(0, self._left - left)
        self._left = left
        if not left:
            self._meter, self._done = ProgressMeter(), 0
        return self._meter.measure(seconds, self._done, self._done + left)
