"""A busy gateway gathers SENDs into waves, and holds none for long."""

from __future__ import annotations

import pytest
from helpers.cores.gateway_rig import Rig, submitted

from zmqim.gateway.inbound.waves import WAVE_MS_MAX, WAVE_SENDS_MIN, WAVES_MAX


@pytest.fixture
def rig() -> Rig:
    rig = Rig()
    rig.up("router-1")
    rig.open_session(1, "ada")
    return rig


@pytest.fixture
def holding(rig: Rig) -> Rig:
    """A gateway with as many unanswered waves as it allows, and two SENDs that gather."""
    for wave in range(WAVES_MAX):
        for number in range(WAVE_SENDS_MIN):
            rig.send(1, f"person-{wave}-{number}")
        assert len(submitted(rig.turn())) == WAVE_SENDS_MIN
    for number, payload in enumerate((b"first", b"second")):
        rig.send(1, "bob", payload, number)
        assert rig.turn() == []
    return rig


def test_a_quiet_gateway_holds_no_send(rig: Rig) -> None:
    for number in range(WAVE_SENDS_MIN):
        rig.send(1, f"person-{number}")
        assert len(submitted(rig.turn())) == 1


@pytest.mark.parametrize("wave", range(WAVES_MAX))
def test_gathered_sends_leave_in_order_when_any_wave_is_answered(holding: Rig, wave: int) -> None:
    last, *others = holding.asked[wave * WAVE_SENDS_MIN :][:WAVE_SENDS_MIN]
    for item in others:
        holding.sent(item, 1)
    assert submitted(holding.turn()) == []
    holding.sent(last, 1)
    assert [one.payload for one in submitted(holding.turn())] == [b"first", b"second"]


@pytest.mark.promise("P9")
def test_a_wave_without_answers_holds_other_sends_only_briefly(holding: Rig) -> None:
    assert submitted(holding.advance(WAVE_MS_MAX - 1)) == []
    assert holding.core.next_wake() == holding.now + 1
    assert [one.payload for one in submitted(holding.advance(1))] == [b"first", b"second"]


def test_the_gathered_sends_of_an_ended_session_do_not_leave(holding: Rig) -> None:
    holding.core.session_closed(holding.now, 1)
    assert submitted(holding.advance(WAVE_MS_MAX)) == []
    assert holding.core.in_flight == 0
