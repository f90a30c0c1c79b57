"""Lets the child process `zmqim.files.location.cleaner` remove the location from a spool."""

from __future__ import annotations

import msgspec

from zmqim.files.child import Child
from zmqim.files.picture import Cleaned, format_of, is_movie, is_tiff
from zmqim.files.spool import Spool


class LocationRemover(Child[Cleaned]):
    """Has its own child, so that no picture waits for the slow thumbnails of other users."""

    def __init__(self) -> None:
        super().__init__("zmqim.files.location.cleaner", msgspec.msgpack.Decoder(Cleaned | None))

    async def clean(self, spool: Spool, uid: str) -> Cleaned | None:
        """Clean a finished spool. After None or a `fault`, the spool may still have a location."""
        # A BMP has no field for a location.
        head = spool.head
        if format_of(head) in ("", "bmp") and not is_movie(head) and not is_tiff(head):
            return Cleaned(spool.size, spool.sha256)
        cleaned = await self.answer_for(spool.file, uid)
        if cleaned is not None and not cleaned.fault:
            spool.note_change(cleaned.size, cleaned.sha256)
        return cleaned
