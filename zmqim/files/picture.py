"""The formats of pictures, and the answers of the processes that read pictures."""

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
    rb"|(?P<heif>....ftyp(?:hei[cxms]|hev[cxms]|avi[fso]|mif[12]|msf1))",
    re.DOTALL,
)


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
    """The reason why the picture cannot be cleaned, for its sender."""


def format_of(head: bytes) -> str:
    """Return the format of a picture by its first bytes, or "". AVIF and HEIC are both "heif"."""
    found = _FORMATS.match(head)
    return str(found.lastgroup) if found else ""
