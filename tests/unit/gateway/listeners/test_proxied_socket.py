"""The listening socket that reads PROXY headers."""

from __future__ import annotations

import asyncio
import socket
import struct
from types import SimpleNamespace
from typing import Any, cast

import pytest

from zmqim.gateway.listeners.bounded_socket import AcceptedSocket, Places
from zmqim.gateway.listeners.proxied_socket import ProxiedSocket, ProxyRules
from zmqim.gateway.plugin import GatewayPort


def test_a_client_may_reset_its_connection_at_any_moment(monkeypatch: pytest.MonkeyPatch) -> None:
    topology = SimpleNamespace(trusted_proxies=("127.0.0.1",))
    port = cast(GatewayPort, SimpleNamespace(context=SimpleNamespace(topology=topology)))
    name_of = AcceptedSocket.getpeername

    async def accepted() -> object:
        rules = ProxyRules("wkproto://127.0.0.1:5100", port)
        listening = socket.create_server(("127.0.0.1", 0))
        with ProxiedSocket(listening, Places(lambda: True, lambda: None), rules) as door:
            client = socket.create_connection(door.getsockname())
            client.sendall(b"PROXY UNKNOWN\r\n")

            def name_before_reset(connection: AcceptedSocket) -> Any:
                name = name_of(connection)
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                client.close()
                return name

            monkeypatch.setattr(AcceptedSocket, "getpeername", name_before_reset)
            connection, address = door.accept()
            connection.close()
            return address

    assert asyncio.run(accepted()) is None
