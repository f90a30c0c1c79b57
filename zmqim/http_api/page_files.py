"""The files of `zmqim/pages/`, in memory."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from pathlib import Path


@cache
def page_files() -> Mapping[str, bytes]:
    """Return the content of each file by its path, for example ``chat/index.html``. Call this when
    a gateway starts: later the operator may have installed another build."""
    folder = Path(__file__).parents[1] / "pages"
    files = (file for file in folder.rglob("*") if file.is_file())
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}
