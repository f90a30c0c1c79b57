"""Collects the content of a *log snapshot*: all that the host's last sent backup lacks.

These are the files of the archived log after that backup, the uploads that they list, and changed
secrets. So a restore needs only two snapshots: the newest whole one, and the newest log snapshot.
The work grows with the changes of one day, and never with the size of the backup folder.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from contextlib import suppress
from datetime import timedelta
from pathlib import Path

from zmqim.base.system.wall_clock import time_of_host
from zmqim.errors import DamagedData
from zmqim.node.cluster import Running
from zmqim.node.nightly.off_site import SentBackup
from zmqim.ops.backup.create import name_of
from zmqim.ops.backup.disk_space import BackupSpace
from zmqim.ops.backup.files.copies import LIST_SUFFIX, copy_path, listed_objects, mark_path
from zmqim.ops.backup.folder import LOG, NAME
from zmqim.ops.backup.log.archive import host_in
from zmqim.ops.backup.log.log_file import SUFFIX, UNTIL, LogFile, LogRange
from zmqim.ops.backup.restic.transfer import link_or_copy
from zmqim.ops.backup.secrets.collector import collect_all
from zmqim.ops.backup.secrets.saved import read_secrets, write_secrets


class LogGap(Exception):
    """The archived log does not continue the sent backup, so only a new backup helps."""


class LogBatch:
    """Hard links in the folder `copy` to the files of `folder` that came after one backup."""

    def __init__(
        self, folder: Path, copy: Path, host: str, backup: SentBackup, space: BackupSpace
    ) -> None:
        self.is_changed = False
        """True if the copy has got something new. The sender resets this."""
        self.lacking: set[str] = set()
        """The keys of the listed uploads that the backup folder does not have yet."""
        self._folder = folder
        self._copy = copy
        self._host = host
        self._backup = backup
        self._space = space
        self._ends = dict(backup.ends)
        """By partition: the entry up to which the backup and the copy have no gap."""
        self._seen: set[str] = set()
        saved = (one for one in read_secrets([folder])[0] if one.name == backup.name)
        self._secrets = next((one.contents for one in saved), {})

    def add_log(self, held: Collection[int]) -> int:
        """Add the new log files and their uploads. Return the time up to which the copy is complete
        for the partitions `held`, or 0 if that is unknown. Raise `LogGap` after a gap."""
        # This file comes first, so that each file that it counts is finished.
        ranges = [one for one in self._link_until() if one.partition in held]
        names = os.listdir(self._folder / LOG) if ranges else ()
        for name in sorted(set(names) - self._seen):
            if re.fullmatch(NAME + re.escape(SUFFIX), name) and host_in(Path(name)) == self._host:
                self._add_file(self._folder / LOG / name)
            self._seen.add(name)
        self.lacking = {key for key in self.lacking if not self._add_upload(key)}
        if any(one.first > self._ends.get(one.partition, -1) + 1 for one in ranges):
            raise LogGap
        return 0 if self.lacking else min((one.until_ms for one in ranges), default=0)

    def add_secrets(self, running: Running) -> None:
        """Add the host's secrets if one has changed, so that a revoked key stays revoked."""
        moment = time_of_host(running.folder.run)
        if name_of(moment, self._host) == self._backup.name:
            moment += timedelta(seconds=1)  # The backup's own file also has the site files.
        name = name_of(moment, self._host)
        saved = collect_all(running).as_saved(running, name, moment, self._backup.cluster_epoch)
        if not saved.contents.items() <= self._secrets.items():
            write_secrets(self._copy, saved)
            self._secrets, self.is_changed = saved.contents, True

    def _link_until(self) -> list[LogRange]:
        """Link the file that says how far the archive is complete, and return its ranges."""
        name = f"{UNTIL}-{self._host}{SUFFIX}" if self._host else UNTIL + SUFFIX
        if self._link(self._folder / LOG / name):
            info = LogFile(self._copy / LOG / name).info
            if info.cluster_epoch == self._backup.cluster_epoch:
                return info.ranges
        return []

    def _add_file(self, path: Path) -> None:
        """Add a log file if it has entries after the backup."""
        try:
            info = LogFile(path).info
        except DamagedData:
            return  # If the backup needs this file, the log has a gap.
        if info.cluster_epoch != self._backup.cluster_epoch:
            return
        new = [
            one
            for one in info.ranges
            if one.first - 1 <= self._ends.get(one.partition, -1) < one.last
        ]
        if new and self._link(path):
            self._link(listed := path.with_suffix(LIST_SUFFIX))
            self.lacking.update(one.key for one in listed_objects(listed))
            self._ends |= {one.partition: one.last for one in new}
            self.is_changed = True

    def _add_upload(self, key: str) -> bool:
        """Add the copy of an upload, or the marker of its deletion. Return False without either."""
        is_there = any(self._link(path(self._folder, key)) for path in (copy_path, mark_path))
        self.is_changed |= is_there
        return is_there

    def _link(self, path: Path) -> bool:
        """Link a file of the backup folder into the copy. Return False if the file is missing."""
        target = self._copy / path.relative_to(self._folder)
        with suppress(FileNotFoundError):
            target.parent.mkdir(parents=True, exist_ok=True)
            target.unlink(missing_ok=True)
            link_or_copy(path, target, self._space)
            return True
        return False
