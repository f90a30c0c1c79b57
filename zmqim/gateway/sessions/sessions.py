"""The gateway's table of client sessions.

Each session has a part for each direction: `inbound` belongs to `zmqim.gateway.inbound`, and
`outbound` to `zmqim.gateway.outbound`.
"""

from __future__ import annotations

from collections.abc import Callable
from enum import IntEnum
from hashlib import blake2b
from typing import Final

from zmqim import limits
from zmqim.chat.codes import Reason
from zmqim.chat.features.allowances.refusal import REFUSED_EVENT
from zmqim.gateway.budgets.addresses import AddressPlaces
from zmqim.gateway.budgets.token_bucket import TokenBucket
from zmqim.gateway.effects import CloseClient, Effect, SetReading, ToClient
from zmqim.gateway.inbound.send_queues import Inbound
from zmqim.gateway.outbound.window import Outbound
from zmqim.gateway.plugin import CloseReason, SessionChanged
from zmqim.gateway.tracking.record import TrackingRecord
from zmqim.limits import MB
from zmqim.topology.limit_settings import Limits
from zmqim.wkproto.packets import Connack, Connect, Disconnect, Event, FromServer

SESSION_SEND_BYTES_PENDING_MAX = 4 * MB
"""Maximum size of all unanswered SENDs per session. When reached: as for
SESSION_SENDS_PENDING_MAX."""


class SessionPhase(IntEnum):
    """The phase of a session, which only grows."""

    NEW = 0
    """The gateway waits for the CONNECT."""
    READING = 1
    ADMITTING = 2
    """The token is valid, and the gateway waits for a router to admit the session."""
    OPEN = 3
    CLOSED = 4


class Guest(IntEnum):
    """The login of a session that can only watch live rooms."""

    NONE = 0
    WITH_JWT = 1
    WITHOUT_TOKEN = 2


OPEN: Final = SessionPhase.OPEN
"""`SessionPhase.OPEN` as a constant, because reading it from the enumeration is slower."""

EVENTS_VERSION: Final = 5
"""The first WKProto version with the packet EVENT (WuKongIM v2.2)."""


class GatewaySession:
    """One client connection."""

    __slots__ = (
        "active_at",
        "admitted_at",
        "ban_version",
        "connect",
        "device_flag",
        "device_id",
        "device_level",
        "early_enable",
        "endings",
        "events_out",
        "expires_at",
        "guest",
        "has_jwt",
        "ignores_close",
        "inbound",
        "key_fetch",
        "number",
        "opened_at",
        "origin",
        "out",
        "outbound",
        "owned_from",
        "owner",
        "packets_in",
        "packets_out",
        "peer_address",
        "phase",
        "reading",
        "record",
        "salt",
        "send_ban",
        "shares_bytes",
        "takes_events",
        "uid",
        "user_version",
        "version",
        "wants_changes",
        "wants_details",
        "wants_reads",
        "watches",
    )

    def __init__(
        self, now: int, number: int, origin: int, peer_address: str, sends: TokenBucket
    ) -> None:
        """`number` identifies the session in this gateway. `sends` is its rate limit for SENDs."""
        self.number = number
        self.origin = origin
        """The `SendMessage.origin` of this session's messages."""
        self.peer_address = peer_address
        self.phase = SessionPhase.NEW
        self.opened_at = now
        self.active_at = now
        self.admitted_at = 0
        self.connect: Connect | None = None
        self.uid = ""
        self.device_flag = 0
        self.device_level = 0
        self.device_id = ""
        self.version = 0
        """Version of the protocol that the client asked for; 0 stands for the latest."""
        self.send_ban = False
        self.ban_version = 0
        """Version of the user's row from which `send_ban` comes."""
        self.owner = 0
        """`UserRow.owner` at the login. An erasure makes the session's messages invalid."""
        self.owned_from: tuple[int, ...] = ()
        self.user_version = -1
        """Version of the user's row with which the gateway checked the login; -1 before that."""
        self.salt = b""
        """Salt of the token with which the client logged in. Each new token has another salt."""
        self.has_jwt = False
        self.guest = Guest.NONE
        self.watches = 0
        """Number of live rooms that the session watches."""
        self.early_enable: Event | None = None
        """The `message_updates.enable` that waits for the end of the login."""
        self.key_fetch = 0
        """The fetch of the provider's keys for which the login has waited, or 0."""
        self.expires_at = 0
        """The time at which the session ends with its JWT, or 0."""
        self.endings = 0
        """`UserRow.endings` at the login."""
        self.takes_events = False
        """False if the client's protocol version has no EVENT."""
        self.wants_changes = False
        """True if the client has asked for events of changed messages."""
        self.wants_reads = False
        """True if it has also asked for events of read positions."""
        self.wants_details = False
        """True if it has also asked for changes in their events, and for fewer read events."""
        self.shares_bytes = False
        """True if the connection takes the effect `ToViewers`."""
        self.ignores_close = False
        """True if the client would not notice a close before the CONNACK."""
        self.out: list[FromServer] = []
        self.packets_in = 0
        self.packets_out = 0
        self.events_out = 0
        self.record: TrackingRecord | None = None
        """None unless the client has asked for incremental sync."""
        self.reading = True
        self.inbound = Inbound(sends)
        self.outbound = Outbound()


