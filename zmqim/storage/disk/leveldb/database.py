"""One LevelDB folder, used so that no data is lost without an error.

With their default settings, LevelDB and plyvel lose data without an error
(docs/internals/storage.md has the measurements). This module prevents that:

- Every value has a frame with its own checksum over key and body. Reads also verify the checksums
  of LevelDB.
- Ranges are read with `raw_iterator`, because `iterator` ends early at corruption, without an
  error.
- Opening never creates a folder.
- Opening cuts off a record that a power cut has torn, but never a synced record.
- Our own lock guards the folder.
- After a failed write, a folder rejects reads and writes until it is opened again. LevelDB itself
  would append after the incomplete record and continue to acknowledge writes.

The frame of a value is ``version u8 | flags u8 | body | crc32 u32 little-endian``.
"""

from __future__ import annotations

import os
import re
import shutil
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path
from threading import Thread
from time import monotonic
from typing import Any, Final

import plyvel
from zlib_ng.zlib_ng import crc32

from zmqim.base.disk.files import (
    FileLock,
    create_folder,
    disk_errors,
    sync_file,
    sync_folder,
    write_file,
)
from zmqim.errors import (
    AlreadyRunning,
    DamagedData,
    DiskError,
    LaterData,
    UnreadableFile,
    UsageError,
    ZmqimError,
)
from zmqim.releases import CURRENT, V0_1, V0_2
from zmqim.storage.disk.folder.damage import damaged
from zmqim.storage.disk.folder.unreadable import check_readable
from zmqim.storage.disk.interface import END_OF_KEYS, Rows
from zmqim.storage.disk.leveldb.damaged_file import (
    file_in,
    file_of_failed_opening,
    files_around,
    key_ranges,
)
from zmqim.storage.disk.leveldb.logs import check_logs
from zmqim.storage.disk.leveldb.manifest import read_manifest
from zmqim.storage.disk.leveldb.synced_end import SyncRecorder, read_synced_end
from zmqim.storage.disk.leveldb.tables import damaged_table
from zmqim.storage.disk.leveldb.torn_end import cut_torn_ends
from zmqim.storage.disk.leveldb.write_back import WriteBack

CLEAN_NAME: Final = "CLEAN"
"""A file that marks a folder whose creation is finished and durable."""
FIRST_MARK: Final = V0_1.disk_mark
"""The disk mark (the version of the data format) of a new folder. The file CLEAN names the engine
and the mark: ``leveldb 3``."""
SEGMENTS_MARK: Final = V0_2.disk_mark
"""The mark of the rows once the storage has segments. Versions that know no segments must not open
these rows, because messages would be missing."""
_LAYOUT: Final = re.compile(rb"leveldb (\d{1,9})\n")
FRAME_HEADER: Final = b"\x01\x00"
"""First bytes of each frame: version 1, no flags."""
CRC_RESIDUE: Final = 0x2144DF1C
"""The crc32 of any bytes followed by their own crc32 in little-endian order."""
BLOCK_BYTES: Final = 4096
TABLE_BYTES: Final = 8 * 1024 * 1024
_BELOW_KEYS: Final = b"\x00"
SEARCH_SECONDS_MAX: Final = 5.0
"""Maximum time to find the file that a compaction found damaged. When reached:
the error names the folder."""
REMOVED_BYTES = TABLE_BYTES
"""Maximum number of bytes that one step removes from a dead folder, in some 3 ms. When reached: the
next step continues.

This is not `Final`, because tests change it.
"""


@dataclass(frozen=True, slots=True)
class LevelOptions:
    """Options of LevelDB."""

    write_buffer_bytes: int
    bloom_bits: int
    cache_bytes: int
    open_files_max: int
    table_bytes: int = TABLE_BYTES


def is_created(path: Path) -> bool:
    """Return True if `create_level_folder` has finished for the folder."""
    return (path / CLEAN_NAME).exists()


