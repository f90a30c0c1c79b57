"""Checks a whole log or manifest of LevelDB for the auditor, in short steps.

Logs and manifests have the same format (LevelDB's doc/log_format.md). LevelDB may be writing the
file at this moment, so its last record can be incomplete. A record only counts as damaged if it is
still wrong when it is read again after a pause.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator
from contextlib import suppress
from io import FileIO
from os import fstat
from pathlib import Path
from typing import Final, NamedTuple

from zmqim.base.disk.files import disk_errors
from zmqim.errors import DamagedData, DamagedRange
from zmqim.storage.disk.folder.damage import damaged
from zmqim.storage.disk.folder.unreadable import read_at
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.disk.leveldb.log_records import BLOCK_BYTES, FIRST, FULL, HEADER, LAST, MIDDLE
from zmqim.storage.disk.leveldb.logs import BATCH
from zmqim.storage.disk.leveldb.tables import crc32c, is_checksum

STEP_BYTES: Final = 8_192
"""Number of checked bytes after which a step ends."""
_CHECKSUM_BYTES: Final = 4


class _Place(NamedTuple):
    """The place that the check of a log has reached."""

    offset: int = 0
    head: bytes | None = None
    """The first bytes of a record that continues here. None between two records."""
    sequence: int | None = None
    """The sequence number of the next batch. None before the first batch."""


def check_log(log: Path, *, has_batches: bool) -> Iterator[int | DamagedRange]:
    """Compare all records of a log with their checksums. Yield the size of each part, or the first
    corruption.

    With `has_batches`, the records are batches of rows, and each of them must continue the sequence
    numbers of the one before. A manifest has other records. Corruption does not count if
    LevelDB has removed the file meanwhile. After a first failure, yield 0 as a pause, and read the
    block again.
    """
    damage: DamagedRange | None = None
    with disk_errors(log), suppress(FileNotFoundError), FileIO(str(log)) as file:
        place = _Place()
        end = fstat(file.fileno()).st_size
        while place.offset < end or place.head is not None:
            try:
                place = yield from _block(file, log, place, has_batches=has_batches)
                damage = None
                continue
            except DamagedData as fault:
                has_failed_before = damage is not None
                damage = fault, b"", END_OF_KEYS
            if has_failed_before:
                break
            yield 0
    # The file is closed by now, because callers may stop at the corruption.
    if damage is not None and log.exists():
        yield damage


def _block(
    file: FileIO, log: Path, place: _Place, *, has_batches: bool
) -> Generator[int, None, _Place]:
    """Check the records up to the end of a 32 KB block, and return the place after them. Yield the
    sizes of the checked parts. Raise `DamagedData` for a wrong checksum, order of pieces or
    sequence number.

    A record is one FULL piece, or the pieces FIRST, MIDDLE and LAST. `head` collects its first
    bytes, which for a batch are its first sequence number and its number of changes.
    """
    offset, head, sequence = place
    size = BLOCK_BYTES - offset % BLOCK_BYTES
    block = read_at(file, log, offset, size)
    at = unreported = 0
    while len(block) - at >= HEADER.size:
        _, length, kind = HEADER.unpack_from(block, at)
        end = at + HEADER.size + length
        begins = kind in (FULL, FIRST)
        if end > len(block) or not (begins or kind in (MIDDLE, LAST)) or begins != (head is None):
            raise damaged(log, f"has a damaged record at byte {offset + at}")
        checked = block[at + HEADER.size - 1 : end]
        crc = 0
        for start in range(0, len(checked), STEP_BYTES):
            part = checked[start : start + STEP_BYTES]
            crc = crc32c(part, crc)
            unreported += len(part)
            if unreported >= STEP_BYTES:
                yield unreported
                unreported = 0
        if not is_checksum(block[at : at + _CHECKSUM_BYTES], crc):
            raise damaged(log, f"has a damaged record at byte {offset + at}")
        head = ((head or b"") + checked[1 : 1 + BATCH.size])[: BATCH.size]
        if kind in (FULL, LAST):
            if has_batches and len(head) < BATCH.size:
                raise damaged(log, f"has a damaged record at byte {offset + at}")
            if has_batches:
                first, count = BATCH.unpack(head)
                if sequence not in (None, first):
                    raise damaged(log, f"lacks changes before byte {offset + at}")
                sequence = first + count
            head = None
        at = end
    if len(block) < size and (at < len(block) or not block):
        raise damaged(log, "was cut")
    yield unreported
    return _Place(offset + len(block), head, sequence)
