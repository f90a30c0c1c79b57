"""Tells the gateways of a room's watchers that they must read the room again."""

from __future__ import annotations

from zmqim.chat.features.announcements.model import announcement
from zmqim.chat.features.partition.model import Derived
from zmqim.chat.features.rooms.model import ROOM_KIND, RoomUpdate
from zmqim.chat.machine.rows.heads import Channel, Head
from zmqim.chat.machine.tables import Tables
from zmqim.chat.notices import EventNotice


def update_notice(state: Tables, room: Channel) -> EventNotice:
    """Return the event for an entry that has no other notice."""
    return state.event(room, ROOM_KIND, _update_of(room.head))


def later_update(room: Channel) -> Derived:
    """Return the outbox row of the event. It gets the flags of its own log entry."""
    head = room.head
    return announcement(head.channel_type, head.channel_id, "", ROOM_KIND, _update_of(head))


def _update_of(head: Head) -> RoomUpdate:
    return {"open": head.is_open_room, "watch_without_token": head.is_watched_without_token}