def create_level_folder(path: Path, options: LevelOptions) -> None:
    """Create an empty database, durably. Remove the files of an unfinished creation first. The
    marker file CLEAN shows that the creation has finished."""
    assert not is_created(path), f"{path} was created before"
    create_folder(path.parent)
    lock = _lock(path)
    try:
        with disk_errors(path):
            if path.exists():
                shutil.rmtree(path)
        _open(path, options, create=True).close()
        with disk_errors(path):
            for file in sorted(path.iterdir()):
                if file.name != "LOCK":
                    sync_file(file)
        # The marker comes last, when everything else is durable.
        write_file(path / CLEAN_NAME, _marker(FIRST_MARK))
        with disk_errors(path):
            sync_folder(path.parent)
    finally:
        lock.release()


def mark_segments(path: Path) -> None:
    """Record in the folder of the rows, durably, that some messages are in segment files. Releases
    that know no segments then refuse to open the rows."""
    raise_mark(path, SEGMENTS_MARK)


def raise_mark(path: Path, mark: int) -> None:
    """Raise the folder's disk mark (the version of its data format) to `mark`, durably, so that
    releases with a lower mark reject the folder. A mark never falls."""
    if mark > mark_of(path):
        write_file(path / CLEAN_NAME, _marker(mark))


def mark_of(path: Path) -> int:
    """Return the disk mark (the version of the data format) of a folder, or 0 if the file CLEAN,
    which holds it, is missing or damaged."""
    found = _LAYOUT.fullmatch((path / CLEAN_NAME).read_bytes()) if is_created(path) else None
    return 0 if found is None else int(found[1])


def refuse_later_mark(path: Path) -> None:
    """Raise `LaterData` if the folder's disk mark (format version) is of a later release."""
    try:
        mark = mark_of(path)
    except OSError:
        return  # Opening the folder reports this error.
    if mark > CURRENT.disk_mark:
        error = LaterData(path, "disk mark", mark, CURRENT.disk_mark)
        error.hint += (
            f" If no later version has run here, {path / CLEAN_NAME} is damaged: let its only line"
            f" be 'leveldb {FIRST_MARK}'."
        )
        raise error


def _marker(mark: int) -> bytes:
    """Return the content of the file CLEAN for the format version `mark`."""
    return b"leveldb %d\n" % mark


def repair_markers(path: Path, *, has_segments: bool, least_mark: int) -> DamagedData | None:
    """Check the files CURRENT, which names the manifest, and CLEAN, which has the disk mark (format
    version), in an open folder. Write a wrong file again, and return an error that describes it;
    None if both are right.

    `has_segments` says that some messages are in segments, and `least_mark` is the disk mark that
    the log versions of the partitions need. A higher mark that this release knows stays.
    """
    mark = max(least_mark, SEGMENTS_MARK if has_segments else FIRST_MARK)
    # The partition that raised the mark may have moved to another storage.
    if max(mark, SEGMENTS_MARK) < mark_of(path) <= CURRENT.disk_mark:
        mark = mark_of(path)
    wanted = {CLEAN_NAME: _marker(mark)}
    manifests = list(path.glob("MANIFEST-*"))
    if len(manifests) == 1:
        wanted["CURRENT"] = manifests[0].name.encode() + b"\n"
    fault = None
    for name, content in wanted.items():
        file = path / name
        if not file.exists() or file.read_bytes() != content:
            fault = damaged(file, "was missing or had wrong content")
            write_file(file, content)
    return fault


def set_dead(path: Path) -> Path:
    """Rename a closed database to ``.dead``, durably, and return the new path. `remove_some` then
    deletes the folder step by step."""
    dead = path.with_name(path.name + ".dead")
    with disk_errors(path):
        os.rename(path, dead)
        sync_folder(path.parent)
        _lock_path(path).unlink(missing_ok=True)
    return dead


def remove_some(dead: Path) -> bool:
    """Remove at most REMOVED_BYTES of a database folder that is no longer used, so that the step is
    short. Return True if the folder is gone."""
    with disk_errors(dead):
        file = next(dead.iterdir(), None)
        if file is None:
            dead.rmdir()
            return True
        size = file.stat().st_size
        if file.is_dir():  # LevelDB has no sub-folders, but the indexer of a NAS adds some.
            shutil.rmtree(file)
        elif size > REMOVED_BYTES:
            os.truncate(file, size - REMOVED_BYTES)
        else:
            file.unlink()
        return False


