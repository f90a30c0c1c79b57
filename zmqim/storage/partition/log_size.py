"""Counts the bytes of each partition's log, for `log_trimmer` and `zmqim status`.

Bytes are counted for stretches of entries, and only for entries that this process appended.
"""

from __future__ import annotations

from collections import deque

STRETCH_BYTES = 256 * 1024
"""Size at which a stretch ends and the next one begins. (Tests change it.)"""


class LogSize:
    """The bytes of one partition's log."""

    __slots__ = ("_base", "_stretches", "bytes_kept")

    def __init__(self) -> None:
        self.bytes_kept = 0
        self._stretches: deque[tuple[int, int]] = deque()
        """(last index, bytes) of each stretch, oldest first."""
        self._base = 0
        """Index of the entry before the first stretch."""

    def grow(self, last: int, entries: list[bytes]) -> int:
        """Count new entries, the last of which has the index `last`. Return their bytes."""
        size = 0
        for body in entries:
            size += len(body)
        self.bytes_kept += size
        stretches = self._stretches
        if stretches and stretches[-1][1] < STRETCH_BYTES:
            stretches.append((last, size + stretches.pop()[1]))
        else:
            if not stretches:
                self._base = last - len(entries)
            stretches.append((last, size))
        return size

    def cut(self, base: int) -> None:
        """Stop counting the entries up to `base`, in whole stretches."""
        stretches = self._stretches
        while stretches and stretches[0][0] <= base:
            self._base, size = stretches.popleft()
            self.bytes_kept -= size

    def bytes_after(self, index: int) -> int | None:
        """Return about how many bytes the entries after `index` have, or None if some of them are
        not counted."""
        if index < self._base or not self._stretches:
            return None
        found, before = 0, self._base
        for last, size in self._stretches:
            start = max(index, before)
            if last > start:
                found += size * (last - start) // (last - before)
            before = last
        return found

    def older_half(self) -> int:
        """Return the last index of the older half of the log's bytes; 0 if there is
        only one stretch."""
        passed = 0
        for last, size in list(self._stretches)[:-1]:
            passed += size
            if 2 * passed >= self.bytes_kept:
                return last
        return self._stretches[-2][0] if len(self._stretches) > 1 else 0
