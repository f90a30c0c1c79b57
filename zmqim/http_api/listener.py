"""The listener for `http://HOST:PORT` and `https://HOST:PORT`.

Without TLS, its server starts when the first client connects. Until then the gateway needs 10 MB
less memory.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Mapping
from typing import TYPE_CHECKING, Final
from urllib.parse import urlsplit

from zmqim.errors import PortInUse
from zmqim.gateway.listeners.entrance import LateServer, Server, needs_entrance
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.page_files import page_files

if TYPE_CHECKING:
    from zmqim.http_api.http_server import HttpServer

BACKLOG: Final = 2_048


class HttpListener:
    """The gateway plug-in for the schemes ``http`` and ``https``."""

    def __init__(self, url: str, port: GatewayPort, settings: Mapping[str, str]) -> None:
        self._url = url
        self._port = port
        self._settings = settings
        self._bound = ""
        self._accepting: Server | None = None
        self._server: HttpServer | None = None

    @property
    def bound(self) -> str:
        """The ``host:port`` on which the listener accepts connections."""
        return self._bound

    async def start(self) -> None:
        """Bind the address and accept connections. Raise PortInUse if the address cannot be bound,
        and UsageError if the certificate cannot be used."""
        page_files()  # Read the pages before the operator can install another build.
        if needs_entrance(self._settings):
            self._server = _server_class()(self._url, self._port, self._settings)
        listening = _bind(self._url)
        host, number = listening.getsockname()[:2]
        self._bound = f"{host}:{number}"
        if self._server is None:
            self._accepting = LateServer(listening, self._serve)
        else:
            await self._server.start(listening)
            self._accepting = self._server

    async def _serve(self, listening: socket.socket) -> Server:
        # The import takes a thread, so that clients notice nothing.
        server = await asyncio.to_thread(_server_class)
        self._server = server(self._url, self._port, self._settings)
        await self._server.start(listening)
        return self._server

    def stop_accepting(self) -> None:
        """Accept no new connections. Open requests continue."""
        if self._accepting is not None:
            self._accepting.close()

    async def close(self) -> None:
        """Wait a few seconds until open requests have their answers."""
        self.stop_accepting()
        if self._server is not None:
            await self._server.wait_closed()


def _server_class() -> type[HttpServer]:
    from zmqim.http_api.http_server import HttpServer  # Imports uvicorn and all calls: 10 MB.

    return HttpServer


def _family_of(host: str) -> socket.AddressFamily:
    """Return IPv6 for a host that has only such addresses, and otherwise IPv4."""
    try:
        families = {found[0] for found in socket.getaddrinfo(host, 0, type=socket.SOCK_STREAM)}
    except OSError:
        return socket.AF_INET  # The bind then fails, and names the reason.
    return socket.AF_INET6 if families == {socket.AF_INET6} else socket.AF_INET


def _bind(url: str) -> socket.socket:
    parts = urlsplit(url)
    host = parts.hostname or "127.0.0.1"
    listening = socket.socket(_family_of(host), socket.SOCK_STREAM)
    listening.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    try:
        listening.bind((host, parts.port or 0))
        listening.listen(BACKLOG)  # Several sockets can be bound to a port. One can listen.
    except OSError as error:
        listening.close()
        raise PortInUse(
            f"{url} cannot be bound: {error.strerror}",
            hint="stop what listens there, or change the listener in the topology",
        ) from error
    return listening
