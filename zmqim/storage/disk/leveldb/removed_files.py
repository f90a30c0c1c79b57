"""Free the space of the files that LevelDB removes, without making writes wait.

LevelDB removes a log when its rows are in a table, and tables when it has merged them. Version 1.22
holds its lock meanwhile, and Linux needs 50 ms to free a file of 64 MB. If the file system tells
the disk about free blocks (the mount option ``discard``), all syncs on this disk wait as well.

Linux frees a removed file only when nobody has it open. So this module keeps the files open, and a
thread frees them later, piece by piece. RocksDB has the option `bytes_max_delete_chunk` for the
same reason.
"""

from __future__ import annotations

import fcntl
import os
import resource
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path
from threading import Thread
from typing import Final

from zmqim.base.disk.files import sync_folder
from zmqim.limits import MB

FREED_BYTES: Final = 1 * MB
"""Size of the piece that one step frees. This keeps the disk busy for less than 1 ms."""
PAUSE_SECONDS: Final = 0.01
"""Pause after each step."""
TABLES_KEPT_MAX: Final = 1_024
"""Maximum number of tables that stay open, and at most an eighth of the process's limit of open
files. When reached: the oldest table is closed.

A full compaction removes all old tables at once, after it has written as many new ones."""
THREAD_NAME: Final = "removed files"


class RemovedFiles:
    """The open files of one LevelDB folder that LevelDB may remove soon."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._descriptors: dict[str, int] = {}

    def follow(self, names: list[str]) -> None:
        """Keep all logs but the newest one and the newest tables open, because LevelDB may remove
        them soon. Close the other files, and begin to free those that are removed.

        `names` are the present files of the folder.
        """
        count = min(TABLES_KEPT_MAX, resource.getrlimit(resource.RLIMIT_NOFILE)[0] // 8)
        wanted = {*by_age(names, ".log")[:-1], *by_age(names, ".ldb")[-count:]}
        gone = [name for name in self._descriptors if name not in wanted]
        _free_later(self._folder, [self._descriptors.pop(name) for name in gone])
        for name in wanted:
            if name not in self._descriptors:
                with suppress(OSError):  # LevelDB may have removed the file already.
                    self._descriptors[name] = os.open(os.path.join(self._folder, name), os.O_RDONLY)

    def close(self) -> None:
        while self._descriptors:
            os.close(self._descriptors.popitem()[1])


def by_age(names: list[str], suffix: str) -> list[str]:
    """Return the names of LevelDB's files with this suffix, the oldest file first. The names are
    rising numbers, so a shorter name comes first. Leave out the files of other programs, such as
    ``._000005.log``."""
    own = [name for name in names if name.endswith(suffix) and name[: -len(suffix)].isdecimal()]
    return [name for _, name in sorted([(len(name), name) for name in own])]


def _free_later(folder: str, descriptors: list[int]) -> None:
    """Close the files. Leave large removed files to a thread."""
    large = []
    for descriptor in descriptors:
        if _removed_bytes(descriptor) > FREED_BYTES:
            large.append(descriptor)
        else:
            os.close(descriptor)
    if not large:
        return
    try:
        Thread(target=_free, args=(folder, large), name=THREAD_NAME, daemon=True).start()
    except RuntimeError:  # The system allows no further thread.
        for descriptor in large:
            os.close(descriptor)


def _removed_bytes(descriptor: int) -> int:
    """Return the size of a removed file, or 0 if the file still has a name."""
    with suppress(OSError):
        status = os.fstat(descriptor)
        return 0 if status.st_nlink else status.st_size
    return 0


def _free(folder: str, descriptors: list[int]) -> None:
    """Free the removed files one after the other, and close them."""
    # After an error Linux frees a whole file when its last reader closes it.
    with suppress(OSError):
        # A power cut must not bring a shortened log back, because that would look like corruption.
        sync_folder(Path(folder))
        while descriptors:
            _shorten_until_empty(_for_writing(descriptors.pop()))
    for descriptor in descriptors:
        os.close(descriptor)


def _for_writing(descriptor: int) -> int:
    """Open a removed file again, for writing. Close the old descriptor in any case."""
    try:
        return os.open(f"/proc/self/fd/{descriptor}", os.O_WRONLY)
    finally:
        os.close(descriptor)


def _shorten_until_empty(descriptor: int) -> None:
    """Free a removed file piece by piece, unless somebody still reads it. Then close it."""
    try:
        size = _removed_bytes(descriptor) if _is_only_user(descriptor) else 0
        while size > 0:
            size = max(size - FREED_BYTES, 0)
            os.ftruncate(descriptor, size)
            time.sleep(PAUSE_SECONDS)
    finally:
        os.close(descriptor)


def _is_only_user(descriptor: int) -> bool:
    """Return True if nobody else has the file open or mapped, in any process.

    Linux grants a write lease only then (fcntl(2), "Leases").
    """
    if sys.platform != "linux":
        return False
    try:
        # The usual signal for a broken lease would end the process. SIGURG does nothing.
        fcntl.fcntl(descriptor, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(descriptor, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        fcntl.fcntl(descriptor, fcntl.F_SETLEASE, fcntl.F_UNLCK)
    except OSError:
        return False
    return True
