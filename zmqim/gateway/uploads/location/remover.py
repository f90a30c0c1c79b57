"""Lets the child process `zmqim.gateway.uploads.location.cleaner` remove the location from a
*spool*, the temporary file of an upload."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Final

import msgspec

from zmqim.gateway.uploads.child import Child
from zmqim.gateway.uploads.location.formats.sound import SIGNS_OF_SOUND
from zmqim.gateway.uploads.picture import Cleaned, Failure, container_of, format_of
from zmqim.gateway.uploads.spool import Spool
from zmqim.topology.behaviours import Behaviours
from zmqim.topology.file_settings import FileSettings

_VIDEOS_WITHOUT_CLEANER: Final = (
    *("avi", "mts", "mxf", "ogv", "flv", "asf"),
    *("mpeg", "rm", "nut", "dv", "wtv", "gxf", "unknown"),
)
_WITHOUT_CLEANER: Final = (*_VIDEOS_WITHOUT_CLEANER, "x3f", "mrw", "crw", "jp2")
"""These can have a position too. Some cameras write it into the frames."""
_VIDEOS: Final = ("movie", "matroska", *_VIDEOS_WITHOUT_CLEANER)
_VIDEO_NAME: Final = re.compile(
    r"\.(?:mp4|m4v|mov|qt|3gp|3g2|webm|mkv|avi|divx|amv|wmv|asf|flv|f4v|mpe?g|m[12]v|vob|m?ts|m2ts?"
    r"|mxf|rm|rmvb|dv|ivf|obu|h?26[456]|hevc|y4m|dav|r3d|braw|insv|lrv)\Z",
    re.IGNORECASE,
)
_NO_VIDEO: Final = re.compile(
    rb"OggS\0|ID3|\xff[\xe2-\xfd]|RIFF(?s:....)WAVE|fLaC|#!AMR|\.ra\xfd|[^\0-\x08\x0e-\x1a]*\Z"
)
"""Browsers also declare sound as a video, such as an MP3 named .mpeg, and TypeScript (.ts)."""


def may_keep_location(spool: Spool, settings: FileSettings, behaviours: Behaviours) -> bool:
    """Return True if an upload is stored although its location could not be removed. That holds for
    a format without a cleaner, unless the topology refuses those, and for a video without
    `strict_videos`."""
    container = container_of(spool.head) or format_of(spool.head) or "unknown"
    if container in _WITHOUT_CLEANER and not behaviours.uncleaned_formats_refused:
        return True
    return container in _VIDEOS and not settings.strict_videos


class LocationRemover(Child[Cleaned]):
    """Has its own child, so that no picture waits for the slow thumbnails of other users."""

    def __init__(self, warn: Callable[[str], object] | None = None) -> None:
        answers = msgspec.msgpack.Decoder(Cleaned | Failure | None)
        super().__init__("location-cleaner", answers, warn)

    async def clean(
        self, spool: Spool, uid: str, name: str = "", given_type: str = ""
    ) -> Cleaned | None:
        """Remove the location from a finished spool, and return its new size and hash. Return None
        if the child is too busy, hangs or fails. After None or a `fault`, the spool may still have
        a location. The file's name and its declared type reveal a video of an unknown format."""
        container = container_of(spool.head)
        if container in _WITHOUT_CLEANER and container not in SIGNS_OF_SOUND:
            return Cleaned(0, b"", f"zmqim cannot clean the format {container.upper()}")
        kind = container or format_of(spool.head)
        is_called_video = given_type.lower().startswith("video/") or _VIDEO_NAME.search(name)
        if is_called_video and not kind and not _NO_VIDEO.match(spool.head):
            return Cleaned(0, b"", "zmqim does not know the format of this video")
        if kind in ("", "bmp"):  # A BMP has no field for a location.
            return Cleaned(spool.size, spool.sha256)
        cleaned = await self.answer_for(spool.file, uid)
        if cleaned is not None and cleaned.sha256:
            spool.note_change(cleaned.size, cleaned.sha256)
        return cleaned
