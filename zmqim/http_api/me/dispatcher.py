"""Serves the calls under /me/: checks the access token, the budget and the rights, and then runs
the handler that also serves backends. API keys have no effect here."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import cache, cached_property, partial
from time import monotonic
from typing import Any, Final, cast

import msgspec

from zmqim.formats.packed_bytes import GZIP_START
from zmqim.gateway.budgets.slowed import HTTP_LOGINS
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.calls.body import BodyReader
from zmqim.http_api.calls.dependencies import INCOMING, ORIGIN
from zmqim.http_api.calls.problems import Problem, bad_request, refuse_if_pending, stopped
from zmqim.http_api.calls.query import values_of
from zmqim.http_api.calls.route import BODY, Route
from zmqim.http_api.calls.shapes import OptionalText
from zmqim.http_api.calls.signature import signature_of
from zmqim.http_api.dispatcher import client_of, response_of, response_or_refusal
from zmqim.http_api.document.openapi import OPENAPI_HEADERS
from zmqim.http_api.document.user_openapi import user_document_of
from zmqim.http_api.files.uploads.incoming import IncomingFile
from zmqim.http_api.me.access_tokens import AccessTokens, Claims, LoginRequest, User
from zmqim.http_api.me.admission.gate import Gate
from zmqim.http_api.me.admission.meter import MeteredPort
from zmqim.http_api.me.failed_logins import FailedLogins, attempt_of
from zmqim.http_api.me.own_calls import OWN_ROUTES, PREFIX, login
from zmqim.http_api.me.policy import OwnDirectory, Policy, as_user, user_field
from zmqim.http_api.me.rates import TooManyRequests
from zmqim.http_api.me.user_streams import UserStreams
from zmqim.http_api.messages.changes.epoch import WithContentEpoch
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.scopes import Right
from zmqim.http_api.wire.exchange import (
    JSON_HEADERS,
    Application,
    Body,
    Request,
    Response,
    header,
    refusal,
)
from zmqim.http_api.workers.siblings import Siblings
from zmqim.limits import KB
from zmqim.topology.pending import Pending

LOGIN_BYTES_MAX: Final = 16 * KB
"""Maximum size of the body of a login. When reached: status 413."""
BODY_BYTES_MAX: Final = 256 * KB
"""Maximum size of any other body. When reached: status 413."""

_NO_STORE: Final = (b"cache-control", b"no-store")
_LOGIN: Final = BodyReader(LoginRequest)
_own_reader_of: Final = cache(BodyReader)


class WithUserCalls:
    """An application that serves /me/, and passes all other requests to `app` if there is one."""

    def __init__(
        self,
        app: Application | None,
        port: GatewayPort,
        routes: Sequence[Route],
        dependencies: Mapping[str, object],
        siblings: Siblings,
    ) -> None:
        topology = port.context.topology
        self._app = app
        self._port = port
        metered = cast(GatewayPort, MeteredPort(port))  # It passes all other members on.
        self._policy = Policy(metered)
        self._serve_with_epoch = WithContentEpoch(self._serve, self._policy.partitions)
        self._tokens = AccessTokens(self._policy.partitions)
        self._given = {
            **dependencies,
            "port": metered,
            "policy": self._policy,
            "partitions": self._policy.partitions,
            "directory": OwnDirectory(self._policy, topology.partitions, has_temporary=False),
        }
        self._with_temporary = OwnDirectory(self._policy, topology.partitions, has_temporary=True)
        self._calls: dict[tuple[str, str], Callable[[User, Request], Awaitable[object]]] = {
            (one.method, one.path): partial(self._shared, one) for one in routes if one.for_users
        }
        for own in OWN_ROUTES:
            if own is not login:
                self._calls[own.method, own.path] = partial(self._own, own)
        self._uploads = {one.path: one for one in routes if signature_of(one.fn).takes_file}
        self._routes = routes
        self._streams = UserStreams(metered, self._policy.partitions.chat)
        self._gate = Gate(port, siblings, monotonic)
        self._failures = FailedLogins(topology.me.failed_logins_per_minute, siblings)

    async def __call__(self, request: Request) -> Response:
        """Serve one request."""
        if not request.path.startswith(f"{PREFIX}/"):
            return refusal(_not_found()) if self._app is None else await self._app(request)
        response = await response_or_refusal(self._port, request, self._answer(request))
        return response._replace(headers=[*response.headers, _NO_STORE])

    async def _answer(self, request: Request) -> Response:
        try:
            return await self._serve_with_epoch(request)
        except asyncio.CancelledError:  # The listener cancels a call only when the gateway stops.
            return refusal(stopped())
        except TooManyRequests as problem:
            headers = [
                *JSON_HEADERS,
                (b"retry-after", b"%d" % problem.seconds),
                (b"access-control-expose-headers", b"retry-after"),
            ]
            return refusal(problem)._replace(headers=headers)

    async def _serve(self, request: Request) -> Response:
        name = (request.method, request.path.removeprefix(PREFIX))
        if name == ("GET", "/docs/openapi.json"):
            return Response(200, OPENAPI_HEADERS, self._document)
        if name == (login.method, login.path):
            return await self._log_in(request)
        call = self._calls.get(name)
        if call is None:
            raise _not_found()
        claims = self._tokens.claims_of(header(request.headers, b"authorization"), wall_clock_ms())
        async with self._gate.entered(claims.uid, claims.login_hash):
            if upload := self._uploads.get(name[1]):
                # An upload has its own places, so that it holds up no other call of its user.
                user = await self._tokens.user_of(claims)
                serve = partial(self._upload, upload, claims, user, request)
                return await self._gate.run(user.uid, serve)
            # A slow body must not carry a call past a ban.
            request.body = Body.of(await _body_of(request, BODY_BYTES_MAX))
            async with self._gate.place(claims.uid):
                user = await self._tokens.user_of(claims)
                return await self._gate.run(user.uid, partial(call, user, request))

    async def _log_in(self, request: Request) -> Response:
        data = _LOGIN.value_of(await _body_of(request, LOGIN_BYTES_MAX), request.headers)
        attempt = attempt_of(client_of(self._port, request), data.uid, data.device_flag, data.token)
        async with self._gate.entered(data.uid, attempt.token, HTTP_LOGINS):
            self._failures.check(monotonic(), attempt)
            try:
                answer = await login.fn(data, self._tokens)
            except Problem as problem:
                self._failures.check(monotonic(), attempt)
                if problem.status in (401, 403):
                    self._failures.add(monotonic(), attempt)
                if problem.status == 401:
                    refuse_if_pending(self._port.context, Pending.LOGINS)
                raise
            self._failures.check(monotonic(), attempt)
            self._gate.count_call(answer.uid)
        return response_of(answer)

    @cached_property
    def _document(self) -> bytes:
        return msgspec.json.encode(user_document_of(self._routes))

    async def _own(self, route: Route, user: User, request: Request) -> object:
        """Run a call that only users have."""
        types = signature_of(route.fn)
        given = {**self._given, "user": user}
        values = {name: given[name] for name in types.given}
        if types.body is not None:
            reader = _own_reader_of(types.body)
            values[BODY] = reader.value_of(await request.body.take(), request.headers)
        return await route.fn(**values)

    async def _upload(self, route: Route, claims: Claims, user: User, request: Request) -> object:
        """Run a call whose body is a file. Check the user before the body, and again after it."""
        types = signature_of(route.fn)
        assert types.query is not None, "the query names the user"
        values = as_user(user.uid, values_of(request.query, types.query))
        await self._policy.check(user, route, values, wall_clock_ms())

        async def check_again() -> None:
            present = await self._tokens.user_of(claims)
            await self._policy.check(present, route, values, wall_clock_ms())

        given = {**self._given, INCOMING: IncomingFile(request, check_again)}
        return await route.fn(**values, **{name: given[name] for name in types.given})

    async def _shared(self, route: Route, user: User, request: Request) -> object:
        """Run a call that backends have too."""
        types = signature_of(route.fn)
        if types.query is not None:
            fields = values = as_user(user.uid, values_of(request.query, types.query))
        else:
            data = _reader_of(types.body).value_of(await request.body.take(), request.headers)
            fields = as_user(user.uid, msgspec.structs.asdict(data))
            values = {BODY: types.body(**fields)}
        await self._policy.check(user, route, fields, wall_clock_ms())
        given = {**self._given, ORIGIN: request.origin, "user": user}
        if route.for_users is Right.COMMANDS:
            given["directory"] = self._with_temporary
        if route.for_users is Right.STREAM:
            given["partitions"] = self._streams
        return await route.fn(**values, **{name: given[name] for name in types.given})


@cache
def _reader_of(body: Any) -> BodyReader:
    """Return a reader for this body, in which the user's uid may be missing."""
    optional: Any = (user_field(body.__struct_fields__), OptionalText, "")
    return BodyReader(msgspec.defstruct(body.__name__, [optional], bases=(body,), kw_only=True))


async def _body_of(request: Request, bytes_max: int) -> bytes:
    body = await request.body.take(bytes_max)
    if body.startswith(GZIP_START):
        raise bad_request("the calls under /me/ take no gzip", "send the body unpacked")
    return body


def _not_found() -> Problem:
    return Problem(404, "not_found", "users have no such call", hint="docs/build/me.md lists them")
