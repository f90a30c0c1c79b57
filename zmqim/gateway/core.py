"""The gateway's core: events of clients and routers in, effects out. The core has no clock, no
socket and no event loop.

These parts do most of the work:

    Logins       admits sessions
    Budgets      gives each user a share of the work, and Pacer admits packets with it
    Approvals    asks the application before a SEND is proposed
    Sender       takes SENDs to their partitions
    FanOut       takes messages from the routers, and Pusher pushes them to sessions
    Positions    finds missed pushes with the routers' Reports, and GapReader reads them
    Rooms        keeps the watches of live rooms, and writes the same packets to all viewers
    Tracker      tells sessions what to read again; Sleepers and Resumes do so across an absence
    CommandAcks  stores which commands a person acknowledged
    Presence     tells the routers which sessions are open
    Subscriptions  pushes who is online, and Sightings stores when users were last online
    Rechecks     ends sessions whose ban or logout no router has reported
    Contact      notices that the gateway is cut off from the cluster
    Requests     retries requests to partitions, until the answer or their deadline
    Waves        says when the SENDs and requests of a busy gateway leave
    SystemUids   knows the uids to which the lists and send bans of channels do not apply
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from zmqim.bus.effects import LinkState, Peer, SeenLeader, View
from zmqim.bus.messages import (
    Announce,
    Answers,
    Audience,
    BlindSpell,
    CallKind,
    Deliver,
    DeliverAck,
    Dirty,
    GatewayCall,
    Kick,
    LeaderMoved,
    Login,
    LoginAck,
    Message,
    MissingPlan,
    OnlineAnswer,
    Plan,
    PresenceDiffers,
    PushReport,
    Role,
    Submit,
    Underway,
    UserChanged,
    Withdraw,
)
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.codes import Reason
from zmqim.chat.features.receipts.model import ReadMark
from zmqim.chat.hints import EVERYTHING
from zmqim.gateway.budgets.addresses import address_places, guest_places
from zmqim.gateway.budgets.allowances import Allowances
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.budgets.pacer import Pacer
from zmqim.gateway.budgets.prices import REQUEST_WORK
from zmqim.gateway.counters import Counters
from zmqim.gateway.effects import Effect
from zmqim.gateway.exchange_bound import ASK_BOUND, bound_packet
from zmqim.gateway.gaps.barrier import Barrier
from zmqim.gateway.gaps.deleted_pushes import DeletedPushes
from zmqim.gateway.gaps.positions import Positions
from zmqim.gateway.gaps.reader import GapReader
from zmqim.gateway.gaps.reports import Reports
from zmqim.gateway.inbound.approvals import Approvals
from zmqim.gateway.inbound.public_sends import PublicSends
from zmqim.gateway.inbound.sender import Sender
from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.marks.gatherer import MarkGatherer
from zmqim.gateway.marks.packets import MARK
from zmqim.gateway.outbound.command_acks import CommandAcks
from zmqim.gateway.outbound.event_wishes import ENABLE, Wish, take_wish, wish_in
from zmqim.gateway.outbound.fan_out import FanOut
from zmqim.gateway.outbound.pusher import Pusher
from zmqim.gateway.outbound.receipts import Receipts
from zmqim.gateway.plugin import (
    CloseReason,
    HookVerdict,
    MessageTrace,
    SessionsPage,
    SessionTotals,
    TracedMessage,
    TransientSent,
)
from zmqim.gateway.presence.events import SUBSCRIBE
from zmqim.gateway.presence.sightings import Sightings
from zmqim.gateway.presence.subscriptions import Subscriptions
from zmqim.gateway.requests.contact import Contact
from zmqim.gateway.requests.gateway_calls import GatewayCalls
from zmqim.gateway.requests.questions import Questions
from zmqim.gateway.requests.requests import Numbers, Requests
from zmqim.gateway.requests.routers import Routers
from zmqim.gateway.requests.system_uids import SystemUids
from zmqim.gateway.requests.waves import Waves
from zmqim.gateway.rooms.event_shapes import REACT
from zmqim.gateway.rooms.rooms import Rooms
from zmqim.gateway.sessions.guests import Guests
from zmqim.gateway.sessions.listing import page, totals
from zmqim.gateway.sessions.logins import Logins
from zmqim.gateway.sessions.presence import Presence
from zmqim.gateway.sessions.rechecks import Rechecks
from zmqim.gateway.sessions.sessions import OPEN, Phase, Session, Sessions
from zmqim.gateway.tracking.handovers import Handovers
from zmqim.gateway.tracking.resumes import Resumes
from zmqim.gateway.tracking.sleepers import Sleepers
from zmqim.gateway.tracking.tracker import Tracker
from zmqim.gateway.tracking.waitlist import Waitlist
from zmqim.gateway.trail import Trail
from zmqim.gateway.wheel import Wheel
from zmqim.gateway.words.word_list import WordList
from zmqim.ids import Milliseconds, NodeName, NodeUuid, gateway_of
from zmqim.ring.document import RingDocument, ring_of
from zmqim.telemetry.durations import Durations
from zmqim.topology.values import Limits, Topology
from zmqim.wkproto.packets import (
    BadSend,
    Connect,
    Disconnect,
    Event,
    FromClient,
    Ping,
    Pong,
    Recvack,
    Send,
    Sub,
)

if TYPE_CHECKING:
    from random import Random

ORIGIN_BYTES: Final = 4
"""Number of bytes of the node uuid at the start of `SendMessage.origin`. The session's number
follows."""
PONG: Final = Pong()
_RESUME_CALLS: Final = (int(CallKind.CLAIM), int(CallKind.PART))


class GatewayCore:
    """The core of one gateway."""

    def __init__(
        self,
        name: NodeName,
        node_uuid: NodeUuid,
        ring: RingDocument,
        bounds: Limits,
        random: Random,
        now: Milliseconds,
        node_id: int = 0,
        friends_only: bool = False,
    ) -> None:
        """With `node_id` 0, a CONNACK has a part of the node uuid instead."""
        self.name = name
        self.counters = Counters()
        number = int.from_bytes(node_uuid[:ORIGIN_BYTES])
        self._transients: list[TransientSent] = []
        self._wheel = Wheel()
        self._routers = Routers(ring)
        self._waves = Waves(ring.replicas)
        self._held_until: int | None = None
        """Latest time for the next turn while requests gather for a wave."""
        numbers = Numbers()
        self._sessions = Sessions(bounds, self.counters.count, number << 32)
        self._requests = Requests(self._routers, self._wheel, numbers)
        self._system = SystemUids(self._requests, self._wheel)
        self.budgets = Budgets(self._wheel, self.counters.count)
        self._trail = Trail()
        self._sender = Sender(
            self._sessions,
            self._requests,
            self._system,
            self.budgets,
            self._routers,
            self._wheel,
            numbers,
            random,
            self.counters,
            self._trail,
            self.budgets.usage,
            friends_only,
        )
        self._pacer = Pacer(self.budgets, self._sessions, self._sender, self._wheel, self._serve)
        self._approvals = Approvals(self._sessions, self._sender)
        self._uses_hook = False
        self._random = random
        self._command_acks = CommandAcks(self._requests, self._wheel, self.counters)
        self.rooms = Rooms(
            self._sessions, self._requests, self._routers, self._wheel, self.counters
        )
        self._pusher = Pusher(
            self._sessions,
            self._requests,
            self._wheel,
            self.counters,
            self._command_acks,
            self._trail,
            self.rooms.is_watching,
        )
        self.rooms.around.on_watch_ended = self._pusher.watch_ended
        self.tracker = Tracker(self._sessions, self._wheel, self.counters)
        self._fan_out = FanOut(
            self._sessions,
            self._pusher,
            self._wheel,
            self.counters,
            self.budgets,
            self.tracker,
            self.rooms.deliver,
        )
        self._exchange_messages_max = 0
        listeners = self._fan_out.channel_events.read_listeners
        self._marks = MarkGatherer(
            self._sessions,
            self._requests,
            self._routers,
            self._wheel,
            self.budgets,
            listeners,
            self.counters,
        )
        self._presence = Presence(self._routers, self._wheel)
        self._rechecks = Rechecks(self._sessions, self._requests, self._wheel)
        self._gap_reader = GapReader(
            self._sessions, self._requests, self._pusher, self.tracker, self._gap_read
        )
        self._deleted_pushes = DeletedPushes(
            self._sessions, self._gap_reader, self._routers, self._pusher, self._wheel
        )
        self._positions = Positions(self._sessions, self._gap_reader, self._wheel, ring.partitions)
        self._reports = Reports(self._sessions, self._positions, self._wheel)
        self._guests = Guests(self._sessions, self._wheel, bounds, self.counters)
        self._logins = Logins(
            self._sessions,
            self._requests,
            self._routers,
            self._presence,
            self._rechecks,
            self._reports,
            self._wheel,
            numbers,
            self.counters,
            node_id or number,
            self.budgets,
            self._guests,
        )
        self._contact = Contact(
            self._requests,
            self._wheel,
            ring.partitions,
            self._cut_off,
            self._positions.finds_gaps,
        )
        self._questions = Questions(
            self._requests, self._routers, self._wheel, numbers, self._contact, ring.partitions
        )
        self.subscriptions = Subscriptions(
            self._sessions,
            self._requests,
            self._routers,
            self._contact,
            self._wheel,
            numbers,
            self.budgets,
            self.counters,
            ring,
            self._positions,
        )
        self._fan_out.on_rights_changed = self.subscriptions.look_again
        self._sightings = Sightings(self._sessions, self._requests, self._routers, self._wheel)
        self._receipts = Receipts(self._sessions)
        self.calls = GatewayCalls(self._routers, self._wheel, numbers, self._receipts)
        self._sleepers = Sleepers(self._sessions, self._presence, self._wheel)
        self._sleepers.on_end.append(self._reports.forget_session)
        barrier = Barrier(self._positions, self._gap_reader, ring.partitions)
        self._handovers = Handovers(
            name, self._sessions, self._sleepers, barrier, self._wheel, random
        )
        self._fan_out.on_newer_lists = self._handovers.doubt_all
        self._resumes = Resumes(
            name,
            self._sessions,
            self.tracker,
            self._handovers,
            self.subscriptions,
            self._routers,
            self._wheel,
            self.counters,
        )
        self._waitlist = Waitlist(self._sessions, self._wheel, self._track_late)
        self._presence.start(now)
        self._questions.probe(now)
        self._system.read(now)

    # ---- state for the shell -----------------------------------------------------------------

    @property
    def ready(self) -> bool:
        """True if the gateway can serve clients."""
        return self._questions.all_led and self._system.known and bool(self._routers.live)

    @property
    def offers_tracking(self) -> bool:
        """True if the gateway will hear of each change, so that it can track sessions."""
        return self.tracker.is_on and not self._positions.without_hints

    @property
    def system_uids(self) -> frozenset[str]:
        """The uids to which the lists and send bans of channels do not apply."""
        return self._system.uids

    @property
    def room(self) -> int:
        """Number of further connections that the gateway can accept now."""
        return self._sessions.room

    @property
    def in_flight(self) -> int:
        """Amount of work that a drain waits for, such as unanswered SENDs."""
        sends = len(self._sender) + len(self._approvals) + len(self._pacer)
        requests = self._questions.waiting - self._gap_reader.open_queries
        return sends + requests + len(self._command_acks)

    def gauges(self) -> Mapping[str, int]:
        """Return current sizes by name."""
        return {
            "sessions": len(self._sessions.by_number) - self._sessions.connecting,
            "sessions_connecting": self._sessions.connecting,
            "sessions_asleep": len(self._sessions.sleepers),
            "sends_waiting": len(self._sender),
            "requests_waiting": len(self._requests),
            "users_waiting": self.budgets.waiting_count,
            "presence_watched": self.subscriptions.size,
            "routers": len(self._routers.live),
            "partitions_unprobed": len(self._questions.unprobed),
            **self.rooms.gauges(),
        }

    @property
    def durations(self) -> Mapping[str, Durations]:
        """Histograms by the name of their metric."""
        return {
            "gateway_send_seconds": self._sender.durations,
            "gateway_delivery_seconds": self._fan_out.durations,
            "gateway_read_seconds": self._requests.reads,
            "gateway_write_seconds": self._requests.writes,
        }

    def leaderless(self, now: Milliseconds) -> int:
        """Return the number of partitions whose leader has not answered for LEADERLESS_MS."""
        return self._questions.leaderless(now)

    def problems(self) -> list[str]:
        """Return the problems that an operator should know, one sentence each."""
        found = []
        if not self._routers.live:
            found.append("no router is linked: nothing can be sent or delivered")
        unprobed = self._questions.unprobed
        if unprobed:
            found.append(f"{len(unprobed)} partitions have no leader that answered yet")
        elif not self._system.known:
            found.append("the system uids have not been read yet")
        return found

    def probe_leaders(self, now: Milliseconds, seen: Sequence[SeenLeader] = ()) -> None:
        """Ask each leader whether it serves, unless a router has just `seen` that it does."""
        self._questions.probe(now, seen)
        for one in seen:
            self._positions.note_leader(one)

    def unhealthy(self, now: Milliseconds) -> str:
        """Return why a health check should fail now, or an empty string if all is well."""
        count = self.leaderless(now)
        if not self.ready or not count:
            return "; ".join(self.problems())
        has = "1 partition has" if count == 1 else f"{count} partitions have"
        return f"{has} no leader: nothing can be read or written there"

    def set_wall_offset(self, offset_ms: int) -> None:
        """Take the difference between the wall clock and `now`."""
        self._logins.wall_offset_ms = offset_ms
        self._pusher.wall_offset_ms = offset_ms
        self.subscriptions.wall_offset_ms = offset_ms
        self._sightings.wall_offset_ms = offset_ms
        if self._sender.public is not None:
            self._sender.public.wall_offset_ms = offset_ms
        self._marks.wall_offset_ms = offset_ms
        self.tracker.wall_offset_ms = offset_ms
        self.rooms.around.wall_offset_ms = offset_ms

    # ---- clients -----------------------------------------------------------------------------

    def session_opened(
        self, now: Milliseconds, session: int, peer_address: str, shares_bytes: bool = False
    ) -> None:
        """Add the session of an accepted connection, under a number that was never used. With
        `shares_bytes` it gets the packets of live rooms in the effect `ToViewers`."""
        opened = self._sessions.open(now, session, peer_address)
        opened.shares_bytes = shares_bytes
        self._logins.opened(now, opened)

    def session_closed(self, now: Milliseconds, session: int) -> None:
        """Forget the session of a connection that is gone."""
        found = self._sessions.by_number.get(session)
        if found is not None:
            self._pacer.client_left(now, found)
            self._sessions.left(found)

    def writable(self, now: Milliseconds, session: int, on: bool) -> None:
        """Take the news that the client's write buffer is full (False) or empty again (True)."""
        found = self._sessions.by_number.get(session)
        if found is not None:
            self._pusher.writable(now, found, on)

    def packets(self, now: Milliseconds, session: int, packets: Sequence[FromClient]) -> None:
        """Take the packets that a client sent, in order."""
        found = self._sessions.by_number.get(session)
        if found is None:
            return
        found.active_at = now
        found.packets_in += len(packets)
        for packet in packets:
            if found.phase is not OPEN:
                self._before_open(now, found, packet)
            elif found.guest:
                if self._guests.admits(now, found, packet):
                    self._serve(now, found, packet)
            elif self._pacer.admits(now, found, packet):
                self._serve(now, found, packet)
        self._sessions.balance_reading(found)

    def _serve(self, now: int, session: Session, packet: FromClient) -> None:
        if isinstance(packet, Send):
            if self._uses_hook:
                self._approvals.send(now, session, packet)
            else:
                self._sender.send(now, session, packet)
        elif isinstance(packet, Recvack):
            self._pusher.acknowledged(now, session, packet.message_id)
        else:
            self._rare(now, session, packet)

    def _before_open(self, now: Milliseconds, session: Session, packet: FromClient) -> None:
        # The first packet must be a CONNECT, and the client must send nothing more until the
        # CONNACK.
        if session.phase is Phase.NEW and isinstance(packet, Connect):
            self._logins.connect(now, session, packet)
        else:
            self._logins.early_packet(session)

    def _rare(self, now: int, session: Session, packet: FromClient) -> None:
        match packet:
            case Ping():
                self._sessions.tell(session, PONG)
            case BadSend():
                self._sender.refuse(session, packet, packet.reason)
            case Disconnect():
                self._pacer.client_left(now, session)
                self._sessions.end(session, CloseReason.CLIENT_LEFT)
            case Event() if packet.event_type == ENABLE and session.takes_events:
                self._enable(now, session, wish_in(packet))
            case Event() if packet.event_type == SUBSCRIBE and session.takes_events:
                self.subscriptions.subscribe(now, session, packet.data)
            case Event() if packet.event_type == MARK and session.takes_events:
                self._marks.take(now, session, packet)
            case Event() if packet.event_type == ASK_BOUND and session.takes_events:
                wall_ms = now + self._pusher.wall_offset_ms
                self._sessions.tell(session, bound_packet(self._exchange_messages_max, wall_ms))
            case Event() if packet.event_type == REACT:
                self.rooms.react(now, session, packet.data)
            case Sub():
                self.rooms.take_sub(now, session, packet)
            case _:
                self.counters.count("packets_ignored")

    def _enable(self, now: int, session: Session, wish: Wish | None) -> None:
        tracks = wish is not None and wish.enabled and wish.track and self.offers_tracking
        offer = Wish(
            enabled=True,
            presence=self.subscriptions.is_offered,
            marks=self._marks.is_on,
            track=tracks,
            cursor=self._handovers.cursor_of(session.number) if tracks else "",
        )
        ready = take_wish(session, wish, offer, now + self._pusher.wall_offset_ms)
        if wish is not None and tracks and session.record is None:
            self.budgets.charge(now, session.uid, 3 * REQUEST_WORK)
            self._resumes.begin(now, session, wish.cursor, wish.heard, ready)
        else:
            self._sessions.tell(session, ready)
        if wish is not None and self.tracker.is_on:
            self._waitlist.note(now, session, wish)

    def _track_late(self, now: int, session: Session, wish: Wish) -> bool:
        """Answer an earlier wish again, if the gateway can now track. Return True if it has."""
        if not self.offers_tracking:
            return False
        self._enable(now, session, replace(wish, cursor=""))
        self.tracker.missed(session.record, EVERYTHING)
        return True

    # ---- listeners ---------------------------------------------------------------------------

    def ask(
        self,
        now: Milliseconds,
        token: int,
        kind: int,
        key: bytes,
        body: bytes,
        deadline_ms: int,
        user: str = "",
    ) -> int:
        """Send a request to the partition of `key`, and return the request's number. One `Answered`
        with the same `token` follows."""
        if user:
            self.counters.count("user_requests")
        return self._questions.ask(now, token, kind, key, body, deadline_ms, user)

    def abandon(self, now: Milliseconds, request: int) -> None:
        """Stop the retries of a request whose caller has left. Its answer is UNKNOWN."""
        self._requests.abandon(now, request)

    def announce_mark(self, now: Milliseconds, mark: ReadMark) -> None:
        """Have the events of a read mark pushed, which an HTTP call has stored."""
        self._marks.announce(now, mark)

    def online(self, now: Milliseconds, token: int, uids: Sequence[str]) -> None:
        """Find the online sessions of `uids`. One `OnlineFound` with the same `token` follows."""
        self._questions.online(now, token, list(uids))

    def sessions(
        self, now: Milliseconds, uid: str, order: str, descending: bool, offset: int, limit: int
    ) -> SessionsPage:
        """See `zmqim.gateway.plugin.GatewayPort`."""
        return page(self._sessions, now, uid, order, descending, offset, limit)

    def session_totals(self) -> SessionTotals:
        """See `zmqim.gateway.plugin.GatewayPort`."""
        return totals(self._sessions)

    def trace(self, now: Milliseconds, message: TracedMessage) -> MessageTrace:
        """See `zmqim.gateway.plugin.GatewayPort`."""
        return self._trail.trace(now, self._sessions, message)

    def dismiss_session(self, now: Milliseconds, session: int, uid: str, kick: bool) -> bool:
        """See `zmqim.gateway.plugin.GatewayPort`."""
        found = self._sessions.by_number.get(session)
        if found is None or found.phase is not OPEN or found.uid != uid:
            return False
        if kick:
            self._sessions.dismiss(found, Reason.KICKED, "ended by an operator")
        else:
            self._sessions.end(found, CloseReason.REMOVED)
        return True

    def end_session(self, session: int, reason: CloseReason) -> None:
        """End a session. The effect that closes its connection follows in the next turn."""
        found = self._sessions.by_number.get(session)
        if found is not None:
            self._sessions.end(found, reason)

    def accept_any_token(self) -> None:
        """From now on, let users log in without a check of their token. Bans still hold."""
        self._rechecks.checks_tokens = False

    def accept_jwts(self, checker: JwtChecker) -> None:
        """From now on, let users also log in with the JWTs of the application."""
        self._logins.jwt = checker

    def expect_new_logins(self, expects: bool) -> None:
        """Say whether this gateway soon restarts with settings that may accept further tokens."""
        self._logins.awaits_restart = expects

    def datasource_answered(self, uids: list[str]) -> None:
        """Take the system uids that the application of `[datasource]` names."""
        self._system.take_named(uids)

    def send_v2_commands(self) -> None:
        """From now on, send commands about changes to sessions that have not asked for events."""
        self._fan_out.channel_events.sends_commands = True

    def offer_presence(self, now: Milliseconds, is_offered: bool, has_last_seen: bool) -> None:
        """Say whether sessions may subscribe to presence, and whether last seen is switched on."""
        self.subscriptions.offer(now, is_offered, has_last_seen)
        self._sightings.switch(now, has_last_seen)

    def offer_read_marks(self, is_offered: bool) -> None:
        """Say whether sessions may mark messages as read."""
        self._marks.is_on = is_offered

    def offer_tracking(self) -> None:
        """Let sessions ask for tracking. A router must send hints from its first report on."""
        assert not self._routers.linked, "call this before the first link is up"
        self.tracker.is_on = self._presence.wants_hints = True
        self._positions.without_hints = set(range(self._routers.partitions))

    def remember_receipts(self) -> None:
        """From now on, remember for the notifier what the last ended sessions have acknowledged."""
        self._sessions.on_end.append(self._receipts.remember)

    def limit_users(self, topology: Topology) -> None:
        """From now on, apply the bound on exchanges, and the table `[public]` if there is one."""
        self._exchange_messages_max = topology.me.exchange_messages_max
        if topology.public is not None:
            allowances = Allowances(
                topology.public, self._requests, self.budgets.slowed, self._random
            )
            self.budgets.allowances = allowances
            self._sender.public = PublicSends(
                allowances, self._sessions, self._requests, self._sender.refuse
            )
            self._sessions.places = address_places(topology)
            self._guests.places = guest_places(topology)

    def use_words(self, words: WordList) -> None:
        """From now on, search the texts of users for these words. `limit_users` comes first."""
        assert self.budgets.allowances is not None
        self.budgets.allowances.words = words

    def use_hook(self) -> None:
        """From now on, ask the application about each SEND before the SEND is proposed."""
        self._uses_hook = True

    def hook_answered(self, now: Milliseconds, token: int, verdict: HookVerdict) -> None:
        """Take the verdict on the SEND of the `AskHook` with the same `token`."""
        self._approvals.answered(now, token, verdict)

    def watch_sessions(self) -> None:
        """From now on, emit the effect `SessionChanged` for each session that opens or ends."""
        self._sessions.is_watched = True

    def watch_transients(self) -> None:
        """From now on, emit the effect `TransientSent` for each accepted SEND with `no_persist`."""
        self._sender.on_transient = self._transients.append

    def drain(self, now: Milliseconds) -> None:
        """Accept no more connections, and read nothing more from clients."""
        self._sessions.drain()
        self._command_acks.drain(now)
        self._presence.is_draining = True
        self._sightings.drain(now)

    def close_all(self, now: Milliseconds) -> None:
        """End every session without a DISCONNECT, so that the SDKs reconnect to another gateway."""
        for session in list(self._sessions.by_number.values()):
            self._sessions.end(session, CloseReason.DRAINING)

    # ---- the bus -----------------------------------------------------------------------------

    def peer_up(self, now: Milliseconds, peer: Peer) -> None:
        """Take the news that another process is linked."""
        if peer.role == Role.ROUTER:
            self._routers.up(peer.name)
            self._fan_out.router_up(peer.name)
            self._reports.forget(peer.name)
            self._presence.router_up(peer.name)
            self.rooms.router_up()
            self._rechecks.check_all(now)

    def peer_down(self, now: Milliseconds, name: NodeName) -> None:
        """Take the news that the link to another process is down."""
        was_router = name in self._routers.linked
        self._routers.down(name)
        self._fan_out.router_down(name)
        self._reports.forget(name)
        self._presence.router_down(name)
        self._sender.router_down(now, name)
        self._requests.router_down(now, name)
        self._logins.router_down(now, name)
        if was_router:
            self._contact.router_down(now)

    def _cut_off(self) -> None:
        for session in list(self._sessions.by_number.values()):
            if session.phase is OPEN:
                self._sessions.end(session, CloseReason.UNAVAILABLE)

    def _gap_read(self, now: int, partition: int) -> None:
        """Look for the bans, logouts and deletions that a gap may have hidden."""
        self.counters.count("push_gaps_read")
        self._reports.note_gap(now, partition)
        self._rechecks.check_soon(now, self._presence.sessions_in(partition))
        for uid, guests in self._sessions.guests_by_uid.items():
            if self._routers.partition_of(route_key_of_user(uid)) == partition:
                self._rechecks.check_soon(now, [one.number for one in guests])
        self._deleted_pushes.check_soon(now)

    def _end_unknown(self, now: Milliseconds, spell: BlindSpell) -> None:
        """End the sessions that opened while a router served without hearing of them."""
        if self._positions.finds_gaps():
            return
        for number in spell.sessions:
            session = self._sessions.by_number.get(number)
            if session is not None and spell.ended <= now - session.admitted_at <= spell.began:
                self._sessions.end(session, CloseReason.UNAVAILABLE)

    def link_changed(self, now: Milliseconds, name: NodeName, state: LinkState) -> None:
        """Take the news of whether the link to a router on another host is congested."""
        self._routers.is_congested[name] = state.is_congested

    def view_changed(self, now: Milliseconds, view: View) -> None:
        """Take the gossip's new view of which processes are alive."""
        if any(gateway_of(name) != gateway_of(self.name) for name in view.gateways):
            self._contact.has_other_gateways = True
        for name in self._routers.view_changed(view):
            self._sender.router_down(now, name)
            self._requests.router_down(now, name)

    def topology_changed(self, now: Milliseconds, topology: Topology) -> None:
        """Take a newer description of the cluster."""
        ring = ring_of(topology)
        self._routers.change_ring(ring)
        self._waves.replicas = ring.replicas
        self.subscriptions.reads.ring = ring

    def receive(self, now: Milliseconds, source: NodeName, message: Message) -> None:
        """Take a message from a linked process."""
        match message:
            case Answers():
                for answer in message.items:
                    request, code, result = answer.request, answer.code, answer.result
                    self._waves.answered(now, request)
                    if not self._sender.answered(now, request, code, result):
                        self._requests.answered(now, source, request, code, result)
            case Deliver():
                self._fan_out.deliver(now, source, message)
            case Plan():
                self._fan_out.plan(source, message)
            case Dirty():
                self._fan_out.dirty(now, source, message)
            case UserChanged():
                self._fan_out.user_changed(now, source, message)
                self._sleepers.user_changed(message)
            case PushReport():
                if self._fan_out.takes_report(now, source, message.frame):
                    self._reports.take(now, source, message)
                    if message.lacks_events:
                        self.tracker.miss_everything(now)
                        self._deleted_pushes.check_soon(now)
            case LeaderMoved():
                partitions = frozenset(message.partitions)
                self._sender.leader_moved(now, source, partitions)
                self._requests.leader_moved(now, source, partitions)
            case Underway() if not message.reads:
                self._routers.note_slow_storage(now, source)
            case Underway():
                for _, request in message.reads:
                    self._requests.answer_underway(now, request)
            case LoginAck():
                self._logins.admitted(now, source, message)
            case Kick():
                self._logins.stop_waiting(now, message.sessions)
                self._fan_out.kick(message.sessions, message.reason, message.text)
            case PresenceDiffers():
                self._routers.note_reach(source, message.reach)
                self._presence.differs(source, message.partitions)
                if message.blind is not None:
                    self._end_unknown(now, message.blind)
            case GatewayCall() if self.tracker.is_on and message.kind in _RESUME_CALLS:
                self._resumes.receive(now, source, message)
            case GatewayCall():
                self.calls.receive(now, source, message)
            case Audience():
                self.rooms.take_audience(now, source, message)
            case OnlineAnswer():
                self._questions.online_answered(message)
                self.subscriptions.people.answered(now, message)
            case _:
                self.counters.count("messages_ignored")

    def undeliverable(self, now: Milliseconds, to: NodeName, message: Message) -> None:
        """Take back a message that the bus refused."""
        self.counters.count("sends_bounced")
        match message:
            case Submit():
                for item in message.items:
                    if not self._sender.bounced(now, item.request):
                        self._requests.bounced(now, item.request)
            case Login():
                self._logins.bounced(now, message.request)
            case Announce() | Withdraw():
                self._presence.bounced(now, to, message)
            case DeliverAck():
                self._fan_out.acknowledgement_lost(now, to)
            case MissingPlan():
                self._fan_out.question_lost(now, to, message)
            case _:
                pass

    # ---- time --------------------------------------------------------------------------------

    def wake(self, now: Milliseconds) -> None:
        """Run the callbacks that are due."""
        self._wheel.run(now)

    def next_wake(self) -> Milliseconds | None:
        """Return the time at which the next callback or wave is due, or None if none waits."""
        if self.rooms.has_work:
            return Milliseconds(0)
        due, wave = self._wheel.next_due(), self._held_until
        if wave is not None and (due is None or wave < due):
            due = wave
        return None if due is None else Milliseconds(due)

    def turn(self, now: Milliseconds) -> list[Effect]:
        """End the turn and return its effects."""
        self._pacer.advance(now)
        self._sender.turn += 1
        has_rooms = self.rooms.has_work
        if has_rooms:
            self.rooms.advance(now)
        self._sightings.end_turn(now)
        asks_routers = self._questions.asks_routers()
        for_listeners = self._questions.flush()
        wave = self._next_wave(now, has_answers=bool(for_listeners))
        queries = self.subscriptions.people.flush()
        # A wave has a frame for most routers, in which logins and acknowledgements cost little. But
        # a router must know of all sessions before it says who is online, or compares its lists.
        asks_routers = asks_routers or bool(queries) or self._presence.has_snapshots()
        is_urgent = self._sessions.draining or asks_routers
        waits_for_wave = self._held_until is not None and not is_urgent
        effects: list[Effect] = []
        if not waits_for_wave:
            effects += self._logins.flush()
            effects += self._presence.flush()
        effects += self._approvals.flush()
        effects += queries
        effects += self._routers.flush_told()
        effects += wave
        if not waits_for_wave:
            effects += self._fan_out.flush()
        effects += for_listeners
        if self.tracker.is_on:
            self._sleepers.end_turn(now)
            effects += self._resumes.end_turn(now)
            self.tracker.end_turn(now)
        if has_rooms:
            for_rooms = self.rooms.flush()
            effects += self._sessions.flush()
            effects += for_rooms
        else:
            effects += self._sessions.flush()
        if self.calls.effects:
            effects += self.calls.effects
            self.calls.effects.clear()
        if self._transients:
            effects += self._transients
            self._transients.clear()
        return effects

    def _next_wave(self, now: Milliseconds, *, has_answers: bool) -> Sequence[Effect]:
        """Return the frames with the gathered SENDs and requests, if they may leave.
        `has_answers` says that this turn answers requests of listeners."""
        gathered = self._sender.gathered + len(self._routers.gathered)
        self._held_until = self._waves.held_until(now, gathered, has_answers) if gathered else None
        if not gathered or self._held_until is not None:
            return []
        self._sender.launch_ready(now)
        self._waves.add(now, self._routers.gathered)
        return self._routers.flush()
