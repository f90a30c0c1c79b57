"""Rebuild a cluster from the storage nodes that are left, after most were lost permanently.

Usage:
  zmqim recover [TOPOLOGY] [--data FOLDER] [--copy] [--force] [--yes NAME | --dry-run] [--json]
                [--backups DIR]... [--as-it-was]

Options:
  --data FOLDER  The data folder with the remaining storage nodes [default: zmqim-data].
  --dry-run      Only show what is left and what would be lost. This reads all segments.
  --yes NAME     Do not ask for confirmation. NAME is the name of the cluster.
  --copy         Accept folders that are copies from other hosts. The originals must never run
                 again.
  --force        Continue even if data is corrupt, another storage node seems to run, or a majority
                 is here. Corrupt messages then count as deleted.
  --backups DIR  Apply the later erasures and revocations in this backup folder again.
  --as-it-was    Apply none of them again, and only report what comes back.
  --json         Print the result as JSON. This needs --yes or --dry-run.
  -h --help      Show this help.

Stop all hosts first. The command shows what would be lost, and asks for the name of the cluster.
Then it writes new folders for the storage nodes of TOPOLOGY, by default the topology of the last
start. Messages that only the lost nodes had are gone, even acknowledged ones.

Examples:
  zmqim recover topology.toml --dry-run
  zmqim recover topology.toml

Exit codes:
  0  Success.
  2  You did not confirm, or the recovery needs --force or --copy.
  3  The folder has no storage node that can be read.
  4  A cluster runs on the data folder.
  6  Stored data is corrupt.

Reference:

## When to recover

A partition needs a majority of its replicas. If most storage nodes are only down, nothing is lost:
bring them back. If a rescued disk gives you a majority again, use that disk instead of a recovery.

For each partition, `--dry-run` shows the node with the newest log, and the time of its last entry.
If this time is long before the failure, the node was behind, and a backup may be newer. Nobody can
know how many messages only the lost nodes had. The dry run also lists the corrupt blocks of which
no node here has a good copy.

`recover` also helps in these cases:

- **One replica, and a corrupt file without a backup.** With `--force`, the new cluster has the
  newest messages. But it loses all channels and users of the partitions that cannot be read.
- **Two replicas, and a lost disk.** The remaining node has no majority, so it cannot fill a new
  one.
- **A partition that has stopped at a log entry.** The command leaves out the entries that fail, and
  lists them.

## The new cluster

`TOPOLOGY` can have other storage nodes, hosts and replicas, but needs the same `cluster` and `id`.
If you have only replaced disks, use the old topology.

With several hosts, the command lists a folder for each storage node. Move each folder into the data
folder of its host, in place of the old one. Do this **before the first start**.

- The old storage nodes can never join the new cluster. If one returns, empty its folder, or give it
  the folder that `recover` made for it.
- The old data stays unchanged in `FOLDER/before-recovery-TIME`. Remove it when the new cluster
  works, and make a backup.
- New messages reuse the sequence numbers of the lost messages, as after a restore.
- Uploaded files stay where they are. Check them with `zmqim files check`.

If the command fails or is interrupted, nothing has changed. Run it again.

## Erasures and revocations

Backups can have [erasures and revocations](backup-restore.md#erasures-and-revocations) that the
remaining nodes lack. The command applies them again, unless a whole partition is lost. It reads the
folders of `--backups`. With that option or with `defaults = "0.8"`, it also reads the folder of
`[backup]`.

## Special cases

| case | what to do |
|---|---|
| Nodes are left on several hosts. | Copy their folders into one data folder with `rsync -a`, and
  add `--copy`. |
| A segment is corrupt on all nodes here. | Copy the file with the same name from a backup, or add
  `--force`. |
| The newest log is corrupt, and the other nodes lack even more. | Add `--force`. |

If only tables in `raft/` are corrupt, a recovery often loses nothing.

The command copies the newest data of each node to `$TMPDIR/zmqim-*`. After a crash of the machine,
remove that folder, because it contains messages.

JSON:
  cluster                  string               The name of the cluster.
  missing                  list[string]         The storage nodes that are not here.
  faults                   list[string]         The corruptions that were found.
  partitions               list[object]         What is left of each partition.
  partitions[].partition   integer              The number of the partition.
  partitions[].storage     string               The node with the newest log. Empty if no node can
                                                read it.
  partitions[].last_entry  integer              The index of the last log entry.
  partitions[].time        string               The time of that entry in UTC, or empty.
  partitions[].is_whole    boolean              True if a majority is here, so that nothing
                                                acknowledged is lost.
  recovered                object?              The result. Null after a dry run.
  recovered.messages       integer              The number of messages in the new cluster.
  recovered.channels       integer              The number of its channels.
  recovered.lost           list[MessageRange]   The messages that were lost to corruption.
  recovered.folders        list[StorageFolder]  The folder of each storage node.
  recovered.old            string               The folder with the old data.
  recovered.reapplied      Revocations          Only if backups were read: what was applied again.
  recovered.brought_back   Revocations          Only if backups were read: what was undone.
  recovered.read_until     string               Only if backups were read: the time up to which they
                                                reach.
"""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Mapping
from typing import Any

