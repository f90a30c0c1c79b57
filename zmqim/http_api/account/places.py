"""Bounds the exports of one listener."""

from __future__ import annotations

from collections.abc import AsyncGenerator
from contextlib import aclosing
from time import monotonic
from typing import Final

from zmqim.http_api.me.rates import RateLimit, TooManyRequests
from zmqim.http_api.workers.siblings import Siblings

OPEN_EXPORTS_MAX: Final = 16
"""Maximum number of exports that users download at once, per listener. When reached: status 429."""
EXPORTS_PER_DAY_MAX: Final = 3
"""Maximum number of exports that a user begins in a day, per listener. When reached: status 429."""
_DAY_SECONDS: Final = 86_400


class ExportPlaces:
    """Counts the exports of users. Backends have no bound."""

    def __init__(self, siblings: Siblings) -> None:
        per_second = EXPORTS_PER_DAY_MAX / _DAY_SECONDS
        self._rate = RateLimit("exports of this user", per_second, EXPORTS_PER_DAY_MAX)
        self._rate.share_with(siblings)
        self._open = 0

    def admit(self, uid: str) -> None:
        """Count a new export. Raise `TooManyRequests` if the user must wait."""
        if self._open >= OPEN_EXPORTS_MAX:
            raise TooManyRequests("exports at once", 60)
        self._rate.take(monotonic(), uid)

    async def held_by(self, pieces: AsyncGenerator[bytes]) -> AsyncGenerator[bytes]:
        """Yield the pieces of an export, and hold a place meanwhile."""
        self._open += 1
        try:
            async with aclosing(pieces):
                async for piece in pieces:
                    yield piece
        finally:
            self._open -= 1
