"""Turns an error of the nightly run or of the log sender into a line for `zmqim status`."""

from __future__ import annotations

import errno
from typing import Final

from zmqim.errors import DiskError, ZmqimError
from zmqim.node.nightly.readiness import WRITE_HINT
from zmqim.ops.backup.disk_space import is_full
from zmqim.ops.backup.restic.program import VARIABLES_HINT

TEXT_CHARACTERS_MAX: Final = 1_000
"""Maximum length of the text of an outcome. When reached: the text is cut."""
_RESTART_HINT: Final = (
    "`zmqim up` keeps the variables of its start, so restart its service or container after a"
    " change."
)


def fault_text(effect: str, error: ZmqimError) -> str:
    """Return the sentence `effect` and the error, with a hint that works inside `zmqim up`."""
    number = error.__cause__.errno if isinstance(error.__cause__, OSError) else None
    what, hint = error.what if error.what.endswith(".") else f"{error.what}.", error.hint
    if is_full(error):
        hint = "Make room on that disk, or lower keep in [backup]."
    elif isinstance(error, DiskError) and number in (errno.EROFS, errno.EACCES):
        hint = WRITE_HINT
    elif hint == VARIABLES_HINT or "RESTIC_" in what + hint:
        hint = f"{hint} {_RESTART_HINT}"
    return one_line(f"{effect} {what} {hint}")


def one_line(text: str) -> str:
    """Return the text as one line of printable characters, cut at TEXT_CHARACTERS_MAX."""
    printable = "".join(one if one.isprintable() else " " for one in text)
    return " ".join(printable.split())[:TEXT_CHARACTERS_MAX]
