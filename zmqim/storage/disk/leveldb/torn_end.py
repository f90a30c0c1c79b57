"""Cuts off the record that a power cut has torn at the end of a LevelDB log or manifest.

The size of a file can reach the disk before its data, and a later sector before an earlier one. So
a record that was not synced yet can have sectors of zeros. LevelDB takes that for corruption, and
does not open the folder.

Each record is synced before the next one begins. So a bad record is torn only if all of this holds:

- Each bad piece of the record has zeros up to the end of a sector. A flipped bit and garbage stay
  corruption.
- No later record begins after it.
- Nothing shows that it was synced. For a log, the file ``SYNCED`` would show that. For a manifest,
  LevelDB would have removed the files that the record replaces.

A whole last record of the manifest is unfinished too, if it names a missing table while all files
that it replaces are still there.

The cut bytes are not kept. Nobody was told that they are stored, and no erasure would reach them.
"""

from __future__ import annotations

import os
from mmap import ACCESS_READ, mmap
from pathlib import Path
from typing import Final

from zmqim.base.disk.files import disk_errors, sync_file
from zmqim.storage.disk.leveldb.log_records import BLOCK_BYTES, FIRST, FULL, HEADER, LAST, MIDDLE
from zmqim.storage.disk.leveldb.logs import BATCH
from zmqim.storage.disk.leveldb.manifest import (
    LevelDbManifest,
    current_manifest,
    numbered_files,
    read_manifest,
)
from zmqim.storage.disk.leveldb.synced_end import read_synced_end
from zmqim.storage.disk.leveldb.tables import crc32c, is_checksum
from zmqim.storage.disk.mark import SECTOR_BYTES

ZERO_END_BYTES_MIN: Final = 8
"""Minimum number of zeros at the end of a file that count as missing data, if they begin within a
sector. A whole record ends with fewer zeros, except by a rare chance."""
_CHECKSUM_BYTES: Final = 4


def cut_torn_ends(folder: Path) -> list[Path]:
    """Cut the torn ends of a closed folder, durably. Return the files that had one.

    This reads the files to their end, so call it only if the folder does not open.
    """
    torn: list[Path] = []
    with disk_errors(folder):
        for path, start in _torn_manifest(folder) + _torn_log(folder):
            os.truncate(path, start)
            sync_file(path)
            torn.append(path)
    return torn


def _torn_log(folder: Path) -> list[tuple[Path, int]]:
    """Return the newest write-ahead log and the offset at which to cut it, if its last record is
    torn and was not synced. Otherwise return an empty list."""
    # An opening that was interrupted can leave an empty log after the torn one.
    logs = [one for one in numbered_files(folder, ".log").items() if one[1].stat().st_size]
    if not logs:
        return []
    number, path = max(logs)
    with _mapped(path) as content:
        start = start_of_torn_record(content)
    synced = read_synced_end(folder)
    if start is None or (number, start) < (synced.log, synced.size):
        return []
    return [(path, start)]


def _torn_manifest(folder: Path) -> list[tuple[Path, int]]:
    """Return the manifest and the offset at which to cut it, if its last record is unfinished and
    the files of the earlier state still exist. Otherwise return an empty list. A record is
    unfinished if it is torn, or if it is whole but names a missing table."""
    path = current_manifest(folder)
    if path is None or not path.stat().st_size:
        return []
    names = set(os.listdir(folder))
    with _mapped(path) as content:
        pieces = _Pieces(content, False)
        start = pieces.skip_whole_records()
        if not pieces.is_torn(start):
            present = read_manifest(folder, end=start)
            if present is None or _tables_of(present) <= names or start < len(content):
                return []
            # LevelDB writes the record before it syncs the names of the record's tables.
            start = max(0, pieces.last_whole)
    before = read_manifest(folder, end=start)
    if before is None or not {f"{before.oldest_log:06d}.log", *_tables_of(before)} <= names:
        return []
    return [(path, start)]


def _tables_of(manifest: LevelDbManifest) -> set[str]:
    return {f"{number:06d}.ldb" for number in manifest.tables}


def _mapped(path: Path) -> mmap:
    with path.open("rb", buffering=BLOCK_BYTES) as file:
        return mmap(file.fileno(), 0, access=ACCESS_READ)


def start_of_torn_record(content: bytes | mmap) -> int | None:
    """Return the offset of the first bad record in a log, if that record looks torn."""
    pieces = _Pieces(content, True)
    start = pieces.skip_whole_records()
    return start if pieces.is_torn(start) else None


