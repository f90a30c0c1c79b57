"""One request reads several partitions. Each part gets the answer that a single read would get."""

from __future__ import annotations

import pytest
from helpers.cores.storage_trio import ONE, THREE, TWO, Trio
from helpers.cores.storage_world import (
    StorageWorld,
    key_of,
    message,
    outcomes_in,
    result_of,
    ring,
)

from zmqim.bus.messages import ItemKind, Outcome, OutcomeCode, Propose
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.operations import AddMembers
from zmqim.chat.queries import (
    CommandsQuery,
    CommandsWanted,
    HeadsQuery,
    HeadWanted,
    PartQuery,
    Together,
)
from zmqim.chat.results import Answers, CommandsPage, HeadsPage, Sent, decode_result
from zmqim.limits import HEADS_PER_QUERY_MAX, PULL_BYTES_MAX, QUORUM_SILENCE_MS

GROUP = int(ChannelType.GROUP)


def part(partition: int, channel: str = "g") -> PartQuery:
    wanted = HeadWanted(GROUP, channel, 0, messages=1)
    return PartQuery(partition, HeadsQuery("ann", [wanted]))


def lasts(outcome: Outcome) -> list[int | None]:
    """Return the last sequence in each part of the answer; None for a part that was left out."""
    answers = result_of(outcome)
    assert isinstance(answers, Answers)
    assert answers.storage
    found: list[int | None] = []
    for body in answers.results:
        page = decode_result(body) if body else None
        assert page is None or isinstance(page, HeadsPage)
        found.append(page.heads[0].last_sequence if page else None)
    return found


def together(world: StorageWorld, *parts: PartQuery) -> Outcome:
    asked = encode(Together(list(parts)))
    (outcome,) = world.outcomes(world.item(b"\0x", ItemKind.READ, asked))
    return outcome


def test_a_lone_voter_answers_all_parts_at_once_except_for_partitions_it_does_not_hold() -> None:
    world = StorageWorld(ring(3, foreign=(2,)))
    channels = {world.partition(key_of(message("a", name, "1"))): name for name in "abcdefgh"}
    one, other = channels[0], channels[1]
    for name in (one, other, other):
        world.add(name, "ann")
    assert isinstance(world.send(message("ann", other, "1"))[0], Sent)
    asked = [part(0, one), part(2), part(1, other), part(9)]
    assert lasts(together(world, *asked)) == [0, None, 1, None]


def test_parts_see_earlier_writes_of_the_same_turn() -> None:
    world = StorageWorld(ring(1))
    world.add("g", "ann")
    send = message("ann", "g", "1")
    items = [
        world.item(key_of(send), ItemKind.WRITE, encode(send)),
        world.item(key_of(send), ItemKind.READ, encode(Together([part(0)]))),
    ]
    told = {outcome.request: outcome for outcome in world.outcomes(*items)}
    assert lasts(told[items[1].request]) == [1]


def test_commands_can_be_read_together_too() -> None:
    world = StorageWorld(ring(1))
    query = CommandsQuery([CommandsWanted(GROUP, "g", 0)])
    answers = result_of(together(world, PartQuery(0, query)))
    assert isinstance(answers, Answers)
    assert isinstance(decode_result(answers.results[0]), CommandsPage)


@pytest.mark.promise("P9")
@pytest.mark.parametrize("count", [0, HEADS_PER_QUERY_MAX // 2 + 1])
def test_a_part_without_channels_and_too_many_in_all_are_refused(count: int) -> None:
    world = StorageWorld(ring(1))
    query = HeadsQuery("ann", [HeadWanted(GROUP, str(number), 0) for number in range(count)])
    outcome = together(world, PartQuery(0, query), PartQuery(0, query))
    assert outcome.code == OutcomeCode.BAD_REQUEST


def test_answers_that_do_not_fit_are_left_out_but_never_the_first() -> None:
    world = StorageWorld(ring(1))
    world.add("g", "ann")
    world.send(*[message("ann", "g", str(n), bytes(PULL_BYTES_MAX // 64)) for n in range(64)])
    large = PartQuery(0, HeadsQuery("ann", [HeadWanted(GROUP, "g", 0, messages=64)]))
    world.receive(Propose([world.item(b"\0x", ItemKind.READ, encode(Together([large] * 3)))]))
    (outcome,) = [one for _ in range(4) for one in outcomes_in(world.turn())]
    assert lasts(outcome) == [64, None, None]


@pytest.mark.promise("P1")
def test_a_part_waits_until_a_majority_confirmed_its_leader() -> None:
    trio = Trio(2)
    for partition in (0, 1):
        trio.write(AddMembers(GROUP, trio.channel(partition), ["ann"]), partition)
        trio.write(message("ann", trio.channel(partition), "1"), partition)
    item = trio.ask(ONE, Together([part(number, trio.channel(number)) for number in (0, 1)]))
    trio.turn(ONE)
    assert trio.outcome(item) is None
    assert lasts(trio.answered(item)) == [1, 1]


@pytest.mark.promise("P1")
def test_a_storage_that_lost_a_leadership_leaves_the_parts_out() -> None:
    trio = Trio(2)
    for partition in (0, 1):
        trio.write(AddMembers(GROUP, trio.channel(partition), ["ann"]), partition)
    trio.cut(ONE)
    item = trio.ask(ONE, Together([part(number, trio.channel(number)) for number in (0, 1)]))
    trio.run(QUORUM_SILENCE_MS // 2)
    assert trio.outcome(item) is None
    assert lasts(trio.answered(item)) == [None, None]


@pytest.mark.promise("P1")
def test_a_leader_that_was_paused_answers_no_part_from_old_rows() -> None:
    trio = Trio(2)
    for partition in (0, 1):
        trio.write(AddMembers(GROUP, trio.channel(partition), ["ann"]), partition)
    trio.cut(ONE)
    item = trio.ask(ONE, Together([part(number, trio.channel(number)) for number in (0, 1)]))
    trio.turn(ONE)
    trio[ONE].is_stopped = True
    trio.until(lambda: trio.leader(0) in (TWO, THREE) and trio.leader(1) in (TWO, THREE))
    trio.write(message("ann", trio.channel(0), "1"), 0)
    trio.heal()
    trio[ONE].is_stopped = False
    assert lasts(trio.answered(item)) == [None, None]


def long_read() -> Together:
    wanted = [HeadWanted(GROUP, "g", 0)] * HEADS_PER_QUERY_MAX
    return Together([PartQuery(0, HeadsQuery("ann", wanted))])


def test_a_send_and_a_short_read_pass_the_long_reads_before_them() -> None:
    world = StorageWorld(ring(1))
    world.add("g", "ann")
    send = message("ann", "g", "1")
    reads = [world.item(b"\0x", ItemKind.READ, encode(long_read())) for _ in range(8)]
    short = world.item(b"\0x", ItemKind.READ, encode(Together([part(0)])))
    write = world.item(key_of(send), ItemKind.WRITE, encode(send))
    world.receive(Propose([*reads, short, write]))
    answered = [one.request for one in outcomes_in(world.turn())]
    assert {short.request, write.request} <= set(answered)
    assert reads[1].request not in answered
    while world.core.next_wake() == 0:
        answered += [one.request for one in outcomes_in(world.turn())]
    assert answered[-7:] == [one.request for one in reads[1:]]


def test_long_reads_that_one_round_confirms_are_all_answered() -> None:
    trio = Trio(1)
    trio.write(AddMembers(GROUP, "g", ["ann"]), 0)
    items = [trio.ask(ONE, long_read()) for _ in range(4)]
    assert [lasts(trio.answered(item)) for item in items] == [[0]] * 4
