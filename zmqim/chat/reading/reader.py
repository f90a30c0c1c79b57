"""Decides whether a person sees a message, and in which form."""

from __future__ import annotations

from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.messages.model import MessageRow, StreamView, decode_send
from zmqim.chat.features.overview.mentions import mentions_after
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.blocked import (
    blocks_in,
    is_from_blocked,
    unread_shown,
    without_blocked_reactions,
)
from zmqim.chat.reading.streams import with_streams
from zmqim.errors import SegmentDamaged
from zmqim.ids import expiry_of, is_over, ms_of


class Reader:
    """`uid` is empty for a backend. `blocked` is as in `HeadsQuery`."""

    def __init__(
        self,
        state: Tables,
        channel: Channel,
        uid: str,
        hlc: int,
        past_removal: bool = False,
        blocked: bytes = b"",
    ) -> None:
        self._state = state
        self._channel = channel
        self._hlc = hlc
        self._person = uid
        self._blocked = blocked
        self.uid = state.reader(uid, channel, past_removal)
        self.hidden_upto = state.hidden_upto(self.uid, channel)
        """The last sequence from before the reader's time."""
        self.last = state.visible_to(self.uid, channel)

    @property
    def first(self) -> int:
        """The first sequence that exists, and that the reader may see."""
        return max(self._state.messages.first_kept(self._channel), self.hidden_upto + 1)

    @property
    def is_removed(self) -> bool:
        """True if the reader was removed from the channel."""
        return self._state.removed_at(self.uid, self._channel) > 0

    @property
    def blocks(self) -> bytes:
        """The people whose messages the reader's lists leave out."""
        return blocks_in(self._channel.head.channel_type, self._blocked)

    def message(self, sequence: int) -> MessageRow | None:
        """Return a message or its marker, or None if the reader cannot open it."""
        if not self.hidden_upto < sequence <= self.last:
            return None
        return message_at(self._state, self._channel, sequence, self._hlc)

    def news(self, sequence: int) -> MessageRow | None:
        """Return a message if it may cause a mention or a notification."""
        message = self.message(sequence)
        if message is None or is_deleted(message) or is_from_blocked(message, self.blocks):
            return None
        return message

    def shown(
        self, messages: list[MessageRow], streams: int = 0, down: bool = False
    ) -> tuple[list[MessageRow], list[StreamView]]:
        """Return the messages that fit into an answer, with their changes and their streams."""
        state, channel, uid = self._state, self._channel, self.uid
        shown = state.with_extras(channel, messages, uid, down=down)
        shown = without_blocked_reactions(state, channel, shown, uid, self._blocked)
        if not (streams and shown):
            return shown, []
        return with_streams(state, channel, shown, uid, streams, self._hlc, down=down)

    def read_upto(self, marked: int) -> int:
        """Return the sequence up to which nothing is unread, given the person's own mark."""
        return max(
            marked, self._state.threads.last_outside(self._channel, self._person), self.hidden_upto
        )

    def unread(self, floor: int, counts_all: bool) -> int:
        """Return the number of unread messages after `floor`."""
        return unread_shown(self._state, self._channel, floor, counts_all, self.blocks)

    def mention(self, floor: int) -> int:
        """Return the last sequence after `floor` that mentions the person, or 0."""
        for sequence in mentions_after(self._state, self._channel, self._person, floor):
            try:
                if self.news(sequence) is not None:
                    return sequence
            except SegmentDamaged:
                return sequence  # A mention too many is better than no list.
        return 0


def message_at(state: Tables, channel: Channel, sequence: int, hlc: int) -> MessageRow | None:
    """Return a message or its marker, or None if it is too old or has expired at `hlc`."""
    if sequence < state.messages.first_kept(channel):
        return None
    message = state.messages.get(channel, sequence)
    until_ms = expiry_of(message.hlc, decode_send(message.operation).expire)
    return None if is_over(until_ms, ms_of(hlc)) else message
