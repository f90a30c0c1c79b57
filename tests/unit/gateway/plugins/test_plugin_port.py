"""The gateway corrects the `expire` of a plug-in's `Send`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, cast

import pytest

from zmqim.gateway.plugin_port import port_for
from zmqim.limits import EXPIRE_SECONDS_MAX
from zmqim.wkproto.packets import FromClient, Ping, Send


class Gateway:
    """Keeps the packets that it gets."""

    def packets(self, session: int, packets: Sequence[FromClient]) -> None:
        self.got = list(packets)


def handed_over(packet: FromClient) -> FromClient:
    gateway = Gateway()
    port_for(cast("Any", Gateway), cast("Any", gateway)).packets(1, [packet])
    [got] = gateway.got
    return got


def send(expire: int) -> Send:
    return Send(7, "n", "bob", 1, b"hi", expire=expire)


@pytest.mark.parametrize("packet", [Ping(), send(0), send(EXPIRE_SECONDS_MAX)])
def test_a_packet_that_fits_stays_as_it_is(packet: FromClient) -> None:
    assert handed_over(packet) is packet


@pytest.mark.parametrize(("given", "stored"), [(-1, 0), (2**32, 2**32 - 1), (2**64, 2**32 - 1)])
def test_an_expire_out_of_its_range_is_corrected_in_a_copy(given: int, stored: int) -> None:
    packet = send(expire=given)
    assert handed_over(packet) == send(expire=stored)
    assert packet.expire == given
