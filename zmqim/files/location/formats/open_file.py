"""Reads and overwrites the parts of a file that is too large for the memory."""

from __future__ import annotations

import os
from typing import NamedTuple

from zmqim.files.location.metadata.xmp import clean_xmp
from zmqim.files.location.work import Budget
from zmqim.limits import MB


class OpenFile(NamedTuple):
    """A file, or a part of one. Offsets count from `start`, and nothing outside it changes."""

    fd: int
    budget: Budget
    start: int
    size: int

    def part(self, start: int, size: int) -> OpenFile:
        """Return a range as a file of its own."""
        return self._replace(start=self.start + start, size=self._inside(start, size))

    def read(self, start: int, size: int) -> bytes:
        """Return the part of a range that lies inside the file."""
        size = self._inside(start, size)
        self.budget.spend(size)
        return os.pread(self.fd, size, self.start + start) if size else b""

    def between(self, start: int, end: int) -> bytes:
        """Read as `boxes_in` does."""
        return self.read(start, end - start)

    def write(self, start: int, content: bytes | bytearray) -> None:
        """Overwrite the part of a range that lies inside the file."""
        size = self._inside(start, len(content))
        if size and os.pwrite(self.fd, content[:size], self.start + start) < size:
            raise OSError("The disk took only a part of the cleaned file.")

    def erase(self, start: int, size: int) -> None:
        """Fill a range with zeros."""
        size = self._inside(start, size)
        self.budget.spend(size)
        for offset in range(0, size, MB):
            self.write(start + offset, bytes(min(MB, size - offset)))

    def clean_xmp(self, start: int, size: int) -> None:
        """Clean the XMP packet in a range."""
        packet = bytearray(self.read(start, size))
        clean_xmp(memoryview(packet), self.budget)
        self.write(start, packet)

    def _inside(self, start: int, size: int) -> int:
        return max(0, min(size, self.size - start))


def whole_file(fd: int) -> OpenFile:
    """Return a file with a new budget."""
    return OpenFile(fd, Budget(), 0, os.fstat(fd).st_size)
