"""`zmqim segment seal` removes old log entries, or says who still needs them."""

from __future__ import annotations

import pytest
from helpers.cores.storage_trio import NAMES, ONE, TWO, Trio
from helpers.cores.storage_world import GROUP, ROUTER, StorageWorld, ack_of, message, ring, user_key

from zmqim.chat.codes import EventType
from zmqim.chat.machine.rows.keys import Keys
from zmqim.chat.operations import STREAM_SETTING, AppendEvent, Follow, FollowerMoved, SendMessage
from zmqim.chat.queries import FollowQuery
from zmqim.chat.results import EventAppended, FollowedPage
from zmqim.replication.raft.entry import decode_entry
from zmqim.storage.partition.partition import FOLLOWED_ENTRIES_MAX
from zmqim.storage.segments.full_seal import FullSeal, Step
from zmqim.storage.sizes import GARBAGE_ROWS_MAX, Sizes
from zmqim.storage.snapshots.log_source import ArchivedLog

KEY = user_key("alice")
SECRET = b"a secret"


def _world_with_webhook() -> StorageWorld:
    """Return a storage whose webhook has reported the only message."""
    world = StorageWorld(ring(1))
    world.add("g", "alice")
    world.write(KEY, Follow("im"))
    world.send(SendMessage(GROUP, "g", "alice", "1", b"{}", setting=STREAM_SETTING))
    world.write(KEY, FollowerMoved("im", _page(world).upto))
    return world


def _add_event(world: StorageWorld) -> None:
    payload = b'{"kind":"text","delta":"%s"}' % SECRET
    event = AppendEvent(GROUP, "g", "alice", "1", 0, "e", EventType.DELTA, "main", payload)
    assert isinstance(world.write(KEY, event), EventAppended)
    assert SECRET in _log(world)


def _page(world: StorageWorld) -> FollowedPage:
    world.turn()
    page = world.query(KEY, FollowQuery("im", -1, 100))
    assert isinstance(page, FollowedPage)
    return page


def _log(world: StorageWorld) -> bytes:
    log = world.core.partitions[0].raft.log
    return b"".join(world.journal.read(0, log.first, log.last, 1 << 20))


def _seal(world: StorageWorld) -> object:
    """Seal everything, and return the readers for which the log stays."""
    raft = world.core.partitions[0].raft
    world.turn()
    world.receive(ack_of(0, raft.term, raft.last))
    seal = FullSeal(world.core, world.journal.shrink)
    seal.begin(world.now)
    for _ in range(1_000):
        world.turn(50)
        seal.go_on(world.now)
        if seal.state()["is_done"]:
            return seal.state()["log_kept_for"]
    raise AssertionError("the seal does not end")


def test_a_webhook_keeps_no_entries_that_it_does_not_report() -> None:
    world = _world_with_webhook()
    world.send(*[message("stranger", "g", "refused")] * (FOLLOWED_ENTRIES_MAX + 1))
    _add_event(world)
    assert _seal(world) == []
    assert SECRET not in _log(world)
    page = _page(world)
    assert (page.messages, page.lost_upto) == ([], 0)


def test_a_webhook_that_is_behind_keeps_its_messages_and_is_named() -> None:
    world = _world_with_webhook()
    _add_event(world)
    world.send(message("alice", "g", "2"))
    assert _seal(world) == ["webhook im"]
    assert SECRET not in _log(world)
    page = _page(world)
    assert ([row.sequence for row in page.messages], page.lost_upto) == ([2], 0)


def test_a_webhook_still_learns_of_its_gap() -> None:
    world = _world_with_webhook()
    world.send(*[message("stranger", "g", "refused")] * 3)
    world.turn()
    replica = world.core.partitions[0]
    lost = replica.raft.last - 1
    replica.raft.log.cut_before(decode_entry(world.journal.read(0, lost, lost, 1)[0]))
    _seal(world)
    assert _page(world).lost_upto == lost


