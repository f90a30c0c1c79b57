"""The wall clock of this process, checked by `zmqim.base.system.checked_clock`.

A process of a cluster takes each time that it stores or judges by from `wall_ms`. A process has
only one clock, so this module holds the instance. Until `CLOCK.start`, as in a command, `wall_ms`
is the machine's clock as it is.

Two files in ``<data>/run`` serve all processes of a host. Storage nodes write the last believed
time into one of them. `zmqim clock confirm` writes the other.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import msgspec

from zmqim.base.system.checked_clock import (
    PROBATION_MS,
    REWIND_OPEN_MS,
    STEP_MS,
    CheckedClock,
    Leap,
    Trust,
)
from zmqim.ids import END_MS, FIRST_MS, WallMilliseconds
from zmqim.limits import MINUTE_MS

LAST_TIME_NAME: Final = "clock.json"
CONFIRMED_NAME: Final = "clock.confirmed"
"""The file with the time of the operator's last confirmation, in milliseconds since 1970."""
CHECK_MS: Final = 500
"""A reading needs no check if it is less than this time after the last checked reading."""
SAVE_MS: Final = MINUTE_MS
"""Time between two writes of the last believed time."""


class _LastTime(msgspec.Struct, frozen=True):
    time_ms: int = 0
    leaps: tuple[Leap, ...] = ()


