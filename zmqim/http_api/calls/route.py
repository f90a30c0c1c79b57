"""The declaration of an HTTP call:

    @post("/message/send", status_code=200, tags=["messages"])
    async def send_message(data: SendRequest, partitions: GivenPartitions) -> SendAnswer:

`zmqim.http_api.fast_path` calls most of these functions itself. `zmqim.http_api.framework` makes
handlers for Litestar of them.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Final, Generic, NamedTuple, TypeVar

BODY: Final = "data"
"""Name of the parameter that takes the body."""
OPEN_PATHS: Final = frozenset({"/health", "/healthz", "/readyz", "/docs", "/docs/openapi.json"})
"""Paths that need no API key."""

BENCH_PATH: Final = "/bench/v1/"
"""Beginning of the paths of the calls for WuKongIM's load driver."""

ContentT = TypeVar("ContentT")
Handler = Callable[..., Awaitable[Any]]


class Route(NamedTuple):
    """A call of the HTTP API."""

    method: str
    path: str
    fn: Handler
    options: Mapping[str, Any]
    """Further arguments for Litestar's decorator."""


class Reply(NamedTuple, Generic[ContentT]):
    """An answer with another status or content type than usual."""

    content: ContentT
    status: int = 200
    media_type: str = "application/json"


def get(path: str, **options: Any) -> Callable[[Handler], Route]:
    """Return a decorator that makes the route of a GET. The query has all parameters that are not
    `Given`."""
    return lambda function: Route("GET", path, function, options)


def post(path: str, **options: Any) -> Callable[[Handler], Route]:
    """Return a decorator that makes the route of a POST."""
    return lambda function: Route("POST", path, function, options)
