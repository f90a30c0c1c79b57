"""Makes the EVENT packets with which a gateway itself answers or informs a session."""

from __future__ import annotations

from zmqim.chat.schema.event_kinds import Body, EventKind
from zmqim.wkproto.packets import Event


def event_packet(kind: EventKind[Body], body: Body, wall_ms: int) -> Event:
    """Return the EVENT with this body. Its id is the name of its kind."""
    return Event(kind.name, kind.name, wall_ms, kind.encode(body))
