"""Keeps a file that cannot be read from counting as missing.

From Python 3.14 on, `Path.exists` and its siblings return False for each error. After an I/O error,
a storage node would take its folder for a new one, and a backup would leave files out.
"""

from __future__ import annotations

import errno
import stat
from collections.abc import Callable
from functools import partialmethod
from pathlib import Path
from typing import Final

_MISSING: Final = (errno.ENOENT, errno.ENOTDIR, errno.EBADF, errno.ELOOP)


def raise_stat_errors() -> None:
    """Let these methods raise OSError in this whole process, unless the path leads nowhere."""
    for name, is_kind in (("exists", bool), ("is_dir", stat.S_ISDIR), ("is_file", stat.S_ISREG)):
        setattr(Path, name, partialmethod(_has_mode, is_kind))


def _has_mode(path: Path, is_kind: Callable[[int], bool], *, follow_symlinks: bool = True) -> bool:
    try:
        return is_kind(path.stat(follow_symlinks=follow_symlinks).st_mode)
    except OSError as error:
        if error.errno not in _MISSING:
            raise
    except ValueError:  # No file has a name with a null byte.
        pass
    return False
