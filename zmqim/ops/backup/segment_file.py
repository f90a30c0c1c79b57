"""Segments in a backup folder: copied from a storage node, checked and read."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import BinaryIO, Final

from zmqim.base.disk.files import create_folder, disk_errors, sync_folder
from zmqim.base.disk.names import TEMPORARY_SUFFIX
from zmqim.chat.segments.segment import BlockCache, Segment
from zmqim.ops.backup.folder import damaged_file
from zmqim.ops.backup.rows_file import opened
from zmqim.storage.disk.folder.unreadable import unreadable_file

_COPY_BYTES: Final = 1 << 20


@contextmanager
def open_segment(
    path: Path, source: Path | None = None, cache: BlockCache | None = None
) -> Iterator[Segment]:
    """Yield the segment in a file. Raise `DamagedData` if the file is missing or corrupt.

    For a copy, the error shows the path `source`.
    """
    named = source or path
    with disk_errors(path), opened(path) as file:

        def read(offset: int, size: int) -> bytes:
            found = os.pread(file.fileno(), size, offset)
            if len(found) != size:
                raise damaged_file(named, "was cut")
            return found

        size = os.fstat(file.fileno()).st_size
        yield Segment(str(named), read, size, cache or BlockCache(0))


def copy_segment(source: Path, target: Path, progress: Callable[[int], None], host: str) -> None:
    """Copy a segment, check the copy, and make it durable.

    Other hosts may copy the same segment at the same time, so each has its own temporary file.
    Raise `DamagedData` if the source is corrupt.
    """
    create_folder(target.parent)
    temporary = target.with_name(f"{target.name}.{host}{TEMPORARY_SUFFIX}")
    try:
        with disk_errors(target):
            temporary.unlink(missing_ok=True)  # A killed run of another user may have left it.
        with opened(source) as old, disk_errors(target), open(temporary, "wb") as new:
            while part := _read_next(old, source):
                new.write(part)
                progress(len(part))
            new.flush()
            os.fsync(new.fileno())
        with open_segment(temporary, source) as segment:
            for _ in segment.check_bytes():
                pass
        # The file gets its name last, so a file with this name is always complete.
        with disk_errors(target):
            temporary.rename(target)
            sync_folder(target.parent)
    except BaseException:
        with suppress(OSError):
            temporary.unlink()
        raise


def _read_next(file: BinaryIO, path: Path) -> bytes:
    """Read the next part of a source. Raise `DamagedData` if the disk cannot read it."""
    try:
        return file.read(_COPY_BYTES)
    except OSError as error:
        raise unreadable_file(path, error) from error
