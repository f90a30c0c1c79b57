"""`zmqim backup rebuild`, which does the work of `fetch`, `unpack` and `restore` in one command.

Reference of `zmqim backup rebuild`:

This command brings a cluster back after the loss of its machines. It needs only restic's variables
and an empty folder. It fetches the newest snapshots of all hosts, restores the latest moment in
them, and prints how to start.

```sh
export RESTIC_REPOSITORY=... RESTIC_PASSWORD=...
zmqim backup rebuild chat
```

| in `OUT` | content |
|---|---|
| `zmqim-data/` | The data folder of the new cluster, unless `--data` specifies another folder. |
| `settings/` | The topology, the variables and the site files, as [`unpack`](backup-unpack.md)
  writes them. |
| `backups/` | The fetched backups. They are not encrypted, so delete them when the chat works. |

## Rules

- If the repository has several clusters, the command lists them. Choose one with `--from`, which
  also takes one host or the id of a snapshot.
- If the uploaded files are in a bucket or a folder that has survived, add `--reuse-files`.
- A quiet site sends no snapshots. So the printed times can be earlier than the time in
  `zmqim status`, although the newest snapshot has all changes up to that time.
- After a failure, run the command again with the same `OUT`.
- The rules of [`restore`](backup-restore.md) apply. For another moment, or another topology, use
  that command with `OUT/backups`.
- The command writes secrets to the paths in the backup's topology. If an attacker could have
  changed the repository, use `zmqim backup fetch` instead, and check those paths first.
- The topology and the site files are those of the last nightly backup. Repeat later changes.
- Once the new cluster has sent its first backup, the old one can send no more. With
  `send_minutes`, that happens at the first start. So never start this topology only to
  [test a restore](backup-restore.md#test-a-restore).
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from pathlib import Path
from shlex import quote
from typing import Any, Final

from zmqim.base.disk.files import disk_errors
from zmqim.base.disk.names import is_litter
from zmqim.base.system.paths import absolute_path
from zmqim.commands.parts.backup.fetching import fetch, unpack
from zmqim.commands.parts.backup.restoring import run_restore
from zmqim.errors import UsageError
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.folder import READERS_LOCK
from zmqim.ops.backup.restic.snapshots import newest_of_hosts
from zmqim.ops.backup.restoring.restore import check_target

_DATA: Final = "zmqim-data"
"""The default of --data."""
_QUIET_SITE: Final = (
    "A quiet site sends nothing, so `zmqim status` may have shown a later time than the times"
    " above. The newest snapshot has all changes up to that later time too."
)


def run_rebuild(arguments: Mapping[str, Any]) -> int:
    """Fetch, unpack and restore a lost cluster, and return the exit code."""
    os.umask(0o077)
    out = absolute_path(arguments["OUT"])
    backups, settings = out / "backups", out / "settings"
    data = out / _DATA if arguments["--data"] == _DATA else absolute_path(arguments["--data"])
    _check_unused(out, backups, settings, data)
    check_target(DataFolder(data))  # The download can take hours.
    fetch(backups, lambda snapshots: newest_of_hosts(snapshots, arguments["--from"] or ""))
    shutil.rmtree(settings, ignore_errors=True)  # An earlier try may have chosen another backup.
    further = {**arguments, "DIR": str(backups), "--data": str(data)}
    _, site_files, variables = unpack(further, settings)
    os.environ.update(variables)  # The restore then finds these secrets in their places.
    code = run_restore({**further, "--at": None if arguments["--name"] else "latest"})
    if not arguments["--name"]:
        print(_QUIET_SITE)
    load = f"set -a; . {quote(str(settings / 'variables.env'))}; set +a"
    print(
        "`zmqim up` needs restic's variables"
        + (f", and those that `{load}` sets." if variables else ".")
    )
    print("The new cluster then takes over the repository, so do not start it only for a test.")
    if site_files:
        print(f"Before the start, copy back the files that you need from {settings / 'site'}.")
    return code


def _check_unused(out: Path, backups: Path, settings: Path, data: Path) -> None:
    """Raise `UsageError` unless `out` is new, is empty, or has only the work of an earlier try."""
    own = {backups, settings, data} if (backups / READERS_LOCK).exists() else {backups, data}
    with disk_errors(out):
        is_used = out.exists() and any(not is_litter(one.name) for one in set(out.iterdir()) - own)
    if is_used:
        raise UsageError(f"{out} is not an empty folder.", hint="Name a new folder.")
