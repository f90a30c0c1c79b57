"""The listening socket that turns connections away, and its addresses."""

from __future__ import annotations

import asyncio
import os
import resource
import socket

import pytest

from zmqim.gateway.budgets.addresses import AddressPlaces
from zmqim.gateway.listeners.bounded_socket import BoundedSocket, Places, bound_sockets


def listening(places: Places) -> BoundedSocket:
    return BoundedSocket(socket.create_server(("127.0.0.1", 0)), places)


def test_a_closed_connection_gives_its_place_back() -> None:
    turned_away: list[bool] = []
    places = Places(lambda: places.taken < 1, lambda: turned_away.append(True))
    with listening(places) as door:
        address = door.getsockname()
        with socket.create_connection(address), socket.create_connection(address) as second:
            first, _ = door.accept()
            with pytest.raises(ConnectionAbortedError):
                door.accept()
            assert second.recv(1) == b""
            assert (places.taken, turned_away) == (1, [True])
            first.close()
            first.close()
            assert places.taken == 0
        with socket.create_connection(address):
            third, _ = door.accept()
            third.close()


def test_without_a_free_file_the_connection_waits() -> None:
    places = Places(lambda: True, lambda: None)
    with listening(places) as door, socket.create_connection(door.getsockname()):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        free = os.dup(door.fileno())
        os.close(free)
        resource.setrlimit(resource.RLIMIT_NOFILE, (free, hard))
        try:
            with pytest.raises(BlockingIOError):
                door.accept()
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        accepted, _ = door.accept()
        accepted.close()


def test_addresses_of_a_family_that_the_kernel_lacks_are_left_out(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """`localhost` is also ::1, even if Linux was started with ipv6.disable=1."""
    here, *_ = socket.getaddrinfo("127.0.0.1", 0, type=socket.SOCK_STREAM)
    lacking = (socket.AF_IRDA, *here[1:])
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_, **__: [lacking, here])
    [found] = asyncio.run(bound_sockets("localhost", 0, 1))
    with found:
        assert found.family == socket.AF_INET


def test_a_taken_address_cannot_be_bound() -> None:
    async def scenario() -> None:
        [first] = await bound_sockets("127.0.0.1", 0, 1)
        with first, pytest.raises(OSError, match="in use"):
            await bound_sockets("127.0.0.1", first.getsockname()[1], 1)

    asyncio.run(scenario())


def test_an_address_has_few_connections_in_their_handshake() -> None:
    places = Places(lambda: True, lambda: None)
    places.handshakes = AddressPlaces(1, lambda address: False)
    with listening(places) as door:
        address = door.getsockname()
        with socket.create_connection(address), socket.create_connection(address):
            first, _ = door.accept()
            with pytest.raises(ConnectionAbortedError):
                door.accept()
            first.close()
        with socket.create_connection(address):
            door.accept()[0].close()
