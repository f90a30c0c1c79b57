"""Presence: all sessions of all gateways, as this router knows them (ADR 0001).

Each gateway announces its sessions to every router. Every PRESENCE_DIGEST_MS it also sends a digest
of its sessions for each partition of uids. If a digest differs from the router's own, the router
requests all sessions of that partition.

A *place* is (gateway, session). A detached session (`DETACHED_LEVEL`), whose client is away, keeps
its place for deliveries. For all other purposes it has ended.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final, NamedTuple, Protocol

from zmqim.bus.messages import DETACHED_LEVEL, OnlineSession, PresenceEntry, ShardDigest
from zmqim.bus.presence import entry_hash
from zmqim.chat.codes import MASTER, Reason
from zmqim.ids import Milliseconds, NodeName
from zmqim.limits import LINK_SILENCE_MS_MAX, PRESENCE_DIGEST_MS
from zmqim.topology.public_settings import PublicSettings

PRESENCE_TTL_MS = 3 * PRESENCE_DIGEST_MS
"""Maximum time without a digest from a gateway. When reached: the router drops the gateway's
sessions."""

KICK_TEXT: Final = "signed in on another device"
CONFLICT_AGE_MS: Final = PRESENCE_DIGEST_MS + 1_000
"""Time after which the router asks a gateway to close a session that should have ended. The router
that admitted the later login may not know the session, or may not reach its gateway."""
FRESH_MS: Final = LINK_SILENCE_MS_MAX
"""Time for which a new session stays even if the gateway's next report lacks it. The gateway may
have sent the report before the login."""
LOGIN_NO_MAX: Final = 2**64 - 1
"""The largest number that the bus can carry. Only a gateway with a bug comes near it."""

Place = tuple[NodeName, int]
"""(gateway, session)."""
Device = tuple[str, int]
"""(uid, device flag)."""


class Displaced(NamedTuple):
    """A session that a later login ends. With `reason` 0, the gateway closes the session without a
    DISCONNECT."""

    gateway: NodeName
    session: int
    reason: int


class PresenceObserver(Protocol):
    """An object that is told of opened and closed sessions."""

    def session_added(self, uid: str, gateway: NodeName, session: int) -> None: ...
    def session_removed(self, gateway: NodeName, session: int) -> None: ...
    def gateway_removed(self, gateway: NodeName) -> None: ...


class _Shard:
    """The sessions of one gateway whose uids fall into one partition."""

    __slots__ = ("digest", "sessions")

    def __init__(self) -> None:
        self.sessions: set[int] = set()
        self.digest = 0


class _Gateway:
    __slots__ = ("awaited", "detached", "entries", "fresh", "shards", "synced")

    def __init__(self) -> None:
        self.entries: dict[int, PresenceEntry] = {}
        self.detached: set[int] = set()
        self.shards: dict[int, _Shard] = {}
        self.fresh: dict[int, Milliseconds] = {}
        """Time of admission by this router, for the sessions of the last FRESH_MS."""
        self.synced = False
        """True if this router has all sessions that the gateway reported."""
        self.awaited: set[int] = set()
        """Partitions whose full report was requested and has not come."""


class RouterPresence:
    """All online sessions. `partition_of_uid` returns the partition of a uid."""

    def __init__(self, partition_of_uid: Callable[[str], int], observer: PresenceObserver) -> None:
        self._partition_of_uid = partition_of_uid
        self._observer = observer
        self._gateways: dict[NodeName, _Gateway] = {}
        self._heard: dict[NodeName, Milliseconds] = {}
        """Time of each gateway's last digest, the oldest first."""
        self._conflicts: dict[Device, Milliseconds] = {}
        self.public: PublicSettings | None = None
        self.places: dict[str, tuple[Place, ...]] = {}
        """The places of each uid's sessions. Only `RouterPresence` changes this table."""
        self.session_changes: list[tuple[NodeName, int, bool]] = []
        """(gateway, session, True if known) for the sessions that were added, or dropped without a
        `Withdraw`. The core empties this list."""
        self.moved: list[str] = []
        """The uids that have got or lost a session. The core empties this list."""

    # Queries -------------------------------------------------------------------------------------

    def session_count(self, is_linked: Callable[[NodeName], bool]) -> int:
        """Return the number of sessions at linked gateways."""
        linked = [one for name, one in self._gateways.items() if is_linked(name)]
        return sum([len(one.entries) - len(one.detached) for one in linked])

    def _awake(self, uid: str) -> list[Place]:
        """Return the places of the user's sessions that are not detached."""
        places = self.places.get(uid, ())
        return [one for one in places if one[1] not in self._gateways[one[0]].detached]

    def entry(self, place: Place) -> PresenceEntry:
        """Return the user, device and login number of the session at a place."""
        return self._gateways[place[0]].entries[place[1]]

    def sessions_of(
        self, uids: Sequence[str], is_linked: Callable[[NodeName], bool]
    ) -> list[OnlineSession]:
        """Return the open sessions of `uids`, in the order of `uids`, at linked gateways."""
        sessions = []
        for uid in dict.fromkeys(uids):
            for place in self._awake(uid):
                if is_linked(place[0]):
                    entry = self.entry(place)
                    flag, level = entry.device_flag, entry.device_level
                    sessions.append(OnlineSession(uid, flag, level, place[0], entry.device_id))
        return sessions

    def is_connected(self, uid: str, is_linked: Callable[[NodeName], bool]) -> bool:
        """Return True if the user has a session at a linked gateway."""
        return any(is_linked(gateway) for gateway, _ in self._awake(uid))

    def uids_at(self, gateway: NodeName, sessions: Sequence[int] | None = None) -> list[str]:
        """Return the users of these sessions of a gateway, or of all its sessions, without detached
        and unknown ones."""
        known = self._gateways.get(gateway)
        if known is None:
            return []
        entries, detached = known.entries, known.detached
        numbers = list(entries) if sessions is None else list(sessions)
        return [entries[one].uid for one in numbers if one in entries and one not in detached]

    def unknown(self, gateway: NodeName, entries: Sequence[PresenceEntry]) -> list[int]:
        """Return the sessions among `entries` that this router does not know."""
        known = self._gateways.get(gateway)
        return [one.session for one in entries if known is None or one.session not in known.entries]

    def sessions_at(self, gateway: NodeName) -> list[int]:
        """Return the known sessions of a gateway that has reported."""
        return list(self._gateways[gateway].entries)

    def is_settled(self, gateway: NodeName) -> bool:
        """Return True if the gateway has reported all its sessions since its link came up."""
        known = self._gateways.get(gateway)
        return known is not None and known.synced

    # Gateways ------------------------------------------------------------------------------------

    def expect(self, now: Milliseconds, gateway: NodeName) -> None:
        """Expect new reports of all sessions from a gateway whose link came up."""
        known = self._known(now, gateway)
        self._note_heard(now, gateway)
        known.synced = False
        known.awaited.clear()

    def keep(self, gateway: NodeName) -> None:
        """Keep the sessions of a gateway whose link went down, although it sends no digests."""
        if gateway in self._gateways:
            self._gateways[gateway].synced = False
            self._heard.pop(gateway, None)

    def forget(self, gateway: NodeName) -> None:
        """Remove a gateway that counts as dead, with all its sessions."""
        if gateway in self._gateways:
            self._drop_entries(gateway)
            del self._gateways[gateway]
            self._heard.pop(gateway, None)

    def _drop_entries(self, name: NodeName) -> None:
        """Remove all sessions of a gateway, and wait for its next report."""
        gateway = self._gateways[name]
        self._observer.gateway_removed(name)
        for entry in gateway.entries.values():
            self._drop_place(entry.uid, (name, entry.session))
            self.session_changes.append((name, entry.session, False))
        gateway.entries.clear()
        gateway.detached.clear()
        gateway.shards.clear()
        gateway.fresh.clear()
        gateway.synced = False

    # Reports of gateways -------------------------------------------------------------------------

    def login(
        self, now: Milliseconds, gateway: NodeName, entry: PresenceEntry
    ) -> tuple[int, list[Displaced]]:
        """Admit a session. Return its login number, which orders the logins of a device, and the
        sessions that it displaces. These are earlier logins of the device, and the user's sessions
        beyond the limit. A retry of a recent (`fresh`) login displaces nothing."""
        known = self._known(now, gateway)
        same = known.entries.get(entry.session)
        if same is not None and _is_repeat(same, entry):
            if entry.session in known.fresh:
                return same.login_no, []
            entry = same  # The gateway announced the session while another router was the owner.
        device = (entry.uid, entry.device_flag)
        login_no = entry.login_no or self._guess_login_no(device)
        self._put(
            gateway,
            PresenceEntry(
                entry.session,
                entry.uid,
                entry.device_flag,
                entry.device_level,
                entry.device_id,
                login_no,
            ),
        )
        known.fresh[entry.session] = now
        self._check_later(now, device)
        # Displaced sessions stay in the table until their gateways withdraw them.
        displaced = self._displaced(device)
        return login_no, displaced + self._surplus(entry.uid, displaced)

    def _surplus(self, uid: str, displaced: list[Displaced]) -> list[Displaced]:
        """Return the user's oldest sessions beyond `connections_per_user` of `[public]`, not
        counting those already `displaced`. The newest ones stay, so that dead connections keep
        nobody out."""
        if self.public is None or uid in self.public.exempt_uids:
            return []
        leaving = {(one.gateway, one.session) for one in displaced}
        staying = [place for place in self._awake(uid) if place not in leaving]
        oldest = staying[: -self.public.connections_per_user]
        return [Displaced(gateway, session, int(Reason.KICKED)) for gateway, session in oldest]

    def _guess_login_no(self, device: Device) -> int:
        """Return a number for a login that has none, because its gateway or storage is older. The
        number is too low if this router lacks a session of the device."""
        highest = max([entry.login_no for _, entry in self._logins(device)], default=0)
        return min(highest + 1, LOGIN_NO_MAX)

    def announce(
        self, now: Milliseconds, gateway: NodeName, entries: Sequence[PresenceEntry]
    ) -> list[Displaced]:
        """Add sessions that a gateway announced or reported. Return the sessions that a login
        recently admitted here would have displaced, if this router had known the new entries
        then."""
        self._known(now, gateway)
        displaced: list[Displaced] = []
        for entry in entries:
            self._put(gateway, entry)
            device = (entry.uid, entry.device_flag)
            if self._check_later(now, device) and self._has_fresh_login(device):
                displaced += self._displaced(device)
        return displaced

    def withdraw(self, gateway: NodeName, sessions: Sequence[int]) -> None:
        """Remove sessions that ended."""
        if gateway in self._gateways:
            for session in sessions:
                self._remove(gateway, session)

    def differing(
        self, now: Milliseconds, gateway: NodeName, digests: Sequence[ShardDigest]
    ) -> list[int]:
        """Compare a gateway's digests with this router's, and return the partitions that differ. If
        none differs, the router has all of the gateway's sessions. Also drop the protection of
        logins older than FRESH_MS."""
        known = self._known(now, gateway)
        self._note_heard(now, gateway)
        for session, admitted in list(known.fresh.items()):
            if now - admitted < FRESH_MS:
                break
            del known.fresh[session]
        told = {digest.partition: (digest.count, digest.digest) for digest in digests}
        held = {
            partition: (len(shard.sessions), shard.digest)
            for partition, shard in known.shards.items()
        }
        differing = sorted(
            partition
            for partition in told.keys() | held.keys()
            if told.get(partition, (0, 0)) != held.get(partition, (0, 0))
        )
        if differing:
            known.awaited.update(differing)
        else:
            known.awaited.clear()
            known.synced = True
        return differing

    def replace_shard(
        self,
        now: Milliseconds,
        gateway: NodeName,
        partition: int,
        entries: Sequence[PresenceEntry],
    ) -> list[Displaced]:
        """Replace the sessions of one gateway in one partition with its full report. Sessions
        admitted within FRESH_MS stay, because the report may be older. Return the sessions that a
        recent login displaces."""
        known = self._known(now, gateway)
        told = {entry.session for entry in entries}
        shard = known.shards.get(partition)
        if shard is not None:
            for session in sorted(shard.sessions - told):
                if now - known.fresh.get(session, now - FRESH_MS) >= FRESH_MS:
                    self._remove(gateway, session)
                    self.session_changes.append((gateway, session, False))
        if known.awaited:
            known.awaited.discard(partition)
            known.synced = not known.awaited
        return self.announce(now, gateway, entries)

    # Timeouts ------------------------------------------------------------------------------------

    def due(self, now: Milliseconds) -> list[Displaced]:
        """Remove the sessions of silent gateways. Return the sessions that a later login should
        have ended and that are still open after CONFLICT_AGE_MS."""
        while self._heard:
            name, heard = next(iter(self._heard.items()))
            if now - heard < PRESENCE_TTL_MS:
                break
            self._note_heard(now, name)
            self._drop_entries(name)
        displaced: list[Displaced] = []
        overdue: list[Device] = []
        for device, since in self._conflicts.items():  # After a gateway's crash there are many.
            if now - since < CONFLICT_AGE_MS:
                break
            overdue.append(device)
        for device in overdue:
            del self._conflicts[device]
            found = self._displaced(device)
            if found:
                self._conflicts[device] = now
                displaced += found
        return displaced

    def next_due(self) -> Milliseconds | None:
        """Return the time at which `due` must be called next, or None."""
        times = []
        if self._heard:
            times.append(Milliseconds(next(iter(self._heard.values())) + PRESENCE_TTL_MS))
        if self._conflicts:
            times.append(Milliseconds(next(iter(self._conflicts.values())) + CONFLICT_AGE_MS))
        return min(times, default=None)

    # Entries -------------------------------------------------------------------------------------

    def _known(self, now: Milliseconds, gateway: NodeName) -> _Gateway:
        """Return the state of a gateway. Create the state for a new gateway."""
        known = self._gateways.get(gateway)
        if known is None:
            known = self._gateways[gateway] = _Gateway()
            self._note_heard(now, gateway)
        return known

    def _note_heard(self, now: Milliseconds, gateway: NodeName) -> None:
        """Restart the gateway's PRESENCE_TTL_MS, and keep `_heard` ordered by time."""
        self._heard.pop(gateway, None)
        self._heard[gateway] = now

    def _put(self, name: NodeName, entry: PresenceEntry) -> None:
        """Add or replace a session, and update its partition's digest, the places and the
        observer."""
        gateway = self._gateways[name]
        held = gateway.entries.get(entry.session)
        if held is not None:
            if held == entry:
                return
            if held.uid == entry.uid and DETACHED_LEVEL in (held.device_level, entry.device_level):
                self._mark_detached(gateway, held, entry)
                return
            self._remove(name, entry.session)
        if entry.device_level == DETACHED_LEVEL:
            gateway.detached.add(entry.session)
        gateway.entries[entry.session] = entry
        self.session_changes.append((name, entry.session, True))
        self.moved.append(entry.uid)
        shard = gateway.shards.setdefault(self._partition_of_uid(entry.uid), _Shard())
        shard.sessions.add(entry.session)
        shard.digest ^= entry_hash(entry)
        self.places[entry.uid] = (*self.places.get(entry.uid, ()), (name, entry.session))
        self._observer.session_added(entry.uid, name, entry.session)

    def _mark_detached(self, gateway: _Gateway, held: PresenceEntry, entry: PresenceEntry) -> None:
        """Replace a session's stored entry (`held`) with its detached `entry`, and keep its place
        in the fan-out lists. Ignore a late copy of the earlier entry, which would attach the
        session again."""
        if entry.device_level == DETACHED_LEVEL:
            gateway.entries[entry.session] = entry
            gateway.detached.add(entry.session)
            shard = gateway.shards[self._partition_of_uid(entry.uid)]
            shard.digest ^= entry_hash(held) ^ entry_hash(entry)
            self.moved.append(entry.uid)

    def _remove(self, name: NodeName, session: int) -> None:
        """Remove a session of the gateway `name`, if it is known, and update its partition's
        digest, the places and the observer."""
        gateway = self._gateways[name]
        entry = gateway.entries.pop(session, None)
        if entry is None:
            return
        gateway.fresh.pop(session, None)
        gateway.detached.discard(session)
        partition = self._partition_of_uid(entry.uid)
        shard = gateway.shards[partition]
        shard.sessions.remove(session)
        shard.digest ^= entry_hash(entry)
        if not shard.sessions:
            del gateway.shards[partition]
        self._drop_place(entry.uid, (name, session))
        self._observer.session_removed(name, session)

    def _drop_place(self, uid: str, place: Place) -> None:
        """Remove one of a user's places, and note that the user may have gone offline."""
        self.moved.append(uid)
        left = tuple(other for other in self.places[uid] if other != place)
        if left:
            self.places[uid] = left
        else:
            del self.places[uid]

    # Displaced logins ----------------------------------------------------------------------------

    def _logins(self, device: Device) -> list[tuple[Place, PresenceEntry]]:
        """Return the sessions of this uid and device flag that are not detached."""
        uid, flag = device
        logins = [(place, self.entry(place)) for place in self._awake(uid)]
        return [login for login in logins if login[1].device_flag == flag]

    def _displaced(self, device: Device) -> list[Displaced]:
        """Return the sessions of this uid and device flag that a later login ends. The reason is 0
        if only the same device has logged in again, and KICKED if another master device has."""
        logins = self._logins(device)
        # A login ends earlier sessions with the same uid, device flag and device id. The login of a
        # master device ends all earlier sessions with the same uid and device flag, as in WuKongIM.
        logins.sort(key=lambda login: (login[1].login_no, login[0]), reverse=True)
        later_devices: set[str] = set()
        later_masters: set[str] = set()
        displaced: list[Displaced] = []
        for (gateway, session), entry in logins:
            if later_masters or entry.device_id in later_devices:
                returned = later_masters <= {entry.device_id}
                reason = 0 if returned else int(Reason.KICKED)
                displaced.append(Displaced(gateway, session, reason))
            later_devices.add(entry.device_id)
            if entry.device_level == MASTER:
                later_masters.add(entry.device_id)
        return displaced

    def _has_fresh_login(self, device: Device) -> bool:
        """Return True if this router has lately admitted a session of this uid and device flag."""
        return any(
            session in self._gateways[gateway].fresh
            for (gateway, session), _ in self._logins(device)
        )

    def _check_later(self, now: Milliseconds, device: Device) -> bool:
        """If a later login has displaced a session of this uid and device flag, schedule a check
        whether that session has ended. Return True if no such check was scheduled before."""
        if (
            len(self.places[device[0]]) > 1
            and device not in self._conflicts
            and self._displaced(device)
        ):
            self._conflicts[device] = now
            return True
        return False


def _is_repeat(held: PresenceEntry, entry: PresenceEntry) -> bool:
    """Return True if both entries have the same user and device, so that the login is a retry."""
    return (
        held.uid == entry.uid
        and held.device_flag == entry.device_flag
        and held.device_level == entry.device_level
        and held.device_id == entry.device_id
    )
