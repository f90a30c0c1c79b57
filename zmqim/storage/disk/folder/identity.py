"""The identity of a storage: the ``NODE`` file, the lock on the folder, and the bootstrap record.

A storage that lost its data must not vote under its old identity, because it no longer has the
entries that it acknowledged. So the identity is in the data folder itself. ``NODE`` has a node
uuid, an incarnation that rises at each start, and the number of its own inode. The inode differs in
a copy of the folder, so a storage refuses to start on the copy.

A folder that `zmqim backup restore` made has the file ``RESTORED`` instead, so it can be copied to
the machine of the storage. The first start turns ``RESTORED`` into ``NODE``.

The bootstrap record (the file ``BIRTH``) has the cluster's first configuration, and is written
after the stores were created. Without ``BIRTH`` no entry was ever acknowledged, so missing stores
may still be created.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, NamedTuple

from zlib_ng.zlib_ng import crc32

from zmqim.base.disk.files import FileLock, create_folder, disk_errors, sync_folder
from zmqim.base.disk.names import (
    BOOTSTRAP_RECORD_NAME,
    LOCK_NAME,
    NODE_NAME,
    NOT_DATA,
    RESTORED_NAME,
    TEMPORARY_SUFFIX,
    is_litter,
)
from zmqim.errors import DamagedData, UsageError
from zmqim.ids import ClusterId, Incarnation, NodeUuid
from zmqim.replication.meta.record import BootstrapRecord, Genesis
from zmqim.replication.raft.config import GroupConfig, ReplicaPlace
from zmqim.storage.disk.folder.damage import damaged
from zmqim.storage.disk.folder.quarantine import finish_quarantine

FORMAT: Final = 1

_NOT_STRANGE: Final = NOT_DATA | {NODE_NAME + TEMPORARY_SUFFIX}
"""Names of the files that the folder of a storage may have before its first start is finished."""


@dataclass(frozen=True, slots=True)
class NodeIdentity:
    """The identity of this process. `lock` is held until the process ends."""

    node_uuid: NodeUuid
    incarnation: Incarnation
    lock: FileLock
    is_new: bool


def open_node(
    folder: Path, cluster_id: ClusterId, random_bytes: Callable[[int], bytes]
) -> NodeIdentity:
    """Lock the folder of a storage, and begin the storage's next incarnation, durably.

    Raise a `ZmqimError` if the storage must not start on this folder.
    """
    create_folder(folder)
    lock = FileLock(folder / LOCK_NAME, folder)
    try:
        # After this the folder may count as empty.
        finish_quarantine(folder)
        path, restored = folder / NODE_NAME, folder / RESTORED_NAME
        is_new = not path.exists()
        if not is_new:
            uuid, incarnation = _read_node(path, cluster_id)
            incarnation += 1
        elif restored.exists():
            uuid, incarnation = _read_restored(restored, cluster_id), 1
        else:
            _refuse_strange_content(folder)
            uuid, incarnation = random_bytes(16), 1
        _write_node(path, uuid, cluster_id, incarnation)
        if restored.exists():
            with disk_errors(restored):
                restored.unlink()
                sync_folder(folder)
    except BaseException:
        lock.release()
        raise
    return NodeIdentity(NodeUuid(uuid), Incarnation(incarnation), lock, is_new)


def cluster_of(folder: Path) -> ClusterId | None:
    """Return the cluster that a storage's folder belongs to, or None if the
    folder has no cluster yet."""
    path = folder / NODE_NAME
    if not path.exists():
        path = folder / RESTORED_NAME
    if not path.exists():
        return None
    try:
        return ClusterId(bytes.fromhex(_read_checksummed(path)["cluster_id"]))
    except (KeyError, TypeError, ValueError) as error:
        raise damaged(path, f"cannot be read: {error}") from error


def adopt_copy(folder: Path) -> None:
    """Let a storage start on this copy of its folder, by writing ``NODE`` again with its new inode.
    The original must never be used again."""
    lock = FileLock(folder / LOCK_NAME, folder)
    try:
        path = folder / NODE_NAME
        node = _read_fields(path)
        if node.inode == path.stat().st_ino:
            raise UsageError(f"{folder} is no copy.", hint="Start the cluster with `zmqim up`.")
        _write_node(path, node.uuid, node.cluster_id, node.incarnation)
    finally:
        lock.release()


def disk_of(folder: Path) -> tuple[NodeUuid, bool] | None:
    """Return the node uuid of a storage's folder, and True if the folder is a copy.

    Return None if the folder has no ``NODE`` file.
    """
    path = folder / NODE_NAME
    if not path.exists():
        return None
    node = _read_fields(path)
    return NodeUuid(node.uuid), node.inode != path.stat().st_ino


def repair_identity(
    folder: Path, node_uuid: NodeUuid, incarnation: Incarnation, record: BootstrapRecord
) -> Iterator[DamagedData]:
    """Compare NODE and the bootstrap record of a running storage with the values in memory. Write
    each wrong file again, and yield an error that describes it."""
    path = folder / NODE_NAME
    wanted = node_uuid, record.cluster_id, incarnation
    try:
        found = _read_fields(path) if path.exists() else None
    except DamagedData:
        found = None
    if found is None or found != (*wanted, path.stat().st_ino):
        _write_node(path, *wanted)
        yield damaged(path, "was missing or had wrong content")
    try:
        stored_record = read_bootstrap_record(folder)
    except DamagedData:
        stored_record = None
    if stored_record != record:
        _write_bootstrap_record(folder / BOOTSTRAP_RECORD_NAME, record)
        yield damaged(folder / BOOTSTRAP_RECORD_NAME, "was missing or had wrong content")


def write_restored(folder: Path, node_uuid: NodeUuid, cluster_id: ClusterId) -> None:
    """Write the file ``RESTORED`` durably. It has the node uuid under which a storage starts on
    this restored folder."""
    fields = {"node_uuid": node_uuid.hex(), "cluster_id": cluster_id.hex()}
    _write_checksummed(folder / RESTORED_NAME, lambda inode: fields)


def read_bootstrap_record(folder: Path) -> BootstrapRecord | None:
    """Return the bootstrap record, or None if the folder has none. Each `Genesis` is the uuid and
    the first voters of one Raft group. Files of older releases lack `former` and `log_version`."""
    path = folder / BOOTSTRAP_RECORD_NAME
    if not path.exists():
        return None
    fields = _read_checksummed(path)
    try:
        node_uuids = {name: bytes.fromhex(uuid) for name, uuid in fields["node_uuids"].items()}
        return BootstrapRecord(
            cluster_id=bytes.fromhex(fields["cluster_id"]),
            node_uuids=node_uuids,
            ring_version=fields["ring_version"],
            ring_hash=bytes.fromhex(fields["ring_hash"]),
            partitions=fields["partitions"],
            genesis=tuple(
                Genesis(
                    bytes.fromhex(uuid),
                    GroupConfig(
                        tuple(
                            ReplicaPlace(replica, name, node_uuids[name])
                            for replica, name in voters
                        )
                    ),
                )
                for uuid, voters in fields["groups"]
            ),
            complete=fields["complete"],
            former=tuple(bytes.fromhex(one) for one in fields.get("former", ())),
            log_version=fields.get("log_version", 0),
        )
    except (KeyError, TypeError, ValueError, AttributeError) as error:
        raise damaged(path, f"cannot be read: {error}") from error


def write_bootstrap_record(folder: Path, record: BootstrapRecord) -> None:
    """Write the folder's first bootstrap record, durably."""
    path = folder / BOOTSTRAP_RECORD_NAME
    assert not path.exists(), f"{path} is written once"
    _write_bootstrap_record(path, record)


