"""Holds back an operation until all replicas know its rules (`zmqim.chat.later_rules`)."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from zmqim.chat.channels import has_optional_plain_id
from zmqim.chat.encoding import Operation, encode
from zmqim.chat.features.deletions.model import DeleteMessages, DropHashes
from zmqim.chat.later_rules import CREATING, LATER_RULES_VERSION, needs_later_rules
from zmqim.layout import CHAT_LEVEL
from zmqim.raft.groups import MultiRaft
from zmqim.storage.partition.partition import Partition


class RuleGate:
    """Raises the log version of a partition at the first operation that needs this."""

    def __init__(self, multi_raft: MultiRaft) -> None:
        self.outdated: Callable[[int], Sequence[str]] | None = None
        """Returns the processes that lack a feature level."""
        self._multi_raft = multi_raft
        self._raised_in: dict[int, int] = {}
        """By partition: the term in which this storage has proposed the higher version."""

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

    def _raise_version(self, replica: Partition, wall_ms: int) -> bool:
        is_proposed = self._raised_in.get(replica.partition) == replica.raft.term
        if is_proposed or replica.state.version.number >= LATER_RULES_VERSION:
            return True
        if not replica.may_log(DropHashes, self._multi_raft):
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
