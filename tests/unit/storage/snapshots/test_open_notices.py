"""The receiver of a snapshot does not lead while routers lack notices that it cannot make."""

from __future__ import annotations

from helpers.cores.storage_trio import ONE, THREE, TWO, Trio
from helpers.cores.storage_world import ROUTER, ack_of, message

from zmqim.limits import OPEN_NOTICES_MS_MAX
from zmqim.storage.sizes import Sizes


def acknowledge(trio: Trio) -> None:
    trio[ONE].core.receive(trio.now, ROUTER, ack_of(0, 0, trio.group(ONE).raft.applied))


def after_a_snapshot(*, loses_disk: bool) -> Trio:
    """Return storages of which THREE has just got a snapshot. No router has the newest message."""
    trio = Trio(sizes=Sizes(entries_kept=4, rows_wait_ms=0))
    trio.add("g", "alice")
    trio.crash(THREE)
    for number in range(40):
        acknowledge(trio)
        trio.write(message("alice", "g", str(number)))
    if loses_disk:
        trio.lose_disk(THREE)
    trio.boot(THREE)
    trio.until(lambda: trio.group(ONE).raft.log.first > 1)
    trio.until(lambda: 0 in trio[THREE].core.partitions and trio.group(THREE).raft.applied > 40)
    assert trio[THREE].core.counters["snapshots_installed"]
    return trio


def is_voter(trio: Trio) -> bool:
    return trio.group(ONE).raft.config.is_voter(trio.group(THREE).raft.replica)


def may_inherit(trio: Trio) -> bool:
    lead = trio.group(ONE).raft.lead
    assert lead is not None
    return lead.may_inherit(trio.group(THREE).raft.replica)


def test_a_learner_becomes_a_voter_when_a_router_has_taken_the_notices() -> None:
    trio = after_a_snapshot(loses_disk=True)
    trio.run(5_000)
    assert not is_voter(trio)
    acknowledge(trio)
    trio.run(3_000)
    assert is_voter(trio)


def test_a_learner_does_not_wait_for_a_router_for_ever() -> None:
    trio = after_a_snapshot(loses_disk=True)
    trio.run(OPEN_NOTICES_MS_MAX + 3_000)
    assert is_voter(trio)


def test_a_voter_gets_no_hand_over_until_a_router_has_taken_the_notices() -> None:
    trio = after_a_snapshot(loses_disk=False)
    trio.run(1_000)
    assert not may_inherit(trio)
    acknowledge(trio)
    trio.run(200)
    assert may_inherit(trio)


def test_a_voter_that_lost_only_its_rows_waits_too() -> None:
    trio = Trio(sizes=Sizes(rows_wait_ms=0))
    trio.add("g", "alice")
    trio.write(message("alice", "g", "no router has this"))
    trio.run(1_000)
    trio[THREE].core.held_replicas.lose_rows(trio.group(THREE))
    trio.until(lambda: trio[THREE].core.counters["snapshots_installed"] == 1)
    trio.run(1_000)
    assert trio.group(THREE).raft.log.first > trio.group(ONE).needed_here() + 1
    assert not may_inherit(trio)
    acknowledge(trio)
    trio.run(200)
    assert may_inherit(trio)


def test_a_voter_counts_for_commits_meanwhile() -> None:
    trio = after_a_snapshot(loses_disk=False)
    trio.crash(TWO)
    began = trio.now
    trio.write(message("alice", "g", "needs the receiver"))
    assert trio.now - began < 500
    assert not may_inherit(trio)
