"""Lets the modes of files count for a test, also if root runs it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from helpers.machine.ordinary_user import ordinary_user


@contextmanager
def forbidden(path: Path) -> Iterator[None]:
    """Keep this thread from opening `path` inside the block."""
    mode = path.stat().st_mode
    path.chmod(0)
    try:
        with ordinary_user():
            yield
    finally:
        path.chmod(mode)
