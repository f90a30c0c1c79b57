"""The entrance of the HTTP API. It calls most handlers itself, past Litestar.

Litestar needs two thirds of the time of a small call (docs/adr/0014), and 11 MB of memory. So the
entrance starts Litestar with the first request that needs it: one for the OpenAPI document, with a
faulty query or an unknown path, or for one of the rare calls with `Call.handler` None.
"""

from __future__ import annotations

import asyncio
import hmac
import inspect
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple, cast, get_type_hints

import msgspec

from zmqim.http_api.calls.body import BodyReader, bytes_of
from zmqim.http_api.calls.problems import Problem, bad_request, stopped, stopped_reading
from zmqim.http_api.calls.query import QueryReader
from zmqim.http_api.calls.route import BENCH_PATH, BODY, OPEN_PATHS, Reply, Route
from zmqim.http_api.named_keys import Headers, NamedKeys, shown_key
from zmqim.http_api.scopes import Scope, scope_of

if TYPE_CHECKING:
    from litestar.types import ASGIApp, HTTPRequestEvent, HTTPScope, Receive, Send
    from litestar.types import Scope as AnyScope

INTERNAL = 500
_encode = msgspec.json.Encoder().encode


class Call(NamedTuple):
    """A call, ready to be served."""

    reader: BodyReader | QueryReader
    """A `BodyReader` for a POST, and a `QueryReader` for a GET."""
    handler: Callable[..., Awaitable[Any]] | None
    """The handler function, or None if Litestar must serve the call."""
    arguments: dict[str, object]
    """Arguments of the handler beside the body and the query, by name."""


Place = tuple[str, str]
"""Method and path of a call."""


def calls_of(routes: Iterable[Route], dependencies: Mapping[str, object]) -> dict[Place, Call]:
    """Return the calls by method and path."""
    return {(route.method, route.path): _call_of(route, dependencies) for route in routes}


def _call_of(route: Route, dependencies: Mapping[str, object]) -> Call:
    parameters = inspect.signature(route.fn).parameters
    hints = get_type_hints(route.fn, include_extras=True)
    given = {name: dependencies[name] for name in parameters if name in dependencies}
    others = [
        one.replace(annotation=hints[name])
        for name, one in parameters.items()
        if name != BODY and name not in given
    ]
    reader = BodyReader(hints[BODY]) if BODY in parameters else QueryReader(others)
    # Litestar serves the few POSTs that have a query too, and checks the switch of /bench/v1.
    is_short = not (BODY in parameters and others) and not route.path.startswith(BENCH_PATH)
    return Call(reader, route.fn if is_short else None, given)


def has_key(headers: Headers, key: bytes | None) -> bool:
    """Return True if the headers have the API key, or if `key` is None."""
    if key is None:
        return True
    return bool(key) and hmac.compare_digest(shown_key(headers), key)


def check_key(scope: HTTPScope, key: bytes | None, named_keys: NamedKeys) -> None:
    """Raise `Problem` if a request lacks the API key, and has no named key with the right scope."""
    if has_key(scope["headers"], key) or scope["path"] in OPEN_PATHS:
        return
    named = named_keys.find(scope["headers"])
    if named is None:
        raise Problem(
            401,
            "no_key",
            "the API key is missing or wrong",
            hint="send it in the header `token` or as `Authorization: Bearer`; "
            "`zmqim keys show` prints it",
        )
    needed = scope_of(scope["method"], scope["path"])
    if needed not in named.scopes:
        raise Problem(
            403,
            "no_scope",
            f"this call needs the scope {needed}, which the API key {named.name!r} lacks",
            hint="use another key: `zmqim keys add NAME --scope SCOPES` makes one",
        )


