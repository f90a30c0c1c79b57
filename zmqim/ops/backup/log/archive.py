"""Reads the archived log in backup folders, and finds the moments for point-in-time recovery.

A moment can be restored if each partition has an earlier backup, and all its later log entries up
to this moment. Entries that follow each other without a gap are a `Run`. Example: a partition has a
backup up to entry 500 and a run from entry 400 to 900. Then every moment between the entries 500
and 900 can be restored. The *chain* of an entry is a checksum that also covers all earlier entries.

A cluster that was restored or recovered begins a new cluster epoch, whose logs do not mix with the
older logs. A cluster that was rolled back to an older copy of its data (a *fork*) keeps its cluster
epoch, and uses log indexes twice (`zmqim.ops.backup.forks`). Only the entries themselves tell such
logs apart.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Final, NamedTuple

from msgspec.structs import astuple

from zmqim.errors import DamagedData, UsageError
from zmqim.ids import ms_of
from zmqim.ops.backup.folder import (
    LOG,
    NAME,
    PLAIN_NAME,
    ROWS,
    TIME_LENGTH,
    Manifest,
    Source,
    StoredPartition,
    all_manifests,
    damaged_file,
    latest_times_first,
    own_files,
)
from zmqim.ops.backup.forks import read_forks
from zmqim.ops.backup.log.log_file import MAGIC, SUFFIX, UNTIL, LogFile, LogRange
from zmqim.ops.backup.log.moment import text_of
from zmqim.replication.raft.entry import LogEntry, decode_entry, follows

_SHOWN_MAX: Final = 5
"""Maximum number of periods that an error message lists: the newest ones. When reached: the older
periods are left out."""


class Period(NamedTuple):
    """A period in which every moment can be restored, also its first and its last one. Times are in
    milliseconds since 1970."""

    start_ms: int
    end_ms: int

    def __str__(self) -> str:
        """Return the period for people: in whole seconds, unless the period is shorter
        than a second."""
        start, end = -(-self.start_ms // 1_000) * 1_000, self.end_ms // 1_000 * 1_000
        if start > end:
            start, end = self
        return f"{text_of(start)} to {text_of(end)}"


class Stretch:
    """Entries of one partition in files of one host that follow each other."""

    __slots__ = ("_files", "_start", "_stop", "before", "chain", "first", "last", "until_ms")

    def __init__(self, entries: LogRange, files: Sequence[Path], place: int) -> None:
        """`files` has all files of the host. The first entries are in the file at index `place`."""
        _, self.first, self.last, self.before, self.chain, self.until_ms = astuple(entries)
        self._files = files
        self._start, self._stop = place, place + 1

    def add(self, entries: LogRange, place: int) -> bool:
        """Add the entries in the file at index `place`. Return False if they do not continue
        this stretch."""
        if place != self._stop or entries.first != self.last + 1 or entries.before != self.chain:
            return False
        self.last, self.chain = entries.last, entries.chain
        self.until_ms = max(self.until_ms, entries.until_ms)
        self._stop += 1
        return True

    def entries(self, partition: int, after: int) -> Iterator[tuple[bytes, Path]]:
        """Yield the encoded entries after the index `after`, each with its file.

        A binary search finds the first file with such entries. Raise `DamagedData` if a file is
        corrupt or missing.
        """

        def range_in(file: LogFile) -> LogRange:
            return next(one for one in file.info.ranges if one.partition == partition)

        def last_in(place: int) -> int:
            file = unless_removed(self._files[place])
            return 0 if file is None else range_in(file).last

        places = range(self._start, self._stop)
        # The last file needs no check: it has the next entry if no earlier file has it.
        for place in places[bisect_right(places[:-1], after, key=last_in) :]:
            path = self._files[place]
            file = LogFile(path)
            if place > self._start and range_in(file).first > after + 1:
                before = self._files[place - 1]
                if not before.exists():
                    raise damaged_file(before, "is missing")
            for body in file.entries(partition, after):
                after += 1
                yield body, path


class Run:
    """Entries of one partition that follow each other without a gap, in files of any host."""

    def __init__(self, partition: int, first: int) -> None:
        self.partition = partition
        self.first = first
        self.last = first - 1
        self.chain = 0
        """The chain of the last entry. 0 if unknown."""
        self.until_ms = 0
        """The run is complete up to this time."""
        self._stretches: list[Stretch] = []

    def add(self, stretch: Stretch) -> bool:
        """Extend the run with a stretch of entries, which may overlap it. Return False if the
        stretch leaves a gap, or if its chain does not continue the run."""
        if stretch.first > self.last + 1:
            return False
        is_next = stretch.first == self.last + 1
        if is_next and self.chain and stretch.before and self.chain != stretch.before:
            return False  # The log was replaced by an older copy, and went on in another way.
        if stretch.last > self.last:
            self.last, self.chain = stretch.last, stretch.chain
            self._stretches.append(stretch)
        self.until_ms = max(self.until_ms, stretch.until_ms)
        return True

    def agrees_with(self, stretch: Stretch) -> bool:
        """Return False if this run and the stretch differ in the last entry that both have. An
        unreadable entry or an unknown chain (0) counts as agreement."""
        if stretch.last <= self.last:
            entry = self._entry(stretch.last)
            return entry is None or stretch.chain in (0, entry.chain)
        other = Run(self.partition, stretch.first)
        other.add(stretch)
        entry = other._entry(self.last)
        return entry is None or self.chain in (0, entry.chain)

    def continues(self, partition: StoredPartition) -> bool:
        """Return False if the entries show that a backed-up partition belongs to another log.

        The backup's last entry must have the same timestamp in this run. If the run lacks this
        entry, its next entry must not be older.
        """
        if (last := self._entry(partition.applied)) is not None:
            return last.hlc == partition.clock
        following = self._entry(partition.applied + 1)
        return following is None or following.hlc >= partition.clock

    def _entry(self, index: int) -> LogEntry | None:
        """Return the entry at `index`, or None if it is outside of this run or corrupt."""
        with suppress(DamagedData):  # A restore that needs the entry reports the corruption.
            if self.first <= index <= self.last:
                return next(self.entries(index - 1), None)
        return None

    def has_next_of(self, index: int) -> bool:
        """Return True if this run continues a backup that ends with entry `index` without a gap."""
        return self.first - 1 <= index <= self.last

    def entries(self, after: int) -> Iterator[LogEntry]:
        """Yield the entries after the index `after`.

        Raise `DamagedData` if a file is corrupt, or if an entry does not continue the log.
        """
        chain = 0
        for stretch in self._stretches:
            if stretch.last <= after:
                continue
            for body, path in stretch.entries(self.partition, after):
                after += 1
                entry = decode_entry(body)
                if entry.index != after or (chain and not follows(body, chain)):
                    raise DamagedData(
                        f"Entry {after} of partition {self.partition} in {path} does not continue"
                        " the log before it.",
                        path=str(path),
                    )
                chain = entry.chain
                yield entry


class Base(NamedTuple):
    """A partition in a backup, and the archived log from there on."""

    source: Source
    run: Run

    @property
    def period(self) -> Period:
        """The moments that can be restored from this backup and its log."""
        return Period(ms_of(self.source.partition.clock), self.run.until_ms)

    @property
    def until_ms(self) -> int:
        """The time up to which the backup and its log lack nothing."""
        return max(self.run.until_ms, round(self.source.manifest.at.timestamp() * 1_000))


class History:
    """Everything that is archived about one cluster epoch."""

    def __init__(
        self, cluster_epoch: str, partition_count: int, forks: frozenset[str] = frozenset()
    ) -> None:
        """`forks` has the ids of the forks before the newest backup."""
        self.cluster_epoch = cluster_epoch
        self.forks = forks
        self.partition_count = partition_count
        self.runs: dict[int, list[Run]] = defaultdict(list)
        self.bases: dict[int, list[Base]] = defaultdict(list)

    def add_log(self, stretches: Iterable[tuple[int, Stretch]]) -> None:
        """Join the stretches (consecutive entries in one host's files) of all hosts into runs. Each
        stretch comes with its partition.

        Without forks, a stretch can only extend the last run. With forks, it extends the first run
        that has the same entries. Otherwise the stretch begins a new run.
        """
        for partition, stretch in sorted(stretches, key=lambda one: (one[1].first, one[1].last)):
            runs = self.runs[partition]
            fitting = (one for one in runs if one.agrees_with(stretch)) if self.forks else runs[-1:]
            if not any(one.add(stretch) for one in fitting):
                runs.append(Run(partition, stretch.first))
                runs[-1].add(stretch)

    def add_backup(self, folder: Path, manifest: Manifest) -> None:
        """Pair each partition of a backup with the runs that continue it. Call `add_log` first.

        A partition without `state` is from an earlier version, and no log can be applied to it.
        """
        for partition in manifest.partitions:
            for run in self.runs[partition.id] if partition.state else ():
                if run.has_next_of(partition.applied) and (
                    not self.forks or run.continues(partition)
                ):
                    source = Source(folder, manifest, partition)
                    self.bases[partition.id].append(Base(source, run))

    def periods(self) -> list[Period]:
        """Return the periods in which every partition can be restored, the oldest first."""
        found: list[Period] | None = None
        for number in range(self.partition_count):
            own = _joined([one.period for one in self.bases[number]])
            found = own if found is None else _common(found, own)
        return found or []

    def bases_at(self, at_ms: int) -> list[Base]:
        """Return the newest base backup for each partition. `at_ms` must be in one of the
        `periods`."""
        found = []
        for number in range(self.partition_count):
            fitting = [
                one
                for one in self.bases[number]
                if one.period.start_ms <= at_ms <= one.period.end_ms
            ]
            found.append(max(fitting, key=_age_order))
        return found


class LogReader:
    """Reads the descriptions of all files of the archived log in some folders.

    There can be a file for each minute of some weeks. So only the paths and the ends of the
    stretches stay in memory.
    """

    def __init__(self, folders: Iterable[Path]) -> None:
        self.count = self.bytes = 0
        """Number and size of the files that can be read."""
        self.damaged: list[DamagedData] = []
        self.stretches: dict[str, list[tuple[int, Stretch]]] = defaultdict(list)
        """The stretches of each cluster epoch, with their partitions."""
        for folder in folders:
            by_host: dict[str, list[Path]] = defaultdict(list)
            for path in log_paths(folder):
                by_host[host_in(path)].append(path)
            for files in by_host.values():
                self._read(files)

    def _read(self, files: Sequence[Path]) -> None:
        """Read the descriptions of one host's files, and join consecutive ranges into stretches."""
        open_ones: dict[tuple[str, int], Stretch] = {}
        for place, path in enumerate(files):
            try:
                file = unless_removed(path)
            except DamagedData as error:
                self.damaged.append(error)
                continue
            if file is None:
                continue
            self.count += 1
            self.bytes += file.size
            cluster_epoch = file.info.cluster_epoch
            for entries in file.info.ranges:
                key = cluster_epoch, entries.partition
                stretch = open_ones.get(key)
                if stretch is None or not stretch.add(entries, place):
                    open_ones[key] = stretch = Stretch(entries, files, place)
                    self.stretches[cluster_epoch].append((entries.partition, stretch))


class Archive:
    """All archived logs and backups in some folders."""

    def __init__(self, folders: Sequence[Path], cluster_epoch: str = "") -> None:
        """Read the descriptions of all files. Each folder must have a backup. With `cluster_epoch`,
        use only the backups of this cluster epoch."""
        self.log = LogReader(folders)
        self.histories: list[History] = []
        """The histories of this cluster, the one with the newest backup first."""
        histories: dict[str, History] = {}
        found, _ = all_manifests(folders, cluster_epoch)
        for folder, manifest in found:
            history = histories.get(manifest.cluster_epoch)
            if history is None:
                history = History(
                    manifest.cluster_epoch, manifest.partition_count, _forks_of(folder, manifest)
                )
                history.add_log(self.log.stretches[manifest.cluster_epoch])
                histories[manifest.cluster_epoch] = history
                self.histories.append(history)
            history.add_backup(folder, manifest)
        by_time = [
            histories[one.cluster_epoch] for one in latest_times_first(one for _, one in found)
        ]
        self._preferred = list(dict.fromkeys([*by_time, *self.histories]))
        """The order in which histories are searched for a moment. If a cluster was replaced because
        its clock was ahead, its log also covers the moments of the new cluster."""
        self.periods = _joined([one for history in self.histories for one in history.periods()])
        """All times that can be restored, the oldest first."""

    def until(self, manifest: Manifest) -> int | None:
        """Return the time up to which every moment after this backup can be restored, or None if
        there is no such moment."""
        # A backup that waited for a storage node has entries from after its time.
        newest_ms = max([ms_of(one.clock) for one in manifest.partitions], default=0)
        at_ms = max(round(manifest.at.timestamp()), newest_ms // 1_000) * 1_000
        for period in self.periods:
            if period.start_ms < at_ms + 1_000 <= period.end_ms:
                return period.end_ms
        return None

    def latest(self) -> list[Base]:
        """Return for each partition the newest backup that the archived log continues.

        The list is empty if a partition has no such backup. The choice ignores the current time,
        because timestamps stay in the future after a clock was ahead.
        """
        if not self.histories:
            return []
        history = self.histories[0]
        bases = [history.bases[number] for number in range(history.partition_count)]
        if history.forks:  # The log after an earlier backup can be from before a rollback.
            bases = [
                [one for one in own if _forks_of(*one.source[:2]) >= history.forks] for own in bases
            ]
        return [max(own, key=_age_order) for own in bases] if all(bases) else []

    def bases_at(self, at_ms: int) -> list[Base]:
        """Return a base backup for each partition, to restore this moment.

        Raise `UsageError` or `DamagedData` if the moment cannot be restored.
        """
        for history in self._preferred:
            if any(one.start_ms <= at_ms <= one.end_ms for one in history.periods()):
                return history.bases_at(at_ms)
        raise self._refusal(f"The state of {text_of(at_ms)} cannot be restored.")

    def _refusal(self, what: str) -> UsageError | DamagedData:
        """Return the error for a moment that cannot be restored, with the periods that can."""
        periods = self.periods
        shown = ", ".join(map(str, periods[-_SHOWN_MAX:]))
        if periods:
            hint = f"These moments can be restored: {shown}."
        else:
            hint = (
                "Only the moments of backups can be restored: leave out --at, or name a backup with"
                " --name. `zmqim backup follow` archives the log from now on."
            )
        if self.log.damaged:
            error = self.log.damaged[0]
            return DamagedData(f"{what} {error.what}", path=error.path, hint=hint)
        return UsageError(what, hint=hint)


def host_in(path: Path) -> str:
    """Return the host in the name of a file: ``20261221-103000-host-1.log``, or without a host."""
    name = path.stem
    start = len(UNTIL) if name.startswith(UNTIL) else TIME_LENGTH
    return name[start + 1 :]


def log_paths(folder: Path) -> list[Path]:
    """Return the files of the archived log in a backup folder, the oldest first."""
    return own_files(folder / LOG, f"{NAME}|{UNTIL}(-{PLAIN_NAME})?", SUFFIX, MAGIC)


def unless_removed(path: Path) -> LogFile | None:
    """Return a file of `log_paths`, or None if `zmqim backup remove` has removed it meanwhile.

    Raise `DamagedData` if the file is corrupt.
    """
    try:
        return LogFile(path)
    except DamagedData:
        if path.exists():
            raise
        return None


def _forks_of(folder: Path, manifest: Manifest) -> frozenset[str]:
    """Return the ids of the forks that happened before this backup."""
    return frozenset(one.id for one in read_forks([folder / ROWS / manifest.name]))


def _age_order(base: Base) -> tuple[int, datetime, int]:
    """Return a sort key that is highest for the newest base backup: the timestamp of its last
    entry, then its time, then the end of its archived log."""
    return base.source.partition.clock, base.source.manifest.at, base.run.until_ms


def _joined(periods: Iterable[Period]) -> list[Period]:
    """Return the periods in order, with overlapping periods put together."""
    found: list[Period] = []
    for one in sorted(periods):
        if one.end_ms < one.start_ms:
            continue
        if found and one.start_ms <= found[-1].end_ms + 1:
            found[-1] = Period(found[-1].start_ms, max(found[-1].end_ms, one.end_ms))
        else:
            found.append(one)
    return found


def _common(some: list[Period], others: list[Period]) -> list[Period]:
    """Return the intersection of two lists of periods."""
    found = [
        Period(max(one.start_ms, two.start_ms), min(one.end_ms, two.end_ms))
        for one in some
        for two in others
    ]
    return _joined(found)
