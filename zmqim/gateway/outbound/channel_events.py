"""Pushes the events of features to sessions, as EVENT packets.

The gateway never repeats such an event, and routers can send one twice after a fault. So an event
only tells a client to look again.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

import msgspec

from zmqim.chat.notices import ChannelEvent
from zmqim.gateway.counters import Counters
from zmqim.gateway.sessions.sessions import OPEN, Sessions
from zmqim.gateway.stored_message import channel_shown
from zmqim.ids import HLC_COUNTER_BITS
from zmqim.wkproto.packets import Event

_decode_fields: Final = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode


def push_channel_event(
    event: ChannelEvent, audience: Iterable[int], sessions: Sessions, counters: Counters
) -> None:
    """Push an event to the sessions with the numbers in `audience`."""
    try:
        fields: dict[str, object] = dict(_decode_fields(event.body))
    except (msgspec.DecodeError, ValueError, RecursionError):
        counters.wire_errors += 1
        return
    packets: dict[str, Event] = {}
    for number in audience:
        session = sessions.by_number.get(number)
        if session is None or session.phase is not OPEN or event.only not in ("", session.uid):
            continue
        if not session.outbound.writable or not session.takes_events:
            counters.count("events_dropped")
            continue
        shown = channel_shown(event.channel_type, event.channel_id, session.uid)
        if shown not in packets:
            fields.update(channel_id=shown, channel_type=event.channel_type)
            data = msgspec.json.encode(fields)
            packets[shown] = Event(str(event.hlc), event.name, event.hlc >> HLC_COUNTER_BITS, data)
        counters.count("events_pushed")
        sessions.tell(session, packets[shown])
