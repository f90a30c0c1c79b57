"""Clients of WKProto 1 to 5 keep working when the sequence of a channel passes 32 bits."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Any

import pytest
from helpers.cores.gateway_rig import Rig, closed, connect_packet, send_packet, to_client

from zmqim import limits
from zmqim.gateway.listeners.client_protocols import Sharing, WkprotoClient
from zmqim.wkproto.codec import ClientCodec
from zmqim.wkproto.packets import Connack, FromClient, FromServer, Recv, Sendack

LAST = 2**32 - 1


class Wire:
    """Ada's session in a core, with the codecs of both ends. It is also the listener's port."""

    def __init__(self, version: int) -> None:
        self.rig = Rig()
        self.rig.up()
        self.rig.open_session(1, "ada", version=version)
        self._codec = ClientCodec(bytes(range(32)), version)
        port: Any = self
        self._client = WkprotoClient(port, Sharing())
        self._client.session = 1
        connect = connect_packet("ada", version=version, client_key=self._codec.client_key)
        self._is_open = False
        self._client.take(self._codec.encode([connect]))
        self._codec.feed(b"".join(self._client.frames_of([Connack(1, 0, 1)])))
        self._is_open = True

    def packets(self, session: int, packets: Sequence[FromClient]) -> None:
        if self._is_open:
            self.rig.packets(session, *packets)

    def count(self, counter: str, by: int = 1) -> None:
        self.rig.core.counters.count(counter, by)

    def read(self) -> list[FromServer]:
        """End the turn, and return the packets that the client reads."""
        effects = self.rig.turn()
        assert closed(effects) == {}

        async def frames() -> list[bytes]:
            return self._client.frames_of(to_client(effects, 1))

        return self._codec.feed(b"".join(asyncio.run(frames())))


@pytest.mark.parametrize(
    ("version", "answer"),
    [(5, Sendack(77, 1, 0, 27)), (6, Sendack(77, 1, LAST + 1, 1, "no-1"))],
)
def test_a_send_beyond_32_bits_gets_an_answer(version: int, answer: Sendack) -> None:
    wire = Wire(version)
    wire.rig.packets(1, send_packet("g", channel_type=2))
    wire.rig.turn()
    wire.rig.sent(wire.rig.asked[0], LAST + 1, 77)
    assert wire.read() == [answer]


def test_a_channel_beyond_32_bits_does_not_hold_up_other_messages() -> None:
    wire = Wire(5)
    for sequence in range(LAST, LAST + limits.UNACKED_PUSHES_MAX):
        wire.rig.push(sequence, [1])
    packets = wire.read()
    wire.rig.push(1, [1], channel_id="other")
    packets += wire.read()
    assert [one.message_seq for one in packets if isinstance(one, Recv)] == [LAST, 1]
    assert wire.rig.core.counters.read()["packets_without_form"] == limits.UNACKED_PUSHES_MAX - 1
