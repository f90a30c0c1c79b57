"""Restores a backup into a scratch folder, and compares the result with the backup.

The drill has a topology of its own with one storage node. So it touches neither the cluster's
bucket nor its folder of files, writes no secret, and needs the disk space of one replica. It starts
no process.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Final

from zmqim.base.formats.words import amount
from zmqim.errors import DamagedData
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.files.copies import saved_objects
from zmqim.ops.backup.files.restorer import FileRestorer
from zmqim.ops.backup.folder import SECRETS_SUFFIX, SUFFIX, BackupSet, Manifest, read_manifest
from zmqim.ops.backup.log.archive import Archive, log_paths
from zmqim.ops.backup.log.replay import partition_at_end
from zmqim.ops.backup.nightly.making import share_of
from zmqim.ops.backup.restic.transfer import scratch_folder
from zmqim.ops.backup.restoring.distribution import Distribution
from zmqim.ops.backup.restoring.new_storages import NewStorages
from zmqim.ops.backup.restoring.restore import Restored, restore
from zmqim.ops.backup.secrets.saved import read_secrets
from zmqim.ops.backup.verify import check_backup
from zmqim.topology import Topology, read_learned

_ROWS_FACTOR: Final = 6
"""A backup packs rows more tightly than a storage node, which also keeps its log until it
compacts."""
_TOPOLOGY: Final = """\
cluster = "drill"
partitions = {partitions}
[[gateway]]
name = "gateway-1"
listeners = ["ws://127.0.0.1:5200"]
[[router]]
name = "router-1"
[[storage]]
name = "storage-1"
[files]
[limits]
disk_free_min_bytes = 0
disk_free_warn_bytes = 0
"""


def restored_bytes(folder: Path, backup: Manifest) -> int:
    """Estimate the disk space that a restore of this backup needs."""
    rows = sum(one.rows.bytes for one in backup.partitions)
    uploads = sum(one.size for one in saved_objects(folder, backup.partitions))
    return backup.bytes + (_ROWS_FACTOR - 1) * rows + uploads


def drill(copy: Path, backup: Manifest, data: Path, progress: Callable[[int], None]) -> Restored:
    """Restore `backup` from the folder `copy` into `data`, as a trial. Raise `DamagedData` if the
    copy differs from the backup, or the result from the copy.

    The result must have the same numbers of channels and messages. If the backup lacks the
    partitions of other hosts, restore only its rows and messages.
    """
    path = copy / (backup.name + SUFFIX)
    if not path.exists() or read_manifest(path) != backup:
        raise DamagedData(f"The copy lacks backup {backup.name}.", path=str(path))
    has_secrets = any(one.name == backup.name for one in read_secrets([copy])[0])
    if not has_secrets and (copy / (backup.name + SECRETS_SUFFIX)).exists():
        raise DamagedData(f"The secrets of backup {backup.name} are damaged.", path=str(path))
    found = share_of(copy, backup)
    checked = check_backup(found, lambda size: None)
    for damage in checked.damages:
        raise DamagedData(damage.what, path=damage.file)
    topology = read_learned(_TOPOLOGY.format(partitions=backup.partition_count))
    if found.missing:
        restored = _restore_share(found, topology, data, progress)
    else:
        files = FileRestorer(topology, data, progress)
        restored = restore(found, topology, DataFolder(data), progress, files=files)
    # A restore leaves out the messages that have expired, but that a storage node has not removed
    # yet.
    is_short = restored.messages < checked.messages and not checked.is_shortened
    if is_short or restored.messages > checked.messages or restored.channels != checked.channels:
        raise DamagedData(
            f"The restore has {restored.messages:,} messages in {restored.channels:,} channels, but"
            f" the backup has {checked.messages:,} in {checked.channels:,}.",
            path=str(path),
        )
    return restored


def replay_log(copy: Path, backup: Manifest, place: Path, progress: Callable[[int], None]) -> str:
    """Apply the archived log in the folder `copy`, as a trial. Return a sentence with the time that
    this took, or "" without a log. Raise `DamagedData` if the log is corrupt.

    The replay begins at the backup before `backup`, if the log reaches back that far. So it has
    about a day of changes, as in the longest real restore.
    """
    if not log_paths(copy):
        return ""
    archive = Archive([copy], backup.cluster_epoch)
    for error in archive.log.damaged:
        raise error
    began, count = time.monotonic(), 0
    for partition in backup.partitions:
        bases = archive.histories[0].bases[partition.id]
        own = [one for one in bases if one.source.manifest.host == backup.host]
        for base in sorted(own, key=lambda one: one.source.partition.clock)[-2:][:1]:
            with scratch_folder(place):
                end = partition_at_end(base, backup.partition_count, place, progress)
            count += end.partition.applied - base.source.partition.applied
    seconds = time.monotonic() - began
    return f" The replay of {amount(count, 'change')} from the archived log took {seconds:.1f} s."


def _restore_share(
    found: BackupSet, topology: Topology, data: Path, progress: Callable[[int], None]
) -> Restored:
    """Restore the rows and messages of one host's partitions. They cannot form a cluster."""
    with closing(NewStorages(data, topology, ())) as new:
        given = Distribution(new)
        for source in found.sources:
            given.take(source, progress)
        return Restored(sum(one.message_count() for one in new.partitions), given.channels)
