"""`zmqim backup restore` and `zmqim backup adopt`.

Reference of `zmqim backup restore`:

This command writes the data folder of a **new** cluster from a backup. It never changes an existing
cluster, so `FOLDER` must be empty or missing. At the end it prints the command that starts the
cluster. A service reads only its own data folder, so restore into that folder: `/var/lib/zmqim`
under systemd.

```sh
zmqim down
mv zmqim-data zmqim-data.old
zmqim backup restore /backup/zmqim --data zmqim-data --at latest
```

If the restore fails or is interrupted, run it again. If it then says that the folder is not empty,
only its last step had failed, and the restore is complete.

## Choose the point in time

| option | restores |
|---|---|
| none | the newest backup, with a warning if the archived log is newer |
| `--name NAME` | this backup |
| `--at latest` | the newest backup, and the archived log after it |
| `--at TIME` | this point in time, from the archived log |

`TIME` is a time such as `"2026-12-21 10:30"` or `2026-12-21T10:30:00Z`. Without a zone, it is a
local time of this machine. Run NTP, because the storage nodes put the time on each change.

If each partition has a backup that is newer than the archived log, `--at latest` restores these
backups. The command prints the time up to which all partitions are complete.

Some changes write to two partitions. If only the first partition had such a change at the chosen
time, the restore completes the change.

The command asks you to choose if the newest backup is of a [cluster that began
empty](backup.md#births), or if [a clock was wrong](backup.md#a-wrong-clock).

## The new topology

By default the new cluster gets the topology in the backup. `TOPOLOGY` can have other storage nodes,
hosts, replicas and partitions. With another `cluster` or `id`, the old access tokens and signed
file URLs stop working.

With several hosts, the command lists what each host needs. Move the folder of each storage node to
its host, and copy the rest. Do this **before the first start**, because zmqim rejects a later copy.

## Test a restore

Practise a restore every few months, and note how long it takes. Beside the running cluster, use a
topology with another `cluster`, free ports, and its own `[files]`. Leave out `webhook://`
listeners, `[before_send]` and `[notifications]`. Otherwise the test calls your backend, and
notifies your users. This `drill.toml` is enough:

```toml
cluster = "drill"
bus_port = 6600

[files]

[[gateway]]
name = "gateway-1"
listeners = ["wkproto://127.0.0.1:6100", "http://127.0.0.1:6001"]

[[router]]
name = "router-1"

[[storage]]
name = "storage-1"
```

```sh
zmqim backup verify /var/backups/zmqim
zmqim backup restore /var/backups/zmqim drill.toml --data drill
zmqim up drill.toml --data drill
```

In another terminal, look at a chat that you know: `zmqim chat --as USER --with OTHER --data drill`.
Then stop the test cluster with Ctrl-C, and remove the folder `drill`.

## After a restore

- Everything after the restored time is gone, except erasures and revocations.
- New messages reuse the sequence numbers of the lost messages. An app that has cached the lost
  messages may not load the new ones until you clear its storage.
- Webhooks continue from their position in the backup, so your backend gets some events twice.
- With the same number of partitions, old messages stay in their compressed segments. With another
  number, or with `--force`, the restore takes longer and needs about three times the backup's size
  on each replica. The storage nodes then compress the old messages within minutes to hours.

## Erasures and revocations

A restore would bring back erased users and revoked logins. To prevent this, it applies these later
changes again, before the first start:

- Erasures and purges of users, and users' bans and send bans.
- Logouts, with their JWTs and access tokens. A replaced token gives way to its successor.
- Revoked invite links, and devices whose notifications were switched off.
- Removals of members, and deletions and recalls of messages. If a group loses all owners, it goes
  to its later owner, or else to its heir.
- Blocks and other blacklist entries, mutes, and the ban or disbanding of a channel.
- The closing of a live room, and the end of its `watch_without_token`. A room that was banned or
  disbanded comes back closed.
- New keys, such as an API key in place of a leaked one.

This happens with `defaults = "0.8"` in the topology. It also happens with `--reapply`,
`--old-data`, `--bring-back` or `--bring-back-removed`.

A restore undoes all other changes: new messages, edits, joins, roles, settings, whitelists, and the
lifting of a block, mute or ban.

### Where the restore finds them

The command reads newer backups, the archived log, and the data folder of the stopped old cluster.
It finds `FOLDER.old` by itself if that folder belongs to you or root, or to the owner of `FOLDER`,
of its parent folder, or of `DIR`. Otherwise it warns. Give any other folder with `--old-data`, once
for each host. That option rejects a folder of another cluster, or a folder in use. In a script, use
`--try-old-data`, which only warns.

The output says up to which time the command could read. Repeat later erasures and revocations
yourself.

The search takes time and space, even with `--as-it-was`. For each birth, the new data folder needs
room for about one more backup without its segments. Without that room, the command warns, and
continues with what it could read.

### Undo a mistake

Restore a time before the mistake, and add one of these options. The command warns of everything
that comes back.

| to undo | add |
|---|---|
| a wrong erasure, ban or logout of a user | `--bring-back UID`, once for each user |
| wrong removals of members or messages, blocks, mutes, or closed or disbanded channels |
  `--bring-back-removed` |
| all of them, as after a bad release of your backend | `--as-it-was` |

### Several hosts and earlier restores

If only some hosts' backups have an erasure, the restore repeats it. This also erases a new account
with the same uid.

An erasure keeps its options, such as `leave_blacklists` or the ban of a purge. If the backups do
not show these options, the restore keeps the uid's bans, mutes and blocks, and warns. Repeat your
request to `/user/erase` or `/user/purge` after the start.

If you have restored before, the command also reads the backups and the data folder of that restored
cluster. If that cluster began with older data than you restore now, the command takes only its
erasures and keys, and warns. It also lists each later birth that it has not read.

## Secrets

The command restores the newest saved secrets of each host, so a revoked key stays revoked. If it
applies revocations again, a later key of a restored cluster or of the old data folder wins.
Otherwise `--name` takes the secrets that were saved closest in time to that backup.

Each secret goes to the path that the topology specifies. Only the owner of the data folder can read
these files.

| state | meaning |
|---|---|
| `restored` | The secret is in its place. |
| `set_aside` | It is in `secrets.restored/` of the data folder. Put it in its place, and remove
  that folder. |
| `kept` | The backup lacks it, but this machine has one. |
| `missing` | The command says what stops working. The exit code is still 0. |

A secret is set aside if it belongs in an environment variable, or if each host has its own value.
It is also set aside if its file exists with another value, or cannot be written.

The topology in a backup can specify any path. So without `TOPOLOGY`, the command writes secrets
outside of the data folder only if you or root own the backup's files.

## Uploaded files

Each file keeps the path of its URL. A restored cluster must not share its file store with the
original, because each would delete files that the other needs. So the command rejects a place that
already has files.

| case | what to do |
|---|---|
| The original still runs, or you want a rollback. | Use another `cluster`, `prefix` or `folder`. |
| The original is gone permanently. | Add `--reuse-files`, which copies only the missing files. |
| A restore has failed or was killed. | Run the same command again. It keeps the copied files. |

Start the new cluster with the same `[files]` that the restore had. `zmqim up` and `zmqim apply`
reject the place of the original. Once the original is gone permanently, you can lift this check:
delete `ORIGINAL_FILES` in the folder of each storage node.

## A corrupt backup

A corrupt segment stops the restore with exit code 6. A storage node or another backup folder may
have a good file with the same name. If not, `--force` continues without the messages in the corrupt
parts, which then count as deleted. It also skips missing or corrupt uploaded files. The command
lists all losses. A restore from the archived log needs intact segments, even with `--force`.

JSON:
  name              string               The name of the backup.
  time              string               The restored time in UTC.
  messages          integer              The number of restored messages.
  channels          integer              The number of restored channels.
  files             integer              The number of restored uploaded files.
  topology          string               The topology file with which to start the cluster.
  folders           list[StorageFolder]  The folder of each storage node.
  other_backups     list[OtherBackup]    The backups that supplied further partitions.
  archived_until    string?              Without `--at` and `--name`: the end of a newer archived
                                         log, or null.
  ahead             list[integer]        Partitions whose next changes have a future time, and were
                                         left out.
  lost              list[MessageRange]   With `--force`: the lost messages.
  files_lost        list[string]         With `--force`: the ids of the lost files.
  secrets           list[object]         What became of each secret.
  secrets[].name    string               The name of the secret.
  secrets[].state   string               Its [state](#secrets).
  secrets[].time    string?              When it was saved. Null if the backup lacks it.
  secrets[].place   string               The file or variable in which it belongs.
  secrets[].hosts   list[string]         The hosts that need it.
  secrets[].copies  list[string]         The files in which it was set aside.
  secrets[].loss    string               What stops working without it.
  reapplied         Revocations          The erasures and revocations that were applied again.
  brought_back      Revocations          The erasures and revocations that the restore has undone.
  read_until        string               The time up to which the command could read them.

JSON object StorageFolder:
  storage  string  The name of the storage node.
  host     string  The host to which the folder belongs.
  folder   string  The path of the folder.

JSON object MessageRange:
  channel_id    string   The channel.
  channel_type  integer  The type of the channel.
  commands      boolean  True for command messages, which have their own sequence numbers.
  first         integer  The first sequence number.
  last          integer  The last sequence number.

JSON object Revocations:
  erased                    list[string]   Erased users.
  terms_unknown             list[string]   Erased users for whom the options of the erasure are
                                           unknown.
  banned                    list[string]   Banned users.
  send_banned               list[string]   Users who may not send.
  logins                    list[string]   Users who were logged out, or got a new token.
  devices                   integer        The number of devices whose notifications were switched
                                           off.
  keys                      list[string]   The names of the changed secrets.
  links                     list[object]   Revoked invite links.
  links[].channel_id        string         The group.
  links[].link_id           string         The id of the link.
  removed                   list[object]   The changes in each channel.
  removed[].channel_id      string         The channel.
  removed[].channel_type    integer        The type of the channel.
  removed[].members         list[string]   Removed members.
  removed[].messages        list[integer]  The sequence numbers of deleted messages.
  removed[].cleared         integer        The sequence number up to which the channel was cleared,
                                           or 0.
  removed[].senders         list[string]   Members whose messages were all recalled.
  removed[].banned          list[string]   Users who were put on the blacklist.
  removed[].muted           list[string]   Muted users.
  removed[].closed          boolean        True if the live room was closed.
  removed[].needs_token     boolean        True if `watch_without_token` was switched off.
  removed[].disbanded       boolean        True if the channel was disbanded.
  removed[].channel_banned  boolean        True if the channel was banned.

Reference of `zmqim backup adopt`:

zmqim refuses to start on a copy of a data folder, because the original might still run. This
command marks the copy as the original. Use it to move a cluster with **one host** to a new machine
or volume.

```sh
zmqim down                                              # on the old machine
rsync -a zmqim-data/ NEW-MACHINE:/srv/zmqim/zmqim-data/
zmqim backup adopt --data /srv/zmqim/zmqim-data         # on the new machine
```

## Rules

- Make the copy while the cluster is stopped, and never start the original again.
- If the original seems to run, or ran when it was copied, the command needs `--force`. This is the
  case if the old machine died without `zmqim down`.
- Also move the topology file, the files that it lists, `secrets.env`, and your services for
  backups.
- For several hosts, or to change the number of partitions, use `zmqim backup restore` instead. Lock
  the clients out before the last backup, for example by moving all listeners to other ports on
  `127.0.0.1`.

## An older copy

A copy keeps its [birth](backup.md#births). Backups with data that the copy lacks stay until you
remove them by name. A restore takes the newest backup, and warns of those backups. `--name`
restores one of them.

The same holds for a virtual machine that was rolled back, but only if the log of its next backup
ends before the log of an earlier backup. So make a backup right after such a rollback.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Mapping
from time import time
from typing import Any

from zmqim.base.formats.words import amount, listed
from zmqim.commands.output.progress import ProgressLine, after_interruption, say_between
from zmqim.commands.parts.backup.choice import (
    chosen_backup,
    chosen_cluster_epoch,
    facts_of_others,
    folders_of,
    print_others,
    refuse_rival,
    warn_of_outdated,
    warn_of_rival,
)
from zmqim.commands.parts.backup.other_cluster_epochs import check_cluster_epochs
from zmqim.commands.parts.backup.restored_revocations import RestoredRevocations
from zmqim.commands.parts.backup.restored_secrets import (
    copies_for_hosts,
    facts_of_secret,
    print_secrets,
    secret_restorer,
)
from zmqim.commands.parts.encodings import check_paths
from zmqim.commands.parts.first_start import print_first_start
from zmqim.errors import EXIT_OK, DamagedData, UsageError, ZmqimError
from zmqim.limits import CLOCK_JUMP_MS
from zmqim.node.folders import DataFolder, write_whole
from zmqim.ops.backup.files.restorer import FileRestorer
from zmqim.ops.backup.folder import (
    BackupSet,
    all_manifests,
)
from zmqim.ops.backup.log.archive import Archive, Base
from zmqim.ops.backup.log.moment import parse_moment, text_of
from zmqim.ops.backup.log.replay import NextTimes, backup_at, backup_at_end, end_of
from zmqim.ops.backup.restoring.adopt import adopt
from zmqim.ops.backup.restoring.former_layouts import note_former_layouts
from zmqim.ops.backup.restoring.gaps import Lost, describe_lost_data
from zmqim.ops.backup.restoring.phases import Phase, weights_of
from zmqim.ops.backup.restoring.restore import Replay, restore
from zmqim.storage.disk.segments import SUFFIX
from zmqim.topology import Topology, find, load, read, without_layout
from zmqim.topology.ring.partitions import ranges

_NO_GOOD_COPY = (
    "Put a good copy of this file in its place: a storage or another folder of backups may have a"
    " file of the same name. If nobody has one, add --force to restore everything else."
)
_NO_MOMENT = "With --at, all segments must be whole. Restore a backup without --at."
_IDS_SHOWN = 10
_LATEST = "latest"


def run_restore(arguments: Mapping[str, Any]) -> int:
    """Write the data folder of a new cluster from a backup, print the report, and return the exit
    code.

    `replay` applies the archived log up to the chosen moment, or is None. `lost` collects the
    unreadable messages with --force; None makes corruption an error. The new cluster drops the old
    `layout`, the placement that `zmqim apply` chose. So a topology that had one, or that comes from
    the backup, is written into the data folder.
    """
    os.umask(0o077)
    file = arguments["TOPOLOGY"]
    given = load(find(file), key_needed=False) if file else None
    data = DataFolder(arguments["--data"])
    check_paths(data.path)
    for folder in folders_of(arguments):
        if data.path.resolve().is_relative_to(folder.resolve()):
            raise UsageError(
                f"{data.path} is inside of {folder}, which is a folder of backups.",
                hint="Name another folder with --data. A folder of backups can have nothing else.",
            )

    def replayed(size: int) -> None:
        line.add(size)  # `line` needs the chosen backup, and exists when the replay runs.

    next_times: NextTimes = {}
    found, replay, moment = _chosen_moment(arguments, replayed, next_times)
    check_cluster_epochs(arguments, found.main, "Nothing was restored.")
    lost: list[Lost] | None = [] if arguments["--force"] else None
    described = given or read(
        found.main.topology, f"{found.main.name}'s topology", key_needed=False
    )
    topology = without_layout(described)
    if given is None or given.layout:
        file = str(data.restored_topology)
    weights = weights_of(
        found.sources, topology, is_replayed=replay is not None, is_forced=lost is not None
    )
    # The size of the log is unknown. A replay reads the rows, and about as much log.
    replayed_bytes = 2 * sum(one.partition.rows.bytes for one in found.sources)
    line = ProgressLine(Phase.REPLAY, replayed_bytes, weights)
    revocations = RestoredRevocations(
        arguments, found.main, folders_of(arguments), topology, data, lambda size: line.add(0)
    )
    secrets = secret_restorer(arguments, found, topology, data, revocations)

    def finish() -> None:
        old = [described.text, *{one.manifest.topology for one in found.sources}]
        note_former_layouts(old, topology, data.path)
        if file != arguments["TOPOLOGY"]:
            write_whole(data.restored_topology, topology.text.encode())
        secrets.put_back()

    try:
        with (
            after_interruption("Nothing was restored. You can run the command again."),
            secrets.topology_for_files() as for_files,
        ):
            reuses, is_forced = arguments["--reuse-files"], arguments["--force"]
            files = FileRestorer(
                for_files, data.path, line.add, reuses=reuses, is_forced=is_forced, say=say_between
            )
            restored = restore(
                found,
                topology,
                data,
                line.add,
                replay,
                lost,
                files,
                finish,
                revocations.review,
                line.next_phase,
            )
    except DamagedData as fault:
        if not fault.path.endswith(SUFFIX):
            raise
        hint = _NO_GOOD_COPY if lost is None else _NO_MOMENT
        raise DamagedData(
            f"{fault.what} Nothing was restored.", path=fault.path, hint=hint
        ) from fault
    finally:
        line.clear()
    main = found.main
    if replay is None:
        warn_of_outdated(found)
    has_chosen = arguments["--at"] or arguments["--name"]
    archived_until = "" if has_chosen else _warn_of_newer_log(arguments, found)
    ahead = _warn_of_future_changes(next_times)
    restored_files = _warn_of_files(files, topology)
    revocations.warn()
    if arguments["--json"]:
        folders = [
            {"storage": one.name, "host": one.host, "folder": str(data.path / one.name)}
            for one in topology.storages
        ]
        facts = {
            "name": main.name,
            "time": moment,
            **restored._asdict(),
            "lost": [one._asdict() for one in lost or ()],
            "other_backups": [] if replay else facts_of_others(found),
            "folders": folders,
            "ahead": ahead,
            "archived_until": archived_until or None,
            "files": restored_files,
            "files_lost": sorted(files.lost),
            "topology": file,
            "secrets": [facts_of_secret(one, data) for one in secrets.results],
            **revocations.facts(),
        }
        print(json.dumps(facts))
        return EXIT_OK
    print(
        f"{amount(restored.messages, 'message')} in {amount(restored.channels, 'channel')}"
        f" {'is' if restored.messages == 1 else 'are'} restored as of {moment}."
    )
    if replay is None:  # The archived log brings all partitions to the same moment.
        print_others(found)
    for one_lost in lost or ():
        print(describe_lost_data(one_lost))
    if restored_files:
        print(f"The new cluster has {amount(restored_files, 'uploaded file')}.")
    revocations.print_outcome()
    print_secrets(secrets.results, data)
    if not arguments["TOPOLOGY"]:
        print(f"The topology of the backup is in {file}.")
    copies = copies_for_hosts(secrets.results, topology, data)
    if file != arguments["TOPOLOGY"]:
        copies.append((data.restored_topology, ()))
    print_first_start(topology, file, data.path, copies)
    return EXIT_OK


def run_adopt(arguments: Mapping[str, Any]) -> int:
    """Allow a cluster to run on a copy of its data folder, and return the exit code."""
    names = adopt(DataFolder(arguments["--data"]), is_forced=arguments["--force"])
    print(f"{listed(names)} can start on this copy now. Never start the original again.")
    return EXIT_OK


def _chosen_moment(
    arguments: Mapping[str, Any], progress: Callable[[int], None], next_times: NextTimes
) -> tuple[BackupSet, Replay | None, str]:
    """Return the backup to restore, the function that applies the archived log to it or None, and
    the restored time.

    Without --at, take the chosen backup alone. With a time, replay the log up to it, or else take a
    backup made exactly then. With "latest", take the newer of the newest backup and the log's end.
    `bases` has each partition's backup with the archived log after it. A *rival* is another backup
    that may be newer, because a clock was wrong. The replay fills `next_times` with the time of
    each partition's first entry that it leaves out.
    """
    wanted = arguments["--at"]
    if wanted is None:
        found = chosen_backup(arguments)
        refuse_rival(found)
        return found, None, found.main.time
    if wanted.strip().lower() != _LATEST:
        at_ms = parse_moment(wanted)
        try:
            found, replay = backup_at(_archive(arguments), at_ms, progress, next_times)
        except UsageError:
            name = _backup_made_at(arguments, at_ms)
            if not name:
                raise
            return _chosen_moment({**arguments, "--at": None, "--name": name}, progress, next_times)
    else:
        bases = _archive(arguments).latest()
        newest = chosen_backup(arguments)
        if not bases or _is_newer(newest, bases):
            refuse_rival(newest)
            return newest, None, newest.main.time
        if newest.rival and newest.rival.cluster_epoch != newest.main.cluster_epoch:
            refuse_rival(newest)
        # Only warn, because --name cannot restore the end of the archived log.
        warn_of_rival(newest.main, newest.rival)
        at_ms = end_of(bases)
        if newest.main.missing and newest.main.at.timestamp() * 1_000 > at_ms:
            print(
                f"Backup {newest.main.name} is newer than the archived log, but lacks partitions"
                f" {ranges(newest.main.missing)}. So this is a restore of the archived log.",
                file=sys.stderr,
            )
        found, replay = backup_at_end(bases, progress)
    return found, replay, text_of(at_ms)


def _backup_made_at(arguments: Mapping[str, Any], at_ms: int) -> str:
    """Return the name of the backup for which `list` shows this time, or an empty string."""
    found, _ = all_manifests(folders_of(arguments), chosen_cluster_epoch(arguments))
    return next((one.name for _, one in found if one.at.timestamp() * 1_000 == at_ms), "")


def _archive(arguments: Mapping[str, Any]) -> Archive:
    """Return the archived log in the backup folders, limited to the cluster that --birth
    selects."""
    return Archive(folders_of(arguments), chosen_cluster_epoch(arguments))


def _is_newer(backups: BackupSet, bases: list[Base]) -> bool:
    """Return True if the backups have a state at least as new as the archived log, which `bases`
    has for each partition. Incomplete backups are never newer.

    The log indexes decide, because a clock can be wrong: `gains` says how many entries the log is
    ahead. The times decide only if the log is newer in some partitions and older in others. They
    also decide if the log belongs to another cluster epoch (another start with new data).
    """
    if backups.missing:
        return False
    is_later = min([one.manifest.at for one in backups.sources]).timestamp() * 1_000 > end_of(bases)
    if backups.main.cluster_epoch != bases[0].source.manifest.cluster_epoch:
        return is_later
    gains = [bases[one.partition.id].run.last - one.partition.applied for one in backups.sources]
    return max(gains) <= 0 or (min(gains) < 0 and is_later)


def _warn_of_newer_log(arguments: Mapping[str, Any], found: BackupSet) -> str:
    """Warn if the archived log has changes that the restored backup lacks. Return the time at which
    that log ends, or else an empty string."""
    try:
        bases = Archive(folders_of(arguments), found.main.cluster_epoch).latest()
    except ZmqimError as error:  # The restore is complete, and has needed no log.
        print(f"Warning: the archived log cannot be read. {error.what}", file=sys.stderr)
        return ""
    if not bases or _is_newer(found, bases):
        return ""
    until = text_of(end_of(bases))
    print(
        f"Warning: the archived log goes on until {until}, and has changes that backup"
        f" {found.main.name} lacks. To restore them too, empty {arguments['--data']}, and restore"
        " with `--at latest`. Do this before the first start.",
        file=sys.stderr,
    )
    return until


def _warn_of_files(files: FileRestorer, topology: Topology) -> int:
    """Warn of uploaded files that are not restored, by reason. Return the number of restored
    files."""
    left_out = {
        "the topology has no [files]": 0 if topology.files else files.count,
        "deleted before the copy was made": len(files.absent - files.lost),
        "missing or damaged in the backup": len(files.lost),
    }
    for reason, count in left_out.items():
        if count:
            print(f"Left out {amount(count, 'uploaded file')}: {reason}.", file=sys.stderr)
    if files.lost:
        more = ", ... (--json lists all)" if len(files.lost) > _IDS_SHOWN else ""
        ids = ", ".join(sorted(files.lost)[:_IDS_SHOWN])
        print(f"Their messages are restored. The ids of the files: {ids}{more}", file=sys.stderr)
    return files.count - sum(left_out.values())


def _warn_of_future_changes(next_times: NextTimes) -> list[int]:
    """Warn if the restore ends before changes that have a time in the future, because nobody knows
    when they were made. Return their partitions. `next_times` has the time of each partition's
    first log entry that the restore left out."""
    future_ms = time() * 1_000 + CLOCK_JUMP_MS
    ahead = sorted(number for number, at_ms in next_times.items() if at_ms > future_ms)
    if ahead:
        first = text_of(min([next_times[number] for number in ahead]))
        print(
            f"The next changes of partitions {ranges(ahead)} have a time in the future ({first}),"
            " because a clock was wrong. They are left out, also if they were made before the"
            " moment. `--at latest` restores them.",
            file=sys.stderr,
        )
    return ahead
