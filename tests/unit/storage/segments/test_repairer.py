"""Damaged parts of segments come from other storages. Until then nobody guesses what they hold."""

from __future__ import annotations

import asyncio
from pathlib import Path
from random import Random

import pytest
from helpers.cores.storage_trio import NAMES, ONE, THREE, TWO, Trio
from helpers.cores.storage_world import StorageWorld, message, result_of, ring
from helpers.cores.webhook_gateway import Gateway

from zmqim.bus.messages import ItemKind, OutcomeCode
from zmqim.chat.channels import route_key_of_channel
from zmqim.chat.codes import ChannelType, EventType, Reason
from zmqim.chat.encoding import encode
from zmqim.chat.machine.state import ChatState
from zmqim.chat.operations import AppendEvent, Expire, Follow, SendMessage
from zmqim.chat.queries import FollowQuery, HeadsQuery, HeadWanted, PartQuery, Together
from zmqim.chat.results import Answers, Rejected, Sent
from zmqim.chat.segments.layout import segment_name
from zmqim.chat.segments.numbers import PAGE_BYTES
from zmqim.chat.segments.segment import Segment
from zmqim.errors import SegmentDamaged
from zmqim.gateway.webhooks.events import stored_body
from zmqim.ids import NodeName
from zmqim.storage.disk.memory import MemorySegments
from zmqim.storage.partition.partition import PartitionReplica
from zmqim.storage.sizes import Sizes

pytestmark = [pytest.mark.slow, pytest.mark.compiled]

GROUP = ChannelType.GROUP
SIZES = Sizes(rows_wait_ms=0, seal_check_ms=100, entries_kept=20)
COUNT = 160
OTHER = "i"
"""A group in another partition than the group g."""


def flip(store: MemorySegments, offset: int) -> None:
    """Change a byte in the first segment of a storage."""
    key = min(store.files)
    damaged = bytearray(store.files[key])
    damaged[offset] ^= 1
    store.files[key] = bytes(damaged)


def pages_of(segment: Segment) -> list[int]:
    """Return the offsets of the pages of the number index."""
    return [at for at in range(segment.size) if segment.good_part(at, PAGE_BYTES)]


def segment_of(trio: Trio, name: NodeName) -> Segment:
    return trio.group(name).state.sealed.held[0]


def is_sealed(state: ChatState) -> bool:
    """Return True if all messages so far are in segments."""
    sealed = state.sealed
    return bool(sealed.held) and not sealed.sealing.high and sealed.is_settled


@pytest.fixture
def trio() -> Trio:
    """Return three storages with the same segment, which has several blocks."""
    random = Random(1)
    trio = Trio(sizes=SIZES)
    trio.repairs = True
    trio.add("g", "ann")
    for number in range(COUNT):
        trio.write(SendMessage(GROUP, "g", "ann", f"no-{number}", random.randbytes(1_000)))
    # A replica keeps the row of the last message that it knows while it seals. So all replicas must
    # know all messages first, to have the same rows.
    trio[ONE].core.sealer.seal_all(trio.now)
    trio.until(lambda: all(is_sealed(trio.group(name).state) for name in NAMES))
    assert segment_of(trio, ONE).block_count > 2
    return trio


@pytest.mark.promise("P8")
def test_copies_that_are_damaged_in_different_places_repair_each_other(trio: Trio) -> None:
    whole = dict(trio[ONE].segments.files)
    (page,) = pages_of(segment_of(trio, ONE))
    for name, offsets in (ONE, (1_000, page + 9)), (TWO, (80_000,)), (THREE, (140_000,)):
        for offset in offsets:
            flip(trio[name].segments, offset)
        parts = [part for part in segment_of(trio, name).check_parts() if not isinstance(part, int)]
        assert len(parts) == len(offsets)
        for fault, _, _ in parts:
            trio[name].core.repairer.begin(trio.now, fault)  # type: ignore[arg-type]
    trio.run(100)
    assert [trio[name].segments.files for name in NAMES] == [whole] * 3


@pytest.mark.promise("P3")
def test_followers_that_need_a_damaged_part_wait_for_it_and_find_the_repeat(trio: Trio) -> None:
    (page,) = pages_of(segment_of(trio, ONE))
    for name in (TWO, THREE):
        flip(trio[name].segments, page)
    again = trio.write(SendMessage(GROUP, "g", "ann", "no-7", b"other text"))
    assert isinstance(again, Rejected)
    trio.until(trio.applied_alike)
    assert trio[ONE].segments.files == trio[TWO].segments.files == trio[THREE].segments.files
    assert len(trio.digests()) == 1
    assert len({trio.group(name).state.applied.digest for name in NAMES}) == 1
    assert all(trio.group(name).raft.has_rows for name in NAMES)


