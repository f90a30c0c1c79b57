"""Logins of sessions, from CONNECT to CONNACK.

The gateway compares the token with the user's row. The row comes with the number of the login. Then
the gateway asks a router to admit the session: the *owner* of the user's *shard*, which is all
sessions of the users in one partition. The owner ends older sessions that a new session replaces.
The other routers get the session at the same time, and it opens when all of them know it.

The SDKs never reconnect after a CONNACK with a refusal. So if a later try may succeed, for example
because a leader is missing, the gateway closes the connection without a CONNACK
(docs/internals/replication.md, section 8).

The Flutter SDK does not notice such a close, and has no timeout. So its login waits until the
cluster is back. If the gateway must give up, it sends CONNACK 15, which the SDK reports to the app.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

import msgspec

from zmqim import limits
from zmqim.bus.effects import BusSend
from zmqim.bus.messages import ItemKind, Login, LoginAck, PresenceEntry
from zmqim.chat.channels import is_valid_uid, route_key_of_user
from zmqim.chat.codes import Reason
from zmqim.chat.encoding import encode
from zmqim.chat.features.users.model import AddUser
from zmqim.chat.results import UserRow
from zmqim.gateway.budgets.ledger import Budgets
from zmqim.gateway.counters import Counters
from zmqim.gateway.gaps.reports import RouterReports
from zmqim.gateway.jwts.checker import FETCH_POLL_MS, JwtChecker, NeedsKeys, Refused
from zmqim.gateway.jwts.login_writes import writes_of_login
from zmqim.gateway.plugin import CloseReason
from zmqim.gateway.requests.requests import DONE, Numbers, Requests, user_row
from zmqim.gateway.requests.routers import Routers
from zmqim.gateway.sessions.guests import Guests, lacks_token
from zmqim.gateway.sessions.login_reads import LoginReads
from zmqim.gateway.sessions.presence import GatewayPresence
from zmqim.gateway.sessions.rechecks import Rechecks, take_send_ban
from zmqim.gateway.sessions.sessions import GatewaySession, Guest, SessionPhase, Sessions
from zmqim.gateway.sessions.tokens import token_is_right
from zmqim.gateway.wheel import Wheel
from zmqim.ids import NodeName
from zmqim.wkproto.packets import Connack, Connect, Event

LOGIN_WAIT_MS_MAX: Final = 600_000
"""Maximum time to check a login of WuKongIM's Flutter SDK, which would not notice a closed
connection. When reached: CONNACK with reason 15. Topic: connections."""
EARLY_PACKETS_MAX: Final = 1_000
"""Maximum number of packets that WuKongIM's Flutter SDK sends while its login waits. When reached:
CONNACK with reason 15. Topic: connections."""
_TIME_DIFF_MS_MAX: Final = 2**63 - 1
"""Maximum difference of the clocks that fits into a CONNACK. When reached: the CONNACK has this
value."""


class _PendingLogin:
    """A login that waits for the answer of the router that owns the user's shard."""

    __slots__ = ("entry", "first_router", "partition", "request", "retry_at", "router", "session")

    def __init__(
        self, request: int, session: GatewaySession, entry: PresenceEntry, partition: int
    ) -> None:
        self.request = request
        self.session = session
        self.entry = entry
        self.partition = partition
        self.router: NodeName | None = None
        self.first_router: NodeName | None = None
        """The router that got the `Login` when all other routers got an `Announce`."""
        self.retry_at = 0


def _ignore_packets(now: int, number: int, packets: list[Event]) -> None:
    """Do nothing. mypyc cannot compile a lambda with `*args` for this type."""


