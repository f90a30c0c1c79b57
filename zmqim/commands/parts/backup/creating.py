"""`zmqim backup create` and `zmqim backup follow`.

Reference of `zmqim backup create`:

This command makes one backup of this host in the folder `DIR`, while clients chat. Copy the folder
to another machine yourself, for example with restic or rclone.

```sh
zmqim backup create /backup/zmqim --with-secrets
```

## Rules

- If the command is interrupted, run it again. It does not copy the segments again that `DIR`
  already has.
- With several hosts, run it on each host that has storage nodes. With `--with-secrets`, also run it
  on the other hosts, which save only their secrets.
- While this host makes a backup into another folder, the command waits.
- If a secret or an uploaded file cannot be read, the command still makes the backup, and exits with
  code 1. A file that was deleted before its copy is not in the backup.
- Each backup has the topology, and so each password in a URL of the topology.
- The command warns if `DIR` is on the data disk, in memory, or inside a container.
- `--force` accepts that a disk is no longer mounted at `DIR`.

JSON:
A host without storage nodes prints only `name`, `time`, `partitions`, `same_disk`, and the fields
about secrets.
  name              string         The name of the backup.
  time              string         Its time in UTC.
  partitions        integer        The number of partitions in it.
  missing           list[integer]  The partitions that are not in it, such as those of other hosts.
  failed            list[integer]  The partitions that belong to this host, and are not in it.
  segments_copied   integer        New segments.
  segments_shared   integer        Segments that the folder already had.
  files_copied      integer        New uploaded files.
  files_shared      integer        Uploaded files that the folder already had.
  files_problem     string         Why uploaded files are missing, or empty.
  bytes_copied      integer        The size of all new data.
  same_disk         boolean        True if the folder is on the disk of the data.
  secrets           list[string]   The names of the saved secrets.
  secrets_problems  list[string]   Why secrets could not be saved.

Reference of `zmqim backup follow`:

This command archives the cluster's log in the backup folder `DIR`, until Ctrl-C or SIGTERM. With
the archived log, `zmqim backup restore` can restore any point in time. The systemd unit
`deploy/backup/zmqim-follow.service` runs the command as a service.

```sh
zmqim backup follow /backup/zmqim
```

## Rules

- If all storage nodes are lost at once, the messages of the last `--every` seconds can be lost too.
  Uploaded files are copied within seconds.
- The command continues where it stopped, and makes a backup when it needs one.
- Keep your regular backups. `follow` saves no secrets, and a restore is faster from a recent
  backup. A restore applies about 100,000 log entries a second.
- With several hosts, run the command on each host that has storage nodes. A second `follow` on the
  same host exits with code 4.
- With `send_minutes` in `[backup]`, `zmqim up` archives the log only while this command does not.
  It sends the log off-site only if `DIR` is the `folder` of `[backup]`.
- On a full disk, the command exits with code 9. It continues at its next start.
- `--force` accepts that a disk is no longer mounted at `DIR`.

## Gaps

While `follow` is stopped, the storage nodes keep up to 256 MB of changes, for an hour or until they
restart. Beyond that, or in a new folder, the archive gets a gap. The command then reports the gap,
and makes a new backup. You cannot restore a time within a gap.

JSON:
The command prints a line for each archived file, and a line with only `event` for each message.
  until  string   The time up to which the log is archived.
  file   string   The new file of the archived log.
  bytes  integer  Its size.
  event  string   A message, such as the report of a gap.
"""

from __future__ import annotations

import json
import os
import signal
import sys
from collections.abc import Mapping
from pathlib import Path
from threading import Event
from time import time
from types import FrameType
from typing import Any

from zmqim.base.formats.words import amount
from zmqim.base.system.paths import absolute_path
from zmqim.commands.output.progress import ProgressLine, StatusLine, after_interruption, say_between
from zmqim.commands.parts.backup.choice import (
    MEGABYTE,
    WAITING,
    saying_once,
)
from zmqim.commands.parts.backup.other_cluster_epochs import warn_of_cluster_epochs
from zmqim.errors import EXIT_FAILED, EXIT_OK, UsageError
from zmqim.node.backup_marks import mark_backup, mark_disk
from zmqim.node.cluster import Running, running_cluster
from zmqim.node.nightly.destination import check_mount, is_on_disk_of, is_short_lived
from zmqim.ops.backup.create import create_backup, describe_missing_partitions, save_only_secrets
from zmqim.ops.backup.locks import ask_for_logs
from zmqim.ops.backup.log.archive import log_paths
from zmqim.ops.backup.log.archiver import LogArchiver, Progress
from zmqim.ops.backup.log.moment import text_of
from zmqim.ops.backup.secrets.collector import Collected, collect_all, collect_api_keys
from zmqim.topology import Storage

