"""Finds all errors that an endpoint can return: the ones that it declares, the ones that follow
from its permission and feature, and the ones that all endpoints have."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from zmqim.gateway.partitions.error_codes import ERROR_CODES
from zmqim.http_api.calls.channel_fields import NO_CHANNEL
from zmqim.http_api.calls.route import BENCH_PATH, HttpRoute
from zmqim.http_api.files.handlers import sign_files
from zmqim.http_api.me.own_calls import WITHOUT_ACCESS_TOKEN, renew
from zmqim.http_api.scopes import Cost, Right, Scope
from zmqim.http_api.serving.signature import signature_of


class HttpError(NamedTuple):
    """An error code with the status that an endpoint gives it."""

    status: int
    code: str

    @property
    def cause(self) -> str:
        """The description of the code."""
        return ERROR_CODES[self.code][1]


def errors_named(names: Iterable[str]) -> list[HttpError]:
    """Return the errors with names such as "last_owner" or "403 banned", each once."""
    found = []
    for name in names:
        status, _, code = name.rpartition(" ")
        usual, _ = ERROR_CODES[code]
        found.append(HttpError(int(status or usual), code))
    return list(dict.fromkeys(found))


_OF_ALL: Final = (
    *("bad_request", "too_large", "internal", "unavailable"),
    *("unknown_outcome", "busy", "disk_full", "other_tenant"),
)
COMMON_TO_BACKENDS: Final = errors_named([*_OF_ALL, "no_key", "no_scope"])
COMMON_TO_USERS: Final = errors_named(
    [*_OF_ALL, "no_access_token", "403 banned", "guest_only", "backend_only", "too_many_requests"]
)
WITHOUT_ENDPOINT: Final = errors_named(
    ["not_found", "not_built", "method_not_allowed", "origin_not_allowed"]
)
"""The errors of a request that reaches no endpoint."""
_CANNOT_WRITE: Final = ("send_banned", "in_blacklist", "not_in_whitelist", "disbanded")


def errors_of(route: HttpRoute, *, for_users: bool) -> list[HttpError]:
    """Return all errors of an endpoint for backends, or of its form under /me/."""
    names = [*route.errors, *(["bench_off"] if route.path.startswith(BENCH_PATH) else [])]
    if for_users:
        names += [*route.user_errors, *_of_policy(route)]
    own, absent = errors_named(names), set(_absent(route, for_users))
    common = COMMON_TO_USERS if for_users else COMMON_TO_BACKENDS
    return own + [one for one in common if one.code not in absent and one not in own]


def _of_policy(route: HttpRoute) -> Iterator[str]:
    """Yield the codes with which `me.guard` and `me.policy` can reject a user's request."""
    right = route.for_users
    if right in (Right.EDIT, Right.RECALL):
        yield from ("not_own_message", "too_late", "message_not_found")
    if right is Right.STREAM:
        yield "may_not_stream"
    if route.channels != NO_CHANNEL:
        yield "channel_not_accessible"
        # The id of a group or a live room names no user.
        if route.scope is not Scope.READ and not route.path.startswith(("/group/", "/room/")):
            yield "unknown_user"
    if right in (Right.WRITE, Right.SEND, Right.STREAM, Right.EDIT):
        yield from ("channel_type_closed", *(f"403 {code}" for code in _CANNOT_WRITE))
    if right is Right.SEND:
        yield from ("403 not_allowed", "403 user_deleted")
    if route.feature:
        yield "feature_off"
    if route.user_cost is not Cost.FREE:
        yield "limit_reached"


def _absent(route: HttpRoute, for_users: bool) -> Iterator[str]:
    """Yield the common codes that this endpoint never returns."""
    types = signature_of(route.fn)
    if types.takes_file or (types.body is None and not for_users):
        yield "too_large"
    if (types.body is None and types.query is None) or route in WITHOUT_ACCESS_TOKEN:
        yield "other_tenant"
    if not route.needs_key:
        yield from ("no_key", "no_scope")
    if route in WITHOUT_ACCESS_TOKEN:
        yield from ("no_access_token", "backend_only")
    if route is sign_files or route is renew:
        yield "guest_only"
    if for_users:  # The check of the access token asks a partition.
        return
    if types.body is None and types.query is None and not types.takes_file:
        yield "bad_request"
    if route.is_local:
        yield from ("busy", "disk_full")
    if route.is_local and route.scope is Scope.READ:
        yield "unknown_outcome"
