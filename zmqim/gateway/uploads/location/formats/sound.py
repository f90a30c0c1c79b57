"""Tells sound from video in the formats that hold both and have no cleaner.

Such a file with only sound, for example WMA, is stored unchanged, as an MP3 is.
"""

from __future__ import annotations

import os
import re
from typing import Final

from zmqim.limits import MB

_SEARCHED_BYTES: Final = 16 * MB
"""The streams are declared at the start of a file, but a large cover can precede them."""
_ASF_STREAM: Final = rb"\x91\x07\xdc\xb7\xb7\xa9\xcf\x11.{16}"
_NUT_STREAM: Final = rb"NS\x11\x40\x5b\xf2\xf9\xdb[\x80-\xff]{0,3}+.."
_MPEG_PACK: Final = rb"\0\0\x01\xba.{8,17}\0\0\x01"
SIGNS_OF_SOUND: Final = {
    # The data object shows that the search has seen the whole header.
    "asf": (rb"\x36\x26\xb2\x75\x8e\x66\xcf\x11", _ASF_STREAM + rb"(?!\x40\x9e\x69\xf8)"),
    # Players ignore the header's flag for sound only, so a video tag counts too.
    "flv": (rb"\AFLV\x01\x04", rb"\x09(?<=\0...\x09)(?!\0\0\0).{6}\0{4}[\x11-\x1f\x90-\x9f]"),
    # The system header allows 0 video streams.
    "mpeg": (_MPEG_PACK + rb"\xbb.{6}[\x20\x60\xa0\xe0]", _MPEG_PACK + rb"[\xe0-\xef]"),
    "nut": (_NUT_STREAM + rb"\x01", _NUT_STREAM + rb"[^\x01]"),
    # A skeleton (`fishead`) is an index, which sound can have too.
    "ogv": (rb"fishead\0", rb"OggS\0\x02.{22}(?!fishead|\x01vorbis|OpusHead|\x7fFLAC|Speex)"),
    "rm": (rb"audio/x-", rb"video/"),
}
"""For each format, a pattern that a file with only sound has, and one that it must not have."""


def is_only_sound(fd: int, container: str) -> bool:
    """Return True if a file in a format of `SIGNS_OF_SOUND` has no video stream."""
    start = os.pread(fd, _SEARCHED_BYTES, 0)
    sound, other = (re.search(sign, start, re.DOTALL) for sign in SIGNS_OF_SOUND[container])
    return bool(sound) and not other