def complete_bootstrap(folder: Path, record: BootstrapRecord) -> None:
    """Record durably that all storages have the bootstrap record."""
    known = read_bootstrap_record(folder)
    assert known is not None
    assert known.digest == record.digest, "a birth is never changed"
    _write_bootstrap_record(folder / BOOTSTRAP_RECORD_NAME, record.with_complete(True))


def _write_bootstrap_record(path: Path, record: BootstrapRecord) -> None:
    fields = {
        "cluster_id": record.cluster_id.hex(),
        "node_uuids": {name: uuid.hex() for name, uuid in record.node_uuids.items()},
        "ring_version": record.ring_version,
        "ring_hash": record.ring_hash.hex(),
        "partitions": record.partitions,
        "groups": [
            (one.group_uuid.hex(), [(place.replica, place.name) for place in one.config.voters])
            for one in record.genesis
        ],
        "complete": record.complete,
        "former": [one.hex() for one in record.former],
        "log_version": record.log_version,
    }
    _write_checksummed(path, lambda inode: fields)


def _refuse_strange_content(folder: Path) -> None:
    """Raise `UsageError` if a folder without ``NODE`` holds other data, so that no new storage
    starts on top of that data."""
    with disk_errors(folder):
        names = {entry.name for entry in folder.iterdir() if not is_litter(entry.name)}
    if strange := sorted(names - _NOT_STRANGE):
        raise UsageError(
            f"{folder} has no {NODE_NAME} file but holds other things: {', '.join(strange[:5])}.",
            hint="Use an empty folder for a new storage. If this folder belonged to a storage, its"
            " NODE file is lost. Then move the folder aside and start with an empty one. With three"
            " replicas or more, the storage gets its data back from the others.",
        )


