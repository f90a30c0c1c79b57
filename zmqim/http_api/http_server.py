"""The server of an HTTP listener. It runs uvicorn in the event loop of the gateway.

This module and its imports take 10 MB of memory, so `zmqim.http_api.listener` loads it late.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Mapping, Sequence
from contextlib import nullcontext, suppress
from functools import partial
from typing import Any, Final

import aiofastnet
import uvicorn
from httptools import HttpParserError, HttpParserUpgrade, HttpRequestParser
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol, RequestResponseCycle

from zmqim import limits
from zmqim.gateway.listeners.bounded_socket import BoundedSocket, Places
from zmqim.gateway.listeners.entrance import Entrance, Server, needs_entrance
from zmqim.gateway.listeners.library_log import library_log
from zmqim.gateway.plugin import GatewayPort
from zmqim.gateway.plugin_calls import CLOSE_SECONDS_MAX
from zmqim.http_api.app import make_app
from zmqim.http_api.cluster.sealed import WithSealedCalls
from zmqim.http_api.listener import BACKLOG
from zmqim.http_api.pages import WithPages
from zmqim.system.process_limits import file_shares

HTTP_IDLE_MS_MAX = 120_000
"""Maximum time without a request per connection to the HTTP API. Go's clients close idle
connections after 90 s. If the server closes a connection earlier, Go may be sending the next
request on it, and then reports an error. When reached: the connection is closed."""
HTTP_PAUSE_MS_MAX = 60_000
"""Maximum time for the head of an HTTP request, and between two parts of its body, as in nginx.
When reached: the connection is closed."""

DRAIN_SECONDS: Final = 5
"""Maximum time for open calls after `close`. When reached: they are cancelled, and answer 503."""
LAST_SECONDS: Final = CLOSE_SECONDS_MAX - 0.5
"""Maximum time for open calls in `wait_closed`, which must end before the gateway goes on without
this listener. When reached: as for DRAIN_SECONDS."""
ABORT_SECONDS: Final = 0.1
"""Interval at which `wait_closed`, after LAST_SECONDS, aborts the connections of clients that have
not read their answers."""
DATE_SECONDS: Final = 1.0
"""Interval at which the header `date` of the answers changes."""
HEAD_BYTES_MAX: Final = 128 * limits.KB
"""Maximum size of the head of a request, and of the trailers behind its body. The first read of a
request does not count, because it may have earlier requests too. When reached: status 400, and the
connection is closed."""
_ABOUT_CLIENTS: Final = {
    "Invalid HTTP request": "wire_errors",
    "Exceeded concurrency limit": "connections_turned_away",
}
"""The start of uvicorn's log lines about faulty clients. Instead of logging such a line, the
gateway increases the given counter."""


def _protocol(port: GatewayPort, connections_max: int) -> type[HttpToolsProtocol]:
    log = library_log("uvicorn.error", port, _ABOUT_CLIENTS)

    class Protocol(HttpToolsProtocol):
        def __init__(self, *values: Any, **named: Any) -> None:
            super().__init__(*values, **named)
            self.logger = log  # Clients cannot fill this log with faulty requests.
            self._begun: object = None
            """The last request that got a time limit for its head."""
            self._head_size = 0
            """Bytes that came since the last read with the start of a request or a part of its
            body. uvicorn would keep any number of them."""
            self._served: RequestResponseCycle | None = None
            """The request that is served while later requests of this connection wait."""

        def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override]
            super().connection_made(transport)
            # uvicorn itself would only answer requests with 503, and keep connections that send
            # nothing.
            if len(self.connections) > connections_max:
                port.count("connections_turned_away")
                transport.abort()
            self._close_after(HTTP_IDLE_MS_MAX)

        def connection_lost(self, exc: Exception | None) -> None:
            super().connection_lost(exc)
            self._unset_keepalive_if_required()  # uvicorn forgets this after a reset.
            # uvicorn tells only the last request. An earlier one would write to the closed
            # transport, which raises an exception.
            if self._served is not None:
                self._served.disconnected = True

        def data_received(self, data: bytes) -> None:
            # Java's HttpClient offers HTTP/2 (`Upgrade: h2c`) with its requests. A server may
            # ignore the offer (RFC 9110, 7.8), but uvicorn's parser stops after the head and loses
            # the body. So the head is parsed again without the offer.
            self._head_size += len(data)
            try:
                while data:
                    data = self._behind_offer(data)
            except HttpParserError:
                problem = "Invalid HTTP request received."
                log.warning(problem)
                self.send_400_response(problem)
            else:
                if self._head_size > HEAD_BYTES_MAX:
                    port.count("wire_errors")
                    self.send_400_response(
                        f"The head of the request is longer than {HEAD_BYTES_MAX} bytes."
                    )
            self._limit_pause()

        def on_message_begin(self) -> None:
            self._head_size = 0
            if not self.pipeline:
                self._served = self.cycle
            super().on_message_begin()

        def on_body(self, body: bytes) -> None:
            self._head_size = 0
            super().on_body(body)

        def on_response_complete(self) -> None:
            if self.pipeline and (call := asyncio.current_task()) and call.cancelling():
                self.transport.close()  # The gateway stops, so the waiting requests must not begin.
            self._served = self.pipeline[-1][0] if self.pipeline else None
            super().on_response_complete()
            if self.timeout_keep_alive_task is None and not self.transport.is_closing():
                self._limit_pause()  # The next request has begun already.

        def _limit_pause(self) -> None:
            """Limit the time until the client sends the rest of its request."""
            cycle = self.cycle
            if cycle is not None and not cycle.response_complete:
                self._unset_keepalive_if_required()
                if cycle.more_body:
                    self._close_after(HTTP_PAUSE_MS_MAX)
            elif self.scope is not self._begun:
                self._begun = self.scope
                self._close_after(HTTP_PAUSE_MS_MAX)

        def _close_after(self, milliseconds: int) -> None:
            self._unset_keepalive_if_required()
            self.timeout_keep_alive_task = self.loop.call_later(
                milliseconds / 1_000, self.timeout_keep_alive_handler
            )

        def _behind_offer(self, data: bytes) -> bytes:
            """Parse `data`. Return the bytes to parse next, or b"" if there are none."""
            try:
                self.parser.feed_data(data)
            except HttpParserUpgrade as offer:
                method = self.parser.get_method()
                if method == b"CONNECT":
                    raise HttpParserError("this is no proxy") from None
                version = self.parser.get_http_version().encode()
                head = [b"%b %b HTTP/%b" % (method, self.url, version)]
                head += [name + b": " + value for name, value in self.headers if name != b"upgrade"]
                # After a request that ends its connection, the old parser ignores all bytes.
                self.parser = HttpRequestParser(self)
                with suppress(AttributeError):  # As uvicorn does. httptools 0.6.2 lacks this.
                    self.parser.set_dangerous_leniencies(lenient_data_after_close=True)
                return b"\r\n".join([*head, b"", data[offer.args[0] :]])
            return b""

        def _should_upgrade(self) -> bool:
            return True  # So uvicorn leaves requests with an offer to `data_received`.

    return Protocol


class _Server(uvicorn.Server):
    """uvicorn without signal handlers. The gateway's shell handles the signals of this process."""

    def __init__(self, config: uvicorn.Config) -> None:
        super().__init__(config)
        self._stopping = asyncio.Event()

    def capture_signals(self) -> nullcontext[None]:  # type: ignore[override]
        return nullcontext()

    async def main_loop(self) -> None:
        """Renew the date for the answers each second, until `stop`. uvicorn itself would wake up
        ten times a second."""
        while not self.should_exit:
            await self.on_tick(0)
            with suppress(TimeoutError):
                await asyncio.wait_for(self._stopping.wait(), DATE_SECONDS)

    def stop(self) -> None:
        """Accept no new connections."""
        self.should_exit = True
        self._stopping.set()


