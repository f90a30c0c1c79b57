"""Cleans an MP4, QuickTime or 3GP file. It can be large, so it stays on the disk.

Phones write one position into `udta` or `meta`. Action cameras and drones write their whole route
into a track of data or of subtitles. A cover can be a track of picture files. The cleaner never
reads other samples of pictures, or those of sound.
"""

from __future__ import annotations

import os
import re
import struct
from collections.abc import Iterator
from typing import BinaryIO, Final

from zmqim.gateway.uploads.location.formats.boxes import Box, boxes_in
from zmqim.gateway.uploads.location.formats.open_file import whole_file
from zmqim.gateway.uploads.location.formats.pictures import clean_cover, clean_frame
from zmqim.gateway.uploads.location.work import Budget, Uncleanable, has_coordinates
from zmqim.limits import MB

_PLAYED: Final = {
    b"": b"ftyp styp pdin moov mdat wide moof mfra sidx ssix".split(),
    b"moov": b"mvhd iods trak mvex pssh ctab clip".split(),
    b"trak": b"tkhd tref trgr edts mdia tapt clip matt load imap txas senc".split(),
    b"mdia": b"mdhd hdlr elng minf".split(),
    b"moof": b"mfhd traf pssh".split(),
}
"""The boxes that a player needs, by the type of their parent."""
_SPHERICAL: Final = bytes.fromhex("ffcc8263f8554a938814587a02521fdd")
"""A box with this UUID marks a video of 360 degrees."""
_PICTURES: Final = (b"vide", b"auxv", b"pict")
_PLAYED_TRACKS: Final = (*_PICTURES, b"soun", b"tmcd", b"hint", b"sdsm", b"odsm", b"clcp", b"subp")
_SUBTITLES: Final = (b"text", b"sbtl", b"subt")
_POSITION: Final = re.compile(rb"\xa9xyz|loci\0|\.location|GPS[A-Z][a-z]")
_PICTURE_CODECS: Final = re.compile(
    rb"jpeg|png |gif |tiff|mjp2|esds\0{4}\x03\x80{0,3}.{4}\x04\x80{0,3}.[\x6c-\x6e]", re.DOTALL
)
"""Describes a track of picture files. MP4 has numbers in `esds` for JPEG, PNG and JPEG 2000."""
_COVER: Final = re.compile(
    rb"data\0\0\0.\0{4}(?=\xff\xd8\xff|\x89PNG|GIF8[79]a|RIFF....WEBP|II\*\0|MM\0\*)", re.DOTALL
)
"""The header of a tag's value that is a picture. The size of its box stands before it."""


def clean_movie(file: BinaryIO, budget: Budget) -> None:
    """Remove the location from a file in place, keeping its size. After `Uncleanable`, the file is
    unchanged, unless the fault is in a track of picture files."""
    try:
        _Cleaner(file, budget).clean()
    except struct.error:
        raise Uncleanable from None


