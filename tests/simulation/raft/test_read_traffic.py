"""A read costs the same frames in a small cluster and in a large one."""

from __future__ import annotations

import pytest
from helpers.cores.traffic import Traffic

from zmqim.raft.groups import MultiRaft
from zmqim.sim.world import MS

pytestmark = pytest.mark.slow

READS = 40


def heartbeats_of_a_read(storages: int) -> float:
    """Return the heartbeats of the log for each read, if no two reads share one."""
    traffic = Traffic(storages, gateways=1, routers=1)
    traffic.run(READS * 10 * MS)
    idle = traffic.frames["NodeHeartbeat"]
    traffic.reset()
    for number in range(READS):
        traffic.read(f"u{number}")
        traffic.run(10 * MS)
    assert traffic.answers == READS
    return (traffic.frames["NodeHeartbeat"] - idle) / READS


@pytest.mark.parametrize("storages", [3, 7])
def test_a_read_asks_only_one_follower_of_its_partition(storages: int) -> None:
    assert 0.5 < heartbeats_of_a_read(storages) < 1.5


@pytest.mark.plain_source
def test_a_read_that_asks_all_storages_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    take_asked = MultiRaft._take_asked

    def all_storages(groups: MultiRaft, now: int) -> set[str]:
        return {*take_asked(groups, now), *groups.peers.by_name}

    monkeypatch.setattr(MultiRaft, "_take_asked", all_storages)
    assert heartbeats_of_a_read(7) > 3