class Logins:
    """Takes sessions from their CONNECT to the phase OPEN, and ends idle or expired sessions."""

    def __init__(
        self,
        sessions: Sessions,
        requests: Requests,
        routers: Routers,
        presence: GatewayPresence,
        rechecks: Rechecks,
        reports: RouterReports,
        wheel: Wheel,
        numbers: Numbers,
        counters: Counters,
        gateway_number: int,
        budgets: Budgets,
        guests: Guests,
    ) -> None:
        """`gateway_number` is the node id in a CONNACK."""
        self._sessions = sessions
        self._requests = requests
        self._routers = routers
        self._presence = presence
        self._rechecks = rechecks
        self._reports = reports
        self._wheel = wheel
        self._numbers = numbers
        self._counters = counters
        self._gateway_number = gateway_number
        self._budgets = budgets
        self._guests = guests
        self._reads = LoginReads(requests, routers, self._user_read)
        self._logins: dict[int, _PendingLogin] = {}
        self._by_session: dict[int, int] = {}
        self._sends: list[BusSend] = []
        self.wall_offset_ms = 0
        """Wall clock minus `now`, in milliseconds. The core updates it."""
        self.jwt: JwtChecker | None = None
        self.serve_packets: Callable[[int, int, list[Event]], None] = _ignore_packets
        """Serves packets of the session with this number. The core sets it."""
        self.awaits_restart = False
        """True if other gateways may accept a token that this gateway refuses."""
        sessions.on_end.append(self._ended)

    def opened(self, now: int, session: GatewaySession) -> None:
        """End a new session if no CONNECT comes within CONNECT_DEADLINE_MS."""
        self._wheel.add(now + limits.CONNECT_DEADLINE_MS, self._connect_overdue, session)

    def _connect_overdue(self, now: int, session: GatewaySession) -> None:
        if session.phase is SessionPhase.NEW:
            self._sessions.end(session, CloseReason.CONNECT_TIMEOUT)

    def connect(self, now: int, session: GatewaySession, packet: Connect) -> None:
        """Check the CONNECT of a new session, and begin to read its user's row. Reject an invalid
        uid or an unusable encryption key. A CONNECT without a token needs no read, and opens a
        guest who can only watch live rooms."""
        if not is_valid_uid(packet.uid) and not lacks_token(packet):
            self._refuse(now, session, packet, Reason.SYSTEM_ERROR)
            return
        if not packet.key_usable:
            self._refuse(now, session, packet, Reason.CLIENT_KEY_EMPTY)
            return
        self._sessions.name(session, packet)
        if self._sessions.draining:
            self._sessions.end(session, CloseReason.DRAINING)
            return
        if lacks_token(packet):
            self._open_guest(now, session, Guest.WITHOUT_TOKEN)
            return
        session.phase = SessionPhase.READING
        self._wheel.add(now + limits.CONNACK_DEADLINE_MS, self._connack_overdue, session)
        self._read_user(now, session)

    def early_packet(self, session: GatewaySession) -> None:
        """End a session whose client did not wait for the CONNACK, unless it ignores a close."""
        # The Flutter SDK sends a message as soon as the user writes it, and again after the login.
        if not session.ignores_close or session.packets_in > EARLY_PACKETS_MAX:
            self._sessions.end(session, CloseReason.WRONG_ORDER)

    def _read_user(self, now: int, session: GatewaySession) -> None:
        """Queue a read of the user's row, unless the login has ended or moved on."""
        if session.phase is SessionPhase.READING:
            self._reads.add(now, session)

    def _connack_overdue(self, now: int, session: GatewaySession) -> None:
        """Close a session whose login takes too long. A client that ignores a close waits
        longer."""
        if session.phase not in (SessionPhase.READING, SessionPhase.ADMITTING):
            return
        # Logins that wait for one partition must leave capacity for the users of the others.
        may_wait = session.ignores_close and not self._sessions.is_crowded
        deadline = session.opened_at + LOGIN_WAIT_MS_MAX
        if may_wait and now < deadline:
            due = min(now + limits.CONNACK_DEADLINE_MS, deadline)
            self._wheel.add(due, self._connack_overdue, session)
        else:
            self._sessions.end(session, CloseReason.UNAVAILABLE)

    def _refuse(
        self, now: int, session: GatewaySession, packet: Connect, reason: int, detail: str = ""
    ) -> None:
        """Reject a login with a CONNACK. If other gateways may accept the token, only close the
        connection, so that the client retries."""
        if reason == Reason.AUTH_FAILED and self.awaits_restart:
            self._sessions.end(session, CloseReason.UNAVAILABLE)
            return
        self._counters.count(f"connects_refused_{int(reason)}")
        self._sessions.tell(session, self._connack(now, packet, reason, detail))
        self._sessions.end(session, CloseReason.REFUSED)

    def _connack(self, now: int, packet: Connect, reason: int, detail: str = "") -> Connack:
        """Return the CONNACK for a CONNECT, with the difference between the server's and the
        client's clock."""
        difference = now + self.wall_offset_ms - packet.client_timestamp
        return Connack(
            int(reason), min(difference, _TIME_DIFF_MS_MAX), self._gateway_number, detail=detail
        )

    def _user_read(self, now: int, session: GatewaySession, code: int, result: bytes) -> None:
        """Check the session's token against the user's row: as the stored token, and then as a JWT.
        A failed read closes the session. For a client that ignores a close, retry a failed or
        outdated read instead."""
        packet = session.connect
        if session.phase is not SessionPhase.READING or packet is None:
            return
        row = user_row(result) if code == DONE else None
        if session.ignores_close and (row is None or _is_outdated(row, session)):
            self._wheel.add(now + limits.REQUEST_RETRY_MS, self._read_user, session)
        elif row is None:
            self._sessions.end(session, CloseReason.UNAVAILABLE)
        elif not self._rechecks.checks_tokens:
            if row.is_deleted:  # Nothing else would tell that the uid has a new owner.
                self._write(
                    now, row.uid, encode(AddUser(row.uid, session.device_flag, row.endings))
                )
            # The device level comes with the token. So without a check it is 0, and no device is a
            # master, as in WuKongIM.
            self._accept_token(now, session, packet, row, 0)
        elif token_is_right(packet.token, row.salt, row.token_hash):
            self._accept_token(now, session, packet, row, row.device_level)
        else:
            self._check_jwt(now, session, packet, row)

    def _check_jwt(self, now: int, session: GatewaySession, packet: Connect, row: UserRow) -> None:
        """Check a token that is not the stored one as a JWT: accept, reject, or wait for keys."""
        if self.jwt is None:
            self._refuse(now, session, packet, Reason.AUTH_FAILED)
            return
        wall_ms, flag = now + self.wall_offset_ms, session.device_flag
        verdict = self.jwt.check(packet.token, row, flag, wall_ms, has_waited=session.key_fetch > 0)
        if isinstance(verdict, NeedsKeys):
            session.key_fetch = verdict.fetch
            self._wait_for_keys(now, session)
        elif isinstance(verdict, Refused):
            self._refuse(now, session, packet, Reason.AUTH_FAILED, verdict.detail)
        else:
            session.has_jwt = True
            if self.jwt.settings.disconnect_at_expiry:
                session.expires_at = verdict.expiry_ms - self.wall_offset_ms
            for operation in writes_of_login(verdict, row, flag, wall_ms):
                self._write(now, row.uid, encode(operation))
            self._accept_token(now, session, packet, row, verdict.device_level, verdict.is_guest)

    def _wait_for_keys(self, now: int, session: GatewaySession) -> None:
        """Poll until the identity provider's JWT keys are fetched, and then repeat the login's
        read. `key_fetch` is the number of the fetch that the login waits for."""
        # If the provider is down, the deadline of the CONNACK ends this wait.
        assert self.jwt is not None, "only a JWT waits for keys"
        if self.jwt.fetches.succeeded >= session.key_fetch:
            self._read_user(now, session)  # The user may have logged out in the meantime.
        elif session.phase is SessionPhase.READING:
            self._wheel.add(now + FETCH_POLL_MS, self._wait_for_keys, session)

    def _write(self, now: int, uid: str, body: bytes) -> None:
        """Send an encoded change that a login causes to the user's partition, and ignore the
        response."""
        # The login does not wait for this write, so that it also works on a full disk.
        self._requests.ask(
            now,
            ItemKind.WRITE,
            route_key_of_user(uid),
            body,
            limits.SEND_DEADLINE_MS,
            _ignore_answer,
            None,
            retries_busy=True,
        )

    def _accept_token(
        self,
        now: int,
        session: GatewaySession,
        packet: Connect,
        row: UserRow,
        device_level: int,
        is_guest: bool = False,
    ) -> None:
        """Continue a login with a valid token: reject a banned user, open a guest, or ask a
        router."""
        if row.ban:
            self._refuse(now, session, packet, Reason.BANNED)
            return
        take_send_ban(session, row)
        session.salt = row.salt
        session.device_level = device_level
        session.user_version = row.version
        session.owner, session.owned_from = row.owner, row.owned_from
        session.endings = row.endings
        if is_guest:
            self._open_guest(now, session, Guest.WITH_JWT)
        else:
            session.phase = SessionPhase.ADMITTING
            self._log_in(now, session, row.login_no)

    def _open_guest(self, now: int, session: GatewaySession, kind: Guest) -> None:
        """Open a session as a guest, who can only watch live rooms, unless there are too many
        guests."""
        if self._guests.enter(now, session, kind):
            self._open(now, session)

    def _log_in(self, now: int, session: GatewaySession, login_no: int) -> None:
        """Ask the owner of the user's shard to admit the session. `login_no` orders the logins of
        one device. Delay a user with many logins, or close the session if the gateway has many
        pending logins."""
        pause = self._budgets.login_pause(now, session.uid)
        if pause and self._sessions.is_crowded:
            # The delayed logins of one user must not take the places of all other users.
            self._sessions.end(session, CloseReason.UNAVAILABLE)
            return
        entry = PresenceEntry(
            session.number,
            session.uid,
            session.device_flag,
            session.device_level,
            session.device_id,
            login_no,
        )
        partition = self._routers.partition_of(route_key_of_user(session.uid))
        login = _PendingLogin(self._numbers.take(), session, entry, partition)
        self._logins[login.request] = login
        self._reports.expect(session)
        self._by_session[session.number] = login.request
        if pause:
            self._retry_later(now, login, pause)
        else:
            self._send_login(now, login)

    def _send_login(self, now: int, login: _PendingLogin) -> None:
        """Send the `Login` to the shard's owner, and schedule a retry. The first time, announce the
        session to the other routers, unless the owner must still choose its login number (0).
        Ignore an obsolete timer."""
        # Repeats are harmless, because the owner admits a session only once.
        if login.request not in self._logins or now < login.retry_at:
            return
        owner = login.router = self._routers.owner_of(login.partition)
        pause = limits.NOT_LEADER_RETRY_MS
        if owner is not None:
            self._sends.append(BusSend(owner, Login(login.request, login.entry)))
            pause = limits.REQUEST_RETRY_MS
            if login.first_router is None and login.entry.login_no:
                login.first_router = owner
                self._presence.announce(login.entry, login.partition, owner)
        self._retry_later(now, login, pause)

    def _retry_later(self, now: int, login: _PendingLogin, pause: int) -> None:
        """Send a login to its shard's owner again after `pause` milliseconds."""
        login.retry_at = now + pause
        self._wheel.add(login.retry_at, self._send_login, login)

    def bounced(self, now: int, request: int) -> None:
        """Send a `Login` again soon, because the bus refused it."""
        login = self._logins.get(request)
        if login is not None:
            self._retry_later(now, login, limits.NOT_LEADER_RETRY_MS)

    def router_down(self, now: int, name: NodeName) -> None:
        """Retry the logins that the router `name` had, because they may be lost."""
        for login in self._logins.values():
            if login.router == name:
                self._retry_later(now, login, limits.NOT_LEADER_RETRY_MS)

    def admitted(self, now: int, source: NodeName, message: LoginAck) -> None:
        """Open a session that the owner of its shard has admitted, once all routers know it.
        Announce it to the other routers again if the owner or the login number has changed
        meanwhile."""
        login = self._logins.pop(message.request, None)
        if login is None:
            return
        if source != login.first_router or message.login_no != login.entry.login_no:
            entry = msgspec.structs.replace(login.entry, login_no=message.login_no)
            self._presence.announce(entry, login.partition, source)
        self._reports.when_confirmed(now, login.session, self._open)

    def stop_waiting(self, now: int, numbers: list[int]) -> None:
        """Open the sessions that a later login replaces, also those that their owner has not yet
        admitted. Without a CONNACK before the DISCONNECT, their clients would reconnect and replace
        the later login."""
        for number in numbers:
            login = self._logins.pop(self._by_session.get(number, -1), None)
            if login is not None:
                self._open(now, login.session)
            else:
                self._reports.stop_waiting(now, number)

    def _open(self, now: int, session: GatewaySession) -> None:
        """Send the CONNACK, and open the session. Read the user's row again if the session may have
        missed a ban or a logout."""
        packet = session.connect
        assert packet is not None, "a session that waits for its login keeps its CONNECT"
        self._sessions.tell(session, self._connack(now, packet, Reason.SUCCESS))
        self._sessions.opened(session)
        self._counters.count("connects")
        session.active_at = session.admitted_at = now
        self._plan_end(session)
        if session.guest:
            return
        partition = self._routers.partition_of(route_key_of_user(session.uid))
        if not self._reports.rule_out_change(session, partition):
            self._rechecks.check(now, session)
        if early := session.early_enable:
            session.early_enable = None
            self.serve_packets(now, session.number, [early])

    def _plan_end(self, session: GatewaySession) -> None:
        """Set the timer for the session's idle timeout, or for its JWT's expiry if that is
        earlier."""
        idle_at = session.active_at + limits.IDLE_MS_MAX
        due = min(idle_at, session.expires_at or idle_at)
        self._wheel.add(due, self._end_if_due, session.number)

    def _end_if_due(self, now: int, number: int) -> None:
        """End the session with this number if its JWT has expired (`expires_at` 0 means never) or
        it has been idle too long. Otherwise set the timer again, and check whether a guest with a
        JWT was logged out."""
        # The wheel has only the number, so that it keeps no closed session in memory for minutes.
        session = self._sessions.by_number.get(number)
        if session is None:
            return
        if 0 < session.expires_at <= now:
            self._sessions.dismiss(session, Reason.AUTH_FAILED, "the JWT has expired")
        elif now - session.active_at >= limits.IDLE_MS_MAX:
            self._sessions.end(session, CloseReason.IDLE)
        else:
            self._plan_end(session)
            if session.guest is Guest.WITH_JWT:  # Only gateways with rooms hear of its logout.
                self._rechecks.check_soon(now, [number])

    def _ended(self, session: GatewaySession) -> None:
        """Cancel a closed session's login, and tell the routers that it is gone. If its client can
        still resume, tell them that it is *detached*: offline, but still named in deliveries."""
        self._reads.forget(session)
        # Routers may know the session from its `Login`, even if no answer came.
        request = self._by_session.pop(session.number, None)
        if request is not None:
            self._logins.pop(request, None)
            if session.number in self._sessions.detached:
                self._presence.mark_detached(session.number)
            else:
                self._presence.withdraw(session.number)

    def flush(self) -> list[BusSend]:
        """Return this turn's `Login` messages."""
        sends, self._sends = self._sends, []
        return sends


def _ignore_answer(now: int, _: None, code: int, result: bytes) -> None:
    """Do nothing, because no session depends on the request."""


def _is_outdated(row: UserRow, session: GatewaySession) -> bool:
    """Return True if the row has a token, and a router has reported a newer version of the row."""
    return bool(row.salt) and row.version < session.ban_version
