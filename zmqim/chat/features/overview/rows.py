"""Reads the settings of conversations."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.chat.features.overview.model import (
    DEFAULT_SETTINGS,
    SETTINGS,
    Settings,
)
from zmqim.chat.machine.tables import Tables

decode_settings: Final = msgspec.msgpack.Decoder(Settings).decode


def settings_of(state: Tables, uid: str, channel_type: int, channel_id: str) -> Settings:
    """Return a user's settings of a conversation, or the defaults."""
    body = state.rows.get(SETTINGS, (uid, channel_type, channel_id))
    return DEFAULT_SETTINGS if body is None else decode_settings(body)
