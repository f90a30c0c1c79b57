"""The live rooms of a gateway: handles subscribes, reactions and deliveries, and runs the timers.

A *watch* is one session's subscription to a room, and exists only in this gateway's memory. A
gateway without a watch has no timer and sends nothing for rooms.
"""

from __future__ import annotations

from typing import Final

from zmqim.bus.messages import Audience, Delivery
from zmqim.chat.channels import fault_of_name
from zmqim.chat.codes import Reason
from zmqim.chat.features.rooms.model import ROOM_TYPE
from zmqim.chat.notices import ChannelEvent, decode_pushed
from zmqim.chat.operations import SendMessage
from zmqim.chat.reading.recipients import watchers_hear
from zmqim.chat.results import MessageRow
from zmqim.errors import WireError
from zmqim.gateway.budgets.token_bucket import TokenBucket
from zmqim.gateway.counters import Counters
from zmqim.gateway.effects import Effect
from zmqim.gateway.requests.requests import Requests
from zmqim.gateway.requests.routers import Routers
from zmqim.gateway.requests.system_uids import SystemUids
from zmqim.gateway.rooms.census import Census
from zmqim.gateway.rooms.event_schemas import REACTIONS_KIND, RoomReactions
from zmqim.gateway.rooms.hearts import count_reaction, reaction_in
from zmqim.gateway.rooms.page import Line
from zmqim.gateway.rooms.people import People
from zmqim.gateway.rooms.room import SUBSCRIBE, UNSUBSCRIBE, Room
from zmqim.gateway.rooms.spreader import Spreader
from zmqim.gateway.rooms.surroundings import Surroundings
from zmqim.gateway.rooms.viewers import Viewer
from zmqim.gateway.sessions.sessions import GatewaySession, Sessions
from zmqim.gateway.wheel import Wheel
from zmqim.ids import NodeName
from zmqim.limits import GATEWAY_ROOMS_MAX
from zmqim.wkproto.packets import Sub, Suback

SESSION_ROOMS_MAX: Final = 8
"""Maximum number of rooms that one session watches. When reached: reason 22. Topic: rooms."""
SUBSCRIBES_PER_SECOND: Final = 1
"""Maximum number of subscriptions to rooms a second per session, after a first 16. When reached:
reason 22. Topic: rooms."""
NEW_ROOMS_PER_SECOND: Final = 500
"""Maximum number of subscriptions a second to rooms that nobody watches at this gateway yet.
When reached: reason 22. Topic: rooms."""
POLLS_PER_SECOND: Final = 200
"""Maximum number of rooms a second that a gateway reads without a cause. When reached: it polls
each room less often than once a second."""
SUB_NO_CHARACTERS_MAX: Final = 128
"""Maximum length of the `sub_no` of a SUB. When reached: reason 11. Topic: rooms."""
TICK_MS: Final = 1_000
"""Interval at which a gateway reports its rooms to the routers."""
VIEWERS_TICKS: Final = 5
"""Number of ticks between two events with the number of viewers."""


class _Watcher:
    """The rooms of one session."""

    __slots__ = ("rooms", "subscribes")

    def __init__(self) -> None:
        self.rooms: list[Room] = []
        self.subscribes = TokenBucket(SUBSCRIBES_PER_SECOND, 2_000 * SESSION_ROOMS_MAX)


