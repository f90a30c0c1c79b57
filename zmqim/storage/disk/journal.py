"""Keeps the logs of all partitions in a series of LevelDB folders, from ``raft/g000001/`` on.

**Databases.** Each folder is one journal database. Batches go to the newest one. When it has
reached its maximum size, the journal begins a new folder with one synced batch: every extent, hard
state, replica meta and peer, and the READY row.

The oldest database is removed as a whole folder when newer ones have all its live entries. So
almost nothing is ever deleted from a LevelDB. If there are more than two databases, each batch
also copies some live entries of older ones into the newest one, from high indexes to low ones.

**Finding an entry.** The new entries of a batch form *runs*: rows with consecutive entries of one
log. In each database, the live runs of a partition follow each other without gaps. The *start* is
the lowest index that the partition has in the database. Entry i is in the newest database whose
start is not above i, in the last run that begins at i or before. So replaced entries must not stay
in the newest database: they are deleted, or a new database begins.

**The length of a log.** An ``E`` row stores a log's extent, the range of its live entries. `last`
is the higher one of two numbers: the `last` in the newest database's ``E`` row, and the end of the
last run there. So a log that only grows needs no new ``E`` row. Example: the ``E`` row says 1 to
100, and later batches add runs up to entry 130. Then `last` is 130. Three facts make this rule
right after each batch, and so after a crash too:

- No run in the newest database goes beyond `last`. If a batch lowers `last` or replaces entries,
  it also deletes or cuts the runs beyond. If they are too large for that, a new database begins
  first, without runs.
- The ``E`` row has the `last` of its own time. Since then the log only grew, and its last run ended
  at `last` each time.
- The last run can end below the `last` of the ``E`` row only if all runs there are dead. That
  happens when a snapshot goes beyond the old end.
"""

from __future__ import annotations

import re
import shutil
from contextlib import ExitStack
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from typing import Final

from zmqim.base.disk.files import create_folder, disk_errors
from zmqim.errors import DamagedData, ZmqimError
from zmqim.limits import KB, MB, WRITE_BUFFER_BYTES
from zmqim.storage.disk.folder.damage import damaged
from zmqim.storage.disk.folder.quarantine import set_store_aside
from zmqim.storage.disk.interface import JournalBatch, LoadedPartition, Rows
from zmqim.storage.disk.keys import (
    ENTRY_TAG,
    READY_KEY,
    JournalState,
    entries_in,
    entry_key,
    extents_beside,
    first_new,
    index_of,
    number_body,
    rows_of,
    run_of,
    runs_of,
)
from zmqim.storage.disk.leveldb.database import (
    LevelFolder,
    LevelOptions,
    create_level_folder,
    is_created,
    remove_some,
    set_dead,
)

JOURNAL_DATABASE_BYTES = 256 * MB
"""Size at which a storage begins a new journal database."""

JOURNAL_CACHE_BYTES: Final = 8 * MB
JOURNAL_OPEN_FILES_MAX: Final = 128
"""Maximum number of open files for each database. When reached: LevelDB closes a table, and opens
it again when needed."""
DATABASES_KEPT: Final = 2
"""Number of databases above which batches copy entries of older ones."""
CARRY_BYTES: Final = 64 * KB
"""Size of the copied live entries at which a batch is full, beyond the batch's own size."""
SHRUNK_BYTES: Final = 1 * MB
"""Size of the moved entries at which one call of `shrink` ends."""
CUT_BYTES_MAX = 1 * MB
"""Maximum size of the dead entries that a batch deletes from the newest database. When
reached: a new database begins instead, because deleting the entries would delay all
partitions. (Tests change this maximum.)"""
ROW_OVERHEAD_BYTES: Final = 40
"""Estimated bytes of a row beside its body."""

_NAME: Final = re.compile(r"g(\d{6,})")
_NEVER: Final = 2**64
Row = tuple[bytes, bytes]


@dataclass(slots=True)
class JournalDatabase:
    """One folder of the journal. `starts` has the lowest index of each partition
    with entries in the folder."""

    number: int
    folder: LevelFolder
    bytes_used: int
    starts: dict[int, int] = field(default_factory=dict)