class LevelFolder:
    """An open LevelDB folder. Its rows are written in synced batches.

    Use it in one thread only. A forked child must not write: without LevelDB's background thread,
    the child would hang for ever at the next memtable.
    """

    def __init__(self, path: Path, options: LevelOptions) -> None:
        """Lock and open a folder that `create_level_folder` made. To detect lost batches, compare
        LevelDB's last sequence number with the one that was recorded after the last sync."""
        if not is_created(path):
            raise damaged(path, f"is blank or half made: it has no {CLEAN_NAME} marker")
        _check_layout(path)
        if not (path / "CURRENT").exists():
            raise damaged(path / "CURRENT", "is missing")
        self.path = path
        self._broken: str | None = None
        """The reason why this store rejects reads and writes until the
        folder is opened again, if any."""
        self._pid = os.getpid()
        self.torn_files: list[Path] = []
        """The files whose torn end was cut off at the opening."""
        with ExitStack() as opened:
            self._lock = _lock(path)
            opened.callback(self._lock.release)
            self._database = self._open_after_crash(options)
            opened.callback(self._database.close)
            # LevelDB has just written a new manifest, which has the last change of the logs.
            with disk_errors(path):
                manifest = read_manifest(path, 1)
            opened.pop_all()
        synced = read_synced_end(path).sequence
        sequence = synced if manifest is None else manifest.last_sequence
        self.lacks_changes = sequence < synced
        """True if LevelDB has dropped synced batches at the end of its log, without an error."""
        self._recorder = SyncRecorder(path, sequence)
        self._write_back = WriteBack(path)
        self._get = self._database.get
        self._snapshots: list[LevelSnapshot] = []
        self._compaction: Thread | None = None

    def _open_after_crash(self, options: LevelOptions) -> Any:
        """Open LevelDB. If the folder seems damaged, cut off the records that a power cut has left
        incomplete, and try once more."""
        try:
            check_logs(self.path)
            return _open(self.path, options, create=False)
        except UnreadableFile:
            raise  # Mapping such a file into memory would end the process with SIGBUS.
        except DamagedData:
            self.torn_files = cut_torn_ends(self.path)
            if not self.torn_files:
                raise
        check_logs(self.path)
        return _open(self.path, options, create=False)

    def get(self, key: bytes) -> bytes | None:
        """Return the body of a row without its frame, or None if there is no such row. Raise
        `DamagedData` if its checksum is wrong."""
        if self._broken is not None:
            raise self._given_up()
        try:
            framed: bytes | None = self._get(key, verify_checksums=True)
        except plyvel.Error as error:
            raise self._unreadable(error, key, key, reverse=False) from error
        if framed is None:
            return None
        if crc32(framed, crc32(key)) != CRC_RESIDUE or framed[:2] != FRAME_HEADER:
            raise self._bad_row(key)
        return framed[2:-4]

    def scan(
        self,
        start: bytes,
        stop: bytes,
        *,
        reverse: bool = False,
        limit: int | None = None,
        bytes_max: int | None = None,
    ) -> list[tuple[bytes, bytes]]:
        """Return (key, body) of the rows with `start` <= key < `stop`. The result ends after
        `limit` rows, or with the row that reaches `bytes_max`."""
        return self.scan_in(self._database, start, stop, reverse, limit, bytes_max)

    def snapshot(self) -> LevelSnapshot:
        if self._broken is not None:
            raise self._given_up()
        self._snapshots.append(LevelSnapshot(self, self._database.snapshot()))
        return self._snapshots[-1]

    def forget(self, snapshot: LevelSnapshot) -> None:
        """Stop tracking a snapshot that was closed."""
        self._snapshots.remove(snapshot)

    def scan_in(
        self,
        view: Any,
        start: bytes,
        stop: bytes,
        reverse: bool,
        limit: int | None,
        bytes_max: int | None,
    ) -> list[tuple[bytes, bytes]]:
        """Return (key, body) of the rows with `start` <= key < `stop` in `view`, which is the
        database or a snapshot. Verify the checksum of each row.

        The result ends after `limit` rows, or with the row whose body reaches `bytes_max`. In the
        counters, -1 means no limit, and 6 is the size of a frame.
        """
        if self._broken is not None:
            raise self._given_up()
        left = -1 if limit is None else limit
        bytes_left = -1 if bytes_max is None else bytes_max
        found: list[tuple[bytes, bytes]] = []
        if start >= stop or left == 0:
            return found
        iterator = view.raw_iterator(verify_checksums=True)
        step = iterator.prev if reverse else iterator.next
        try:
            _seek_first(iterator, start, stop, reverse)
            while iterator.valid():
                key = iterator.key()
                if key < start or key >= stop:
                    break
                framed = iterator.value()
                if crc32(framed, crc32(key)) != CRC_RESIDUE or framed[:2] != FRAME_HEADER:
                    raise self._bad_row(key)
                found.append((key, framed[2:-4]))
                left -= 1
                if bytes_left >= 0:
                    bytes_left = max(0, bytes_left - len(framed) + 6)
                if left == 0 or bytes_left == 0:
                    break
                step()
        except plyvel.Error as error:
            last = found[-1][0] if found else None
            low, high = (start, last or stop) if reverse else (last or start, stop)
            raise self._unreadable(error, low, high, reverse=reverse) from error
        finally:
            iterator.close()
        return found

    def write(self, rows: Rows) -> None:
        """Write the rows in one synced batch; a body of None deletes its key. Then record the
        batch's end in the file ``SYNCED``, so that a later loss of it shows. After a failure, the
        folder rejects reads and writes."""
        if self._broken is not None:
            raise self._given_up()
        assert os.getpid() == self._pid, "a forked process must not write to LevelDB"
        try:
            batch = self._database.write_batch(sync=True)
            put, checksum = batch.put, crc32
            for key, body in rows:
                if body is None:
                    batch.delete(key)
                else:
                    framed = FRAME_HEADER + body
                    put(key, framed + checksum(key + framed).to_bytes(4, "little"))
            self._recorder.prepare()
            batch.write()
            self._recorder.record(len(rows), is_compacting=self.is_compacting)
        except DiskError as error:
            self._broken = error.what
            raise
        except plyvel.Error as error:
            self._broken = _words(error)
            if _is_damage(error):
                raise self._found_by_compaction(error) from error
            raise self._given_up() from error

    def size_of(self, start: bytes, stop: bytes) -> int:
        """Return LevelDB's estimate of the bytes on disk for the keys from `start` to `stop`."""
        return int(self._database.approximate_size(start, stop))

    def write_back(self) -> int:
        """Let the kernel begin to write the new parts of a table that LevelDB is still producing,
        so that the table's final sync is short. Return their size in bytes."""
        return self._write_back.advance()

    def tables(self) -> list[Path]:
        """Return the table files that LevelDB has in use."""
        return list(key_ranges(self.path, self._table_list()))

    def renew_log(self) -> None:
        """Write the rows of the newest write-ahead log into a table. LevelDB then removes this log,
        and begins a new one. A compaction of a range without rows has this effect."""
        self._database.compact_range(start=_BELOW_KEYS, stop=_BELOW_KEYS)

    def bytes_used(self) -> int:
        size = 0
        with disk_errors(self.path), os.scandir(self.path) as entries:
            for entry in entries:
                # A compaction may remove a file during the count.
                with suppress(FileNotFoundError):
                    size += entry.stat().st_size
        return size

    def begin_compaction(self) -> None:
        """Start a full compaction in a thread, unless one runs, to free the space of deleted
        rows."""
        if not self.is_compacting:
            self._compaction = Thread(target=_compact, args=(self._database,), name="compaction")
            self._compaction.start()

    @property
    def is_compacting(self) -> bool:
        return self._compaction is not None and self._compaction.is_alive()

    def reopen(self, options: LevelOptions) -> None:
        """Open LevelDB again with other options. This blocks, so it is only for commands."""
        assert not self._snapshots, "a snapshot would end with its database"
        assert self._compaction is None, "another thread uses the database"
        if self._broken is not None:
            raise self._given_up()
        self._broken = "it could not be opened again"
        self._database.close()
        self._database = _open(self.path, options, create=False)
        self._get = self._database.get
        self._broken = None

    def close(self) -> None:
        for snapshot in list(self._snapshots):
            snapshot.close()
        if self._compaction is not None:
            self._compaction.join()
        self._broken = self._broken or "it was closed"
        self._database.close()
        self._write_back.close()
        self._recorder.close()
        self._lock.release()

    def _given_up(self) -> DiskError:
        """Return the error for a folder that is closed, or unusable after a failure."""
        return DiskError(
            f"{self.path} is not used any more: {self._broken}",
            hint="The process ends. Look at the disk (room, the kernel's log), then start again.",
        )

    def _bad_row(self, key: bytes) -> DamagedData:
        """Return the error for a row with a wrong checksum, with the tables that can hold the
        row."""
        what = f"holds a row whose checksum is wrong: key {key.hex()}"
        tables = self._tables(key, key)
        if len(tables) == 1:
            return damaged(tables[0], what)
        return damaged(self.path, what + _one_of(tables))

    def _unreadable(
        self, error: plyvel.Error, low: bytes, high: bytes, *, reverse: bool
    ) -> ZmqimError:
        """Return the error for a failed read between `low` and `high`: `DamagedData`, which names
        the damaged table if possible, or `DiskError`."""
        words = _words(error)
        if not _is_damage(error):
            return DiskError(
                f"{self.path} cannot be read: {words}",
                hint="Look at the disk and the kernel's log, then start again.",
            )
        what = f"cannot be read at {_keys_in_words(low, high)}: {words}"
        tables = self._tables(low, high)
        file = file_in(words) or damaged_table(tables, low, high, down=reverse)
        if file is None:
            # The reader went on past the range, because all rows near its end were deleted.
            far = (b"", high) if reverse else (low, END_OF_KEYS)
            file = damaged_table(self._tables(*far), *far, down=reverse)
        if file is not None:
            return damaged(file, what)
        return damaged(self.path, what + _one_of(tables))

    def _found_by_compaction(self, error: plyvel.Error) -> DamagedData:
        """Return the error for a write that failed because a compaction met a damaged file."""
        words = _words(error)
        what = f"was found damaged by a compaction: {words}"
        named = file_in(words)
        if named is not None:
            return damaged(named, what)
        # LevelDB does not say which file, so read the rows until the corruption shows again.
        deadline = monotonic() + SEARCH_SECONDS_MAX
        iterator = self._database.raw_iterator(verify_checksums=True)
        last = b""
        try:
            iterator.seek_to_first()
            while iterator.valid() and monotonic() < deadline:
                last = iterator.key()
                iterator.next()
        except plyvel.Error as again:
            found = self._unreadable(again, last, END_OF_KEYS, reverse=False)
            if isinstance(found, DamagedData):
                return damaged(Path(found.path), what)
        finally:
            iterator.close()
        return damaged(self.path, what)

    def _tables(self, low: bytes, high: bytes) -> list[Path]:
        """Return the table files that can hold keys from `low` to `high`."""
        return files_around(self.path, self._table_list(), low, high)

    def _table_list(self) -> str:
        """Return LevelDB's text that lists its tables with their key ranges."""
        tables: bytes = self._database.get_property(b"leveldb.sstables") or b""
        return tables.decode("latin-1")


