"""The connections of an HTTP listener. Each serves its requests one after the other, and waits for
its client only for a limited time. A *call* is a request that the application is serving. The
*head* of a request is its request line and headers."""

from __future__ import annotations

import asyncio
import time
from collections import OrderedDict
from collections.abc import AsyncIterator, Callable
from contextlib import suppress
from contextvars import copy_context
from email.utils import formatdate
from enum import Enum, auto
from functools import lru_cache, partial
from http import HTTPStatus
from typing import Final, cast

import aiofastnet

from zmqim.gateway.listeners.bounded_socket import Places
from zmqim.http_api.calls.problems import ApiProblem, bad_request
from zmqim.http_api.wire.exchange import (
    Application,
    FileSlice,
    HttpRequest,
    RequestOrigin,
    Response,
    StreamedBody,
    refusal,
)
from zmqim.http_api.wire.request_reader import RequestReader
from zmqim.limits import MB

HTTP_PAUSE_MS_MAX: Final = 60_000
"""Maximum time for the headers of a request, and maximum pause while a client sends the body or
reads the response. When reached: the connection is closed. Topic: http.

nginx has the same rule.
"""
LEFTOVER_BYTES_MIN: Final = MB
"""Minimum number of bytes of a rejected request's body per HTTP_PAUSE_MS_MAX. A browser reads the
error only after it has sent the whole body. With fewer bytes, the connection is closed."""
LEFTOVER_BYTES_MAX: Final = 1_024 * MB
"""Maximum size of a rejected upload that the gateway still reads, so that a browser sees the error.
When reached: the connection is closed. Topic: files."""

_STATUS_LINES: Final = {
    status.value: f"HTTP/1.1 {status.value} {status.phrase}\r\n".encode() for status in HTTPStatus
}
_WITHOUT_LENGTH: Final = (204, 304)
_CONTINUE: Final = b"HTTP/1.1 100 Continue\r\n\r\n"
_SERVER_OPTIONS: Final = Response(204, ((b"allow", b"GET, HEAD, OPTIONS, POST"),))
"""The response to OPTIONS for the whole server. HAProxy's default health check asks for it without
a key."""


class _Wait(Enum):
    """The thing for which a connection waits."""

    REQUEST = auto()
    HEAD = auto()
    """The rest of a head."""
    BODY = auto()
    CALL = auto()
    """The response of the application."""
    READING = auto()
    """The client must read a response."""
    LEFTOVER = auto()
    """The rest of a rejected request, or the end of the connection."""


_IDLE: Final = (_Wait.REQUEST, _Wait.HEAD, _Wait.LEFTOVER)


class HttpConnections:
    """The connections of one listener, and their open calls."""

    def __init__(
        self,
        app: Application,
        places_max: int,
        count: Callable[[str], None],
        idle_ms: int,
        on_error: Callable[[HttpRequest, Exception], Response],
    ) -> None:
        """`places_max` is the maximum number of connections, and `idle_ms` is the time that one may
        stay idle between requests. `count` increases a counter of the gateway. `on_error` logs an
        exception of `app`, and returns its response."""
        self.app = app
        self.on_error = on_error
        self.idle_ms = idle_ms
        self._places_max = places_max
        self.places = Places(self._free_up_capacity, partial(count, "http_turned_away"))
        self.places.newcomers = {}
        self.calls_max = places_max - places_max // 8
        """Below the limit of connections, so that further clients can still connect and get a
        503."""
        self.count = count
        self.open: set[HttpConnection] = set()
        self.idle: OrderedDict[HttpConnection, None] = OrderedDict()
        """The connections without a call. The first has been idle for the longest time."""
        self.calls: set[asyncio.Task[None]] = set()
        """A call continues even if its client disconnects."""
        self.keeps_alive = True
        """False if each response is the last one of its connection."""
        self.is_stopping = False

    def _free_up_capacity(self) -> bool:
        """Return True if a new connection can be accepted. At the limit, make room by ending a
        stalled TLS handshake, or else the connection that has been idle for the longest time."""
        if self.places.taken < self._places_max or self.places.end_stalled_handshake():
            return True
        if not self.idle:
            return False
        self.idle.popitem(last=False)[0].abort()
        return True

    def stop(self) -> None:
        """Close the idle connections now, and the others after their responses."""
        self.is_stopping = True
        self.keeps_alive = False
        for connection in list(self.idle):
            connection.close()

    def cancel_calls(self) -> None:
        """Cancel the open calls. They respond with 503."""
        for call in self.calls:
            call.cancel()