_ONLY_BACKUPS = (
    "You can restore the cluster as it was at the time of a backup, but not as it was between two"
    " backups."
)
_NOT_MADE = (
    "No backup was made. Run the command again: it copies only the segments that are missing."
)
_EVERY_MAX = 3_600
"""Maximum for --every. The storages keep their logs for this time. When reached: UsageError."""
_POLL_SECONDS = 1.0


def run_create(arguments: Mapping[str, Any]) -> int:
    """Make a backup, and return the exit code. Record the attempt, its success and its disk in the
    data folder, so that `zmqim status` can warn of old or unsafe backups."""
    folder = absolute_path(arguments["DIR"])
    os.umask(0o077)  # A backup has everybody's messages.
    running = running_cluster(arguments["--data"])
    mark_backup(running.folder, is_whole=False)
    code = _create(running, folder, arguments)
    mark_backup(running.folder, is_whole=code == EXIT_OK)
    if code == EXIT_OK:
        mark_disk(running.folder, is_data_disk=is_on_disk_of(folder, running.folder))
    return code


def _create(running: Running, folder: Path, arguments: Mapping[str, Any]) -> int:
    """Make the backup, print what it contains, and return the exit code.

    With --with-secrets, a host without storages saves only its secrets. "Shared" segments and files
    were in the folder already, from earlier backups. The exit code is 1 if a partition, an uploaded
    file or a secret could not be copied.
    """
    is_strict = running.topology().behaviours.backups_need_mounts
    check_mount(folder, running.folder, is_forced=arguments["--force"], is_strict=is_strict)
    secrets = _collect(running, arguments)
    here = running.topology().processes(running.host)
    if secrets and secrets.is_all and not any(isinstance(one, Storage) for one in here):
        return _create_only_secrets(running, folder, secrets, is_json=arguments["--json"])
    line = ProgressLine("rows: copied")
    with after_interruption(_NOT_MADE):
        try:
            made = create_backup(
                running,
                folder,
                line.add,
                saying_once(WAITING),
                with_key=arguments["--with-key"],
                secrets=secrets,
                say=say_between,
                phases=line,
            )
        finally:
            line.clear()
    manifest, files = made.manifest, made.files
    warn_of_cluster_epochs([folder], manifest)
    code = EXIT_FAILED if made.failed or files.problem or _lacks_secrets(secrets) else EXIT_OK
    if arguments["--json"]:
        facts = {
            "name": manifest.name,
            "time": manifest.time,
            "partitions": len(manifest.partitions),
            "missing": manifest.missing,
            "failed": made.failed,
            "segments_copied": made.copied,
            "segments_shared": made.shared,
            "bytes_copied": made.copied_bytes + files.bytes,
            "files_copied": files.copied,
            "files_shared": files.shared,
            "files_problem": files.problem,
            **_facts_of_folder(folder, running, secrets),
        }
        print(json.dumps(facts))
        return code
    share = f"{len(manifest.partitions)} of {manifest.partition_count} partitions"
    what = share if manifest.missing else "everything"
    print(f"Backup {manifest.name} has {what} up to {manifest.time}.")
    print(
        f"{made.copied_bytes / MEGABYTE:,.1f} MB are new: the rows, and {made.copied} of"
        f" {made.copied + made.shared} segments."
    )
    if files.copied or files.shared:
        count = amount(files.copied + files.shared, "uploaded file")
        print(f"Copied {files.copied:,} of {count}, with {files.bytes / MEGABYTE:,.1f} MB.")
    if files.problem:
        print(files.problem)
    if arguments["--with-key"] and not arguments["--with-secrets"]:
        print("Warning: the backup has the key of the HTTP API. Whoever reads it can use the API.")
    _print_folder(folder, running, secrets)
    missing = describe_missing_partitions(manifest, made.failed)
    if missing:
        print(missing)
    if not log_paths(folder):
        print(f"{_ONLY_BACKUPS} For this, run `zmqim backup follow`.")
    return code


def _collect(running: Running, arguments: Mapping[str, Any]) -> Collected | None:
    """Return the secrets that --with-secrets or --with-key adds to the backup, or None."""
    if arguments["--with-secrets"]:
        return collect_all(running)
    return collect_api_keys(running) if arguments["--with-key"] else None