def open_journal(
    folder: Path,
    *,
    create: bool = False,
    database_bytes: int = JOURNAL_DATABASE_BYTES,
    write_buffer_bytes: int = WRITE_BUFFER_BYTES,
) -> LevelJournal:
    """Open all databases of the journal. A new database begins after `database_bytes`. `create`
    makes missing parts, so use it only at the first start, before the storage can have acknowledged
    entries."""
    options = LevelOptions(
        write_buffer_bytes=write_buffer_bytes,
        bloom_bits=0,
        cache_bytes=JOURNAL_CACHE_BYTES,
        open_files_max=JOURNAL_OPEN_FILES_MAX,
    )
    if create:
        create_folder(folder)
    if not folder.is_dir():
        raise damaged(folder, "is missing")
    with ExitStack() as opened:
        databases = []
        for number in _numbers_to_open(folder, create):
            level = LevelFolder(folder / _name(number), options)
            opened.callback(level.close)
            databases.append(JournalDatabase(number, level, level.bytes_used()))
        _set_unready_aside(databases, folder, create)
        if not databases and not create:
            raise damaged(folder, "holds no generation of the journal")
        journal = LevelJournal(folder, options, database_bytes, databases)
        opened.pop_all()
    return journal


def journal_databases_in(folder: Path) -> list[Path]:
    """Return the folders of the databases, oldest first, and tidy up after a crash."""
    return [folder / _name(number) for number in _numbers_to_open(folder, False)]


