"""Restores a backup into an empty data folder, for a cluster that never ran.

Everything is written into the folder ``.restoring`` of the data folder first. `zmqim up` refuses to
start while this folder exists. If something fails, the folder is removed again.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from shutil import rmtree
from typing import Final, NamedTuple

from zmqim.base.disk.files import create_folder, disk_errors, locked_folder, sync_folder
from zmqim.base.disk.names import NODE_NAME, is_litter
from zmqim.errors import AlreadyRunning, DamagedData, DiskError, UsageError
from zmqim.ids import era_of, stamp_in_era
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.cluster_epochs import note_origin
from zmqim.ops.backup.files.original_place import note_original_place
from zmqim.ops.backup.files.restorer import FileRestorer
from zmqim.ops.backup.folder import BackupSet, Source
from zmqim.ops.backup.owner import give_storages
from zmqim.ops.backup.restoring.agreement import Agreement
from zmqim.ops.backup.restoring.distribution import Distribution
from zmqim.ops.backup.restoring.former_layouts import is_unstarted
from zmqim.ops.backup.restoring.gaps import Lost
from zmqim.ops.backup.restoring.new_storages import NewStorages, Position
from zmqim.ops.backup.restoring.phases import BeginPhase, Phase, uploaded_bytes
from zmqim.ops.backup.tenants import check_tenants
from zmqim.storage.disk.stopped.entries import entries_of
from zmqim.storage.snapshots.backup import SETTLED_MS
from zmqim.topology import Topology
from zmqim.topology.file_settings import FOLDER_DEFAULT
from zmqim.topology.ring.partitions import ranges

_REPLAYED: Final = ".replayed"
_REVIEWED: Final = ".reviewed"


class Restored(NamedTuple):
    """Number of messages and channels in the new cluster, without messages that are too old."""

    messages: int
    channels: int


Replay = Callable[[Path], BackupSet]
"""A function that writes the rows of another moment into a folder, and returns them as a backup."""
Addition = Callable[[NewStorages, Position], Position]
"""A function that adds rows to the restored ones, as an import does, and returns their position."""
Review = Callable[[Sequence[Source], Path], Addition | None]
"""A function that looks at the rows to restore, and returns the changes that they need, if any. It
may write into the given folder."""


def restore(
    found: BackupSet,
    topology: Topology,
    data: DataFolder,
    progress: Callable[[int], None],
    replay: Replay | None = None,
    lost: list[Lost] | None = None,
    files: FileRestorer | None = None,
    finish: Callable[[], None] = lambda: None,
    review: Review | None = None,
    begin: BeginPhase = lambda phase, size: None,
) -> Restored:
    """Write the data folder of each storage node of the topology, below `data`.

    With `replay`, restore the backup that `replay` returns. With a list `lost`, messages in corrupt
    segments are added to the list instead of raising `DamagedData`. `finish` writes the secrets,
    while `zmqim up` still refuses to start on the folder.

    `review` can return changes to the restored rows, for example erasures to repeat. `files`
    restores the uploads. `progress` gets the finished bytes of the phase that `begin` has got.
    """
    check_complete(found)
    check_tenants(found.main, topology)
    with restoring_into(data) as place:
        if replay is not None:
            found = replay(place / _REPLAYED)
        begin(Phase.SEARCH, 0)
        addition = review(found.sources, place / _REVIEWED) if review else None
        files = files or FileRestorer(topology, data.path, progress)
        begin(Phase.UPLOADS, uploaded_bytes(found.sources, topology))
        with files.restoring(found.sources):
            restored = write_storages(
                found.sources,
                topology,
                place,
                progress,
                (),
                lost,
                files.absent,
                addition,
                keeps_segments=True,
                begin=begin,
            )
            move_in_restored(found, topology, data, reuses_files=files.reuses)
            finish()
    return restored


def check_complete(found: BackupSet) -> None:
    """Raise `DamagedData` if the backup lacks a partition."""
    if found.missing:
        raise DamagedData(
            f"No backup has partitions {ranges(found.missing)}. Nothing was restored.",
            path=str(found.sources[0].folder) if found.sources else "",
            hint="Name the folder with the backups of the other hosts with --also.",
        )


def move_in_restored(
    found: BackupSet, topology: Topology, data: DataFolder, *, reuses_files: bool
) -> None:
    """Move the storage nodes into the data folder, with a record that keeps them from using the
    original cluster's files.

    With `reuses_files`, the new cluster takes over these files, so there is no such record.
    """
    if not reuses_files:
        saved = {one.manifest.topology for one in found.sources}
        note_original_place(saved, topology, data.restoring)
    move_in(topology, data)


@contextmanager
def restoring_into(data: DataFolder) -> Iterator[Path]:
    """Lock an empty data folder, and yield its folder ``.restoring``. If the `with` block fails,
    remove all that it wrote."""
    check_target(data)
    is_new = not data.path.exists()
    place = data.restoring
    create_folder(data.path)
    with locked_folder(data.path):
        check_target(data)  # Another restore may have ended since the first check.
        own = (data.secrets, data.restored_secrets, data.restored_topology)
        absent = [path for path in own if not path.exists()]
        create_folder(place)
        try:
            _remove_remains(data)
            yield place
        except BaseException:
            # If this fails too, the next restore removes the rest.
            with suppress(OSError, DiskError):
                _undo(data, absent)
                if is_new:
                    data.path.rmdir()
            raise
        with disk_errors(place):
            rmtree(place)
            sync_folder(data.path)


def check_target(data: DataFolder) -> None:
    """Raise an error unless the data folder is empty, or has an unfinished restore."""
    if data.locked():
        raise AlreadyRunning(
            f"A cluster runs on {str(data.path)!r}. A backup is never restored into it.",
            hint="Name an empty folder with --data.",
        )
    if data.path.exists() and not data.path.is_dir():
        raise UsageError(f"{str(data.path)!r} is no folder.", hint="Name an empty folder.")
    if data.restoring.exists():
        return
    names = sorted(one.name for one in data.path.iterdir()) if data.path.exists() else []
    strange = [name for name in names if not is_litter(name) or name == data.recovering.name]
    if strange:
        raise UsageError(
            f"The data folder {str(data.path)!r} is not empty: it has {', '.join(strange[:3])}.",
            hint="A restore or an import needs an empty folder, because a new storage in a running"
            " cluster would lack acknowledged messages. Name another folder with --data.",
        )


def _undo(data: DataFolder, absent: Sequence[Path]) -> None:
    """Remove everything that a failed restore wrote. `absent` has the paths for keys and for the
    topology that did not exist before."""
    _remove_remains(data)
    for path in absent:
        if path.is_dir():
            rmtree(path)
        path.unlink(missing_ok=True)
    # Only ``.restoring`` lets the next restore use a folder that is not empty.
    if entries_of(data.path) == [data.restoring]:
        rmtree(data.restoring)


def _remove_remains(data: DataFolder) -> None:
    """Remove the storage folders and uploads that an unfinished restore has left."""
    with disk_errors(data.path):
        move_unstarted(data, data.restoring)
        uploads = data.path / FOLDER_DEFAULT
        if uploads.is_dir() and not any(data.path.glob(f"*/{NODE_NAME}")):
            rmtree(uploads)
        for path in data.restoring.iterdir():
            if path.is_dir():
                rmtree(path)


def move_unstarted(data: DataFolder, place: Path) -> None:
    """Move the new folders on which no storage node has ever started back into `place`.

    Remove them only there, because nobody could recognise a half removed folder as a new one.
    """
    for path in entries_of(data.path):
        if is_unstarted(path):
            create_folder(place)
            path.rename(place / path.name)


def write_storages(
    sources: Sequence[Source],
    topology: Topology,
    place: Path,
    progress: Callable[[int], None],
    former: tuple[bytes, ...] = (),
    lost: list[Lost] | None = None,
    absent_files: Collection[str] = (),
    addition: Addition | None = None,
    *,
    keeps_segments: bool = False,
    begin: BeginPhase | None = None,
) -> Restored:
    """Write the folder of each storage node of the topology into `place`.

    `former` lists the cluster epochs and node uuids that the new cluster must never admit. With a
    list `lost`, corrupt messages are added to the list instead of raising `DamagedData`.

    First distribute the rows of `sources` to the new partitions, then make these partitions agree
    with each other. Then `addition` may add rows, and the new logs are written. Rows of the uploads
    in `absent_files` are left out. `Distribution` describes `keeps_segments`. Without `begin`,
    `progress` gets only the bytes of the backup's files.
    """
    begin_phase = begin or (lambda phase, size: None)
    begin_phase(Phase.ROWS, sum(source.partition.size for source in sources))
    new = NewStorages(place, topology, former)
    try:
        given = Distribution(new, lost, absent_files, keeps_segments=keeps_segments)
        for source in sources:
            given.take(source, progress)
        messages = sum([one.message_count() for one in new.partitions])
        old = {source.partition.id: source.partition for source in sources}
        hlc = max(one.clock for one in old.values())
        applied = {number: one.applied for number, one in old.items()}
        moments = {source.manifest.time: source.manifest.at for source in sources}
        # Partitions from different moments may lack any cross-partition change between these
        # moments.
        settled = given.settled if len(moments) == 1 else dict.fromkeys(applied, 0)
        since_ms = int(min(moments.values()).timestamp() * 1_000) - SETTLED_MS
        since = stamp_in_era(min(era_of(one.clock) for one in old.values()), since_ms)
        begin_phase(Phase.AGREEMENT, given.compared_bytes)
        agreement = Agreement(new, applied, settled, since, hlc, given.last_sequences)
        agreement.reach(given.reports, progress if begin else lambda size: progress(0))
        begin_phase(Phase.FINISH, 0)
        last_message_id = max(one.last_message_id for one in old.values())
        position = Position(max(applied.values()), hlc, last_message_id)
        if addition is not None:
            new.flush(at_least=1)
            position = addition(new, position)
        logs = [sorted(set(log)) for log in given.unconfirmed]
        index = position.applied + max(map(len, logs)) + 2
        given.put_consumers(index, logs)
        new.begin_content_epoch(position.hlc)
        new.finish(index, position.hlc, position.last_message_id, logs)
    finally:
        new.close()
    note_origin(sources, [place / one.name for one in topology.storages])
    return Restored(messages, given.channels)


def move_in(topology: Topology, data: DataFolder) -> None:
    """Move the finished storage nodes from ``.restoring`` into the data folder."""
    for storage in topology.storages:
        with disk_errors(data.path):
            (data.restoring / storage.name).rename(data.path / storage.name)
    with disk_errors(data.path):
        give_storages(data, [storage.name for storage in topology.storages])
        sync_folder(data.path)
