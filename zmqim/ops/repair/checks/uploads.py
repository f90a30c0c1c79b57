"""Compares the file store with the rows of a running cluster.

The store is listed before the rows are read. A row exists before its objects and after them. So a
listed object without a row was deleted meanwhile, or no row will ever refer to it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import NamedTuple

from zmqim.chat.features.files.ids import is_file_id
from zmqim.chat.features.files.model import FileRow
from zmqim.gateway.uploads.errors import ObjectMissing
from zmqim.gateway.uploads.objects import Expected, Listed, file_id_of, sha256_of, thumbnail_key
from zmqim.gateway.uploads.store import FileStore
from zmqim.gateway.uploads.together import for_each
from zmqim.node.cluster import Running
from zmqim.node.file_rows import CurrentFiles, objects_of


class Flaw(NamedTuple):
    """An object that is "missing" or "damaged", although its file is in use."""

    row: FileRow
    expected: Expected
    what: str


class UploadCheck:
    """One check. Its attributes have the result after `run`."""

    def __init__(self, store: FileStore, progress: Callable[[int], None], is_quick: bool) -> None:
        """With `is_quick`, only sizes are compared."""
        self.files = self.bytes = 0
        self.listed_bytes = 0
        """The size of all objects in the store, which is known before the first one is read."""
        self.flaws: list[Flaw] = []
        self.unknown: list[Listed] = []
        """The objects that no row refers to."""
        self._store = store
        self._progress = progress
        self._is_quick = is_quick
        self._sizes: dict[str, int] = {}
        """The listed objects that no row has referred to yet."""

    async def run(self, running: Running) -> None:
        """Check the objects of all files, and find the objects without a row. Drop the flaws of
        files that were deleted meanwhile."""
        self._sizes = {key: size async for key, size in self._store.objects()}
        self.listed_bytes = sum(self._sizes.values())
        with running.bus() as bus:
            await for_each(CurrentFiles(bus, running.topology()).rows(), self._check_file)
            now, suspects = CurrentFiles(bus, running.topology()), self.flaws
            self.flaws = []
            for flaw in sorted(suspects, key=lambda one: one.expected):
                if now.is_in_use(flaw.row.file_id):
                    self.flaws.append(flaw)
                await asyncio.sleep(0)
        if left := {key for key in self._sizes if is_file_id(file_id_of(key))}:
            self.unknown = [one async for one in self._store.objects() if one.key in left]

    async def _check_file(self, row: FileRow) -> None:
        """Remove one file's objects from the listing, and record its missing or corrupt
        objects."""
        sizes = {key: self._sizes.pop(key, -1) for key in (row.file_id, thumbnail_key(row.file_id))}
        if not row.is_stored:
            return
        self.files += 1
        for expected in objects_of(row.file_id, row.info):
            is_settled = self._is_quick and sizes[expected.key] == expected.size
            if not is_settled and (what := await self._flaw_of(expected)):
                self.flaws.append(Flaw(row, expected, what))
            self.bytes += expected.size
            self._progress(expected.size)

    async def _flaw_of(self, expected: Expected) -> str:
        """Read an object from the store. Return "missing", "damaged" for a wrong hash, or "" if it
        is intact."""
        try:
            async with self._store.open(expected.key) as reading:
                return "" if await sha256_of(reading) == expected.sha256 else "damaged"
        except ObjectMissing:
            return "missing"
