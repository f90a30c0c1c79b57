"""Reads a user's profile."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.features.profiles.model import (
    PROFILE,
    ProfileRow,
)
from zmqim.chat.machine.tables import Tables

_NO_ROW: Final = ProfileRow()
_decode: Final = msgspec.msgpack.Decoder(ProfileRow).decode


def profile_row_of(state: Tables, uid: str) -> ProfileRow:
    """Return the row of a user's profile, or an empty row."""
    body = state.rows.get(PROFILE, (uid,))
    return _NO_ROW if body is None else _decode(body)
