"""Partitions whose time is ahead go back to the true time, and everything works across the eras."""

from __future__ import annotations

import pytest
from helpers.cores.file_partition import FilePartition
from helpers.cores.storage_world import StorageWorld, key_of, message, user_key
from msgspec.structs import replace

from zmqim.base.system.checked_clock import Leap, Trust
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.features.files.model import CleanUp, SweepFiles
from zmqim.chat.features.gaps.model import GapPage, GapQuery
from zmqim.chat.features.messages.model import MessagesBy, MessagesFound, Sent
from zmqim.chat.features.partition.model import RaiseVersion, Rewind
from zmqim.chat.features.users.model import LogOut, NoteJwt, UserQuery, UserRow
from zmqim.chat.views.conversation_list import stamp_of_version, version_of
from zmqim.ids import ERA_MAX, era_of, later_id, ms_of, stamp_in_era
from zmqim.limits import DAY_MS, MINUTE_MS
from zmqim.storage.cluster.status import stamp_problems
from zmqim.storage.outbound.gaps import answer_gateway
from zmqim.storage.sizes import Sizes

GROUP = int(ChannelType.GROUP)
KEY = key_of(message("ann", "g", "0"))
TO_2100, TO_2250 = 27_400 * DAY_MS, 82_000 * DAY_MS
KEEPING = Sizes(rows_wait_ms=0, keep_ms=((0, 30 * DAY_MS),), day_ms=2_400, seal_check_ms=100)
pytestmark = pytest.mark.promise("P21")


def chatting(sizes: Sizes = Sizes(rows_wait_ms=0)) -> StorageWorld:
    world = StorageWorld(sizes=sizes)
    world.add("g", "ann", "bob")
    return world


def send(world: StorageWorld, ahead_ms: int = 0) -> Sent:
    """Send a message while the storage believes a clock that is `ahead_ms` ahead."""
    world.core.clock_changed(Trust(is_doubted=bool(ahead_ms)))  # The doubt prevents a rewind.
    world.wall_ms += ahead_ms
    (sent,) = world.send(message("ann", "g", str(world.request)))
    world.wall_ms -= ahead_ms
    world.core.clock_changed(Trust())
    assert isinstance(sent, Sent), sent
    return sent


def confirm(world: StorageWorld) -> None:
    world.core.clock_changed(Trust(may_rewind=True))
    world.finish_upgrade()
    world.core.clock_changed(Trust())


def found(world: StorageWorld, *sent: Sent) -> list[int]:
    """Return the sequences of those messages that the storage finds by their ids."""
    query = MessagesBy(GROUP, "g", "ann", message_ids=[one.message_id for one in sent])
    answer = world.query(KEY, query)
    assert isinstance(answer, MessagesFound)
    return [one.sequence for one in answer.messages]


def run(world: StorageWorld, days: int) -> None:
    world.wall_ms += days * DAY_MS
    for _ in range(30):
        world.turn(100)


@pytest.mark.parametrize("ahead_ms", [TO_2100, TO_2250])
def test_a_partition_beyond_the_range_of_ids_goes_back_by_itself(ahead_ms: int) -> None:
    world = chatting()
    sent = [send(world), send(world, ahead_ms), send(world, ahead_ms)]
    world.finish_upgrade()
    world.restart()
    sent += [send(world), send(world)]
    assert ms_of(sent[-1].hlc) == world.wall_ms
    assert sent[0].message_id < sent[3].message_id < sent[4].message_id < 2**63
    assert [one.hlc for one in sent] == sorted({one.hlc for one in sent})
    assert [found(world, one) for one in sent] == [[1], [2], [3], [4], [5]]
    assert {one.state.version.era for one in world.core.partitions.values()} == {1}


def test_a_partition_that_is_days_ahead_waits_for_a_confirmation_and_keeps_its_ids_rising() -> None:
    world = chatting()
    wrong = send(world, 3 * DAY_MS)
    world.finish_upgrade()
    assert ms_of(send(world).hlc) == ms_of(wrong.hlc)
    confirm(world)
    right = send(world)
    assert ms_of(right.hlc) == world.wall_ms
    assert right.message_id == wrong.message_id + 2
    assert found(world, wrong, right) == [1, 3]


def test_after_the_last_era_the_time_stands_still() -> None:
    world = chatting()
    for _ in range(ERA_MAX + 1):
        wrong = send(world, DAY_MS)
        confirm(world)
    assert (era_of(wrong.hlc), ms_of(send(world).hlc)) == (ERA_MAX, ms_of(wrong.hlc))
    (problem,) = stamp_problems(world.core.multi_raft, world.now, world.wall_ms)
    assert "cannot go back again" in problem


@pytest.mark.parametrize("minutes", [5, 15])
def test_status_asks_for_a_confirmation_only_if_it_helps(minutes: int) -> None:
    world = chatting()
    send(world, minutes * MINUTE_MS)
    (problem,) = stamp_problems(world.core.multi_raft, world.now, world.wall_ms)
    confirm(world)
    has_helped = not stamp_problems(world.core.multi_raft, world.now, world.wall_ms)
    assert ("zmqim clock confirm" in problem) == has_helped == (minutes > 10)