def _read_restored(path: Path, cluster_id: bytes) -> bytes:
    """Return the node uuid in the file ``RESTORED``, which must belong to this cluster."""
    fields = _read_checksummed(path)
    try:
        uuid = bytes.fromhex(fields["node_uuid"])
        stored_cluster = bytes.fromhex(fields["cluster_id"])
    except (KeyError, TypeError, ValueError) as error:
        raise damaged(path, f"cannot be read: {error}") from error
    _check_cluster(path, stored_cluster, cluster_id)
    return uuid


def _check_cluster(path: Path, stored: bytes, cluster_id: bytes) -> None:
    if stored != cluster_id:
        raise UsageError(
            f"{path.parent} belongs to another cluster ({stored.hex()}, this one is"
            f" {cluster_id.hex()}).",
            hint="Check the cluster name and id in the topology, and the data folder.",
        )


class _NodeFields(NamedTuple):
    uuid: bytes
    cluster_id: bytes
    incarnation: int
    inode: int


def _read_fields(path: Path) -> _NodeFields:
    fields = _read_checksummed(path)
    try:
        return _NodeFields(
            bytes.fromhex(fields["node_uuid"]),
            bytes.fromhex(fields["cluster_id"]),
            int(fields["incarnation"]),
            int(fields["inode"]),
        )
    except (KeyError, TypeError, ValueError) as error:
        raise damaged(path, f"cannot be read: {error}") from error


def _read_node(path: Path, cluster_id: bytes) -> tuple[bytes, int]:
    """Return the node uuid and the incarnation in ``NODE``. Raise `UsageError` if the folder is a
    copy, or belongs to another cluster."""
    node = _read_fields(path)
    _check_cluster(path, node.cluster_id, cluster_id)
    if node.inode != path.stat().st_ino:
        raise UsageError(
            f"{path.parent} is a copy: its {NODE_NAME} file was written on inode {node.inode}, this"
            f" one has inode {path.stat().st_ino}.",
            hint="Start the storage on the original folder or on an empty one. A copy cannot run,"
            " because it may lack messages that the original has acknowledged. If the cluster has"
            " only this host, and the original is gone, `zmqim backup adopt` takes the copy.",
        )
    return node.uuid, node.incarnation


def _write_node(path: Path, uuid: bytes, cluster_id: bytes, incarnation: int) -> None:
    """Replace ``NODE`` durably. It records the inode of the new file, so that a copy can be
    detected."""
    _write_checksummed(
        path,
        lambda inode: {
            "node_uuid": uuid.hex(),
            "cluster_id": cluster_id.hex(),
            "incarnation": incarnation,
            "inode": inode,
        },
    )


def _write_checksummed(path: Path, fields_on: Callable[[int], dict[str, Any]]) -> None:
    """Replace the file durably with a line of JSON and its checksum. `fields_on` gets the inode of
    the new file, and returns the fields."""
    temporary = path.with_name(path.name + TEMPORARY_SUFFIX)
    with disk_errors(path), open(temporary, "wb") as file:
        fields = {"format": FORMAT, **fields_on(os.fstat(file.fileno()).st_ino)}
        line = json.dumps(fields).encode()
        file.write(b"%s\n%08x\n" % (line, crc32(line)))
        file.flush()
        os.fsync(file.fileno())
        temporary.rename(path)
        sync_folder(path.parent)


def _read_checksummed(path: Path) -> dict[str, Any]:
    """Return the fields of a file that has a line of JSON and a line with its CRC-32. Raise
    `DamagedData` if the checksum or the format is wrong."""
    with disk_errors(path):
        content = path.read_bytes()
    line, _, rest = content.partition(b"\n")
    if rest != b"%08x\n" % crc32(line):
        raise damaged(path, "has a wrong checksum")
    try:
        fields = json.loads(line)
    except ValueError as error:
        raise damaged(path, f"cannot be read: {error}") from error
    if not isinstance(fields, dict) or fields.get("format") != FORMAT:
        raise damaged(path, f"is not of format {FORMAT}")
    return fields
