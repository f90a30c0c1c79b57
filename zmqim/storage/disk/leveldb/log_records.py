"""Reads the records of a write-ahead log or a manifest in a closed LevelDB folder.

Both kinds of file have the format that LevelDB's doc/log_format.md describes.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from struct import Struct
from typing import Final

from zmqim.base.disk.files import disk_errors
from zmqim.storage.disk.folder.unreadable import unreadable_file

BLOCK_BYTES: Final = 32_768
HEADER: Final = Struct("<IHB")
"""Layout of the header of each piece of a record: checksum, length and kind."""
FULL, FIRST, MIDDLE, LAST = range(1, 5)
"""Kinds of pieces. A record is one FULL piece, or begins with FIRST and ends with LAST."""


def records_of(path: Path, bytes_max: int, end: int | None = None) -> Iterator[bytes]:
    """Yield the first `bytes_max` bytes of each record, up to the first incomplete one or to the
    offset `end`."""
    with disk_errors(path), path.open("rb", buffering=BLOCK_BYTES) as file:
        left, head = path.stat().st_size if end is None else end, b""
        while left > 0:
            try:
                block = file.read(min(left, BLOCK_BYTES))
            except OSError as error:
                raise unreadable_file(path, error) from error
            left -= BLOCK_BYTES
            at = 0
            while at + HEADER.size <= len(block):
                _, length, kind = HEADER.unpack_from(block, at)
                at += HEADER.size
                if at + length > len(block):
                    return
                if kind in (FULL, FIRST):
                    head = b""
                if len(head) < bytes_max:
                    head += block[at : at + min(length, bytes_max - len(head))]
                at += length
                if kind in (FULL, LAST):
                    yield head