class WallClock:
    """Reads the clocks and the files for a `CheckedClock`."""

    def __init__(self) -> None:
        self.trust = Trust()
        self._checked: CheckedClock | None = None
        self._folder = Path()
        self._warn: Callable[[str], object] = str
        self._saves = False
        self._save_at = 0
        self._checked_ms = 0
        """The last checked reading."""
        self._doubt_ms = 0
        self._confirmed_ms = 0

    def start(
        self,
        folder: Path,
        warn: Callable[[str], object],
        *,
        saves: bool,
        logged_ms: int = 0,
        heard_ms: int = 0,
    ) -> None:
        """Check all further readings against the last believed time, which a file in `folder` has.
        `warn` gets the warnings about jumps. With `saves`, keep writing the time there.

        `logged_ms` is the time of a storage node's newest log entry. It takes the place of a
        missing file, unless it is in the future: then a wrong clock of release 0.4 may have written
        it. A joining storage node has no entry, and takes `heard_ms`, the time of its cluster.
        FIRST_MS to END_MS are the times that message ids can have.
        """
        reading = time.time_ns() // 1_000_000
        last = _LastTime()
        with suppress(OSError, msgspec.DecodeError):
            last = msgspec.json.decode((folder / LAST_TIME_NAME).read_bytes(), type=_LastTime)
        if not FIRST_MS <= last.time_ms < END_MS:
            is_logged = FIRST_MS <= logged_ms < min(reading, END_MS)
            last = _LastTime(logged_ms if is_logged else heard_ms)
        now = _now()
        self._checked = CheckedClock(now, last.time_ms, last.leaps)
        self._folder, self._warn, self._saves = folder, warn, saves
        self.trust = Trust(leaps=last.leaps)
        self._check(now, reading)

    def read(self) -> WallMilliseconds:
        """Return the believed time: the machine's clock, minus a jump that is not believed
        (`_doubt_ms`). The full check runs only when the reading has moved by CHECK_MS, or
        backwards."""
        reading = time.time_ns() // 1_000_000
        if not 0 <= reading - self._checked_ms < CHECK_MS:
            self._check(_now(), reading)
        return WallMilliseconds(reading - self._doubt_ms)

    def hear(self, storage_ms: int) -> None:
        """Check a doubted reading against the time in the heartbeat of a storage node."""
        if self._checked is not None and self._doubt_ms:
            self._checked.hear(_now(), storage_ms)

    def lag_ms(self) -> int:
        """Return how far the believed time may be behind, while a jump forward waits to be
        believed."""
        checked = self._checked
        return max(self._doubt_ms, 0) if checked and checked.will_believe(_now()) else 0

    def problems(self) -> list[str]:
        """Return a warning if the machine's clock has jumped and is not believed. The advice
        depends on whether zmqim will follow it by itself, only after a confirmation, or never."""
        checked, now = self._checked, _now()
        if checked is None or not self._doubt_ms:
            return []
        if checked.will_believe(now):
            advice = (
                f"If the clock is right, zmqim follows it within {PROBATION_MS // MINUTE_MS}"
                " minutes, or at once after `zmqim clock confirm`. If not, correct it now."
            )
        elif checked.is_possible(now):
            advice = "Correct the clock. If it is right, run `zmqim clock confirm` on this host."
        else:
            advice = "Correct the clock, for example with NTP."
        return [
            f"The clock of this host has jumped to {time_text(self._checked_ms)}. zmqim goes on"
            f" with its own time, {time_text(self._checked_ms - self._doubt_ms)}. {advice}"
        ]

    def _check(self, now: int, reading: int) -> None:
        """Check a reading, apply an operator's confirmation, and save the believed time when due.
        `doubt_ms` is the reading minus the believed time, or 0 if the reading is believed.

        Warn when a new jump is doubted, when the doubt ends, and when this reading has completed a
        believed leap forward.
        """
        checked = self._checked
        self._checked_ms = reading
        if checked is None:
            return
        checked.read(now, reading)
        if (checked.doubt_ms or self._saves) and self._is_newly_confirmed(reading):
            checked.confirm(now)
        doubt_before, self._doubt_ms = self._doubt_ms, checked.doubt_ms
        before, self.trust = self.trust, checked.trust(now)
        if self._doubt_ms and abs(self._doubt_ms - doubt_before) > STEP_MS:
            self._warn(self.problems()[0])
        elif doubt_before and not self._doubt_ms:
            self._warn(f"zmqim follows the clock of this host again: {time_text(reading)}.")
        leaps = self.trust.leaps
        if self._saves and leaps and leaps[-1].to_ms == reading and leaps != before.leaps:
            self._warn(
                f"The time has gone from {time_text(reading - leaps[-1].size_ms)} to"
                f" {time_text(reading)} at once. If this is wrong, correct the clock before zmqim"
                " removes messages and files by it."
            )
        if self._saves and checked.is_known and (now >= self._save_at or self.trust != before):
            self._save_at = now + SAVE_MS
            self._save(_LastTime(reading - self._doubt_ms, self.trust.leaps))

    def _is_newly_confirmed(self, reading: int) -> bool:
        """Return True once for each run of `zmqim clock confirm` in the last REWIND_OPEN_MS. The
        command leaves its time in a file."""
        try:
            confirmed_ms = int((self._folder / CONFIRMED_NAME).read_bytes())
        except (OSError, ValueError):
            return False
        if confirmed_ms == self._confirmed_ms or not 0 <= reading - confirmed_ms < REWIND_OPEN_MS:
            return False
        self._confirmed_ms = confirmed_ms
        return True

    def _save(self, last: _LastTime) -> None:
        # An old or missing file only weakens the check at the next start. So this needs no sync,
        # and a full disk is no reason to stop.
        new = self._folder / f"{LAST_TIME_NAME}.{os.getpid()}"
        try:
            new.write_bytes(msgspec.json.encode(last))
            new.replace(self._folder / LAST_TIME_NAME)
        except OSError:
            with suppress(OSError):
                new.unlink()


CLOCK: Final = WallClock()
wall_ms: Final = CLOCK.read


def time_of_host(folder: Path) -> datetime:
    """Return the time that a process of the host would believe if it started now, for a command.
    `folder` has the files of the clock. Warnings are discarded."""
    clock = WallClock()
    clock.start(folder, str, saves=False)
    return datetime.fromtimestamp(clock.read() / 1_000, UTC)


def time_text(ms: int) -> str:
    """Return a time for the operator, such as ``2027-01-01 08:45 UTC``."""
    return f"{datetime.fromtimestamp(ms // 1_000, UTC):%Y-%m-%d %H:%M} UTC"


def _now() -> int:
    """Return the time of a monotonic clock that also runs while the machine sleeps."""
    return time.clock_gettime_ns(time.CLOCK_BOOTTIME) // 1_000_000
