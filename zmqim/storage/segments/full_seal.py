"""The storage's part of `zmqim segment seal`: all messages move into segments, and the space of
their rows and log entries goes back to the disk. It also reports the backlog of sealing."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum
from pathlib import Path
from typing import Final

from zmqim.base.formats.words import amount
from zmqim.base.progress import Countdown, ProgressMeter
from zmqim.storage.core import StorageCore
from zmqim.storage.segments.sealer import LARGE_BACKLOG_BYTES

SETTLED_MS: Final = 1_000
"""Time without work after which a step counts as done. Followers begin a segment a moment
after their leader."""


class Step(Enum):
    """The steps. The value is shown to the operator."""

    NO_REQUEST = "this process got no request"
    MESSAGES = "messages move into segments, and old rows are deleted"
    INDEX = "deleted words leave the search index"
    SPACE = "the space of old rows and log entries is given back"
    DONE = "done"


class FullSeal:
    """The present request of `zmqim segment seal`. A second request starts it again."""

    def __init__(self, core: StorageCore, give_back: Callable[[], bool]) -> None:
        """`give_back` gives some unused space back to the disk, as `Stores.shrink` does."""
        self._core = core
        self._give_back = give_back
        self.step = Step.NO_REQUEST
        self._next_at = 0
        self._undone: list[tuple[int, str]] = []
        """The partitions that were not done when the step MESSAGES ended, each with the name of
        its leader. The name is empty if the partition had no leader."""
        self._kept_for: list[str] = []
        """The log consumers that kept old messages in the logs when the step MESSAGES ended."""
        self._is_shrinking = False
        """True while the stores are in the middle of giving space back."""
        self._must_shrink = False
        """True until the stores begin to give space back for the present request."""
        self._countdown = Countdown()
        self._backlog = ""
        """The progress of sealing at the last `measure`, or "" without a backlog."""
        self._is_noted = False
        """True from a backlog of LARGE_BACKLOG_BYTES until its end."""
        self._meter, self._purges = ProgressMeter(), Countdown()
        self._tables: set[Path] = set()
        """The tables of the rows that were seen since the step SPACE began."""
        self._tables_due = 0
        self._last_steps: dict[Step, str] = {}
        """The progress of the step SPACE or INDEX at the last measurement."""

    @property
    def is_running(self) -> bool:
        return self.step is not Step.NO_REQUEST and self.step is not Step.DONE

    def begin(self, now: int) -> None:
        """Begin to move all present messages into segment files, and to remove the present log
        entries."""
        self._core.sealer.seal_all(now)
        self._core.old_entries.begin()
        self._must_shrink = True
        self.step = Step.MESSAGES
        self._meter, self._purges, self._tables = ProgressMeter(), Countdown(), set()
        self._last_steps = {}
        self._wait_for_leaders(now)

    def _wait_for_leaders(self, now: int) -> None:
        """Stay in the step MESSAGES until the leaders have had time to begin more work."""
        self._next_at = now + SETTLED_MS + self._core.sealer.rest_ms

    def measure(self, now: int) -> None:
        """Note how far the backlog of sealing is, with or without a request. Call this about once a
        second."""
        size = self._core.sealer.bytes_left()
        progress = self._countdown.measure(now / 1_000, size)
        self._backlog = progress.after(f"{size / 1_000_000:,.1f} MB to seal") if size else ""
        self._is_noted = size >= (1 if self._is_noted else LARGE_BACKLOG_BYTES)

    def measure_last_steps(self, now: int, tables: list[Path], purges: int) -> None:
        """Note how far the step SPACE or INDEX is. `tables` are the present files of the rows, and
        `purges` is the number of indexes with deleted words. Call this about once a second."""
        if self.step is Step.SPACE:
            if not self._tables:
                self._tables_due = len(tables)
            self._tables.update(tables)
            # LevelDB reports no progress. It writes the rows about twice, into new tables.
            written = len(self._tables) - self._tables_due
            progress = self._meter.measure(now / 1_000, written, 2 * self._tables_due)
            self._last_steps[self.step] = progress.after(f"{amount(written, 'file')} written")
        elif self.step is Step.INDEX:
            progress = self._purges.measure(now / 1_000, purges)
            self._last_steps[self.step] = progress.after(f"{amount(purges, 'file')} left")

    def notes(self) -> list[str]:
        """Return a line for `zmqim status` while a large backlog is being sealed, and in the last
        steps of a request."""
        if text := self._last_steps.get(self.step):
            return [f"{self.step.value}: {text}"]
        return [f"messages move into segments: {self._backlog}"] if self._is_noted else []

    def state(self) -> dict[str, object]:
        """Return the progress that `zmqim segment seal` shows."""
        core = self._core
        left = core.sealer.left()
        waits_for_backup = self.step is Step.MESSAGES and core.backup.is_open
        return {
            "step": "the seal waits for a backup" if waits_for_backup else self.step.value,
            "partitions_left": left,
            "backlog": self._last_steps.get(self.step, self._backlog),
            # A leader begins a segment with a log entry, and logs nothing on a full disk.
            "needs_room": core.proposals.is_disk_full and core.led > 0 and left > 0,
            "needs_request": self.step is Step.NO_REQUEST,
            "is_done": self.step is Step.DONE,
            "undone": self._undone,
            "log_kept_for": self._kept_for,
        }

    def go_on(self, now: int, *, is_purging: bool = False) -> bool:
        """Do the next short step, if it is time. Return True if the core needs a turn (an iteration
        of its loop).

        MESSAGES waits until all messages are in segments and old copies are gone, and then trims
        the logs. SPACE frees the disk space. INDEX waits while `is_purging` says that the search
        index still has deleted words.
        """
        if self.step is Step.MESSAGES:
            # The rows of a replica that was replaced or has moved away can have deleted content.
            # An open backup keeps such rows in its snapshot, and keeps old segment files.
            core = self._core
            has_old_data = core.garbage.is_left or core.backup.is_open
            if core.sealer.is_waiting() or core.old_entries.has_steps or has_old_data:
                self._wait_for_leaders(now)
            elif now >= self._next_at:
                leader_of = core.multi_raft.leader_of
                self._undone = [(one, leader_of(one)) for one in core.sealer.undone()]
                core.trim_logs()
                self._kept_for = core.old_entries.kept_for()
                self.step = Step.SPACE
                self._next_at = now + SETTLED_MS
                return True
        elif self.step is Step.SPACE and now >= self._next_at and self._shrink():
            self.step = Step.INDEX
        if self.step is Step.INDEX and not is_purging:
            self.step = Step.DONE
        return False

    def _shrink(self) -> bool:
        """Give some disk space back. Return True when a whole pass, begun after the present
        request, has finished."""
        # Work that an earlier request has begun leaves out the newer files. They can have the
        # content of deleted messages, so the stores finish that work and begin again.
        if not self._is_shrinking:
            self._must_shrink = False
        self._is_shrinking = not self._give_back()
        return not self._is_shrinking and not self._must_shrink
