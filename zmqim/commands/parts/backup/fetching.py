"""`zmqim backup fetch` and `zmqim backup unpack`, the first steps after the loss of a server.

Reference of `zmqim backup fetch`:

This command downloads a host's newest backups and log from a restic repository into the folder
`DIR`. It needs only restic's variables. After the loss of a whole server,
[`zmqim backup rebuild`](backup-rebuild.md) does these three steps at once:

```sh
export RESTIC_REPOSITORY=... RESTIC_PASSWORD=...
zmqim backup fetch /var/backups/zmqim
zmqim backup unpack /var/backups/zmqim settings
zmqim backup restore /var/backups/zmqim settings/topology.toml --data /var/lib/zmqim --at latest
```

## Rules

- If the repository has several clusters or hosts, the command lists them. Fetch each host with
  `--from NAME` into the same folder.
- `--from` also takes the id of an older snapshot.
- The command skips a snapshot that an old server has sent after its cluster was restored elsewhere.
- Without zmqim, run `restic restore latest --tag zmqim --host SOURCE --target DIR`. With
  `send_minutes`, then repeat that command with `--tag zmqim-log`.
- The disk needs room for the folder's present content and for the snapshot.
- The command rejects a folder that has the backups of another cluster.

JSON:
  snapshot  string        The id of the snapshot.
  source    string        The cluster or host that made it.
  time      string        Its time.
  backups   list[string]  The names of the backups in it, newest first.

Reference of `zmqim backup unpack`:

This command writes the settings of a backup into `OUT`, which must be a new or empty folder. Use it
to set up a new server before `zmqim backup restore`.

```sh
zmqim backup unpack /var/backups/zmqim settings
```

## The files

| file | content | what to do with it |
|---|---|---|
| `topology.toml` | the topology | Give it to `zmqim render`. |
| `variables.env` | the secrets that come from variables | Add it to `secrets.env`, with restic's
  variables. |
| `site/` | the `site_files` of `[backup]` | Copy them back: `site/etc/hosts` was `/etc/hosts`. |

A symbolic link among the site files comes back as a plain file. The files keep their modes, but not
their owners.

JSON:
  name        string        The name of the backup.
  site_files  list[string]  The paths of the site files.
  variables   list[string]  The names of the variables in `variables.env`.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import sys
from collections.abc import Callable, Mapping
from contextlib import suppress
from itertools import chain
from pathlib import Path
from typing import Any, Final

from zmqim.base.disk.files import create_folder, disk_errors, locked_folder, write_file
from zmqim.base.formats.words import amount
from zmqim.base.system.paths import absolute_path
from zmqim.commands.output.progress import ProgressLine, after_interruption, say_between
from zmqim.commands.parts.backup.choice import (
    WAITING,
    chosen_backup,
    folders_of,
    refuse_rival,
    saying_once,
)
from zmqim.commands.parts.backup.other_cluster_epochs import check_cluster_epochs
from zmqim.errors import EXIT_OK, UsageError
from zmqim.ops.backup import site_files
from zmqim.ops.backup.cluster_epochs import own_secrets
from zmqim.ops.backup.folder import check_folder, manifest_paths, manifests
from zmqim.ops.backup.restic.program import Restic
from zmqim.ops.backup.restic.snapshots import Snapshot, chosen_snapshot, parts_of
from zmqim.ops.backup.restic.transfer import (
    SCRATCH,
    download,
    list_snapshots,
    move_into,
    scratch_folder,
    size_of_snapshot,
)
from zmqim.ops.backup.secrets.saved import SavedValues, read_secrets, values_for
from zmqim.topology import Topology, read, without_layout
from zmqim.topology.secrets import secrets_in

_WHEN: Final = "%Y-%m-%d %H:%M %z"
_PLAIN_VALUE: Final = re.compile(r"[\w@%+=:,./-]*", re.ASCII)
_VARIABLE: Final = re.compile(r"[A-Za-z_]\w*", re.ASCII)


def run_fetch(arguments: Mapping[str, Any]) -> int:
    """Download a host's newest data from restic into a folder of backups, and return the exit
    code."""
    os.umask(0o077)
    folder, wanted = absolute_path(arguments["DIR"]), arguments["--from"] or ""
    [snapshot], names = fetch(folder, lambda snapshots: [chosen_snapshot(snapshots, wanted)])
    if arguments["--json"]:
        facts = {"snapshot": snapshot.id, "source": snapshot.source, "backups": names}
        print(json.dumps(facts | {"time": snapshot.time.isoformat()}))
    else:
        newest = f" The newest is {names[0]}." if names else ""
        print(f"Fetched {amount(len(names), 'backup')} into {folder}.{newest}")
    return EXIT_OK


def fetch(
    folder: Path, choose: Callable[[list[Snapshot]], list[Snapshot]]
) -> tuple[list[Snapshot], list[str]]:
    """Download the snapshots that `choose` returns into a folder of backups. Return them, and the
    names of their backups. The download goes to a scratch folder first. Folders that this function
    has created (`unused`) are removed again if they stay empty."""
    scratch = folder / SCRATCH / ".fetch"
    restic = Restic(scratch, saying_once("The repository is locked. Waiting ..."))
    check_folder(folder)
    unused = [one for one in (scratch.parent, folder) if not one.exists()]
    create_folder(folder)
    line = ProgressLine("fetched")
    try:
        with (
            after_interruption("Run the command again to fetch the backups."),
            locked_folder(folder, f"Another `zmqim backup fetch` writes to {folder}."),
            scratch_folder(scratch),
        ):
            if not restic.exists():
                raise UsageError("restic finds no repository.", hint="Check RESTIC_REPOSITORY.")
            snapshots, names = list_snapshots(restic), []
            chosen = choose(snapshots)
            parts = {one: _parts(one, snapshots) for one in chosen}
            line.total = sum(size_of_snapshot(restic, one) for one in chain(*parts.values()))
            restic.progress = line.add
            for last in chosen:
                say_between(f"Fetching the snapshot of {last.source} from {last.time:{_WHEN}} ...")
                with scratch_folder(scratch / "copy") as copy:
                    for part in parts[last]:
                        download(restic, part, copy)
                    names += _names_to_add(copy, folder)
                    move_into(copy, folder, saying_once(WAITING))
    finally:
        line.clear()
        for path in unused:
            with suppress(OSError):  # The folder is in use now.
                path.rmdir()
    return chosen, names


def run_unpack(arguments: Mapping[str, Any]) -> int:
    """Write the settings in a backup into an empty folder, and return the exit code."""
    os.umask(0o077)
    out = absolute_path(arguments["OUT"])
    name, paths, variables = unpack(arguments, out)
    if arguments["--json"]:
        print(json.dumps({"name": name, "site_files": paths, "variables": list(variables)}))
    else:
        print(
            f"{out} has the topology of backup {name}, {amount(len(variables), 'variable')}"
            f" and {amount(len(paths), 'site file')}."
        )
    return EXIT_OK


def unpack(arguments: Mapping[str, Any], out: Path) -> tuple[str, list[str], dict[str, str]]:
    """Write the settings in the chosen backup into the empty folder `out`: the topology, the
    secrets that come from variables, and the operator's own files that [backup] lists. Return the
    backup's name, the paths of those files, and the variables."""
    with disk_errors(out):
        # Nothing is there, so no link can lead out of the folder.
        if os.path.lexists(out) and (not out.is_dir() or any(out.iterdir())):
            raise UsageError(f"{out} is not an empty folder.", hint="Name a new folder.")
    found = chosen_backup(arguments)
    refuse_rival(found)
    main = found.main
    check_cluster_epochs(arguments, main, "Nothing was unpacked.")
    topology = without_layout(read(main.topology, f"{main.name}'s topology", key_needed=False))
    files, damaged = read_secrets(folders_of(arguments))
    for error in damaged:
        print(f"Warning: {error.what}", file=sys.stderr)
    files = own_secrets(folders_of(arguments), main, files)
    saved = values_for(main, files, is_named=bool(arguments["--name"]))
    variables = _variables(topology, saved, main.host)
    create_folder(out)
    paths: list[str] = []
    try:
        # An older backup may have files that the topology no longer names.
        has_site = topology.backup and topology.backup.site_files
        if has_site and (packed := _value_of(saved, site_files.ENTRY, main.host)):
            paths = site_files.write_site(packed, out / "site")
    except BaseException:
        shutil.rmtree(out / "site", ignore_errors=True)
        raise
    lines = [f"{name}={_quoted(value)}\n" for name, value in variables.items()]
    write_file(out / "variables.env", os.fsencode("".join(lines)))
    write_file(out / "topology.toml", topology.text.encode())
    return main.name, paths, variables


