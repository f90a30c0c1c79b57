"""Pushes the events of features to sessions, as EVENT packets.

The gateway never repeats such an event, and routers can send one twice after a fault. So an event
only tells a client to look again.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

import msgspec

from zmqim.chat.features.changes.model import UPDATED_EVENT, Updated
from zmqim.chat.features.receipts.model import READ_EVENT
from zmqim.chat.notices import ChannelEvent
from zmqim.gateway.counters import Counters
from zmqim.gateway.outbound.event_rates import EventRates
from zmqim.gateway.outbound.pusher import Pusher
from zmqim.gateway.outbound.v2_commands import command_of
from zmqim.gateway.outbound.window import Removal
from zmqim.gateway.sessions.sessions import OPEN, Session, Sessions
from zmqim.gateway.stored_message import channel_shown
from zmqim.gateway.wheel import Wheel
from zmqim.ids import ms_of
from zmqim.wkproto.packets import Event, Recv

_decode_fields: Final = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode
_decode_change: Final = msgspec.json.Decoder(Updated).decode


class ChannelEvents:
    """Decides which sessions get an event, when, and in which form."""

    def __init__(
        self, sessions: Sessions, pusher: Pusher, wheel: Wheel, counters: Counters
    ) -> None:
        self.sends_commands = False
        """True if a session that has not asked for events of changes gets commands."""
        self._sessions = sessions
        self._pusher = pusher
        self._counters = counters
        self._rates = EventRates(wheel, self._send)

    def push(self, now: int, event: ChannelEvent, audience: Collection[int]) -> None:
        """Push an event to the sessions with the numbers in `audience`."""
        try:
            fields = _decode_fields(event.body)
            change = _decode_change(event.body) if event.name == UPDATED_EVENT else None
            removal = None if change is None else _removal_of(change)
            uid = bytes(fields["uid"]).decode() if "uid" in fields else ""
        except (msgspec.DecodeError, ValueError, RecursionError):
            self._counters.wire_errors += 1
            return
        kind, name = event.channel_type, event.channel_id
        if removal is not None:
            self._pusher.withdraw(now, (kind, name, False), removal, self._open_sessions(audience))
        if change is not None:
            self._rates.offer(now, (kind, name, change.kind, change.message_seq), event, audience)
        elif event.name == READ_EVENT:
            self._rates.offer(now, (kind, name, READ_EVENT, uid), event, audience)
        else:
            self._send(event, audience)

    def _open_sessions(self, audience: Collection[int]) -> list[Session]:
        found = [self._sessions.by_number.get(number) for number in audience]
        return [session for session in found if session is not None and session.phase is OPEN]

    def _send(self, event: ChannelEvent, audience: Collection[int]) -> None:
        is_change, is_read = event.name == UPDATED_EVENT, event.name == READ_EVENT
        packets: dict[tuple[str, bool], Event | Recv] = {}
        for session in self._open_sessions(audience):
            if event.only not in ("", session.uid) or (is_read and not session.wants_reads):
                continue
            as_command = is_change and not session.wants_changes
            if as_command and not self.sends_commands:
                continue
            if not session.outbound.writable or not (as_command or session.takes_events):
                self._counters.count("events_dropped")
                continue
            shown = channel_shown(event.channel_type, event.channel_id, session.uid)
            if (shown, as_command) not in packets:
                packets[shown, as_command] = _packet_of(event, shown, as_command)
            self._counters.count("events_pushed")
            self._sessions.tell(session, packets[shown, as_command])


def _removal_of(change: Updated) -> Removal | None:
    if change.kind in ("recall", "delete"):
        return Removal({int(change.message_seq), *change.message_seqs})
    if change.kind == "clear":
        return Removal(range(int(change.message_seq) + 1))
    return Removal((), change.uid) if change.kind == "erase" else None


def _packet_of(event: ChannelEvent, channel_id: str, as_command: bool) -> Event | Recv:
    if as_command:
        return command_of(event, _decode_change(event.body), channel_id)
    fields: dict[str, object] = dict(_decode_fields(event.body))
    fields.update(channel_id=channel_id, channel_type=event.channel_type)
    data = msgspec.json.encode(fields)
    return Event(str(event.hlc), event.name, ms_of(event.hlc), data)
