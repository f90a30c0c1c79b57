"""The files ``run/backup.<step>``, whose times tell the metrics how old the last backup is.

`zmqim backup create` keeps the mark of the step "made", and deploy/backup/zmqim-backup that of
"sent". The first try creates a mark, and each success renews it. So a backup that has never worked
gets old too.
"""

from __future__ import annotations

import os
import time
from contextlib import suppress

from zmqim.errors import ZmqimError
from zmqim.node.folders import DataFolder, write_whole


def mark_backup(data: DataFolder, *, is_whole: bool) -> None:
    """Note a try to make a backup."""
    mark = data.run / "backup.made"
    if is_whole or not os.path.exists(mark):
        with suppress(ZmqimError):  # A backup must also work with a full or read-only data folder.
            write_whole(mark, b"")


def backup_ages(data: DataFolder) -> dict[str, float]:
    """Return the seconds since the last success of each step that this host has ever tried."""
    ages = {}
    for step in ("made", "sent"):
        with suppress(OSError):
            ages[step] = time.time() - (data.run / f"backup.{step}").stat().st_mtime
    return ages