class HttpConnection(asyncio.Protocol):
    """The connection of one client."""

    _transport: asyncio.Transport
    _reader: RequestReader

    def __init__(self, connections: HttpConnections, scheme: str) -> None:
        self._connections = connections
        self._scheme = scheme
        self._loop = asyncio.get_running_loop()
        self._served: HttpRequest | None = None
        self._is_ending = False
        """True if no more responses follow."""
        self._closes_when_written = False
        self._may_write = True
        self._on_sent: Callable[[], None] | None = None
        self._written: asyncio.Event | None = None
        """Exists while the connection sends a `StreamedBody`, and is set when a part has been
        written."""
        self._leftover = 0
        """The size of the rejected body when the wait for its rest was last renewed."""
        self._is_reading = True
        self._wait: _Wait | None = None
        self._unread = 0
        """The size of the unread response when the wait began."""
        self._deadline = self._timer_at = 0.0
        self._timer: asyncio.TimerHandle | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Set up the parser, register the connection as open instead of newly accepted
        (`newcomers`), and wait for the first request."""
        self._transport = cast(asyncio.Transport, transport)
        peer = transport.get_extra_info("peername") or ("", 0)
        host, number = (transport.get_extra_info("sockname") or ("", 0))[:2]
        listener = f"[{host}]:{number}" if ":" in host else f"{host}:{number}"
        origin = RequestOrigin((peer[0], peer[1]), self._scheme, listener)
        self._reader = RequestReader(origin, partial(_invite, self._transport))
        self._transport.set_write_buffer_limits(0)  # `resume_writing` then means: all is written.
        self._connections.open.add(self)
        if newcomers := self._connections.places.newcomers:
            newcomers.pop(transport.get_extra_info("socket").fileno(), None)
        self._advance()

    def connection_lost(self, exc: Exception | None) -> None:
        """Forget the requests that have not begun."""
        self._end()
        self._report_sent()
        self._connections.open.discard(self)
        self._stop_waiting()

    def data_received(self, data: bytes) -> None:
        """Take the next bytes of the client."""
        self._reader.feed(data)
        self._advance()

    def eof_received(self) -> bool:
        """Return True to stay open for a response. A client may close its sending side after its
        last request (RFC 9112, 9.6). The TLS transport cannot stay half open, so `_advance` does
        not let it read the end while a response is due."""
        last = self._reader.requests[-1] if self._reader.requests else self._served
        is_cut = self._reader.open_body is not None or self._reader.fault
        if last is None or is_cut or self._scheme == "https":
            return False
        last.is_last = True
        return True

    def pause_writing(self) -> None:
        """Begin no request while the client has a response to read."""
        self._may_write = False
        if self._written is not None:
            self._written.clear()
            self._start_waiting(_Wait.READING)

    def resume_writing(self) -> None:
        """Go on, because the client has read its response."""
        self._may_write = True
        self._report_sent()
        self._loop.call_soon(self._advance)

    def _report_sent(self) -> None:
        """Notify the waiters that the response is written or lost."""
        if self._written is not None:
            self._written.set()
        on_sent, self._on_sent = self._on_sent, None
        if on_sent is not None:
            on_sent()

    def close(self) -> None:
        """Close the connection after everything is written."""
        self._end()
        self._set_reading(True)  # TLS waits for the client's close_notify.
        self._transport.close()

    def abort(self) -> None:
        """Close the connection now."""
        self._end()
        self._transport.abort()

    def _end(self) -> None:
        """Stop parsing, and drop the requests that have not begun."""
        self._is_ending = True
        self._reader.close()
        self._reader.requests.clear()

    def _advance(self) -> None:
        """Drive the connection after an event: begin the next request if possible, pause or resume
        reading, and set the timeout."""
        reader, connections = self._reader, self._connections
        if self not in connections.open:
            return
        if self._served is None and self._may_write and not self._is_ending:
            if connections.is_stopping:
                self.close()
            elif reader.requests:
                self._begin(reader.requests.popleft())
            elif reader.fault:
                connections.count("wire_errors")
                self._write(refusal(bad_request(reader.fault)), is_last=True)
        if self._closes_when_written and self._may_write:
            self.close()
        wants_more = not reader.requests
        if self._scheme == "https" and reader.open_body is None and not reader.fault:
            wants_more = wants_more and self._served is None and self._may_write
        if reader.open_body is not None and reader.open_body.is_full:
            # In the context of the call, later requests would inherit its user and its meter.
            reader.open_body.on_capacity = partial(
                self._loop.call_soon, self._advance, context=copy_context()
            )
            wants_more = False
        self._set_reading(wants_more)
        wait = self._next_wait()
        if wait is not self._wait or wait is _Wait.BODY:  # Each part of a body renews its time.
            self._start_waiting(wait)

    def _set_reading(self, wants_more: bool) -> None:
        """Resume or pause reading from the socket, unless it is in that state already or is
        closing."""
        if wants_more != self._is_reading and not self._transport.is_closing():
            self._is_reading = wants_more
            if wants_more:
                self._transport.resume_reading()
            else:
                self._transport.pause_reading()

    def _begin(self, request: HttpRequest) -> None:
        """Start a task for the request, or respond with 503 if the listener has too many open
        calls."""
        connections = self._connections
        if len(connections.calls) >= connections.calls_max:
            connections.count("http_turned_away")
            msg = f"the gateway has {connections.calls_max} open calls; nothing was done"
            request.is_last = True
            self._respond(request, refusal(ApiProblem(503, "unavailable", msg, hint="try again")))
            return
        self._served, self._leftover = request, 0
        call = self._loop.create_task(self._serve(request))
        connections.calls.add(call)
        call.add_done_callback(connections.calls.discard)

    async def _serve(self, request: HttpRequest) -> None:
        """Let the application serve one request, write its response, and go on to the next request.
        Abort the connection after an exception during the response."""
        try:
            response = await self._response_to(request)
            if response.stream is None:
                self._respond(request, response)
            else:
                await self._respond_in_parts(request, response, response.stream)
        except Exception as error:  # noqa: BLE001 (a bug is logged, and ends only this connection)
            self.abort()
            self._connections.on_error(request, error)
        except BaseException:
            self.abort()
            raise
        self._served = None
        self._advance()

    async def _response_to(self, request: HttpRequest) -> Response:
        """Return the application's response, or the response to its exception. OPTIONS for the
        whole server, a health check of proxies, is answered here."""
        if request.method == "OPTIONS" and request.path in ("/", "*"):
            return _SERVER_OPTIONS
        try:
            return await self._connections.app(request)
        except Exception as error:  # noqa: BLE001 (a bug is logged, and answers 500)
            return self._connections.on_error(request, error)

    def _respond(self, request: HttpRequest, response: Response) -> None:
        """Write a complete response, and ignore any unread rest of the request's body. A HEAD gets
        only the headers."""
        self._write(response, is_last=self._end_body(request), with_body=request.method != "HEAD")

    def _end_body(self, request: HttpRequest) -> bool:
        """Ignore the rest of the request's body. Return True if no further request may follow: the
        client or the listener wants to close, or the end of this body cannot be found."""
        body = request.body
        body.drop()
        # A client that got no `100 Continue` may send its body or not.
        lacks_end = not body.is_complete and bool(body.invite or self._reader.fault)
        return request.is_last or lacks_end or not self._connections.keeps_alive

    async def _respond_in_parts(
        self, request: HttpRequest, response: Response, stream: StreamedBody
    ) -> None:
        """Send a streamed response. Abort the connection if the body ends early, so that the client
        notices."""
        is_whole = False
        try:
            if not self._transport.is_closing():
                is_last, parts = self._end_body(request), stream.parts
                self._transport.write(_head_of(response, is_last))
                if parts is not None and stream.size is None and not is_last:
                    parts = _as_chunks(parts)
                sent = stream.size if parts is None else await self._send(parts)
                is_whole = sent is not None and stream.size in (sent, None)
        finally:
            self._written = None
            if not is_whole:  # The transport must let go of a file before the file closes.
                self.abort()
            if stream.close is not None:
                await stream.close()
        if self._end_body(request):
            self._close_after_response()

    async def _send(self, parts: AsyncIterator[bytes | FileSlice]) -> int | None:
        """Send all parts of a streamed body, each after the client has read the one before, and
        return the number of bytes. A `FileSlice` goes out with `sendfile`. Return None if the parts
        broke off, or if the client has left."""
        transport, size = self._transport, 0
        written = self._written = asyncio.Event()
        self._advance()
        with suppress(OSError):
            async for part in parts:
                if transport.is_closing():
                    return None
                if isinstance(part, FileSlice):
                    await aiofastnet.sendfile(self._loop, transport, *part)
                    size += part.size
                else:
                    transport.write(part)
                    size += len(part)
                if not self._may_write:
                    await written.wait()
            return size
        return None

    def _write(self, response: Response, *, is_last: bool, with_body: bool = True) -> None:
        """Write a whole response, and close the connection after it if it `is_last`. If the client
        does not read it at once, tell the response's `on_unsent`, which accounts for its memory and
        may abort the connection."""
        transport = self._transport
        if transport.is_closing():
            self._end()
            return
        transport.writelines((_head_of(response, is_last), response.body if with_body else b""))
        if response.on_unsent is not None and not self._may_write:
            self._on_sent = response.on_unsent(self.abort)
        if is_last:
            self._close_after_response()

    def _close_after_response(self) -> None:
        """Close the connection without losing the last response."""
        transport, reader = self._transport, self._reader
        if transport.is_closing():
            return
        if reader.open_body is None and not reader.fault and not reader.requests:
            if self._scheme == "https" and not self._may_write:
                self._end()  # A closing TLS transport drops the response at the client's EOF.
                self._closes_when_written = True
            else:
                self.close()
            return
        # The client is still sending. If the socket closed now, the kernel would reset the
        # connection, and the client would lose the response (RFC 9112, 9.6).
        self._end()
        if transport.can_write_eof():
            with suppress(OSError):  # The client has left.
                transport.write_eof()

    def _next_wait(self) -> _Wait:
        """Return the thing for which the connection waits now, which decides its timeout. The cases
        are, in order: a streamed response, a running call, an unread response, the rest of a
        rejected request, and the next request."""
        if self._written is not None:
            return _Wait.CALL if self._may_write else _Wait.READING
        if self._served is not None:
            body = self._served.body
            return _Wait.CALL if body.is_complete or body.is_full else _Wait.BODY
        if not self._may_write:
            return _Wait.READING
        if self._is_ending or self._reader.open_body is not None:
            return _Wait.LEFTOVER
        return _Wait.HEAD if self._reader.is_in_head else _Wait.REQUEST

    def _start_waiting(self, wait: _Wait) -> None:
        """Begin a wait: update the list of idle connections, and set the deadline. A call has no
        deadline."""
        self._connections.idle.pop(self, None)
        self._wait = wait
        if wait is _Wait.CALL:
            return
        if wait in _IDLE:
            self._connections.idle[self] = None
        ms = self._connections.idle_ms if wait is _Wait.REQUEST else HTTP_PAUSE_MS_MAX
        self._unread = self._transport.get_write_buffer_size() if wait is _Wait.READING else 0
        self._deadline = self._loop.time() + ms / 1_000
        # A timer that fires too early stays. So a busy connection needs no timer for each request.
        if self._timer is None or self._deadline < self._timer_at:
            self._set_timer()

    def _set_timer(self) -> None:
        """Replace the timer by one that fires at the current deadline."""
        if self._timer is not None:
            self._timer.cancel()
        self._timer_at = self._deadline
        self._timer = self._loop.call_at(self._deadline, self._check_deadline)

    def _stop_waiting(self) -> None:
        """Remove the connection from the idle list, and cancel its timer."""
        self._connections.idle.pop(self, None)
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None

    def _check_deadline(self) -> None:
        """Handle the timer: time out, or set the timer again if the deadline has moved."""
        self._timer = None
        if self._wait is _Wait.CALL:
            return
        if self._deadline > self._timer_at:
            self._set_timer()
        else:
            self._time_out()

    def _time_out(self) -> None:
        """Close the connection at its deadline, unless the client has made progress: it has read
        some of the response, or has sent enough of a rejected request's body (`leftover`). Abort if
        a response is still unsent, because a close would wait for it."""
        body = self._reader.open_body
        leftover = body.size if body is not None and self._wait is _Wait.LEFTOVER else 0
        unread = self._transport.get_write_buffer_size()
        if unread < self._unread:
            self._start_waiting(_Wait.READING)
        elif self._leftover + LEFTOVER_BYTES_MIN <= leftover <= LEFTOVER_BYTES_MAX:
            self._start_waiting(_Wait.LEFTOVER)
            self._leftover = leftover
        elif unread:
            self.abort()
        else:
            self.close()


def _invite(transport: asyncio.Transport) -> None:
    """Send `100 Continue`."""
    if not transport.is_closing():
        transport.write(_CONTINUE)


async def _as_chunks(parts: AsyncIterator[bytes | FileSlice]) -> AsyncIterator[bytes]:
    """Yield the parts in HTTP's chunked transfer encoding. An empty part gives no chunk, because an
    empty chunk ends the body."""
    async for part in parts:
        assert isinstance(part, bytes)
        yield b"%x\r\n%b\r\n" % (len(part), part) if part else b""
    yield b"0\r\n\r\n"


def _head_of(response: Response, is_last: bool) -> bytes:
    """Return the status line and the headers of a response, with its date and its length or chunked
    encoding. `is_last` adds `Connection: close`."""
    lines = [_STATUS_LINES[response.status], _date_line(int(time.time()))]
    lines += [b"%b: %b\r\n" % one for one in response.headers]
    if response.status not in _WITHOUT_LENGTH:
        size = len(response.body) if response.stream is None else response.stream.size
        if size is not None:
            lines.append(b"content-length: %d\r\n" % size)
        elif not is_last:  # HTTP/1.0 has no chunks. There the body ends with the connection.
            lines.append(b"transfer-encoding: chunked\r\n")
    lines.append(b"connection: close\r\n\r\n" if is_last else b"\r\n")
    return b"".join(lines)


@lru_cache(maxsize=1)
def _date_line(second: int) -> bytes:
    return f"date: {formatdate(second, usegmt=True)}\r\n".encode()
