"""The part of the gateway's core that admits sessions, and ends the sessions that must not stay.

    Logins           takes a session from CONNECT to CONNACK, and ends idle or expired sessions
    Guests           admits guests and their packets
    GatewayPresence  tells the routers which sessions are open
    Rechecks         ends sessions whose ban or logout no router has reported

The table `Sessions` belongs to the core, because all parts use it.
"""

from __future__ import annotations

from collections.abc import Sequence

from zmqim.bus.messages import (
    BlindSpell,
    PresenceDiffers,
)
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.codes import Reason
from zmqim.gateway.budgets.addresses import address_places, guest_places
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.counters import Counters
from zmqim.gateway.effects import Effect
from zmqim.gateway.gaps.recovery import GapRecovery
from zmqim.gateway.outbound.capabilities import is_enable
from zmqim.gateway.plugin import (
    CloseReason,
)
from zmqim.gateway.requests.cluster_client import ClusterClient
from zmqim.gateway.sessions.guests import Guests
from zmqim.gateway.sessions.logins import Logins
from zmqim.gateway.sessions.presence import GatewayPresence
from zmqim.gateway.sessions.rechecks import Rechecks
from zmqim.gateway.sessions.sessions import OPEN, GatewaySession, SessionPhase, Sessions
from zmqim.gateway.wheel import Wheel
from zmqim.ids import NodeName
from zmqim.topology.limit_settings import Limits
from zmqim.topology.values import Topology
from zmqim.wkproto.packets import (
    Connect,
    FromClient,
)


class SessionLifecycle:
    """Takes each session from its connection to its end, and keeps the routers informed."""

    def __init__(
        self,
        sessions: Sessions,
        cluster: ClusterClient,
        gaps: GapRecovery,
        budgets: Budgets,
        wheel: Wheel,
        counters: Counters,
        bounds: Limits,
        gateway_number: int,
    ) -> None:
        self._sessions = sessions
        self._routers = cluster.routers
        self._positions = gaps.positions
        self.presence = GatewayPresence(cluster.routers, wheel)
        self.rechecks = Rechecks(sessions, cluster.requests, wheel)
        self.guests = Guests(sessions, wheel, bounds, counters)
        self.logins = Logins(
            sessions,
            cluster.requests,
            cluster.routers,
            self.presence,
            self.rechecks,
            gaps.reports,
            wheel,
            cluster.numbers,
            counters,
            gateway_number,
            budgets,
            self.guests,
        )

    def start(self, now: int) -> None:
        """Start to send the routers regular digests of this gateway's sessions, with which they
        check their copies."""
        self.presence.start(now)

    def gauges(self) -> dict[str, int]:
        """Return current sizes by name."""
        sessions = self._sessions
        return {
            "sessions": len(sessions.by_number) - sessions.connecting,
            "sessions_connecting": sessions.connecting,
            "sessions_asleep": len(sessions.detached),
        }

    def set_wall_offset(self, offset_ms: int) -> None:
        """Set the difference between the wall clock and `now`."""
        self.logins.wall_offset_ms = offset_ms

    def limit_addresses(self, topology: Topology) -> None:
        """Limit the logins and the guests of each address, if the table `[public]` exists."""
        if topology.public is not None:
            self._sessions.places = address_places(topology)
            self.guests.places = guest_places(topology)

    def open(self, now: int, number: int, peer_address: str, shares_bytes: bool) -> None:
        """Add the session of an accepted connection, and wait for its CONNECT. With `shares_bytes`
        the connection can write a live room's packets from bytes that all viewers share."""
        session = self._sessions.open(now, number, peer_address)
        session.shares_bytes = shares_bytes
        self.logins.opened(now, session)

    def take_login_packet(self, now: int, session: GatewaySession, packet: FromClient) -> None:
        """Handle a packet of a session that is not OPEN. The first packet must be a CONNECT, and
        the client must send nothing more until the CONNACK. One ENABLE may wait, which saves a
        round trip."""
        if session.phase is SessionPhase.NEW and isinstance(packet, Connect):
            self.logins.connect(now, session, packet)
        elif session.connect and not session.early_enable and is_enable(packet):
            session.early_enable = packet
        else:
            self.logins.early_packet(session)

    def dismiss(self, number: int, uid: str, kick: bool) -> bool:
        """End a session for an operator. Return False if `uid` has no such open session. With
        `kick` the client gets a DISCONNECT, so its SDK does not reconnect."""
        session = self._sessions.by_number.get(number)
        if session is None or session.phase is not OPEN or session.uid != uid:
            return False
        if kick:
            self._sessions.dismiss(session, Reason.KICKED, "ended by an operator")
        else:
            self._sessions.end(session, CloseReason.REMOVED)
        return True

    def recheck_partition(self, now: int, partition: int) -> None:
        """Check soon for bans and logouts of the users and guests of a partition."""
        self.rechecks.check_soon(now, self.presence.sessions_in(partition))
        for uid, guests in self._sessions.guests_by_uid.items():
            if self._routers.partition_of(route_key_of_user(uid)) == partition:
                self.rechecks.check_soon(now, [one.number for one in guests])

    def repair_router(self, now: int, router: NodeName, message: PresenceDiffers) -> None:
        """Send a router the sessions of the partitions in which its copy differs from this
        gateway's. Also record how many gateways it reaches, and handle a time in which it pushed
        without knowing some sessions (`blind`)."""
        self._routers.note_reach(router, message.reach)
        self.presence.differs(router, message.partitions)
        if message.blind is not None:
            self._end_unknown(now, message.blind)

    def drain(self) -> None:
        """Accept no more connections, and read nothing more from clients."""
        self._sessions.drain()
        self.presence.is_draining = True

    def close_all(self) -> None:
        """End every session without a DISCONNECT."""
        for session in list(self._sessions.by_number.values()):
            self._sessions.end(session, CloseReason.DRAINING)

    def flush(self) -> Sequence[Effect]:
        """Return the messages for routers: first the logins, then the changes of presence."""
        return self.logins.flush() + self.presence.flush()

    def _end_unknown(self, now: int, spell: BlindSpell) -> None:
        """Close the sessions that opened while a router pushed messages without knowing them.
        `began` and `ended` give that time in milliseconds ago. This is needless if the gateway can
        find and read missed pushes."""
        if self._positions.finds_gaps():
            return
        for number in spell.sessions:
            session = self._sessions.by_number.get(number)
            if session is not None and spell.ended <= now - session.admitted_at <= spell.began:
                self._sessions.end(session, CloseReason.UNAVAILABLE)
