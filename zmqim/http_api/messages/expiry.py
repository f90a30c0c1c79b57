"""Tells whether a message has expired. It keeps its sequence, so readers see a gap."""

from __future__ import annotations

import time

from zmqim.chat.operations import decode_send
from zmqim.chat.results import MessageRow
from zmqim.ids import expiry_of, is_over


def wall_clock_ms() -> int:
    """Return the time in milliseconds since 1970."""
    return time.time_ns() // 1_000_000


def has_expired(row: MessageRow, wall_ms: int) -> bool:
    """Return True if the message has expired at `wall_ms`, in milliseconds since 1970."""
    return is_over(expiry_of(row.hlc, decode_send(row.operation).expire), wall_ms)
