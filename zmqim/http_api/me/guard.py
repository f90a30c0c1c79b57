"""Admits the requests (calls) under /me/: checks the access token, the budget and the permissions.
The handler then runs with the user as its caller. API keys have no effect here.

For the manual:

## Requests

Each request acts as the user who logged in. Where the text of an endpoint mentions the acting user
as `login_uid`, `uid` or `from_uid`, leave that field out. Users send messages over their WebSocket
or TCP connection, not over HTTP.

A body has at most 256 KB, or 16 KB for a login, and cannot use gzip. Uploads have their own limits.
Specify a message by its `message_idstr`, because JavaScript rounds `message_id`.

A request gets `backend_only` if it names another user as the acting one, or sets `include_private`,
`intranet` or `owner`. So /me/group/leave rejects another user's `uid`. A request that specifies its
target, such as a `report_id`, ignores unknown fields. An app can thus pass a whole report to
/me/report/resolve.
"""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from time import monotonic
from typing import Any, Final

import msgspec

from zmqim.base.formats.packed_bytes import GZIP_START
from zmqim.gateway.budgets.slowed import HTTP_LOGINS
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.admission.bursts import Bursts
from zmqim.http_api.calls.problems import ApiProblem, bad_request, refuse_if_pending
from zmqim.http_api.calls.route import BODY, STEP, HttpRoute
from zmqim.http_api.calls.schemas import Ok, OptionalText
from zmqim.http_api.files.handlers import sign_files
from zmqim.http_api.me.access_tokens import AccessTokens, Claims, LogoutClaims, guest_only
from zmqim.http_api.me.failed_logins import FailedLogins, attempt_of
from zmqim.http_api.me.gate import Gate
from zmqim.http_api.me.late_logout import complete_logout
from zmqim.http_api.me.own_calls import OWN_ROUTES, login, logout, renew
from zmqim.http_api.me.policy import as_user, check_feature, check_rights, user_field
from zmqim.http_api.me.stray_uids import check_stray_uids
from zmqim.http_api.me.user_caller import UserCaller
from zmqim.http_api.messages.expiry import wall_clock_ms
from zmqim.http_api.notifications.renewal import subscriber_of
from zmqim.http_api.partitions.caller import Caller, CallingUser, Shared
from zmqim.http_api.partitions.tenants import check_request
from zmqim.http_api.scopes import Cost, Scope
from zmqim.http_api.serving.call import ListenerCall, client_of, response_of
from zmqim.http_api.serving.signature import signature_of
from zmqim.http_api.wire.exchange import HttpRequest, RequestBody, Response, header
from zmqim.http_api.workers.siblings import Siblings
from zmqim.limits import KB
from zmqim.topology.pending import Pending

LOGIN_BYTES_MAX: Final = 16 * KB
"""Maximum size of the body of a login. When reached: HTTP 413. Topic: me."""
BODY_BYTES_MAX: Final = 256 * KB
"""Maximum size of the body of a request other than a login. When reached: HTTP 413. Topic: me."""

_REFUSALS: Final = (403, 409, 413, 429)
"""The statuses that operators see in a user's count of rejected requests."""


