"""Makes a new cluster from the storage nodes that are left, after a majority was lost permanently.

The new storage nodes are written into the folder ``.recovering`` of the data folder. Then the old
folders move there, and the new folders take their places. At last ``.recovering`` is renamed to
``before-recovery-TIME``. `zmqim up` refuses to start while ``.recovering`` exists. After a failure,
the command or the next `zmqim recover` puts the old folders back.

The bootstrap record of the new cluster lists the old disks (`zmqim.replication.meta.bootstrap`), so
that an old replica cannot join.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime
from pathlib import Path
from shutil import rmtree
from typing import Final, NamedTuple

from zmqim.base.disk.files import create_folder, disk_errors, locked_folder, sync_folder
from zmqim.base.disk.names import BOOTSTRAP_RECORD_NAME
from zmqim.base.version import version_text
from zmqim.errors import DamagedData, NotRunning, UsageError
from zmqim.ids import NodeUuid
from zmqim.node.folders import DataFolder, write_whole
from zmqim.ops.backup.folder import (
    FORMAT,
    TIME_FORMAT,
    Manifest,
    Source,
    StoredFile,
    StoredPartition,
)
from zmqim.ops.backup.owner import give_storages
from zmqim.ops.backup.restoring.distribution import copies_of, whole_block
from zmqim.ops.backup.restoring.gaps import Lost
from zmqim.ops.backup.restoring.phases import BeginPhase, weights_of
from zmqim.ops.backup.restoring.restore import Restored, Review, move_unstarted, write_storages
from zmqim.ops.backup.restoring.stopped import LogPlace, StoppedStorage, stopped_storage, time_of
from zmqim.ops.backup.rows_file import RowsWriter
from zmqim.replication.meta.record import BootstrapRecord
from zmqim.storage.disk.folder.damage import HINT
from zmqim.storage.disk.stopped.entries import entries_of
from zmqim.topology import Topology, load

_NEW: Final = ".new"
_ROWS: Final = ".rows"
_REVIEWED: Final = ".reviewed"


class Left(NamedTuple):
    """The remains of one partition."""

    partition: int
    storage: str
    """The storage node with the newest log. Empty if no storage node here can read the
    partition."""
    end: LogPlace
    """The last entry of the newest log."""
    is_whole: bool
    """True if a majority of the replicas can be read here. Then no acknowledged entry is missing,
    unless `Remains.faults` reports corruption in this partition."""
    needs_force: bool
    """True if `storage` is empty although a storage node has the partition without some
    messages."""

    @property
    def at(self) -> datetime:
        return time_of(self.end.hlc)


class Remains(NamedTuple):
    """The data of all storage nodes in a data folder."""

    record: BootstrapRecord
    storages: list[StoppedStorage]
    partitions: list[Left]
    missing: list[str]
    """The storage nodes of the cluster whose data is not here."""
    faults: list[str]
    is_majority: bool
    """True if every group has a majority of its replicas here, so that `zmqim up` can
    start the cluster."""


@contextmanager
def remains_of(data: DataFolder, *, allows_losses: bool = False) -> Iterator[Remains]:
    """Lock the storage nodes in a data folder and read their data.

    An interrupted recovery is undone first. With `allows_losses`, corrupt segments are left out.
    Raise `AlreadyRunning` if the cluster runs, `NotRunning` if no storage node can be read, and
    `UsageError` if the storage nodes do not belong together.
    """
    if not data.path.is_dir():
        raise NotRunning(
            f"There is no data folder {str(data.path)!r}.",
            hint="Name the data folder of the cluster with --data.",
        )
    with ExitStack() as opened:
        opened.enter_context(locked_folder(data.path))
        if data.run.is_dir():
            opened.callback(os.close, data.lock())
        _put_back(data)
        storages: list[StoppedStorage] = []
        faults: list[str] = []
        # With `glob`, a storage node that this user may not open would count as lost.
        folders = [
            path for path in entries_of(data.path) if (path / BOOTSTRAP_RECORD_NAME).exists()
        ]
        for folder in folders:
            others = [other for other in folders if other != folder]
            try:
                storage = opened.enter_context(
                    stopped_storage(folder, allows_losses=allows_losses, others=others)
                )
            except DamagedData as fault:
                faults.append(f"{folder.name} cannot be read: {fault.what}")
                continue
            if storage is not None:
                storages.append(storage)
                faults += [f"{folder.name}: {fault}" for fault in storage.faults]
        if not any(storage.ends for storage in storages):
            raise NotRunning(
                "\n".join([f"{str(data.path)!r} has no storage that can be read.", *faults]),
                hint=HINT if faults else "Name the data folder of the cluster with --data.",
            )
        yield _compared(storages, faults)


def _compared(storages: list[StoppedStorage], faults: list[str]) -> Remains:
    """Choose the best replica of each partition, and check which groups have a majority here. Raise
    `UsageError` if the storage nodes are from different cluster epochs.

    The best replica has the newest log. No replica is chosen if the intact ones are no majority,
    and a corrupt replica that needs `--force` has a newer log.
    """
    record = storages[0].record
    for storage in storages:
        if storage.record.digest != record.digest:
            raise UsageError(
                f"{storages[0].name} and {storage.name} have data from before and after a recovery,"
                " or of different clusters.",
                hint="Move the folder that does not belong to the cluster away.",
            )
    disks = {storage.node_uuid for storage in storages}
    partitions = []
    for number in range(record.partitions):
        readable = [storage for storage in storages if number in storage.ends]
        # Of two equal logs, the one without corruption wins.
        ends = [(one.ends[number], number not in one.damaged, one.name) for one in readable]
        end, _, name = max(ends, default=(LogPlace(0, 0, 0), False, ""))
        is_whole = _has_majority(storages, number, {storage.node_uuid for storage in readable})
        held_back = [one for one in storages if number in one.held_back]
        if not is_whole and any(one.short_ends.get(number, (0, 0)) > end[:2] for one in held_back):
            end, name = LogPlace(0, 0, 0), ""  # The intact logs lack more than the corrupt log.
        needs_force = not name and bool(held_back)
        partitions.append(Left(number, name, end, is_whole, needs_force))
    names = {storage.name for storage in storages if storage.has_data}
    return Remains(
        record,
        storages,
        partitions,
        sorted(_storages_of_cluster(storages) - names),
        faults,
        all(_has_majority(storages, number, disks) for number in range(len(record.genesis))),
    )


def _storages_of_cluster(storages: list[StoppedStorage]) -> set[str]:
    """Return the storage nodes that vote in a group, as far as any log here says.

    If no log here knows the voters of a partition, the storage nodes of the bootstrap record count
    too.
    """
    record = storages[0].record
    configs = [config for storage in storages for config in storage.configs.values()]
    names = {place.name for config in configs for place in config.voters}
    known = {number for storage in storages for number in storage.configs}
    return names if known.issuperset(range(record.partitions)) else names | set(record.node_uuids)


def _has_majority(storages: list[StoppedStorage], number: int, disks: set[NodeUuid]) -> bool:
    """Return True if these disks have a majority of the group's voters, as far as
    any log here says."""
    configs = [storage.configs[number] for storage in storages if number in storage.configs]
    return any(
        2 * sum(place.node_uuid in disks for place in config.voters) > len(config.voters)
        for config in configs
    )


def segment_bytes(remains: Remains) -> int:
    """Return the size of the segments that `damaged_blocks` reads."""
    return sum(stored.bytes for _, stored in _segments(remains))


def damaged_blocks(remains: Remains, progress: Callable[[int], None]) -> Iterator[str]:
    """Read the segments that `recover` would read. Yield a warning for each segment with blocks
    that are intact in no storage node."""
    for storage, stored in _segments(remains):
        if faults := _faults_in(storage, stored):
            more = f" Further damaged blocks: {len(faults) - 1:,}." if faults[1:] else ""
            yield f"{storage.name}: {faults[0]} No storage here has a good copy.{more}"
        progress(stored.bytes)


def _segments(remains: Remains) -> Iterator[tuple[StoppedStorage, StoredFile]]:
    """Yield each segment that `recover` would read, with its storage node."""
    storages = {storage.name: storage for storage in remains.storages}
    for left in remains.partitions:
        if storage := storages.get(left.storage):
            yield from ((storage, stored) for stored in storage.segments_of(left.partition))


def _faults_in(storage: StoppedStorage, stored: StoredFile) -> list[str]:
    """Return a description of each block of a segment that is corrupt in all copies."""
    faults = []
    with ExitStack() as opened:
        copies = copies_of([storage.folder, *storage.others], stored, opened)
        for number in range(copies[0].block_count):
            try:
                whole_block(copies, number)
            except DamagedData as fault:
                faults.append(fault.what)
    return faults


class Recovered(NamedTuple):
    """The new cluster, and the folder to which the old storage nodes moved."""

    content: Restored
    lost: list[Lost]
    """Corrupt messages, which are counted in `content` too."""
    aside: Path


def recover(
    remains: Remains,
    topology: Topology,
    data: DataFolder,
    progress: Callable[[int], None],
    *,
    allows_losses: bool = False,
    review: Review | None = None,
    weigh: Callable[[Sequence[float]], None] = lambda weights: None,
    begin: BeginPhase | None = None,
) -> Recovered:
    """Replace the storage nodes in the data folder by a new cluster with the same messages.

    After an error nothing has changed. With `allows_losses`, corrupt messages become deleted
    messages instead of raising `DamagedData`.

    `review` can return changes to the recovered rows, for example erasures to repeat. `weigh` gets
    the relative time of the first phase, and of each further phase that `begin` will get.
    """
    place = data.recovering
    lost: list[Lost] = []
    try:
        create_folder(place / _NEW)
        sources = _sources(remains, topology, place / _ROWS)
        # The rows are read by now, and a recovery turns all segments into rows.
        weigh([0, *weights_of(sources, topology, is_replayed=False, is_forced=True)[-3:]])
        content = write_storages(
            sources,
            topology,
            place / _NEW,
            progress,
            _former(remains.storages),
            lost if allows_losses else None,
            addition=review(sources, place / _REVIEWED) if review else None,
            begin=begin,
        )
        aside = data.path / f"before-recovery-{datetime.now(UTC):%Y%m%d-%H%M%S}"
        _swap(remains, topology, data, aside)
    except DamagedData as fault:
        _put_back(data)
        hint = (
            "Put a good copy of this file in its place. Another storage or a backup may have a file"
            " of the same name in its folder `segments`. If nobody has one, add --force to go on"
            " without the damaged messages."
        )
        if allows_losses:
            hint = (
                "Only damaged segments can be left out, and this is another file. `zmqim segment"
                " export` saves the readable messages."
            )
        raise DamagedData(
            f"{fault.what} Nothing was changed.", path=fault.path, hint=hint
        ) from fault
    except BaseException:
        _put_back(data)
        raise
    return Recovered(content, lost, aside)


def _sources(remains: Remains, topology: Topology, place: Path) -> list[Source]:
    """Write the rows of each partition into `place`, from the storage node with the newest log."""
    storages = {storage.name: storage for storage in remains.storages}
    # The logs of a storage node end at about the same moment.
    moment = min(storages[left.storage].newest for left in remains.partitions if left.storage)
    sources = []
    for left in remains.partitions:
        storage = storages.get(left.storage)
        if storage is not None:
            stored = storage.write_partition(left.partition, place, moment)
            manifest = _manifest(remains, topology, moment)
            sources.append(Source(storage.folder, manifest, stored, storage.others))
        else:
            # No storage node has this partition, so it becomes empty.
            rows = RowsWriter(place, str(place / f"{left.partition:04d}.rows")).finish()
            stored = StoredPartition(left.partition, "", 0, 0, 0, rows, [])
            sources.append(Source(place, _manifest(remains, topology, 0), stored))
    return sources


def _manifest(remains: Remains, topology: Topology, moment: int) -> Manifest:
    """Return an in-memory manifest, so that the code of a restore can read the recovered rows."""
    record = remains.record
    return Manifest(
        FORMAT,
        "",
        topology.cluster,
        record.cluster_id.hex(),
        record.digest.hex(),
        "",
        version_text(),
        f"{time_of(moment):{TIME_FORMAT}}",
        record.partitions,
        [],
        "",
    )


def _former(storages: list[StoppedStorage]) -> tuple[bytes, ...]:
    """Return the cluster epochs and node uuids that must never join the new cluster."""
    found = {storages[0].record.digest, *storages[0].record.former}
    for storage in storages:
        found |= storage.known_disks
    return tuple(sorted(found))


def _swap(remains: Remains, topology: Topology, data: DataFolder, aside: Path) -> None:
    """Move the new storage folders into the data folder, and the old folders to `aside`."""
    place = data.recovering
    names = {storage.name for storage in topology.storages}
    old = {path.parent.name for path in data.path.glob(f"*/{BOOTSTRAP_RECORD_NAME}")}
    with disk_errors(data.path):
        rmtree(place / _ROWS)
        for name in sorted(old | {name for name in names if (data.path / name).exists()}):
            (data.path / name).rename(place / name)
        sync_folder(place)
        for name in sorted(names):
            (place / _NEW / name).rename(data.path / name)
        give_storages(data, [*names, place.name])
        sync_folder(data.path)
        _replace_layout(topology, data)
        (place / _NEW).rmdir()
        place.rename(aside)
        sync_folder(data.path)


def _replace_layout(topology: Topology, data: DataFolder) -> None:
    """Replace the topology of the last start if it has a layout, because `zmqim up` would prefer
    this layout to the new topology. Keep the old file for `_put_back`."""
    if data.topology.exists() and load(data.topology, key_needed=False).layout is not None:
        write_whole(data.recovering / data.topology.name, data.topology.read_bytes())
        write_whole(data.topology, topology.text.encode())


def _put_back(data: DataFolder) -> None:
    """Undo a recovery that was not finished: remove the new storage folders, and move the old
    folders and the old topology back."""
    place = data.recovering
    if not place.exists():
        return
    with disk_errors(data.path):
        move_unstarted(data, place / _NEW)
        old = place / data.topology.name
        for path in place.iterdir():
            if path != old and not path.name.startswith("."):
                path.rename(data.path / path.name)
        if old.exists() and old.read_bytes() != data.topology.read_bytes():
            write_whole(data.topology, old.read_bytes())
        sync_folder(data.path)
        rmtree(place)
