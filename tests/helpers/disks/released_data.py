"""The data folders in tests/data/, which a released version wrote."""

from __future__ import annotations

import tarfile
from pathlib import Path

from helpers.repository import TESTS

DATA = TESTS / "data"
NAMES = sorted(path.stem for path in DATA.glob("*.json"))


def unpack(name: str, folder: Path) -> None:
    """Unpack the data folder `name` into `folder`."""
    with tarfile.open(DATA / f"{name}.tar.xz") as tar:
        # Python 3.11.2 of Debian 12 has no filters, and `extractall` knows no argument for them.
        tar.extraction_filter = getattr(tarfile, "data_filter", None)
        tar.extractall(folder)
