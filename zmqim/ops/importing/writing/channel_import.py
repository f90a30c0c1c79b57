"""The state that the writers of one channel share."""

from __future__ import annotations

from sqlite3 import Connection
from typing import Final, NamedTuple

from msgspec.structs import replace

from zmqim.chat.channels import SYSTEM_UID, named_in
from zmqim.chat.features.messages.model import decode_send
from zmqim.chat.machine.rows.keys import key_above
from zmqim.ids import Channel, ms_of
from zmqim.ops.importing import notes
from zmqim.ops.importing.records import Message, Record
from zmqim.ops.importing.report import Report
from zmqim.ops.importing.sorter import SortedRecords
from zmqim.ops.importing.writing.channel_log import ChannelLog
from zmqim.ops.importing.writing.parts import part_of
from zmqim.ops.importing.writing.target import Target
from zmqim.ops.importing.writing.users import UserWriter
from zmqim.topology.chat_settings import ChatSettings

_PAGE_ROWS: Final = 1_000
_SIZE_BYTES: Final = 4

SCHEMA: Final = """
    CREATE TABLE old_numbers (number BLOB PRIMARY KEY, sequence) WITHOUT ROWID;
    CREATE TABLE listed (uid PRIMARY KEY) WITHOUT ROWID;
    CREATE TABLE changes (number, source, line, is_partial, subject, sequence, payload);
    CREATE TABLE marks (uid PRIMARY KEY, sequence) WITHOUT ROWID;
    CREATE TABLE deleted_accounts (uid PRIMARY KEY) WITHOUT ROWID;
"""
"""Tables for the channel that is being written. Only the last one is for the whole import."""


class Job(NamedTuple):
    """The parts of one import."""

    target: Target
    records: SortedRecords
    users: UserWriter
    scratch: Connection
    report: Report
    chat: ChatSettings
    applies_changes: bool
    removes_leavers: bool
    """True if a member who has surely left is removed even without `applies_changes`."""


class ChannelImport:
    """One channel, with its state before the import in the fields `old_…`."""

    def __init__(self, job: Job, name: Channel) -> None:
        self.job = job
        self.name = name
        self.log = ChannelLog(job.target, name, has_members=True)
        self.tables = self.log.tables
        channel = self.log.channel
        head, messages = channel.head, self.tables.messages
        self.is_new = not channel.exists
        self.old_index = job.target.index
        """A row with a higher version is from this import."""
        self.old_last = head.last_sequence
        self.old_red_count = head.red_count
        self.old_senders = dict(head.senders)
        self.old_change = self.tables.changes.counter(channel.chan16).change
        newest = messages.newest(channel)
        self.old_hlc = 0 if newest is None else newest.hlc
        self._expired_ms = ms_of(self.tables.retention.expiry.bound(name[0]))
        self._is_disbanded = head.disband
        self._has_erased = any(map(job.users.is_erased, named_in(*name)))
        self._has_old_numbers = False

    def note(self, kind: notes.Reason, record: Record, text: str) -> None:
        """Report a record under the reason `kind`, with the channel's name appended to `text`. Mark
        the record as partial if the reason drops a part of it."""
        record.is_partial |= kind.effect is notes.Effect.IN_PART
        self.job.report.note(kind, record.source, record.line, f"{text} in {self.name[1]!r}.")

    def obstacle(self, uid: str) -> notes.Reason | None:
        """Return the reason why the channel takes no new record of `uid`, or None: a user is
        erased, or the group is disbanded."""
        if self._has_erased or self.job.users.is_erased(uid):
            return notes.ERASED
        return notes.DISBANDED if self._is_disbanded else None

    def obstacle_of(self, message: Message) -> notes.Reason | None:
        """Return the reason why the channel cannot take a new message, or None.

        The reasons are an erased user, a disbanded group, a time that retention has already
        removed, and a time before the channel's last stored message.
        """
        if found := self.obstacle(message.uid):
            return found
        if message.time_ms <= self._expired_ms:
            return notes.EXPIRED
        return notes.TOO_EARLY if self.old_hlc and message.time_ms < ms_of(self.old_hlc) else None

    def stored_sequence(self, message: Message) -> int:
        """Return the sequence number under which the channel has a message or its tombstone, or
        0."""
        channel = self.log.channel
        if not channel.exists:
            return 0
        sender, number = message.uid or SYSTEM_UID, message.client_msg_no or message.id
        # `MessageRows` would first fill a filter with all keys. A new cluster has no segments.
        body = self.tables.view.get(self.tables.messages.first_key(channel, sender, number))
        return int.from_bytes(body or b"", "big")

    def stored_parts(self, message: Message, sequence: int) -> list[int]:
        """Return the sequence numbers of all parts of a message that the channel has at
        `sequence`."""
        sequences = [sequence]
        while self.stored_sequence(part_of(message, len(sequences) + 1)) == sequences[-1] + 1:
            sequences.append(sequences[-1] + 1)
        return sequences

    def stored_original(self, marker: Message) -> Message | None:
        """Return the input's deleted message `marker` with the sender of the stored message that
        has its id and time. Return None if the backup has no such message.

        This is needed because Slack hides who has written a deleted thread root.
        """
        sequence = self._old_sequence(marker.client_msg_no or marker.id)
        if sequence < max(self.tables.messages.first_kept(self.log.channel), 1):
            return None
        row = self.tables.messages.get(self.log.channel, sequence)
        sender = decode_send(row.operation).from_uid
        return replace(marker, uid=sender) if ms_of(row.hlc) == marker.time_ms else None

    def sequence_of(self, message_id: str) -> int:
        """Return the sequence number of the message with an id of the input, or 0 if none
        exists.

        The message can be in this input, or only in the backup. A message that retention has
        removed gives 0.
        """
        message = self.job.records.message(self.name, message_id)
        if message is not None:
            sequence = self.stored_sequence(message)
            if not sequence and message.deleted and self.old_last:
                sequence = self.stored_sequence(self.stored_original(message) or message)
        else:
            sequence = self._old_sequence(message_id) if self.old_last else 0
        return sequence if sequence >= self.tables.messages.first_kept(self.log.channel) else 0

    def _old_sequence(self, message_id: str) -> int:
        """Return the sequence number of the first stored message with this client_msg_no, from any
        sender, or 0. This finds a message of an earlier import whose sender the input does not
        tell."""
        scratch = self.job.scratch
        if not self._has_old_numbers:
            self._has_old_numbers = True
            self._list_old_numbers()
        query = "SELECT sequence FROM old_numbers WHERE number = ?"
        row = scratch.execute(query, (message_id.encode(),)).fetchone()
        return 0 if row is None else int.from_bytes(row[0], "big")

    def _list_old_numbers(self) -> None:
        """Fill the table `old_numbers` with the channel's stored client_msg_nos."""
        scratch, prefix = self.job.scratch, self.log.channel.first_prefix
        scratch.execute("DELETE FROM old_numbers")
        start, stop = prefix, key_above(prefix)
        while rows := self.tables.view.scan(start, stop, limit=_PAGE_ROWS):
            scratch.executemany(
                "INSERT INTO old_numbers VALUES (?, ?)"
                " ON CONFLICT (number) DO UPDATE SET sequence = min(sequence, excluded.sequence)",
                [(_number_in(key[len(prefix) :]), body) for key, body in rows],
            )
            start = rows[-1][0] + b"\0"


def _number_in(name: bytes) -> bytes:
    """Return the client_msg_no in the end of a key that `MessageRows.first_key` has made."""
    return name[_SIZE_BYTES + int.from_bytes(name[:_SIZE_BYTES], "big") :]