class LevelSnapshot:
    """A `RowSnapshot` of a folder."""

    def __init__(self, folder: LevelFolder, snapshot: Any) -> None:
        self._folder = folder
        self._snapshot = snapshot
        self._is_open = True

    def scan(
        self,
        start: bytes,
        stop: bytes,
        *,
        limit: int | None = None,
        bytes_max: int | None = None,
    ) -> list[tuple[bytes, bytes]]:
        assert self._is_open, "the snapshot was closed"
        return self._folder.scan_in(self._snapshot, start, stop, False, limit, bytes_max)

    def close(self) -> None:
        if self._is_open:
            self._is_open = False
            self._snapshot.close()
            self._folder.forget(self)


def _compact(database: Any) -> None:
    """Write all tables anew, without deleted rows. `_BELOW_KEYS` and END_OF_KEYS sort before and
    after every real key."""
    # If the compaction meets corruption, the next write reports the corruption.
    with suppress(plyvel.Error):
        database.compact_range(start=_BELOW_KEYS, stop=END_OF_KEYS)
        # LevelDB merges a table only with others that overlap it. So make a table that reaches over
        # all keys, by deleting a key before and a key after them. Without a range, `compact_range`
        # leaves such a table alone.
        batch = database.write_batch(sync=True)
        for key in (_BELOW_KEYS, END_OF_KEYS):
            batch.delete(key)
        batch.write()
        for _ in range(2):
            database.compact_range(start=_BELOW_KEYS, stop=END_OF_KEYS)


