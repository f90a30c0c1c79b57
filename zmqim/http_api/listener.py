"""The listener for `http://HOST:PORT` and `https://HOST:PORT`.

For the manual:

## Connections and restarts

The gateway closes a connection after 2 minutes without a request. Let your client close idle
connections earlier, or a request can meet a closing connection. Behind a load balancer, raise the
listener's `idle_seconds`. `OPTIONS /` is a health check that needs no key.

A listener has up to 4,096 connections. When all are taken, it closes the one that has been idle for
the longest time. While seven eighths of them have open requests, further requests get
`unavailable`.

A gateway that stops or restarts closes its idle connections, and gives open requests 2.5 to 5 s.
Then a backend's read fails with `unavailable`, and any other request with `unknown_outcome`. Repeat
the request at another gateway, or after the restart.
"""

from __future__ import annotations

import asyncio
import select
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any, Final
from urllib.parse import urlsplit

import aiofastnet

from zmqim.base.system.process_limits import file_shares
from zmqim.errors import PortInUse
from zmqim.gateway.jobs.erasure.runner import ErasureJobs
from zmqim.gateway.listeners.bounded_socket import SHARED, BoundedSocket, bound_sockets
from zmqim.gateway.listeners.entrance import ListenerServers, Server
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.plugin_calls import CLOSE_SECONDS_MAX
from zmqim.gateway.secret_files import secret_of, watch_of
from zmqim.http_api.app import make_app
from zmqim.http_api.page_files import page_files
from zmqim.http_api.serving.call import error_response
from zmqim.http_api.serving.cors import WithCors
from zmqim.http_api.wire.connection import HTTP_PAUSE_MS_MAX, HttpConnection, HttpConnections
from zmqim.http_api.workers.load_history import LoadHistory
from zmqim.http_api.workers.siblings import Siblings
from zmqim.topology.http_settings import idle_ms_of, origins_of, wukongim_key_of

BACKLOG: Final = 2_048
DRAIN_SECONDS: Final = 5
"""Maximum time for open requests after a gateway begins to stop. When reached: HTTP 503.
Topic: http.

The time begins with `stop_accepting`.
"""
LAST_SECONDS: Final = CLOSE_SECONDS_MAX - 0.5
"""Maximum time for the last open requests before a listener closes. When reached: HTTP 503.
Topic: http.

`close` must end before the gateway goes on without this listener.
"""
LEAVE_SECONDS: Final = 0.5
"""Time for the last requests on the connections of a worker that stops."""
ABORT_SECONDS: Final = 0.2
"""Maximum time for clients to read the last responses of a listener that closes. When reached: the
connections are closed. Topic: http."""


class _WukongimKey:
    """A listener's additional API key, which is valid only for WuKongIM's endpoints."""

    def __init__(self, settings: Mapping[str, str]) -> None:
        """Read the key from the place that the listener's settings specify. Without a place, the
        key is empty. Raise UsageError if the key is missing there."""
        self.place = wukongim_key_of(settings)
        self.secret = b"" if self.place is None else secret_of(self.place)