class Guard:
    """The users of one listener, and their endpoints."""

    def __init__(
        self,
        port: GatewayPort,
        routes: Sequence[HttpRoute],
        given: Mapping[str, object],
        siblings: Siblings,
    ) -> None:
        topology = port.context.topology
        strict = replace(topology.chat, removed_members_read_all=False)
        self.users = Shared(port, topology.partitions, strict)
        self._gateway = Caller(self.users)
        """Reads a user's row until the login proves valid."""
        self._tokens = AccessTokens(self._gateway, port)
        given = {**given, "tokens": self._tokens}
        self.calls = {
            (one.method, one.path): ListenerCall(one, given, _body_for_users(one))
            for one in (*OWN_ROUTES, *(one for one in routes if one.for_users))
        }
        self.routes = [one for one in routes if one.method != STEP]
        self._bursts = Bursts()
        self._gate = Gate(self.users, siblings, monotonic)
        self._failures = FailedLogins(topology.me.failed_logins_per_minute, siblings)

    async def serve(self, call: ListenerCall, request: HttpRequest) -> Response:
        """Authenticate and serve a request to one of the users' endpoints. The login and the
        renewal of a Web Push subscription need no access token. A guest may only get the URLs of
        files. Raise `ApiProblem` if the user may not make the request now."""
        await self._bursts.admit()
        if call.route is login:
            return await self._log_in(call, request)
        if call.route is renew:
            return await self._renew(call, request)
        authorization = header(request.headers, b"authorization")
        if not authorization and header(request.headers, b"origin") and not call.types.takes_file:
            authorization = await _authorization_in_body(request)
        if call.route is logout and (late := self._tokens.logout_claims_of(authorization)):
            return await self._log_out_late(call, request, late)
        claims = self._tokens.claims_of(authorization, wall_clock_ms())
        if claims.is_guest and call.route is not sign_files:
            raise guest_only()
        try:
            return await self._admit(call, request, claims)
        except ApiProblem as problem:
            if problem.status in _REFUSALS:
                self.users.port.budgets.note_use(claims.uid, refused=1)
            raise

    async def _admit(self, call: ListenerCall, request: HttpRequest, claims: Claims) -> Response:
        """Run an authenticated request within the user's limits.

        If the login has passed a recent check, the new check runs in parallel with the handler's
        first reads. Otherwise the check comes first.
        """
        run = partial(self._run, call, request, claims)
        async with self._gate.entered(claims.uid, claims.login_hash):
            if call.types.takes_file:
                # An upload has its own slots, so that it delays no other call of its user.
                return await self._gate.run(await self._user_of(claims), run)
            await _await_body(request, BODY_BYTES_MAX)  # A slow body must not outlast a ban.
            async with self._gate.place(claims.uid):
                user = self._tokens.recent.get(claims.login)
                if user is None:
                    return await self._gate.run(await self._user_of(claims), run)
                checking = asyncio.create_task(self._user_of(claims))
                try:
                    return await self._gate.run(user, run, checking)
                except ApiProblem:
                    await checking  # An error of the login takes precedence.
                    raise
                finally:
                    checking.cancel()

    async def _user_of(self, claims: Claims) -> CallingUser:
        """Check a login and the user's rate, and return the user. After a failure, remove the login
        from `recent`, so that its next requests wait for their checks before they read."""
        try:
            user = await self._tokens.user_of(self._gateway, claims)
            self._gate.count_call(user.uid)
        except ApiProblem:
            self._tokens.recent.pop(claims.login, None)
            raise
        self._tokens.recent[claims.login] = user
        return user

    async def _log_in(self, call: ListenerCall, request: HttpRequest) -> Response:
        """Serve /me/login within the limits for failed logins. These are checked before and after
        the token, so that parallel guesses reveal nothing above the limit."""
        await _await_body(request, LOGIN_BYTES_MAX)
        values = await call.read(request)
        data, client = values[BODY], client_of(self.users.port, request)
        attempt = attempt_of(client, data.uid, data.device_flag, data.token)
        async with self._gate.entered(data.uid, attempt.token, HTTP_LOGINS):
            self._failures.check(monotonic(), attempt)
            try:
                answer = await call.run(self._gateway, request, values)
            except ApiProblem as problem:
                self._failures.check(monotonic(), attempt)
                if problem.status in (401, 403):
                    self._failures.add(monotonic(), attempt)
                if problem.status == 401:
                    refuse_if_pending(self.users.port.context, Pending.LOGINS)
                raise
            self._failures.check(monotonic(), attempt)
            self._gate.count_call(answer.uid)
        return response_of(answer)

    async def _renew(self, call: ListenerCall, request: HttpRequest) -> Response:
        """Authenticate a browser by its old Web Push subscription. A wrong subscription counts as a
        failed login."""
        await _await_body(request, LOGIN_BYTES_MAX)
        values = await call.read(request)
        data, client = values[BODY], client_of(self.users.port, request)
        attempt = attempt_of(client, data.uid, 0, f"{data.old_token} {data.old_auth}")

        async def run(caller: Caller) -> object:
            if caller.public is not None:
                caller.public.begin(call.route.user_cost)
            return await call.run(caller, request, values)

        async with self._gate.entered(data.uid, attempt.token, HTTP_LOGINS):
            self._failures.check(monotonic(), attempt)
            try:
                user = await subscriber_of(self._gateway, data)
            except ApiProblem as problem:
                if problem.status in (401, 403):
                    self._failures.add(monotonic(), attempt)
                raise
            async with self._gate.place(user.uid):
                self._gate.count_call(user.uid)
                return await self._gate.run(user, run)

    async def _log_out_late(
        self, call: ListenerCall, request: HttpRequest, late: LogoutClaims
    ) -> Response:
        """Serve /me/logout with a logout token. The token may be old, so it has its own rate."""
        values = await call.read(request)
        at_ms = min(late.issued_ms + values["after_ms"], wall_clock_ms())
        async with self._gate.entered(late.uid, f"logout {late.token_hash}"):
            await complete_logout(self._gateway, self._tokens, late, at_ms, values["device_id"])
        return response_of(Ok())

    async def _run(
        self, call: ListenerCall, request: HttpRequest, claims: Claims, caller: UserCaller
    ) -> object:
        """Decode the request, make the user its acting uid, check quotas and permissions, and run
        the handler.

        The checks of the login and of a membership may still be running, and `caller.check()` waits
        for them. No result leaves before they have passed. An upload calls `check_again` after its
        body has arrived.
        """
        route, body = call.route, call.types.body
        text = b"" if call.types.takes_file else await _await_body(request, BODY_BYTES_MAX)
        values = await call.read(request)
        check_stray_uids(caller.uid, call, values, request.query, text)
        del text  # The call may wait for seconds.
        check_request(caller, route, values)
        if caller.public is not None:
            if route.user_cost is Cost.MESSAGE:  # A revoked login must not use up the user's limit.
                await caller.check()
            caller.public.begin(route.user_cost)
        if route.for_users is None:  # An endpoint only for users checks permissions itself.
            await caller.check()
            check_feature(caller, route)
            return await call.run(caller, request, values)
        fields = as_user(caller.uid, msgspec.structs.asdict(values[BODY]) if body else values)
        values = {BODY: body(**fields)} if body else fields
        await check_rights(caller, route, fields, wall_clock_ms())

        async def check_again() -> None:
            caller.user = await self._tokens.user_of(caller, claims)
            await check_rights(caller, route, fields, wall_clock_ms())
            await caller.check()

        # These handlers have effects that `UserCaller` cannot hold back until the checks pass.
        if route.scope is not Scope.READ or route.audit or call.types.gives_zip:
            await caller.check()
        try:
            answer = await call.run(caller, request, values, check_again)
        except ApiProblem:
            await caller.check()
            raise
        await caller.check()
        return answer


