"""Takes the EVENT with which a session asks for events of changes and of read positions."""

from __future__ import annotations

from typing import Annotated, Final, TypeGuard

import msgspec

from zmqim.chat.schema.event_kinds import EventKind
from zmqim.gateway.event_packets import event_packet
from zmqim.gateway.sessions.sessions import GatewaySession
from zmqim.wkproto.packets import Event

ENABLE: Final = "message_updates.enable"
"""Send this event after each login, and before you read anything. Then no change falls between a
read and its event. `message_updates.ready` answers it. [Incremental
sync](websocket.md#incremental-sync) explains `track`, `cursor` and `heard`.

```json
{"enabled": true, "receipts": true, "details": true, "track": true}
```
"""
READY: Final = "message_updates.ready"
CAPABILITIES_BYTES_MAX: Final = 1_024
"""Maximum size of the data of such an EVENT. When reached: it counts as invalid."""


class Wish(msgspec.Struct, frozen=True, omit_defaults=True):
    """Choose the optional events of this session, and start or resume incremental sync."""

    enabled: Annotated[bool, msgspec.Meta(description="Send `message_updated`.")]
    receipts: Annotated[bool, msgspec.Meta(description="Send `message_read`. Needs `enabled`.")] = (
        False
    )
    presence: Annotated[
        bool, msgspec.Meta(description="Ask whether `presence.subscribe` works.")
    ] = False
    details: Annotated[
        bool,
        msgspec.Meta(
            description="Put changes into their events, and send fewer `message_read`. Needs "
            "`enabled`."
        ),
    ] = False
    marks: Annotated[bool, msgspec.Meta(description="Ask whether `message_read.set` works.")] = (
        False
    )
    track: Annotated[bool, msgspec.Meta(description="Start incremental sync.")] = False
    cursor: Annotated[str, msgspec.Meta(description="To resume: the last connection's cursor.")] = (
        ""
    )
    heard: Annotated[
        int,
        msgspec.Meta(
            ge=0,
            le=2**53,
            description="To resume: the number of events that the last connection received.",
        ),
    ] = 0


class Granted(msgspec.Struct, frozen=True, omit_defaults=True):
    """The capabilities that the gateway grants, or the `error` of an invalid request."""

    enabled: Annotated[
        bool, msgspec.Meta(description="True if the session gets `message_updated`.")
    ]
    receipts: Annotated[bool, msgspec.Meta(description="True if it gets `message_read`.")] = False
    presence: Annotated[bool, msgspec.Meta(description="True if `presence.subscribe` works.")] = (
        False
    )
    details: Annotated[bool, msgspec.Meta(description="True if events carry their change.")] = False
    marks: Annotated[bool, msgspec.Meta(description="True if `message_read.set` works.")] = False
    track: Annotated[bool, msgspec.Meta(description="True if incremental sync is on.")] = False
    cursor: Annotated[str, msgspec.Meta(description="With `track`: the cursor for a resume.")] = ""
    error: Annotated[str, msgspec.Meta(description="Only for invalid data: what is wrong.")] = ""


READY_KIND: Final = EventKind(READY, Granted, "The answer to `message_updates.enable`.")
"""The event repeats the keys that the gateway grants. An invalid request changes nothing.

```json
{"enabled": true, "receipts": true, "details": true, "track": true,
 "cursor": "17:5f0c9a1e77b2d430:gateway-1"}
```
"""
_decode: Final = msgspec.json.Decoder(Wish).decode
_INVALID: Final = 'send {"enabled":true}, or {"enabled":true,"receipts":true}'


def capabilities_in(packet: Event) -> Wish | None:
    """Return the capabilities that the client asks for, or None if its request is invalid."""
    try:
        return _decode(packet.data[:CAPABILITIES_BYTES_MAX])
    except (msgspec.DecodeError, ValueError, RecursionError):
        return None


def grant_capabilities(
    session: GatewaySession, requested: Wish | None, offer: Wish, wall_ms: int
) -> Event:
    """Switch the session's kinds of events on or off as `requested`, and return the EVENT that
    lists the granted ones. None is an invalid request, which changes nothing.

    `offer` says what the cluster supports: presence, read marks, and incremental sync (`track`)
    with its cursor for a resume.
    """
    if requested is None:
        granted = Granted(session.wants_changes, error=_INVALID)
    else:
        session.wants_changes = requested.enabled
        session.wants_reads = requested.enabled and requested.receipts
        session.wants_details = requested.enabled and requested.details
        if not offer.track:
            session.record = None
        granted = Granted(
            session.wants_changes,
            session.wants_reads,
            requested.presence and offer.presence,
            session.wants_details,
            requested.marks and offer.marks,
            offer.track,
            offer.cursor,
        )
    return event_packet(READY_KIND, granted, wall_ms)


def is_enable(packet: object) -> TypeGuard[Event]:
    """Return True if a client's packet asks for events."""
    return isinstance(packet, Event) and packet.event_type == ENABLE
