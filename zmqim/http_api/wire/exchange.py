"""A request and its response, as the connections and the application see them."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from typing import BinaryIO, Final, NamedTuple

import msgspec

from zmqim.http_api.calls.problems import ApiProblem, bad_request, too_large
from zmqim.limits import HTTP_BODY_BYTES_MAX, KB

Headers = Sequence[tuple[bytes, bytes]]
"""Names in lower case, with their values."""

UNREAD_BYTES_MAX: Final = 256 * KB
"""Maximum size of the part of a body that its handler has not read yet. When reached: the
gateway stops reading from the connection."""

JSON_HEADERS: Final = ((b"content-type", b"application/json"),)
_CHALLENGE_HEADERS: Final = (*JSON_HEADERS, (b"www-authenticate", b'Bearer realm="zmqim"'))


def header(headers: Headers, name: bytes) -> bytes:
    """Return the value of a header, or b"" if the request does not have it."""
    return next((value for key, value in headers if key == name), b"")


class RequestBody:
    """The body of a request. It may still be arriving. A handler takes it whole, or in parts."""

    __slots__ = (
        "_arrival",
        "_bytes_max",
        "_content",
        "announced",
        "invite",
        "is_complete",
        "is_full",
        "on_capacity",
        "size",
    )

    def __init__(self, announced: int = 0) -> None:
        self.announced = announced
        """The size in `Content-Length`, or 0."""
        self.size = 0
        """The number of bytes that have come."""
        self.is_complete = False
        self.is_full = False
        """True if the connection must stop reading, until the body calls `on_capacity`."""
        self.on_capacity: Callable[[], object] | None = None
        self.invite: Callable[[], None] | None = None
        """Tells a client with `Expect: 100-continue` to send the body. None if no client waits."""
        self._content: bytearray | None = bytearray()
        """None if nobody will read the body."""
        self._bytes_max: int | None = None
        """None unless a handler waits for the whole body."""
        self._arrival: asyncio.Event | None = None

    @classmethod
    def of(cls, content: bytes) -> RequestBody:
        """Return a complete body."""
        body = cls(len(content))
        body.add(content)
        body.complete()
        return body

    @property
    def is_unread(self) -> bool:
        """True if the body still has each byte that has come."""
        return self._content is not None and len(self._content) == self.size

    def add(self, part: bytes) -> None:
        """Take the next bytes from the connection. While a handler waits for the whole body, drop a
        body that exceeds its limit. Otherwise wake a handler that reads in parts, and set `is_full`
        if too much is unread."""
        self.size += len(part)
        if self._content is None:
            return
        self._content += part
        if self._bytes_max is None:
            self.is_full = len(self._content) >= UNREAD_BYTES_MAX
            if self._arrival is not None:
                self._arrival.set()
        elif self.size > self._bytes_max:
            self.drop()

    def complete(self) -> None:
        """Note that all bytes have come."""
        self.is_complete = True
        self.invite = None
        if self._arrival is not None:
            self._arrival.set()

    def drop(self) -> None:
        """Forget the bytes so far, and all that still come."""
        self._content = None
        if self.is_full:
            self._read_on()
        if self._arrival is not None:
            self._arrival.set()

    async def take(self, bytes_max: int = HTTP_BODY_BYTES_MAX) -> bytes:
        """Wait for the whole body, and hand it over. Raise `ApiProblem` if the body is too large,
        or if its end will never come."""
        self._bytes_max = bytes_max
        if self.size > bytes_max or self.announced > bytes_max:
            self.drop()
            raise too_large(bytes_max)
        if not self.is_complete and self._content is not None:
            await self._wait()
        content, self._content = self._content, None
        if self.size > bytes_max:
            raise too_large(bytes_max)
        if content is None:
            raise _incomplete()
        return bytes(content)

    async def take_part(self) -> bytes:
        """Return the next bytes, or b"" at the end. Raise `ApiProblem` if the end will never
        come."""
        if self._content is not None and not self._content and not self.is_complete:
            await self._wait()
        if self._content is None:
            raise _incomplete()
        part, self._content = bytes(self._content), bytearray()
        self._read_on()
        return part

    async def _wait(self) -> None:
        """Send `100 Continue` if the client waits for it, and resume reading. Wait until the body
        is complete or dropped, or, for a handler that reads in parts, until bytes arrive."""
        if self.invite is not None:
            self.invite()
            self.invite = None
        self._read_on()
        self._arrival = asyncio.Event()
        await self._arrival.wait()

    def _read_on(self) -> None:
        """Let the connection resume reading."""
        self.is_full = False
        on_capacity, self.on_capacity = self.on_capacity, None
        if on_capacity is not None:
            on_capacity()


def _incomplete() -> ApiProblem:
    return bad_request("the body is incomplete", "send all of it")


class RequestOrigin(NamedTuple):
    """The connection on which a request came."""

    peer: tuple[str, int]
    scheme: str
    listener: str
    """``host:port`` of the gateway's end."""


@dataclass(slots=True)
class HttpRequest:
    """A request whose headers have arrived."""

    method: str
    path: str
    query: bytes
    headers: Headers
    body: RequestBody
    origin: RequestOrigin
    is_last: bool = False
    """True if the connection ends after the response."""


class FileSlice(NamedTuple):
    """Bytes that the kernel copies from an open file to a connection without TLS."""

    file: BinaryIO
    offset: int
    size: int


class BrokenOff(OSError):
    """The parts of a `StreamedBody` cannot continue. The connection is aborted, so that the client
    notices."""


class StreamedBody(NamedTuple):
    """A long body. The connection asks for a part when the client has taken the part before."""

    size: int | None
    """None if the size is not known yet. Then all parts are bytes."""
    parts: AsyncIterator[bytes | FileSlice] | None = None
    """None in the response to a HEAD. If the parts end early, the connection is closed."""
    close: Callable[[], Awaitable[None]] | None = None
    """The connection calls this when it needs no more parts."""


class Response(NamedTuple):
    """An HTTP response. The connection adds the headers for its length and date."""

    status: int
    headers: Headers
    body: bytes = b""
    on_unsent: Callable[[Callable[[], None]], Callable[[], None]] | None = None
    """Called if the client does not read the response at once. Its argument aborts the connection.
    It returns a callback, which the connection calls when the response is written or lost."""
    stream: StreamedBody | None = None
    """Sent instead of `body`."""


Application = Callable[[HttpRequest], Awaitable[Response]]


def refusal(problem: ApiProblem) -> Response:
    """Return the response that tells a caller of a problem."""
    headers = _CHALLENGE_HEADERS if problem.status == HTTPStatus.UNAUTHORIZED else JSON_HEADERS
    return Response(problem.status, headers, msgspec.json.encode(problem.body()))