class _Pieces:
    """The pieces of the records in one file."""

    def __init__(self, content: bytes | mmap, has_batches: bool) -> None:
        """`has_batches` is True for a write-ahead log, whose records begin with a sequence number,
        and False for a manifest."""
        self._content = content
        self._size = len(content)
        self._has_batches = has_batches
        self.last_whole = -1
        """The offset of the last whole record before the first bad one, or -1."""

    def skip_whole_records(self) -> int:
        """Return the offset of the first record that is not whole, or the size of the file."""
        start = at = 0
        while True:
            kind, end = self._header(at)
            if not self._is_whole(at) or not _fits(kind, is_first=at == start):
                return min(start, self._size)
            at = _behind_padding(end)
            if kind in (FULL, LAST):
                self.last_whole, start = start, at

    def is_torn(self, start: int) -> bool:
        """Return True if the bytes from `start` on are one record in which sectors are missing.

        A record is one FULL piece, or the pieces FIRST, MIDDLE and LAST, and no piece crosses a
        block. Each bad piece must have a hole (zeros up to the end of a sector), and nothing may
        follow the record.
        """
        at, has_hole = start, False
        while at + HEADER.size <= self._size:
            kind, end = self._header(at)
            is_whole = self._is_whole(at)
            if not is_whole and self._has_hole(start, at, at + HEADER.size):
                # The length is lost, so the next piece that we can find begins the next block.
                if self._has_later_record(at):
                    return False
                at, has_hole = _end_of_block(at), True
                continue
            if not _fits(kind, is_first=at == start) or end > _end_of_block(at):
                return False
            if not is_whole and end <= self._size:
                if not self._has_hole(start, at, end):
                    return False
                has_hole = True
            if kind in (FULL, LAST):
                return has_hole and end >= self._size
            at = _behind_padding(end)
        return has_hole

    def _header(self, at: int) -> tuple[int, int]:
        """Return the kind of the piece at this offset, and the offset of its end. The kind is 0,
        which no piece has, if the file ends within the header."""
        if at + HEADER.size > self._size:
            return 0, at + HEADER.size
        _, length, kind = HEADER.unpack_from(self._content, at)
        return kind, at + HEADER.size + length

    def _is_whole(self, at: int) -> bool:
        """Return True if the piece at this offset is complete and has the right checksum."""
        end = self._header(at)[1]
        if end > min(self._size, _end_of_block(at)):
            return False
        checked = self._content[at + HEADER.size - 1 : end]
        return is_checksum(self._content[at : at + _CHECKSUM_BYTES], crc32c(checked))

    def _has_hole(self, start: int, low: int, high: int) -> bool:
        """Return True if some bytes from `low` to `high` may have missed the disk: a sector there
        has only zeros, or the file ends with zeros that reach into the range. `start` is the offset
        of their record. The bytes before it were synced, so they do not count."""
        for sector in range(low - low % SECTOR_BYTES, high, SECTOR_BYTES):
            if not any(self._content[max(sector, start) : sector + SECTOR_BYTES]):
                return True
        zeros_from = min(high - 1, self._size - ZERO_END_BYTES_MIN)
        return not any(self._content[max(zeros_from, start) :])

    def _has_later_record(self, at: int) -> bool:
        """Return True if a record begins after this offset, in the same block."""
        for later in range(at + 1, min(self._size, _end_of_block(at))):
            begins = self._header(later)[0] in (FULL, FIRST)
            if begins and self._is_whole(later) and self._can_follow(later):
                return True
        return False

    def _can_follow(self, later: int) -> bool:
        """Return True if the bytes at `later` can be a real record after the last whole one. A
        user's message can hold bytes that look like a record, but then the sequence number does not
        fit. It can rise by at most the distance in bytes, because each change takes more than one
        byte."""
        if not self._has_batches or self.last_whole < 0:
            return True
        known, found = self._sequence(self.last_whole), self._sequence(later)
        return known is None or found is None or 0 <= found - known <= later - self.last_whole

    def _sequence(self, at: int) -> int | None:
        """Return the sequence number of the batch that begins at this offset, or None if its first
        piece is too short."""
        if self._header(at)[1] < at + HEADER.size + BATCH.size:
            return None  # The number continues in the next block.
        sequence: int = BATCH.unpack_from(self._content, at + HEADER.size)[0]
        return sequence


def _fits(kind: int, *, is_first: bool) -> bool:
    """Return True if a piece of this kind can begin a record (`is_first`), or else continue one."""
    return kind in (FULL, FIRST) if is_first else kind in (MIDDLE, LAST)


def _end_of_block(at: int) -> int:
    return at - at % BLOCK_BYTES + BLOCK_BYTES


def _behind_padding(at: int) -> int:
    """Return the offset of the next piece: `at`, or the start of the next block if the rest of this
    block is too short for a header."""
    end = _end_of_block(at)
    return end if end - at < HEADER.size else at