class LevelJournal:
    """A `Journal` on LevelDB. After a failed write it must be opened again."""

    def __init__(
        self,
        folder: Path,
        options: LevelOptions,
        database_bytes: int,
        databases: list[JournalDatabase],
    ) -> None:
        """The `databases` are open and READY, oldest first. Without any, create the first one.
        `_pins` has the partitions whose live entries keep the oldest database from being
        removed."""
        self._folder = folder
        self._options = options
        self._database_bytes = database_bytes
        self._databases = databases
        self._dead: list[Path] = []
        """Folders that are being removed, step by step."""
        self._shrinking_to: int | None = None
        """Number of the database that will be the oldest when `shrink`
        is done, if it has begun."""
        self._state = JournalState()
        if databases:
            self._recover()
            self._pins = self._pins_of_oldest()
        else:
            self._roll()

    def torn_files(self) -> list[Path]:
        """Return the files whose incomplete last record was cut off when the journal opened."""
        return [path for one in self._databases for path in one.folder.torn_files]

    def lost_end(self) -> DamagedData | None:
        """Return an error if LevelDB has lost synced batches at the end of the newest database,
        else None. The durable mark, which records only the ends of the logs, cannot show this loss
        if the batches had only votes."""
        newest = self._databases[-1].folder
        return (
            damaged(newest.path, "lacks batches that were synced") if newest.lacks_changes else None
        )

    def load(self) -> dict[int, LoadedPartition]:
        return self._state.loaded()

    def peers(self) -> dict[bytes, int]:
        """Return the highest incarnation (number of the run) seen of each other storage, by node
        uuid."""
        return dict(self._state.peers)

    def write(self, batch: JournalBatch) -> None:
        """Write `batch` to the newest database in one synced write. Also copy some live entries of
        older databases, and remove the databases that are no longer needed.

        First begin a new database (`_roll`) if the newest one is full, or if deleting its replaced
        entries costs too much. `_pins` has the partitions that still need the oldest database, and
        `_dead` the folders that are being deleted step by step.
        """
        if self._databases[-1].bytes_used >= self._database_bytes:
            self._roll()
        rows = self._cut_dead(batch)
        if rows is None:
            self._roll()
            rows = []
        newest = self._databases[-1]
        starts = newest.starts
        for partition, entries in batch.entries.items():
            assert entries, f"partition {partition} has none"
            index = first_new(batch, partition)
            if index < starts.get(partition, _NEVER):
                starts[partition] = index
            for run in runs_of(entries):
                rows.append((entry_key(partition, index), run_of(run)))
                index += len(run)
        rows += rows_of(batch, extents_beside(batch, self._state.extents))
        size = ROW_OVERHEAD_BYTES * len(rows)
        for _, body in rows:
            if body is not None:
                size += len(body)
        # If the write fails, this state is wrong, but the journal cannot be used any more.
        self._state.take(batch)
        moved = batch.extents.keys() & self._pins
        if self._pins and len(self._databases) > DATABASES_KEPT:
            carried = self._carry(CARRY_BYTES + size)
            moved |= carried.keys()
            rows += [row for found in carried.values() for row in found]
        newest.folder.write(rows)
        newest.bytes_used += size
        if moved:
            self._pins -= {partition for partition in moved if not self._is_pinned(partition)}
        while not self._pins and len(self._databases) > 1:
            self._drop_oldest()
        if self._dead and remove_some(self._dead[0]):
            del self._dead[0]

    def write_back(self) -> int:
        """Begin to write the new parts of LevelDB's unfinished tables to the disk, and return their
        size in bytes."""
        # An older database may still finish its last table.
        return sum([database.folder.write_back() for database in self._databases])

    def tables(self) -> list[Path]:
        return [table for database in self._databases for table in database.folder.tables()]

    def shrink(self) -> bool:
        """Do one step of copying all live entries into a new database and removing the older ones.
        Return True when nothing is left to do.

        `_pins` has the partitions that still need the oldest database, and `_dead` the folders that
        are being deleted step by step.
        """
        if self._shrinking_to is None:
            self._shrinking_to = self._databases[-1].number + 1
            self._roll()
        if self._pins:
            carried = self._carry(SHRUNK_BYTES)
            self._databases[-1].folder.write([row for rows in carried.values() for row in rows])
            self._pins -= {partition for partition in carried if not self._is_pinned(partition)}
        while not self._pins and len(self._databases) > 1:
            self._drop_oldest()
        if self._dead and remove_some(self._dead[0]):
            del self._dead[0]
        is_done = not self._dead and self._databases[0].number >= self._shrinking_to
        if is_done:
            self._shrinking_to = None
        return is_done

    def read(self, partition: int, first: int, last: int, bytes_max: int) -> list[bytes]:
        """Return the entries `first` to `last`, from the databases that hold them. The result ends
        early with the entry that reaches `bytes_max`."""
        extent = self._state.extents[partition]
        assert extent.first <= first <= last + 1, f"{first} to {last} of {extent}"
        assert last <= extent.last, f"{first} to {last} of {extent}"
        bodies: list[bytes] = []
        bytes_left = max(bytes_max, 1)
        while first <= last and bytes_left > 0:
            folder, lowest, highest = self._holder(partition, first)
            stop = min(last, highest) + 1
            found = _run_with(folder, partition, lowest, first)
            while found and bytes_left > 0:
                for key, run in found:
                    begin = index_of(key)
                    entries = _entries(folder, run, stop - begin)[max(first - begin, 0) :]
                    if begin > first or not entries:
                        raise _lacking(folder, partition, first)
                    for body in entries:
                        bodies.append(body)
                        first += 1
                        bytes_left -= len(body)
                        if bytes_left <= 0:
                            return bodies
                found = folder.scan(
                    entry_key(partition, first), entry_key(partition, stop), bytes_max=bytes_left
                )
            if first < stop and bytes_left > 0:
                raise _lacking(folder, partition, first)
        return bodies

    def bytes_used(self) -> int:
        return sum(database.bytes_used for database in self._databases)

    def close(self) -> None:
        for database in self._databases:
            database.folder.close()

    def _recover(self) -> None:
        """Read the state from the newest database: all rows before and after the keys of entries.
        Find each partition's start in each database and the real length of its log. Check that each
        log's first and last entry are there."""
        newest = self._databases[-1]
        rows = newest.folder.scan(b"", ENTRY_TAG)
        rows += newest.folder.scan(bytes([ENTRY_TAG[0] + 1]), b"\xff")
        try:
            self._state.read(rows)
        except ValueError as error:
            raise damaged(newest.folder.path, f"holds a wrong row: {error}") from error
        for database in self._databases:
            for partition in self._state.extents:
                lowest = database.folder.scan(
                    entry_key(partition, 0), entry_key(partition, _NEVER - 1), limit=1
                )
                if lowest:
                    database.starts[partition] = index_of(lowest[0][0])
        # Entries that were added after the ``E`` row show only in the runs.
        for partition, start in newest.starts.items():
            extent = self._state.extents[partition]
            last = _last_index_in(newest.folder, partition, start)
            if last > extent.last:
                self._state.extents[partition] = extent.up_to(last)
        for partition, extent in self._state.extents.items():
            if extent.first <= extent.last:
                self.read(partition, extent.first, extent.first, 1)
                self.read(partition, extent.last, extent.last, 1)

    def _roll(self) -> None:
        """Begin a new database, which is valid once its READY row is durable."""
        number = self._databases[-1].number + 1 if self._databases else 1
        path = self._folder / _name(number)
        create_level_folder(path, self._options)
        folder = LevelFolder(path, self._options)
        rows = rows_of(self._state.as_batch(), self._state.extents)
        rows.append((READY_KEY, number_body(number)))
        try:
            folder.write(rows)
        except ZmqimError:
            folder.close()
            raise
        self._databases.append(JournalDatabase(number, folder, len(rows) * ROW_OVERHEAD_BYTES))
        self._pins = self._pins_of_oldest()

    def _holder(self, partition: int, index: int) -> tuple[LevelFolder, int, int]:
        """Return the folder that has entry `index`, and the lowest and the highest
        index to read from there."""
        highest = _NEVER
        for database in reversed(self._databases):
            start = database.starts.get(partition, _NEVER)
            if start <= index:
                return database.folder, start, highest
            highest = min(highest, start - 1)
        raise damaged(self._folder, f"does not hold entry {index} of partition {partition}")

    def _cut_dead(self, batch: JournalBatch) -> Rows | None:
        """Return the rows that delete or shorten the runs of the newest database whose entries
        `batch` replaces or truncates. Return None if these runs reach CUT_BYTES_MAX, because a new
        database is cheaper then."""
        rows: Rows = []
        bytes_left = CUT_BYTES_MAX
        extents = self._state.extents
        folder, starts = self._databases[-1].folder, self._databases[-1].starts
        emptied = []
        for partition in batch.extents:
            before = extents.get(partition)
            if before is None or partition not in starts:
                continue
            dead = first_new(batch, partition)
            if dead > before.last:
                continue
            found = folder.scan(
                entry_key(partition, dead),
                entry_key(partition, before.last + 1),
                bytes_max=bytes_left,
            )
            rows += [(key, None) for key, _ in found]
            bytes_left -= sum([len(run) for _, run in found])
            if bytes_left <= 0:
                return None
            if starts[partition] >= dead:
                emptied.append(partition)
                continue
            ((key, run),) = _run_with(folder, partition, starts[partition], dead - 1)
            rows.append((key, run_of(_entries(folder, run, dead - index_of(key)))))
        for partition in emptied:
            del starts[partition]
        return rows

    def _is_pinned(self, partition: int) -> bool:
        """Return True if some live entries of the partition are in the oldest database only."""
        extent = self._state.extents[partition]
        newer = [database.starts.get(partition, _NEVER) for database in self._databases[1:]]
        return extent.first < min(newer, default=_NEVER) and extent.first <= extent.last

    def _pins_of_oldest(self) -> set[int]:
        """Return the partitions that keep the oldest database from being removed."""
        return {partition for partition in self._state.extents if self._is_pinned(partition)}

    def _carry(self, bytes_max: int) -> dict[int, Rows]:
        """Return about `bytes_max` of live entries from older databases, as rows to write into the
        newest one, by partition. Take only partitions that still need the oldest database
        (`_pins`). The newest database's starts and size already count the rows, so the caller must
        write them."""
        starts = self._databases[-1].starts
        carried: dict[int, Rows] = {}
        bytes_left = bytes_max
        for partition in sorted(self._pins):
            extent = self._state.extents[partition]
            # Continue downward from the start, so that the live runs never have a gap.
            index = min(starts.get(partition, _NEVER), extent.last + 1) - 1
            while index >= extent.first and bytes_left > 0:
                folder, lowest, _ = self._holder(partition, index)
                found = folder.scan(
                    entry_key(partition, lowest),
                    entry_key(partition, index + 1),
                    reverse=True,
                    bytes_max=bytes_left,
                )
                if not found:
                    raise _lacking(folder, partition, index)
                for key, run in found:
                    begin = max(index_of(key), extent.first)
                    entries = _entries(folder, run, index + 1 - index_of(key))
                    entries = entries[begin - index_of(key) :]
                    if len(entries) != index + 1 - begin:
                        raise _lacking(folder, partition, index)
                    carried.setdefault(partition, []).append(
                        (entry_key(partition, begin), run_of(entries))
                    )
                    bytes_left -= len(run) + ROW_OVERHEAD_BYTES
                    index = begin - 1
                    starts[partition] = begin
                    if begin == extent.first:
                        break
            if bytes_left <= 0:
                break
        self._databases[-1].bytes_used += bytes_max - bytes_left
        return carried

    def _drop_oldest(self) -> None:
        """Close the oldest database, and queue its folder for removal."""
        oldest = self._databases.pop(0)
        oldest.folder.close()
        self._dead.append(set_dead(oldest.folder.path))
        self._pins = self._pins_of_oldest()


