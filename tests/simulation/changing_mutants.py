"""Faults in the driver that moves replicas, and the check that must find each of them.

Each row of `MUTANTS` names a schedule: a run of the simulated cluster in which an operator makes
fixed changes. The faults exist only here, as patches of the product.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from random import Random

import msgspec
from raft_mutants import Directed, Mutant, Patch

from zmqim.bus.replication import Append
from zmqim.layout import joined, parted
from zmqim.meta import driver
from zmqim.meta.next_layout import next_topology
from zmqim.meta.state import MetaState
from zmqim.meta.steps import Observed, Wait, Wish, _surplus_wish, next_wish
from zmqim.raft import catch_up, progress
from zmqim.raft.catch_up import CatchUp
from zmqim.raft.leader import Lead
from zmqim.sim.cluster import operator
from zmqim.sim.cluster.faults import CALM, Plan, draw, draw_changing
from zmqim.sim.cluster.nodes import Cores
from zmqim.sim.cluster.operator import Operator
from zmqim.sim.run import Simulation, text_of
from zmqim.sim.world import SECOND
from zmqim.storage.snapshots import open_notices
from zmqim.topology import read_learned
from zmqim.topology_values import Topology

Change = Callable[[Topology], Topology]


class _Script(Operator):
    """Makes fixed changes, one each second."""

    changes: list[Change]

    def start(self) -> None:
        if self.changes:
            self._world.after(SECOND, self._change)

    def _next(self, present: Topology) -> Topology:
        return self.changes.pop(0)(present)


def _wrong(
    storages: int, replicas: int, changes: Sequence[tuple[int, ...] | None], last: tuple[int, ...]
) -> str:
    """Return the first violation of a run without faults, or an empty string.

    Each change has the numbers of the storages that the cluster should have. None undoes the change
    before it. `last` has the numbers of the storages at the end.
    """
    plan = replace(
        draw(Random(1)),
        storages=storages,
        replicas=replicas,
        partitions=2,
        people=2,
        groups=1,
        big_group=False,
        readers=False,
        faults=(),
        weather=CALM,
        changes=len(changes),
        safety_us=(len(changes) + 1) * SECOND,
    )

    # New replicas get all but the last entries slowly.
    plan = replace(plan, sizes=plan.sizes._replace(far_behind_entries=3))

    def change_to(numbers: tuple[int, ...] | None) -> Change:
        def change(present: Topology) -> Topology:
            if numbers is not None:
                return operator.next_topology(present, text_of(plan, numbers, replicas))
            assert present.layout is not None
            return operator.next_topology(present, present.layout.before)

        return change

    simulation = Simulation(1, Cores(), plan)
    simulation.operator.__class__ = _Script
    simulation.operator.changes = [change_to(one) for one in changes]  # type: ignore[attr-defined]
    violations = simulation.run().violations
    if violations:
        return violations[0]
    names = sorted(node.name for node in simulation.storages)
    is_right = names == [f"storage-{number}" for number in last]
    return "" if is_right else f"the cluster ends with {', '.join(names)}"


def a_storage_takes_the_place_of_another() -> str:
    return _wrong(3, 3, [(2, 3, 4)], (2, 3, 4))


def a_storage_leaves() -> str:
    return _wrong(4, 3, [(2, 3, 4)], (2, 3, 4))


def a_storage_that_leaves_is_called_back() -> str:
    return _wrong(3, 2, [(2, 3), None], (1, 2, 3))


def _wrong_without_sealing(seed: int, drawn: Callable[[Random], Plan]) -> str:
    """Return the first violation of a seed, or an empty string.

    No messages are sealed. So the run stays the same when the times of sealing change.
    """

    def without_sealing(random: Random) -> Plan:
        plan = drawn(random)
        return replace(plan, sizes=plan.sizes._replace(segment_bytes=1 << 30))

    return next(iter(Simulation(seed, Cores(), None, without_sealing).run().violations), "")


def the_log_overtakes_a_new_replica() -> str:
    return _wrong_without_sealing(
        45, lambda random: replace(draw_changing(random), short_logs=True)
    )


def a_new_replica_may_lead_while_no_router_has_the_notices() -> str:
    return _wrong_without_sealing(26803, draw_changing)


def removes_first(
    observed: Observed,
    wanted: Mapping[str, bytes],
    allocated: Mapping[bytes, int],
    live: Collection[bytes],
) -> Wish | Wait | None:
    """Remove a voter before the new voter has its copy."""
    surplus = _surplus_wish(observed, wanted)
    return surplus if isinstance(surplus, Wish) else next_wish(observed, wanted, allocated, live)


def holds_nothing(state: MetaState, name: str) -> bool:
    """Let a storage leave that still has replicas."""
    return False


def remembers_the_new_file(present: Topology, text: str) -> Topology:
    """Keep the changed file for an undo, and not the file before the change."""
    after = next_topology(present, text)
    assert after.layout is not None
    text = parted(text)[0]
    return read_learned(joined(text, msgspec.structs.replace(after.layout, before=text)))


def forgets_the_next_round(one: CatchUp, match: int, last: int, **_: bool) -> None:
    """Send a follower that is far behind one Append, and no more."""


_appends = Lead.appends


def keeps_streaming(lead: Lead, now: int, commit: int, linked: Collection[int]) -> list[Append]:
    """Go on streaming to a follower whose next entries are gone."""
    streaming = [one for one in lead.progress.values() if one.sending is progress.STREAMING]
    found = _appends(lead, now, commit, linked)
    for one in streaming:
        one.sending = progress.STREAMING
    return found


MUTANTS: tuple[Mutant, ...] = (
    Mutant(
        "the receiver of a snapshot leads without the open notices",
        "I-9",
        Directed(
            a_new_replica_may_lead_while_no_router_has_the_notices,
            (Patch(open_notices, "OPEN_NOTICES_MS_MAX", 0),),
        ),
    ),
    Mutant(
        "a replica that the log has overtaken gets no snapshot",
        "I-17 all changes are made",
        Directed(the_log_overtakes_a_new_replica, (Patch(Lead, "appends", keeps_streaming),)),
    ),
    Mutant(
        "a replica that is far behind never gets the other entries",
        "I-17 all changes are made",
        Directed(
            a_storage_takes_the_place_of_another,
            (
                Patch(progress, "CATCH_UP_BYTES", 1),
                Patch(catch_up, "CATCH_UP_BYTES", 1),
                Patch(CatchUp, "next_round", forgets_the_next_round),
            ),
        ),
    ),
    Mutant(
        "a replica is removed before its successor votes",
        "I-21 ",
        Directed(
            a_storage_takes_the_place_of_another, (Patch(driver, "next_wish", removes_first),)
        ),
    ),
    Mutant(
        "a storage leaves with replicas",
        "I-21 ",
        Directed(a_storage_leaves, (Patch(MetaState, "holds", holds_nothing),)),
    ),
    Mutant(
        "an undo does not call a storage back",
        "the cluster ends with storage-2, storage-3",
        Directed(
            a_storage_that_leaves_is_called_back,
            (Patch(operator, "next_topology", remembers_the_new_file),),
        ),
    ),
)
