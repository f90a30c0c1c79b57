"""Takes the EVENT with which a session asks for events of changes and of read positions."""

from __future__ import annotations

from typing import Annotated, Final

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
    track: bool = False
    cursor: str = ""
    heard: Annotated[int, msgspec.Meta(ge=0, le=2**53)] = 0


_decode: Final = msgspec.json.Decoder(Wish).decode
_INVALID: Final = 'send {"enabled":true}, or {"enabled":true,"receipts":true}'


def wish_in(packet: Event) -> Wish | None:
    """Return the client's wish, or None if it is invalid."""
    try:
        return _decode(packet.data[:WISH_BYTES_MAX])
    except (msgspec.DecodeError, ValueError, RecursionError):
        return None


def take_wish(session: Session, wish: Wish | None, offer: Wish, wall_ms: int) -> Event:
    """Switch the session's events on or off, and return the answer. `offer` has the wishes that
    depend on the cluster."""
    if wish is None:
        data = msgspec.json.encode({"enabled": session.wants_changes, "error": _INVALID})
    else:
        session.wants_changes = wish.enabled
        session.wants_reads = wish.enabled and wish.receipts
        session.wants_details = wish.enabled and wish.details
        if not offer.track:
            session.record = None
        granted = Wish(
            session.wants_changes,
            session.wants_reads,
            wish.presence and offer.presence,
            session.wants_details,
            wish.marks and offer.marks,
            offer.track,
            offer.cursor,
        )
        data = msgspec.json.encode(granted)
    return Event(READY, READY, wall_ms, data)
