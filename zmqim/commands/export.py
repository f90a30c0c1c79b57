"""Write the history in a backup as JSON Lines with its files, which `zmqim import` can read.

Usage:
  zmqim export DIR FOLDER [--format N] [--tenant NAME] [--name NAME] [--also DIR]... [--json]

Arguments:
  DIR     A backup folder.
  FOLDER  A new or empty folder. It gets `history.jsonl` and `files/`.

Options:
  --format N     The format. 2 also has the permissions: hidden history, bans, blocks, mutes, and
                 each user's marks. 1 drops them [default: 1].
  --tenant NAME  Export only the users and channels of this tenant, such as `acme`.
  --name NAME    Use this backup, not the newest one.
  --also DIR     Also read this folder, which has the backups of another host.
  --json         Print the result as JSON.
  -h --help      Show this help.

The export has nothing that was deleted, recalled, expired or erased before the backup. It does not
replace a backup, because it has no tokens, devices or abuse reports.

Examples:
  zmqim backup create /backup/zmqim
  zmqim export /backup/zmqim history --format 2

Exit codes:
  0  Success.
  2  An argument is wrong, or you must choose a backup with --name.
  6  The backup is corrupt. If it only lacks uploaded files, everything else was exported.

Reference:

## The files

[Import and export format](../history-format.md) describes the lines, and [Rules of import and
export](../import-rules.md#export) says what an export has. The command needs disk space for the
export, and for the rows of one partition.

Use format 1 only for programs that need it. After an import of format 1, each member sees all
messages, and nobody is banned or blocked. A warning counts the permissions that the export drops.

## One tenant

`--tenant` needs a backup of a cluster with [tenants](../../build/tenants.md). The export has the
tenant's users and channels under their whole names. It has their direct chats with shared uids, and
all that shared uids have written in the tenant's channels. It lacks the profiles and lists of the
shared uids themselves. If the backup has nothing of the tenant, the exit code is 2.

JSON:
  name            string        The name of the backup.
  time            string        Its time in UTC.
  file            string        The path of `history.jsonl`.
  counts          Counts        What was exported.
  left_out        map[integer]  What the export lacks, with a count for each description.
  damaged_files   integer       The number of uploaded files that are missing or corrupt.
  dropped_rights  map[integer]  The permissions that format 1 drops, with a count for each kind.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from time import time
from typing import Any

from zmqim.base.formats.words import amount
from zmqim.base.system.paths import absolute_path
from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.progress import after_interruption
from zmqim.commands.parts.backup.choice import (
    WAITING,
    chosen_backup,
    folders_of,
    print_others,
    saying_once,
    warn_of_outdated,
    warn_of_rival,
)
from zmqim.commands.parts.backup.other_cluster_epochs import check_cluster_epochs
from zmqim.commands.parts.encodings import check_paths
from zmqim.commands.parts.history.output import facts_of_counts, print_counts
from zmqim.commands.parts.wukongim.importing import shown_progress
from zmqim.errors import EXIT_DATA_DAMAGED, EXIT_OK, UsageError
from zmqim.ops.backup.locks import lock_for_reading
from zmqim.ops.exporting.export import LINES_NAME, export_history
from zmqim.ops.importing.readers.fields import FORMAT_VERSIONS
from zmqim.ops.importing.report import Steps


def run(arguments: Mapping[str, Any]) -> int:
    """Run `zmqim export`, and return the exit code.

    First warn if the chosen backup may not be the newest, or lacks data that other backups have.
    `flaws` are the uploaded files that the backup cannot provide. `dropped_rights` counts the
    permissions that format 1 cannot express.
    """
    os.umask(0o077)
    folder, backups = absolute_path(arguments["FOLDER"]), folders_of(arguments)
    check_paths(folder)
    version = {str(one): one for one in FORMAT_VERSIONS}.get(arguments["--format"])
    if version is None:
        raise UsageError(f"There is no format {arguments['--format']!r}.", hint="Write --format 2.")
    tenant = arguments.get("--tenant")
    if tenant == "":  # An empty variable in a script must not export everybody's data.
        raise UsageError("--tenant is empty.", hint="Name a tenant, or leave out the option.")
    for backup in backups:
        if folder.resolve().is_relative_to(backup.resolve()):
            raise UsageError(
                f"{folder} is inside of {backup}, which is a folder of backups.",
                hint="Name another folder. A folder of backups can have nothing else.",
            )
    with lock_for_reading(backups, saying_once(WAITING)):
        found = chosen_backup(arguments)
        warn_of_rival(found.main, found.rival)
        check_cluster_epochs(arguments, found.main, "Nothing was exported.")
        warn_of_outdated(found)
        with (
            after_interruption("Nothing was exported. You can run the command again."),
            shown_progress() as progress,
        ):
            now_ms, steps = int(time() * 1_000), Steps(progress)
            summary = export_history(found, folder, now_ms, steps, version, tenant or "")
    if arguments["--json"]:
        print_json(
            {
                "name": found.main.name,
                "time": found.main.time,
                "file": str(folder / LINES_NAME),
                "counts": facts_of_counts(summary.counts),
                "left_out": dict(summary.left_out),
                "damaged_files": summary.flaw_count,
                "dropped_rights": dict(summary.dropped_rights),
            }
        )
    else:
        print(f"Exported to {folder / LINES_NAME}, as of {found.main.time}:")
        print_counts(summary.counts)
        print_others(found)
        for what, count in summary.left_out.items():
            print(f"Left out: {what} ({count:,})")
    if dropped := ", ".join([f"{what} ({n:,})" for what, n in summary.dropped_rights.items()]):
        print(
            f"Warning: format 1 drops these rights: {dropped}. After an import, people could read"
            " and do more or less than now. Add --format 2 to keep them.",
            file=sys.stderr,
        )
    if not summary.flaw_count:
        return EXIT_OK
    lacking = f"The export lacks {amount(summary.flaw_count, 'file')}."
    print(*summary.flaws, lacking, sep="\n", file=sys.stderr)
    return EXIT_DATA_DAMAGED
