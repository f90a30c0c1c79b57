"""A change restarts one process of the cluster at a time, and halts at its first failure."""

import pytest
from helpers.cores.rollout_world import BOTH, FAULTS, FIRST, GATEWAYS, RENAMED, TEXT, WORKERS, World

from zmqim.commands.parts.old_failures import NEXT_TRY_SECONDS_MAX, OldFailures
from zmqim.commands.parts.other_hosts import other_hosts
from zmqim.errors import EXIT_REFUSED
from zmqim.node.changes import rollout, turns
from zmqim.node.changes.board import FRESH_MS, PROPOSALS_MAX, Board, HostReport, Post
from zmqim.node.changes.unproven import UnprovenFile
from zmqim.node.folders import DataFolder


def seen_by_apply(world):
    view = world.board.take(world.now, Post(), world.topology, world.alive())
    return other_hosts(view, world.topology, "")


def play(seed):
    """Some hosts have a fault. The world itself asserts that no two processes are down."""
    world, fault = World(seed), FAULTS[seed % len(FAULTS)]
    broken = world.random.sample(sorted(world.hosts), world.random.randint(1, 3))
    for name in broken:
        world.hosts[name].fault = fault
    world.run(5)
    world.apply(world.random.choice([GATEWAYS, BOTH]), world.random.choice([1, 3_000, 20_000]))
    world.run(450 if fault == "hang" else 150)
    hit = [name for name in broken if f"g{name[1]}" in world.stopped]
    assert len(hit) == (fault != "check"), f"{world.stopped} stops too many, or too few"
    assert set(seen_by_apply(world).failures) == set(hit or broken)
    stopped = list(world.stopped)
    world.board = Board()  # The router restarts.
    world.run(40)
    assert world.stopped == stopped
    for host in world.hosts.values():
        host.fault = ""
    if world.random.random() < 0.5 and fault != "dead host":
        world.run(5)
        world.apply("", 3_000)
    world.run(180)
    assert world.is_done()
    assert seen_by_apply(world) == ({}, [], [])


@pytest.mark.parametrize("seed", range(len(FAULTS)))
def test_a_fault_stops_one_process_at_most_and_the_change_goes_on_without_it(seed):
    play(seed)


@pytest.mark.soak
def test_the_same_holds_for_many_seeds():
    for seed in range(len(FAULTS), 500):
        play(seed)


MISTAKES = {
    "hosts do not wait for each other": (turns.Turns, "obstacle", lambda it, now: ""),
    "a claim needs no answer": (turns.Turns, "take", lambda it, now: not it.obstacle(now)),
    "a silent host halts nothing": (turns, "failure_in", lambda it, _: it.report.failure),
    "a process that was ready once is good": (rollout, "SETTLE_MS", 0),
}


@pytest.mark.slow
@pytest.mark.parametrize("mistake", MISTAKES)
def test_the_seeds_find_a_planted_mistake(monkeypatch, mistake):
    monkeypatch.setattr(*MISTAKES[mistake])
    with pytest.raises(AssertionError, match="stops"):
        list(map(play, range(100)))


def test_a_host_that_is_down_holds_back_only_the_storages():
    world = World()
    world.run(5)
    world.hosts["h1"].is_up = False
    world.run(20)
    world.apply(BOTH)
    world.run(90)
    assert sorted(world.stopped) == ["g2", "g3"]
    failures, left, [unseen] = seen_by_apply(world)
    assert (failures, left[0]) == ({}, "h2 restarts no storage until these are back: s1")
    assert unseen.startswith("h1 is down")
    world.hosts["h1"].is_up = True
    world.run(120)
    assert world.is_done()


def test_a_host_without_reports_restarts_nothing_and_holds_nobody_back():
    world = World()
    world.hosts["h1"].posts = False
    world.run(5)
    world.apply(GATEWAYS)
    world.run(90)
    assert sorted(world.stopped) == ["g2", "g3"]


def test_a_process_that_had_failed_before_the_change_holds_no_restart_back():
    world = World()
    world.hosts["h1"].fault = "refusal"
    world.hosts["h1"].end("g1", EXIT_REFUSED)
    world.apply(GATEWAYS)
    world.run(90)
    assert sorted(world.stopped) == ["g2", "g3"]


