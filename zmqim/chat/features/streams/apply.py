"""Rules of streams. `zmqim.chat.features.streams.events` explains streams."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.features.deletions.model import Erased
from zmqim.chat.features.messages.look_up import streams_named
from zmqim.chat.features.messages.model import DELETED_FLAG, decode_send
from zmqim.chat.features.streams.model import AppendEvent, EventsPage, EventsQuery, StopStream
from zmqim.chat.features.streams.stopping import look_ahead, stop_stream
from zmqim.chat.features.streams.views import events_of
from zmqim.chat.machine.rules import Change, Rules
from zmqim.chat.machine.tables import Tables
from zmqim.ids import expiry_of, is_over, ms_of


def _append(state: Tables, event: AppendEvent) -> Change:
    result, notice = state.streams.append(state.applied.index, state.applied.hlc, event)
    return Change(notice, result=result)


def _look_ahead(state: Tables, event: AppendEvent) -> None:
    state.streams.look_ahead(event)


def _erase(state: Tables, operation: Erased) -> None:
    for place in operation.streams:
        state.streams.rows.erase(place)


def _events(state: Tables, query: EventsQuery, hlc: int) -> EventsPage:
    """Return the events of the first message with this client_msg_no that the reader can see."""
    channel = state.heads.find(query.channel_type, query.channel_id)
    query = replace(query, uid=state.reader(query.uid, channel, query.past_removal))
    visible, messages = state.visible_to(query.uid, channel), state.messages
    for stream in streams_named(state, channel, query):
        if state.visible_from(query.uid, channel) <= stream.sequence <= visible:
            message = messages.get(channel, stream.sequence)
            send = decode_send(message.operation)
            until_ms = expiry_of(message.hlc, send.expire)
            if not send.flags & DELETED_FLAG and not is_over(until_ms, ms_of(hlc)):
                return events_of(state, channel, stream, query, hlc, until_ms)
    return EventsPage([], False)


RULES: Final[Rules] = Rules(
    operations={AppendEvent: _append, StopStream: stop_stream},
    queries={EventsQuery: _events},
    before={Erased: _erase},
    look_ahead={AppendEvent: _look_ahead, StopStream: look_ahead},
)
