"""Names of the files and folders in a storage node's data folder. docs/internals/storage.md
describes each."""

from __future__ import annotations

import re
from typing import Final

NODE_NAME: Final = "NODE"
RESTORED_NAME: Final = "RESTORED"
ORIGINAL_FILES_NAME: Final = "ORIGINAL_FILES"
FORMER_LAYOUTS_NAME: Final = "FORMER_LAYOUTS"
ORIGIN_NAME: Final = "ORIGIN"
FORKS_NAME: Final = "FORKS"
BOOTSTRAP_RECORD_NAME: Final = "BIRTH"
LOCK_NAME: Final = "node.lock"
JOURNAL_NAME: Final = "raft"
ROWS_NAME: Final = "state"
SEGMENTS_NAME: Final = "segments"
MARK_NAME: Final = "durable.mark"
RESERVE_NAME: Final = "reserve"
QUARANTINE_NAME: Final = "quarantine"
AUDIT_NAME: Final = "audit"
SEARCH_NAME: Final = "search"
TEMPORARY_SUFFIX: Final = ".tmp"
"""Suffix of a new file that will replace the file of the same name."""

NOT_DATA: Final = frozenset(
    {
        LOCK_NAME,
        RESERVE_NAME,
        RESERVE_NAME + TEMPORARY_SUFFIX,
        AUDIT_NAME,
        AUDIT_NAME + TEMPORARY_SUFFIX,
        QUARANTINE_NAME,
        SEARCH_NAME,
        ORIGINAL_FILES_NAME,
        FORMER_LAYOUTS_NAME,
        ORIGIN_NAME,
        FORKS_NAME,
    }
)
"""Files and folders without data of the storage node. A folder with only these counts as empty."""

_LITTER: Final = re.compile(
    r"[.@#$~].*|lost\+found|thumbs\.db|desktop\.ini|system volume information"
    r"|network trash folder|temporary items",
    re.IGNORECASE,
)


def is_litter(name: str) -> bool:
    """Return True for a name that file systems, file managers and sync tools put into any folder,
    such as ``lost+found``, ``.snapshot`` or ``._NAME``."""
    return bool(_LITTER.fullmatch(name))
