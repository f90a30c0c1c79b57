"""The way back to version 0.2 after an upgrade (docs/operate/upgrade.md).

An operator keeps the way open with a file in the data folder. Once a partition has log version 3,
the storage marks its rows, so that 0.2 refuses to open them.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from zmqim.bus.replication import LOG_VERSION
from zmqim.chat.later_rules import LATER_RULES_VERSION
from zmqim.storage.core import StorageCore
from zmqim.storage.requests.rule_gate import has_later_log
from zmqim.store.folder.names import ROWS_NAME
from zmqim.store.leveldb.database import mark_later_log

KEEP_NAME: Final = "keep-0.2"


class WayBack:
    """The part of a storage's shell that keeps or closes the way back."""

    def __init__(self, core: StorageCore, data: Path, folder: Path) -> None:
        """`data` is the data folder of the host, and `folder` that of the storage."""
        self._core = core
        self._keep_file = data / KEEP_NAME
        self._rows = folder / ROWS_NAME
        self._is_closed = False
        self._is_kept = False
        self.look()

    def look(self) -> None:
        """Tell the core whether the operator keeps the log version of 0.2."""
        self._is_kept = not self._is_closed and os.access(self._keep_file, os.F_OK)
        highest = LATER_RULES_VERSION - 1 if self._is_kept else LOG_VERSION
        self._core.multi_raft.log_version_max = highest

    def close_if_passed(self) -> None:
        """Mark the rows if a partition has the later version. Call this before a turn's writes."""
        if not self._is_closed and has_later_log(self._core.partitions.values()):
            mark_later_log(self._rows)
            self._is_closed = True

    def notes(self) -> list[str]:
        """Return sentences for `zmqim status`."""
        if not self._is_kept:
            return []
        return [f"{self._keep_file} keeps the rules of 0.2: delete the file to finish the upgrade"]
