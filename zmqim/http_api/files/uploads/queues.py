"""Lets the tus requests of a user wait for the user's limits, so that none gets status 429.

A client starts all files that its user has picked at once. tus-js-client never retries status 429,
and Uppy does so only four times for all files together.
"""

from __future__ import annotations

import asyncio
from time import monotonic
from typing import Final
from weakref import WeakValueDictionary

from zmqim.http_api.files.problems import too_many
from zmqim.http_api.files.uploads.places import USER_RESUMABLE_UPLOADS_MAX
from zmqim.http_api.wire.exchange import Application, HttpRequest, Response, header

TUS_WAIT_SECONDS_MAX: Final = 50
"""Maximum time for which a user's tus request waits for its turn. When reached: HTTP 503, which
clients of tus retry. Topic: files.

nginx gives up after 60 s. Each waiting request holds a connection, so the listener bounds their
number.
"""
_SHORT_REQUESTS_MAX: Final = 4
_SHORT_PAUSES: Final = (b"1", b"2")


class TusQueues:
    """The waiting requests at one listener, by access token."""

    def __init__(self, app: Application) -> None:
        self._app = app
        self._queues: WeakValueDictionary[tuple[bytes, bool], asyncio.Semaphore]
        self._queues = WeakValueDictionary()

    async def serve(self, request: HttpRequest, *, has_bytes: bool) -> Response:
        """Pass a request to the application in its turn, and repeat it after a short rate limit.
        Requests with bytes have their own queue, because they can take minutes."""
        deadline = monotonic() + TUS_WAIT_SECONDS_MAX
        name = header(request.headers, b"authorization"), has_bytes
        places = USER_RESUMABLE_UPLOADS_MAX if has_bytes else _SHORT_REQUESTS_MAX
        queue = self._queues.setdefault(name, asyncio.Semaphore(places))
        try:
            async with asyncio.timeout(TUS_WAIT_SECONDS_MAX):
                await queue.acquire()
        except TimeoutError:
            raise too_many("uploads of this user") from None
        try:
            while seconds := _pause_after(answer := await self._app(request)):
                if monotonic() + seconds > deadline or (has_bytes and not request.body.is_unread):
                    raise too_many("requests of this user")
                await asyncio.sleep(seconds)
            return answer
        finally:
            queue.release()


def _pause_after(answer: Response) -> int:
    """Return the seconds after which a rate limit lets the request pass, if they are few, or 0."""
    pause = header(answer.headers, b"retry-after")
    is_rate_limit = answer.status == 429 and b'"too_many_requests"' in answer.body
    return int(pause) if is_rate_limit and pause in _SHORT_PAUSES else 0
