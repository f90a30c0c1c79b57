"""Counts the imported records, and collects faults (errors) and notes (warnings).

A reader passes its entries through `Report.entries`, so each entry must give a record, a `skip` or
a fault. The writer accounts for each record with `took`, or with a `note` whose reason leaves it
out.

For the manual:

A *fault* stops the import with exit code 2, after the command has looked for further faults. A
*note* tells of a file or a record that the import leaves out or changes. The output shows the count
and the first places for each reason, and `--notes FILE` lists all.

Each file and each record ends as imported, imported in part, or left out. The output has these
sums, and they equal what was read. A record is a line, a row, or a user, channel, member, message
or reaction in Slack's export. "Imported" includes what the backup of `--onto` already has. A file
is imported in part if a note tells of a loss in it.

A reason *needs consent* if content is lost, or if somebody could read more than before. With
`--strict`, such a reason stops the import with exit code 2, and the data folder stays empty.
`--accept file-links,details` gives the consent for these two reasons. Without `--strict`, the
import goes on, and its last lines warn.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from time import monotonic
from typing import Final, NamedTuple, TypeVar

from zmqim.base.progress import ProgressMeter
from zmqim.errors import UsageError
from zmqim.ops.importing.ledger import Ledger
from zmqim.ops.importing.notes import Effect, Reason
from zmqim.ops.importing.phases import COUNT_BYTES, Estimate
from zmqim.ops.importing.records import Record

FAULTS_KEPT_MAX: Final = 50
"""Maximum number of faults of an import in memory. When reached: further ones are only counted."""
NOTES_KEPT_MAX: Final = 3
"""Maximum number of notes in memory per kind. When reached: further ones are only counted."""
_PROGRESS_RECORDS: Final = 10_000
_MB: Final = 1_000_000
_T = TypeVar("_T")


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


class NotAccepted(UsageError):
    """A strict import has notes that the operator has not accepted. Nothing was imported."""


class Steps:
    """Shows the progress of an import or an export."""

    def __init__(self, progress: Callable[[str], None]) -> None:
        self.say = progress
        """Shows a line of progress."""
        self._step = ""
        self._done = self._total = 0
        self._meter = ProgressMeter()
        self._span = 0.0, 0.0

    def cover(self, first: float, last: float, part: int = 0, parts: int = 1) -> None:
        """Say which share of the whole job comes next. Example: `cover(0.2, 1, 3, 8)` is the fourth
        of eight parts of a phase that takes the last 80 % of the time, so 50 to 60 %."""
        width = (last - first) / parts
        self._span = first + part * width, width

    def begin(self, step: str, total: int = 0) -> None:
        """Show the next step. `total` is its expected number of records, if that is known."""
        self._step, self._done, self._total = step, 0, total
        self.say(self._with_share(step))

    def advance(self, every: int = _PROGRESS_RECORDS) -> None:
        """Count one record of the present step, and show the count after `every` records."""
        self._done += 1
        if not self._done % every:
            self.say(self._text())

    def _text(self) -> str:
        of = f" of {self._total:,}" if self._total and self._total >= self._done else ""
        return self._with_share(f"{self._step}: {self._done:,}{of}")

    def _with_share(self, text: str) -> str:
        """Return `text` with the progress of the whole job, if `cover` was called."""
        first, width = self._span
        share = first + width * (min(self._done / self._total, 1) if self._total else 0)
        return self._meter.measure(monotonic(), share, 1).after(text) if width else text


class Report(Steps):
    """The result of an import so far. The readers and the writer share one report."""

    def __init__(
        self,
        progress: Callable[[str], None] = lambda text: None,
        listener: Callable[[Remark], None] = lambda remark: None,
    ) -> None:
        """`progress` gets a status line now and then, and `listener` each fault and note."""
        super().__init__(progress)
        self.counts: Counter[str] = Counter()
        """The added "users", "groups", "members", "direct chats", "messages", "reactions", "files"
        and "read marks". "replies" and "deleted messages" are among the messages."""
        self.known: Counter[str] = Counter()
        """The records that the backup already has, under the names of `counts`."""
        self.fault_count = 0
        self.faults: list[Remark] = []
        self.note_counts: Counter[Reason] = Counter()
        self.notes: dict[Reason, list[Remark]] = {}
        """The first notes of each kind."""
        self.disk_bytes = 0
        """Estimate of the disk space that the import needs."""
        self.ledger = Ledger()
        self.estimate = Estimate()
        self._listener = listener
        self._ends = 0
        """Number of the entries that have ended without a record."""
        self._has_lost_part = False

    def begin(self, step: str, total: int = 0) -> None:
        """Show the next `Phase`, which has `total` records or bytes."""
        self.estimate.begin(step, total)
        super().begin(step, total)
        if total:  # The first record can take long, for example while SQLite sorts.
            self.say(self._text())

    def expect_bytes(self, size: int) -> None:
        """Add the size of an input to the total of the present phase."""
        self._total += size

    def add(self, amount: int) -> None:
        """Count bytes or records of the present phase, and show the progress."""
        self._done += amount
        self.say(self._text())

    def _text(self) -> str:
        """Return a line such as ``Reading: 40.0 of 80.0 MB (13 %, about a minute left)``."""
        done, total = self._done, self._total
        text = super()._text()
        if self._step in COUNT_BYTES:
            text = f"{self._step}: {done / _MB:,.1f} of {max(total, done) / _MB:,.1f} MB"
        return self.estimate.measure(done, total).after(text)

    def open_file(self, source: str) -> None:
        """Count a file that a reader reads."""
        self.ledger.is_whole.setdefault(source, True)

    def skip_file(self, reason: Reason, source: str, text: str) -> None:
        """Count a file that no reader reads."""
        self.ledger.files_left_out += 1
        self.tell(reason, source, 0, text)

    def entries(
        self, entries: Iterable[tuple[int, _T]], convert: Callable[[int, _T], Sequence[Record]]
    ) -> Iterator[Record]:
        """Yield the records that `convert` makes of each line and its entry. A note about a lost
        part concerns the entry's first record."""
        for line, entry in entries:
            ends, self._has_lost_part = self._ends, False
            records = convert(line, entry)
            if not records:
                assert self._ends > ends, f"a reader has dropped the entry in line {line}"
            elif self._has_lost_part:
                records[0].is_partial = True
            yield from records

    def skip(self, reason: Reason, source: str, line: int, text: str) -> None:
        """Count a record that a reader leaves out."""
        assert reason.effect is Effect.LEFT_OUT
        self._ends += 1
        self.ledger.read += 1
        self.note(reason, source, line, text)

    def used(self) -> None:
        """Count an entry that is only for the reader, such as the version of the format."""
        self._ends += 1
        self.ledger.read += 1
        self.ledger.imported += 1

    def took(self, record: Record) -> None:
        """Count a record as imported, because the new cluster has it: in full, or in part if a note
        reports a loss."""
        self.count_taken(is_partial=record.is_partial)

    def count_taken(self, *, is_partial: bool) -> None:
        """Count a record as imported, in full or in part. Unlike `took`, this does not need the
        record itself."""
        if is_partial:
            self.ledger.in_part += 1
        else:
            self.ledger.imported += 1

    def took_part(self, reason: Reason, source: str, line: int, text: str) -> None:
        """Count and report a record of which `reason` leaves out only a part."""
        self.count_taken(is_partial=True)
        if source in self.ledger.is_whole:
            self.ledger.is_whole[source] = False
        self.tell(reason, source, line, text)

    def unaccepted(self, accepted: Collection[Reason]) -> list[Reason]:
        """Return the reasons so far that need the operator's consent, and lack it."""
        return [one for one in self.notes if one.needs_consent and one not in accepted]

    def fault(self, source: str, line: int, text: str) -> None:
        """Report a record that the operator must correct. The import goes on to find the other
        faults, and then fails."""
        remark = Remark("", source, line, text)
        self.fault_count += 1
        self._ends += 1
        if len(self.faults) < FAULTS_KEPT_MAX:
            self.faults.append(remark)
        self._listener(remark)

    def note(self, reason: Reason, source: str, line: int, text: str) -> None:
        """Report a record that the import changes or leaves out."""
        if reason.effect is Effect.LEFT_OUT:
            self.ledger.left_out += 1
        elif reason.effect is Effect.IN_PART:
            self._has_lost_part = True
        if reason.effect is not Effect.NONE and source in self.ledger.is_whole:
            self.ledger.is_whole[source] = False
        self.tell(reason, source, line, text)

    def tell(self, kind: Reason, source: str, line: int, text: str) -> None:
        """Add a note that does not change the counts of records."""
        remark = Remark(kind, source, line, text)
        self.note_counts[kind] += 1
        kept = self.notes.setdefault(kind, [])
        if len(kept) < NOTES_KEPT_MAX:
            kept.append(remark)
        self._listener(remark)
