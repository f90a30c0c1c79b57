"""Tells whether a message has expired. It keeps its sequence, so readers see a gap."""

from __future__ import annotations

from zmqim.chat.operations import decode_send
from zmqim.chat.results import MessageRow
from zmqim.ids import expiry_of, is_over
from zmqim.system.wall_clock import CLOCK


def wall_clock_ms() -> int:
    """Return the checked time in milliseconds since 1970."""
    return CLOCK.read()


def has_expired(row: MessageRow, wall_ms: int) -> bool:
    """Return True if the message has expired at `wall_ms`, in milliseconds since 1970."""
    return is_over(expiry_of(row.hlc, decode_send(row.operation).expire), wall_ms)