def _run_with(folder: LevelFolder, partition: int, lowest: int, index: int) -> list[Row]:
    """Return the row of the last run that begins at `index` or before.

    `lowest` is the partition's start in the folder.
    """
    found = folder.scan(
        entry_key(partition, lowest), entry_key(partition, index + 1), reverse=True, limit=1
    )
    if not found:
        raise _lacking(folder, partition, index)
    return found


def _last_index_in(folder: LevelFolder, partition: int, start: int) -> int:
    """Return the index of the partition's last entry in the folder, where its lowest index is
    `start`. `_NEVER - 2` stands for the highest possible index, and `len(run)` for all entries of
    the run."""
    ((key, run),) = _run_with(folder, partition, start, _NEVER - 2)
    index = index_of(key)
    entries = _entries(folder, run, len(run))
    if not entries:
        raise _lacking(folder, partition, index)
    return index + len(entries) - 1


def _entries(folder: LevelFolder, run: bytes, count: int) -> list[bytes]:
    """Return the first `count` entries of a run. Raise `DamagedData` if the run is malformed."""
    try:
        return entries_in(run, count)
    except ValueError as error:
        raise damaged(folder.path, f"holds a wrong run of entries: {error}") from error


def _lacking(folder: LevelFolder, partition: int, index: int) -> DamagedData:
    return damaged(folder.path, f"lacks entry {index} of partition {partition}")


