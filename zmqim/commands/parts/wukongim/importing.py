"""Runs an import of WuKongIM's data, and prints its progress and its report.

Reference of `zmqim wukongim import`:

This command reads the folders of all stopped WuKongIM nodes, and writes the data folder of a new
cluster with any topology. The first start of `zmqim wukongim up` runs the same import.

```sh
zmqim wukongim import node1 node2 node3 --topology cluster.toml --dry-run --notes notes.jsonl
zmqim wukongim import node1 node2 node3 --topology cluster.toml --data zmqim-data
```

## The folders

Give the `rootDir` or the `data` folder of each node, in any order. `--data` is a new or empty
folder outside of WuKongIM's `data`. `--force` continues without a node that is lost permanently,
and without the data that only this node had.

The import never writes to WuKongIM's folders. Stop WuKongIM with SIGTERM, so that it saves its
newest conversations. After SIGKILL, which `wukongim stop` sends, the import must [derive
them](#derived-conversations). Copy folders only while WuKongIM is stopped, because a truncated log
looks like the log after a crash.

For several hosts, create the keys with `zmqim keys bus new` and `zmqim keys new`. Then give each
host `secrets/` and the folders of its storage nodes, before the first start.

## What is imported

- Users, their tokens and bans, and the system uids. zmqim stores only a hash of each token.
- Channels of all types, with their flags, members, deny lists and allow lists.
- Messages and commands with their **ids, sequence numbers and times**, so clients keep their
  caches.
- Conversations, with the positions up to which a user has read, deleted and acknowledged.
- Streams, with the snapshot, the status and the last event number of each lane. WuKongIM does not
  store the deltas of an open stream.

Messages with a repeated id or `client_msg_no` all stay, and a look-up finds one of them. New
messages get higher ids than all imported ones, so their ids do not tell the time.

`allow_stranger` becomes 1 for everybody, because WuKongIM ignores its own value. The table `[chat]`
of the topology has the settings for "friends only", and for WuKongIM's unread counts.

## Versions

The import reads v2.0.5 to v2.2.5, but not v1 or v3. It expects the default system uid `____system`,
and the command suffix `____cmd`.

| versions | waiting conversations after SIGTERM | streams |
|---|---|---|
| v2.0.5, v2.0.6 | derived, because these versions exit at once | none |
| v2.0.7 to v2.1.2 | derived | the chunks are ordinary messages |
| v2.1.3 | derived | `/stream/open` |
| v2.1.4 to v2.2.3 | read from the file | `/stream/open`, and from v2.2.1 `/event` |
| v2.2.4, v2.2.5 | read from the file | lanes |

A stream of `/stream/open` or `/event` becomes a finished lane `main`, which the history shows as
`stream_data`. The import joins the chunks into one text. Of a chunk `{"type": 1, "content": "Hi"}`,
it takes the content.

Folders of real servers were imported and compared for v2.0.5, v2.1.2, v2.2.2 and v2.2.5. The
formats of the other versions come from their source.

## Derived conversations

If a recipient has no conversation in a channel, the import derives one from the stored messages. It
does the same for waiting commands. The report lists each derived record.

| the folder shows | result |
|---|---|
| messages or commands between two people | both people get them |
| a member, and no readable file of waiting conversations | the messages and commands since the join
  are unread |
| a deletion or an acknowledgement, in a row or in the slot's log | only later messages or commands
  count |
| a member on the deny list, or a live channel | nothing is derived |
| commands to a list of `subscribers` | they wait for uids that acknowledged before; without that
  file, also for the only uid of a list |

Each other conversation of a member appears with the next message. Newer versions of WuKongIM drop
the acknowledgement of a conversation that is only in memory, so those commands arrive again.
Derived commands also wait for their own sender.

## Findings

A *finding* is a kind of record that the import changes or leaves out. The report counts each
finding, and shows three examples.

`wukongim-import.jsonl` in the new data folder has a line for each case: `finding`, `subject`, and
the original `record`, with bytes in Base64. The records have names and numbers, but no tokens and
no content.

[Reasons and findings of an import](import-reasons.md#findings-of-an-import-from-wukongim) explains
each finding.

## More access

Two findings stop the import, because users would get more access than in WuKongIM: `topic_members`
and `lost_rules`. To accept one, add `--ignore NAME`.

## Replicas

The import compares the replicas, and takes one of them. A union would bring removed members back.

| data | the chosen replica |
|---|---|
| messages of a channel | its last message has the highest term, and then the highest sequence
  number |
| a stream of v2.2.3 or older | it has the longest text |
| everything else | it has applied most of the slot's log |

If such replicas still differ, the majority counts.

## Checks and failures

The import verifies the checksum of each block that it reads. At the end, it opens the new storage
nodes, and compares each replica with the records from the source.

After a failure, the new folder has no cluster. Run the command again, which starts from the
beginning. After `kill -9`, `zmqim up` rejects the folder until you have done so.

## Time, memory and disk

The import uses one core, reads one shard at a time, and sorts on the disk. A dry run needs room in
`TMPDIR` for everything except messages. Imported messages are uncompressed at first. The running
cluster moves them into segments, and `zmqim segment seal` does so at once.

On two shared Intel Xeon cores, uncompiled and with one storage node, a million messages of 150
bytes took 172 s of CPU time and 187 MB of memory. They need about 350 MB of disk in each replica.
160,000 messages of 8,000 bytes took 60 s and 336 MB. `tools/bench/wukongim_import.py` measures
this.

JSON:
  counts      map[integer]  What was imported, such as `users`, `channels` and `messages`.
  findings    map[integer]  The number of cases of each [finding](#findings).
  disk_bytes  integer       The disk space that the import needs, as an estimate.
  notes       string?       The file that lists each case. Null in a dry run without `--notes`.
"""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from math import ceil
from pathlib import Path
from typing import Any, Final

