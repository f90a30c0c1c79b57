"""Decides whether a person sees a message, and in which form."""

from __future__ import annotations

from zmqim.chat.features.history.rows import is_deleted
from zmqim.chat.features.messages.model import MessageRow, StreamView, decode_send
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.blocked import (
    blocks_in,
    is_from_blocked,
    without_blocked_reactions,
)
from zmqim.chat.reading.streams import with_streams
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
        self.state = state
        self.channel = channel
        self.hlc = hlc
        self.person = uid
        self._blocked = blocked
        self.uid = state.reader(uid, channel, past_removal)
        self.hidden_upto = state.hidden_upto(self.uid, channel)
        """The last sequence from before the reader's time."""
        self.last = state.visible_to(self.uid, channel)

    @property
    def first(self) -> int:
        """The first sequence that exists, and that the reader may see."""
        return max(self.state.messages.first_kept(self.channel), self.hidden_upto + 1)

    @property
    def is_removed(self) -> bool:
        """True if the reader was removed from the channel."""
        return self.state.removed_at(self.uid, self.channel) > 0

    @property
    def blocks(self) -> bytes:
        """The people whose messages the reader's lists leave out."""
        return blocks_in(self.channel.head.channel_type, self._blocked)

    def message(self, sequence: int) -> MessageRow | None:
        """Return a message or its marker, or None if the reader cannot open it."""
        if not self.hidden_upto < sequence <= self.last:
            return None
        return message_at(self.state, self.channel, sequence, self.hlc)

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
        state, channel, uid = self.state, self.channel, self.uid
        shown = state.with_extras(channel, messages, uid, down=down)
        shown = without_blocked_reactions(state, channel, shown, uid, self._blocked)
        if not (streams and shown):
            return shown, []
        return with_streams(state, channel, shown, uid, streams, self.hlc, down=down)


def message_at(state: Tables, channel: Channel, sequence: int, hlc: int) -> MessageRow | None:
    """Return a message or its marker, or None if it is too old or has expired at `hlc`."""
    if sequence < state.messages.first_kept(channel):
        return None
    message = state.messages.get(channel, sequence)
    until_ms = expiry_of(message.hlc, decode_send(message.operation).expire)
    return None if is_over(until_ms, ms_of(hlc)) else message