def _name(number: int) -> str:
    return f"g{number:06d}"


def _numbers_to_open(folder: Path, create: bool) -> list[int]:
    """Return the numbers of the databases to open, oldest first. Raise `DamagedData` if there is a
    gap.

    Tidy up after a crash: delete ``.dead`` folders, and rename a newest folder whose creation did
    not finish. If it is the only folder, rename it only with `create`.
    """
    with disk_errors(folder):
        names = [entry.name for entry in folder.iterdir() if entry.is_dir()]
        for name in names:
            if name.endswith(".dead"):
                shutil.rmtree(folder / name)
    # Sort the numbers, because the name g1000000 comes before g999999.
    numbers = sorted(int(match.group(1)) for match in map(_NAME.fullmatch, names) if match)
    if numbers and not is_created(folder / _name(numbers[-1])) and (create or len(numbers) > 1):
        set_store_aside(folder / _name(numbers.pop()))
    for before, after in pairwise(numbers):
        if after != before + 1:
            raise damaged(folder / _name(before + 1), "is missing")
    return numbers


def _set_unready_aside(databases: list[JournalDatabase], folder: Path, create: bool) -> None:
    """Rename the newest database and remove it from `databases`, if a crash interrupted its
    creation. The only database is treated so only with `create`. Raise `DamagedData` if a database
    lacks its READY row for another reason, for example because LevelDB lost synced batches."""
    # A crash can leave a newest database without its READY row.
    for database in list(databases):
        ready = database.folder.get(READY_KEY)
        if ready == number_body(database.number):
            continue
        is_newest = database is databases[-1]
        was_ready = ready is not None or database.folder.lacks_changes
        if was_ready or not is_newest or not (create or len(databases) > 1):
            raise damaged(folder / _name(database.number), "is not a READY generation")
        database.folder.close()
        databases.remove(database)
        set_store_aside(folder / _name(database.number))
