"""A backlog of sealing, as after an import, uses the spare time and shows its progress."""

import re

import pytest
from helpers.cores.storage_world import StorageWorld, message, ring

from zmqim.storage.segments import full_seal, sealer
from zmqim.storage.segments.full_seal import FullSeal
from zmqim.storage.sizes import Sizes

MESSAGES = 6_000
PAUSED_TURNS = 1_000
"""With the usual pauses, these messages need more turns of 1 ms than this."""


@pytest.fixture
def world(monkeypatch):
    """Return a storage whose messages fill some segments, and whose first round has just begun."""
    for module in (sealer, full_seal):
        monkeypatch.setattr(module, "LARGE_BACKLOG_BYTES", 500_000)
    world = StorageWorld(ring(1), sizes=Sizes(rows_wait_ms=0, segment_bytes=100_000))
    world.add("g", "ann")
    for start in range(0, MESSAGES, 100):
        world.send(*[message("ann", "g", str(n), bytes(100)) for n in range(start, start + 100)])
    assert not world.core.sealer.bytes_left()
    while not world.core.sealer.bytes_left():
        world.turn(100)
    return world


def turns_to_seal(world, each_turn=lambda: None):
    for turns in range(10_000):
        if not world.core.sealer.bytes_left():
            return turns
        each_turn()
        world.turn(1)
    raise AssertionError("the backlog stays")


def test_an_idle_storage_does_not_pause_for_long(world):
    assert turns_to_seal(world) < PAUSED_TURNS / 2


def test_a_storage_that_gets_messages_keeps_its_pauses(world):
    def send():
        world.send(message("ann", "g", f"at-{world.now}"))

    assert 2 * turns_to_seal(world, send) > PAUSED_TURNS  # A send has a turn of its own.


def test_a_restarted_storage_knows_its_backlog(world):
    whole = world.core.sealer.bytes_left()
    while len(world.core.segments) < 5:
        world.turn(1)
    world.restart()
    assert whole / 5 < world.core.sealer.bytes_left() < whole * 4 / 5


def test_the_status_shows_a_backlog_until_its_end(world):
    seal, notes = FullSeal(world.core, lambda: True), []

    def watch():
        seal.measure(world.now)
        notes.extend(seal.notes())

    turns = turns_to_seal(world, watch)
    pattern = r"messages move into segments: \d\.\d MB to seal \((\d+) %\)"
    percents = [int(re.fullmatch(pattern, note)[1]) for note in notes]
    assert (len(percents), percents[0]) == (turns, 0)
    assert percents == sorted(percents)
    assert percents[-1] > 90
    seal.measure(world.now)
    assert seal.notes() == []


def test_the_last_steps_of_a_seal_have_a_percentage(world):
    seal = FullSeal(world.core, lambda: True)
    seal.step = full_seal.Step.SPACE
    seal.measure_last_steps(0, ["1.ldb", "2.ldb"], 4)
    seal.measure_last_steps(60_000, ["2.ldb", "3.ldb"], 4)
    shown = "1 file written (25 %, about 3 minutes left)"
    assert (seal.notes(), seal.state()["backlog"]) == ([f"{seal.step.value}: {shown}"], shown)
    seal.step = full_seal.Step.INDEX
    seal.measure_last_steps(61_000, [], 4)
    seal.measure_last_steps(62_000, [], 1)
    assert seal.notes() == ["deleted words leave the search index: 1 file left (75 %)"]
    seal.step = full_seal.Step.DONE
    assert seal.notes() == []
