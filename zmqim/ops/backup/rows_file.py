"""The file with the rows of one partition in a backup.

    ``zmqimrow`` | blocks | ``zmqimend``
    block: size u32 | a zstandard frame with a msgpack list of (key, body)

A reader finds the end, because as a size the first 4 bytes of ``zmqimend`` would be larger than any
block. The keys are stored without their partition and install number. The manifest has the digest
of the whole file.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from hashlib import file_digest, sha256
from io import BufferedReader
from pathlib import Path
from typing import Final

import msgspec
import zstandard

from zmqim.base.disk.files import create_folder, disk_errors, sync_folder
from zmqim.ops.backup.folder import StoredFile, damaged_file

MAGIC: Final = b"zmqimrow"
END: Final = b"zmqimend"
_SIZE_BYTES: Final = 4
BLOCK_BYTES: Final = 1_000_000
"""Size of the rows at which a block ends."""
LEVEL: Final = 3

Row = tuple[bytes, bytes]
_encode: Final = msgspec.msgpack.Encoder().encode
_decode: Final = msgspec.msgpack.Decoder(list[Row]).decode


class RowsWriter:
    """A file with rows that is being written. `finish` makes it durable."""

    def __init__(self, folder: Path, name: str) -> None:
        """Create the file `name` in the backup folder, or replace it."""
        self._path = folder / name
        self._name = name
        create_folder(self._path.parent)
        with disk_errors(self._path):
            self._file = open(self._path, "wb")  # noqa: SIM115 - `finish` or `close` closes it.
        self._digest = sha256()
        self._compress = zstandard.ZstdCompressor(level=LEVEL, write_checksum=True).compress
        self._rows: list[Row] = []
        self._bytes = 0
        self.size = 0
        self._write(MAGIC)

    def add(self, rows: list[Row]) -> None:
        self._rows += rows
        self._bytes += sum([len(key) + len(body) for key, body in rows])
        if self._bytes >= BLOCK_BYTES:
            self._end_block()

    def finish(self) -> StoredFile:
        """End the file, and make it durable."""
        self._end_block()
        self._write(END)
        with disk_errors(self._path):
            self._file.flush()
            os.fsync(self._file.fileno())
            sync_folder(self._path.parent)
        self.close()
        return StoredFile(self._name, self.size, self._digest.hexdigest())

    def close(self) -> None:
        """Close the file. A second call does nothing."""
        with disk_errors(self._path):
            self._file.close()

    def _end_block(self) -> None:
        if self._rows:
            packed = self._compress(_encode(self._rows))
            self._write(len(packed).to_bytes(_SIZE_BYTES, "big") + packed)
            self._rows, self._bytes = [], 0

    def _write(self, part: bytes) -> None:
        with disk_errors(self._path):
            self._file.write(part)
        self._digest.update(part)
        self.size += len(part)


def read_rows(folder: Path, stored: StoredFile) -> Iterator[list[Row]]:
    """Yield the rows of a file, block by block.

    Raise `DamagedData` before the first block if the file does not have the digest in the manifest.
    """
    path = folder / stored.file
    with disk_errors(path), opened(path) as file:
        if file_digest(file, "sha256").hexdigest() != stored.digest:
            raise damaged_file(path, "has another digest than the manifest says")
        file.seek(len(MAGIC))
        decompress = zstandard.ZstdDecompressor().decompress
        while (head := file.read(_SIZE_BYTES)) != END[:_SIZE_BYTES]:
            yield _decode(decompress(file.read(int.from_bytes(head, "big"))))


def opened(path: Path) -> BufferedReader:
    """Open a file of a backup. Raise `DamagedData` if it is missing."""
    try:
        return open(path, "rb")
    except FileNotFoundError:
        raise damaged_file(path, "is missing") from None
