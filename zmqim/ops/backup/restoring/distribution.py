"""Gives each row of a backup to its partition in the new cluster.

The new cluster may have another number of partitions. A row belongs to a channel or to a person,
whose route key decides its partition (`zmqim.topology.ring.partitions`). The file of the rows
begins with the *heads* (the rows with the state) of all channels, because the other rows only have
a hash of their channel (`chan16`).

Messages in segments become rows, unless the new partition can keep the segments
(`zmqim.ops.backup.restoring.kept_segments`).
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Final

import msgspec

from zmqim.chat.channels import route_key_of_head, route_key_of_user
from zmqim.chat.features.conversations.model import CONVERSATION, PARKED
from zmqim.chat.features.deletions.model import DELETION, RETENTION
from zmqim.chat.features.deletions.retention import Expiry, Retention, decode_bounds
from zmqim.chat.features.deletions.rows import Deletions
from zmqim.chat.features.files.ids import partition_of_file
from zmqim.chat.features.files.saved import SAVED_TAGS, SavedFiles
from zmqim.chat.features.followers.model import CONSUMER, ConsumerRow
from zmqim.chat.features.members.model import HEAD, HeadRow, decode_head_row
from zmqim.chat.features.messages.body import is_marker, row_of, stamp_in, without_hash
from zmqim.chat.features.messages.model import MESSAGE
from zmqim.chat.features.owners.model import OWNER
from zmqim.chat.features.owners.rows import decode_owner
from zmqim.chat.features.partition.model import APPLIED, OUTBOX, VERSION, OutboxRow
from zmqim.chat.features.partition.rows import LogVersion
from zmqim.chat.features.reminders.model import REMINDERS
from zmqim.chat.features.sealing.rows import name_of
from zmqim.chat.features.streams.rows import StreamRows
from zmqim.chat.features.threads.rows import remove_restored
from zmqim.chat.machine.rows.declared import DeclaredRows
from zmqim.chat.machine.rows.keys import CHAN_BYTES, Keys, channel_digest, probes
from zmqim.chat.operations import DeriveConversations, decode_operation
from zmqim.chat.schema.catalog import kind_of_row
from zmqim.chat.schema.row_kinds import Backup, KeyPart, RowKind
from zmqim.chat.segments.block import SegmentBlock
from zmqim.chat.segments.segment import Segment
from zmqim.errors import DamagedData
from zmqim.ops.backup.folder import Source, StoredFile, damaged_file
from zmqim.ops.backup.restoring.agreement import COMPARED_TAGS, LastSequences
from zmqim.ops.backup.restoring.gaps import Lost, fill_gaps
from zmqim.ops.backup.restoring.kept_segments import (
    Record,
    copy_into,
    count_to_keep,
    is_intact,
    rewrite_into,
)
from zmqim.ops.backup.restoring.new_storages import Logged, NewPartition, NewStorages
from zmqim.ops.backup.rows_file import read_rows
from zmqim.ops.backup.segment_file import open_segment
from zmqim.replication.state.view import NoRows, RowView

_OLD_KEYS: Final = Keys(0, 0)
"""Keys of the deletions in the partition that is being read."""
_encode: Final = msgspec.msgpack.Encoder().encode
_decode_outbox: Final = msgspec.msgpack.Decoder(OutboxRow).decode
_decode_number: Final = msgspec.msgpack.Decoder(int).decode

Place = tuple[NewPartition, bytes]
"""The new partition of a channel, and the hash under which its rows are there."""


class Distribution:
    """Puts the rows and messages of a backup into the partitions of the new cluster."""

    def __init__(
        self,
        new: NewStorages,
        lost: list[Lost] | None = None,
        absent_files: Collection[str] = (),
        *,
        keeps_segments: bool = False,
    ) -> None:
        """With a list `lost`, corrupt messages are added to the list instead of raising
        `DamagedData`. With `keeps_segments`, segments stay segments where they can. Then nobody
        may add messages with earlier timestamps afterwards, as an import does."""
        self._lost = lost
        # `fill_gaps` reads only rows.
        self._keeps_segments = keeps_segments and lost is None
        self.channels = 0
        self.last_sequences = LastSequences()
        self.compared_bytes = 0
        """Size of the rows that an `Agreement` reads."""
        self.settled: dict[int, int] = {}
        """By old partition: the log index up to which all reports (changes for other partitions)
        have arrived or are in `reports`."""
        self.reports: list[DeriveConversations] = []
        """Reports about members that had not reached their partitions when the backup was made."""
        self.unconfirmed: list[list[Logged]] = [[] for _ in new.partitions]
        """By new partition: the messages that webhooks have not confirmed. The old storage nodes
        had these messages in their logs, so they fit into memory."""
        self.consumers: list[dict[str, int]] = [{} for _ in new.partitions]
        """By new partition and webhook: the timestamp of the first entry that may not be
        confirmed."""
        self._gaps: list[set[str]] = [set() for _ in new.partitions]
        """By new partition: the webhooks that must report a gap."""
        self._new = new
        self._places: dict[bytes, Place] = {}
        """The channels of the partition that is being read, by their hash there."""
        self._last_sequences: dict[bytes, int] = {}
        """The last sequence number of each channel in `_places`."""
        self._last_home: tuple[bytes, NewPartition] | None = None
        """How the keys of the last row's user begin, and this user's partition."""
        self._first_row = 0
        """The lowest timestamp that a message row of the partition that is being read can have."""
        self._stamps: dict[str, int] = {}
        """By webhook: the timestamp of the first unconfirmed entry in the partition that is
        being read."""
        self._skipping: set[str] = set()
        """The webhooks with a gap in the partition that is being read."""
        self._first_needed = 0
        """The lowest timestamp in `_stamps`. 0 if there are no webhooks."""
        self._deleted = RowView(NoRows())
        self._deletions: Deletions | None = None
        """The object that reads `_deleted`. None until the first message of the partition."""
        self._expiry = Expiry()
        """The retention timestamps of the partition that is being read."""
        self._files = SavedFiles()
        self._absent_files = absent_files
        """The ids of the files whose bytes the backup lacks."""

    def take(self, source: Source, progress: Callable[[int], None]) -> None:
        """Put all rows and messages of one old partition into the new partitions.

        Raise `DamagedData` if a file is corrupt.

        With a list `lost`, tombstones replace the messages of corrupt segments instead. Each new
        partition keeps the earliest unconfirmed timestamp of each webhook, and the webhooks with a
        gap.
        """
        self._places = {}
        self._last_sequences = {}
        self._first_row = source.partition.clock + 1
        self._stamps = {}
        self._skipping = set()
        self._first_needed = 0
        self._deleted = RowView(NoRows())
        self._deletions = None
        self._expiry = Expiry()
        self._files = SavedFiles()
        for rows in read_rows(source.folder, source.partition.rows):
            for key, body in rows:
                self._take_row(source, key, body)
                if key[:1] in COMPARED_TAGS:
                    self.compared_bytes += len(key) + len(body)
            self._new.flush_after(len(rows))
            progress(0)
        progress(source.partition.rows.bytes)
        kept = self._count_to_keep(source)
        for number, stored in enumerate(source.partition.segments):
            try:
                if number < kept:
                    self._keep_segment(source, stored)
                else:
                    self._take_segment(source, stored)
            except DamagedData:
                if self._lost is None:
                    raise
            progress(stored.bytes)
        if self._lost is not None:
            for partition, chan16 in self._places.values():
                self._lost += fill_gaps(partition, chan16, source.partition.last_message_id)
                self._new.flush()
        for partition in {id(place[0]): place[0] for place in self._places.values()}.values():
            self._gaps[partition.number] |= self._skipping
            consumers = self.consumers[partition.number]
            for name, stamp in self._stamps.items():
                consumers[name] = min(stamp, consumers.get(name, stamp))

    def _count_to_keep(self, source: Source) -> int:
        """Return how many of the first segments of an old partition stay segments. None stays if a
        channel has moved to another partition or hash, because the files contain both."""
        number = source.partition.id
        if (
            not self._keeps_segments
            or source.manifest.partition_count != len(self._new.partitions)
            or any((one.number, new) != (number, old) for old, (one, new) in self._places.items())
        ):
            return 0
        infos = []
        for stored in source.partition.segments:
            with ExitStack() as opened:
                infos.append(copies_of([source.folder, *source.others], stored, opened)[0].info)
        return count_to_keep(infos, number, self._first_row)

    def _keep_segment(self, source: Source, stored: StoredFile) -> None:
        """Give a segment to the new partition. Copy the file, or write it again if it is corrupt
        or has deleted content. The last message of each channel also gets a row, as in sealing."""
        partition, lasts = self._new.partitions[source.partition.id], self._last_sequences
        deletions = self._read_deletions()

        def records() -> Iterator[Record]:
            for number in range(copies[0].block_count):
                yield from self._records(copies, number)
                self._new.flush_after(1)

        with ExitStack() as opened:
            copies = copies_of([source.folder, *source.others], stored, opened)
            info, is_same = copies[0].info, is_intact(copies[0])
            checks_all = deletions.count or 0 < self._first_needed <= info.high
            for chan16, sequence, body in records():
                # A channel without a head counts too, so that `_place` reports it.
                is_last = lasts.get(chan16, sequence) == sequence
                if is_last or checks_all or is_marker(body):
                    place = sequence.to_bytes(8, "big")
                    shown = self._note_message(source, chan16, place, body)
                    is_same = is_same and shown == body
                    if is_last:
                        partition.view.put(partition.keys.message_tag + chan16 + place, shown)
            if is_same:
                copy_into(partition, copies[0])
            else:
                cleaned = (
                    (chan16, sequence, without_hash(deletions.applied(chan16, sequence, body)))
                    for chan16, sequence, body in records()
                )
                rewrite_into(partition, info, cleaned)

    def _take_segment(self, source: Source, stored: StoredFile) -> None:
        """Store the messages of a segment as rows in the new partitions."""
        with ExitStack() as opened:
            copies = copies_of([source.folder, *source.others], stored, opened)
            for number in range(copies[0].block_count):
                records = self._records(copies, number)
                for chan16, sequence, body in records:
                    self._put_message(source, chan16, sequence.to_bytes(8, "big"), body)
                self._new.flush_after(len(records))

    def _records(self, copies: list[Segment], number: int) -> list[Record]:
        """Return the (channel hash, sequence number, body) records of block `number`, from any
        intact copy. If all copies are corrupt, raise `DamagedData`, or return no records if losses
        are allowed."""
        try:
            return whole_block(copies, number).records()
        except DamagedData:
            if self._lost is None:
                raise
            return []

    def put_consumers(self, last: int, logs: list[list[Logged]]) -> None:
        """Give each webhook its position in the new logs, which end at index `last`.

        A webhook may get a message twice, but misses none unless it is told of a gap.

        `logs` has the unconfirmed messages of each new partition, which the new log holds just
        before its last entry.
        """
        names = {name for consumers in self.consumers for name in consumers}
        for partition, log, consumers in zip(
            self._new.partitions, logs, self.consumers, strict=True
        ):
            for name in names:
                # A restore reminds nobody of earlier messages.
                stamp = None if name == REMINDERS else consumers.get(name)
                unconfirmed = 0
                if stamp is not None:
                    unconfirmed = len(log) - bisect_left(log, (stamp, b""))
                # The last entry has no payload. If nothing is unconfirmed, it counts as confirmed.
                position = last - unconfirmed - 1 if unconfirmed else last
                if name in self._gaps[partition.number] and name != REMINDERS:
                    # The next entry is the one before the log, so the leader reports a gap.
                    position = last - len(log) - 2
                key = partition.keys.consumer(name)
                partition.view.put(key, _encode(ConsumerRow(position)))

    def _take_row(self, source: Source, key: bytes, body: bytes) -> None:
        """Copy, convert or skip a row, as the backup policy of its kind says."""
        kind = kind_of_row(key)
        if kind is not None and kind.backup is Backup.COPIED:
            self._copy(source, kind, key, body)
        elif kind is PARKED:
            # The list's partition may be from another moment, and not watch the list.
            self._copy(source, CONVERSATION, CONVERSATION.tag + key[len(PARKED.tag) :], body)
        elif key.startswith(SAVED_TAGS):
            self._put_file(source, key, body)
        elif kind is None or kind.backup is not Backup.FOR_REPLAY:
            self._convert(source, key, body)

    def _copy(self, source: Source, kind: RowKind, key: bytes, body: bytes) -> None:
        """Put a row into the new partition of the user or channel that its key begins with. A
        channel's key gets the channel's new hash.

        An `OWNER` row records the erasure of a user, which all partitions must know.
        """
        if kind.key[0] is KeyPart.USER:
            partition = self._home_of(kind, key)
        else:
            rest = key[len(kind.tag) :]
            partition, chan16 = self._place(source, rest[:CHAN_BYTES])
            key = kind.tag + chan16 + rest[CHAN_BYTES:]
        DeclaredRows(partition.keys, partition.view).put_key(kind, key, body)
        if kind is OWNER:
            # No message is on its way to the new cluster, so a fence (the row that rejects an
            # erased user's late messages) only marks the uid as erased.
            uid, erased_at = kind.uid_in(key), max(decode_owner(body).stamps, default=0)
            for each in self._new.partitions:
                each.owners.set_fence(uid, 0)
                each.owners.set_erased_at(uid, erased_at)

    def _home_of(self, kind: RowKind, key: bytes) -> NewPartition:
        """Return the new partition of the user that a key begins with."""
        if self._last_home is not None and key.startswith(self._last_home[0]):
            return self._last_home[1]
        uid = kind.uid_in(key)
        home = self._new.partition_of(route_key_of_user(uid))
        # At the end of a key, "ann" can be the beginning of another uid.
        self._last_home = (kind.key_of(uid), home) if len(kind.key) > 1 else None
        return home

    def _convert(self, source: Source, key: bytes, body: bytes) -> None:
        """Handle a row that needs more than a copy. Raise `DamagedData` for an unknown tag.

        Heads and messages go to their channel's partition. Retention bounds and the log version go
        to all partitions. Deletions, undelivered reports for other partitions, and webhook
        positions are remembered for later steps. A row with the tag of `APPLIED` marks a webhook's
        gap if its key has a name, and otherwise has the log index for `settled`.
        """
        tag, rest = key[:1], key[1:]
        match tag:
            case HEAD.tag:
                self._put_head(rest, decode_head_row(body))
            case MESSAGE.tag:
                self._first_row = min(self._first_row, stamp_in(body))
                self._put_message(source, rest[:CHAN_BYTES], rest[CHAN_BYTES:], body)
            case DELETION.tag:
                self._deleted.put(_OLD_KEYS.prefix + key, body)
            case RETENTION.tag:
                self._expiry = Expiry(decode_bounds(body))
                # Messages up to these timestamps can be missing. Any new partition can have their
                # channels.
                for partition in self._new.partitions:
                    Retention(partition.keys, partition.view).expire(self._expiry.bounds)
            case VERSION.tag:
                for partition in self._new.partitions:
                    LogVersion(DeclaredRows(partition.keys, partition.view)).restore(body)
            case APPLIED.tag if rest:
                self._skipping.add(rest.decode())
            case APPLIED.tag:
                self.settled[source.partition.id] = _decode_number(body)
            case OUTBOX.tag:
                operation = decode_operation(_decode_outbox(body).operation)
                if isinstance(operation, DeriveConversations):
                    self.reports.append(operation)
            case CONSUMER.tag:
                stamp = _decode_number(body)
                self._stamps[rest.decode()] = stamp
                self._first_needed = min(self._first_needed or stamp, stamp)
            case _:
                path = source.folder / source.partition.rows.file
                raise damaged_file(path, f"has rows that this version does not know: {tag!r}")

    def _put_file(self, source: Source, key: bytes, body: bytes) -> None:
        """Store the row of an uploaded file with its indexes. Other rows that `SavedFiles` reads
        are only remembered, because they affect the file rows that follow."""
        row, partitions = self._files.take(key, body), self._new.partitions
        if row is None or row.file_id in self._absent_files:
            return
        if row.chan16:
            row = msgspec.structs.replace(row, chan16=self._place(source, row.chan16)[1])
        partitions[partition_of_file(row.file_id, len(partitions))].files.put(row)

    def _put_head(self, old16: bytes, head: HeadRow) -> None:
        """Store the head of a channel under the first free hash, as the state machine does."""
        partition = self._new.partition_of(route_key_of_head(head.channel_type, head.channel_id))
        head_tag = partition.keys.head_tag
        for chan16 in probes(channel_digest(head.channel_type, head.channel_id, head.command)):
            if partition.view.get(head_tag + chan16) is None:
                break
        self._places[old16] = partition, chan16
        self._last_sequences[old16] = head.last_sequence
        self.last_sequences.note(head)
        self.channels += not head.command
        # `zmqim.ops.backup.restoring.agreement` computes the rules of person channels again.
        partition.view.put(head_tag + chan16, _encode(msgspec.structs.replace(head, rules=[])))

    def _put_message(self, source: Source, old16: bytes, sequence: bytes, body: bytes) -> None:
        """Store a message, and the row that finds it by its sender and client_msg_no. `old16` is
        the channel's hash in the backup."""
        partition, chan16 = self._place(source, old16)
        body = self._note_message(source, old16, sequence, body)
        keys, view = partition.keys, partition.view
        view.put(keys.message_tag + chan16 + sequence, body)
        partition.row_bytes += len(body)
        # A newer message can have the client_msg_no of a message that is too old to exist.
        if not (self._expiry.highest and self._expiry.covers(body)):
            first_key = keys.duplicate_tag + name_of(chan16, body)
            # The next owner of a uid can have used the client_msg_no of an erased message.
            if not is_marker(body) or (view.get(first_key) or b"") < sequence:
                view.put(first_key, sequence)

    def _note_message(self, source: Source, old16: bytes, sequence: bytes, body: bytes) -> bytes:
        """Return the body that the new cluster stores for a message, which is a tombstone if the
        message was deleted for everybody. Then also delete the other rows of the message.

        If a webhook has not confirmed the message, keep it for the new log.
        """
        partition, chan16 = self._place(source, old16)
        deletions, number = self._read_deletions(), int.from_bytes(sequence, "big")
        if deletions.count:
            body = deletions.applied(old16, number, body)
            # The backup can have the tombstone and still the rows that storage nodes delete later.
            if is_marker(body):
                StreamRows(partition.keys, partition.view).erase(chan16 + sequence)
                remove_restored(partition.keys, partition.view, chan16, number)
                DeclaredRows(partition.keys, partition.view).delete_of_message(chan16 + sequence)
        if 0 < self._first_needed <= stamp_in(body):
            row = row_of(number, body)
            self.unconfirmed[partition.number].append((row.hlc, row.operation))
        return without_hash(body)

    def _read_deletions(self) -> Deletions:
        """Return the deletions of the partition that is being read. Their rows come before all
        messages."""
        if self._deletions is None:
            self._deletions = Deletions(_OLD_KEYS, self._deleted)
        return self._deletions

    def _place(self, source: Source, old16: bytes) -> Place:
        """Return the new partition and hash of the channel with the old hash `old16`."""
        found = self._places.get(old16)
        if found is None:
            path = source.folder / source.partition.rows.file
            raise damaged_file(path, f"lacks the head of channel {old16.hex()}")
        return found


def copies_of(folders: Iterable[Path], stored: StoredFile, opened: ExitStack) -> list[Segment]:
    """Return the copies of a segment that open and have the same blocks. Raise `DamagedData` if no
    copy opens."""
    copies: list[Segment] = []
    faults: list[DamagedData] = []
    for folder in folders:
        path = folder / stored.file
        try:
            segment = opened.enter_context(open_segment(path))
        except DamagedData as fault:
            faults.append(fault)
            continue
        if segment.info.digest.hex() != stored.digest:
            faults.append(damaged_file(path, "has other messages than the manifest says"))
        elif not copies or segment.first_keys == copies[0].first_keys:
            copies.append(segment)
    if not copies:
        raise faults[0]
    return copies


def whole_block(copies: list[Segment], number: int) -> SegmentBlock:
    """Return a block from the first copy in which it is intact. Otherwise raise `DamagedData`."""
    faults: list[DamagedData] = []
    for segment in copies:
        try:
            return segment.read_block(number)
        except DamagedData as fault:
            faults.append(fault)
    raise faults[0]
