"""Serves all HTTP endpoints: finds the handler, authenticates a backend or a user, and encodes the
response.

For the manual:

## Authentication

Send the API key in the header `token`, or as `Authorization: Bearer`. `zmqim keys show` prints the
cluster's key, which allows every endpoint. Only /health, /healthz, /readyz and /docs need no key. A
listener with `key = false` needs no key at all. The examples assume `KEY=$(zmqim keys show)`.

A backend can also have a named key, which allows only the endpoints of its scopes:

```sh
zmqim keys add shop --scope read,send
zmqim keys revoke shop
```

New and revoked keys take effect without a restart. A web page from another origin needs the
listener's `cors_origins`. The header `X-Zmqim-Hint` of a rejected preflight says so.
"""

from __future__ import annotations

import asyncio
import hmac
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property
from typing import Final

import msgspec

from zmqim.gateway.api_keys import api_keys_of
from zmqim.http_api.admission.memory import AnswerMemory, Holding
from zmqim.http_api.admission.public_calls import PublicRefusal
from zmqim.http_api.admission.rates import TooManyRequests
from zmqim.http_api.calls.problems import ApiProblem, stopped, stopped_reading
from zmqim.http_api.calls.route import BENCH_PATH, STEP, HttpRoute
from zmqim.http_api.document.asyncapi import ASYNCAPI_PATH, asyncapi_response
from zmqim.http_api.document.openapi import DOCUMENT_PATHS, OPENAPI_HEADERS, Document
from zmqim.http_api.document.user_openapi import user_document_of
from zmqim.http_api.me.guard import Guard
from zmqim.http_api.me.own_calls import PREFIX
from zmqim.http_api.named_keys import NamedKeys, shown_key
from zmqim.http_api.not_built import instead_of
from zmqim.http_api.partitions.caller import Caller, Shared
from zmqim.http_api.partitions.tenants import check_request
from zmqim.http_api.scopes import ApiKey, Scope
from zmqim.http_api.serving.call import ListenerCall, response_of, response_or_refusal
from zmqim.http_api.wire.exchange import JSON_HEADERS, Headers, HttpRequest, Response, refusal

_NO_STORE: Final = (b"cache-control", b"no-store")
_EXPOSED: Final = b"access-control-expose-headers"
_CONTENT_EPOCH_HEADER: Final = b"x-wk-content-epoch"
_NO_KEY: Final = ApiKey("no_key")
_CLUSTER_KEY: Final = ApiKey("api_key")
_WUKONGIM_KEY: Final = ApiKey("wukongim_key")


