"""Chooses the cleaner of a picture: an upload, the cover of another file, or a video's frame."""

from __future__ import annotations

import struct
from collections.abc import Callable
from typing import Final

from zmqim.gateway.uploads.location.formats.gif import clean_gif
from zmqim.gateway.uploads.location.formats.heif import clean_heif
from zmqim.gateway.uploads.location.formats.jpeg import clean_jpeg
from zmqim.gateway.uploads.location.formats.open_file import OpenFile
from zmqim.gateway.uploads.location.formats.png import clean_png
from zmqim.gateway.uploads.location.formats.tiff import clean_preview, keep_harmless_entries
from zmqim.gateway.uploads.location.formats.webp import clean_webp
from zmqim.gateway.uploads.location.work import Budget, Uncleanable, erase
from zmqim.gateway.uploads.picture import container_of, format_of

_CLEANERS: Final[dict[str, Callable[[memoryview, Budget], int]]] = {
    "jpeg": clean_jpeg,
    "png": clean_png,
    "gif": clean_gif,
    "webp": clean_webp,
    "heif": clean_heif,
    "bmp": lambda picture, _: len(picture),  # It has no field for a location.
}
_HEAD_BYTES: Final = 18


def clean_picture(picture: memoryview, budget: Budget) -> int:
    """Clean a picture in place, and return its new size. Raise `Uncleanable`."""
    try:
        return _CLEANERS[format_of(bytes(picture[:_HEAD_BYTES]))](picture, budget)
    except (KeyError, IndexError, struct.error, RecursionError):
        raise Uncleanable from None


def clean_cover(picture: memoryview, budget: Budget) -> None:
    """Clean a picture whose size must stay. Erase it if it is damaged, or is no picture."""
    try:
        size = clean_picture(picture, budget)
    except Uncleanable:
        size = 0
    erase(picture[size:])


def clean_frame(frame: OpenFile) -> None:
    """Clean a frame that is a picture file. Raise `Uncleanable` for a TIFF or JPEG 2000 file."""
    head = frame.read(0, _HEAD_BYTES)
    if format_of(head) == "jpeg":
        clean_preview(frame, 0, keep_harmless_entries)
    elif format_of(head) in ("png", "webp", "gif"):
        frame.bulk(0, frame.size).clean_with(_clean_whole_frame)
    elif container_of(head) in ("tiff", "jp2"):
        raise Uncleanable


def _clean_whole_frame(frame: memoryview, budget: Budget) -> None:
    clean_cover(frame, budget)
    budget.spend(steps=0)  # A frame in which the budget ended is not damaged, so keep its bytes.
