"""The formats of pictures and videos, and the answers of the processes that read them."""

from __future__ import annotations

import re
from typing import Final, NamedTuple

import msgspec

from zmqim.limits import MB

SIZE_BYTES: Final = 4
"""Length of the number that precedes each answer."""
ANSWER_BYTES: Final = 4 * MB
"""Number of bytes that any answer fits into."""
REQUEST: Final = b"!"
"""The byte sent with each upload. It tells the child that the gateway can read a `Failure`."""

_FORMATS: Final = re.compile(
    rb"(?P<jpeg>\xff\xd8\xff)|(?P<png>\x89PNG\r\n\x1a\n)|(?P<gif>GIF8[79]a)|(?P<webp>RIFF....WEBP)"
    rb"|(?P<heif>....ftyp(?:hei[cxms]|hev[cxms]|avi[fso]|mif[12]|msf1))"
    rb"|(?P<bmp>BM.{12}[\x0c\x28\x34\x38\x40\x6c\x7c]\0\0\0)",
    re.DOTALL,
)
_MOVIE: Final = re.compile(rb"\0...(?:ftyp(?!crx )|moov|mdat|wide)", re.DOTALL)
"""An old QuickTime file has no `ftyp`. The brand `crx` is a raw photo of Canon."""
_CONTAINERS: Final = re.compile(
    rb"(?P<tiff>II[*+U]\0|MM\0[*+]|IIR[OS]\x08\0|MMOR\0\0)|(?P<cr3>\0...ftypcrx )"
    rb"|(?P<raf>FUJIFILMCCD-RAW )|(?P<jpeg_xl>\0\0\0\x0cJXL \r\n\x87\n)"
    rb"|(?P<matroska>\x1a\x45\xdf\xa3)|(?P<avi>RIFF....AVI )|(?P<x3f>FOVb.\0)"
    rb"|(?P<mts>....G[\0-\x1f@].{190}G.{191}G|G[\0-\x1f@][\0-\x1f].{185}G.{187}G)"
    rb"|(?P<mxf>\x06\x0e\x2b\x34\x02\x05\x01\x01\x0d\x01\x02)"
    rb"|(?P<ogv>OggS\0.*(?:\x80theora|OVP80|BBCD\0|\x80daala|\x01video\0|fishead\0))"
    rb"|(?P<flv>FLV\x01.\0\0\0)|(?P<asf>\x30\x26\xb2\x75\x8e\x66\xcf\x11)"
    rb"|(?P<mpeg>\0\0\x01[\xba\xb3])|(?P<rm>\.RMF\0)|(?P<nut>nut/multimedia container\0)"
    rb"|(?P<dv>\x1f\x07\0[\x3f\xbf])|(?P<wtv>\xb7\xd8\0\x20\x37\x49\xda\x11)"
    rb"|(?P<gxf>\0\0\0\0\x01\xbc.{8}\xe1\xe2)"
    rb"|(?P<mrw>\0MRM)|(?P<crw>II\x1a\0\0\0HEAPCCDR)|(?P<jp2>\0\0\0\x0cjP  \r\n\x87\n)",
    re.DOTALL,
)
"""An Ogg file counts only with a video stream, because voice messages are Ogg files too."""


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


class Failure(msgspec.Struct, frozen=True):
    """An unexpected error of a child."""

    description: str
    """The text for the log. It has nothing from the upload."""


def format_of(head: bytes) -> str:
    """Return the format of a picture by its first bytes, or "". AVIF and HEIC are both "heif"."""
    found = _FORMATS.match(head)
    return str(found.lastgroup) if found else ""


def container_of(head: bytes) -> str:
    """Return the format of a file that can have a location, but gets no thumbnail. Else ""."""
    found = None if format_of(head) else _CONTAINERS.match(head)
    return "movie" if is_movie(head) else str(found.lastgroup) if found else ""


def is_movie(head: bytes) -> bool:
    """Return True for the first bytes of an MP4, QuickTime or 3GP file, also of pure sound."""
    return bool(_MOVIE.match(head)) and not format_of(head)