class HttpDispatcher:
    """The application with all endpoints and their OpenAPI documents."""

    def __init__(
        self,
        backends: Shared,
        routes: Sequence[HttpRoute],
        given: Mapping[str, object],
        guard: Guard | None,
        *,
        bench_is_on: bool,
        needs_key: bool,
        wukongim_key: Callable[[], bytes] | None,
    ) -> None:
        """`routes` are the endpoints for backends, if any, and `given` has the objects that
        handlers can request as parameters. `guard` authenticates users. Without it, users have no
        endpoints."""
        self._backends = backends
        self._port = port = backends.port
        self._calls = {(one.method, one.path): ListenerCall(one, given) for one in routes}
        self._guard = guard
        self._document = Document([one for one in routes if one.method != STEP])
        self._document_memory = AnswerMemory()
        """Readers of the document need no key, so they must not hold up the backends."""
        self._bench_is_on = bench_is_on
        self._needs_key = needs_key
        self._wukongim_key = wukongim_key
        self._named_keys = NamedKeys(port)

    async def __call__(self, request: HttpRequest) -> Response:
        """Serve one request: a user's under /me/, or else a backend's. Turn errors into error
        responses. At shutdown, a cancelled request gets a 503."""
        if self._guard is not None and request.path.startswith(f"{PREFIX}/"):
            serving = self._serve_user(self._guard, request)
            response = await response_or_refusal(self._port, request, serving)
            return response._replace(headers=[*response.headers, _NO_STORE])
        if not self._calls:
            return refusal(_not_for_users())
        method = "GET" if request.method == "HEAD" else request.method
        path = request.path
        if (method, path) not in self._calls:  # Proxies and clients send paths like ``//route/``.
            path = "/" + "/".join(filter(None, path.split("/")))
        call = self._calls.get((method, path))
        try:
            serving = (
                self._serve(call, request) if call else self._without_call(method, path, request)
            )
            return await response_or_refusal(self._port, request, serving)
        except asyncio.CancelledError:  # The listener cancels a request only at shutdown.
            is_read = call and call.route.scope is Scope.READ
            return refusal(stopped_reading() if is_read else stopped())

    async def _serve_user(self, guard: Guard, request: HttpRequest) -> Response:
        """Serve a request under /me/. A rejection for too many requests gets the header
        `Retry-After`."""
        name = (request.method, request.path.removeprefix(PREFIX))
        if name == ("GET", "/docs/openapi.json"):
            return Response(200, OPENAPI_HEADERS, self._user_document)
        if name == ("GET", ASYNCAPI_PATH):
            return asyncapi_response()
        call = guard.calls.get(name)
        if call is None:
            raise _not_for_users()
        try:
            return _with_content_epoch(await guard.serve(call, request), call.route, guard.users)
        except asyncio.CancelledError:
            return refusal(stopped())
        except (TooManyRequests, PublicRefusal) as problem:
            if not problem.seconds:
                raise
            wait = [(b"retry-after", b"%d" % problem.seconds), (_EXPOSED, b"retry-after")]
            return refusal(problem)._replace(headers=[*JSON_HEADERS, *wait])

    @cached_property
    def _user_document(self) -> bytes:
        """The JSON of the OpenAPI document of the endpoints under /me/."""
        assert self._guard is not None
        return msgspec.json.encode(user_document_of(self._guard.routes))

    async def _serve(self, call: ListenerCall, request: HttpRequest) -> Response:
        """Serve a backend's request: check its key, decode it, and run the handler. Reads count
        towards the memory limit."""
        route, backends = call.route, self._backends
        key = self._key_of(request.headers, route)
        if not self._bench_is_on and route.path.startswith(BENCH_PATH):
            raise ApiProblem(
                404,
                "bench_off",
                "the calls of WuKongIM's load driver are switched off here",
                hint="write the HTTP listener of the gateway in the topology as "
                '{ url = "http://…", bench = true }, then `zmqim down` and `zmqim up`',
            )
        values = await call.read(request)
        holding = Holding(backends.memory) if route.scope is Scope.READ else None
        caller = Caller(backends, holding=holding, key=key)
        try:
            check_request(caller, route, values)
            answer = await call.run(caller, request, values)
            return backends.memory.counted(
                _with_content_epoch(response_of(answer), route, backends)
            )
        finally:
            if holding is not None:
                backends.memory.release(holding)

    async def _without_call(self, method: str, path: str, request: HttpRequest) -> Response:
        """Answer a request that matches no endpoint: serve an API document, or list a path's
        methods for OPTIONS or in a 405. Raise `ApiProblem` for an unknown path."""
        methods = [one for one in ("GET", "POST") if (one, path) in self._calls]
        if path in DOCUMENT_PATHS:
            if method == "GET":
                return self._document_memory.counted(self._document.response_to(path, request))
            methods = ["GET"]
        if not methods:
            raise _not_found(path)
        allow = (b"allow", ", ".join(sorted([*methods, "OPTIONS"])).encode())
        if method == "OPTIONS":
            return Response(204, [allow])
        refused = refusal(
            ApiProblem(405, "method_not_allowed", "Method Not Allowed", hint="see /docs")
        )
        return refused._replace(headers=[*refused.headers, allow])

    def _key_of(self, headers: Headers, route: HttpRoute) -> ApiKey:
        """Return the API key that a backend's request shows. Raise `ApiProblem` unless the key
        allows the endpoint.

        The cluster's key allows everything. WuKongIM's endpoints also accept the lines of
        `wukongim_key`, and need no key if that is None. Any other key is a named key, which needs
        the endpoint's scope.
        """
        if not self._needs_key or not route.needs_key:
            return _NO_KEY
        if any(has_key(headers, key.encode()) for key in api_keys_of(self._port.context)):
            return _CLUSTER_KEY
        if route.of_wukongim and self._wukongim_key is None:
            return _NO_KEY
        if route.of_wukongim and self._wukongim_key:
            keys = self._wukongim_key().split(b"\n")
            if any(has_key(headers, key) for key in keys):
                return _WUKONGIM_KEY
        named, needed = self._named_keys.find(headers), route.scope
        if named is None:
            raise ApiProblem(
                401,
                "no_key",
                "the API key is missing or wrong",
                hint="send it in the header `token` or as `Authorization: Bearer`; "
                "`zmqim keys show` prints it",
            )
        if needed not in named.scopes and not (route.for_moderators and named.moderates):
            raise ApiProblem(
                403,
                "no_scope",
                f"this call needs the scope {needed}, which the API key {named.name!r} lacks",
                hint="use another key: `zmqim keys add NAME --scope SCOPES` makes one",
            )
        return ApiKey(named.name, named.all_scopes)


def _with_content_epoch(response: Response, route: HttpRoute, shared: Shared) -> Response:
    """Add the content epoch as a header, if the route declares it. A new epoch tells clients that a
    restore has made their cached messages invalid."""
    if not route.shows_content:
        return response
    epoch = b"%d" % (shared.content_epoch or 0)
    return response._replace(
        headers=[
            *response.headers,
            (_CONTENT_EPOCH_HEADER, epoch),
            (_EXPOSED, _CONTENT_EPOCH_HEADER),
        ]
    )


def has_key(headers: Headers, key: bytes | None) -> bool:
    """Return True if the headers have the API key, or if `key` is None."""
    if key is None:
        return True
    return bool(key) and hmac.compare_digest(shown_key(headers), key)


def _not_for_users() -> ApiProblem:
    """Return the 404 error for a path that is not an endpoint for users."""
    return ApiProblem(
        404, "not_found", "users have no such call", hint="docs/build/me.md lists them"
    )


def _not_found(path: str) -> ApiProblem:
    """Return the 404 error. For an endpoint that only WuKongIM has, say what zmqim offers
    instead."""
    instead = instead_of(path)
    if instead is None:
        return ApiProblem(404, "not_found", "Not Found", hint="see /docs")
    msg = f"zmqim does not have this call of WuKongIM: {instead}"
    hint = "docs/reference/compatibility.md lists all calls of WuKongIM and what zmqim has instead"
    return ApiProblem(404, "not_built", msg, hint=hint)