class Sessions:
    """All sessions of this gateway, by number and by uid."""

    def __init__(self, bounds: Limits, count: Callable[[str], None], gateway_origin: int) -> None:
        """`gateway_origin` is this gateway's part of every `SendMessage.origin`."""
        self.by_number: dict[int, GatewaySession] = {}
        self.detached: dict[int, TrackingRecord] = {}
        self.detached_by_uid: dict[str, list[TrackingRecord]] = {}
        """The records of ended sessions that a client may still resume, the oldest first. Only
        `DetachedSessions` changes both tables."""
        self.connecting = 0
        """Number of sessions that are not OPEN yet."""
        self.draining = False
        self.send_bytes_over = 0
        self.push_bytes_over = 0
        """`send_bytes_over` and `push_bytes_over` are the bytes of ended sessions."""
        self.on_end: list[Callable[[GatewaySession], None]] = []
        """Functions to call when a session ends, before its phase changes."""
        self.is_watched = False
        self.places: AddressPlaces | None = None
        self._bounds = bounds
        self._count = count
        self._origin = gateway_origin
        self._by_uid: dict[str, list[GatewaySession]] = {}
        self.guests_by_uid: dict[str, list[GatewaySession]] = {}
        """The guests with a JWT."""
        self._spoken_to: list[GatewaySession] = []
        self._effects: list[Effect] = []

    @property
    def connection_capacity(self) -> int:
        """Number of further connections that the gateway can accept now."""
        if self.draining:
            return 0
        return min(
            self._bounds.sessions_max - len(self.by_number),
            self._bounds.connects_pending_max - self.connecting,
        )

    @property
    def is_crowded(self) -> bool:
        """True if more than half of the allowed number of pending logins is in use."""
        return 2 * self.connecting > self._bounds.connects_pending_max

    def open(self, now: int, number: int, peer_address: str) -> GatewaySession:
        """Add a session in phase NEW, with its rate limit of 1,000 tokens per SEND. End it at once
        if its address has too many sessions that have not logged in."""
        sends = TokenBucket(float(self._bounds.sends_per_second), 1_000.0 * self._bounds.send_burst)
        # With XOR, numbers beyond 32 bits also get different origins.
        session = GatewaySession(now, number, self._origin ^ number, peer_address, sends)
        self.by_number[number] = session
        self.connecting += 1
        if self.places is not None and not self.places.take(
            number, peer_address.rpartition(":")[0]
        ):
            self._count("connections_of_address_refused")
            self.end(session, CloseReason.UNAVAILABLE)
        return session

    def name(self, session: GatewaySession, connect: Connect) -> None:
        """Store the user and the device that the CONNECT names, so that `of_uid` finds the session.
        Also note what the client can do: EVENTs need protocol version 5, and version 0 means the
        latest."""
        session.connect = connect
        session.uid = connect.uid
        session.device_flag = connect.device_flag
        session.device_id = _short(connect.device_id)
        session.version = connect.version
        session.takes_events = not 0 < connect.version < EVENTS_VERSION
        session.ignores_close = _is_flutter(connect)
        self._by_uid.setdefault(connect.uid, []).append(session)

    def make_guest(self, session: GatewaySession, kind: Guest) -> None:
        """Turn a session that is logging in into a guest, who can only watch live rooms. It leaves
        its user's sessions, so it gets none of the user's pushes."""
        self._unlist(session)
        session.guest = kind
        if kind is Guest.WITH_JWT:
            self.guests_by_uid.setdefault(session.uid, []).append(session)

    def _unlist(self, session: GatewaySession) -> None:
        """Remove a session from the index by uid, of guests or of other sessions."""
        by_uid = self.guests_by_uid if session.guest else self._by_uid
        mates = by_uid.get(session.uid)
        if mates is not None and session in mates:
            mates.remove(session)
            if not mates:
                del by_uid[session.uid]

    def opened(self, session: GatewaySession) -> None:
        """Change the phase of a session to OPEN."""
        session.phase = SessionPhase.OPEN
        session.connect = None
        self._end_connecting(session)
        if self.is_watched and not session.guest:
            self._effects.append(self._change(session, online=True))

    def _end_connecting(self, session: GatewaySession) -> None:
        """Stop counting a session as a pending login, in total and for its address."""
        self.connecting -= 1
        if self.places is not None:
            self.places.free(session.number)

    def of_uid(self, uid: str) -> tuple[GatewaySession, ...]:
        """Return the sessions whose CONNECT named `uid`, admitted or not, without guests."""
        return tuple(self._by_uid.get(uid, ()))

    def record_of(self, number: int) -> TrackingRecord | None:
        """Return the record for incremental sync of an open or detached session, if it has one."""
        session = self.by_number.get(number)
        return self.detached.get(number) if session is None else session.record

    def records_of(self, uid: str) -> list[TrackingRecord]:
        """Return the records of a user's open and detached sessions."""
        found = [one.record for one in self.of_uid(uid) if one.record is not None]
        return found + self.detached_by_uid.get(uid, [])

    def tell(self, session: GatewaySession, packet: FromServer) -> None:
        """Write `packet` to the client at the end of the turn. Count an EVENT, because a client
        that resumes says how many events it has got."""
        out = session.out
        if not out:
            self._spoken_to.append(session)
        out.append(packet)
        # JSON-RPC shows the reason of a refusal as an error, and not as an event.
        if type(packet) is Event and packet.event_type != REFUSED_EVENT:
            session.events_out += 1

    def tell_viewer(self, session: GatewaySession, packets: list[FromServer]) -> None:
        """Write packets of a live room to the client at the end of the turn. Their events are not
        counted, because a resume does not cover rooms."""
        if not session.out:
            self._spoken_to.append(session)
        session.out += packets

    def dismiss(self, session: GatewaySession, reason: int, text: str) -> None:
        """End an open session with a DISCONNECT, so that its SDK does not reconnect. Drop its
        record for incremental sync, so that it cannot be resumed."""
        self.tell(session, Disconnect(int(reason), text))
        session.record = None
        self.end(session, CloseReason.KICKED)

    def end(self, session: GatewaySession, reason: CloseReason) -> None:
        """Forget a session and close its connection. A client that would not notice a close before
        its CONNACK first gets a CONNACK with an error."""
        if session.phase is not SessionPhase.CLOSED:
            has_connack = session.phase is OPEN or reason is CloseReason.REFUSED
            if session.ignores_close and not has_connack:
                self.tell(session, Connack(int(Reason.SYSTEM_ERROR)))
            self._forget(session)
            self._count(f"closed_{reason}")
            self._effects.append(CloseClient(session.number, reason))

    def left(self, session: GatewaySession) -> None:
        """Forget the session of a connection that is gone."""
        session.out = []
        self._forget(session)
        self._count(f"closed_{CloseReason.CLIENT_LEFT}")

    def _forget(self, session: GatewaySession) -> None:
        """Run the `on_end` callbacks, mark the session as CLOSED, and remove it from all tables."""
        for end in self.on_end:
            end(session)
        was_open = session.phase is SessionPhase.OPEN
        if not was_open:
            self._end_connecting(session)
        session.phase = SessionPhase.CLOSED
        self.send_bytes_over += session.inbound.send_bytes
        self.push_bytes_over += session.outbound.push_bytes
        del self.by_number[session.number]
        self._unlist(session)
        if was_open and self.is_watched and not session.guest:
            self._effects.append(self._change(session, online=False))

    def _change(self, session: GatewaySession, *, online: bool) -> SessionChanged:
        """Return the effect for a session that opens or ends, with its user's open sessions
        counted."""
        flag = session.device_flag
        flags = [
            one.device_flag for one in self.of_uid(session.uid) if one.phase is SessionPhase.OPEN
        ]
        of_device = flags.count(flag)
        return SessionChanged(session.uid, flag, online, session.number, of_device, len(flags))

    def balance_reading(self, session: GatewaySession) -> None:
        """Stop reading from a client that accepts no bytes or has too many unanswered SENDs, and
        resume later. Reading resumes only at half of these limits, so that it does not flap."""
        inbound = session.inbound
        share = 1 if session.reading else 2
        pending = inbound.sends - inbound.sends_done + inbound.unapproved
        pending_bytes = inbound.send_bytes - inbound.send_bytes_done + inbound.unapproved_bytes
        on = (
            session.outbound.writable
            and pending * share <= limits.SESSION_SENDS_PENDING_MAX
            and pending_bytes * share <= SESSION_SEND_BYTES_PENDING_MAX
            and not inbound.has_full_backlog
            and not self.draining
        )
        if on != session.reading and session.phase is not SessionPhase.CLOSED:
            session.reading = on
            self._effects.append(SetReading(session.number, on))

    def drain(self) -> None:
        """Accept no more connections, and read nothing more from the open ones."""
        self.draining = True
        for session in self.by_number.values():
            self.balance_reading(session)

    def flush(self) -> list[Effect]:
        """Return this turn's effects, with the packets for clients first. Drop the packets for a
        client that has left while its SENDs finish."""
        effects: list[Effect] = []
        for session in self._spoken_to:
            if session.inbound.is_finishing:
                session.out = []
            elif session.out:
                session.packets_out += len(session.out)
                effects.append(ToClient(session.number, session.out))
                session.out = []
        self._spoken_to = []
        if self._effects:
            effects += self._effects
            self._effects = []
        return effects


def _is_flutter(connect: Connect) -> bool:
    """Return True for the CONNECT of WuKongIM's Flutter SDK.

    Each SDK appends its mark to a random device id: "F" for Flutter, "ad", "ios" or "W" for others.
    A UUID in capitals can end with "F" too.
    """
    name, mark = connect.device_id[:-1], connect.device_id[-1:]
    return mark == "F" and name == name.lower() and 0 < connect.version < EVENTS_VERSION


def _short(device_id: str) -> str:
    """Return the device id, or its hash if it is too long. Two devices stay two devices."""
    name = device_id.encode()
    if len(name) <= limits.DEVICE_ID_BYTES_MAX:
        return device_id
    return blake2b(name, digest_size=limits.DEVICE_ID_BYTES_MAX // 2).hexdigest()
