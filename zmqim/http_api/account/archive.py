"""Writes a zip file piece by piece, so that no export lies whole in memory or on a disk."""

from __future__ import annotations

import asyncio
import io
import re
import time
from collections.abc import AsyncIterator, Sequence
from typing import Any, Final
from zipfile import ZIP_DEFLATED, ZIP_STORED, ZipFile, ZipInfo

import msgspec

_UNSAFE: Final = re.compile(r'[\x00-\x1f\x7f\\/:*?"<>|]')
_NAME_BYTES: Final = 200


class _Output(io.RawIOBase):
    """Keeps the bytes of the zip file until somebody takes them."""

    def __init__(self) -> None:
        self._pieces: list[bytes] = []

    def write(self, data: Any) -> int:
        self._pieces.append(bytes(data))
        return len(data)

    def take(self) -> bytes:
        pieces, self._pieces = self._pieces, []
        return b"".join(pieces)


class Archive:
    """A zip file. Each method returns or yields its next bytes, which can be empty."""

    def __init__(self) -> None:
        self._output = _Output()
        self._zip = ZipFile(self._output, "w")

    def add_object(self, path: str, value: object) -> bytes:
        """Add a small JSON file."""
        text = msgspec.json.format(msgspec.json.encode(value), indent=2)
        self._zip.writestr(_entry(path, ZIP_DEFLATED), text + b"\n")
        return self._output.take()

    def add_list(self, path: str, pages: AsyncIterator[Sequence[object]]) -> AsyncIterator[bytes]:
        """Add a JSON file with one array of the items of all pages."""
        return self._add(_entry(path, ZIP_DEFLATED), _array_of(pages))

    def add_file(self, path: str, chunks: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
        """Add a file without compression, because most uploads are compressed already."""
        return self._add(_entry(path, ZIP_STORED), chunks)

    def finish(self) -> bytes:
        """Add the table of contents. Without it, no program takes the zip file for whole."""
        self._zip.close()
        return self._output.take()

    async def _add(self, entry: ZipInfo, chunks: AsyncIterator[bytes]) -> AsyncIterator[bytes]:
        with self._zip.open(entry, "w", force_zip64=True) as file:
            async for chunk in chunks:
                await asyncio.to_thread(file.write, chunk)
                yield self._output.take()


def safe_name(name: str) -> str:
    """Return a name that every system can unpack, and that cannot leave its folder."""
    ending = _UNSAFE.sub("_", name).encode()[-_NAME_BYTES:]
    return ending.decode(errors="ignore").strip(". ") or "file"


def _entry(path: str, compression: int) -> ZipInfo:
    entry = ZipInfo(path, max(time.gmtime()[:6], ZipInfo().date_time))
    entry.compress_type = compression
    return entry


async def _array_of(pages: AsyncIterator[Sequence[object]]) -> AsyncIterator[bytes]:
    """Yield a line for each item. Indentation would blow up a deeply nested payload."""
    separator = b"\n"
    yield b"["
    async for items in pages:
        if items:
            yield separator + b",\n".join(map(msgspec.json.encode, items))
            separator = b",\n"
    yield b"\n]\n"
