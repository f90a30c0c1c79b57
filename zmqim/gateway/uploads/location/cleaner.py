"""The process that removes locations. `zmqim.gateway.uploads.location.remover` starts it."""

from __future__ import annotations

import hashlib
import os
from typing import BinaryIO, Final

from zmqim.gateway.uploads.location.formats.jpeg_xl import clean_jpeg_xl
from zmqim.gateway.uploads.location.formats.matroska import clean_matroska
from zmqim.gateway.uploads.location.formats.movie import clean_movie
from zmqim.gateway.uploads.location.formats.open_file import whole_file
from zmqim.gateway.uploads.location.formats.pictures import clean_picture
from zmqim.gateway.uploads.location.formats.raw_photos import clean_cr3, clean_raf
from zmqim.gateway.uploads.location.formats.sound import SIGNS_OF_SOUND, is_only_sound
from zmqim.gateway.uploads.location.formats.tiff import clean_tiff
from zmqim.gateway.uploads.location.work import Budget, Uncleanable
from zmqim.gateway.uploads.picture import Cleaned, container_of
from zmqim.gateway.uploads.serving import serve
from zmqim.limits import KB, MB

CLEANED_BYTES_MAX: Final = 200 * MB
"""Maximum size of a picture under `remove_location`. When reached: HTTP 400. Topic: files."""
CLEANED_VIDEO_BYTES_MAX: Final = 2_048 * MB
"""Maximum size of a video, a raw photo, TIFF or JPEG XL under `remove_location`. When reached: HTTP
400. Without `strict_videos`, a video is stored as it is. Topic: files."""

_BLOCK_BYTES: Final = 64 * KB
_CLEANERS_ON_DISK: Final = {
    "tiff": clean_tiff,
    "cr3": clean_cr3,
    "raf": clean_raf,
    "jpeg_xl": clean_jpeg_xl,
    "matroska": clean_matroska,
}


def without_location(content: bytearray) -> memoryview:
    """Clean a picture in place, and return the part of it that stays. Raise `Uncleanable`."""
    picture = memoryview(content)
    return picture[: clean_picture(picture, Budget())]


def _clean(file: BinaryIO) -> Cleaned:
    """Remove the location from a file in place. Return its new size and hash if it may have
    changed, and the fault if there is one."""
    fd = file.fileno()
    size = os.fstat(fd).st_size
    container = container_of(os.pread(fd, KB, 0))
    if container in SIGNS_OF_SOUND:
        fault = f"zmqim cannot clean the format {container.upper()}"
        return Cleaned(0, b"", "" if is_only_sound(fd, container) else fault)
    bytes_max = CLEANED_VIDEO_BYTES_MAX if container else CLEANED_BYTES_MAX
    if size > bytes_max:
        return Cleaned(0, b"", f"it is larger than {bytes_max} bytes")
    try:
        return _clean_on_disk(fd, container, size) if container else _clean_picture(file)
    except Uncleanable as error:
        return Cleaned(0, b"", str(error))


def _clean_on_disk(fd: int, container: str, size: int) -> Cleaned:
    """Clean a video or a raw photo without loading it into memory. Its size stays the same."""
    fault = ""
    try:
        if container == "movie":
            with open(fd, "r+b", closefd=False) as movie:
                clean_movie(movie, Budget())
        else:
            _CLEANERS_ON_DISK[container](whole_file(fd))
    except Uncleanable as error:  # A partly cleaned video may be stored, so it needs its new hash.
        fault = str(error)
    with open(fd, "rb", closefd=False) as file:
        file.seek(0)
        return Cleaned(size, hashlib.file_digest(file, "sha256").digest(), fault)


def _clean_picture(file: BinaryIO) -> Cleaned:
    """Clean a picture in memory, and write back only the blocks that have changed."""
    fd = file.fileno()
    file.seek(0)
    picture = without_location(bytearray(file.read()))
    for offset in range(0, len(picture), _BLOCK_BYTES):
        block = bytes(picture[offset : offset + _BLOCK_BYTES])
        if os.pread(fd, len(block), offset) != block and os.pwrite(fd, block, offset) < len(block):
            raise OSError("The disk took only a part of the cleaned picture.")
    os.ftruncate(fd, len(picture))
    return Cleaned(len(picture), hashlib.sha256(picture).digest())


if __name__ == "__main__":
    serve(_clean)
