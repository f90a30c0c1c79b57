"""Finds the changed messages, the removals and the events in log entries, for a log consumer such
as a webhook."""

from __future__ import annotations

import msgspec

from zmqim.chat.features.announcements.model import Announce
from zmqim.chat.features.changes.model import UPDATED_EVENT, MessageChange
from zmqim.chat.features.deletions.model import DeleteMessages
from zmqim.chat.features.followers.model import Removal
from zmqim.chat.features.history.rows import size_of_messages
from zmqim.chat.features.long_changes.model import RenewGroup
from zmqim.chat.features.messages.model import MessageRow
from zmqim.chat.features.owners.model import EndErasure
from zmqim.chat.machine.tables import Tables
from zmqim.chat.operations import decode_logged
from zmqim.chat.reading.reader import MessageReader
from zmqim.errors import SegmentDamaged
from zmqim.limits import FOLLOWED_MESSAGES_MAX, FOLLOWED_PAGE_BYTES_MAX


class ChangedMessages:
    """The present state of the messages that some log entries changed, each message once."""

    def __init__(self, state: Tables) -> None:
        self.rows: list[MessageRow] = []
        self._state = state
        self._places: set[tuple[bytes, int]] = set()
        self._size = 0

    @property
    def is_full(self) -> bool:
        """True if the messages fill one page for the consumer, by their number or by their size."""
        return len(self.rows) >= FOLLOWED_MESSAGES_MAX or self._size >= FOLLOWED_PAGE_BYTES_MAX

    def add(self, hlc: int, payload: bytes) -> None:
        """Add the messages of an applied entry. Skip corruption that no storage node can repair."""
        operation = decode_logged(payload)
        if not isinstance(operation, (MessageChange, DeleteMessages)):
            return
        try:
            self._add(hlc, operation)
        except SegmentDamaged as fault:
            if not self._state.sealed.is_known(fault):
                raise

    def _add(self, hlc: int, operation: MessageChange | DeleteMessages) -> None:
        """Add the current state of each message that this operation has really changed."""
        state = self._state
        channel = state.heads.find(operation.channel_type, operation.channel_id)
        last = channel.head.last_sequence
        if isinstance(operation, DeleteMessages):
            sequences = [one for one in operation.sequences if 0 < one <= last]
        else:
            found = state.messages.sequence_of_id(channel, operation.message_id, last)
            sequences = [] if found is None else [found]
        reader = MessageReader(state, channel, "", hlc)
        for sequence in sequences:
            place = channel.chan16, sequence
            # An entry that was rejected, or that changed nothing, has left an older HLC timestamp.
            if place in self._places or state.changes.state(channel.chan16, sequence).hlc < hlc:
                continue
            self._places.add(place)
            message = reader.message(sequence)
            if message is not None:
                shown = [reader.form_of(message)]
                self.rows += shown
                self._size += size_of_messages(shown)


def removals_in(state: Tables, hlc: int, payload: bytes) -> list[Removal]:
    """Return the bulk deletion of an applied entry, as a list with at most one item. That is the
    clear of a channel up to a sequence number, or the deletion of a user's messages in one channel
    or in all."""
    operation = decode_logged(payload)
    if isinstance(operation, EndErasure):
        # The partitions have deleted the messages at these HLC timestamps. Later ones are the next
        # owner's.
        return [Removal(max(operation.stamps or (hlc,)), from_uid=operation.uid)]
    if isinstance(operation, Announce) and operation.name == UPDATED_EVENT:
        event = msgspec.json.decode(operation.body)
        if event["kind"] == "erase":  # A removal from a group with `recall`.
            return [Removal(hlc, operation.channel_type, operation.channel_id, 0, event["uid"])]
        if event["kind"] == "clear":  # A group has ended, and no former member can read it.
            upto = int(event["message_seq"])
            return [Removal(hlc, operation.channel_type, operation.channel_id, upto)]
    if isinstance(operation, DeleteMessages) and operation.upto > 0:
        channel = state.heads.find(operation.channel_type, operation.channel_id)
        counter = state.changes.counter(channel.chan16)
        # A clear that changed nothing has left an older HLC timestamp.
        if counter.cleared and counter.hlc >= hlc:
            upto = min(operation.upto, counter.cleared)
            return [Removal(hlc, operation.channel_type, operation.channel_id, upto)]
    if isinstance(operation, RenewGroup):
        channel = state.heads.find(operation.channel_type, operation.channel_id)
        generation, counter = channel.head.generation, state.changes.counter(channel.chan16)
        # A renewal takes several entries, and the group stays disbanded until the last one. For a
        # group that was not disbanded, the entry has only changed the members.
        upto = generation.sequence if generation is not None and generation.hlc >= hlc else 0
        upto = counter.cleared if channel.head.disband else upto
        if upto and counter.hlc >= hlc:
            return [Removal(hlc, operation.channel_type, operation.channel_id, upto)]
    return []


def events_in(payload: bytes) -> list[Announce]:
    """Return the event of a log entry, if the entry has one."""
    operation = decode_logged(payload)
    return [operation] if isinstance(operation, Announce) else []