from zmqim.commands.output.progress import StatusLine, after_interruption
from zmqim.commands.parts.encodings import check_paths
from zmqim.commands.parts.first_start import print_first_start
from zmqim.errors import EXIT_OK, UsageError, ZmqimError
from zmqim.node.folders import DataFolder
from zmqim.ops.wukongim.data.importing import NOTES_NAME, Progress, dry_run, import_cluster
from zmqim.ops.wukongim.data.nodes import cluster_in
from zmqim.ops.wukongim.data.report import Finding, Report
from zmqim.topology import Topology, find, load, without_layout

_PROGRESS_SECONDS: Final = 5.0
_MB: Final = 1_000_000


def run_import(arguments: Mapping[str, Any]) -> int:
    """Run `zmqim wukongim import` or its dry run, print the report, and return the exit code. A
    *finding* is a kind of record that the import changes or leaves out."""
    os.umask(0o077)
    topology = without_layout(load(find(arguments["--topology"]), key_needed=False))
    _check_no_tenants(topology)
    folders = [Path(folder) for folder in arguments["FOLDER"]]
    is_dry = arguments["--dry-run"]
    with _progress() as progress:
        nodes = cluster_in(folders, may_lack_nodes=arguments["--force"])
        if is_dry:
            notes = Path(arguments["--notes"]) if arguments["--notes"] else None
            report = dry_run(nodes, topology, notes, progress)
        else:
            data = DataFolder(arguments["--data"])
            check_paths(data.path)
            notes = data.path / NOTES_NAME
            report = import_cluster(nodes, topology, data, progress, arguments["--ignore"])
    if arguments["--json"]:
        facts = {
            "counts": {name.replace(" ", "_"): count for name, count in report.counts.items()},
            "findings": {one.name.lower(): count for one, count in report.findings.items()},
            "disk_bytes": report.disk_bytes,
            "notes": notes and str(notes),
        }
        print(json.dumps(facts))
    elif is_dry:
        _print_report("This is a dry run. The import would bring:", report, notes)
        _print_disk(report, topology)
        if options := report.missing_consent(arguments["--ignore"]):
            print(f"Users would get more access, so the import stops unless you add: {options}")
    else:
        _print_imported(report, data.path)
        print_first_start(topology, arguments["--topology"], data.path)
    return EXIT_OK


def import_folders(
    folders: Sequence[Path], topology: Topology, data: Path, ignored: Sequence[str]
) -> None:
    """Import the folders of all nodes into the empty folder `data`, and print the report."""
    with _progress() as progress:
        nodes = cluster_in(folders, may_lack_nodes=False)
        report = import_cluster(
            nodes, without_layout(topology), DataFolder(data), progress, ignored
        )
    _print_imported(report, data)


@contextmanager
def _progress() -> Iterator[Progress]:
    """Show the progress, and say after a failure, Ctrl-C or SIGTERM that nothing was imported."""
    try:
        with (
            after_interruption("Nothing was imported. You can run the command again."),
            shown_progress() as progress,
        ):
            yield progress
    except ZmqimError as error:
        error.what = f"{error.what.removesuffix('.')}. Nothing was imported."
        raise


@contextmanager
def shown_progress() -> Iterator[Progress]:
    """Show the progress on stderr. SIGTERM acts like Ctrl-C, so that no temporary file stays."""
    line = StatusLine(_PROGRESS_SECONDS)
    before = signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        yield line.show
    finally:
        line.clear()
        signal.signal(signal.SIGTERM, before)


def _print_imported(report: Report, data: Path) -> None:
    _print_report("Imported, and compared with WuKongIM's data:", report, data / NOTES_NAME)


def _print_report(title: str, report: Report, notes: Path | None) -> None:
    """Print the counts of an import, and examples of each finding: a kind of record that was
    changed or left out. `notes` is the file that lists all of them."""
    print(title)
    for name, count in {"messages": 0, **report.counts}.items():
        print(f"{count:>13,} {name}")
    for finding in Finding:
        if report.findings[finding]:
            print(f"{finding.value} ({report.findings[finding]:,})")
            for example in report.examples[finding]:
                print(f"    {example}")
    if report.findings:
        print(f"{notes or '--notes FILE'} lists each of these records.")


def _check_no_tenants(topology: Topology) -> None:
    """Raise UsageError for a topology with tenants, which WuKongIM has not kept apart."""
    if topology.chat.tenant_separator:
        raise UsageError(
            "The topology has tenant_separator, but WuKongIM's channels may mix tenants.",
            hint="Import without the key. Then move the history to a cluster with the key, with"
            " `zmqim export` and `zmqim import`, which checks each record.",
        )


def reserve_bytes(topology: Topology) -> int:
    """Return the disk space that the running storages need besides their data."""
    limits = topology.limits
    return limits.reserve_file_bytes * len(topology.storages) + limits.disk_free_min_bytes


def _print_disk(report: Report, topology: Topology) -> None:
    spare = reserve_bytes(topology)
    print(
        f"The import needs about {ceil(report.disk_bytes / _MB):,} MB of disk space. The running"
        f" storages need {ceil(spare / _MB):,} MB more as a reserve."
    )
