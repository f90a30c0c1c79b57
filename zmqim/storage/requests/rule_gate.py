"""Raises the log version of partitions, and holds back operations until all replicas know their
rules (`zmqim.chat.later_rules`).

A leader raises the version at the first of these moments (ADR 0027):

- In a cluster that was born with this version: before the first request.
- In an upgraded cluster: when no process runs an earlier version any more.
- When an operation needs the version, and all replicas know the version.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Final

from zmqim.chat.channels import has_optional_plain_id
from zmqim.chat.encoding import Operation, encode
from zmqim.chat.features.deletions.model import DeleteMessages, DropHashes
from zmqim.chat.later_rules import CREATING, LATER_RULES_VERSION, needs_later_rules
from zmqim.chat.schema.catalog import OPERATIONS
from zmqim.errors import WireError
from zmqim.layout import CHAT_LEVEL
from zmqim.raft.groups import MultiRaft
from zmqim.storage.partition.partition import Partition

LOOK_MS: Final = 200
"""Time between two looks for partitions with an earlier log version."""
UNHEARD_MS: Final = 10_000
"""Time after a storage's start in which a process that it has not heard counts as an old one."""


def has_later_log(replicas: Iterable[Partition]) -> bool:
    """Return True if one of the replicas has a log version that 0.2 does not know."""
    return any(one.state.version.number >= LATER_RULES_VERSION for one in replicas)


class RuleGate:
    """Decides when the partitions that this storage leads get the later log version."""

    def __init__(self, multi_raft: MultiRaft, now: int, born_with: int) -> None:
        """`born_with` is the log version that all storages knew at the birth of the cluster."""
        self.outdated: Callable[[int], Sequence[str]] | None = None
        """Returns the processes that lack a feature level."""
        self.unheard: Callable[[], Sequence[str]] | None = None
        """Returns the processes whose feature level is unknown."""
        self._multi_raft = multi_raft
        self._is_born_new = born_with >= LATER_RULES_VERSION
        self._started = now
        self._look_at = now
        self._raised_in: dict[int, int] = {}
        """By partition: the term in which this storage has proposed the higher version."""

    def raise_due(self, now: int, wall_ms: int, replicas: Iterable[Partition]) -> list[Partition]:
        """Propose the later version where it is due, and return these partitions."""
        if now < self._look_at:
            return []
        behind = [one for one in replicas if one.state.version.number < LATER_RULES_VERSION]
        self._look_at = now if behind and self._is_born_new else now + LOOK_MS
        led = [one for one in behind if one.raft.accepts and not self._is_raised(one)]
        if not led or not (self._is_born_new or self._is_upgraded(now)):
            return []
        return [one for one in led if not one.is_stuck and self._raise_version(one, wall_ms)]

    def admits(self, replica: Partition, operation: Operation) -> bool:
        """Return True if all replicas know this kind of operation. Raise `WireError` if the gateway
        must use the operations of 0.2 instead."""
        kind = OPERATIONS[type(operation)]
        if kind.log_version <= LATER_RULES_VERSION and self._is_raised(replica):
            return True
        if kind.has_fallback:
            # A leader of 0.2 words its refusal of an unknown tag in this way.
            raise WireError("not an operation: the log version is too low for the tag at `$[0]`")
        return replica.may_log(type(operation), self._multi_raft)

    def prepare(self, replica: Partition, wall_ms: int, operation: Operation) -> bool:
        """Make the log ready for the operation. Return False if a process may be too old."""
        if isinstance(operation, DeleteMessages):
            # Only the later rules count a deletion as a change. Beside 0.2 it works without them.
            self._raise_version(replica, wall_ms)
        if not needs_later_rules(operation):
            return True
        if self._misleads_old_routers(replica, operation):
            return False
        return self._raise_version(replica, wall_ms)

    def _is_upgraded(self, now: int) -> bool:
        if self.outdated is None or self.unheard is None or self.outdated(CHAT_LEVEL):
            return False
        return now - self._started >= UNHEARD_MS or not self.unheard()

    def _is_raised(self, replica: Partition) -> bool:
        """Return True if the next entry will be applied with the later version."""
        is_proposed = self._raised_in.get(replica.partition) == replica.raft.term
        return is_proposed or replica.state.version.number >= LATER_RULES_VERSION

    def _raise_version(self, replica: Partition, wall_ms: int) -> bool:
        if self._is_raised(replica):
            return True
        if not (self._is_born_new or replica.may_log(DropHashes, self._multi_raft)):
            return False
        replica.raft.propose(encode(DropHashes()), wall_ms)
        self._raised_in[replica.partition] = replica.raft.term
        return True

    def _misleads_old_routers(self, replica: Partition, operation: Operation) -> bool:
        # A router of 0.2 takes a plain id for a visitor or a community, and would push to them.
        if self.outdated is None or not isinstance(operation, CREATING):
            return False
        name = operation.channel_type, operation.channel_id
        if not has_optional_plain_id(*name):
            return False
        exists = replica.state.heads.find(*name).exists
        replica.state.heads.trim()
        return not exists and bool(self.outdated(CHAT_LEVEL))
