"""Answers the queries of a gateway about a live room."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from zmqim.chat.answers.changes import read_pins
from zmqim.chat.answers.messages import read_messages
from zmqim.chat.features.changes.model import PinsQuery
from zmqim.chat.features.controls.rows import controls_of, mutes_in
from zmqim.chat.features.groups.model import GroupRow
from zmqim.chat.features.groups.rows import group_of, is_admin
from zmqim.chat.features.messages.model import MessagesQuery
from zmqim.chat.features.rooms.model import (
    ENTRY_MESSAGES,
    LISTED_BANS_MAX,
    LISTED_HOSTS_MAX,
    WATCHER,
    RoomPage,
    RoomQuery,
    RoomUsers,
    RoomUsersQuery,
)
from zmqim.chat.machine.rows.heads import Channel
from zmqim.chat.machine.rows.keys import ALLOW_TAG, DENY_TAG, MEMBER_TAG
from zmqim.chat.machine.rules import QueryRules
from zmqim.chat.machine.tables import Tables
from zmqim.chat.reading.reader import Reader
from zmqim.chat.reading.streams import WITH_SNAPSHOTS
from zmqim.ids import ms_of


def _room(state: Tables, query: RoomQuery, hlc: int) -> RoomPage:
    kind, name = query.channel_type, query.channel_id
    reader = Reader(state, state.heads.find(kind, name), WATCHER, hlc)
    if not reader.is_watcher:
        return RoomPage(False)
    room = _without_messages(reader)
    if not query.with_messages:
        return room
    newest = MessagesQuery(kind, name, WATCHER, limit=ENTRY_MESSAGES, streams=WITH_SNAPSHOTS)
    page = read_messages(state, newest, hlc)
    pins = read_pins(state, PinsQuery(kind, name, WATCHER), hlc)
    streams = {one.sequence: one for one in pins.streams + page.streams}
    return replace(room, messages=page.messages, pins=pins.messages, streams=[*streams.values()])


def _without_messages(reader: Reader) -> RoomPage:
    state, channel, now = reader.state, reader.channel, ms_of(reader.hlc)
    head, controls = channel.head, controls_of(channel)
    members = _first(state, MEMBER_TAG, channel, min(head.member_count, LISTED_HOSTS_MAX))
    banned = _first(state, DENY_TAG, channel, min(head.deny_count, LISTED_BANS_MAX))
    mutes = mutes_in(state.rows, channel) if controls.muted_until > now else {}
    has_all = len(members) == head.member_count and len(banned) == head.deny_count
    return RoomPage(
        True,
        head.is_watched_without_token,
        (group_of(state, channel) or GroupRow()).profile.name,
        controls.slow_seconds,
        head.send_ban,
        [uid for uid in members if is_admin(state, channel, uid)],
        banned,
        {uid: end for uid, end in mutes.items() if end > now},
        has_all and not head.allow_count,
        last_sequence=reader.last,
        change=state.changes.counter(channel.chan16).change,
        erasures=state.changes.erasures,
        epoch=state.changes.epoch,
        first_sequence=reader.first,
    )


def _first(state: Tables, tag: bytes, channel: Channel, count: int) -> list[str]:
    return state.sets.page(tag, channel, "", count).uids if count else []


def _users(state: Tables, query: RoomUsersQuery, hlc: int) -> RoomUsers:
    channel, found = state.heads.find(query.channel_type, query.channel_id), RoomUsers([], [], [])
    head, sets = channel.head, state.sets
    if not head.is_open_room:
        return found
    for uid in query.uids:
        if head.deny_count and sets.holds(DENY_TAG, channel, uid):
            found.banned.append(uid)
        elif sets.is_member(channel, uid):
            found.hosts.append(uid)
        elif head.allow_count and not sets.holds(ALLOW_TAG, channel, uid):
            found.unlisted.append(uid)
    return found


ANSWERS: Final[QueryRules] = {RoomQuery: _room, RoomUsersQuery: _users}
