"""The data folders of a new cluster that begins with restored rows.

All storage nodes get the same bootstrap record, and equal rows for each partition. So the first
start finds a complete cluster.

The log of each partition begins far above 1, because rows contain old log indexes as versions, and
each new version must be higher. The log has the entries that webhooks have not confirmed, and a
last entry without a payload.
"""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from zmqim.base.disk.files import create_folder, disk_errors
from zmqim.bus.replication import LOG_VERSION
from zmqim.chat.features.changes.model import CONTENT_EPOCH
from zmqim.chat.features.changes.rows import body_of_number
from zmqim.chat.features.conversations.rows import ConversationRows
from zmqim.chat.features.deletions.retention import Retention
from zmqim.chat.features.deletions.rows import Deletions
from zmqim.chat.features.files.rows import Files
from zmqim.chat.features.history.rows import MessageRows
from zmqim.chat.features.members.model import decode_head_row
from zmqim.chat.features.members.rows import MemberSets
from zmqim.chat.features.owners.rows import Owners
from zmqim.chat.features.sealing.model import Sealing
from zmqim.chat.features.sealing.rows import SealedMessages
from zmqim.chat.features.users.rows import UserRows
from zmqim.chat.machine.rows.declared import DeclaredRows
from zmqim.chat.machine.rows.heads import Heads
from zmqim.chat.machine.rows.keys import CHAN_BYTES, Keys
from zmqim.ids import NodeUuid, PartitionId, ms_of
from zmqim.limits import HEADS_CACHED_MAX, MB
from zmqim.replication.meta.record import new_bootstrap_record
from zmqim.replication.raft.entry import CHAIN, NO_OP, OPERATION, LogEntry, chain_of, encode_entry
from zmqim.replication.raft.log import LogExtent
from zmqim.replication.raft.state import HardState
from zmqim.replication.state.applied import Applied
from zmqim.replication.state.view import RowView, StoredRowSource
from zmqim.storage.cluster.genesis import FIRST_INSTALL
from zmqim.storage.disk.folder.identity import write_restored
from zmqim.storage.disk.interface import JournalBatch, Rows
from zmqim.storage.stores import Stores, create_stores, open_stores
from zmqim.topology import Topology
from zmqim.topology.ring.document import ring_of
from zmqim.topology.ring.partitions import partition_of

FIRST_TERM: Final = 1
_FLUSH_ROWS: Final = 10_000
"""Number of waiting rows at which `flush` writes them to the storage nodes."""
_BATCH_BYTES: Final = 4 * MB
_PAGE_ROWS: Final = 1_000
_MS_SHIFT: Final = 22

Logged = tuple[int, bytes]
"""(timestamp, operation) of an entry that webhooks still need."""
Front = Callable[[StoredRowSource], StoredRowSource]
"""Returns a reader that stands in front of the stored rows."""


class Position(NamedTuple):
    """The highest log index, timestamp and message id that the rows of a new cluster contain."""

    applied: int
    hlc: int
    last_message_id: int


def id_above(message_id: int) -> int:
    """Return an id of a later millisecond, which is above the ids of all partitions so far."""
    return ((message_id >> _MS_SHIFT) + 1) << _MS_SHIFT


class NewPartition:
    """One partition of the new cluster."""

    def __init__(
        self, number: int, stores: list[Stores], partitions: int, front: Front | None = None
    ) -> None:
        """`stores` has the stores of each storage node that gets a replica."""
        cached_max = HEADS_CACHED_MAX // partitions
        self.number = number
        self.stores = stores
        self._partitions = partitions
        self.keys = Keys(number, FIRST_INSTALL)
        self.view = RowView(front(stores[0].rows) if front else stores[0].rows)
        self.heads = Heads(self.keys, self.view, cached_max)
        self.sets = MemberSets(self.keys, self.view, cached_max)
        self.conversations = ConversationRows(self.keys, self.view, cached_max)
        self.users = UserRows(self.keys, self.view)
        self.owners = Owners(DeclaredRows(self.keys, self.view))
        self.files = Files(DeclaredRows(self.keys, self.view))
        self.sealing = Sealing()
        """How far the segments of the backup that stay segments reach."""
        self.row_bytes = 0
        """Size of the messages that a restore has stored as rows."""

    def sealed(self) -> SealedMessages:
        """Open the segments that the partition has now."""
        return SealedMessages(self.number, self.keys, self.view, self.stores[0].segments)

    def message_count(self) -> int:
        """Return the number of messages that retention has not removed. Tombstones count too."""
        keys, view = self.keys, self.view
        retention = Retention(keys, view)
        messages = MessageRows(
            keys, view, self.sealed(), Deletions(keys, view), retention, self._partitions
        )
        count = 0
        start, stop = keys.head_tag, keys.head_tag + b"\xff" * (CHAN_BYTES + 1)
        while rows := view.scan(start, stop, limit=_PAGE_ROWS):
            for _, body in rows:
                head = decode_head_row(body)
                count += head.last_sequence
                if retention.expiry.highest:
                    channel = self.heads.find(head.channel_type, head.channel_id, head.command)
                    count -= messages.first_kept(channel) - 1
            self.heads.trim()
            start = rows[-1][0] + b"\0"
        return count


