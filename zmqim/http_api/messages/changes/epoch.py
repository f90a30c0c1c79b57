"""The header with the content epoch. A restore raises the epoch, because the versions of messages
can then be lower than those that devices have."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.partitions.requests import PartitionCalls
from zmqim.http_api.wire.exchange import Application, Request, Response

_HEADER: Final = b"x-wk-content-epoch"
_EXPOSED: Final = (b"access-control-expose-headers", _HEADER)
_PATHS: Final = (
    "/message/update",
    "/channel/messageupdates",
    "/channel/messagesync",
    "/messages",
    "/conversation/sync",
    "/conversation/list",
    "/conversation/retry",
)


class WithContentEpoch:
    """An application that adds the header to the answers of `app` that show content."""

    def __init__(self, app: Application, partitions: PartitionCalls) -> None:
        self._app = app
        self._partitions = partitions

    async def __call__(self, request: Request) -> Response:
        """Serve one request."""
        response = await self._app(request)
        if response.status != 200 or not request.path.rstrip("/").endswith(_PATHS):
            return response
        epoch = b"%d" % self._partitions.content_epoch
        return response._replace(headers=[*response.headers, (_HEADER, epoch), _EXPOSED])
