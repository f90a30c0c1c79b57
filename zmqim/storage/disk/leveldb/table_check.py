"""Checks a whole LevelDB table for the auditor, in short steps.

This module reads the file itself. LevelDB would return blocks from its cache, and it maps tables
into memory: if the disk cannot read a mapped page, the process ends.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from contextlib import suppress
from io import FileIO
from os import fstat
from pathlib import Path
from typing import Final

from zlib_ng.zlib_ng import crc32

from zmqim.base.disk.files import disk_errors
from zmqim.errors import DamagedData, DamagedRange
from zmqim.storage.disk.folder.damage import damaged
from zmqim.storage.disk.folder.unreadable import read_at
from zmqim.storage.disk.interface import END_OF_KEYS
from zmqim.storage.disk.leveldb.database import CRC_RESIDUE
from zmqim.storage.disk.leveldb.tables import (
    FOOTER_BYTES,
    MAGIC,
    SEQUENCE_BYTES,
    TRAILER_BYTES,
    crc32c,
    entries_of,
    is_checksum,
    varints,
)

STEP_BYTES: Final = 8_192
"""Maximum number of bytes whose checksum one step computes. Most blocks have about 4,000 bytes.
When reached: the next step continues."""
SKIPPED_MAX: Final = 32
"""Maximum number of blocks that one step skips. When reached: the next step continues."""
_VALUE: Final = 1
"""Kind of a write that is no deletion."""

IsNeeded = Callable[[bytes, bytes], bool]
"""A function of (low, high) that returns True if a row with a key above `low` and up to
`high` may still be needed."""


def check_table(table: Path, is_needed: IsNeeded) -> Iterator[int | DamagedRange]:
    """Compare the blocks and the rows of a table with their checksums.

    Yield the size of each checked or skipped part, or the corruption of a block. Blocks
    without needed rows are skipped.
    """
    with disk_errors(table), suppress(FileNotFoundError), FileIO(str(table)) as file:
        for part in _parts(file, table, is_needed):
            # A table that LevelDB has removed meanwhile is no corruption.
            if not isinstance(part, int) and not table.exists():
                return
            yield part


def _parts(file: FileIO, table: Path, is_needed: IsNeeded) -> Iterator[int | DamagedRange]:
    """Check the footer, the index and the filters of a table, and then each needed block of rows.
    Yield the size of each checked or skipped part, or (error, low key, high key) for corruption.

    The footer has four varints, then zeros and MAGIC: offset and size of the list of filters, and
    of the index. The index has a highest key and a location for each block.
    """
    damage: DamagedRange | None = None
    try:
        footer = read_at(file, table, max(0, _size(file) - FOOTER_BYTES), FOOTER_BYTES)
        numbers = list(varints(footer[: -len(MAGIC)], 0))
        is_whole = len(footer) == FOOTER_BYTES and footer[-len(MAGIC) :] == MAGIC
        if not is_whole or len(numbers) < 4 or any(number for number, _ in numbers[4:]):
            raise damaged(table, "was cut, or its last bytes are damaged")
        filters = yield from _block(file, table, numbers[0][0], numbers[1][0])
        index = yield from _block(file, table, numbers[2][0], numbers[3][0])
    except DamagedData as fault:
        damage = fault, b"", END_OF_KEYS
    if damage is not None:
        yield damage
        return
    for _, place in entries_of(filters):
        yield from _checked(file, table, place, b"", b"", has_rows=False)
    low, skipped, count = b"", 0, 0
    for key, place in entries_of(index):
        high = key[:-SEQUENCE_BYTES]
        if is_needed(low, high):
            yield from _checked(file, table, place, low, high, has_rows=True)
        else:
            skipped += _place(place)[1]
            count += 1
            if count == SKIPPED_MAX:
                yield skipped
                skipped = count = 0
        low = high
    yield skipped


def _checked(
    file: FileIO, table: Path, place: bytes, low: bytes, high: bytes, *, has_rows: bool
) -> Iterator[int | DamagedRange]:
    """Check the block whose offset and size are encoded in `place`. Yield the sizes of the checked
    parts, or the error with the block's keys `low` and `high`."""
    offset, size = _place(place)
    try:
        block = yield from _block(file, table, offset, size)
        if has_rows:
            _check_rows(table, block)
        return
    except DamagedData as fault:
        damage = fault, low, high
    yield damage


def _block(file: FileIO, table: Path, offset: int, size: int) -> Generator[int, None, bytes]:
    """Read a block, verify its checksum in steps, and return its content. Yield the size of each
    step. The checksum also covers the type byte after the content. Raise `DamagedData` if it is
    wrong."""
    what = f"has a damaged block at byte {offset}"
    if offset + size + TRAILER_BYTES > _size(file):
        raise damaged(table, what)
    block = read_at(file, table, offset, size + TRAILER_BYTES)
    crc, start, end = 0, 0, size + 1
    while end - start > STEP_BYTES:
        crc = crc32c(block[start : start + STEP_BYTES], crc)
        start += STEP_BYTES
        yield STEP_BYTES
    if not is_checksum(block[end:], crc32c(block[start:end], crc)):
        raise damaged(table, what)
    yield end - start
    return block[:size]


def _check_rows(table: Path, block: bytes) -> None:
    """Raise `DamagedData` if a row in the block has a wrong checksum. LevelDB ends each key with 8
    bytes, of which the first tells a value from a deletion. A deletion has no checksum."""
    for key, framed in entries_of(block):
        name = key[:-SEQUENCE_BYTES]
        # Each row also has our own checksum, which covers the key
        # (`zmqim.storage.disk.leveldb.database`).
        if key[-SEQUENCE_BYTES] == _VALUE and crc32(framed, crc32(name)) != CRC_RESIDUE:
            raise damaged(table, f"holds a row whose checksum is wrong: key {name.hex()}")


def _place(body: bytes) -> tuple[int, int]:
    """Decode a block handle of LevelDB: (offset, size)."""
    numbers = varints(body, 0)
    return next(numbers)[0], next(numbers)[0]


def _size(file: FileIO) -> int:
    return fstat(file.fileno()).st_size
