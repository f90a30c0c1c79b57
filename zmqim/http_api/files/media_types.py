"""The type of a file. It comes from the sender, so nothing trusts it."""

from __future__ import annotations

import re
from functools import cache
from mimetypes import MimeTypes
from typing import Final

import filetype

from zmqim.gateway.uploads.picture import is_movie

UNKNOWN: Final = "application/octet-stream"

_INLINE_BY_ENDING: Final = {
    "jpg": "image/jpeg",
    "jpeg": "image/jpeg",
    "jfif": "image/jpeg",
    "png": "image/png",
    "gif": "image/gif",
    "webp": "image/webp",
    "bmp": "image/bmp",
    "avif": "image/avif",
    "heic": "image/heic",
    "heif": "image/heif",
    "hif": "image/heif",
    "mp3": "audio/mpeg",
    "m4a": "audio/mp4",
    "m4b": "audio/mp4",
    "aac": "audio/aac",
    "ogg": "audio/ogg",
    "oga": "audio/ogg",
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

_OTHER_NAMES: Final = {
    "image/jpeg": "image/jpg image/pjpeg",
    "image/png": "image/apng",
    "image/bmp": "image/ms-bmp",
    "image/heic": "image/heic-sequence",
    "image/heif": "image/heif-sequence",
    "audio/mpeg": "audio/mp3 audio/mpeg3 audio/mpeg-3 audio/mpg",
    "audio/mp4": "audio/m4a audio/m4b audio/mp4a-latm",
    "audio/aac": "audio/aacp audio/aac-adts audio/vnd.dlna.adts",
    "audio/ogg": "audio/opus audio/vorbis audio/opus+ogg audio/vorbis+ogg application/ogg",
    "audio/wav": "audio/wave audio/vnd.wave audio/pn-wav",
    "audio/amr": "audio/amr-nb",
    "video/mp4": "video/m4v video/mpeg4 application/mp4",
    "video/quicktime": "video/mov",
}
"""The names that phones, browsers and libraries give to a type. Each also comes with `x-`."""
_USUAL_NAMES: Final = {one: one for one in INLINE} | {
    other: usual for usual, others in _OTHER_NAMES.items() for other in others.split()
}
_TYPE: Final = re.compile(r"[a-z]{1,32}/[a-z0-9][a-z0-9.+_-]{0,126}")
_DEFAULTS_OF_CLIENTS: Final = (UNKNOWN, "application/x-www-form-urlencoded")


def media_type_of(declared: str, name: str, head: bytes = b"") -> str:
    """Return the type of a file from the sender's `Content-Type`, the name and the first bytes.
    The bytes can only make a file audio or video, and never one that is labelled as a document."""
    declared = declared.partition(";")[0].strip().lower()
    label = _label_of(declared, name)
    if label != UNKNOWN and not label.startswith(("audio/", "video/")):
        return label
    # Ogg can have a picture, and several formats of audio begin with an ID3 tag.
    if label in INLINE and (label.startswith("video/") or head.startswith(b"ID3")):
        return label
    found = _recording_type_of(head)
    # The first bytes of MP4 and WebM do not tell whether the file has a picture.
    if declared.startswith("audio/") or (label.startswith("audio/") and label in INLINE):
        found = found.replace("video/", "audio/")
    return found if found in INLINE else label


def usual_name_of(media_type: str) -> str:
    """Return the name under which browsers show a type: audio/mp4 for audio/x-m4a."""
    return _USUAL_NAMES.get(media_type.replace("/x-", "/"), media_type)


def _recording_type_of(head: bytes) -> str:
    """Detect an audio or video type from the first bytes of a file, or return UNKNOWN."""
    if head[4:8] == b"ftyp" and not is_movie(head):  # Some photos also name a brand of MP4.
        return UNKNOWN
    found = filetype.audio_match(head) or filetype.video_match(head)
    return usual_name_of(found.mime) if found else UNKNOWN


def _label_of(declared: str, name: str) -> str:
    """Return the type that the sender's `Content-Type` and file name claim. Types that a browser
    may show win."""
    ending = name.rpartition(".")[2].lower()
    if declared in INLINE:
        return declared
    if ending in _INLINE_BY_ENDING:
        return _INLINE_BY_ENDING[ending]
    if _TYPE.fullmatch(declared) and declared not in _DEFAULTS_OF_CLIENTS:
        return usual_name_of(declared)
    return usual_name_of(_python_types().get(f".{ending}", UNKNOWN))


@cache
def _python_types() -> dict[str, str]:
    """Return Python's built-in table of media types by file extension. Unlike the system's table,
    it depends on no installed package."""
    return MimeTypes().types_map[True]
