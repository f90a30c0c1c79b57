"""Lets the modes of files count for a test, also if root runs it."""

from __future__ import annotations

import ctypes
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

_VERSION_3 = 0x20080522
_IGNORE_MODES = 0b110
"""The capabilities CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH."""


@contextmanager
def forbidden(path: Path) -> Iterator[None]:
    """Keep this thread from opening `path` inside the block."""
    libc = ctypes.CDLL(None)
    header, sets = (ctypes.c_uint32 * 2)(_VERSION_3, 0), (ctypes.c_uint32 * 6)()
    assert libc.capget(header, sets) == 0
    effective, mode = sets[0], path.stat().st_mode
    path.chmod(0)
    try:
        sets[0] = effective & ~_IGNORE_MODES
        assert libc.capset(header, sets) == 0
        yield
    finally:
        sets[0] = effective
        libc.capset(header, sets)
        path.chmod(mode)
