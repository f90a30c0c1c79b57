"""The HTTP application: all calls, the check of the API key, and one format for refusals."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from zmqim.errors import DeadlinePassed
from zmqim.gateway.listeners.client_address import TrustedProxies
from zmqim.gateway.plugin import GatewayPort
from zmqim.http_api.calls.problems import Problem
from zmqim.http_api.channels.routes import CHANNEL_ROUTES
from zmqim.http_api.cluster.routes import CLUSTER_ROUTES
from zmqim.http_api.conversations.directory import Directory
from zmqim.http_api.conversations.routes import CONVERSATION_ROUTES
from zmqim.http_api.fast_path import DirectCalls, calls_of
from zmqim.http_api.messages.routes import MESSAGE_ROUTES
from zmqim.http_api.messages.streams.senders import StreamSenders
from zmqim.http_api.named_keys import NamedKeys
from zmqim.http_api.partitions.json_cache import JsonCache
from zmqim.http_api.partitions.requests import PartitionCalls
from zmqim.http_api.server.bench import BENCH_ROUTES
from zmqim.http_api.server.routes import SERVER_ROUTES
from zmqim.http_api.users.routes import USER_ROUTES

if TYPE_CHECKING:
    from litestar.types import ASGIApp, HTTPScope

ROUTES: Final = (
    *USER_ROUTES,
    *CHANNEL_ROUTES,
    *MESSAGE_ROUTES,
    *CONVERSATION_ROUTES,
    *SERVER_ROUTES,
    *CLUSTER_ROUTES,
)
"""All calls except those under /bench/v1."""


def make_app(
    port: GatewayPort, *, bench_is_on: bool = False, needs_key: bool = True
) -> DirectCalls:
    """Return the application for one HTTP listener of a gateway.

    The calls under /bench/v1 work only if `bench_is_on`. Callers need the API key if `needs_key`,
    except for `OPEN_PATHS`.
    """
    partitions = PartitionCalls(port)
    directory = Directory(partitions, port.context.topology.partitions)
    dependencies = {
        "partitions": partitions,
        "directory": directory,
        "json_cache": JsonCache(),
        "stream_senders": StreamSenders(),
        "port": port,
    }
    key = port.context.api_key.encode() if needs_key else None
    named_keys = NamedKeys(port)
    fault = partial(problem_of, port)

    def framework() -> ASGIApp:
        from zmqim.http_api.framework import framework_app  # Imports Litestar: 11 MB.

        return framework_app(ROUTES, dependencies, key, named_keys, fault, bench_is_on=bench_is_on)

    calls = calls_of((*ROUTES, *BENCH_ROUTES), dependencies)
    return DirectCalls(framework, calls, key, named_keys, fault)


def problem_of(port: GatewayPort, scope: HTTPScope, error: Exception) -> Problem:
    """Return the `Problem` that tells the caller of an exception. The details of a bug go only to
    the log."""
    if isinstance(error, Problem):
        return error
    if isinstance(error, DeadlinePassed):
        # Only reads raise this, so nothing was changed.
        return Problem(503, "unavailable", error.what, hint=error.hint)
    port.context.logger.error(
        "http_bug",
        path=scope["path"],
        client=_client_of(port, scope),
        error=type(error).__name__,
        exc_info=error,
    )
    return Problem(500, "internal", "a fault in the server", hint="see the gateway's log")


def _client_of(port: GatewayPort, scope: HTTPScope) -> str:
    """Return the address of the caller, also behind trusted proxies."""
    peer = scope.get("client") or ("", 0)
    headers = [
        (name.decode("latin-1"), value.decode("latin-1")) for name, value in scope["headers"]
    ]
    trusted = TrustedProxies(port.context.topology.trusted_proxies)
    return str(trusted.client_of(tuple(peer), headers)[0])
