"""Paths as operators write them on the command line and in a topology."""

from __future__ import annotations

from pathlib import Path

from zmqim.errors import UsageError


def absolute_path(name: str | Path) -> Path:
    """Return the absolute path, with the home folder in the place of `~`. Raise UsageError if that
    folder is unknown, as for a container's user without HOME."""
    try:
        return Path(name).expanduser().absolute()
    except RuntimeError:
        raise UsageError(
            f"The path {str(name)!r} begins with a home folder that is unknown.",
            hint="Write the whole path, without ~.",
        ) from None
