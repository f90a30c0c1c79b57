"""The entrance of a listener: it accepts connections, and does the TLS handshake of `wss://`,
`https://` and `wkproto+tls://`. If the topology says so, connections begin with a PROXY header.

The library aiofastnet does the handshakes. A server of this library keeps the certificate with
which the server started. So a renewed certificate gets new servers on the same sockets, and the old
servers accept no more connections. Open connections go on, and the new servers accept the
connections that wait in the kernel.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, Final, Protocol

from zmqim import limits
from zmqim.base.system.tasks import raise_error_of
from zmqim.gateway.listeners.bounded_socket import BoundedSocket, Places
from zmqim.gateway.listeners.certificate import POLL_SECONDS, CertificateFiles, CertificateWatch
from zmqim.gateway.listeners.client_protocols import CLOSE_GRACE_SECONDS
from zmqim.gateway.listeners.proxied_socket import ProxiedSocket, ProxyRules
from zmqim.gateway.plugin import GatewayPort

RECORD_BUFFER_BYTES: Final = 17 * limits.KB
"""Size of the two buffers of a connection with TLS. Each holds one TLS record of the largest size.
The default of aiofastnet would cost half a megabyte per connection."""


class Server(Protocol):
    """A server that accepts connections: an `asyncio.Server` or a `ListenerServers`."""

    @property
    def sockets(self) -> Sequence[Any]:
        """The listening sockets."""

    def close(self) -> None:
        """Accept no more connections. The open ones continue."""


Serve = Callable[..., Awaitable[Server]]
"""Starts a server on a `BoundedSocket`. With TLS, its further arguments are those of
`aiofastnet.create_server` about TLS."""


def needs_entrance(settings: Mapping[str, str]) -> bool:
    """Return True if a listener has TLS or gets PROXY headers. Any other listener may also use the
    plain servers of the event loop."""
    return not settings.keys().isdisjoint(("tls_cert", "proxy_protocol"))


class ListenerServers:
    """The servers of one listener, one for each of its sockets."""

    def __init__(
        self, url: str, port: GatewayPort, settings: Mapping[str, str], serve: Serve
    ) -> None:
        """Load the certificate if the listener has one. Raise `UsageError` if that is not
        possible."""
        self._port = port
        self._serve = serve
        self._rules = ProxyRules(url, port) if "proxy_protocol" in settings else None
        self._watch: CertificateWatch | None = None
        if "tls_cert" in settings:
            self._watch = CertificateWatch(url, port, CertificateFiles(settings))
        self._sockets: list[BoundedSocket] = []
        self._servers: list[Server] = []
        self._renewal: asyncio.Task[None] | None = None

    async def open(self, bound: Sequence[socket.socket], places: Places) -> None:
        """Start a server on each bound socket, and begin to watch for a renewed certificate.
        `places` counts the connections, and decides when to turn new ones away."""
        rules = self._rules
        self._sockets = [
            ProxiedSocket(one, places, rules) if rules else BoundedSocket(one, places)
            for one in bound
        ]
        self._servers = [await self._server_on(one) for one in self._sockets]
        if self._watch is not None:
            self._renewal = asyncio.create_task(self._renew_for_ever(self._watch))
            self._renewal.add_done_callback(raise_error_of)

    @property
    def sockets(self) -> Sequence[BoundedSocket]:
        """The listening sockets."""
        return self._sockets

    def close(self) -> None:
        """Accept no more connections. The open ones continue."""
        if self._renewal is not None:
            self._renewal.cancel()
        for server in self._servers:
            server.close()

    async def _server_on(self, listening: BoundedSocket) -> Server:
        """Start a server on a listening socket, with the present certificate if the listener has
        TLS."""
        if self._watch is None:
            return await self._serve(listening)
        return await self._serve(
            listening,
            ssl=self._watch.certificate.context,
            ssl_handshake_timeout=limits.CONNECT_DEADLINE_MS / 1000,
            ssl_shutdown_timeout=CLOSE_GRACE_SECONDS,
            ssl_incoming_bio_size=RECORD_BUFFER_BYTES,
            ssl_outgoing_bio_size=RECORD_BUFFER_BYTES,
        )

    async def _renew_for_ever(self, watch: CertificateWatch) -> None:
        """Poll the certificate's files, and replace the servers after each renewal."""
        served = watch.certificate
        while True:
            await asyncio.sleep(POLL_SECONDS)
            watch.poll()
            if watch.certificate is not served:
                renewed = watch.certificate
                try:
                    await self._replace_servers()
                except OSError as error:  # For example too many open files.
                    self._port.context.logger.warning(
                        "a renewed certificate is not used yet: the gateway tries again",
                        reason=error.strerror,
                    )
                else:
                    served = renewed

    async def _replace_servers(self) -> None:
        """Start new servers with the present certificate, and close the old ones."""
        for place, (listening, server) in enumerate(zip(self._sockets, self._servers, strict=True)):
            successor = listening.successor()
            self._servers[place] = await self._server_on(successor)
            self._sockets[place] = successor
            asyncio.get_running_loop().remove_reader(listening.fileno())
            await asyncio.sleep(0)  # The old server begins the handshakes that it accepted before.
            server.close()
