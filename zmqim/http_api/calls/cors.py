"""CORS: lets web pages of the origins in `cors_origins` call the API. They still need their key."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final

from zmqim.http_api.wire.exchange import Application, Request, Response, header
from zmqim.topology.http_settings import ANY_ORIGIN

_ANY: Final = ANY_ORIGIN.encode()
_VARY: Final = (b"vary", b"origin")
_HEADER_NAMES: Final = re.compile(rb"[\w, .-]+")


class WithCors:
    """An application that answers a browser's preflight, and adds headers to the answers of
    `app`."""

    def __init__(self, app: Application, origins: Sequence[str]) -> None:
        self._app = app
        self._origins = {origin.encode() for origin in origins}

    async def __call__(self, request: Request) -> Response:
        """Serve one request."""
        origin = _ANY if _ANY in self._origins else header(request.headers, b"origin")
        is_allowed = origin in self._origins
        if is_allowed and _is_preflight(request):
            response = _permission(request)
        else:
            response = await self._app(request)
        headers = [*response.headers, _VARY]
        if is_allowed:
            headers.append((b"access-control-allow-origin", origin))
        return response._replace(headers=headers)


def _is_preflight(request: Request) -> bool:
    asked = header(request.headers, b"access-control-request-method")
    return request.method == "OPTIONS" and bool(asked)


def _permission(preflight: Request) -> Response:
    headers = [(b"access-control-allow-methods", b"GET, POST"), (b"access-control-max-age", b"600")]
    names = header(preflight.headers, b"access-control-request-headers")
    if _HEADER_NAMES.fullmatch(names):
        headers.append((b"access-control-allow-headers", names))
    return Response(204, headers)
