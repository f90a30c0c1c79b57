"""Other storages replace a new storage that never starts."""

from __future__ import annotations

from dataclasses import replace
from random import Random

import pytest

from zmqim.meta.next_layout import next_topology
from zmqim.sim.cluster.faults import draw, is_whole
from zmqim.sim.cluster.nodes import Cores
from zmqim.sim.run import Simulation, text_of
from zmqim.sim.world import SECOND
from zmqim.storage.cluster import meta_group


@pytest.mark.plain_source
def test_a_storage_that_never_started_does_not_block_a_replacement(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(meta_group, "MINUTE_MS", 2_000)
    plan = replace(draw(Random(1)), storages=4, replicas=3, partitions=2, gateways=1, routers=1)
    simulation = Simulation(5, Cores(), plan)
    simulation._set_up()
    storages = simulation.storages
    text = "replace_after = 1\n" + text_of(plan, range(1, 6), 3)
    simulation.operator._propose(storages[0], next_topology(storages[0].topology, text))
    assert simulation.world.run_until(simulation.world.now + 5 * SECOND, lambda: len(storages) == 5)
    *others, dead, new = storages
    new.is_away = True
    dead.kill()

    def is_replaced() -> bool:
        layout = others[0].topology.layout
        return layout is not None and layout.replaced == (dead.name, new.name) and is_whole(others)

    assert simulation._wait(15 * SECOND, is_replaced)
    new.is_away = False
    new.start()
    assert simulation._wait(15 * SECOND, lambda: bool(new.core.multi_raft.cores))