def _create_only_secrets(
    running: Running, folder: Path, secrets: Collected, *, is_json: bool
) -> int:
    """Back up a host without storages, which has only secrets to save. Return the exit code."""
    saved = save_only_secrets(running, folder, saying_once(WAITING), secrets)
    if is_json:
        facts = {"name": saved.name, "time": saved.time, "partitions": 0}
        print(json.dumps(facts | _facts_of_folder(folder, running, secrets)))
    else:
        print(f"Backup {saved.name} has only secrets, because this host has no storage.")
        _print_folder(folder, running, secrets)
    return EXIT_FAILED if _lacks_secrets(secrets) else EXIT_OK


def _lacks_secrets(secrets: Collected | None) -> bool:
    """Return True if --with-secrets was given, and some secret could not be read."""
    return bool(secrets and secrets.is_all and secrets.faults)


def _facts_of_folder(
    folder: Path, running: Running, secrets: Collected | None
) -> dict[str, object]:
    """Return the fields of --json about the backup's disk and its secrets."""
    return {
        "same_disk": is_on_disk_of(folder, running.folder),
        "secrets": secrets.names if secrets else [],
        "secrets_problems": secrets.faults if secrets else [],
    }


def _print_folder(folder: Path, running: Running, secrets: Collected | None) -> None:
    """Print which secrets the backup has, and warn if the folder could be lost with the data."""
    if secrets and secrets.is_all:
        print(f"Secrets in the backup: {', '.join(secrets.names)}. Protect the folder.")
    for fault in secrets.faults if secrets else ():
        print(f"Not backed up: {fault}")
    if text := _disk_warning(folder, running):
        print(text)


def _disk_warning(folder: Path, running: Running) -> str:
    """Return a warning if the backup folder would not survive a restart or the loss of the data
    disk, or else an empty string."""
    if is_short_lived(folder, running.folder):
        return f"Warning: {folder} is in memory or in a container, so its files do not last."
    if is_on_disk_of(folder, running.folder):
        return f"{folder} is on the disk of the data. Copy it elsewhere with restic or rclone."
    return ""


def run_follow(arguments: Mapping[str, Any]) -> int:
    """Archive the cluster's log for point-in-time recovery until SIGINT or SIGTERM, and return the
    exit code. After the signal the archiver finishes its work, unless a further Ctrl-C interrupts
    it."""
    every = arguments["--every"]
    if not every.isdecimal() or not 1 <= int(every) <= _EVERY_MAX:
        raise UsageError(f"--every {every!r} is no number from 1 to {_EVERY_MAX:,}.")
    folder = absolute_path(arguments["DIR"])
    os.umask(0o077)
    line = StatusLine()
    is_json = arguments["--json"]

    def say(text: str) -> None:
        line.clear()
        print(json.dumps({"event": text}) if is_json else text, flush=True)

    stopping = Event()

    def stop(number: int, frame: FrameType | None) -> None:
        stopping.set()
        signal.signal(signal.SIGINT, signal.default_int_handler)

    running = running_cluster(arguments["--data"])
    is_strict = running.topology().behaviours.backups_need_mounts
    check_mount(folder, running.folder, is_forced=arguments["--force"], is_strict=is_strict)
    if (settings := running.topology().backup) and settings.send_minutes:
        ask_for_logs(running.folder)
    archiver = LogArchiver(lambda: running_cluster(arguments["--data"]), folder, int(every), say)
    if text := _disk_warning(folder, running):
        print(text, file=sys.stderr, flush=True)
    signal.signal(signal.SIGINT, stop)
    signal.signal(signal.SIGTERM, stop)
    try:
        while not stopping.is_set():
            progress = archiver.poll()
            if is_json and progress.file:
                until = text_of(progress.until_ms)
                facts = {"until": until, "file": progress.file, "bytes": progress.bytes}
                print(json.dumps(facts), flush=True)
            elif not is_json:
                line.show(_describe_progress(progress))
            stopping.wait(_POLL_SECONDS)
        archiver.finish()
    finally:
        line.clear()
        archiver.close()
    return EXIT_OK


def _describe_progress(progress: Progress) -> str:
    """Return the status line that says up to which second the log is archived. `until_ms` is 0
    while some partition has no archive yet."""
    if not progress.until_ms:
        found = "some partitions are not archived yet"
    else:
        behind = max(time() - progress.until_ms / 1_000, 0)
        until = text_of(progress.until_ms // 1_000 * 1_000)
        found = f"archived up to {until}, {behind:,.0f} s behind"
    return found
