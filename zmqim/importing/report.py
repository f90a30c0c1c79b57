"""Counts what an import brings, and collects its faults and notes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Final, NamedTuple

from zmqim.errors import UsageError

FAULTS_KEPT_MAX: Final = 50
"""Maximum number of faults of an import in memory. When reached: further ones are only counted."""
NOTES_KEPT_MAX: Final = 3
"""Maximum number of notes in memory per kind. When reached: further ones are only counted."""
_PROGRESS_RECORDS: Final = 10_000


class Remark(NamedTuple):
    """A fault or a note about one record."""

    kind: str
    """The heading under which notes are counted, or "" for a fault."""
    source: str
    line: int
    text: str
    """Has names and ids, but never the content of a message."""

    def __str__(self) -> str:
        place = f"{self.source}, line {self.line}" if self.line else self.source
        return f"{place}: {self.text}" if place else self.text


class FaultyInput(UsageError):
    """The input has faults, which the `Report` lists. Nothing was imported."""


class Steps:
    """Shows the progress of an import."""

    def __init__(self, progress: Callable[[str], None]) -> None:
        self.say = progress
        """Shows a sentence about the progress."""
        self._step = ""
        self._done = self._total = 0

    def begin(self, step: str, total: int = 0) -> None:
        """Show the next step. `total` is its expected number of records, if that is known."""
        self._step, self._done, self._total = step, 0, total
        self.say(step)

    def advance(self, every: int = _PROGRESS_RECORDS) -> None:
        """Count one record of the present step, and show the count after `every` records."""
        self._done += 1
        if not self._done % every:
            of = f" of {self._total:,}" if self._total >= self._done else ""
            self.say(f"{self._step}: {self._done:,}{of}")


class Report(Steps):
    """The result of an import so far. The readers and the writer share one report."""

    def __init__(
        self,
        progress: Callable[[str], None] = lambda sentence: None,
        listener: Callable[[Remark], None] = lambda remark: None,
    ) -> None:
        """`progress` gets a sentence now and then, and `listener` each fault and note."""
        super().__init__(progress)
        self.counts: Counter[str] = Counter()
        """The added "users", "groups", "members", "direct chats", "messages", "reactions", "files"
        and "read marks". "replies" and "deleted messages" are among the messages."""
        self.known: Counter[str] = Counter()
        """The records that the backup already has, under the names of `counts`."""
        self.fault_count = 0
        self.faults: list[Remark] = []
        self.note_counts: Counter[str] = Counter()
        self.notes: dict[str, list[Remark]] = {}
        """The first notes of each kind."""
        self.disk_bytes = 0
        """Estimate of the disk space that the import needs."""
        self._listener = listener

    def fault(self, source: str, line: int, text: str) -> None:
        """Report a record that the operator must correct. The import goes on to find the other
        faults, and then fails."""
        remark = Remark("", source, line, text)
        self.fault_count += 1
        if len(self.faults) < FAULTS_KEPT_MAX:
            self.faults.append(remark)
        self._listener(remark)

    def note(self, kind: str, source: str, line: int, text: str) -> None:
        """Report a record that the import changes or leaves out. `kind` is a constant heading,
        such as "Left out: reactions to unknown messages"."""
        remark = Remark(kind, source, line, text)
        self.note_counts[kind] += 1
        kept = self.notes.setdefault(kind, [])
        if len(kept) < NOTES_KEPT_MAX:
            kept.append(remark)
        self._listener(remark)