class HttpListener:
    """The gateway plug-in for the schemes ``http`` and ``https``."""

    def __init__(self, url: str, port: GatewayPort, settings: Mapping[str, str]) -> None:
        self._url = url
        self._port = port
        self._settings = settings
        self._bound = ""
        self._load_history = LoadHistory()
        self._recorder: asyncio.Task[None] | None = None
        self._erasure_jobs = ErasureJobs(port)
        self._job_watch: asyncio.Task[None] | None = None
        self._entrance: ListenerServers | None = None
        self._siblings = Siblings(port, urlsplit(url).port or 0)
        key = self._wukongim_key = _WukongimKey(settings)
        self._key_watch: asyncio.Task[None] | None = None
        app = make_app(
            port,
            bench_is_on=bool(settings.get("bench")),
            needs_key=settings.get("key") != "no",
            has_pages=settings.get("pages") != "no",
            load_history=self._load_history,
            siblings=self._siblings,
            erasure_jobs=self._erasure_jobs,
            serves_users="me" in settings,
            serves_backends="me_only" not in settings,
            wukongim_key=None if settings.get("wukongim_key") == "no" else lambda: key.secret,
        )
        app = WithCors(app, origins_of(settings))
        self._connections = HttpConnections(
            app,
            file_shares(0).http,
            port.count,
            idle_ms_of(settings),
            partial(error_response, port),
        )

    @property
    def bound(self) -> str:
        """The ``host:port`` on which the listener accepts connections."""
        return self._bound

    async def start(self) -> None:
        """Bind the address, accept connections, and start the background tasks: the load history,
        the erasure jobs, and the reloading of the WuKongIM key. Raise PortInUse if the address
        cannot be bound, and UsageError if the certificate cannot be used."""
        page_files()  # Read the pages before the operator can install another build.
        self._entrance = ListenerServers(self._url, self._port, self._settings, self._serve_on)
        parts = urlsplit(self._url)
        host, is_shared = parts.hostname or "127.0.0.1", SHARED in self._settings
        if is_shared:
            await self._siblings.open()
        try:
            bound = await bound_sockets(host, parts.port or 0, BACKLOG, is_shared)
        except OSError as error:
            raise PortInUse(
                f"{self._url} cannot be bound: {error.strerror}",
                hint="stop what listens there, or change the listener in the topology",
            ) from error
        host, number = bound[0].getsockname()[:2]
        self._bound = f"{host}:{number}"
        await self._entrance.open(bound, self._connections.places)
        self._recorder = asyncio.create_task(self._load_history.record(self._port.processes))
        self._job_watch = asyncio.create_task(self._erasure_jobs.watch())
        if place := self._wukongim_key.place:
            logger, title = self._port.context.logger, f"{place.title} of {self._url}"
            watch = watch_of(place, self._wukongim_key, self._port, logger, title)
            self._key_watch = asyncio.create_task(watch.run())

    async def _serve_on(self, listening: BoundedSocket, **tls: Any) -> Server:
        """Start an HTTP server on a listening socket, with TLS if `tls` has options."""
        if tls:  # This time begins when the client may still have to read a large response.
            tls["ssl_shutdown_timeout"] = HTTP_PAUSE_MS_MAX / 1_000
        connection = partial(HttpConnection, self._connections, "https" if tls else "http")
        return await aiofastnet.create_server(
            asyncio.get_running_loop(), connection, sock=listening, backlog=BACKLOG, **tls
        )

    async def leave_port(self) -> None:
        """Stop listening on a port that this worker process shares with the gateway's other
        workers, which then get all new clients. First accept the clients that have just connected.
        Then turn off keep-alive, and give their last requests a moment."""
        assert self._entrance is not None
        # The kernel resets the connections that wait in a closing socket. So let none wait.
        waiting = select.poll()
        for listening in self._entrance.sockets:
            waiting.register(listening, select.POLLIN)
        with suppress(TimeoutError):
            async with asyncio.timeout(LEAVE_SECONDS):
                while self._connections.places.newcomers or waiting.poll(0):
                    await asyncio.sleep(0.001)
        self._entrance.close()
        self._connections.keeps_alive = False
        await asyncio.sleep(LEAVE_SECONDS)

    def stop_accepting(self) -> None:
        """Accept no new connections. Open requests continue, and are cancelled after
        DRAIN_SECONDS."""
        if self._entrance is None or self._connections.is_stopping:
            return
        self._entrance.close()
        self._connections.stop()
        asyncio.get_running_loop().call_later(DRAIN_SECONDS, self._connections.cancel_calls)

    async def close(self) -> None:
        """Stop the listener and its background tasks. Wait a few seconds for open requests, cancel
        the rest, and then close all connections."""
        self.stop_accepting()
        for task in (self._recorder, self._job_watch, self._key_watch):
            if task is not None:
                task.cancel()
        await self._wait_for_answers(LAST_SECONDS)
        self._connections.cancel_calls()
        await self._wait_for_answers(ABORT_SECONDS)
        for connection in list(self._connections.open):
            connection.abort()
        self._siblings.close()
        await asyncio.sleep(0)  # The transports close their sockets.

    async def _wait_for_answers(self, seconds: float) -> None:
        """Wait until no request runs and all connections are closed, but at most `seconds`."""
        loop = asyncio.get_running_loop()
        deadline = loop.time() + seconds
        while (self._connections.calls or self._connections.open) and loop.time() < deadline:
            await asyncio.sleep(0.01)
