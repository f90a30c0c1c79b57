"""A gateway loads the libraries of a listener when the first client connects."""

from __future__ import annotations

import asyncio
import socket
import sys
from collections.abc import Awaitable, Callable
from configparser import ConfigParser

import pytest
from helpers.repository import ROOT

from zmqim.gateway.listeners.entrance import LateServer, Server
from zmqim.gateway.plugin import ENTRY_POINT_GROUP
from zmqim.gateway.plugin_search import SHIPPED_LISTENERS, make_listener

DEADLINE_SECONDS = 30


def test_the_gateway_knows_the_listeners_that_zmqim_ships() -> None:
    settings = ConfigParser()
    settings.read(ROOT / "setup.cfg")
    lines = settings["options.entry_points"][ENTRY_POINT_GROUP].strip().splitlines()
    assert dict(line.split(" = ") for line in lines) == SHIPPED_LISTENERS


def test_the_search_for_plugins_skips_a_folder_that_it_cannot_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # A name that is too long fails also for root.
    monkeypatch.setattr(sys, "path", [*sys.path, "/" + "x" * 300])
    assert make_listener("wkproto").__name__ == "WkprotoListener"


def late_server(start: Callable[[socket.socket], Awaitable[Server]]) -> LateServer:
    """Return a server on a free port that has no client yet."""
    return LateServer(socket.create_server(("127.0.0.1", 0)), start)


class Greeting(asyncio.Protocol):
    """Greets each client, and closes the connection."""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        transport.write(b"hello")
        transport.close()


async def greet(listening: socket.socket) -> Server:
    """Start a server that greets each client."""
    return await asyncio.get_running_loop().create_server(Greeting, sock=listening)


def test_the_first_client_starts_a_late_server_and_is_served() -> None:
    starts: list[socket.socket] = []

    async def start(listening: socket.socket) -> Server:
        starts.append(listening)
        return await greet(listening)

    async def greetings() -> list[bytes]:
        late = late_server(start)
        assert starts == []
        found = []
        async with asyncio.timeout(DEADLINE_SECONDS):
            for _ in range(2):
                reader, writer = await asyncio.open_connection(*late.sockets[0].getsockname())
                found.append(await reader.read())
                writer.close()
        late.close()
        return found

    assert asyncio.run(greetings()) == [b"hello", b"hello"]
    assert len(starts) == 1


def test_a_late_server_that_never_had_a_client_closes_its_socket() -> None:
    async def closed() -> int:
        late = late_server(greet)
        late.close()
        late.close()
        return int(late.sockets[0].fileno())

    assert asyncio.run(closed()) == -1


def test_a_late_server_that_is_closed_while_it_starts_accepts_no_client() -> None:
    async def closed() -> bool:
        begun, goes_on = asyncio.Event(), asyncio.Event()
        servers: list[asyncio.Server] = []

        async def start(listening: socket.socket) -> Server:
            begun.set()
            await goes_on.wait()
            servers.append(await asyncio.get_running_loop().create_server(Greeting, sock=listening))
            return servers[0]

        late = late_server(start)
        async with asyncio.timeout(DEADLINE_SECONDS):
            _, writer = await asyncio.open_connection(*late.sockets[0].getsockname())
            await begun.wait()
            late.close()
            goes_on.set()
            while not servers or servers[0].is_serving():
                await asyncio.sleep(0.01)
            writer.close()
        return True

    assert asyncio.run(closed())
