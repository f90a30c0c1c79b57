"""Finds files that the disk can no longer read, for example after the loss of a sector.

LevelDB maps its tables into memory. If the disk cannot read a mapped page, the kernel ends the
process with SIGBUS. Then the supervisor starts the storage with ``--read-files``, and the storage
reads the files of the journal and of the rows with ordinary reads before it opens them.
"""

from __future__ import annotations

import errno
from io import FileIO
from pathlib import Path
from typing import Final

from zmqim.base.disk.files import disk_errors
from zmqim.errors import UnreadableFile
from zmqim.limits import MB
from zmqim.storage.disk.folder.damage import HINT

_READ_BYTES: Final = 4 * MB


def check_readable(folder: Path) -> None:
    """Read all files below `folder`. Raise `UnreadableFile` if the disk cannot read one of them."""
    with disk_errors(folder):
        for path in sorted(folder.rglob("*")):
            # Closing a handle on LOCK would give up LevelDB's lock.
            if path.name != "LOCK" and path.is_file():
                with path.open("rb", buffering=0) as file:
                    _read_to_end(file, path)


def _read_to_end(file: FileIO, path: Path) -> None:
    try:
        while file.read(_READ_BYTES):
            pass
    except OSError as error:
        raise unreadable_file(path, error) from error


def unreadable_file(path: Path, error: OSError) -> UnreadableFile:
    """Return an `UnreadableFile` for an I/O error (EIO). Raise any other `error` again."""
    if error.errno != errno.EIO:
        raise error
    return UnreadableFile(
        f"{path} cannot be read: the disk reports an I/O error.", path=str(path), hint=HINT
    )


def read_at(file: FileIO, path: Path, offset: int, size: int) -> bytes:
    """Return up to `size` bytes from `offset`. Raise `UnreadableFile` for an I/O error."""
    try:
        file.seek(offset)
        return file.read(size) or b""
    except OSError as error:
        raise unreadable_file(path, error) from error
