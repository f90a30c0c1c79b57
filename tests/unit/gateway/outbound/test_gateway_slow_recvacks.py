"""The gateway repeats nothing while RECVACKs advance. The Android SDK sends one each 100 ms."""

from __future__ import annotations

import pytest
from helpers.cores.gateway_rig import Rig, recvs, sequences

from zmqim.chat.codes import MessageFlag
from zmqim.gateway.outbound.redelivery import POSTPONED_MS_MAX
from zmqim.wkproto.packets import Recvack


@pytest.fixture
def rig():
    rig = Rig()
    rig.up()
    rig.open_session(1, "bob", version=4)
    return rig


def burst(rig, count):
    """Push small commands, and return their RECVs."""
    for sequence in range(1, count + 1):
        rig.push(sequence, [1], flags=int(MessageFlag.SYNC_ONCE))
    got = recvs(rig.turn(), 1)
    assert len(got) == count
    return got


def repeats_while_acknowledging(rig, got):
    repeated = []
    for recv in got:
        rig.acknowledge(1, recv)
        repeated += sequences(rig.advance(100), 1)
    return repeated


@pytest.mark.parametrize("count", [60, 100, 256])
def test_a_burst_of_commands_comes_once(rig, count):
    assert repeats_while_acknowledging(rig, burst(rig, count)) == []
    assert recvs(rig.advance(20_000), 1) == []


def test_recvacks_may_overtake_their_neighbours(rig):
    got = burst(rig, 200)
    mixed = [recv for first in range(0, 200, 4) for recv in reversed(got[first : first + 4])]
    assert repeats_while_acknowledging(rig, mixed) == []


def test_a_lost_message_is_repeated_while_later_ones_are_acknowledged(rig):
    assert repeats_while_acknowledging(rig, burst(rig, 100)[1:]) == [1]


def test_recvacks_of_unstored_messages_do_not_delay_a_repetition_for_ever(rig):
    burst(rig, 1)
    repeated = []
    for _ in range(POSTPONED_MS_MAX // 4_000 + 2):
        rig.packets(1, Recvack(7, 0))
        repeated += sequences(rig.advance(4_000), 1)
    assert repeated == [1]
