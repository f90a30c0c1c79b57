"""Takes the EVENT with which a session asks for events of changes and of read positions."""

from __future__ import annotations

from typing import Final

import msgspec

from zmqim.gateway.sessions.sessions import Session
from zmqim.wkproto.packets import Event

ENABLE: Final = "message_updates.enable"
READY: Final = "message_updates.ready"
WISH_BYTES_MAX: Final = 1_024
"""Maximum size of the data of such an EVENT. When reached: it counts as invalid."""


class Wish(msgspec.Struct, frozen=True, omit_defaults=True):
    """The data of the client's EVENT, and of the answer."""

    enabled: bool
    receipts: bool = False
    presence: bool = False
    details: bool = False
    marks: bool = False


_decode: Final = msgspec.json.Decoder(Wish).decode
_INVALID: Final = 'send {"enabled":true}, or {"enabled":true,"receipts":true}'


def take_wish(
    session: Session, packet: Event, wall_ms: int, has_presence: bool, takes_marks: bool
) -> Event:
    """Switch the session's events on or off, and return the answer."""
    try:
        wish = _decode(packet.data[:WISH_BYTES_MAX])
    except (msgspec.DecodeError, ValueError, RecursionError):
        data = msgspec.json.encode({"enabled": session.wants_changes, "error": _INVALID})
    else:
        session.wants_changes = wish.enabled
        session.wants_reads = wish.enabled and wish.receipts
        presence = wish.presence and has_presence
        session.wants_details = wish.enabled and wish.details
        marks = wish.marks and takes_marks
        granted = Wish(
            session.wants_changes, session.wants_reads, presence, session.wants_details, marks
        )
        data = msgspec.json.encode(granted)
    return Event(READY, READY, wall_ms, data)