class NewStorages:
    """The storage nodes of a topology, each with its own folder in `folder`."""

    def __init__(
        self,
        folder: Path,
        topology: Topology,
        former: tuple[bytes, ...] = (),
        front: Front | None = None,
    ) -> None:
        """Create the folders. `former` lists the cluster epochs and node uuids that the cluster
        must never admit."""
        self._folder = folder
        # The first start creates the reserve file. A copy of it would only take time.
        self._topology = replace(topology, limits=replace(topology.limits, reserve_file_bytes=0))
        ring = ring_of(topology)
        self._uuids: dict[str, bytes] = {one.name: os.urandom(16) for one in topology.storages}
        record = msgspec.structs.replace(
            new_bootstrap_record(
                topology.cluster_id, ring, topology.storages, self._uuids, LOG_VERSION
            ),
            former=former,
        )
        self._handled = 0
        """Number of rows that were handled since the last `flush`."""
        self._stores: dict[str, Stores] = {}
        try:
            for name, uuid in self._uuids.items():
                create_folder(folder / name)
                with disk_errors(folder / name):
                    (folder / name).chmod(0o700)
                complete_record = record.with_complete(True)
                create_stores(folder / name, NodeUuid(uuid), self._topology, complete_record)
                self._stores[name] = open_stores(folder / name, self._topology)
        except BaseException:
            self.close()
            raise
        self.partitions = [
            NewPartition(
                number,
                [self._stores[name] for name in ring.voters_of(PartitionId(number))],
                ring.partitions,
                front,
            )
            for number in range(ring.partitions)
        ]

    def partition_of(self, route_key: bytes) -> NewPartition:
        """Return the new partition that stores the rows of this route key."""
        return self.partitions[partition_of(route_key, len(self.partitions))]

    def flush_after(self, rows: int) -> None:
        """Count handled rows, and call `flush` once there is a row for each partition. `flush`
        looks at all partitions, which is too much work for a few rows."""
        self._handled += rows
        if self._handled >= len(self.partitions):
            self.flush()

    def flush(self, *, at_least: int = _FLUSH_ROWS) -> None:
        """Write the buffered rows of all partitions to their replicas, if there are at least
        `at_least` rows in all."""
        self._handled = 0
        for partition in self.partitions:
            partition.heads.flush()
            partition.heads.trim()
        if sum([len(one.view.changes) for one in self.partitions]) < at_least:
            return
        batches: dict[int, tuple[Stores, Rows]] = {}
        for partition in self.partitions:
            rows = list(partition.view.changes.items())
            for stores in partition.stores if rows else ():
                batches.setdefault(id(stores), (stores, []))[1].extend(rows)
        for stores, rows in batches.values():
            stores.write_rows(rows)
        for partition in self.partitions:
            partition.view.forget()

    def begin_content_epoch(self, hlc: int) -> None:
        """Give all partitions a new content epoch: the current time in milliseconds. A changed
        content epoch shows that the data was replaced. A counter in the backup would give two
        restores of this backup the same epoch."""
        epoch = max(time.time_ns() // 1_000_000, ms_of(hlc) + 1)
        for partition in self.partitions:
            partition.view.put(
                partition.keys.prefix + CONTENT_EPOCH.key_of(), body_of_number(epoch)
            )

    def finish(self, index: int, hlc: int, last_message_id: int, logs: list[list[Logged]]) -> None:
        """Write the log of each partition, close all stores, and mark the folders as restored.

        The rows count as applied up to the entry `index`, which has the timestamp `hlc`. `logs`
        has, by partition, the entries that webhooks have not confirmed.
        """
        last_message_id = id_above(last_message_id)
        for partition, log in zip(self.partitions, logs, strict=True):
            applied = Applied(index, FIRST_TERM, hlc, last_message_id, notified=index)
            if partition.sealing.number:
                # With 0, the leader would not seal before an erasure. But an `Addition` can have
                # stored messages that `row_bytes` lacks.
                applied.unsealed = max(partition.row_bytes, 1)
            partition.view.put(partition.keys.applied, applied.encode())
            self._write_log(partition, index, hlc, log)
        self.flush(at_least=1)
        for stores in self._stores.values():
            stores.close()
        self._stores.clear()
        for name, uuid in self._uuids.items():
            write_restored(self._folder / name, NodeUuid(uuid), self._topology.cluster_id)

    def _write_log(self, partition: NewPartition, last: int, hlc: int, log: list[Logged]) -> None:
        """Write the initial log of a partition to all its replicas: the entries in `log`, and a
        no-op at index `last`."""
        first = last - len(log)
        chain = 0
        bodies: list[bytes] = []
        size = 0
        entries = [(stamp, OPERATION, operation) for stamp, operation in log]
        for index, (stamp, kind, payload) in enumerate([*entries, (hlc, NO_OP, b"")], first):
            body = encode_entry(LogEntry(FIRST_TERM, index, stamp, kind, payload, 0))
            chain = chain_of(chain, body[CHAIN.size :])
            bodies.append(CHAIN.pack(chain) + body[CHAIN.size :])
            size += len(body)
            if size >= _BATCH_BYTES or index == last:
                number = partition.number
                batch = JournalBatch(
                    entries={number: bodies},
                    extents={number: LogExtent(first, index, FIRST_TERM, 0)},
                    hard_states={number: HardState(FIRST_TERM).encode()},
                    ends={number: (FIRST_TERM, index)},
                )
                for stores in partition.stores:
                    stores.write_journal(batch)
                bodies, size = [], 0

    def close(self) -> None:
        """Close all stores without another write. A second call does nothing."""
        for stores in self._stores.values():
            stores.abandon()
        self._stores.clear()
