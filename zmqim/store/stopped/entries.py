"""Lists the folders in which commands look for the data of storages."""

from __future__ import annotations

from pathlib import Path


def entries_of(folder: Path) -> list[Path]:
    """Return the entries of a folder in order, without `lost+found`, which only root may open."""
    return sorted(entry for entry in folder.iterdir() if entry.name != "lost+found")
