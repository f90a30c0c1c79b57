"""An application that asks whether the content of the erased user has left the disks.

It sends the requests of `GET /user/erase`. After each answer "complete" it looks at the rows and
segments of the partition's leader.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final

from tools.simulator.checks.disks import contents_in
from tools.simulator.checks.history import Completed, ErasureSeen, History
from tools.simulator.cluster.nodes import Cluster, GatewayNode, StorageNode
from tools.simulator.users.api_user import ApiUser
from tools.simulator.users.applications.deleting import ERASED
from tools.simulator.users.calls import Steps, reading
from tools.simulator.world import MS
from zmqim.chat.channels import route_key_of_user
from zmqim.chat.queries import ErasureQuery
from zmqim.chat.results import Erasure
from zmqim.chat.schema.routing import keys_of_partitions
from zmqim.topology.ring.partitions import partition_of

PAUSE_US: Final = (20 * MS, 400 * MS)


class ErasurePoller(ApiUser):
    """One program for each partition."""

    def __init__(
        self,
        cluster: Cluster,
        history: History,
        gateways: Sequence[GatewayNode],
        leader_of: Callable[[int], StorageNode | None],
    ) -> None:
        super().__init__(cluster.world, history, gateways)
        self._keys = sorted(keys_of_partitions(cluster.ring.partitions).items())
        self._own = partition_of(route_key_of_user(ERASED), cluster.ring.partitions)
        self._leader_of = leader_of
        self._is_ending = False

    def live(self) -> None:
        """Ask all partitions again and again."""
        for partition, key in self._keys:
            self.calls.run(self._ask(partition, key))

    def end(self) -> None:
        """Stop at the next answer "complete" of each partition."""
        self._is_ending = True

    def _ask(self, partition: int, key: bytes) -> Steps:
        while True:
            began, is_last, before = self._world.now, self._is_ending, self._lead(partition)
            erasure = yield from reading(key, ErasureQuery(ERASED), Erasure)
            if partition == self._own:
                seen = ErasureSeen(began, self._world.now, erasure.was_erased)
                self._history.erasures_seen.append(seen)
            # The answer is about the leader that gave it.
            if not erasure.is_open and before is not None and before == self._lead(partition):
                leader = before[0]
                contents = frozenset(contents_in(leader.core.partitions[partition].state))
                self._history.completed.append(Completed(began, leader.name, contents))
                if is_last:
                    return
            yield self._random.randint(*PAUSE_US)

    def _lead(self, partition: int) -> tuple[StorageNode, int] | None:
        """Return the leader of a partition and its term."""
        leader = self._leader_of(partition)
        return None if leader is None else (leader, leader.core.partitions[partition].raft.term)