def _check_layout(path: Path) -> None:
    """Raise an error unless the file CLEAN has a disk mark (format version) that this release
    reads."""
    refuse_later_mark(path)
    content = (path / CLEAN_NAME).read_bytes()
    if mark_of(path) >= FIRST_MARK:
        return
    wanted = _marker(FIRST_MARK).decode().strip()
    if not _LAYOUT.fullmatch(content):
        raise damaged(path / CLEAN_NAME, f"does not say {wanted!r}")
    # Another layout is not corruption, so nothing may be set aside for it.
    raise UsageError(
        f"{path} was made by another version of zmqim: it says {content.decode().strip()!r}, this"
        f" version reads {wanted!r}.",
        hint="Start the version that made the folder. Nothing was changed. If no other version has"
        f" run here, {path / CLEAN_NAME} is damaged: let its only line be {wanted!r}.",
    )


def _keys_in_words(low: bytes, high: bytes) -> str:
    if low == high:
        return f"key {low.hex()}"
    return f"keys from {low.hex()} to {high.hex()}" if low else f"keys up to {high.hex()}"


def _one_of(tables: list[Path]) -> str:
    """Return the end of an error message, with the tables that may be damaged."""
    return f"; in {' or '.join(map(str, tables[:4]))}" if tables else ""