class DirectCalls:
    """An ASGI application that calls the handlers in `calls` itself. It passes all other requests
    to the application that `framework` makes. `fault` turns an exception of a handler into a
    `Problem`."""

    def __init__(
        self,
        framework: Callable[[], ASGIApp],
        calls: Mapping[Place, Call],
        key: bytes | None,
        named_keys: NamedKeys,
        fault: Callable[[HTTPScope, Exception], Problem],
    ) -> None:
        self._framework = framework
        self._app: ASGIApp | None = None
        self._starting = asyncio.Lock()
        self._calls = calls
        self._key = key
        self._named_keys = named_keys
        self._fault = fault

    async def __call__(self, any_scope: AnyScope, receive: Receive, send: Send) -> None:
        """Serve one request."""
        kind: str = any_scope["type"]
        if kind != "http":
            await self._pass_on(any_scope, receive, send)
            return
        scope = cast("HTTPScope", any_scope)
        call = self._calls.get((scope["method"], scope["path"]))
        if call is None:
            scope = usual(scope)
            call = self._calls.get((scope["method"], scope["path"]))
        try:
            if call is None:
                await self._pass_on(scope, receive, send)
            elif call.handler is None:
                if isinstance(call.reader, BodyReader):
                    receive = _receive_json(call.reader, scope, receive)
                await self._pass_on(usual(scope), receive, send)
            elif isinstance(call.reader, BodyReader):
                await self._serve(call.handler, call.arguments, call.reader, scope, receive, send)
            else:
                values = call.reader.values_of(scope["query_string"])
                if values is None:  # Litestar names the fault.
                    await self._pass_on(usual(scope), receive, send)
                else:
                    arguments = {**values, **call.arguments}
                    await self._serve(call.handler, arguments, None, scope, receive, send)
        except asyncio.CancelledError:  # The server cancels a call only when the gateway stops.
            is_read = scope_of(scope["method"], scope["path"]) is Scope.READ
            problem = stopped_reading() if is_read else stopped()
            await _answer(send, Reply(problem.body(), problem.status))

    async def _pass_on(self, scope: AnyScope, receive: Receive, send: Send) -> None:
        """Let Litestar serve a request."""
        if self._app is None:
            async with self._starting:
                if self._app is None:
                    # The import takes a thread, so that clients notice nothing.
                    self._app = await asyncio.to_thread(self._framework)
        await self._app(scope, receive, send)

    async def _serve(
        self,
        handler: Callable[..., Awaitable[Any]],
        arguments: dict[str, object],
        reader: BodyReader | None,
        scope: HTTPScope,
        receive: Receive,
        send: Send,
    ) -> None:
        headers = scope["headers"]
        try:
            check_key(scope, self._key, self._named_keys)
            if reader is None:
                answer = await handler(**arguments)
            else:
                body = await bytes_of(receive, headers)
                if body is None:
                    return
                answer = await handler(data=reader.value_of(body, headers), **arguments)
        except Exception as error:
            problem = self._fault(scope, error)
            await _answer(send, Reply(problem.body(), problem.status))
            if problem.status != INTERNAL:
                return
            raise  # uvicorn then closes the connection.
        await _answer(send, answer if isinstance(answer, Reply) else Reply(answer))


def usual(scope: HTTPScope) -> HTTPScope:
    """Return the request as Litestar expects it."""
    # Proxies and clients send paths like ``//route/``.
    path = "/" + "/".join(filter(None, scope["path"].split("/")))
    query = scope["query_string"]
    if query:
        query = b"&".join([part for part in query.split(b"&") if part.partition(b"=")[2]])
    changed = {
        # uvicorn leaves out the body of the answer to HEAD.
        "method": "GET" if scope["method"] == "HEAD" else scope["method"],
        "path": path,
        "raw_path": path.encode(),
        "query_string": query,
    }
    return cast("HTTPScope", {**scope, **changed})


async def _answer(send: Send, reply: Reply[Any]) -> None:
    content, kind = reply.content, reply.media_type
    body = content if isinstance(content, bytes) else _encode(content)
    if kind.startswith("text/"):
        kind += "; charset=utf-8"
    headers = [(b"content-type", kind.encode()), (b"content-length", b"%d" % len(body))]
    await send({"type": "http.response.start", "status": reply.status, "headers": headers})
    await send({"type": "http.response.body", "body": body, "more_body": False})


def _receive_json(reader: BodyReader, scope: HTTPScope, receive: Receive) -> Receive:
    """Return a `receive` that gives Litestar the body as plain JSON. If the body cannot be read,
    `receive` raises the `Problem`."""

    async def receive_read() -> HTTPRequestEvent:
        body = await bytes_of(receive, scope["headers"])
        if body is None:
            raise bad_request("the body is incomplete")  # The caller has left, and gets no answer.
        data = reader.value_of(body, scope["headers"])
        return {"type": "http.request", "body": _encode(data), "more_body": False}

    return receive_read
