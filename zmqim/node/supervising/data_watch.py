"""Notices that the data of a running storage node is deleted, moved, unmounted or replaced.

Linux lets the node use its open files. The node notices a missing folder only at its next write,
which fails before it is acknowledged (`SyncRecorder.record`). It may never notice a copy in the
folder's place, and would then acknowledge messages that no later start can read.
"""

from __future__ import annotations

import os
import time
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path
from typing import Final

from zmqim.ids import NodeName
from zmqim.node.data_marker import DataMarker, has_data, is_missing
from zmqim.node.folders import DataFolder
from zmqim.topology import Topology

CHECK_MS_MAX: Final = 1_000
"""Maximum time between two checks that the running storage nodes still have their folders. When
reached: `zmqim up` wakes up and checks."""
RETURN_SECONDS_MAX: Final = 5.0
"""Maximum time for which `zmqim up` waits for the missing folder of a running storage node, as
during a remount. When reached: the data counts as lost."""
_POLL_SECONDS: Final = 0.1


class DataWatch:
    """The folders of one host's storage nodes."""

    def __init__(self, data: DataFolder, host: str) -> None:
        self._data = data
        self._host = host
        self._folders: dict[NodeName, os.stat_result] = {}
        """By running storage node that has had data: its folder."""

    def check(
        self, topology: Topology, running: Collection[NodeName]
    ) -> tuple[list[NodeName], bool]:
        """Return the results of `lost_nodes` and `is_host_lost`. If a folder is missing, first wait
        for its return. The wait blocks, so that no process starts on a bare mount point. Another
        folder in its place ends the wait, because the old node must not write there."""
        before, deadline = self._folders, time.monotonic() + RETURN_SECONDS_MAX
        while True:
            lost = self.lost_nodes(running)
            is_host_lost = self.is_host_lost(topology, lost)
            is_replaced = any(_is_replaced(self._data.path / one, before[one]) for one in lost)
            if not (lost or is_host_lost) or is_replaced or time.monotonic() >= deadline:
                return lost, is_host_lost
            self._folders = before
            time.sleep(_POLL_SECONDS)

    def lost_nodes(self, running: Collection[NodeName]) -> list[NodeName]:
        """Return the storage nodes among `running` whose data has gone since the last call."""
        before, self._folders, lost = self._folders, {}, []
        for name in running:
            folder = self._data.path / name
            if name in before and _is_lost(folder, before[name]):
                lost.append(name)
            elif name in before:
                self._folders[name] = before[name]
            elif has_data(folder):
                with suppress(OSError):
                    self._folders[name] = folder.stat()
        return lost

    def forget(self, name: NodeName) -> None:
        """Note that a process has ended. The operator may now replace its folder."""
        self._folders.pop(name, None)

    def is_host_lost(self, topology: Topology, lost: Collection[NodeName]) -> bool:
        """Return True if a restart of the nodes in `lost` cannot help. Either the files for a
        start are gone too, or the nodes would begin an empty chat."""
        is_run_lost = is_missing(self._data.run / "lock")
        if not lost and not is_run_lost:
            return False
        here = [one.name for one in topology.storages if self._host in ("", one.host)]
        is_empty = not any(has_data(self._data.path / one) for one in here if one not in lost)
        if is_run_lost:
            return bool(lost) or (bool(here) and is_empty)
        is_all = is_empty and len(here) == len(topology.storages)
        return is_all and not DataMarker(topology, self._data).forbids_bootstrap()


def _is_lost(folder: Path, before: os.stat_result) -> bool:
    """Return True if the folder has no data, or is another one than `before`."""
    return _is_replaced(folder, before) or not has_data(folder)


def _is_replaced(folder: Path, before: os.stat_result) -> bool:
    """Return True if another folder than `before` is at this path."""
    with suppress(OSError):
        return not os.path.samestat(before, folder.stat())
    return False