class _Cleaner:
    """Removes the location from one movie. It first plans all changes, and writes them at the
    end."""

    def __init__(self, file: BinaryIO, budget: Budget) -> None:
        self._file = file
        self._budget = budget
        self._root = Box(b"", 0, 0, file.seek(0, os.SEEK_END))
        self._top = self._children(self._root)
        self._erased_size = 0
        self._erased: list[tuple[int, int]] = []
        self._freed: list[Box] = []
        self._covers: list[tuple[int, bytearray]] = []
        self._picture_tables: list[Box] = []

    def clean(self) -> None:
        """Plan the changes for all tracks and boxes, and then write them. A file without `moov`,
        the box with the tracks, passes only if all of it consists of harmless boxes. `cmov` is a
        compressed `moov`."""
        movies = [one for one in self._top if one.kind == b"moov"]
        if not movies:  # A segment of a stream has no position, and neither has a cut recording.
            if any(one.kind not in (*_PLAYED[b""], b"free", b"skip") for one in self._top):
                raise Uncleanable
            if not self._top or self._top[-1].end < self._root.end:
                raise Uncleanable
            return
        handlers = set()
        for movie in movies:
            if self._find(movie, b"cmov"):
                raise Uncleanable("its metadata is compressed")
            for track in self._find(movie, b"trak"):
                handler = self._content(track, b"mdia", b"hdlr")[8:12]
                handlers.add(handler)
                for table in self._find(track, b"mdia", b"minf", b"stbl"):
                    self._clean_samples(handler, table)
        self._clean_children(self._root, is_sound=handlers.isdisjoint(_PICTURES))
        self._write()
        self._clean_frames()

    def _clean_frames(self) -> None:
        """Clean the tracks of picture files. They can be too large to plan their changes."""
        self._file.flush()
        for table in self._picture_tables:
            if any(one.kind == b"moof" for one in self._top):
                raise Uncleanable("it has a track of pictures in fragments")
            file = whole_file(self._file.fileno())._replace(budget=self._budget)
            for start, end in self._chunks(table, by_sample=True):
                clean_frame(file.part(start, end - start))

    def _clean_samples(self, handler: bytes, table: Box) -> None:
        """Plan to erase the samples of a data track, and the subtitles that have coordinates.
        `handler` is the track's type, and `table` its sample table (`stbl`). Samples in fragments
        (`moof`) are not in this table, so a data track with fragments raises `Uncleanable`."""
        if handler in _PLAYED_TRACKS:
            self._check_samples_stay(table)
            if handler in _PICTURES and _PICTURE_CODECS.search(self._content(table, b"stsd")):
                self._picture_tables.append(table)
        elif handler in _SUBTITLES:
            for start, end in self._chunks(table):
                if has_coordinates(self._metadata(start, end)):
                    self._erase(start, end)
        elif not _is_harmless(self._content(table, b"stsd")):
            self._budget.spend(len(self._top))
            if any(one.kind == b"moof" for one in self._top):
                raise Uncleanable("it has a track of metadata in fragments")
            for start, end in self._chunks(table):
                self._erase(start, end)

    def _check_samples_stay(self, table: Box) -> None:
        """Raise `Uncleanable` if a played track's last chunk lies in the file but outside `mdat`,
        the box with the samples. These samples would look like metadata, and be erased."""
        self._budget.spend(len(self._top))
        last = max(self._chunk_offsets(table), default=self._root.end)
        is_inside = any(one.kind == b"mdat" and one.body <= last <= one.end for one in self._top)
        if last < self._root.end and not is_inside:
            raise Uncleanable

    def _chunk_offsets(self, table: Box) -> tuple[int, ...]:
        """Return the file offsets of a track's chunks, from the 64-bit table `co64` or else the
        32-bit table `stco`."""
        if wide := self._content(table, b"co64"):
            return _numbers_in(wide[4:], "Q")
        return _numbers_in(self._content(table, b"stco")[4:])

    def _chunks(self, table: Box, *, by_sample: bool = False) -> Iterator[tuple[int, int]]:
        """Yield the start and the end of each chunk, a run of a track's samples, or of each sample.

        `stsz` has one size for all samples, or 0 and the size of each. `stsc` has the number of
        samples per chunk, valid from a given chunk on.
        """
        if not (about_sizes := self._content(table, b"stsz")):
            raise Uncleanable
        same_size = int.from_bytes(about_sizes[4:8])
        sizes = () if same_size else _numbers_in(about_sizes[8:])
        runs = _numbers_in(self._content(table, b"stsc")[4:], per_entry=3)
        count_from_chunk = dict(zip(runs[::3], runs[1::3], strict=True))
        sample = count = 0
        for chunk, start in enumerate(self._chunk_offsets(table), 1):
            count = count_from_chunk.get(chunk, count)
            parts, per_part = (count, 1) if by_sample else (1, count)
            self._budget.spend(steps=3 + parts)
            end = start
            for _ in range(parts):
                size = same_size * per_part or sum(sizes[sample : sample + per_part])
                sample, end = sample + per_part, end + size
                yield min(end - size, self._root.end), min(end, self._root.end)

    def _clean_children(self, parent: Box, *, is_sound: bool) -> None:
        """Plan to erase the boxes under `parent` that a player does not need. `_PLAYED` lists the
        needed types for each parent. `is_sound` is True for a file without pictures, which may keep
        its tags."""
        end = parent.body
        for box in self._children(parent):
            end = box.end
            if box.kind in _PLAYED[parent.kind]:
                if box.kind in _PLAYED:
                    self._clean_children(box, is_sound=is_sound)
            elif not self._may_stay(box, is_sound=is_sound):
                self._freed.append(box)
                self._erase(box.body, box.end)
        self._erase(end, parent.end)

    def _may_stay(self, box: Box, *, is_sound: bool) -> bool:
        """Return True if a box that no player needs may stay: the tags of a file with only sound,
        or the mark of a spherical video, if it has no position. Also plan to clean the cover
        pictures in such a box."""
        is_tags = is_sound and box.kind in (b"udta", b"meta")
        if not is_tags and self._read(box.body, box.body + len(_SPHERICAL)) != _SPHERICAL:
            return False
        content = self._metadata(box.body, box.end)
        if _POSITION.search(content) or has_coordinates(content):
            return False
        for found in _COVER.finditer(content, 4):
            start = found.start() - 4
            end = start + int.from_bytes(content[start : start + 4])
            cover = bytearray(content[found.end() : end])
            self._budget.spend(len(cover) // 16)
            clean_cover(memoryview(cover), self._budget)
            self._covers.append((box.body + found.end(), cover))
        return True

    def _children(self, parent: Box) -> list[Box]:
        return list(boxes_in(self._read, parent.body, parent.end, self._budget))

    def _find(self, parent: Box, *path: bytes) -> list[Box]:
        """Return all boxes that are reached from `parent` through this path of box types."""
        found = [parent]
        for kind in path:
            found = [child for one in found for child in self._children(one) if child.kind == kind]
        return found

    def _content(self, parent: Box, *path: bytes) -> bytes:
        """Return the body of the first box at this path of box types, or b"" if there is none."""
        found = self._find(parent, *path)
        return self._metadata(found[0].body, found[0].end) if found else b""

    def _metadata(self, start: int, end: int) -> bytes:
        """Read a range of the file, and charge its size to the work budget."""
        self._budget.spend(end - start)
        return self._read(start, end)

    def _read(self, start: int, end: int) -> bytes:
        self._file.seek(start)
        return self._file.read(end - start)

    def _erase(self, start: int, end: int) -> None:
        """Note a range that `_write` will fill with zeros."""
        self._erased_size += end - start
        if self._erased_size > self._root.end:  # The parts overlap.
            raise Uncleanable
        self._erased.append((start, end))

    def _write(self) -> None:
        """Write all planned changes. This comes last, so that an uncleanable file stays
        unchanged."""
        for start, cover in self._covers:
            self._file.seek(start)
            self._file.write(cover)
        for box in self._freed:
            self._file.seek(box.start + 4)
            self._file.write(b"free")
        for start, end in self._erased:
            self._file.seek(start)
            for offset in range(start, end, MB):
                self._file.write(bytes(min(MB, end - offset)))


def _is_harmless(description: bytes) -> bool:
    """Return True for an iPhone's track of other data, such as the orientation. The description of
    such a track names all its fields."""
    return description[12:16] == b"mebx" and not _POSITION.search(description)


def _numbers_in(table: bytes, code: str = "I", per_entry: int = 1) -> tuple[int, ...]:
    """Return the numbers of a table that begins with its count of entries. `code` is the `struct`
    format of one number, and an entry has `per_entry` numbers."""
    return struct.unpack_from(f">{per_entry * int.from_bytes(table[:4])}{code}", table[4:])
