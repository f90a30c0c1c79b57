"""Keeps a backup from filling its disk, on which the storages may need room for new messages."""

from __future__ import annotations

import os
from contextlib import suppress
from math import ceil
from pathlib import Path

from zmqim.errors import DiskError
from zmqim.limits import MB
from zmqim.store.folder.disk import INODES_WARN
from zmqim.store.folder.files import disk_errors
from zmqim.topology import Topology

_HINT = "Make room, for example with `zmqim backup remove`, or name a folder on another disk."


class NoRoom(DiskError):
    """A backup does not fit on its disk."""


class Room:
    """The space that a folder of backups may take. On a disk with data, the backups stop where the
    storages would begin to warn."""

    def __init__(self, folder: Path, topology: Topology, data: Path) -> None:
        self._folder = folder
        places = [data, *(data / one.name for one in topology.storages)]
        self._is_shared = any(_share_space(folder, place) for place in places)
        self._reserve = topology.limits.disk_free_warn_bytes if self._is_shared else 0

    def check(self, size: int, file_count: int = 0) -> None:
        """Raise NoRoom unless so many more bytes and files fit."""
        with disk_errors(self._folder):
            figures = os.statvfs(self._folder)
        free = figures.f_bavail * figures.f_frsize
        if figures.f_blocks and free - size < self._reserve:  # Some shares tell no size.
            kept = f", of which the storages keep {self._reserve // MB:,} MB (disk_free_warn_bytes)"
            raise NoRoom(
                f"The backup does not fit into {self._folder}. It needs at least"
                f" {max(1, ceil(size / MB)):,} MB more, and the disk has {free // MB:,} MB"
                f" free{kept if self._reserve else ''}.",
                hint=_HINT,
            )
        if self._is_shared and 0 < figures.f_favail < file_count + INODES_WARN:
            raise NoRoom(
                f"The backup does not fit into {self._folder}. The disk has {figures.f_favail:,}"
                f" free inodes, of which the storages keep {INODES_WARN:,}.",
                hint=_HINT,
            )

    def keep_reserve(self, size: int) -> None:
        """Raise NoRoom if a write of this size takes the room of the storages. Call this for each
        write, because the data and other programs use the disk meanwhile."""
        if self._is_shared:
            self.check(size)


def _share_space(one: Path, other: Path) -> bool:
    """Return True if two folders may take their space from the same disk. A subvolume of btrfs or
    the root of a container has a device of its own, but the size of the disk below."""
    with suppress(OSError):  # The storage is on another host.
        is_same_device = one.stat().st_dev == other.stat().st_dev
        return is_same_device or os.statvfs(one).f_blocks == os.statvfs(other).f_blocks
    return False
