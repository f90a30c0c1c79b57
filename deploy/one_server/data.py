"""Replaces the chat's data with a backup. The present data moves aside, and is never deleted."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from one_server.server import Server
from one_server.system import Words

_ASIDE: Final = "zmqim-data.old-"


def replace_data(
    server: Server,
    backups: Path,
    options: Words,
    *,
    reads_old_data: bool,
    named: Sequence[Path] = (),
) -> None:
    """Restore a backup while the chat is stopped.

    With `reads_old_data`, the restore looks for later erasures in all data that has moved aside,
    because an earlier try may have moved the data. It also looks in the folders `named`.
    """
    aside = Path(tempfile.mkdtemp(prefix=_ASIDE, dir=server.var_backups))
    print(f"Any present data moves to {aside}. If the restore does not end, run it again.")
    server.move_data(aside)
    if not any(aside.iterdir()):
        aside.rmdir()
    old_data = sorted(server.var_backups.glob(f"{_ASIDE}*")) if reads_old_data else []
    old_data = [one for one in old_data if one.is_dir()]
    for old in old_data:
        os.chown(old, server.owner()[0], -1)
    for old in named:
        server.give_content(old)
    old_data = list(dict.fromkeys([*old_data, *named]))
    tries: Words = [word for old in old_data for word in ("--try-old-data", old)]
    for line in server.restore(backups, [*options, *tries], old_data).splitlines():
        if not line.startswith("Start the cluster with"):  # The script does that.
            # The script moves the data aside by itself.
            print(line.replace("empty the new data folder, and repeat", "repeat"))
    if aside.exists():
        print(f"The data from before the restore is in {aside}.")
