"""A declared endpoint, ready to be served: it reads a request, and runs its handler for a
caller."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from functools import cached_property
from typing import Any, Final

import msgspec

from zmqim.errors import DeadlinePassed
from zmqim.gateway.listeners.client_address import TrustedProxies
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.calls.problems import ApiProblem
from zmqim.http_api.calls.route import BODY, HttpReply, HttpRoute, ZipDownload
from zmqim.http_api.partitions.caller import Caller
from zmqim.http_api.serving.body import BodyReader
from zmqim.http_api.serving.dependencies import CALLER, INCOMING, ORIGIN
from zmqim.http_api.serving.incoming import IncomingFile
from zmqim.http_api.serving.query import values_of
from zmqim.http_api.serving.recorder import audited
from zmqim.http_api.serving.signature import signature_of
from zmqim.http_api.wire.exchange import JSON_HEADERS, HttpRequest, Response, StreamedBody, refusal

_encode: Final = msgspec.json.Encoder().encode
_ZIP_HEADERS: Final = (
    (b"content-type", b"application/zip"),
    (b"content-disposition", b'attachment; filename="export.zip"'),
)


class ListenerCall:
    """One endpoint at one listener. `given` has the listener's objects by parameter name."""

    def __init__(self, route: HttpRoute, given: Mapping[str, object], body: Any = None) -> None:
        """`body` is the type of the request's body, if it differs from the handler's."""
        self.route = route
        self.types = signature_of(route.fn)
        self._body = body or self.types.body
        self._given = given

    @cached_property
    def _reader(self) -> BodyReader:
        return BodyReader(self._body)

    async def read(self, request: HttpRequest) -> dict[str, Any]:
        """Return the query and the body as arguments of the handler."""
        values = {} if self.types.query is None else values_of(request.query, self.types.query)
        if self._body is not None:
            values[BODY] = self._reader.value_of(await request.body.take(), request.headers)
        return values

    def run(
        self,
        caller: Caller,
        request: HttpRequest,
        values: Mapping[str, Any],
        check_again: Callable[[], Awaitable[object]] | None = None,
    ) -> Awaitable[Any]:
        """Run the handler with the decoded `values` and the objects that it requests, and write an
        audit entry if the route declares one. An upload calls `check_again` after its last byte, to
        check the user's permission once more."""
        given = {**self._given, CALLER: caller, ORIGIN: request.origin}
        if self.types.takes_file:
            given[INCOMING] = IncomingFile(request, check_again)
        route, wanted = self.route, {name: given[name] for name in self.types.given}
        if route.audit:
            return audited(caller, route, values, lambda: route.fn(**values, **wanted))
        return route.fn(**values, **wanted)


def response_of(answer: object) -> Response:
    """Return the response for the result of a handler."""
    if isinstance(answer, ZipDownload):
        stream = StreamedBody(None, _pieces_of(answer), answer.rest.aclose)
        return Response(200, _ZIP_HEADERS, stream=stream)
    if not isinstance(answer, HttpReply):
        return Response(200, JSON_HEADERS, _encode(answer))
    content, kind = answer.content, answer.media_type
    if kind.startswith("text/"):
        kind += "; charset=utf-8"
    body = content if isinstance(content, bytes) else _encode(content)
    return Response(answer.status, [(b"content-type", kind.encode())], body)


async def _pieces_of(download: ZipDownload) -> AsyncIterator[bytes]:
    yield download.first
    async for piece in download.rest:
        yield piece


def client_of(port: GatewayPort, request: HttpRequest) -> str:
    """Return the address of the caller, also behind trusted proxies."""
    headers = [(name.decode("latin-1"), value.decode("latin-1")) for name, value in request.headers]
    trusted = TrustedProxies(port.context.topology.trusted_proxies)
    return str(trusted.client_of(request.origin.peer, headers)[0])


async def response_or_refusal(
    port: GatewayPort, request: HttpRequest, serving: Awaitable[Response]
) -> Response:
    """Return the response of `serving`, or the error response for its exception."""
    try:
        return await serving
    except Exception as error:  # noqa: BLE001 (a bug is logged, and answers 500)
        return error_response(port, request, error)


def error_response(port: GatewayPort, request: HttpRequest, error: Exception) -> Response:
    """Return the response for an exception, and log the exception if it is a bug."""
    response = refusal(_problem_of(port, request, error))
    _forget_frames(error)
    return response


def _problem_of(port: GatewayPort, request: HttpRequest, error: Exception) -> ApiProblem:
    """Return the `ApiProblem` that tells the caller of an exception. The details of a bug go only
    to the log."""
    if isinstance(error, ApiProblem):
        return error
    if isinstance(error, DeadlinePassed):
        # Only reads raise this, so nothing was changed.
        return ApiProblem(503, "unavailable", error.what, hint=error.hint)
    port.context.logger.error(
        "http_bug",
        path=request.path,
        client=client_of(port, request),
        error=type(error).__name__,
        exc_info=error,
    )
    return ApiProblem(500, "internal", "a fault in the server", hint="see the gateway's log")


def _forget_frames(error: BaseException | None) -> None:
    """Drop the tracebacks of an exception and of those before it. A frame with the exception in a
    variable forms a cycle with it. This would keep the request until a garbage collection."""
    while error is not None:
        error.__traceback__ = None
        error = error.__context__
