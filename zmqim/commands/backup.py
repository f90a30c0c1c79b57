"""Back up a running cluster, verify backups, and restore them into a new cluster.

Usage:
  zmqim backup run [--drill] [--force] [--json] [--data FOLDER]
  zmqim backup create DIR [--with-secrets] [--with-key] [--force] [--json] [--data FOLDER]
  zmqim backup follow DIR [--every N] [--force] [--json] [--data FOLDER]
  zmqim backup rebuild OUT [--from SOURCE] [--name NAME] [--birth ID] [--reuse-files] [--force]
                       [--reapply] [--bring-back UID]... [--bring-back-removed]
                       [--old-data OLD]... [--data FOLDER]
  zmqim backup fetch DIR [--from SOURCE] [--json]
  zmqim backup unpack DIR OUT [--name NAME] [--birth ID] [--also DIR]... [--json]
  zmqim backup list DIR [--also DIR]... [--json]
  zmqim backup verify DIR [--name NAME] [--birth ID] [--also DIR]... [--json]
  zmqim backup restore DIR [TOPOLOGY] --data FOLDER [--name NAME | --at TIME] [--also DIR]...
                       [--as-it-was | [--reapply] [--bring-back UID]... [--bring-back-removed]]
                       [--old-data OLD]... [--try-old-data OLD]... [--birth ID] [--force]
                       [--reuse-files] [--json]
  zmqim backup remove DIR (--keep N | NAME...) [--json]
  zmqim backup adopt --data FOLDER [--force]

Commands:
  run      Run the nightly backup of the table [backup] now.
  create   Make one backup in the folder DIR, while clients chat.
  follow   Archive the log continuously, for point-in-time recovery.
  rebuild  Bring a lost cluster back from restic, into the empty folder OUT.
  fetch    Download an off-site backup from restic into DIR.
  unpack   Write the topology and the settings of a backup into the new folder OUT.
  list     List the backups, and the times that you can restore.
  verify   Check a backup and the archived log for corruption.
  restore  Write the data folder of a new cluster from a backup.
  remove   Delete old backups.
  adopt    Allow a cluster to run on a copy of its data folder.

Options:
  --data FOLDER   The data folder of the cluster [default: zmqim-data]. `restore` and `adopt` have
                  no default: give them the new folder. For `rebuild`, the default is in OUT.
  --name NAME     Use this backup, not the newest one.
  --birth ID      Use only the backups of this birth of the cluster, as `list` shows it.
  --also DIR      Also read this folder, which has the backups of another host.
  --drill         Also check the repository, and test a restore in a scratch folder.
  --with-secrets  Also save all keys and secrets of this host.
  --with-key      Also save the API keys, but no other secret.
  --every N       Write the archived log every N seconds, at most 3600 [default: 60].
  --from SOURCE   The cluster, host or snapshot id to fetch.
  --keep N        Keep the newest N backups of each host.
  --force         Continue despite a missing mount or repository (`run`, `create`, `follow`),
                  a later birth in the repository (`run`), corrupt data (`restore`, `rebuild`), or
                  an original that seems to run (`adopt`).
  --json          Print the result as JSON.
  -h --help       Show this help.

Options of `restore`:
  --at TIME             Restore this point in time, such as `"2026-12-21 10:30"`, or `latest`.
  --reuse-files         Take over the old cluster's uploaded files. It must never run again.
  --reapply             Apply later erasures and revocations again, as `defaults = "0.8"` does.
  --old-data OLD        Also read them from this data folder of the stopped old cluster.
  --try-old-data OLD    Like --old-data, but only warn if the folder is unusable.
  --bring-back UID      Do not apply this user's erasure, ban, logouts and removals again.
  --bring-back-removed  Do not apply removals, blocks, mutes, closings and disbandings again.
  --as-it-was           Apply nothing again, and only report what comes back.

DIR is a local folder, and is not encrypted. Anybody who can read it can read all messages. With the
secrets, that person can also act as the cluster.

Examples:
  zmqim backup create /backup/zmqim --with-secrets
  zmqim backup verify /backup/zmqim
  zmqim backup restore /backup/zmqim --data zmqim-data --at latest

Exit codes:
  0  Success.
  1  A step of `run` failed, or the backup of `create` lacks a partition, a file or a secret.
  2  An argument is wrong, or you must choose a backup with --name or --birth.
  3  No cluster runs on the data folder.
  4  Another command or a running cluster uses the folder.
  6  A backup is corrupt or incomplete.
  9  The disk is full or has failed.

Reference:

## Ways to make backups

Replicas do not help if a whole site is lost, or if somebody deletes the wrong data. Prefer the
first of these ways.

| way | schedule | off-site copy |
|---|---|---|
| the table `[backup]`; see `zmqim backup run` | nightly, by `zmqim up` | with `restic = true` |
| `zmqim backup create` | your own | your own |
| the script [`zmqim-backup`](zmqim-backup.md) | cron, a systemd timer or a CronJob | restic |
| [`zmqim render --backup-folder`](render.md#backups-without-the-table) | nightly, by a timer or a
  container | none |

For point-in-time recovery, add `send_minutes` to the table, or run `zmqim backup follow`.

## The backup folder

A backup has every message that was acknowledged before its time, and the uploaded files. It keeps
messages that you delete later. Dead letters of webhooks are not in a backup.

The first backup needs an empty folder, and the space of one replica. Old messages are in immutable
files, called *segments*. All backups in a folder share their segments and uploaded files, so delete
backups only with `zmqim backup remove`. Each backup has its own copy of everything else: users,
channels, conversations and recent messages. With many short chats, that can be 40 % of the first
backup's size.

Only the Linux user who made a backup can read it, so run all backup commands as the same user.
Under `sudo`, new files belong to the cluster's user, or to the user who made the first backup.

## Locks

A host makes one backup at a time. `zmqim segment seal` waits for it. `remove` waits for each
`create`, `verify` and `restore` in its folder, and they wait for `remove`. After an hour of
waiting, a backup command exits with code 4.

On a network share without locks, a killed command blocks the other commands for five minutes.

## Several hosts

Each host backs up its own partitions. So make backups on each host that has storage nodes. The
hosts can share a folder whose locks work across hosts. Otherwise give the further folders to the
reading commands with `--also`.

A restore takes each missing partition from the backup that is closest in time. It warns if that
backup is over an hour older.

## Births

A cluster gets a new *birth* when it starts empty, and with each restore, recovery or import. All
births can share a backup folder. `zmqim backup list` then shows the birth of each backup.

If the newest backup is of a cluster that began empty, it may hide the real data. So `restore` and
`unpack` then stop, and ask for `--birth` or `--name`. `zmqim export` and `zmqim import --onto` ask
for `--name`. If the newest backup is of a restored cluster, the commands take it. They warn of each
backup of another birth whose data it may lack.

## A wrong clock

If a clock was wrong, two backups may be the newest. `restore` then lists both, and needs `--name`.
Make a new backup, and remove the backups with a future time by name.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from zmqim.commands.parts.backup.checking import run_list, run_verify
from zmqim.commands.parts.backup.choice import (
    WAITING,
    folders_of,
    saying_once,
)
from zmqim.commands.parts.backup.creating import run_create, run_follow
from zmqim.commands.parts.backup.fetching import run_fetch, run_unpack
from zmqim.commands.parts.backup.rebuilding import run_rebuild
from zmqim.commands.parts.backup.removing import run_remove
from zmqim.commands.parts.backup.restoring import run_adopt, run_restore
from zmqim.commands.parts.backup.running import run_now
from zmqim.ops.backup.locks import lock_for_reading


def run(arguments: Mapping[str, Any]) -> int:
    """Run the chosen sub-command and return its exit code. A command that reads backups locks their
    folders, so that `remove` waits for it."""
    commands: dict[str, Callable[[Mapping[str, Any]], int]] = {
        "run": run_now,
        "rebuild": run_rebuild,
        "fetch": run_fetch,
        "unpack": run_unpack,
        "create": run_create,
        "follow": run_follow,
        "list": run_list,
        "verify": run_verify,
        "restore": run_restore,
        "remove": run_remove,
        "adopt": run_adopt,
    }
    is_reader = any(arguments[name] for name in ("verify", "restore", "unpack"))
    read = folders_of(arguments) if is_reader else []
    with lock_for_reading(read, saying_once(WAITING)):
        return next(command(arguments) for name, command in commands.items() if arguments[name])
