"""Reads a user's row of last seen."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.features.last_seen.model import (
    LAST_SEEN,
    LastSeen,
)
from zmqim.chat.machine.tables import Tables

_NO_ROW: Final = LastSeen()
_decode: Final = msgspec.msgpack.Decoder(LastSeen).decode


def last_seen_of(state: Tables, uid: str) -> LastSeen:
    """Return a user's row of last seen, or an empty row."""
    body = state.rows.get(LAST_SEEN, (uid,))
    return _NO_ROW if body is None else _decode(body)
