"""Reports share their acknowledgements, because each router sends one for each login."""

from __future__ import annotations

import pytest
from helpers.cores.gateway_rig import Rig, messages

from zmqim import limits
from zmqim.bus.messages import DeliverAck, PushReport


def acks(effects) -> list[int]:
    return [one.frame for one in messages(effects) if isinstance(one, DeliverAck)]


def report(rig: Rig, frame: int) -> list[int]:
    """Send a report, and return the acknowledgements of this turn."""
    rig.frame = frame
    rig.receive(PushReport(frame, [], [], [], False, False, []))
    return acks(rig.turn())


@pytest.fixture
def rig() -> Rig:
    """A gateway that has got three reports, and has acknowledged none."""
    rig = Rig()
    rig.up()
    assert [report(rig, frame) for frame in (1, 2, 3)] == [[], [], []]
    return rig


def test_one_acknowledgement_leaves_before_the_router_repeats_a_report(rig: Rig) -> None:
    assert acks(rig.advance(limits.REQUEST_RETRY_MS - 200)) == [3]
    assert report(rig, 4) == []
    assert acks(rig.advance(limits.REQUEST_RETRY_MS - 200)) == [4]


def test_a_delivery_is_acknowledged_at_once_with_the_reports(rig: Rig) -> None:
    rig.push(1, [])
    assert acks(rig.turn()) == [4]
    assert acks(rig.advance(limits.REQUEST_RETRY_MS)) == []


def test_a_repeated_report_is_acknowledged_at_once(rig: Rig) -> None:
    assert report(rig, 1) == [3]
