"""Decide when a host may restart its processes, from the reports of the other hosts. This is pure.

- **One host at a time.** A host posts that it is busy. It has the turn if the answer to this post
  shows no other busy host. Of two hosts that claim together, at least one sees the other.
- **Order.** A host lets each earlier host of the topology go first, if that host wants the turn.
- **A failure halts all hosts**, until its host no longer reports the failure.
- **A host that is down** holds nobody back, unless it fell silent while it was busy or had a
  failure: then the change may be the cause. Its return or another change ends this halt.
- **A host that runs and does not report** gets `limits.HOST_TURN_MS` for its restarts. The other
  hosts also wait while one of its changed processes is down, which ran before the change.
"""

from __future__ import annotations

from collections.abc import Iterator
from hashlib import blake2b

from zmqim.layout import parted
from zmqim.limits import HOST_TURN_MS
from zmqim.node.changes.board import FRESH_MS, Entry, HostReport, View, newest_entries
from zmqim.node.changes.process_changes import host_changes, hosts_before, needs_turn
from zmqim.topology.values import Topology

NO_BOARD = "waits for an answer of the routers"


def change_of(topology: Topology) -> str:
    """Return the digest of a topology file and of the file before it."""
    text, layout = parted(topology.text)
    return blake2b(f"{layout and layout.before}{text}".encode(), digest_size=8).hexdigest()


def failure_in(entry: Entry, change: str) -> str:
    """Return why the host of this entry halts the change, or an empty string."""
    report = entry.report
    if entry.is_fresh:
        return report.failure
    if report.change != change:
        return ""
    silence = "the host fell silent while it tried the new settings." if report.is_busy else ""
    return report.failure or silence


class Turns:
    """The other hosts, as one host sees them."""

    def __init__(self, topology: Topology, host: str) -> None:
        self.change = change_of(topology)
        self._topology = topology
        self._host = host
        self._entries: dict[str, Entry] = {}
        """The last entry of each host. A router forgets its board when it restarts."""
        self._alive: frozenset[str] = frozenset()
        self._heard_at: int | None = None
        self._claim: tuple[int, bool] | None = None
        """The time of this host's claim, and whether the boards have the claim."""
        self._watched: set[str] = set()
        """The processes that the last change restarts, and that ran before it."""
        self._delay_ms = self._due_at = 0

    @property
    def is_claimed(self) -> bool:
        return self._claim is not None

    @property
    def is_alone(self) -> bool:
        """True if the cluster has no other host."""
        return len(self._topology.hosts) == 1

    def follow(self, now: int, topology: Topology) -> None:
        """Take a newer topology."""
        before, self._topology = self._topology, topology
        self.change = change_of(topology)
        if needs_turn(before, topology, ""):
            restarted = host_changes(before, topology, "").restarted
            self._watched = {name for name in restarted if name in self._alive}
            self._delay_ms = HOST_TURN_MS * hosts_before(before, topology, self._host)
            self.count_from(now)

    def count_from(self, moment: int) -> None:
        """Begin the times for the hosts that do not report."""
        self._due_at = moment + self._delay_ms

    def heard(self, asked_at: int, posted: HostReport, view: View) -> None:
        """Take the answer to the report that this host posted at `asked_at`."""
        passed = asked_at - (self._heard_at or 0)
        kept = [entry.older_by(passed) for entry in self._entries.values()]
        self._entries = newest_entries([*kept, *view.entries.values()])
        self._alive, self._heard_at = view.alive, asked_at
        if self._claim is not None and asked_at >= self._claim[0]:
            self._claim = self._claim[0], posted.is_busy

    def take(self, now: int) -> bool:
        """Claim the turn, unless other hosts come first. Return True once this host has it."""
        if self.obstacle(now):
            self.give_up()
            return False
        self._claim = self._claim or (now, self.is_alone)
        return self._claim[1]

    def give_up(self) -> None:
        """End the claim or the turn."""
        self._claim = None

    def obstacle(self, now: int) -> str:
        """Return why this host may stop no process now, or an empty string."""
        if self.is_alone:
            return ""
        if self._heard_at is None or now - self._heard_at >= FRESH_MS:
            return NO_BOARD
        return self.halt() or next(self._waits(now), "")

    def halt(self) -> str:
        """Return words about another host that has halted the change, or an empty string."""
        for host in self._topology.hosts:
            entry = self._entries.get(host.name)
            if entry and host.name != self._host and (why := failure_in(entry, self.change)):
                return f"has halted at {host.name}: {why}"
        return ""

    def _waits(self, now: int) -> Iterator[str]:
        has_turn = self._claim is not None and self._claim[1]
        is_earlier = True
        for host in (one.name for one in self._topology.hosts):
            entry = self._entries.get(host)
            if host == self._host:
                is_earlier = False
            elif entry is not None and entry.is_fresh:
                if entry.report.is_busy or (
                    is_earlier and entry.report.wants_turn and not has_turn
                ):
                    yield f"waits for {host}"
            else:
                yield from self._waits_for_silent(now, host, has_reported=entry is not None)

    def _waits_for_silent(self, now: int, host: str, *, has_reported: bool) -> Iterator[str]:
        # Fallback for 0.5: its supervisors post nothing, and restart their processes by the clock.
        names = {one.name for one in self._topology.processes(host)}
        if not has_reported and (down := sorted(names & self._watched - self._alive)):
            yield f"waits for {', '.join(down)} of {host}, down since the change"
        if now < self._due_at and names & self._alive:
            yield f"waits by the clock, because {host} does not report"
