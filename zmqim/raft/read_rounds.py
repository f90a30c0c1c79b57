"""Chooses the storages that a leader asks to confirm its reads.

A majority is enough, so a leader of three replicas first asks only the follower that has answered
last. It asks the other one if the echo is late. This choice affects only the time of a read:
`MultiRaft.confirmed` alone decides whether a leader may answer.
"""

from __future__ import annotations

from typing import Final

from zmqim.ids import NodeName
from zmqim.raft.core import RaftCore
from zmqim.raft.peers import NEVER, Peers

ECHO_WAIT_MS: Final = 10
"""Time for which reads wait for the first followers, before the leader asks the others too."""


class ReadRounds:
    """The storages that owe an echo for reads, and those that were spared the question."""

    def __init__(self, peers: Peers) -> None:
        self.due_at = NEVER
        """The time at which the spared storages get a heartbeat."""
        self._peers = peers
        self._owed: dict[NodeName, int] = {}
        """By storage: the last round that it got for a read."""
        self._since: dict[NodeName, int] = {}
        """By storage: since when it has owed an echo without sending any."""
        self._spared: set[NodeName] = set()

    def choose(self, now: int, round_number: int, cores: list[RaftCore]) -> set[NodeName]:
        """Return the storages that get this round, for the new reads of these groups."""
        asked: set[NodeName] = set()
        if now >= self.due_at:
            asked = self._spared
            self._forget()
        for core in cores:
            names, needed = self._ranked(core)
            asked.update(names[:needed])
            if needed < len(names):
                self._spared.update(names[needed:])
                for name in names[:needed]:
                    self._owed[name] = round_number
                    self._since.setdefault(name, now)
                self.due_at = min(self.due_at, now + ECHO_WAIT_MS)
        return asked

    def note_echo(self, now: int, source: NodeName, round_number: int) -> None:
        """Note that a storage has just confirmed this round."""
        if source not in self._owed:
            return
        if round_number < self._owed[source]:
            self._since[source] = now
        else:
            del self._owed[source]
            del self._since[source]
        if self._since:
            self.due_at = min(self._since.values()) + ECHO_WAIT_MS
        else:
            self._forget()

    def _forget(self) -> None:
        self._owed, self._since, self._spared, self.due_at = {}, {}, set(), NEVER

    def _ranked(self, core: RaftCore) -> tuple[list[NodeName], int]:
        """Return the other voters of a group, the quickest first, and how many of them to ask."""
        voters = core.config.voters
        ranks: list[tuple[int, int, NodeName]] = []
        for place in voters:
            if place.replica != core.replica:
                name, echoed = NodeName(place.name), self._peers.echoed(core, place.replica)
                ranks.append((-echoed, self._peers.by_name[name].echo_at if echoed else 0, name))
        ranks.sort()
        own_votes = len(voters) - len(ranks)
        needed = len(voters) // 2 + 1 - own_votes
        if needed and not ranks[needed - 1][0]:
            needed = len(ranks)  # No majority has confirmed this leader yet.
        return [name for _, _, name in ranks], needed
