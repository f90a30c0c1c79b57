"""The partitions of the new cluster, with the rules of the state machine but without a log."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Final

from zmqim.bus.replication import LOG_VERSION
from zmqim.chat.channels import (
    CHANNEL_TYPE_MAX,
    canonical_channel_id,
    fault_of_name,
    route_key_of_head,
    route_key_of_user,
)
from zmqim.chat.encoding import Operation, Result
from zmqim.chat.machine.rule_book import RULE_OF
from zmqim.chat.machine.rules import RuleEffects
from zmqim.chat.machine.tables import Tables
from zmqim.chat.segments.source import NO_SEGMENTS
from zmqim.ids import Channel, stamp_from
from zmqim.limits import MB
from zmqim.ops.backup.restoring.new_storages import NewStorages, Position, id_above
from zmqim.ops.importing.writing.held_messages import HeldMessages
from zmqim.ops.importing.writing.written_keys import WrittenKeys
from zmqim.replication.state.view import RowView
from zmqim.storage.cluster.genesis import FIRST_INSTALL
from zmqim.storage.disk.leveldb.database import LevelFolder, LevelOptions
from zmqim.storage.disk.rows import BLOOM_BITS
from zmqim.topology.ring.partitions import partition_of

WAITING_BYTES_MAX: Final = 2 * MB
"""Maximum size of the records that wait in memory. When reached: they are written. More
would slow down replies, whose scans pass the waiting rows."""
CACHED_MAX: Final = 16_384
"""Maximum number of cached channel heads in all partitions. When reached: the caches are
emptied."""
SMALL_MEMORY: Final = LevelOptions(
    write_buffer_bytes=4 * MB,
    bloom_bits=BLOOM_BITS,
    cache_bytes=MB,
    open_files_max=74,
    table_bytes=2 * MB,
)
"""LevelDB maps each open table into memory, and a compaction reads about 25 tables. So the import
uses small tables, and the fewest open files that LevelDB allows."""
WRITE_BUFFERS_BYTES: Final = 16 * MB
"""The storage nodes share this memory for LevelDB's newest rows. With less, compactions stall
writes. With more, the first tables get large, and LevelDB maps each of them into memory."""
RECORD_BYTES: Final = 500
"""Approximate memory for the rows of a record, without a payload."""
_DISK_FACTOR: Final = 1.5
"""Disk space per byte of rows. While LevelDB merges tables, it has some rows twice."""
_EMPTY: Final = Position(1, 0, 0)
_ROW_OVERHEAD_BYTES: Final = 18
"""Disk space that the frame and LevelDB add to a row."""


def tables_of(partition: int, partitions: int, view: RowView) -> Tables:
    """Return the rows of a new partition."""
    cached_max = CACHED_MAX // partitions
    return Tables(partition, partitions, FIRST_INSTALL, view, cached_max, NO_SEGMENTS, [])


def is_valid_name(name: Channel) -> bool:
    """Return True if clients of zmqim can reach a channel under this name."""
    return (
        0 < name[0] <= CHANNEL_TYPE_MAX
        and not fault_of_name(*name)
        and canonical_channel_id(*name, "") == name[1]
    )


class Target:
    """The new cluster while the import fills it."""

    def __init__(
        self,
        new: NewStorages,
        now_ms: int,
        start: Position = _EMPTY,
        *,
        drops_messages: bool,
        written: WrittenKeys | None = None,
    ) -> None:
        """`start` describes the rows that `new` already has. With `drops_messages`, the rows of
        messages are measured and not stored. `written` learns the key of each stored row."""
        self.now_ms = now_ms
        self.hlc = stamp_from(start.hlc, now_ms)
        self.index = start.applied
        """The log index that rows get as their version. It grows with each operation."""
        self.last_message_id = start.last_message_id
        self._row_bytes = 0
        self._new = new
        self._drops_messages = drops_messages
        self._written = written
        self._waiting_bytes = 0
        all_stores = {one for partition in new.partitions for one in partition.stores}
        share = max(WRITE_BUFFERS_BYTES // len(all_stores), SMALL_MEMORY.write_buffer_bytes)
        for stores in all_stores:
            assert isinstance(stores.rows, LevelFolder)
            stores.rows.reopen(replace(SMALL_MEMORY, write_buffer_bytes=share))
        count = len(new.partitions)
        self._tables = [tables_of(one.number, count, one.view) for one in new.partitions]
        for tables in self._tables:
            tables.version.raise_to(LOG_VERSION, self.hlc)
            if start.last_message_id:
                tables.applied.last_message_id = id_above(start.last_message_id)

    @property
    def disk_bytes(self) -> int:
        """Estimate of the disk space for the rows that were written so far."""
        return int(self._row_bytes * _DISK_FACTOR)

    @property
    def partitions(self) -> list[Tables]:
        """The rows of all partitions."""
        return self._tables

    def at(self, route_key: bytes) -> Tables:
        """Return the rows of the partition that owns this route key."""
        return self._tables[partition_of(route_key, len(self._tables))]

    def of_user(self, uid: str) -> Tables:
        """Return the rows of the user's partition."""
        return self.at(route_key_of_user(uid))

    def of_channel(self, name: Channel) -> Tables:
        """Return the rows of the channel's partition."""
        return self.at(route_key_of_head(*name))

    def apply(self, tables: Tables, operation: Operation) -> RuleEffects:
        """Apply an operation. The caller must apply the derived operations in their partitions."""
        self.index += 1
        tables.applied.index, tables.applied.hlc = self.index, self.hlc
        tables.is_import = True
        made = RULE_OF[type(operation)](tables, operation)
        self.wrote()
        return RuleEffects(result=made) if made is None or isinstance(made, Result) else made

    def wrote(self, payload_bytes: int = 0) -> None:
        """Count the memory of one written record, and flush the buffered rows once they reach
        WAITING_BYTES_MAX."""
        self._waiting_bytes += RECORD_BYTES + payload_bytes
        if self._waiting_bytes >= WAITING_BYTES_MAX:
            self._flush()

    def end_channel(self, held: HeldMessages) -> None:
        """Note that nothing reads the messages so far until `store_held`. Flush early, because a
        flush within the next channel must store all messages."""
        if self._waiting_bytes >= WAITING_BYTES_MAX // 2:
            self._flush(held)

    def store_held(self, held: HeldMessages, progress: Callable[[int], None]) -> None:
        """Store the held messages. `progress` gets their bytes."""
        self._flush()
        waiting = 0
        for partition, rows, size in held.in_order():
            self._tables[partition].view.changes.update(rows)
            waiting += size
            if waiting >= WAITING_BYTES_MAX // 2:
                self._store()
                progress(waiting)
                waiting = 0
        self._store()

    def end(self) -> Position:
        """Write the last rows, and return their position."""
        self._flush()
        return Position(self.index, self.hlc, self.last_message_id)

    def finish(self) -> None:
        """Write the last rows and empty logs, and close the storage nodes."""
        index, hlc, last_message_id = self.end()
        self._new.finish(index + 2, hlc, last_message_id, [[] for _ in self._tables])

    def _flush(self, held: HeldMessages | None = None) -> None:
        """Write the waiting rows to the storage nodes or to `held`, and count their size."""
        self._waiting_bytes = 0
        for tables, partition in zip(self._tables, self._new.partitions, strict=True):
            tables.heads.flush()
            tables.heads.trim()
            changes = tables.view.changes
            size = sum([len(key) + len(body or b"") for key, body in changes.items()])
            self._row_bytes += (size + _ROW_OVERHEAD_BYTES * len(changes)) * len(partition.stores)
            if self._drops_messages:
                tags = (tables.keys.message_tag, tables.keys.duplicate_tag)
                for key in [key for key in changes if key.startswith(tags)]:
                    del changes[key]
            elif held is not None:
                held.take(partition.number, tables.keys, changes)
        self._store()

    def _store(self) -> None:
        if self._written is not None:
            for tables in self._tables:
                self._written.add(tables.view.changes)
        self._new.flush(at_least=1)
