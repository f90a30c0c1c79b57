"""Gets thumbnails from the child process `zmqim.files.decoder`."""

from __future__ import annotations

import msgspec

from zmqim.files.child import Child
from zmqim.files.picture import Picture, format_of
from zmqim.files.spool import Spool


class Thumbnails(Child[Picture]):
    """Makes one thumbnail at a time."""

    def __init__(self) -> None:
        super().__init__("zmqim.files.decoder", msgspec.msgpack.Decoder(Picture | None))

    async def of(self, spool: Spool, uid: str) -> Picture | None:
        """Return the picture in a finished spool, or None if the spool has no readable picture."""
        return await self.answer_for(spool.file, uid) if format_of(spool.head) else None
