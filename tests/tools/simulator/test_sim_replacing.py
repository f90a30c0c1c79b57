"""Other storages replace one that stays away, and it gets its share again when it is back."""

from __future__ import annotations

from dataclasses import replace
from random import Random

import pytest
from helpers.cores.seeds import SMALL_PLAN

from tools.simulator import run as sim_run
from tools.simulator.cluster.faults import is_whole
from tools.simulator.cluster.nodes import Cores
from tools.simulator.plan import draw
from tools.simulator.run import Simulation, text_of
from tools.simulator.world import MS, SECOND
from zmqim.base.progress import Progress
from zmqim.ids import NodeName
from zmqim.replication.meta.next_layout import next_topology, paused
from zmqim.storage.cluster import meta_group
from zmqim.storage.cluster.description import notes
from zmqim.topology import parse

FOUR = NodeName("storage-4")
MINUTE_MS = 5_000
"""A short minute, so that the test takes little time."""


@pytest.mark.slow
@pytest.mark.plain_source
def test_a_storage_that_stays_away_is_replaced_until_it_is_back(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(meta_group, "MINUTE_MS", MINUTE_MS)
    drawn = draw(Random(1))
    plan = replace(drawn, storages=4, replicas=3, partitions=4, people=2, faults=(), groups=1)
    simulation = Simulation(5, Cores(), plan)
    text = "replace_after = 1\n" + text_of(plan, range(1, 5), 3)
    for node in simulation.everyone:
        node.topology = parse(text, "test.toml")
    simulation._set_up()
    four = next(node for node in simulation.storages if node.name == FOUR)
    others = [node for node in simulation.storages if node is not four]

    def holders() -> set[str]:
        cores = [core for node in others for core in node.core.multi_raft.cores.values()]
        return {place.name for core in cores for place in core.config.voters if core.serving}

    def status_says(words: str) -> bool:
        return any(words in note for node in others for note in notes(node.core, Progress(40, 9)))

    def pause(*, is_paused: bool) -> None:
        simulation.operator._propose(others[0], paused(others[0].topology, is_paused=is_paused))

    assert FOUR in holders()
    four.kill()
    assert not simulation._wait((MINUTE_MS - 1_000) * MS, lambda: FOUR not in holders())
    world = simulation.world
    assert world.run_until(world.now + 10 * SECOND, lambda: others[0].topology.version == 2)
    assert status_says("`zmqim apply --pause` stops the copies")
    pause(is_paused=True)
    assert simulation._wait(5 * SECOND, lambda: status_says("after `zmqim apply --resume`"))
    assert not status_says("--pause")
    pause(is_paused=False)
    assert simulation._wait(5 * SECOND, lambda: status_says("(40 %, less than a minute left)"))
    assert simulation._wait(30 * SECOND, lambda: FOUR not in holders() and is_whole(others))
    assert simulation._wait(5 * SECOND, lambda: status_says("hold its share until it runs"))
    assert not status_says("--pause")
    assert others[0].topology.layout is not None
    assert others[0].topology.layout.replaced == (FOUR,)
    four.start()
    assert simulation._wait(60 * SECOND, lambda: FOUR in holders() and is_whole([*others, four]))
    assert others[0].topology.layout.replaced == ()
    assert sim_run.check(simulation.history) == []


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


def _with_a_fourth_storage() -> Simulation:
    """Return a running cluster of three storages, in which storage-4 shall replace storage-1."""
    simulation = Simulation(0, Cores(), SMALL_PLAN)
    simulation._set_up()
    first, text = simulation.storages[0], text_of(SMALL_PLAN, range(2, 5), 3)
    simulation.operator._propose(first, next_topology(first.topology, text))
    return simulation


def test_a_router_that_was_dead_during_a_change_starts_with_the_new_description() -> None:
    simulation = _with_a_fourth_storage()
    router = simulation.routers[0]
    router.kill()
    assert simulation._wait(5 * SECOND, lambda: len(simulation.storages) == 4)
    router.start()
    assert FOUR in [one.name for one in router.endpoint.topology.storages]


@pytest.mark.plain_source
def test_a_learner_of_the_meta_group_reports_to_each_storage_that_may_lead(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A learner would not notice that its leader is gone."""
    simulation = _with_a_fourth_storage()
    world, storages = simulation.world, simulation.storages

    def learns_from_a_leader() -> bool:
        new = storages[-1]
        group = new.core.registry.group if new.name == FOUR and new.is_alive else None
        if group is None or group.raft.is_voter:
            return False
        return bool(new.core.multi_raft.leader_of(new.core.registry.number))

    assert world.run_until(world.now + 20 * SECOND, learns_from_a_leader)
    new, told = storages[-1], set()
    monkeypatch.setattr(new.core.registry, "_send", lambda now, wall, send: told.add(send.to))
    new.core.registry._tell_registrars(new.now(), new.wall(), meta_group.GroupReports([]))
    assert told >= {"storage-1", "storage-2", "storage-3"}
