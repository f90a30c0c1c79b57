"""A load worker for a bare skeleton of the message path: `tools.bench.compare` starts it.

The skeleton speaks WKProto 5, but has no login: all its connections use the same key.
"""

from __future__ import annotations

import asyncio
from typing import cast

from zmqim.bench.connection import Connection
from zmqim.bench.worker import main
from zmqim.wkproto.crypto import SessionCipher

KEY = b"k" * 16
INITIAL_VECTOR = b"i" * 16


class SkeletonConnection(Connection):
    """A connection that is ready at once."""

    __slots__ = ()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._codec._cipher = SessionCipher(KEY, INITIAL_VECTOR)
        # The skeleton reads the first 15 characters of a message number as hexadecimal digits.
        self._prefix = f"{self._load.plan.run}{self.number:03x}"
        self.ready.set_result(None)


if __name__ == "__main__":
    main(SkeletonConnection)