class Rooms:
    """All watches of this gateway's sessions."""

    def __init__(
        self,
        sessions: Sessions,
        requests: Requests,
        routers: Routers,
        system: SystemUids,
        wheel: Wheel,
        counters: Counters,
    ) -> None:
        self.by_name: dict[str, Room] = {}
        people = People(requests, routers, self._people_read)
        self.around = Surroundings(sessions, requests, wheel, counters, people)
        self.spreader = Spreader(sessions, counters)
        self.census = Census(routers, wheel)
        self._system = system
        self._watchers: dict[int, _Watcher] = {}
        self._new_rooms = TokenBucket(NEW_ROOMS_PER_SECOND, 1_000 * NEW_ROOMS_PER_SECOND)
        self._stirred: dict[Room, None] = {}
        """The rooms in which something has happened in this turn."""
        self._ticks = 0
        self._is_ticking = False
        sessions.on_end.append(self._session_ended)

    @property
    def has_work(self) -> bool:
        """True if a turn has something to do for rooms."""
        around = self.around
        return bool(
            self._stirred or self.spreader.writes or around.people.wanted or self.census.effects
        )

    def gauges(self) -> dict[str, int]:
        """Return current sizes by name."""
        return {
            "rooms": len(self.by_name),
            "room_viewers": self.around.viewers,
            "room_viewers_slow": sum(one.viewers.slow_count for one in self.by_name.values()),
        }

    def is_watching(self, session: GatewaySession, name: str) -> bool:
        """Return True if the session gets a room's messages as its viewer."""
        room = self.by_name.get(name)
        return room is not None and session.number in room.viewers.all

    # ---- clients -----------------------------------------------------------------------------

    def take_sub(self, now: int, session: GatewaySession, sub: Sub) -> None:
        """Begin or end a watch. Each SUB gets one SUBACK."""
        if (
            sub.channel_type != ROOM_TYPE
            or sub.action not in (SUBSCRIBE, UNSUBSCRIBE)
            or len(sub.sub_no) > SUB_NO_CHARACTERS_MAX
            or fault_of_name(ROOM_TYPE, sub.channel_id)
        ):
            self._answer(session, sub, Reason.NOT_ALLOWED)
        elif sub.action == UNSUBSCRIBE:
            self._withdraw(session, sub.channel_id)
            self._answer(session, sub, Reason.SUCCESS)
        elif not self._may_reach(session, sub.channel_id):
            self._answer(session, sub, Reason.NOT_ALLOWED)
        elif not self._subscribe(now, session, sub):
            self.around.counters.count("room_subscribes_refused")
            self._answer(session, sub, Reason.RATE_LIMITED)

    def _may_reach(self, session: GatewaySession, name: str) -> bool:
        """Return True unless the room belongs to another tenant. A guest without a token has no uid
        and no tenant, so only the room's `watch_without_token` decides."""
        tenants = self._system.tenants.for_guests() if session.guest else self._system.tenants
        return tenants.allows([session.uid], (ROOM_TYPE, name))

    def _answer(self, session: GatewaySession, sub: Sub, reason: Reason) -> None:
        answer = Suback(sub.sub_no, sub.channel_id, sub.channel_type, sub.action, int(reason))
        self.around.sessions.tell(session, answer)

    def _subscribe(self, now: int, session: GatewaySession, sub: Sub) -> bool:
        """Pass a subscribe to its room, which is created if needed. Return False if a limit forbids
        it. A subscribe costs 1,000 tokens. A repeated subscribe replaces the session's earlier
        watch, and keeps its rate limit for reactions."""
        watcher = self._watchers.get(session.number)
        if watcher is None:
            watcher = self._watchers[session.number] = _Watcher()
        name, room = sub.channel_id, self.by_name.get(sub.channel_id)
        is_full = len(watcher.rooms) >= SESSION_ROOMS_MAX and room not in watcher.rooms
        if is_full or not watcher.subscribes.take(now, 1_000):
            return False
        if room is None or room.reader.is_stopped:
            if len(self.by_name) >= GATEWAY_ROOMS_MAX or not self._new_rooms.take(now, 1_000):
                return False
            room = self.by_name[name] = Room(
                name, self.around, self.spreader, self._left, self._stir
            )
        viewer, earlier = Viewer(session, sub.sub_no, now), room.viewers.all.get(session.number)
        if earlier is not None:
            viewer.hearts = earlier.hearts
        self._withdraw(session, name)
        watcher.rooms.append(room)
        room.apply(now, viewer)
        if not room.reader.read_at:
            room.reader.poll(now)
        return True

    def _withdraw(self, session: GatewaySession, name: str) -> None:
        """End a session's watch of the room `name`. If its subscribe still waits, answer that with
        a temporary error."""
        watcher = self._watchers.get(session.number)
        for room in list(watcher.rooms) if watcher is not None else ():
            if room.name == name:
                room.withdraw(session.number, Reason.SYSTEM_ERROR)

    def _session_ended(self, session: GatewaySession) -> None:
        watcher = self._watchers.get(session.number)
        if watcher is not None:
            for room in list(watcher.rooms):
                room.remove(session.number)
            del self._watchers[session.number]

    def _left(self, room: Room, number: int) -> None:
        """Note that the session with this number has left a room, which may now be empty."""
        self._watchers[number].rooms.remove(room)
        self._stirred[room] = None

    def react(self, now: int, session: GatewaySession, data: bytes) -> None:
        """Count a viewer's reaction. Ignore all that is no emoji for a watched room."""
        reaction = reaction_in(data)
        if reaction is not None and reaction.channel_type == ROOM_TYPE:
            room = self.by_name.get(reaction.channel_id)
            viewer = None if room is None else room.viewers.all.get(session.number)
            if room is not None and viewer is not None:
                count_reaction(now, viewer, reaction, room.hearts)
                return
        self.around.counters.count("packets_ignored")

    # ---- routers -----------------------------------------------------------------------------

    def deliver(self, now: int, source: NodeName, item: Delivery) -> None:
        """Pass a router's message to the room's reader. An empty delivery, a change event or a new
        router causes a read of the room. Stream events wait for the next routine read. Ignore what
        only hosts may get."""
        room = self.by_name.get(item.channel_id)
        if room is None:
            return
        self._stirred[room] = None
        if not item.operation:
            room.reader.doubt(now)
            return
        if source != room.source:
            if room.source:  # The former router may have had an event that never came.
                room.reader.doubt(now)
            room.source = source
        try:
            pushed = decode_pushed(item.operation)
        except WireError:
            self.around.counters.wire_errors += 1
            return
        if not watchers_hear(pushed):
            return
        if isinstance(pushed, SendMessage):
            row = MessageRow(item.sequence, item.message_id, item.hlc, 0, item.operation)
            room.reader.take(now, Line(row))
        elif isinstance(pushed, ChannelEvent):
            room.reader.doubt(now)
        else:
            room.reader.has_new_streams = True

    def take_audience(self, now: int, source: NodeName, audience: Audience) -> None:
        """Apply a router's totals of viewers and reactions, or pass on its answer to a query. Only
        the count of the router that owns the room is used."""
        if audience.request:
            self.census.answered(audience)
            return
        for count in audience.rooms:
            room = self.by_name.get(count.channel_id)
            if room is None:
                continue
            if source == self.census.router_of(room.name):
                room.feed.viewers = max(count.viewers, len(room.viewers.all))
            if count.reactions:
                body = RoomReactions(room.name, ROOM_TYPE, count.reactions)
                room.feed.add_event(now, room.feed.event(now, REACTIONS_KIND, body))
                self._stirred[room] = None

    def router_up(self) -> None:
        """Tell a new router of all rooms with viewers. The report goes to all routers, which does
        no harm."""
        self.census.report([one for one in self.by_name.values() if one.is_reported])

    # ---- time --------------------------------------------------------------------------------

    def _stir(self, room: Room) -> None:
        """Let the end of this turn check whether the room needs writes, a report, or removal."""
        self._stirred[room] = None

    def _people_read(self, now: int) -> None:
        """After profiles have arrived, check the rooms whose viewers wait for a sender's
        profile."""
        self._stirred |= {one: None for one in self.by_name.values() if one.feed.owes_people}

    def _round_due(self, now: int, room: Room) -> None:
        """Handle a room's timer: let the end of this turn begin its round of writes."""
        room.has_timer = False
        self._stirred[room] = None

    def _tick(self, now: int, _: None) -> None:
        """Each TICK_MS, report the rooms to the routers, poll those that were read longest ago, and
        remove expired messages. Every VIEWERS_TICKS ticks, also tell the viewers their number. The
        timer stops when no room is left."""
        self._ticks += 1
        rooms = [one for one in self.by_name.values() if one.is_reported]
        self.census.report(rooms)
        for room in sorted(rooms, key=lambda one: one.reader.read_at)[:POLLS_PER_SECOND]:
            room.reader.poll(now)
        for room in rooms:
            room.feed.expire(now)
            if not self._ticks % VIEWERS_TICKS:
                room.feed.tell_viewers(now)
            self._stirred[room] = None
        self._is_ticking = bool(rooms)
        if rooms:
            self.around.wheel.add(now + TICK_MS, self._tick, None)

    def advance(self, now: int) -> None:
        """Begin the rounds of writes that are due, report new rooms, and forget empty ones."""
        stirred, self._stirred = self._stirred, {}
        to_report: list[Room] = []
        for room in stirred:
            if not room.viewers.all and not room.applicants:
                room.reader.is_stopped = True
                if self.by_name.get(room.name) is room:
                    del self.by_name[room.name]
                if room.is_reported:
                    room.is_reported = False
                    to_report.append(room)
                continue
            if room.viewers.all and not room.is_reported:
                room.is_reported = True
                to_report.append(room)
            self._plan_round(now, room)
        if to_report:
            self.census.report(to_report)
        if to_report and not self._is_ticking:
            self._is_ticking = True
            self.around.wheel.add(now + TICK_MS, self._tick, None)
        self.around.people.ask(now)

    def _plan_round(self, now: int, room: Room) -> None:
        """Begin a room's round of writes if it is due, and set the timer for the next round."""
        due = None if room.has_timer else room.next_round_at(now)
        if due is not None and due <= now:
            room.begin_round(now)
            due = room.next_round_at(now)
        if due is not None:
            room.has_timer = True
            self.around.wheel.add(due, self._round_due, room)

    def flush(self) -> list[Effect]:
        """Return this turn's effects. They follow the other packets for clients."""
        effects, self.census.effects = self.census.effects, []
        return [*effects, *self.spreader.take_turn()]