@pytest.mark.promise("P3")
def test_a_leader_that_needs_a_damaged_part_answers_when_it_has_the_part(
    trio: Trio,
) -> None:
    (page,) = pages_of(segment_of(trio, ONE))
    flip(trio[ONE].segments, page)
    again = SendMessage(GROUP, "g", "ann", "no-7", b"other text")
    assert trio.answered(trio.put(ONE, again)).code == OutcomeCode.UNKNOWN
    trio.run(200)
    refused = trio.write(again)
    assert isinstance(refused, Rejected)
    assert refused.reason == Reason.IDEMPOTENCY_CONFLICT


def test_a_part_that_is_damaged_everywhere_stays_damaged_and_nobody_gives_up_a_file(
    trio: Trio,
) -> None:
    for name in NAMES:
        flip(trio[name].segments, 1_000)
    damaged = dict(trio[ONE].segments.files)
    core = trio[ONE].core
    ((fault, _, _),) = [
        one for one in segment_of(trio, ONE).check_parts() if isinstance(one, tuple)
    ]
    trio.repairs = False
    assert core.repairer.begin(trio.now, fault)  # type: ignore[arg-type]
    trio.run(100)
    ((about, verdict),) = core.take_verdicts()
    assert (about, verdict.value) == (fault, "nowhere")
    assert trio[ONE].segments.files == damaged


@pytest.mark.parametrize(("is_whole", "expected"), [(True, "elsewhere"), (False, "nowhere")])
def test_storages_that_have_merged_a_segment_can_replace_it_if_they_are_whole(
    trio: Trio, is_whole: bool, expected: str
) -> None:
    for name in TWO, THREE:
        if not is_whole:
            trio.group(name).state.sealed.damaged.add(1)
    path = Path(segment_of(trio, ONE).path).with_name("000099-00.segment")
    fault = SegmentDamaged("a merged segment", path=str(path), part=(100, 200))
    trio.repairs = False
    core = trio[ONE].core
    assert core.repairer.begin(trio.now, fault)
    trio.run(100)
    ((_, verdict),) = core.take_verdicts()
    assert verdict.value == expected


@pytest.fixture
def lone() -> StorageWorld:
    """Return a storage with one replica of two partitions. A segment has three pages in its number
    index."""
    world = StorageWorld(ring(2), sizes=SIZES._replace(segment_bytes=50_000))
    for channel in ("g", OTHER):
        world.add(channel, "ann")
    assert partition_of_group(world, "g") != partition_of_group(world, OTHER)
    world.send(*[message("ann", "g", f"no-{number}", b"x" * 50) for number in range(600)])
    state = world.core.partitions[partition_of_group(world, "g")].state
    for _ in range(2_000):
        if is_sealed(state):
            return world
        world.turn(20)
    raise AssertionError("the messages do not move into a segment")


def partition_of_group(world: StorageWorld, channel: str) -> int:
    return world.partition(route_key_of_channel(GROUP, channel))


def answered_parts(world: StorageWorld, *channels: str) -> list[bool]:
    """Read the heads of these groups in one bundle, and return which parts have an answer."""
    parts = [
        PartQuery(partition_of_group(world, one), HeadsQuery("ann", [HeadWanted(GROUP, one, 0)]))
        for one in channels
    ]
    key = route_key_of_channel(GROUP, channels[0])
    (outcome,) = world.outcomes(world.item(key, ItemKind.READ, encode(Together(parts))))
    answers = result_of(outcome)
    assert isinstance(answers, Answers)
    return [bool(body) for body in answers.results]


@pytest.mark.promise("P3")
def test_without_another_replica_only_messages_that_need_the_damaged_part_are_refused(
    lone: StorageWorld,
) -> None:
    sealed = lone.core.partitions[partition_of_group(lone, "g")].state.sealed
    first, *_ = pages_of(sealed.held[0])
    flip(lone.segments, first)
    key = route_key_of_channel(GROUP, "g")
    old = [message("ann", "g", f"no-{number}", b"x" * 50) for number in range(0, 600, 10)]
    codes = [lone.outcomes(lone.item(key, ItemKind.WRITE, encode(one)))[0].code for one in old]
    assert set(codes) == {OutcomeCode.DONE, OutcomeCode.UNAVAILABLE}
    assert lone.core.take_damages()
    sealed.damaged.add(sealed.held[0].info.number)  # As the auditor does.
    refused = [one for one, code in zip(old, codes, strict=True) if code != OutcomeCode.DONE]
    for result in lone.send(*refused):
        assert isinstance(result, Rejected)
        assert result.reason == Reason.SYSTEM_ERROR
    assert isinstance(lone.send(message("ann", "g", "new"))[0], Sent)
    assert isinstance(lone.send(message("ann", OTHER, "other"))[0], Sent)


