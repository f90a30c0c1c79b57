"""Reads the records of a write-ahead log or a manifest in a closed LevelDB folder.

Both kinds of file have the format that LevelDB's doc/log_format.md describes.
"""

from __future__ import annotations

from collections.abc import Iterator
from mmap import ACCESS_READ, mmap
from pathlib import Path
from struct import Struct
from typing import Final

from zmqim.store.folder.files import disk_errors

BLOCK_BYTES: Final = 32_768
HEADER: Final = Struct("<IHB")
"""Layout of the header of each piece of a record: checksum, length and kind."""
FULL, FIRST, MIDDLE, LAST = range(1, 5)
"""Kinds of pieces. A record is one FULL piece, or begins with FIRST and ends with LAST."""


def records_of(path: Path, bytes_max: int) -> Iterator[bytes]:
    """Yield the first `bytes_max` bytes of each record, up to the first incomplete one."""
    with disk_errors(path), path.open("rb") as file:
        size = path.stat().st_size
        if not size:
            return
        with mmap(file.fileno(), 0, access=ACCESS_READ) as content:
            at, head = 0, b""
            while at + HEADER.size <= size:
                left = BLOCK_BYTES - at % BLOCK_BYTES
                if left < HEADER.size:
                    at += left
                    continue
                _, length, kind = HEADER.unpack_from(content, at)
                at += HEADER.size
                if at + length > size:
                    return
                if kind in (FULL, FIRST):
                    head = b""
                if len(head) < bytes_max:
                    head += content[at : at + min(length, bytes_max - len(head))]
                at += length
                if kind in (FULL, LAST):
                    yield head