@pytest.mark.parametrize("offset_ms", [-MINUTE_MS, MINUTE_MS])
def test_a_late_logout_keeps_its_time_unless_that_is_in_the_future(offset_ms: int) -> None:
    world = chatting()
    world.finish_upgrade()
    began = world.wall_ms
    world.write(user_key("ann"), LogOut("ann", 0, at_ms=began + offset_ms))
    row = world.query(user_key("ann"), UserQuery("ann", 0))
    assert isinstance(row, UserRow)
    assert min(began, began + offset_ms) <= row.logout_ms <= min(world.wall_ms, began + offset_ms)


@pytest.mark.parametrize("ahead_ms", [MINUTE_MS, 100 * DAY_MS])
def test_a_logout_after_a_jwt_from_the_future_locks_out_for_minutes_at_most(ahead_ms: int) -> None:
    world = chatting()
    world.finish_upgrade()
    began = world.wall_ms
    world.write(user_key("ann"), NoteJwt("ann", began + ahead_ms))
    world.write(user_key("ann"), LogOut("ann", 0))
    row = world.query(user_key("ann"), UserQuery("ann", 0))
    assert isinstance(row, UserRow)
    assert began + MINUTE_MS <= row.logout_ms <= world.wall_ms + 2 * MINUTE_MS


def test_a_gateway_finds_the_pushes_that_it_missed_around_a_rewind() -> None:
    world = chatting()
    replica = world.core.partitions[world.partition(KEY)]
    places = [(send(world, ms).message_id, replica.raft.applied) for ms in (0, TO_2100, TO_2100)]
    world.finish_upgrade()
    places += [(send(world).message_id, replica.raft.applied) for _ in range(2)]
    assert later_id(places[2][0], places[3][0]) == places[3][0]
    for sequence, (message_id, index) in enumerate(places[1:4], 2):
        query = GapQuery(index, places[4][1], message_id, places[4][0])
        for one in (query, replace(query, after_channel=b"\0")):  # From the log, and from the rows.
            page = answer_gateway(world.now, replica, world.journal, one)
            assert isinstance(page, GapPage)
            missed = [number for run in page.runs for number in range(run.first, run.last + 1)]
            assert missed == list(range(sequence + 1, 6))


def test_a_logout_in_a_wrong_future_ends_only_the_jwts_from_before_the_rewind() -> None:
    def logout_ms(flag: int = 0) -> int:
        row = world.query(user_key("ann"), UserQuery("ann", flag))
        assert isinstance(row, UserRow)
        return row.logout_ms

    world = chatting()
    world.finish_upgrade()
    began = world.wall_ms
    world.wall_ms += 3 * DAY_MS
    world.write(user_key("ann"), LogOut("ann", 0))
    world.wall_ms -= 3 * DAY_MS
    world.write(user_key("ann"), LogOut("ann", 1))
    assert logout_ms(1) == world.wall_ms - 1, "a logout after the correction needs no rewind"
    confirm(world)
    assert began < logout_ms() < world.wall_ms
    world.write(user_key("ann"), LogOut("ann", 0))
    assert logout_ms() == world.wall_ms - 1


def test_retention_removes_the_messages_of_each_era_at_their_time() -> None:
    world = chatting(KEEPING)
    old = send(world)
    run(world, 10)
    wrong = send(world, TO_2100)
    world.finish_upgrade()
    run(world, 10)
    new = send(world)
    kept = []
    for days in (9, 2, 10, 10):
        run(world, days)
        kept.append(found(world, old, wrong, new))
    assert kept == [[1, 2, 3], [2, 3], [3], []]


def test_retention_waits_a_week_after_a_leap() -> None:
    world = chatting(KEEPING)
    sent = send(world)
    world.wall_ms += 90 * DAY_MS
    world.core.clock_changed(Trust(leaps=(Leap(90 * DAY_MS, world.wall_ms, False),)))
    run(world, 6)
    assert found(world, sent) == [1]
    run(world, 1)
    assert found(world, sent) == []


def test_the_leader_keeps_a_leap_out_of_a_sweep_of_files() -> None:
    world = chatting()
    world.core.clock_changed(Trust(leaps=(Leap(DAY_MS, world.wall_ms, False),)))
    world.write(KEY, SweepFiles([]))
    log = world.core.partitions[world.partition(KEY)].raft.log
    (body,) = world.journal.read(world.partition(KEY), log.last, log.last, 1_000)
    assert body.endswith(encode(SweepFiles([], world.wall_ms - DAY_MS)))


def test_a_file_outlives_a_wrong_leap_and_its_rewind_and_then_ends_at_its_time() -> None:
    partition = FilePartition()
    partition.apply(RaiseVersion(5))
    file_id = partition.upload()
    partition.send(expire=86_400)
    right_ms = ms_of(partition.hlc)
    assert partition.apply(SweepFiles([], right_ms), ms=3 * DAY_MS) == CleanUp([], False)
    partition.hlc = stamp_in_era(1, right_ms)
    partition.apply(Rewind())
    unsent = partition.upload(number="2")
    assert (partition.clean_up(), partition.served()) == ([], [file_id, unsent])
    partition.wait(2 * DAY_MS)
    assert partition.clean_up() == [file_id, unsent]


@pytest.mark.parametrize("era", [0, 1, ERA_MAX])
def test_the_version_of_a_conversation_keeps_its_era_in_javascript(era: int) -> None:
    stamp = stamp_in_era(era, 1_800_000_000_123)
    version = version_of(stamp + 5)
    assert int(float(version)) == version < 2**59
    assert stamp_of_version(version) == stamp
    if era:
        assert stamp_of_version(version - 8) == stamp_of_version(version + 8) == stamp
