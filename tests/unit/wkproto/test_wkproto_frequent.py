"""The packets that plug-ins get behave like values, also when they are compiled."""

from __future__ import annotations

import copy
import pickle
from collections.abc import Callable

import pytest

from zmqim.wkproto.packets import Packet, Recv, Recvack, Send, Sendack

PACKETS = (
    Send(1, "no", "bob", 2, b"text", 3, 4, 5, "topic", "stream"),
    Sendack(1, 2, 3, 4, "no", 5),
    Recv(1, 2, 3, "alice", "bob", 4, "no", b"text", 5, 6, 7, "topic"),
    Recvack(1, 2, 3),
)


def through_pickle(packet: Packet) -> object:
    return pickle.loads(pickle.dumps(packet))


@pytest.mark.parametrize("packet", PACKETS, ids=lambda packet: type(packet).__name__)
@pytest.mark.parametrize("copy_of", [copy.copy, copy.deepcopy, through_pickle])
def test_a_copy_has_all_fields(packet: Packet, copy_of: Callable[[Packet], object]) -> None:
    copied = copy_of(packet)
    assert copied == packet
    assert copied is not packet


@pytest.mark.parametrize("is_view", [False, True])
def test_a_send_keeps_its_payload_when_the_listener_reuses_the_buffer(is_view: bool) -> None:
    buffer = bytearray(b"hello")
    send = Send(1, "", "bob", 1, memoryview(buffer) if is_view else buffer)
    buffer[:] = b"other"
    assert type(send.payload) is bytes
    assert send.payload == b"hello"


@pytest.mark.parametrize("payload", [5, [1, 2], "text", None])
def test_a_send_refuses_a_payload_that_is_no_buffer(payload: bytes) -> None:
    with pytest.raises(TypeError):
        Send(1, "", "bob", 1, payload)