def test_a_gateway_that_is_not_ready_gets_its_new_settings_first():
    world = World()
    host = world.hosts["h3"]
    host.fault = "hang"
    host.end("g3", 0)
    world.apply(BOTH)
    world.run(3)
    assert host.rollout.pending == ["s3"]


def test_a_new_supervisor_on_the_failed_host_keeps_the_halt():
    world = World()
    host = world.hosts["h1"]
    host.fault = "refusal"
    world.run(5)
    world.apply(GATEWAYS)
    world.run(60)
    host.rollout = rollout.Rollout(world.topology, "h1")
    host.rollout.resume(world.now, ["g1"])
    world.run(60)
    assert world.stopped[-1] == "g1"
    assert seen_by_apply(world).failures == {"h1": "g1 failed: it is broken."}


def halted(fault, tables="", text=TEXT):
    """Return a world after a change with which no gateway can run."""
    world = World()
    for host in world.hosts.values():
        host.fault = fault
    world.run(5)
    world.apply(tables, text=text)
    world.run(90)
    return world


def repair(world):
    for host in world.hosts.values():
        host.fault = ""


@pytest.mark.parametrize("text", [WORKERS, RENAMED], ids=["workers", "renamed"])
@pytest.mark.parametrize("fault", FAULTS)
def test_gateways_are_replaced_on_one_host_at_a_time(fault, text):
    world = halted(fault, text=text)
    assert len(world.stopped) == (fault != "check")
    repair(world)
    world.run(150)
    assert sorted(world.stopped) == ["g1", "g2", "g3"]
    assert world.is_done()


@pytest.mark.parametrize(("tables", "stops"), [("", 1), (GATEWAYS, 3)])
def test_a_gateway_that_returns_before_its_turn_restarts_only_for_new_settings(tables, stops):
    world = halted("refusal", text=RENAMED)
    repair(world)
    world.apply(tables)
    world.run(90)
    assert (len(world.stopped), world.is_done()) == (stops, True)


def test_added_workers_fail_on_one_host_only():
    world = halted("", text=WORKERS)
    for host in world.hosts.values():
        host.fault = "refusal"
    world.apply("", text=WORKERS.replace("workers = 2", "workers = 3"))
    world.run(60)
    assert len(seen_by_apply(world).failures) == 1


def test_a_removed_gateway_that_ends_before_its_turn_is_replaced_at_once():
    world = halted("check", text=RENAMED)
    world.hosts["h3"].fault = ""
    world.hosts["h3"].end("g3", EXIT_REFUSED)
    world.run(20)
    assert world.hosts["h3"].serving == {"s3", "r3", "gate3"}


def test_a_new_supervisor_blames_only_a_change_that_its_host_has_not_passed(tmp_path):
    world, data = halted("refusal", GATEWAYS), DataFolder(tmp_path)
    data.create()
    core = world.hosts["h1"].rollout
    for is_blamed in (True, False):
        UnprovenFile(data).keep(core.turns.change, core.unproven(world.now))
        assert UnprovenFile(data).has(core.turns.change, "g1") == is_blamed
        assert not UnprovenFile(data).has("another", "g1")
        repair(world)
        world.run(90)


@pytest.mark.parametrize("fault", ["check", "refusal", "crash"])
@pytest.mark.parametrize("is_repaired", [False, True])
def test_a_new_command_believes_a_failure_only_after_another_try(fault, is_repaired):
    world, old = halted(fault, GATEWAYS), OldFailures(0)
    core = next(host.rollout for host in world.hosts.values() if host.rollout.failure)
    assert not old.is_old(NEXT_TRY_SECONDS_MAX, core.report(world.now))
    if is_repaired:
        repair(world)
    believed = []
    for second in range(25):
        believed.append(not old.is_old(second, core.report(world.now)) and bool(core.failure))
        world.run(1)
    assert any(believed) != is_repaired


def test_a_board_keeps_only_known_hosts_and_few_fresh_proposals():
    board = Board()
    proposals = {str(number): "text" for number in range(2 * PROPOSALS_MAX)}
    view = board.take(0, Post(HostReport("stranger", 1, ""), proposals=proposals), FIRST, [])
    assert (view.entries, len(view.proposals)) == ({}, PROPOSALS_MAX)
    assert board.take(FRESH_MS, Post(), FIRST, []).proposals == {}
    assert "Invalid post" in board.answer(0, "[", FIRST, [])["error"]