@pytest.mark.parametrize("is_acknowledged", [True, False])
def test_a_follower_that_has_restarted_keeps_only_entries_whose_notices_are_open(
    is_acknowledged: bool,
) -> None:
    trio = Trio()
    trio.add("g", "ann")
    trio.write(message("ann", "g", "1"))
    raft = trio.group(ONE).raft
    if is_acknowledged:
        trio[ONE].core.receive(trio.now, ROUTER, ack_of(0, raft.term, raft.last))
    trio.write(SendMessage(GROUP, "g", "stranger", "refused", SECRET))
    trio.run(5_000)
    trio[TWO].core.settle()
    trio.turn(TWO)
    trio.crash(TWO)
    trio.boot(TWO)
    trio.run(1_000)

    seals = [FullSeal(trio[name].core, lambda: True) for name in NAMES]
    for seal in seals:
        seal.begin(trio.now)
    for _ in range(100):
        trio.run(50)
        for seal in seals:
            seal.go_on(trio.now)
    kept_for = [] if is_acknowledged else ["a router or storage"]
    assert [seal.state()["log_kept_for"] for seal in seals] == [kept_for] * 3
    assert all(seal.state()["is_done"] for seal in seals)


def test_an_archive_that_is_behind_is_named() -> None:
    world = _world_with_webhook()
    last = world.core.partitions[0].raft.last
    world.core.log_source.keep_after(world.now, [ArchivedLog(0, last, last)])
    _add_event(world)
    assert _seal(world) == ["zmqim backup follow"]


def test_a_seal_waits_for_the_rows_of_a_replaced_replica() -> None:
    world, dead = StorageWorld(ring(1)), Keys(0, 7)
    count = 100 * GARBAGE_ROWS_MAX
    world.rows.write([(dead.prefix + b"%d" % number, SECRET) for number in range(count)])
    world.restart()
    assert _seal(world) == []
    assert not world.rows.scan(dead.prefix, dead.stop)


def test_a_second_request_does_not_rely_on_the_space_that_the_first_gives_back() -> None:
    class SlowStores:
        calls = 0

        def shrink(self) -> bool:
            self.calls += 1
            return self.calls % 3 == 0

    world, stores = StorageWorld(ring(1)), SlowStores()
    seal = FullSeal(world.core, stores.shrink)
    seal.begin(world.now)
    for _ in range(1_000):
        world.turn(50)
        seal.go_on(world.now)
        if stores.calls == 1 and seal.state()["step"] == Step.SPACE.value:
            seal.begin(world.now)
            stores.calls += 1
    assert (seal.state()["is_done"], stores.calls) == (True, 6)


def test_a_seal_waits_for_a_backup_that_keeps_the_files_of_a_removed_replica() -> None:
    trio = Trio(sizes=Sizes(segment_bytes=300, seal_check_ms=60_000))
    trio.add("g", "alice")
    trio.write(message("alice", "g", "1", SECRET))
    trio[ONE].core.sealer.seal_all(trio.now)
    core = trio[TWO].core
    trio.until(lambda: bool(core.segments))
    core.backup.begin()
    trio.until(lambda: core.backup.is_open)
    core.held_replicas.give_up(0, trio.group(TWO).raft.replica)
    seal = FullSeal(core, trio[TWO].journal.shrink)
    seal.begin(trio.now)

    def is_done_soon() -> bool:
        for _ in range(40):
            trio.run(100)
            seal.go_on(trio.now)
        return seal.step is Step.DONE

    assert not is_done_soon()
    assert seal.state()["step"] == "the seal waits for a backup"
    core.backup.end()
    assert is_done_soon()
    assert not trio[TWO].segments.files


def test_a_seal_removes_the_files_of_a_snapshot_that_was_given_up() -> None:
    trio = Trio(sizes=Sizes(seal_check_ms=1_000))
    trio.add("g", "alice")
    trio.run(3_000)
    trio[TWO].segments.files[0, "000009-0123456789abcdef.segment"] = SECRET
    trio[TWO].core.sealer.seal_all(trio.now)
    trio.run(500)
    assert not trio[TWO].segments.files