def _parts(last: Snapshot, snapshots: list[Snapshot]) -> list[Snapshot]:
    """Return the snapshots with a host's backups and log as of the snapshot `last`."""
    if not (parts := parts_of(last, snapshots)):
        raise UsageError(
            f"Snapshot {last.id[:8]} has only a part of the log, and its backup was removed.",
            hint="Choose another snapshot with --from. `restic snapshots --tag zmqim` lists them.",
        )
    return parts


def _names_to_add(copy: Path, folder: Path) -> list[str]:
    """Return the names of the backups in the downloaded folder `copy`, newest first. Raise
    `UsageError` if the target `folder` has backups of another cluster."""
    new, old = [manifests(one)[0] if manifest_paths(one) else [] for one in (copy, folder)]
    # Only the name counts, because a lost server that is set up anew may get another id.
    if new and old and new[0].cluster != old[0].cluster:
        raise UsageError(
            f"{folder} has backups of another cluster ({old[0].cluster}). Nothing was fetched.",
            hint="Use one folder for each cluster.",
        )
    return [one.name for one in new]


def _variables(topology: Topology, saved: SavedValues, host: str) -> dict[str, str]:
    """Return the saved secrets that the topology takes only from environment variables, by the name
    of the variable. `restore` writes the other secrets to their files."""
    found = {}
    for secret in secrets_in(topology):
        is_variable = _VARIABLE.fullmatch(secret.variable) and not secret.is_in_data
        if is_variable and not secret.file and (value := _value_of(saved, secret.name, host)):
            found[secret.variable] = os.fsdecode(value)
    return found


def _value_of(saved: SavedValues, name: str, host: str) -> bytes:
    """Return the saved value of the secret `name`: that of `host`, or else that of another host."""
    values = sorted(saved.get(name, ()), key=lambda one: one.host != host)
    return values[0].content if values else b""


def _quoted(value: str) -> str:
    """Quote a value for an env file, so that a shell, systemd and Compose all read it unchanged."""
    if _PLAIN_VALUE.fullmatch(value):
        return value
    return (
        f"'{value}'" if "'" not in value else '"{}"'.format(re.sub(r'[\\"$`]', r"\\\g<0>", value))
    )
