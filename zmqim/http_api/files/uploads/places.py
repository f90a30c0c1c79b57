"""Bounds the uploads that run at once. Each takes memory, an open file and disk space."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Annotated, Final

from zmqim.base.system.process_limits import file_shares
from zmqim.http_api.admission.rates import TooManyRequests
from zmqim.http_api.files.problems import too_many
from zmqim.http_api.serving.dependencies import Given

UPLOADS_MAX: Final = 128
"""Maximum number of open uploads per listener, or an eighth of its connections if that is less.
When reached: HTTP 503. Topic: files."""
USER_UPLOADS_MAX: Final = 4
"""Maximum number of open uploads per user and listener. It is one while the listener has half of
UPLOADS_MAX open. When reached: HTTP 429. Topic: files."""
USER_RESUMABLE_UPLOADS_MAX: Final = 20
"""Maximum number of open uploads per user and listener, for a request of tus. It is one while the
listener has half of UPLOADS_MAX open. When reached: the request waits. Topic: files.

Uppy sends 20 files at once.
"""


class UploadPlaces:
    """The open uploads of one listener."""

    def __init__(self) -> None:
        self._places = min(UPLOADS_MAX, file_shares(0).http // 8)
        self._uids: list[str] = []
        self._turn = asyncio.Lock()

    async def wait_for_turn(self) -> None:
        """Let only one upload continue in each iteration of the event loop. So a message waits for
        one part of one upload, however many uploads are open."""
        async with self._turn:
            await asyncio.sleep(0)

    @contextmanager
    def taken_by(self, uid: str, user_uploads_max: int = USER_UPLOADS_MAX) -> Iterator[None]:
        """Count an open upload during the block. Raise a 429 error if the user has too many, or a
        503 error if the listener has. `uid` is empty for a backend, which has no limit of its
        own."""
        is_crowded = len(self._uids) >= self._places // 2
        if uid and self._uids.count(uid) >= (1 if is_crowded else user_uploads_max):
            raise TooManyRequests("uploads of this user at once", 1)
        if len(self._uids) >= self._places:
            raise too_many("uploads")
        self._uids.append(uid)
        try:
            yield
        finally:
            self._uids.remove(uid)


GivenUploads = Annotated[UploadPlaces, Given]
"""Bounds the open uploads."""
