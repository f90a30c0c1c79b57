"""Cleans a Matroska or WebM file, which is a tree of EBML elements (RFC 8794 and RFC 9559).

A position is in the tags, in an attachment, or in a track of data, of subtitles or of pictures. A
recorder that streams gives the segment and its clusters no size. So the cleaner walks through the
file, and steps into parents.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from zmqim.gateway.uploads.location.formats.open_file import OpenFile
from zmqim.gateway.uploads.location.formats.pictures import clean_cover, clean_frame
from zmqim.gateway.uploads.location.work import Uncleanable, has_coordinates

_SEGMENT: Final = 0x18538067
_CLUSTER: Final = 0x1F43B675
_INFO: Final = 0x1549A966
_TITLE: Final = 0x7BA9
_TRACKS: Final = 0x1654AE6B
_TAGS: Final = 0x1254C367
_ATTACHMENTS: Final = 0x1941A469
_ATTACHED_FILE: Final = 0x61A7
_FILE_DATA: Final = 0x465C
_FILE_DESCRIPTION: Final = 0x467E
_CHECKSUM: Final = 0xBF
_VOID: Final = b"\xec"
_BLOCK_GROUP: Final = 0xA0
_BLOCKS: Final = (0xA1, 0xA3)
_TRACK_ENTRY: Final = 0xAE
_TRACK_NUMBER: Final = 0xD7
_TRACK_TYPE: Final = 0x83
_CODEC: Final = 0x86
_SUBTITLES: Final = 0x11
_DATA: Final = 0x21
_PICTURES: Final = -1
"""Stands for the type of a video track whose frames may be picture files. FFmpeg stores a cover
so."""
_PICTURE_CODECS: Final = (b"V_MJPEG", b"V_MS/VFW", b"V_QUICKT")
"""The first 8 bytes of such tracks' codec ids. The last two wrap other codecs, such as PNG."""
_FONTS: Final = (b"\0\1\0\0", b"OTTO", b"true", b"ttcf", b"wOFF", b"wOF2")
_HEADER_BYTES: Final = 12
_POSITION: Final = re.compile(rb"(?i)location|gps|\xa9xyz|latitude")


def clean_matroska(file: OpenFile) -> None:
    """Remove positions from a file in place. The file may be truncated anywhere.

    `types` has the type of each track whose blocks need cleaning. Without such tracks, a cluster of
    known size is skipped.
    """
    types: dict[int, int] = {}
    offset = 0
    while element := _element_at(file, offset):
        kind, start, size = element
        if kind in (_SEGMENT, _BLOCK_GROUP) or (kind == _CLUSTER and (types or size is None)):
            if kind == _CLUSTER and types:
                _drop_checksum(file.part(start, _HEADER_BYTES))
            offset = start
            continue
        if size is None:
            raise Uncleanable
        body, offset = file.part(start, size), start + size
        if kind == _TRACKS:
            types.update(_tracks_to_clean(body))
        elif kind == _INFO:
            _clean_title(body)
        elif kind == _TAGS:
            _clean_tags(body)
        elif kind == _ATTACHMENTS:
            _clean_attachments(body)
        elif kind in _BLOCKS and types:
            _clean_block(body, types)


def _element_at(file: OpenFile, offset: int) -> tuple[int, int, int | None] | None:
    """Return the id, the start of the body and its size, if known. Return None at the end. A size
    with all bits set means unknown. Raise `Uncleanable` for an invalid header, unless the end of
    the file cuts it."""
    header = file.read(offset, _HEADER_BYTES)
    id_end = _length_of(header)
    end = id_end + _length_of(header[id_end:])
    if id_end > 4 or end > min(id_end + 8, len(header)):
        if len(header) == _HEADER_BYTES:
            raise Uncleanable
        return None
    unknown = (1 << 7 * (end - id_end)) - 1
    size = int.from_bytes(header[id_end:end]) & unknown
    return int.from_bytes(header[:id_end]), offset + end, None if size == unknown else size


def _length_of(number: bytes) -> int:
    """Return the length of an EBML variable-size integer, from the leading zeros of its first
    byte."""
    return 9 - int.from_bytes(number[:1]).bit_length()


def _children(parent: OpenFile) -> Iterator[tuple[int, OpenFile]]:
    """Yield the id and the body of each child element. An unknown size counts as 0."""
    offset = 0
    while element := _element_at(parent, offset):
        kind, start, size = element
        offset = start + (size or 0)
        yield kind, parent.part(start, size or 0)


def _tracks_to_clean(tracks: OpenFile) -> Iterator[tuple[int, int]]:
    """Yield the number and the type of each track of data, of subtitles or of pictures."""
    for kind, entry in _children(tracks):
        if kind == _TRACK_ENTRY:
            fields = {name: int.from_bytes(one.read(0, 8)) for name, one in _children(entry)}
            if fields.get(_TRACK_TYPE) in (_SUBTITLES, _DATA):
                yield fields.get(_TRACK_NUMBER, 0), fields[_TRACK_TYPE]
            elif fields.get(_CODEC, 0).to_bytes(8).strip(b"\0") in _PICTURE_CODECS:
                yield fields.get(_TRACK_NUMBER, 0), _PICTURES


def _drop_checksum(parent: OpenFile) -> None:
    """Remove an element's checksum, its first child, because a player may skip an element whose
    checksum is wrong."""
    if parent.read(0, 1) == bytes([_CHECKSUM]):
        parent.write(0, _VOID)


def _clean_attachments(attachments: OpenFile) -> None:
    """Keep the fonts of subtitles, and clean covers. Erase other files, such as a GPX track."""
    _drop_checksum(attachments)
    for kind, attached in _children(attachments):
        if kind == _ATTACHED_FILE:
            _drop_checksum(attached)
            for name, field in _children(attached):
                if name == _FILE_DATA and field.read(0, 4) not in _FONTS:
                    field.bulk(0, field.size).clean_with(clean_cover)
                elif name == _FILE_DESCRIPTION and has_coordinates(field.read(0, field.size)):
                    field.erase(0, field.size)


def _clean_title(info: OpenFile) -> None:
    """Erase a title with coordinates. Players show it as a tag, but it is not among the tags."""
    for kind, field in _children(info):
        if kind == _TITLE and has_coordinates(field.read(0, field.size)):
            _drop_checksum(info)
            field.erase(0, field.size)


def _clean_tags(tags: OpenFile) -> None:
    """Erase all tags if any of them has a position."""
    content = tags.read(0, tags.size)
    if _POSITION.search(content) or has_coordinates(content):
        tags.erase(0, tags.size)
        if tags.size >= 9:  # One element "Void" with a size of 8 bytes takes their place.
            tags.write(0, _VOID + b"\x01" + (tags.size - 9).to_bytes(7))


def _clean_block(block: OpenFile, types: dict[int, int]) -> None:
    """Clean a block's picture, and erase a sample of a data track or a subtitle with coordinates.
    `types` has the type of each track to clean, by track number. A block begins with its track
    number."""
    head = block.read(0, 8)
    length = _length_of(head)
    kind = types.get(int.from_bytes(head[:length]) & ((1 << 7 * length) - 1))
    sample = block.part(length + 3, block.size)  # The time and the flags follow the track.
    if kind == _PICTURES:
        clean_frame(sample)
    elif kind == _DATA or (kind == _SUBTITLES and has_coordinates(sample.read(0, sample.size))):
        sample.erase(0, sample.size)
