"""The data folders of the old cluster, in which a restore searches for later revocations.

A *cluster epoch* begins when a cluster starts empty, and with each restore, recovery or import. A
folder is usable if it belongs to the backup's *lineage*: the backup's cluster epoch, and the
cluster epochs that were restored or recovered from it.
"""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from zmqim.base.disk.files import FileLock
from zmqim.base.disk.names import LOCK_NAME
from zmqim.base.system.paths import absolute_path
from zmqim.errors import AlreadyRunning, DiskError, UsageError, ZmqimError
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.cluster_epochs import short_name
from zmqim.ops.backup.folder import Manifest
from zmqim.ops.backup.revocations.lineage import Lineage, storages_in


class OldData:
    """The folders that the command line names, or else FOLDER.old beside the new data folder."""

    def __init__(
        self, arguments: Mapping[str, Any], main: Manifest, lineage: Lineage, data: DataFolder
    ) -> None:
        """Find the usable old data folders for a restore of the backup `main`. Raise `UsageError`
        if --old-data names a folder of another cluster, or one in use. The errors of a folder that
        is only tried (--try-old-data or FOLDER.old) become warnings in `faults`."""
        self.cluster_epochs: dict[Path, set[str]] = {}
        """The usable folders, with the cluster epochs of their storages."""
        self.faults: list[str] = []
        self._lineage = lineage
        named = [absolute_path(one) for one in arguments["--old-data"]]
        for folder in named:
            if not self._add(folder):
                raise UsageError(
                    f"{folder} has no storage of the cluster that made backup {main.name}.",
                    hint="With --old-data, name the data folder of that cluster, or of a cluster"
                    " that was restored from it.",
                )
            if any(map(_is_running, storages_in(folder))):
                raise UsageError(
                    f"A cluster still runs on {folder}. Nothing was restored.",
                    hint="Stop that cluster with `zmqim down`, or leave out --old-data.",
                )
        tried = [absolute_path(one) for one in arguments["--try-old-data"]]
        self.has_searched = bool(named or tried)
        """True if the advice to name an old data folder would not help."""
        for folder in tried if self.has_searched else self._beside(data, arguments):
            try:
                self._try(folder, main)
            except ZmqimError as error:
                self.faults.append(error.what)

    def _beside(self, data: DataFolder, arguments: Mapping[str, Any]) -> Sequence[Path]:
        """Return FOLDER.old beside the new data folder, if it exists and has a trusted owner.

        In a folder such as /tmp, any user could put tokens and keys there. But the owner of the
        new data folder, or of the backups, decides the restored data anyway.
        """
        old = data.path.parent / f"{data.path.name}.old"
        backups = [absolute_path(arguments["DIR"])] if arguments.get("DIR") else []
        trusted = {0, os.geteuid()}
        for path in (old.parent, data.path, *backups):
            with suppress(OSError):
                trusted.add(path.stat().st_uid)
        with suppress(OSError):  # Most restores have no such folder.
            if {old.lstat().st_uid, old.stat().st_uid} <= trusted:
                return [old]
            self.faults.append(f"{old} was not read, because another user owns it.")
        return []

    def _try(self, folder: Path, main: Manifest) -> None:
        """Add a folder if it is usable. Otherwise record a warning, unless the folder is empty or
        belongs to an ancestor of the backup's cluster epoch. `has_searched` suppresses the later
        advice to name an old data folder."""
        if self._add(folder):
            self.has_searched = True
            return
        for cluster_epoch in self._cluster_epochs_in(folder):
            if not self._lineage.is_ancestor(cluster_epoch):
                self.has_searched = True
                self.faults.append(
                    f"{folder} was not read, because its birth {short_name(cluster_epoch)}"
                    " is not known"
                    f" to descend from birth {short_name(main.cluster_epoch)}."
                )

    def _add(self, folder: Path) -> bool:
        """Add a folder if one of its storages belongs to the backup's lineage. Return True if
        so."""
        if cluster_epochs := set(filter(self._lineage.includes, self._cluster_epochs_in(folder))):
            self.cluster_epochs[folder] = cluster_epochs
        return bool(cluster_epochs)

    def _cluster_epochs_in(self, folder: Path) -> set[str]:
        """Return the cluster epochs of the storages in `folder`. Raise the first error only if no
        cluster epoch can be read."""
        cluster_epochs, errors = set(), []
        for storage in storages_in(folder):
            try:
                cluster_epochs.add(self._lineage.cluster_epoch_of(storage))
            except ZmqimError as error:
                errors.append(error)
        if errors and not cluster_epochs:
            raise errors[0]
        return cluster_epochs - {""}


def _is_running(storage: Path) -> bool:
    """Return True if a process holds the lock of this storage folder."""
    try:
        FileLock(storage / LOCK_NAME, storage, create=False).release()
    except AlreadyRunning:
        return True
    except DiskError:
        return False  # The search for later rows names a folder that it cannot read.
    return False