from rich.table import Table

from zmqim.base.formats.words import amount
from zmqim.commands.output.progress import ProgressLine, after_interruption
from zmqim.commands.output.tables import print_table
from zmqim.commands.parts.backup.recovered_revocations import LaterRevocations
from zmqim.commands.parts.first_start import print_first_start
from zmqim.errors import EXIT_OK, UsageError
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.restoring.adopt import answering
from zmqim.ops.backup.restoring.former_layouts import note_former_layouts
from zmqim.ops.backup.restoring.gaps import describe_lost_data
from zmqim.ops.backup.restoring.recover import (
    Recovered,
    Remains,
    damaged_blocks,
    recover,
    remains_of,
    segment_bytes,
)
from zmqim.storage.disk.stopped.entries import permission_errors
from zmqim.topology import Topology, find, load, without_layout
from zmqim.topology.ring.partitions import ranges

_TIME = "%Y-%m-%d %H:%M:%S"


@permission_errors()
def run(arguments: Mapping[str, Any]) -> int:
    """Show what the surviving storages (`remains`) have, ask for confirmation, and write the data
    folders of the new cluster. Return the exit code.

    `later` applies the erasures and revocations again that only backups have. The old cluster's
    layouts (its placement of replicas) are marked as outdated.
    """
    os.umask(0o077)
    data = DataFolder(arguments["--data"])
    given = _topology(arguments["TOPOLOGY"], data)
    topology = without_layout(given)
    last = load(data.topology, key_needed=False) if data.topology.exists() else None
    is_json = arguments["--json"]
    if is_json and not (arguments["--yes"] or arguments["--dry-run"]):
        raise UsageError("--json needs --yes NAME or --dry-run.")
    recovered = None
    later = LaterRevocations(arguments, topology, data)
    is_forced = arguments["--force"]
    with remains_of(data, allows_losses=is_forced) as remains:
        _check_cluster(remains, topology)
        if arguments["--dry-run"]:
            _add_damaged_blocks(remains)
        if not is_json:
            _show(remains)
        if not arguments["--dry-run"]:
            copies = [storage.name for storage in remains.storages if storage.is_copy]
            if copies and not arguments["--copy"]:
                raise UsageError(
                    f"The folder of {', '.join(copies)} is a copy.",
                    hint="If the original never runs again, add --copy. To move a cluster with one"
                    " storage, use `zmqim backup adopt`.",
                )
            if not is_forced:
                _check_need(remains, last or topology)
            _confirm(topology.cluster, arguments["--yes"])
            line = ProgressLine("reading the rows")
            try:
                with after_interruption("Nothing was changed. You can run the command again."):
                    recovered = recover(
                        remains,
                        topology,
                        data,
                        line.add,
                        allows_losses=is_forced,
                        review=later.review,
                        weigh=line.weigh,
                        begin=line.next_phase,
                    )
            finally:
                line.clear()
            note_former_layouts([one.text for one in (given, last) if one], topology, data.path)
            later.warn()
        if is_json:
            print(json.dumps(_facts(remains, topology, data, recovered, later)))
        elif recovered is not None:
            later.print_applied()
            _tell(recovered, topology, data, arguments["TOPOLOGY"])
    return EXIT_OK


def _topology(name: str | None, data: DataFolder) -> Topology:
    """Load the topology that the command line names, or else that of the last start."""
    if name:
        return load(find(name), key_needed=False)
    if not data.topology.exists():
        raise UsageError(
            f"{str(data.path)!r} does not have the topology of its last start.",
            hint="Is --data right? Otherwise name the topology: `zmqim recover TOPOLOGY`.",
        )
    return load(data.topology, key_needed=False)


def _check_cluster(remains: Remains, topology: Topology) -> None:
    if remains.record.cluster_id != topology.cluster_id:
        raise UsageError(
            f"The storages here do not belong to the cluster {topology.cluster!r}.",
            hint="Use a topology with the same `cluster`, `id` and `tenant_separator` as before.",
        )


def _add_damaged_blocks(remains: Remains) -> None:
    """Read all segments of the surviving storages, and add their corrupt blocks to
    `remains.faults`."""
    line = ProgressLine("checked", segment_bytes(remains))
    try:
        remains.faults.extend(damaged_blocks(remains, line.add))
    finally:
        line.clear()


