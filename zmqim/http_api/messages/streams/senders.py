"""The senders of messages with a stream.

A backend may leave out `from_uid` in /message/event, as in WuKongIM. So a gateway remembers the
senders of messages that it sent or read.
"""

from __future__ import annotations

STREAM_SENDERS_MAX = 10_000
"""Maximum number of streams whose sender a gateway remembers, for events without `from_uid`. When
reached: the oldest is forgotten, and the channel's partition is asked."""

_Name = tuple[int, str, str]
"""Channel type, channel id as the backend wrote it, and client_msg_no."""


class StreamSenders:
    """The senders of the newest messages with a stream."""

    def __init__(self) -> None:
        self._senders: dict[_Name, str] = {}

    def note(self, channel_type: int, channel_id: str, client_msg_no: str, sender: str) -> None:
        """Remember the sender of a message."""
        senders = self._senders
        if len(senders) >= STREAM_SENDERS_MAX:
            del senders[next(iter(senders))]
        senders[channel_type, channel_id, client_msg_no] = sender

    def find(self, channel_type: int, channel_id: str, client_msg_no: str) -> str:
        """Return the sender of a message, or "" if the sender is unknown."""
        return self._senders.get((channel_type, channel_id, client_msg_no), "")