def _body_for_users(route: HttpRoute) -> Any:
    """Return the struct for a route's body under /me/, in which the acting user's uid is
    optional."""
    body = signature_of(route.fn).body
    return _with_optional_uid(body) if body and route.for_users else body


@cache
def _with_optional_uid(body: Any) -> Any:
    """Return a subclass of the struct `body` in which the field with the acting user's uid defaults
    to ""."""
    optional: Any = (user_field(body.__struct_fields__), OptionalText, "")
    return msgspec.defstruct(body.__name__, [optional], bases=(body,), kw_only=True)


class _BodyWithToken(msgspec.Struct):
    access_token: str


async def _authorization_in_body(request: HttpRequest) -> bytes:
    """Return the body's access token in the form of the header, or nothing."""
    try:
        body = await _await_body(request, LOGIN_BYTES_MAX)
        return b"Bearer " + msgspec.json.decode(body, type=_BodyWithToken).access_token.encode()
    except (ApiProblem, ValueError, msgspec.MsgspecError, RecursionError):
        return b""


async def _await_body(request: HttpRequest, bytes_max: int) -> bytes:
    """Read the whole body and keep it in the request for later reads. Reject gzip."""
    body = await request.body.take(bytes_max)
    if body.startswith(GZIP_START):
        raise bad_request("the calls under /me/ take no gzip", "send the body unpacked")
    request.body = RequestBody.of(body)
    return body
