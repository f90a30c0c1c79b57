"""Finds the newest rows of each old partition that can still be read.

They are in a later backup, at the end of the archived log, or in a data folder of the old cluster.
Only the same birth counts, because another life of the cluster never had the restored links and
tokens. A source that cannot be read does not stop a restore: the next older source takes its place.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

from zmqim.backup.folder import Manifest, Source, all_manifests
from zmqim.backup.log.archive import Archive
from zmqim.backup.log.replay import partition_at_end
from zmqim.backup.restoring.stopped import StoppedStorage, stopped_storage
from zmqim.backup.rows_file import read_rows
from zmqim.errors import ZmqimError
from zmqim.ids import ms_of
from zmqim.store.folder.files import disk_errors
from zmqim.store.folder.identity import read_birth
from zmqim.store.folder.names import BIRTH_NAME
from zmqim.store.stopped.entries import entries_of, permission_errors


class LaterRows(NamedTuple):
    """The newest rows of all partitions."""

    sources: list[Source]
    """For each partition: later rows, or else the restored ones."""
    until_ms: int
    """The time up to which no partition lacks a change."""
    faults: list[str]
    """A sentence for each source that could not be read."""


class _Candidate(NamedTuple):
    """One state of a partition. `applied` is the index of its last log entry."""

    applied: int
    until_ms: int
    read: Callable[[], Source]


def later_rows(
    restored: Sequence[Source],
    backups: Sequence[Path],
    old_data: Sequence[Path],
    place: Path,
    progress: Callable[[int], None],
) -> LaterRows:
    """Return the newest rows that follow the `restored` ones, from these folders of backups and
    data folders. Rows that no backup has are written into the folder `place`."""
    with ExitStack() as opened:
        search = _Search(restored[0].manifest, place)
        search.add_backups(backups)
        search.add_archive(backups, progress)
        for folder in old_data:
            search.add_data_folder(folder, opened)
        newest = [search.newest(one) for one in restored]
    faults = list(dict.fromkeys(search.faults))
    return LaterRows([source for source, _ in newest], min(ms for _, ms in newest), faults)


def is_data_of(data: Path, birth: str) -> bool:
    """Return True if a data folder has a storage of the cluster with this `Manifest.birth`."""
    return any(_has_birth(one, birth) for one in _storages_in(data))


class _Search:
    def __init__(self, restored: Manifest, place: Path) -> None:
        self.faults: list[str] = []
        self._restored = restored
        self._place = place
        self._candidates: dict[int, list[_Candidate]] = defaultdict(list)

    def add_backups(self, folders: Sequence[Path]) -> None:
        with self._noting_faults():
            for folder, manifest in all_manifests(folders)[0]:
                for one in manifest.partitions if manifest.birth == self._restored.birth else ():
                    read = partial(_checked, Source(folder, manifest, one))
                    self._candidates[one.id].append(_Candidate(one.applied, _ms(manifest), read))

    def add_archive(self, folders: Sequence[Path], progress: Callable[[int], None]) -> None:
        with self._noting_faults():
            for history in Archive(folders).histories:
                if history.birth != self._restored.birth:
                    continue
                for bases in filter(None, history.bases.values()):
                    base = max(bases, key=lambda one: (one.run.last, one.source.partition.applied))
                    place = self._place / "archive"
                    read = partial(partition_at_end, base, history.partition_count, place, progress)
                    candidate = _Candidate(base.run.last, base.until_ms, read)
                    self._candidates[base.run.partition].append(candidate)

    def add_data_folder(self, data: Path, opened: ExitStack) -> None:
        """Add the storages of a data folder. They stay open until `opened` closes."""
        folders: list[Path] = []
        with self._noting_faults():
            folders = _storages_in(data)
        for folder in folders:
            with self._noting_faults():
                if not _has_birth(folder, self._restored.birth):
                    continue
                storage = opened.enter_context(stopped_storage(folder, allows_losses=True))
                if storage is None:
                    continue
                for number, end in storage.ends.items():
                    # The log of a damaged partition can lack its last entries.
                    stamp = end.hlc if number in storage.damaged else storage.newest
                    read = partial(self._written, storage, number)
                    self._candidates[number].append(_Candidate(end.entry, ms_of(stamp), read))

    def newest(self, restored: Source) -> tuple[Source, int]:
        """Return the newest rows of a partition, and the time up to which they lack nothing."""
        own = restored.partition
        candidates = self._candidates[own.id]
        found = restored
        for one in sorted(candidates, key=lambda one: -one.applied):
            if one.applied <= own.applied:
                break
            with self._noting_faults():
                later = one.read()
                # A cluster that went on with an old copy of its data uses log indexes twice.
                if later.partition.clock > own.clock:
                    found = later
                    break
        times = [one.until_ms for one in candidates if one.applied == found.partition.applied]
        return found, max([_ms(restored.manifest), *times])

    def _written(self, storage: StoppedStorage, number: int) -> Source:
        partition = storage.write_partition(number, self._place, storage.newest)
        return Source(storage.folder, self._restored, partition)

    @contextmanager
    def _noting_faults(self) -> Iterator[None]:
        try:
            yield
        except ZmqimError as error:
            self.faults.append(error.what)


def _storages_in(data: Path) -> list[Path]:
    with disk_errors(data), permission_errors():
        entries = entries_of(data) if data.is_dir() else []
        return [one for one in entries if (one / BIRTH_NAME).exists()]


def _has_birth(storage: Path, birth: str) -> bool:
    record = read_birth(storage)
    return record is not None and record.digest.hex() == birth


def _checked(source: Source) -> Source:
    """Return the source. Raise `DamagedData` if the file of its rows is damaged."""
    next(read_rows(source.folder, source.partition.rows), None)
    return source


def _ms(manifest: Manifest) -> int:
    return round(manifest.at.timestamp() * 1_000)
