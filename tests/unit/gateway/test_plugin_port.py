"""A plug-in cannot hand over a message that receivers with WKProto could not get."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, cast

import pytest

from zmqim.chat.codes import Reason
from zmqim.gateway.plugin_port import port_for
from zmqim.limits import EXPIRE_SECONDS_MAX, STRING_BYTES_MAX
from zmqim.wkproto.packets import BadSend, FromClient, Ping, Send

LONGEST = "x" * STRING_BYTES_MAX


class Gateway:
    """Keeps the packets that it gets."""

    def packets(self, session: int, packets: Sequence[FromClient]) -> None:
        self.got = list(packets)


def handed_over(packet: FromClient) -> FromClient:
    gateway = Gateway()
    port_for(cast("Any", Gateway), cast("Any", gateway)).packets(1, [packet])
    [got] = gateway.got
    return got


def send(number: str = "n", topic: str = "", expire: int = 0) -> Send:
    return Send(7, number, "bob", 1, b"hi", expire=expire, topic=topic)


@pytest.mark.parametrize("packet", [Ping(), send(), send(LONGEST, LONGEST, EXPIRE_SECONDS_MAX)])
def test_a_packet_that_fits_stays_as_it_is(packet: FromClient) -> None:
    assert handed_over(packet) is packet


@pytest.mark.parametrize(("given", "stored"), [(-1, 0), (2**32, 2**32 - 1), (2**64, 2**32 - 1)])
def test_an_expire_out_of_its_range_is_corrected_in_a_copy(given: int, stored: int) -> None:
    packet = send(expire=given)
    assert handed_over(packet) == send(expire=stored)
    assert packet.expire == given


@pytest.mark.parametrize("packet", [send(number=LONGEST + "x"), send(topic="ä" * 20_000)])
def test_a_send_with_too_long_a_text_is_refused(packet: Send) -> None:
    assert handed_over(packet) == BadSend(7, packet.client_msg_no, Reason.PAYLOAD_DECODE_ERROR)