def _check_need(remains: Remains, topology: Topology) -> None:
    """Raise `UsageError` if a recovery would lose more than necessary. That is so if corruption
    makes partitions unreadable, if a majority of the storages is here, or if another storage still
    runs. A partition without a `storage` has no readable copy, and one that `needs_force` is
    readable in part."""
    gone = [left.partition for left in remains.partitions if not left.storage]
    if gone and remains.faults:
        is_partial = all(left.storage or left.needs_force for left in remains.partitions)
        loss = "the damaged messages" if is_partial else "these partitions"
        raise UsageError(
            f"Partitions {ranges(gone)} cannot be read, because data here is damaged:\n"
            + "\n".join(f"  {fault}" for fault in remains.faults),
            hint="If a damaged file is a segment, put a good copy in its place: another storage or"
            " a backup may have a file of the same name. Otherwise restore the newest backup"
            f" (`zmqim backup restore`), or add --force to go on without {loss}.",
        )
    if remains.is_majority and not any(storage.is_copy for storage in remains.storages):
        raise UsageError(
            "A majority of the storages is here, so nothing is lost.",
            hint="Start the cluster with `zmqim up`. If that fails because data is damaged, see"
            ' "A damaged disk" in docs/operate/damage.md. --force recovers it anyway.',
        )
    if running := answering(topology):
        raise UsageError(
            f"A storage of the cluster still runs: {running} answers.",
            hint="If it is one of those that you thought lost, start the others instead: perhaps"
            " nothing is lost. Otherwise stop it with `zmqim down`. If another program answers"
            " there, add --force.",
        )


def _show(remains: Remains) -> None:
    """Print the newest surviving log of each partition, and what a recovery would lose. A partition
    `is_whole` if a majority of its replicas is readable here, so that it lacks no acknowledged
    entry. One that `needs_force` has corrupt data, and can be recovered only in part."""
    table = Table("partition", "newest log", "last entry", "time (UTC)", "entries after it")
    for left in remains.partitions:
        if left.storage:
            later = "none" if left.is_whole else "perhaps, on lost storages"
            entry, time = f"{left.end.entry:,}", f"{left.at:{_TIME}}" if left.end.hlc else "-"
            table.add_row(str(left.partition), left.storage, entry, time, later)
        else:
            state = "needs --force" if left.needs_force else "cannot be read"
            table.add_row(str(left.partition), "-", "-", "-", state)
    print_table(table)
    print(f"Left here: {', '.join(one.name for one in remains.storages if one.has_data)}.")
    if remains.missing:
        print(f"Not here: {', '.join(remains.missing)}.")
    for fault in remains.faults:
        print(f"Damaged: {fault}")
    if partial := [left.partition for left in remains.partitions if left.needs_force]:
        print(
            f"Partitions that need --force: {ranges(partial)}. They keep all data except the losses"
            " that are named above."
        )
    gone = [left.partition for left in remains.partitions if not (left.storage or left.needs_force)]
    if gone:
        print(
            f"Partitions that no storage here can read: {ranges(gone)}. Their channels and users"
            " are lost."
        )
    if remains.missing and not all(left.is_whole for left in remains.partitions):
        print(
            "Nobody can know how many messages only the lost storages had. Acknowledged ones can be"
            " among them. Erasures and revocations that only they had are lost too, unless a"
            " backup has them."
        )


def _confirm(cluster: str, given: str | None) -> None:
    """Raise `UsageError` unless the operator confirms with the name of the cluster."""
    if given is None:
        print("The storages that are not here must never run again with their old data.")
        if not sys.stdin.isatty():
            raise UsageError(
                "Nothing was changed: nobody confirmed it.",
                hint=f"Run this on a terminal, or add `--yes {cluster}`.",
            )
        try:
            given = input(f"Type the name of the cluster ({cluster}) to go on: ").strip()
        except EOFError:
            given = ""
    if given != cluster:
        raise UsageError(f"Nothing was changed: the name of the cluster is {cluster!r}.")


def _facts(
    remains: Remains,
    topology: Topology,
    data: DataFolder,
    recovered: Recovered | None,
    later: LaterRevocations,
) -> dict[str, Any]:
    """Return the output of --json. `recovered` is None after a dry run."""
    return {
        "cluster": topology.cluster,
        "missing": remains.missing,
        "faults": remains.faults,
        "partitions": [
            {
                "partition": left.partition,
                "storage": left.storage,
                "last_entry": left.end.entry,
                "time": f"{left.at:%Y-%m-%dT%H:%M:%SZ}" if left.end.hlc else "",
                "is_whole": left.is_whole,
            }
            for left in remains.partitions
        ],
        "recovered": recovered
        and {
            **recovered.content._asdict(),
            "lost": [one._asdict() for one in recovered.lost],
            "folders": [
                {"storage": one.name, "host": one.host, "folder": str(data.path / one.name)}
                for one in topology.storages
            ],
            "old": str(recovered.aside),
            **later.facts(),
        },
    }


def _tell(recovered: Recovered, topology: Topology, data: DataFolder, given: str | None) -> None:
    """Print the result of the recovery, and how to start the new cluster."""
    content = recovered.content
    print(
        f"The new cluster has {amount(content.messages, 'message')} in"
        f" {amount(content.channels, 'channel')}."
    )
    for lost in recovered.lost:
        print(describe_lost_data(lost))
    print_first_start(topology, given or str(data.topology), data.path)
    print(f"The old data is in {recovered.aside}. Remove it when all is well.")
