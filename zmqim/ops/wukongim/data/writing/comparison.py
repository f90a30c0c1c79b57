"""Compares the finished storage nodes with the source.

While the import writes, it notes for each record of the source the value that a read must return.
At the end it opens each storage node anew, and reads every replica as the server does.
"""

from __future__ import annotations

import marshal
from collections.abc import Callable
from contextlib import closing
from itertools import count
from pathlib import Path
from sqlite3 import Connection
from typing import Any, Final

from xxhash import xxh3_128

from zmqim.base.disk.names import ROWS_NAME
from zmqim.chat.encoding import encode
from zmqim.chat.features.messages.model import DELETED_FLAG, decode_send
from zmqim.chat.machine.tables import Tables
from zmqim.errors import ZmqimError
from zmqim.gateway.sessions.tokens import token_is_right
from zmqim.ids import PartitionId, seconds_of
from zmqim.limits import PULL_BYTES_MAX
from zmqim.ops.importing.writing.target import SMALL_MEMORY, tables_of
from zmqim.ops.wukongim.data.records import Message
from zmqim.ops.wukongim.data.report import Report
from zmqim.replication.state.view import RowView
from zmqim.storage.disk.leveldb.database import LevelFolder
from zmqim.topology import Topology
from zmqim.topology.ring.document import ring_of

_PAGE_MESSAGES: Final = 64

Reader = Callable[..., object]
"""Reads one fact from the `Tables` of a partition. Further arguments say which fact."""


class Comparison:
    """The facts that the new cluster must have."""

    def __init__(self, scratch: Connection) -> None:
        self._scratch = scratch
        self._readers: dict[str, Reader] = {}
        self._serials = count()
        scratch.execute(
            "CREATE TABLE expected (part, serial, body, PRIMARY KEY (part, serial)) WITHOUT ROWID"
        )

    def expect(self, tables: Tables, reader: Reader, asked: tuple[Any, ...], answer: Any) -> None:
        """Record a check for `run`: `reader(tables, *asked)` must return `answer` in each replica
        of the partition."""
        self._readers[reader.__name__] = reader
        body = marshal.dumps((reader.__name__, tuple(asked), answer))
        row = (tables.partition, next(self._serials), body)
        self._scratch.execute("INSERT INTO expected VALUES (?, ?, ?)", row)

    def run(self, place: Path, topology: Topology, report: Report) -> None:
        """Read all facts from the closed storage nodes in `place`. Raise an error at a
        difference."""
        ring = ring_of(topology)
        for partition in range(ring.partitions):
            report.cover(0.8, 1, partition, ring.partitions)
            report.begin(f"Comparing partition {partition + 1} of {ring.partitions}")
            for storage in ring.voters_of(PartitionId(partition)):
                # LevelDB keeps the files that it has read in memory until it is closed.
                with closing(LevelFolder(place / storage / ROWS_NAME, SMALL_MEMORY)) as rows:
                    self._compare(storage, tables_of(partition, ring.partitions, RowView(rows)))

    def _compare(self, storage: str, tables: Tables) -> None:
        """Run the recorded checks of a partition against one storage node's replica. Raise
        `ZmqimError` at the first difference."""
        query = "SELECT body FROM expected WHERE part = ? ORDER BY serial"
        for (body,) in self._scratch.execute(query, (tables.partition,)):
            name, asked, answer = marshal.loads(body)
            if self._readers[name](tables, *asked) != answer:
                raise ZmqimError(
                    f"{storage} differs from WuKongIM's data: {name} of {asked[:2]}.",
                    hint="Repeat the import on another disk. If it fails there too, report a bug.",
                )
            tables.heads.trim()


def stored_history(tables: Tables, kind: int, channel_id: str, commands: bool) -> tuple[int, bytes]:
    """Return a channel's last sequence number, and the digest of its messages without the deleted
    ones."""
    channel = tables.heads.find(kind, channel_id, commands)
    digest = xxh3_128()
    first, last = 1, channel.head.last_sequence
    while first <= last:
        upto = min(last, first + _PAGE_MESSAGES - 1)
        rows = tables.messages.run(channel, first, upto, down=False, bytes_max=PULL_BYTES_MAX)
        for row in rows:
            send = decode_send(row.operation)
            if send.flags & DELETED_FLAG:
                continue
            message = Message(
                row.sequence,
                row.message_id,
                seconds_of(row.hlc),
                send.from_uid,
                send.client_msg_no,
                send.payload,
                send.setting,
                send.flags,
                send.expire,
                send.topic,
            )
            digest.update(encode(message))
        first += len(rows)
    return last, digest.digest()


def stored_user(tables: Tables, uid: str) -> bool:
    """Return True if the user exists."""
    return tables.users.find(uid) is not None


def stored_login(tables: Tables, uid: str, flag: int, token: str) -> int | None:
    """Return the device level with which this token logs in, or None if the token is wrong."""
    row = tables.users.row(uid, flag)
    return row.device_level if token_is_right(token, row.salt, row.token_hash) else None


def stored_bans(tables: Tables, uid: str) -> tuple[bool, bool]:
    """Return `ban` and `send_ban` of a user."""
    row = tables.users.row(uid, 0)
    return row.ban, row.send_ban


def stored_flags(tables: Tables, kind: int, channel_id: str) -> tuple[bool, ...]:
    """Return the fields of a channel's `Flags`, or nothing if the channel does not exist."""
    channel = tables.heads.find(kind, channel_id)
    head = channel.head
    return (head.large, head.ban, head.disband, head.send_ban) if channel.exists else ()


def stored_list(tables: Tables, kind: int, channel_id: str, tag: bytes, uids: list[str]) -> bool:
    """Return True if all uids are among the members, or in the list with this tag."""
    channel = tables.heads.find(kind, channel_id)
    return all(tables.sets.holds(tag, channel, uid) for uid in uids)


def stored_positions(
    tables: Tables, uid: str, channel_id: str, kind: int, commands: bool
) -> tuple[int, int] | None:
    """Return the sequence numbers up to which a user has read and deleted a conversation, or
    None."""
    row = tables.conversations.get(uid, kind, channel_id)
    if not row.present:
        return None
    return (row.read_commands, 0) if commands else (row.read, row.deleted)


def stored_lane(tables: Tables, place: bytes, event_key: str) -> tuple[bytes, int, str] | None:
    """Return the snapshot, the end reason and the error of a lane, or None."""
    stream = tables.streams.rows.at(place)
    if stream is None or (lane := stream.lane(event_key)) is None:
        return None
    return tables.streams.rows.snapshot(stream, lane), lane.end_reason, lane.error
