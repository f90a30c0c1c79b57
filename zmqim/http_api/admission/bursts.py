"""Spreads a burst of calls over several turns of the event loop.

The loop begins all calls that have arrived before it looks at any socket again. The check of an
access token comes before any budget, so 200 calls at once would hold up each message for 20 ms.
"""

from __future__ import annotations

import asyncio
from collections import deque
from typing import Final

TURN_CALLS_MAX: Final = 16
"""Maximum number of users' calls that begin in one turn of the event loop, per listener. When
reached: further calls begin in the next turns, in their order."""


class Bursts:
    """The calls that wait for their beginning. Each connection has at most one."""

    def __init__(self) -> None:
        self._begun = 0
        self._waiting: deque[asyncio.Future[None]] = deque()

    async def admit(self) -> None:
        """Return at once, unless this turn has begun enough calls."""
        loop = asyncio.get_running_loop()
        if not self._begun:
            loop.call_soon(self._next_turn)
        if self._begun < TURN_CALLS_MAX:
            self._begun += 1
            return
        future = loop.create_future()
        self._waiting.append(future)
        await future

    def _next_turn(self) -> None:
        self._begun = 0
        while self._waiting and self._begun < TURN_CALLS_MAX:
            future = self._waiting.popleft()
            if not future.done():
                future.set_result(None)
                self._begun += 1
        if self._begun:
            asyncio.get_running_loop().call_soon(self._next_turn)
