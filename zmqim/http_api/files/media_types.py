"""The type of a file. It comes from the sender, so nothing trusts it."""

from __future__ import annotations

import re
from functools import cache
from mimetypes import MimeTypes
from typing import Final

UNKNOWN: Final = "application/octet-stream"

_INLINE_BY_ENDING: Final = {
    "jpg": "image/jpeg",
    "png": "image/png",
    "gif": "image/gif",
    "webp": "image/webp",
    "avif": "image/avif",
    "mp3": "audio/mpeg",
    "m4a": "audio/mp4",
    "aac": "audio/aac",
    "ogg": "audio/ogg",
    "opus": "audio/ogg",
    "weba": "audio/webm",
    "wav": "audio/wav",
    "flac": "audio/flac",
    "amr": "audio/amr",
    "mp4": "video/mp4",
    "m4v": "video/mp4",
    "mov": "video/quicktime",
    "ogv": "video/ogg",
    "webm": "video/webm",
}
INLINE: Final = frozenset(_INLINE_BY_ENDING.values())
"""The types that a browser may show. None of them can hold a script."""

_TYPE: Final = re.compile(r"[a-z]{1,32}/[a-z0-9][a-z0-9.+_-]{0,126}")
_DEFAULTS_OF_CLIENTS: Final = (UNKNOWN, "application/x-www-form-urlencoded")


def media_type_of(declared: str, name: str) -> str:
    """Return the type of a file from the sender's `Content-Type`, and from the name."""
    declared = declared.partition(";")[0].strip().lower()
    ending = name.rpartition(".")[2].lower()
    if declared in INLINE:
        return declared
    if ending in _INLINE_BY_ENDING:  # Browsers have several names for one type: audio/x-m4a.
        return _INLINE_BY_ENDING[ending]
    if _TYPE.fullmatch(declared) and declared not in _DEFAULTS_OF_CLIENTS:
        return declared
    return _python_types().get(f".{ending}", UNKNOWN)


@cache
def _python_types() -> dict[str, str]:
    """Return Python's own table, which is the same on each host."""
    return MimeTypes().types_map[True]