def _seek_first(iterator: Any, start: bytes, stop: bytes, reverse: bool) -> None:
    """Move the iterator to the row at which a scan begins: the first key from `start` on, or with
    `reverse` the last key before `stop`."""
    if not reverse:
        iterator.seek(start)
        return
    iterator.seek(stop)
    if iterator.valid():
        iterator.prev()
    else:
        iterator.seek_to_last()


def _open(path: Path, options: LevelOptions, *, create: bool) -> Any:
    """Open the folder with plyvel, and turn its errors into ours."""
    try:
        return plyvel.DB(
            str(path),
            create_if_missing=create,
            error_if_exists=create,
            paranoid_checks=True,
            write_buffer_size=options.write_buffer_bytes,
            max_open_files=options.open_files_max,
            lru_cache_size=options.cache_bytes,
            block_size=BLOCK_BYTES,
            block_restart_interval=16,
            max_file_size=options.table_bytes,
            compression=None,
            bloom_filter_bits=options.bloom_bits,
        )
    except plyvel.Error as error:
        words = _words(error)
        if "lock " in words or "already held" in words:
            raise AlreadyRunning(f"{path} is in use by another program: {words}") from error
        if not _is_damage(error):
            check_readable(path)
            raise DiskError(
                f"{path} cannot be opened: {words}",
                hint="Look at the disk (room, permissions, the kernel's log), then start again.",
            ) from error
        file = file_of_failed_opening(path, words)
        raise damaged(file, f"is damaged, so {path} does not open: {words}") from error


def _is_damage(error: plyvel.Error) -> bool:
    """Return True if the content of the files is wrong, and False if the disk
    refused to read or write."""
    words = _words(error)
    return (
        not isinstance(error, plyvel.IOError)
        # LevelDB reports a missing table and a read after the end of a table as I/O errors.
        or "No such file" in words
        or words.endswith(": Invalid argument")
    )


def _lock_path(path: Path) -> Path:
    return path.with_name(path.name + ".lock")


def _lock(path: Path) -> FileLock:
    return FileLock(_lock_path(path), path)


def _words(error: plyvel.Error) -> str:
    """Return the message of a plyvel error as text."""
    words = error.args[0] if error.args else b""
    return words.decode(errors="replace") if isinstance(words, bytes) else str(words)
