"""The items of many gateways travel to a storage together, and none waits for long."""

from __future__ import annotations

import pytest
from helpers.cores.router_rig import (
    GATEWAY_1,
    GATEWAY_2,
    RING_OF_THREE,
    STORAGE_1,
    STORAGE_2,
    Rig,
    to,
)

from zmqim.bus.messages import Item, Outcomes, Propose, Submit
from zmqim.router.proposals import PROPOSAL_ITEMS_MAX, PROPOSAL_WAIT_MS_MAX, WAIT_MS_PER_ITEM


def submit(*numbers: int) -> Submit:
    return Submit([Item(number, b"\x01key", 0, b"body") for number in numbers])


def proposed(sends) -> list[list[int]]:
    return [[item.request for item in one.items] for one in to(sends, STORAGE_1, Propose)]


@pytest.fixture
def holding() -> Rig:
    """A router whose storage owes an answer to one gateway, while two more items wait."""
    rig = Rig(RING_OF_THREE)
    assert proposed(rig.say(GATEWAY_1, submit(1))) == [[1]]
    assert rig.say(GATEWAY_2, submit(2)) == []
    assert rig.say(GATEWAY_1, submit(3)) == []
    return rig


def test_the_items_leave_in_one_frame_with_the_next_answer(holding: Rig) -> None:
    assert proposed(holding.say(STORAGE_2, Outcomes([]))) == []
    assert proposed(holding.say(STORAGE_1, Outcomes([]))) == [[2, 3]]


@pytest.mark.parametrize(("count", "wait"), [(1, WAIT_MS_PER_ITEM), (100, PROPOSAL_WAIT_MS_MAX)])
def test_items_leave_without_an_answer_after_a_short_time(count: int, wait: int) -> None:
    rig = Rig(RING_OF_THREE)
    began = rig.now
    rig.say(GATEWAY_1, submit(*range(count)))
    rig.say(GATEWAY_2, submit(200))
    assert proposed(rig.wait_until(proposed)) == [[200]]
    assert rig.now == began + wait


def test_many_items_leave_at_once(holding: Rig) -> None:
    numbers = list(range(4, PROPOSAL_ITEMS_MAX + 2))
    assert proposed(holding.say(GATEWAY_2, submit(*numbers))) == [[2, 3, *numbers]]


def test_an_item_of_a_storage_never_waits(holding: Rig) -> None:
    assert proposed(holding.say(STORAGE_2, submit(4))) == [[2, 3, 4]]


def test_the_items_go_back_to_the_bus_when_the_link_ends(holding: Rig) -> None:
    holding.core.peer_down(holding.now, STORAGE_1)
    assert proposed(holding.turn()) == [[2, 3]]


def test_a_single_gateway_never_waits() -> None:
    rig = Rig(RING_OF_THREE)
    assert [proposed(rig.say(GATEWAY_1, submit(one))) for one in (1, 2)] == [[[1]], [[2]]]


def test_nothing_waits_with_one_replica() -> None:
    rig = Rig()
    assert rig.say(GATEWAY_1, submit(1))
    assert rig.say(GATEWAY_2, submit(2))
