"""The gateway's core: events of clients and routers in, effects out. The core has no clock, no
socket and no event loop.

The core passes each event to the parts that the event concerns. The parts buffer their effects.
After each batch of events, a *turn*, the method `turn` collects these effects in a fixed order. A
part uses only parts above it in this list:

    ClusterClient     sends requests to partitions in batches (*waves*), and knows if they answer
    SendPipeline      takes SENDs from sessions to their partitions
    PushPipeline      takes messages from the routers to sessions
    GapRecovery       finds missed pushes, and reads them
    SessionLifecycle  admits sessions, tells the routers of them, and ends them
    PresenceService   pushes who is online, and stores when users were last online
    IncrementalSync   tells sessions what to read again, also after a reconnect

Three features are one class each: `Rooms` serves live rooms, `MarkGatherer` stores read marks, and
`GatewayCalls` calls other gateways. The parts share the table `Sessions`, the users' `Budgets`, the
timers in the `Wheel`, and the `Counters`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Final

from zmqim.base.telemetry.durations import Durations
from zmqim.bus.effects import LinkState, Peer, SeenLeader, View
from zmqim.bus.messages import (
    Announce,
    Answers,
    Audience,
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
from zmqim.chat.features.receipts.model import ReadMark
from zmqim.chat.tenants import Tenants
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.counters import Counters
from zmqim.gateway.effects import Effect
from zmqim.gateway.exchange_bound import ASK_BOUND
from zmqim.gateway.gaps.recovery import GapRecovery
from zmqim.gateway.inbound.send_pipeline import SendPipeline
from zmqim.gateway.jwts.checker import JwtChecker
from zmqim.gateway.marks.gatherer import MarkGatherer
from zmqim.gateway.marks.packets import MARK
from zmqim.gateway.outbound.capabilities import ENABLE, capabilities_in
from zmqim.gateway.outbound.push_pipeline import PushPipeline
from zmqim.gateway.plugin import (
    CloseReason,
    HookVerdict,
    MessageTrace,
    SessionsPage,
    SessionTotals,
    TracedMessage,
)
from zmqim.gateway.presence.events import SUBSCRIBE
from zmqim.gateway.presence.service import PresenceService
from zmqim.gateway.presence.subscriptions import Subscriptions
from zmqim.gateway.requests.cluster_client import ClusterClient
from zmqim.gateway.requests.gateway_calls import GatewayCalls
from zmqim.gateway.rooms.event_schemas import REACT
from zmqim.gateway.rooms.rooms import Rooms
from zmqim.gateway.sessions.lifecycle import SessionLifecycle
from zmqim.gateway.sessions.listing import page, totals
from zmqim.gateway.sessions.sessions import OPEN, GatewaySession, Sessions
from zmqim.gateway.tracking.incremental_sync import IncrementalSync
from zmqim.gateway.tracking.tracker import Tracker
from zmqim.gateway.wheel import Wheel
from zmqim.gateway.words.word_list import WordList
from zmqim.ids import Milliseconds, NodeName, NodeUuid
from zmqim.topology.limit_settings import Limits
from zmqim.topology.ring.document import RingDocument, ring_of
from zmqim.topology.values import Topology
from zmqim.wkproto.packets import (
    BadSend,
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
        """Create and connect the parts. `node_id` is the gateway's number in a CONNACK; with 0, the
        start of the node uuid is used. With `friends_only`, a direct message needs the receiver's
        allow list."""
        self.name = name
        self._random = random
        number = int.from_bytes(node_uuid[:ORIGIN_BYTES])
        self.counters = counters = Counters()
        self._wheel = wheel = Wheel()
        self._sessions = sessions = Sessions(bounds, counters.count, number << 32)
        self.budgets = budgets = Budgets(wheel, counters.count)

        # The order matters: it is the order of the parts' callbacks in `Sessions.on_end`.
        self._cluster = cluster = ClusterClient(name, ring, sessions, wheel, self._finds_gaps)
        requests, routers = cluster.requests, cluster.routers
        self._sending = SendPipeline(
            sessions, cluster, budgets, wheel, counters, random, self._serve, friends_only
        )
        self.rooms = Rooms(sessions, requests, routers, cluster.system, wheel, counters)
        self._pushing = pushing = PushPipeline(
            sessions, requests, budgets, wheel, counters, self._sending.trail, self.rooms
        )
        readers = pushing.fan_out.channel_events.read_listeners
        self._marks = MarkGatherer(
            sessions, requests, routers, cluster.system, wheel, budgets, readers, counters
        )
        self.calls = GatewayCalls(routers, wheel, cluster.numbers, pushing.receipts)
        self._gaps = gaps = GapRecovery(sessions, cluster, pushing, wheel, self._gap_read)
        self._lifecycle = SessionLifecycle(
            sessions, cluster, gaps, budgets, wheel, counters, bounds, node_id or number
        )
        self._presence = PresenceService(
            sessions, cluster, pushing, gaps, budgets, wheel, counters, ring
        )
        self._lifecycle.logins.serve_packets = lambda now, number, packets: self.packets(
            Milliseconds(now), number, packets
        )
        self._sync = IncrementalSync(
            name,
            sessions,
            cluster,
            pushing,
            gaps,
            self._lifecycle,
            self._presence.subscriptions,
            self._marks,
            budgets,
            wheel,
            counters,
            random,
        )
        self._lifecycle.start(now)
        cluster.start(now)

    # ---- state for the shell -----------------------------------------------------------------

    @property
    def ready(self) -> bool:
        """True if the gateway can serve clients."""
        return self._cluster.ready

    @property
    def offers_tracking(self) -> bool:
        """True if the gateway is notified of each change, so that it can offer incremental sync."""
        return self._sync.is_offered

    @property
    def system_uids(self) -> frozenset[str]:
        """The uids to which the lists and send bans of channels do not apply."""
        return self._cluster.system.uids

    @property
    def tracker(self) -> Tracker:
        """The records of the sessions that use incremental sync."""
        return self._pushing.tracker

    @property
    def subscriptions(self) -> Subscriptions:
        """The presence subscriptions of all sessions."""
        return self._presence.subscriptions

    @property
    def connection_capacity(self) -> int:
        """Number of further connections that the gateway can accept now."""
        return self._sessions.connection_capacity

    @property
    def in_flight(self) -> int:
        """Amount of work that a graceful stop waits for: unanswered SENDs and requests, and
        acknowledgements to store. Reads of missed pushes do not count."""
        requests = self._cluster.questions.waiting - self._gaps.reader.open_queries
        return self._sending.in_flight + requests + self._pushing.in_flight

    def gauges(self) -> Mapping[str, int]:
        """Return current sizes by name."""
        return {
            **self._lifecycle.gauges(),
            **self._sending.gauges(),
            "requests_waiting": len(self._cluster.requests),
            "users_waiting": self.budgets.waiting_count,
            **self._presence.gauges(),
            **self._cluster.gauges(),
            **self.rooms.gauges(),
        }

    @property
    def durations(self) -> Mapping[str, Durations]:
        """Histograms by the name of their metric."""
        return {
            "gateway_send_seconds": self._sending.sender.durations,
            "gateway_delivery_seconds": self._pushing.fan_out.durations,
            "gateway_read_seconds": self._cluster.requests.reads,
            "gateway_write_seconds": self._cluster.requests.writes,
        }

    def leaderless(self, now: Milliseconds) -> int:
        """Return the number of partitions whose leader has not answered for LEADERLESS_MS."""
        return self._cluster.questions.leaderless(now)

    def problems(self) -> list[str]:
        """Return the problems that an operator should know, one description each."""
        return self._cluster.problems()

    def probe_leaders(self, now: Milliseconds, seen: Sequence[SeenLeader] = ()) -> None:
        """Ask each leader whether it serves, unless a router has just `seen` that it does."""
        self._cluster.questions.probe(now, seen)
        self._gaps.note_leaders(seen)

    def unhealthy(self, now: Milliseconds) -> str:
        """Return why a health check should fail now, or an empty string if all is well."""
        count = self.leaderless(now)
        if not self.ready or not count:
            return "; ".join(self.problems())
        has = "1 partition has" if count == 1 else f"{count} partitions have"
        return f"{has} no leader: nothing can be read or written there"

    def set_wall_offset(self, offset_ms: int) -> None:
        """Set the difference between the wall clock and `now`."""
        self._lifecycle.set_wall_offset(offset_ms)
        self._sending.set_wall_offset(offset_ms)
        self._pushing.set_wall_offset(offset_ms)
        self._presence.set_wall_offset(offset_ms)
        self._marks.wall_offset_ms = offset_ms
        self.rooms.around.wall_offset_ms = offset_ms

    # ---- clients -----------------------------------------------------------------------------

    def session_opened(
        self, now: Milliseconds, session: int, peer_address: str, shares_bytes: bool = False
    ) -> None:
        """Add the session of an accepted connection, under a number that was never used. With
        `shares_bytes` the connection can write a live room's packets from bytes that all viewers
        share (the effect `ToViewers`)."""
        self._lifecycle.open(now, session, peer_address, shares_bytes)

    def session_closed(self, now: Milliseconds, session: int) -> None:
        """Forget the session of a connection that is gone."""
        found = self._sessions.by_number.get(session)
        if found is not None:
            self._sending.pacer.client_left(now, found)
            self._sessions.left(found)

    def writable(self, now: Milliseconds, session: int, on: bool) -> None:
        """Handle a client's write buffer becoming full (False) or empty again (True)."""
        self._pushing.writable(now, session, on)

    def packets(self, now: Milliseconds, session: int, packets: Sequence[FromClient]) -> None:
        """Handle the packets that a client sent, in order. Before the login they go to the login.
        Later they are served if the rate limits admit them. Finally pause or resume reading from
        the client, depending on how much waits."""
        found = self._sessions.by_number.get(session)
        if found is None:
            return
        found.active_at = now
        found.packets_in += len(packets)
        for packet in packets:
            if found.phase is not OPEN:
                self._lifecycle.take_login_packet(now, found, packet)
            elif found.guest:
                if self._lifecycle.guests.admits(now, found, packet):
                    self._serve(now, found, packet)
            elif self._sending.pacer.admits(now, found, packet):
                self._serve(now, found, packet)
        self._sessions.balance_reading(found)

    def _serve(self, now: int, session: GatewaySession, packet: FromClient) -> None:
        """Dispatch a packet that the rate limits have admitted. SEND and RECVACK take the fast
        path. With a `[before_send]` hook, a SEND first waits for the application's approval."""
        if isinstance(packet, Send):
            if self._sending.uses_hook:
                self._sending.approvals.send(now, session, packet)
            else:
                self._sending.sender.send(now, session, packet)
        elif isinstance(packet, Recvack):
            self._pushing.pusher.acknowledged(now, session, packet.message_id)
        else:
            self._rare(now, session, packet)

    def _rare(self, now: int, session: GatewaySession, packet: FromClient) -> None:
        """Dispatch a packet that is neither a valid SEND nor a RECVACK. With an EVENT a client
        enables capabilities, subscribes to presence, marks messages as read, asks for the limit on
        exchanges between bots, or reacts in a live room."""
        match packet:
            case Ping():
                self._sessions.tell(session, PONG)
            case BadSend():
                self._sending.sender.refuse(session, packet, packet.reason)
            case Disconnect():
                self._sending.pacer.client_left(now, session)
                self._sessions.end(session, CloseReason.CLIENT_LEFT)
            case Event() if packet.event_type == ENABLE and session.takes_events:
                self._sync.enable(now, session, capabilities_in(packet))
            case Event() if packet.event_type == SUBSCRIBE and session.takes_events:
                self._presence.subscriptions.subscribe(now, session, packet.data)
            case Event() if packet.event_type == MARK and session.takes_events:
                self._marks.take(now, session, packet)
            case Event() if packet.event_type == ASK_BOUND and session.takes_events:
                self._sending.tell_exchange_bound(now, session)
            case Event() if packet.event_type == REACT:
                self.rooms.react(now, session, packet.data)
            case Sub():
                self.rooms.take_sub(now, session, packet)
            case _:
                self.counters.count("packets_ignored")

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
        """Send an encoded request to the partition of the route key `key`, and return the request's
        number. One `RequestAnswered` with the same `token` follows. `kind` is an `ItemKind`, such
        as READ. A read counts as work of `user`."""
        if user:
            self.counters.count("user_requests")
        return self._cluster.questions.ask(now, token, kind, key, body, deadline_ms, user)

    def abandon(self, now: Milliseconds, request: int) -> None:
        """Stop the retries of a request whose caller has left. Its answer is UNKNOWN."""
        self._cluster.requests.abandon(now, request)

    def announce_mark(self, now: Milliseconds, mark: ReadMark) -> None:
        """Trigger the events for a read mark that an HTTP request has stored."""
        self._marks.announce(now, mark)

    def online(self, now: Milliseconds, token: int, uids: Sequence[str]) -> None:
        """Find the online sessions of `uids`. One `OnlineFound` with the same `token` follows."""
        self._cluster.questions.online(now, token, list(uids))

    def sessions(
        self, now: Milliseconds, uid: str, order: str, descending: bool, offset: int, limit: int
    ) -> SessionsPage:
        """Return a page of the open sessions whose uid contains the text `uid`, sorted by the field
        `order` of `SessionRow`."""
        return page(self._sessions, now, uid, order, descending, offset, limit)

    def session_totals(self) -> SessionTotals:
        """Return the totals over all open sessions, for operators."""
        return totals(self._sessions)

    def trace(self, now: Milliseconds, message: TracedMessage) -> MessageTrace:
        """Return which sessions of this gateway sent the message, and which got it."""
        return self._sending.trail.trace(now, self._sessions, message)

    def dismiss_session(self, now: Milliseconds, session: int, uid: str, kick: bool) -> bool:
        """End a session for an operator. Return False if `uid` has no such open session. With
        `kick` the client gets a DISCONNECT, so its SDK does not reconnect."""
        return self._lifecycle.dismiss(session, uid, kick)

    def end_session(self, session: int, reason: CloseReason) -> None:
        """End a session. The effect that closes its connection follows in the next turn."""
        found = self._sessions.by_number.get(session)
        if found is not None:
            self._sessions.end(found, reason)

    def accept_any_token(self) -> None:
        """From now on, let users log in without a check of their token. Bans still apply."""
        self._lifecycle.rechecks.checks_tokens = False

    def accept_jwts(self, checker: JwtChecker) -> None:
        """From now on, let users also log in with the JWTs of the application."""
        self._lifecycle.logins.jwt = checker

    def expect_new_logins(self, expects: bool) -> None:
        """Say whether this gateway soon restarts with settings that may accept further tokens.
        Meanwhile a wrong token only closes the connection, so that the client retries."""
        self._lifecycle.logins.awaits_restart = expects

    def datasource_answered(self, uids: list[str]) -> None:
        """Use the system uids that the application of `[datasource]` has returned."""
        self._cluster.system.take_named(uids)

    def separate_tenants(self, tenants: Tenants) -> None:
        """From now on, reject each packet that names a user or a channel of another tenant."""
        self._cluster.system.tenants = tenants._replace(system=self.system_uids)

    def send_v2_commands(self) -> None:
        """From now on, tell sessions that have not asked for events about edits, recalls and
        reactions with command messages, as apps for WuKongIM v2 expect."""
        self._pushing.send_v2_commands()

    def offer_presence(self, now: Milliseconds, is_offered: bool, has_last_seen: bool) -> None:
        """Say whether sessions may subscribe to presence, and whether last seen is switched on."""
        self._presence.offer(now, is_offered, has_last_seen)

    def offer_read_marks(self, is_offered: bool) -> None:
        """Say whether sessions may mark messages as read."""
        self._marks.is_on = is_offered

    def offer_tracking(self) -> None:
        """Let sessions ask for incremental sync. A router must send hints about changed data from
        its first report on."""
        self._sync.offer()

    def remember_receipts(self) -> None:
        """From now on, remember which pushes recently closed sessions have acknowledged. So their
        devices get no needless push notification."""
        self._pushing.remember_receipts()

    def limit_users(self, topology: Topology) -> None:
        """From now on, apply the limit on exchanges between bots, and the table `[public]` if there
        is one."""
        self._sending.limit_users(topology, self._random)
        self._lifecycle.limit_addresses(topology)

    def use_words(self, words: WordList) -> None:
        """From now on, check the texts of users against this word filter. Call `limit_users`
        first."""
        assert self.budgets.allowances is not None
        self.budgets.allowances.words = words

    def use_hook(self) -> None:
        """From now on, ask the application about each SEND before the SEND is proposed."""
        self._sending.uses_hook = True

    def hook_answered(self, now: Milliseconds, token: int, verdict: HookVerdict) -> None:
        """Handle the application's verdict on the SEND of the `AskHook` with the same `token`."""
        self._sending.approvals.answered(now, token, verdict)

    def watch_sessions(self) -> None:
        """From now on, emit the effect `SessionChanged` for each session that opens or ends."""
        self._sessions.is_watched = True

    def watch_transients(self) -> None:
        """From now on, emit the effect `TransientSent` for each accepted SEND with `no_persist`."""
        self._sending.watch_transients()

    def drain(self, now: Milliseconds) -> None:
        """Accept no more connections, and read nothing more from clients."""
        self._lifecycle.drain()
        self._pushing.drain(now)
        self._presence.drain(now)

    def close_all(self, now: Milliseconds) -> None:
        """End every session without a DISCONNECT, so that the SDKs reconnect to another gateway."""
        self._lifecycle.close_all()

    # ---- the bus -----------------------------------------------------------------------------

    def peer_up(self, now: Milliseconds, peer: Peer) -> None:
        """Handle a new link to another process. A router gets this gateway's sessions and live
        rooms. All users are checked again for bans and logouts that the gateway missed without the
        link."""
        if peer.role == Role.ROUTER:
            self._cluster.routers.up(peer.name)
            self._pushing.fan_out.router_up(peer.name)
            self._gaps.reports.forget(peer.name)
            self._lifecycle.presence.router_up(peer.name)
            self.rooms.router_up()
            self._lifecycle.rechecks.check_all(now)

    def peer_down(self, now: Milliseconds, name: NodeName) -> None:
        """Handle the loss of the link to another process: forget its state, and retry the SENDs,
        requests and logins that it had. After the loss of a router, check whether this gateway is
        cut off from the cluster."""
        was_router = name in self._cluster.routers.linked
        self._cluster.routers.down(name)
        self._pushing.fan_out.router_down(name)
        self._gaps.reports.forget(name)
        self._lifecycle.presence.router_down(name)
        self._sending.sender.router_down(now, name)
        self._cluster.requests.router_down(now, name)
        self._lifecycle.logins.router_down(now, name)
        if was_router:
            self._cluster.contact.router_down(now)

    def _finds_gaps(self) -> bool:
        """Return True if the gateway would notice a missed push, because a router has begun to
        report its pushes."""
        return self._gaps.positions.finds_gaps()

    def _gap_read(self, now: int, partition: int) -> None:
        """After the gateway has read missed log entries of a partition, check for the bans, logouts
        and deletions that it may have missed with them."""
        self.counters.count("push_gaps_read")
        self._gaps.reports.note_gap(now, partition)
        self._lifecycle.recheck_partition(now, partition)
        self._gaps.deleted_pushes.check_soon(now)

    def link_changed(self, now: Milliseconds, name: NodeName, state: LinkState) -> None:
        """Record whether the link to a router on another host is congested."""
        self._cluster.routers.is_congested[name] = state.is_congested

    def view_changed(self, now: Milliseconds, view: View) -> None:
        """Apply the gossip's new view of which processes are alive. Retry the SENDs and requests of
        routers that are now suspected or dead."""
        for name in self._cluster.view_changed(view):
            self._sending.sender.router_down(now, name)
            self._cluster.requests.router_down(now, name)

    def topology_changed(self, now: Milliseconds, topology: Topology) -> None:
        """Apply a newer topology."""
        ring = ring_of(topology)
        self._cluster.change_ring(ring)
        self._presence.change_ring(ring)

    def receive(self, now: Milliseconds, source: NodeName, message: Message) -> None:
        """Dispatch a bus message from a linked process."""
        match message:
            case Answers():
                cluster, sender = self._cluster, self._sending.sender
                for answer in message.items:
                    request, code, result = answer.request, answer.code, answer.result
                    cluster.waves.answered(now, request)
                    if not sender.answered(now, request, code, result):
                        cluster.requests.answered(now, source, request, code, result)
            case Deliver():
                self._pushing.fan_out.deliver(now, source, message)
            case Plan():
                self._pushing.fan_out.plan(source, message)
            case Dirty():
                self._pushing.fan_out.dirty(now, source, message)
            case UserChanged():
                self._pushing.fan_out.user_changed(now, source, message)
                self._sync.detached.user_changed(message)
            case PushReport():
                self._gaps.take_report(now, source, message)
            case LeaderMoved():
                partitions = frozenset(message.partitions)
                self._sending.sender.leader_moved(now, source, partitions)
                self._cluster.requests.leader_moved(now, source, partitions)
            case Underway():
                self._cluster.take_underway(now, source, message)
            case LoginAck():
                self._lifecycle.logins.admitted(now, source, message)
            case Kick():
                self._lifecycle.logins.stop_waiting(now, message.sessions)
                self._pushing.fan_out.kick(message.sessions, message.reason, message.text)
            case PresenceDiffers():
                self._lifecycle.repair_router(now, source, message)
            case GatewayCall() if self._sync.is_resume_call(message):
                self._sync.resumes.receive(now, source, message)
            case GatewayCall():
                self.calls.receive(now, source, message)
            case Audience():
                self.rooms.take_audience(now, source, message)
            case OnlineAnswer():
                self._cluster.questions.online_answered(message)
                self._presence.online_answered(now, message)
            case _:
                self.counters.count("messages_ignored")

    def undeliverable(self, now: Milliseconds, to: NodeName, message: Message) -> None:
        """Hand a message that the bus could not send back to the part that made it, which retries
        it."""
        self.counters.count("sends_bounced")
        match message:
            case Submit():
                for item in message.items:
                    if not self._sending.sender.bounced(now, item.request):
                        self._cluster.requests.bounced(now, item.request)
            case Login():
                self._lifecycle.logins.bounced(now, message.request)
            case Announce() | Withdraw():
                self._lifecycle.presence.bounced(now, to, message)
            case DeliverAck():
                self._pushing.fan_out.acknowledgement_lost(now, to)
            case MissingPlan():
                self._pushing.fan_out.question_lost(now, to, message)
            case _:
                pass

    # ---- time --------------------------------------------------------------------------------

    def wake(self, now: Milliseconds) -> None:
        """Run the callbacks that are due."""
        self._wheel.run(now)

    def next_wake(self) -> Milliseconds | None:
        """Return the time at which the next timer or batch of requests is due, or None if none
        waits. The result 0 means at once: live rooms have work left."""
        if self.rooms.has_work:
            return Milliseconds(0)
        due, wave = self._wheel.next_due(), self._cluster.held_until
        if wave is not None and (due is None or wave < due):
            due = wave
        return None if due is None else Milliseconds(due)

    def turn(self, now: Milliseconds) -> list[Effect]:
        """End the turn and return its effects.

        While requests are held back for the next wave, logins and acknowledgements for routers wait
        too, and then share the wave's frames.
        """
        cluster, sending = self._cluster, self._sending
        # These steps can add requests, so they come before the wave.
        sending.end_turn(now)
        has_rooms = self.rooms.has_work
        if has_rooms:
            self.rooms.advance(now)
        self._presence.end_turn(now)

        asks_routers = cluster.questions.asks_routers()
        for_listeners = cluster.questions.flush()
        wave = self._next_wave(now, has_answers=bool(for_listeners))
        queries = self._presence.flush()
        # Logins must not wait for the wave if a router is asked who is online, or gets a digest of
        # the sessions. For both, the router must know all sessions.
        asks_routers = asks_routers or bool(queries) or self._lifecycle.presence.has_snapshots()
        is_urgent = self._sessions.draining or asks_routers
        waits_for_wave = cluster.held_until is not None and not is_urgent

        effects: list[Effect] = []
        if not waits_for_wave:
            effects += self._lifecycle.flush()
        effects += sending.approvals.flush()
        effects += queries
        effects += cluster.routers.flush_told()
        effects += wave
        if not waits_for_wave:
            effects += self._pushing.fan_out.flush()
        effects += for_listeners
        effects += self._sync.end_turn(now)
        if has_rooms:
            for_rooms = self.rooms.flush()
            effects += self._sessions.flush()
            effects += for_rooms
        else:
            effects += self._sessions.flush()
        if self.calls.effects:
            effects += self.calls.effects
            self.calls.effects.clear()
        if sending.transients:
            effects += sending.transients
            sending.transients.clear()
        return effects

    def _next_wave(self, now: Milliseconds, *, has_answers: bool) -> Sequence[Effect]:
        """Return the frames with the gathered SENDs and requests, if they may leave.
        `has_answers` says that this turn answers requests of listeners."""
        sender = self._sending.sender
        if not self._cluster.schedule_wave(now, sender.gathered, has_answers):
            return []
        sender.launch_ready(now)
        return self._cluster.flush_wave(now)