@pytest.mark.promise("P3")
def test_a_logged_message_that_needs_a_damaged_part_stops_only_its_partition(
    lone: StorageWorld,
) -> None:
    number = partition_of_group(lone, "g")
    replica = lone.core.partitions[number]
    whole = dict(lone.segments.files)
    for page in pages_of(replica.state.sealed.held[0]):
        flip(lone.segments, page)
    # The leader found no damage before it logged this message.
    repeat = encode(message("ann", "g", "no-5", b"x" * 50))
    replica.raft.propose(repeat, lone.wall_ms)
    lone.core.multi_raft.touched.add(number)
    lone.turn()
    lone.turn()
    assert replica.fault is not None
    key = route_key_of_channel(GROUP, "g")
    again = lone.item(key, ItemKind.WRITE, repeat)
    assert lone.outcomes(again)[0].code == OutcomeCode.UNAVAILABLE
    assert isinstance(lone.send(message("ann", OTHER, "other"))[0], Sent)
    assert answered_parts(lone, OTHER, "g") == [True, False]
    lone.restart()
    assert isinstance(lone.send(message("ann", OTHER, "another"))[0], Sent)
    assert lone.core.partitions[number].fault is not None
    lone.segments.files.update(whole)
    lone.restart()
    sent = result_of(lone.outcomes(again)[0])
    assert isinstance(sent, Sent)
    assert (sent.sequence, sent.duplicate) == (6, True)


def damage_all_blocks(lone: StorageWorld) -> PartitionReplica:
    """Damage all sealed messages of the group g, and return their partition."""
    number = partition_of_group(lone, "g")
    for segment in lone.core.partitions[number].state.sealed.held:
        key = number, segment_name(segment.info)
        damaged = bytearray(lone.segments.files[key])
        for offset in range(segment.size):
            if segment.keys_at(offset)[0]:
                damaged[offset] ^= 1
        lone.segments.files[key] = bytes(damaged)
    # The new process has no blocks in memory.
    files, lone.segments = lone.segments.files, MemorySegments()
    lone.segments.files = files
    lone.restart()
    return lone.core.partitions[number]


@pytest.mark.promise("P3")
def test_an_event_that_needs_a_damaged_part_is_refused_before_it_is_logged(
    lone: StorageWorld,
) -> None:
    key = route_key_of_channel(GROUP, "g")
    sent = lone.send(message("ann", "g", "no-5", b"x" * 50))[0]
    assert isinstance(sent, Sent)
    replica = damage_all_blocks(lone)
    event = AppendEvent(GROUP, "g", "ann", "", sent.message_id, "e", EventType.OPEN, "main")
    outcome = lone.outcomes(lone.item(key, ItemKind.WRITE, encode(event)))[0]
    assert outcome.code == OutcomeCode.UNAVAILABLE
    assert replica.fault is None
    assert isinstance(lone.send(message("ann", "g", "new"))[0], Sent)


@pytest.mark.promise("P3")
def test_a_repeat_that_needs_damaged_old_messages_is_refused_before_it_is_logged(
    lone: StorageWorld,
) -> None:
    repeat = message("ann", "g", "new")
    sent = lone.send(repeat)[0]
    assert isinstance(sent, Sent)
    replica = damage_all_blocks(lone)
    replica.raft.propose(encode(Expire(((0, sent.hlc - 1),))), lone.wall_ms)
    lone.core.multi_raft.touched.add(replica.partition)
    lone.turn()
    assert replica.state.retention.expiry.highest
    key = route_key_of_channel(GROUP, "g")
    outcome = lone.outcomes(lone.item(key, ItemKind.WRITE, encode(repeat)))[0]
    assert outcome.code == OutcomeCode.UNAVAILABLE
    assert replica.fault is None
    assert isinstance(lone.send(message("ann", "g", "newer"))[0], Sent)


def test_a_webhook_gets_a_gap_for_a_message_that_nobody_can_repair(lone: StorageWorld) -> None:
    lone.write(route_key_of_channel(GROUP, "g"), Follow("im"))
    lone.send(message("ann", "g", "no-5", b"x" * 50))  # Only its segment knows it as a repeat.
    replica = damage_all_blocks(lone)
    lone.send(message("ann", "g", "new"))
    lone.turn()
    query = FollowQuery("im", -1, 100)
    with pytest.raises(SegmentDamaged):  # A repair may still come.
        replica.read_followed(lone.journal, query)
    sealed = replica.state.sealed
    sealed.damaged.update(one.info.number for one in sealed.held)  # As the auditor does.
    page = replica.read_followed(lone.journal, query)
    assert (len(page.messages), page.more) == (1, False)
    assert page.position < page.lost_from == page.lost_upto < page.upto


def test_a_retry_that_needs_a_corrupt_segment_ends_as_a_dead_letter(lone: StorageWorld) -> None:
    lone.send(message("ann", OTHER, "good", b"good"))
    rows = []
    for name in ("g", OTHER):
        state = lone.core.partitions[partition_of_group(lone, name)].state
        rows.append(state.messages.get(state.heads.find(GROUP, name), 1))
    body = stored_body(rows)
    damage_all_blocks(lone)
    gateway, pauses = Gateway(2, world=lone), iter(range(10))

    async def pause(seconds: float) -> None:
        assert next(pauses, None) is not None, "the webhook waits for ever"

    gateway.delivery._sleep = pause
    assert not asyncio.run(gateway.delivery.deliver("msg.notify", body, tries_max=3))
    assert gateway.texts() == ["good"]
    assert [one["channel_id"] for letter in gateway.buried for one in letter] == ["g"]
