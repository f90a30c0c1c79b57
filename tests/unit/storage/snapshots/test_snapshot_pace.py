"""A snapshot is slow if the replica only moves, and fast if its partition lacks a copy."""

from __future__ import annotations

import pytest
from storage_trio import ONE, THREE, TWO, Trio
from storage_world import ROUTER, ack_of, message

from zmqim.limits import SNAPSHOT_BYTES_PER_SECOND
from zmqim.raft.config import Step, StepKind
from zmqim.storage.sizes import Sizes
from zmqim.storage.snapshots import sender

SIZES = Sizes(entries_kept=4, chunk_rows=5, rows_wait_ms=0)
MESSAGES = 40
SLOW_MS = 5_000
"""A slow snapshot takes longer than this here, and a fast one much less."""


@pytest.fixture(autouse=True)
def slow_moves(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a slow snapshot have ten rows a second."""
    monkeypatch.setattr(sender, "MOVED_ROW_BYTES", SNAPSHOT_BYTES_PER_SECOND // 10)


def talk(trio: Trio) -> None:
    """Store so many messages that the log loses its beginning."""
    for number in range(MESSAGES):
        trio.write(message("alice", "g", str(number)))
        trio[ONE].core.receive(trio.now, ROUTER, ack_of(0, 0, trio.group(ONE).raft.applied))


def started() -> Trio:
    trio = Trio(sizes=SIZES)
    trio.add("g", "alice")
    trio.until(trio.applied_alike)
    return trio


def with_one_voter() -> Trio:
    """Return storages whose partition has only its leader. The meta group then adds learners."""
    trio = started()
    talk(trio)
    raft = trio.group(ONE).raft
    for place in raft.config.voters[1:]:
        raft.change(Step(StepKind.REMOVE, raft.conf_id, place), set(raft.places), trio.wall_ms)
        trio[ONE].core.multi_raft.touched.add(0)
        trio.until(lambda: raft.applied >= raft.conf_id)
    return trio


def snapshot_ms(trio: Trio) -> int:
    """Return the time from the first rows of the partition until a storage has all of them."""
    leader = trio[ONE].core.snapshot_sender
    trio.until(lambda: 0 in leader.partitions)
    began = trio.now
    receivers = [trio[name].core.snapshot_receiver for name in (TWO, THREE)]
    trio.until(lambda: any(0 in one.partitions for one in receivers))
    trio.until(lambda: not any(0 in one.partitions for one in receivers))
    assert sum(one.counters["snapshots_installed"] for one in receivers)
    assert not any(one.counters["snapshots_abandoned"] for one in receivers)
    return trio.now - began


def test_a_learner_beside_voters_that_are_well_gets_its_rows_slowly() -> None:
    assert snapshot_ms(with_one_voter()) > SLOW_MS


def test_a_slow_snapshot_gets_fast_after_some_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sender, "MOVE_SLOWLY_MS", 1_000)
    assert 1_000 < snapshot_ms(with_one_voter()) < SLOW_MS


def test_a_voter_that_fell_behind_gets_its_rows_fast() -> None:
    trio = started()
    trio.crash(THREE)
    talk(trio)
    trio.boot(THREE)
    assert snapshot_ms(trio) < 1_000


def test_the_replacement_of_a_lost_disk_gets_its_rows_fast() -> None:
    trio = started()
    talk(trio)
    trio.lose_disk(THREE)
    trio.boot(THREE)
    assert snapshot_ms(trio) < 1_000
