"""Cleans a TIFF file or a raw photo with its layout, such as DNG, CR2, NEF, ARW, ORF and RW2.

Each byte keeps its place, and the maker's notes stay, because raw converters need both. So the
cleaner overwrites only the GPS directory, IPTC, the places in XMP, and those in JPEG previews.
"""

from __future__ import annotations

import os
import struct
from typing import Final

from zmqim.files.location.metadata.exif import BYTES_OF_TYPE, clean_exif
from zmqim.files.location.metadata.xmp import clean_xmp
from zmqim.files.location.work import Budget, erase

_ENTRY_BYTES: Final = 12
_GPS: Final = 0x8825
_XMP: Final = 0x02BC
_IPTC: Final = (0x83BB, 0x8649)
"""IPTC, and Photoshop's data with a copy of it."""
_DIRECTORIES: Final = (0x014A, 0x8769)
"""The pointers to further pictures, and to the camera's settings."""
_PREVIEW_OFFSETS: Final = (0x0111, 0x0201)
_PREVIEW_OF_PANASONIC: Final = 0x002E
_APP1: Final = 0xE1
_APP13: Final = 0xED
_START_OF_SCAN: Final = 0xDA


def clean_tiff(fd: int, budget: Budget) -> None:
    """Clean a file in place. Raise `Uncleanable` only if it has too much metadata."""
    _Tiff(fd, budget).clean()


class _Tiff:
    def __init__(self, fd: int, budget: Budget) -> None:
        self._fd = fd
        self._budget = budget
        self._size = os.fstat(fd).st_size
        self._order = "<" if self._read(0, 2) == b"II" else ">"

    def clean(self) -> None:
        waiting, seen = self._offsets(4, 4), set()
        while waiting:
            if (offset := waiting.pop()) >= 8 and offset not in seen:
                seen.add(offset)
                entries, end = self._directory(offset)
                waiting += self._offsets(end, 4)
                for tag, start, size in entries:
                    waiting += self._clean_entry(tag, start, size)

    def _directory(self, offset: int) -> tuple[list[tuple[int, int, int]], int]:
        """Return the tag, the place and the size of each value, and the end of the entries."""
        count = int.from_bytes(self._read(offset, 2), "little" if self._order == "<" else "big")
        table, entries = self._read(offset + 2, count * _ENTRY_BYTES), []
        for start in range(0, len(table) - _ENTRY_BYTES + 1, _ENTRY_BYTES):
            tag, kind, number, place = struct.unpack_from(f"{self._order}HHII", table, start)
            size = number * BYTES_OF_TYPE.get(kind, 0)
            entries.append((tag, place if size > 4 else offset + 2 + start + 8, size))
        return entries, offset + 2 + len(table)

    def _clean_entry(self, tag: int, start: int, size: int) -> list[int]:
        """Return the directories that the entry names."""
        if tag in _DIRECTORIES:
            return self._offsets(start, size)
        if tag == _GPS:
            for offset in self._offsets(start, 4):
                self._empty_directory(offset)
        elif tag == _XMP:
            packet = bytearray(self._read(start, size))
            clean_xmp(memoryview(packet), self._budget)
            self._write(start, packet)
        elif tag in _IPTC:
            self._erase(start, size)
        elif tag == _PREVIEW_OF_PANASONIC:
            self._clean_preview(start)
        elif tag in _PREVIEW_OFFSETS and size == 4:
            for offset in self._offsets(start, 4):
                self._clean_preview(offset)
        return []

    def _empty_directory(self, offset: int) -> None:
        if offset >= 8:
            entries, end = self._directory(offset)
            for _, start, size in entries:
                self._erase(start, size)
            self._erase(offset, end - offset)

    def _clean_preview(self, offset: int) -> None:
        """Clean the segments before the pixels, if a JPEG begins here."""
        if self._read(offset, 2) != b"\xff\xd8":
            return
        offset += 2
        while len(head := self._read(offset, 4)) == 4 and head[0] == 0xFF:
            marker, size = head[1], int.from_bytes(head[2:])
            if marker == _START_OF_SCAN or size < 2:
                return
            if marker in (_APP1, _APP13):
                block = bytearray(self._read(offset + 4, size - 2))
                if block.startswith(b"Exif\0\0"):
                    clean_exif(memoryview(block), self._budget, lambda small, _: erase(small))
                else:
                    erase(memoryview(block))
                self._write(offset + 4, block)
            offset += 2 + size

    def _offsets(self, start: int, size: int) -> list[int]:
        content = self._read(start, size)
        self._budget.spend(steps=len(content) // 4)
        return list(struct.unpack_from(f"{self._order}{len(content) // 4}I", content))

    def _read(self, start: int, size: int) -> bytes:
        """Return the part of a range that lies inside the file."""
        size = max(0, min(size, self._size - start))
        self._budget.spend(size)
        return os.pread(self._fd, size, start)

    def _erase(self, start: int, size: int) -> None:
        self._write(start, bytes(len(self._read(start, size))))

    def _write(self, start: int, content: bytes | bytearray) -> None:
        if os.pwrite(self._fd, content, start) < len(content):
            raise OSError("The disk took only a part of the cleaned picture.")