class HttpServer:
    """The server of one HTTP listener."""

    def __init__(self, url: str, port: GatewayPort, settings: Mapping[str, str]) -> None:
        """Load the certificate if the listener has one. Raise `UsageError` if that is not
        possible."""
        connections_max = file_shares(0).http
        self._entrance: Entrance | None = None
        if needs_entrance(settings):
            self._entrance = Entrance(url, port, settings, self._serve_on)
        self._places = Places(
            lambda: self._places.taken < connections_max,
            partial(port.count, "connections_turned_away"),
        )
        """The places for the connections of `_entrance`. A connection takes its place before the
        handshake."""
        self._protocol = _protocol(port, connections_max)
        app = make_app(
            port,
            bench_is_on=bool(settings.get("bench")),
            needs_key=settings.get("key") != "no",
        )
        calls = WithSealedCalls(app, port)
        config = uvicorn.Config(
            calls if settings.get("pages") == "no" else WithPages(calls),
            loop="none",
            http=self._protocol,
            ws="none",
            lifespan="off",
            access_log=False,
            log_config=None,
            timeout_keep_alive=HTTP_IDLE_MS_MAX // 1_000,
            timeout_graceful_shutdown=DRAIN_SECONDS,
            limit_concurrency=connections_max - connections_max // 8,
            backlog=BACKLOG,
            server_header=False,
            proxy_headers=False,  # uvicorn would believe these headers from 127.0.0.1.
        )
        self._server = _Server(config)
        self._sockets: Sequence[socket.socket] = ()
        self._task: asyncio.Task[None] | None = None
        self._look: asyncio.TimerHandle | None = None
        self._unread: dict[Any, tuple[object, int]] = {}
        """By connection, at the last look: its last request, and the size of what the client still
        had to read."""

    @property
    def sockets(self) -> Sequence[socket.socket]:
        """The listening sockets."""
        return self._sockets

    async def start(self, listening: socket.socket) -> None:
        """Accept connections on a listening socket."""
        self._sockets = [listening]
        plain = [] if self._entrance else [listening]
        self._task = asyncio.create_task(self._server.serve(sockets=plain))
        while not self._server.started and not self._task.done():
            await asyncio.sleep(0.005)
        if self._entrance:
            await self._entrance.open([listening], self._places)
        self._end_unread()

    def _end_unread(self) -> None:
        """Abort the connections whose clients have read nothing since the last look. Otherwise they
        would stay for ever, because a transport closes only after it has written everything."""
        unread: dict[Any, tuple[object, int]] = {}
        connection: Any
        for connection in list(self._server.server_state.connections):
            size = connection.transport.get_write_buffer_size()
            if not size:
                continue
            request, before = self._unread.get(connection, (None, 0))
            if request is connection.scope and size >= before:
                connection.transport.abort()
            else:
                unread[connection] = connection.scope, size
        self._unread = unread
        self._look = asyncio.get_running_loop().call_later(
            HTTP_PAUSE_MS_MAX / 1_000, self._end_unread
        )

    async def _serve_on(self, listening: BoundedSocket, **tls: Any) -> Server:
        loop = asyncio.get_running_loop()
        if tls:  # This time begins when the client may still have to read a large answer.
            tls["ssl_shutdown_timeout"] = HTTP_PAUSE_MS_MAX / 1_000
        return await aiofastnet.create_server(
            loop, self._connection, sock=listening, backlog=BACKLOG, **tls
        )

    def _connection(self) -> asyncio.Protocol:
        """Return the protocol of a new connection, as uvicorn makes it for its own sockets."""
        server = self._server
        return self._protocol(config=server.config, server_state=server.server_state, app_state={})

    def close(self) -> None:
        """Accept no new connections. Open requests continue."""
        self._server.stop()
        if self._entrance:
            self._entrance.close()

    async def wait_closed(self) -> None:
        """Wait until open requests have their answers. End those that take too long."""
        if self._task is not None:
            await asyncio.wait([self._task], timeout=LAST_SECONDS)
            self._abort_unread()
            calls = self._server.server_state.tasks
            for call in calls:
                call.cancel()
            while (await asyncio.wait([self._task, *calls], timeout=ABORT_SECONDS))[1]:
                self._abort_unread()  # The answer of a cancelled call can fill the buffers too.
            self._task.result()
        if self._look is not None:
            self._look.cancel()

    def _abort_unread(self) -> None:
        """Abort the connections with bytes that wait for the client. Even a cancelled call would
        wait for ever to write its answer to such a connection."""
        for connection in list(self._server.server_state.connections):
            if connection.transport.get_write_buffer_size():
                connection.transport.abort()
