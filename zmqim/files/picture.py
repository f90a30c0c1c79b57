"""The formats of pictures and videos, and the answers of the processes that read them."""

from __future__ import annotations

import re
from typing import Final, NamedTuple

from zmqim.limits import MB

SIZE_BYTES: Final = 4
"""Length of the number that precedes each answer."""
ANSWER_BYTES: Final = 4 * MB
"""Number of bytes that any answer fits into."""

_FORMATS: Final = re.compile(
    rb"(?P<jpeg>\xff\xd8\xff)|(?P<png>\x89PNG\r\n\x1a\n)|(?P<gif>GIF8[79]a)|(?P<webp>RIFF....WEBP)"
    rb"|(?P<heif>....ftyp(?:hei[cxms]|hev[cxms]|avi[fso]|mif[12]|msf1))"
    rb"|(?P<bmp>BM.{12}[\x0c\x28\x34\x38\x40\x6c\x7c]\0\0\0)",
    re.DOTALL,
)
_MOVIE: Final = re.compile(rb"\0...(?:ftyp(?!crx )|moov|mdat|wide)", re.DOTALL)
"""An old QuickTime file has no `ftyp`. The brand `crx` is a raw photo of Canon."""


class Picture(NamedTuple):
    """A readable picture. `width` and `height` are those of the upright original."""

    width: int
    height: int
    media_type: str
    thumbnail: bytes
    thumbnail_type: str


class Cleaned(NamedTuple):
    """A spool after the removal of its location."""

    size: int
    sha256: bytes
    fault: str = ""
    """The reason why the file cannot be cleaned, for its sender."""


def format_of(head: bytes) -> str:
    """Return the format of a picture by its first bytes, or "". AVIF and HEIC are both "heif"."""
    found = _FORMATS.match(head)
    return str(found.lastgroup) if found else ""


def is_tiff(head: bytes) -> bool:
    """Return True for the first bytes of a TIFF file, or of a raw photo with its layout."""
    return head.startswith((b"II*\0", b"MM\0*", b"IIRO\x08\0", b"IIRS\x08\0", b"IIU\0"))


def is_movie(head: bytes) -> bool:
    """Return True for the first bytes of an MP4, QuickTime or 3GP file, also of pure sound."""
    return bool(_MOVIE.match(head)) and not format_of(head)
