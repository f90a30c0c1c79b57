"""Verify, repair, show or export stored messages, without the HTTP API.

Usage:
  zmqim segment list [--storage NAME] [--data DIR | --folder PATH] [--json]
  zmqim segment verify [--storage NAME] [--data DIR | --folder PATH] [--json]
  zmqim segment show CHANNEL [--type T] [--from SEQ] [--to SEQ] [--storage NAME]
                     [--data DIR | --folder PATH] [--json]
  zmqim segment export [--channel CHANNEL] [--type T] [--storage NAME]
                       [--data DIR | --folder PATH]
  zmqim segment repair [--storage NAME] [--dry-run] [--data DIR] [--json]
  zmqim segment seal [--data DIR] [--json]

Commands:
  list    List the segments, and say whether the copies on this host agree.
  verify  Read all data, and list each corrupt file with its messages.
  show    Show the messages of a channel.
  export  Print a line of JSON for each message.
  repair  Replace corrupt segments with copies from other storage nodes.
  seal    Move all messages into segments now, which frees disk space.

Options:
  --storage NAME     Use only this storage node, not all nodes of this host.
  --data DIR         The data folder of the cluster [default: zmqim-data].
  --folder PATH      Read a copy of a node's folder, or data that a node set aside:
                     `quarantine/TIME`, `state.aside1`, or a file `*.segment.aside1`.
  --channel CHANNEL  Export only this channel.
  --type T           The channel type: 1 for a direct chat, 2 for a group [default: 2].
  --from SEQ         The first sequence number. Without it, `show` prints the last 50 messages.
  --to SEQ           The last sequence number.
  --dry-run          Only say what `repair` would do.
  --json             Print the result as JSON.
  -h --help          Show this help.

A storage node moves old messages into immutable files, called segments. You can read them while the
cluster runs. The newest messages are readable only while the node is stopped, and the node cannot
start until the command exits. Only `repair` and `seal` change stored data.

Examples:
  zmqim segment verify
  zmqim segment show ann@bob --type 1
  zmqim segment seal

Exit codes:
  0  Success.
  2  No message of the channel was found.
  3  The folder has no storage node. With `seal`: the cluster or a node does not run.
  6  Data is corrupt or unreadable, and was not repaired.
  9  With `seal`: the disk is too full.

Reference:

## Reading messages

The name of a direct chat has both uids: `ann@bob`. The command messages (`sync_once`) of a channel
have the channel's name with `____cmd` at its end. If a uid ends with `____cmd`, write that uid
first.

Each message appears in its present state, with its last edit, reactions, pin, and the text of its
stream. Expired messages appear too.

- The commands read only the storage nodes of this host, and say what they leave out. Exports of
  several hosts overlap, so remove duplicates by `message_id`.
- After a crash, the last messages and deletions may be only in the write-ahead log, until the node
  starts again. `show` and `export` then lack them, and say so.
- A stopped node is read from a copy of its newest data in `$TMPDIR/zmqim-*`, which can take a few
  hundred MB. After a crash of the machine or the end of a container, remove that folder, because it
  contains messages.

## Verify and repair

Of a running node, `verify` checks only the segments. It may omit a corrupt message of which the
node has a second copy. A file whose content belongs to another name or partition counts as corrupt.

`repair` needs a running cluster to get good copies. The storage node sets its corrupt file aside,
restarts, and gets the segment again. The command waits until the partition is fully replicated.

Without a good copy, `repair` saves the readable messages in `*.segment.salvaged.jsonl`, lists the
other messages, and changes nothing else. It keeps an earlier such file as `*.aside1`.

With one replica, a backup may have a good copy, because segments with the same name have the same
messages. Stop the cluster, copy the file from `segments/` of the backup folder over the corrupt
one, and verify again. If no backup has the file, use `zmqim recover` with `--force`.

## Seal

`seal` moves all messages into segments, and frees the space of old rows and log entries. This also
removes the content of deleted and erased messages from the disk. Storage nodes do the same by
themselves, but later. Run the command after an erasure, before you copy data folders, or when space
is short.

Every 5 seconds, the command shows each node's backlog and the time that sealing still needs. An
idle node seals faster than a busy one. `zmqim status` shows a backlog of 50 MB or more too, such as
that of an import.

The cluster must run, and clients can keep sending. With several hosts, run the command on all hosts
at the same time, because only the leader of a partition can begin the work. The command lists the
leaders whose partitions are not done.

| obstacle | what `seal` does |
|---|---|
| data of replicas that have moved away | Waits. A node deletes about 2,500 rows a second. |
| deleted files are still in the file store | Continues after 45 s without progress, and lists the
  partitions. |
| a webhook or a node still needs log entries | Names it, and exits with code 0. Run `seal` again
  later. |
| a corrupt segment has deleted messages | Names the file after 30 s, and exits with code 6. |

After a retention has removed messages, a segment that also has newer messages can keep the old
content for another eighth of the retention time, even after `seal`.

## Data that was set aside

zmqim never deletes corrupt or replaced data, so it can still have erased messages. Wait until all
partitions are fully replicated. Then list such data on each host, and delete what you do not need:

```sh
find zmqim-data '(' -name '*.aside*' -o -name '*.salvaged.jsonl' -o -name quarantine -o \\
  -name 'before-recovery-*' -o -name storages.left ')' -prune
```

JSON of `list`:
The command prints a list of these objects.
  storage       string    The storage node.
  partition     integer?  The partition, if known.
  number        integer?  The number of the segment. Null if the file is unreadable.
  messages      integer?  The number of its messages. Null if the file is unreadable.
  since_ms      integer   The start of its period in milliseconds since 1970, or 0 if unknown.
  until_ms      integer   The end of its period.
  bytes         integer   The size of the file.
  copies_agree  boolean?  True if the copies on this host agree. Null for a single copy.
  path          string    The path of the file.
  fault         string    The error, or empty.

JSON of `verify`:
  whole        boolean       True if nothing is corrupt.
  bytes        integer       The size of the checked data.
  not_checked  list[string]  Running storage nodes, of which only the segments were checked.
  damages      list[Damage]  The corruptions.

JSON of `repair`:
The command prints a list of [`Damage`](#damage-object) objects.

JSON object Damage:
  storage    string              The storage node.
  path       string              The corrupt file.
  partition  integer?            The partition, if known.
  what       string              The error message.
  unread     integer             The number of unreadable messages.
  messages   list[MessageRange]  The unreadable messages, as far as they are known.
  outcome    string              Only with `repair`: `healed`, `salvaged`, `left`, `can heal` or
                                 `can salvage`.
  text       string              Only with `repair`: the outcome in words.

JSON of `show` and `export`:
`show` prints a list of messages, and `export` prints a line for each message. A message has the
fields of `/channel/messagesync` in the HTTP API, and these:
  files                 list[object]  Only if the message has any: its uploaded files.
  files[].file_id       string        The id of the file.
  files[].name          string        Its name.
  files[].size          integer       Its size in bytes.
  files[].content_type  string        Its media type.
  files[].sha256        string        Its hash.

JSON of `seal`:
  storages                list[string]   The storage nodes of this host.
  bytes_before            integer        The size of their folders before, without the reserve file.
  bytes_after             integer        The size afterwards.
  not_sealed              list[object]   The partitions that are not done.
  not_sealed[].partition  integer        The number of the partition.
  not_sealed[].leader     string         Its leader, or empty.
  log_kept_for            list[string]   The webhooks and other readers for which log entries stay.
  files_left              list[integer]  Partitions whose deleted files are still in the file store.
"""

from __future__ import annotations

import sys
from base64 import b64decode
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, suppress
from functools import partial
from itertools import chain
from pathlib import Path
from time import monotonic, sleep
from typing import Any, Final

import msgspec
from rich.table import Table

from zmqim.base.disk.names import RESERVE_NAME
from zmqim.base.system.file_sizes import size_of, size_of_folder
from zmqim.chat.channels import SYSTEM_UID
from zmqim.commands.output.escaping import escaped
from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.progress import ProgressLine
from zmqim.commands.output.tables import print_table, utc_time
from zmqim.commands.parts.file_clean_up import wait_for_clean_up
from zmqim.errors import (
    EXIT_DATA_DAMAGED,
    EXIT_OK,
    DamagedData,
    DiskError,
    NotRunning,
    UsageError,
    ZmqimError,
)
from zmqim.gateway.stored_message import StoredMessage
from zmqim.node.cluster import running_cluster
from zmqim.node.control import ask
from zmqim.node.folders import DataFolder
from zmqim.ops.repair.checks.damage import Damage
from zmqim.ops.repair.checks.verify import verify
from zmqim.ops.repair.elsewhere import Elsewhere
from zmqim.ops.repair.folders import Place, partition_of_file, place_aside, places_of
from zmqim.ops.repair.healing import Outcome, Repairer
from zmqim.ops.repair.listing import Listed, copies_agree, list_segments
from zmqim.ops.repair.messages import Messages
from zmqim.ops.repair.records import SEQUENCE_MAX, ChannelName, Record, name_of, named, ranges_of
from zmqim.storage.audit.record import Repair
from zmqim.storage.disk.segments import SUFFIX
from zmqim.storage.disk.stopped.entries import permission_errors
from zmqim.topology.ring.partitions import ranges

SEAL_ANSWER_MS = 30_000
"""Maximum time for which `zmqim segment seal` waits for an answer of a storage. Sealing keeps the
disk busy, so the storage can stall. When reached: the command ends, and the storage goes on."""

SHOWN: Final = 50
TEXT_SHOWN: Final = 80
RUNS_SHOWN: Final = 20
"""Number of damaged ranges of messages that are printed for each file. --json has all."""
SEAL_ROUNDS_MAX: Final = 3
"""Maximum number of requests to each storage. A follower can finish before a slow leader on the
same host, and must then seal again. When reached: the command names the partitions."""
SEAL_POLL_SECONDS: Final = 0.5
SEAL_SHOWN_SECONDS: Final = 5.0
"""Time between two lines of progress."""
SEAL_DISK_FULL_SECONDS_MAX: Final = 5.0
"""Maximum time for which a storage may lack the disk space to seal. A compaction needs extra space
only for a moment. When reached: the command ends with exit code 9."""
SEAL_DAMAGED_SECONDS_MAX: Final = 30.0
"""Maximum time for which only partitions with damaged segments may be left on a storage. Other
storages replace a damaged part in less time. When reached: the command ends with exit code 6."""
_CHECK_NAME: Final = (
    "Check the name and --type. A person channel has both uids as its name: ann@bob."
)
_CHECK_RANGE: Final = "Leave out --from and --to to see the last messages."
_encode: Final = msgspec.json.Encoder().encode


@permission_errors()
def run(arguments: Mapping[str, Any]) -> int:
    """Run the command and return its exit code."""
    places = _places(arguments)
    if arguments["list"]:
        return _list(places, for_machines=arguments["--json"])
    if arguments["verify"]:
        return _verify(places, _elsewhere(places, arguments), for_machines=arguments["--json"])
    if arguments["show"]:
        return _show(places, arguments)
    if arguments["repair"]:
        return _repair(places, arguments)
    if arguments["seal"]:
        return _seal(places, arguments)
    return _export(places, arguments)


def _places(arguments: Mapping[str, Any]) -> list[Place]:
    """Return the storage folders to read: the set-aside data of --folder, or else the storages of
    this host, or only that of --storage."""
    if arguments["--folder"]:
        return [place_aside(arguments["--folder"])]
    return places_of(arguments["--data"], arguments["--storage"])


def _elsewhere(places: list[Place], arguments: Mapping[str, Any]) -> Elsewhere:
    """Return what tells which storages and partitions lie outside `places`, for hints. With
    --folder, the cluster is unknown."""
    return Elsewhere(None if arguments["--folder"] else DataFolder(arguments["--data"]), places)


# ---- list ----------------------------------------------------------------------------------------


def _list(places: list[Place], *, for_machines: bool) -> int:
    """Run `zmqim segment list`, and return the exit code: 6 if a segment is corrupt."""
    found = list(list_segments(places))
    agreeing = copies_agree(found)
    rows = [_facts(one, agreeing) for one in found]
    if for_machines:
        print_json(rows)
    elif not rows:
        print("No segments here. Messages move into segments when a partition has enough of them.")
    else:
        _print_segments(rows)
    return EXIT_DATA_DAMAGED if any(row["fault"] for row in rows) else EXIT_OK


def _facts(one: Listed, agreeing: Mapping[tuple[int, int], bool | None]) -> dict[str, Any]:
    """Return a segment as --json shows it. `info` is None if the file cannot be read. `agreeing`
    says by partition and number whether the copies on this host agree, or None for a single
    copy."""
    info = one.info
    return {
        "storage": one.place,
        "partition": one.partition,
        "number": info.number if info else None,
        "messages": info.count if info else None,
        "since_ms": one.since_ms,
        "until_ms": one.until_ms,
        "bytes": one.size,
        "copies_agree": agreeing[info.partition, info.number] if info else None,
        "path": str(one.path),
        "fault": one.fault,
    }


def _print_segments(rows: list[dict[str, Any]]) -> None:
    """Print the table of the readable segments, and then the corrupt ones. A `since_ms` of 0 marks
    a partition's first segment."""
    table = Table("storage", "partition", "number", "messages", "from (UTC)", "to", "KB", "copies")
    for row in rows:
        if row["fault"]:
            continue
        table.add_row(
            row["storage"],
            str(row["partition"]),
            str(row["number"]),
            f"{row['messages']:,}",
            utc_time(row["since_ms"]) if row["since_ms"] else "the first",
            utc_time(row["until_ms"]),
            f"{row['bytes'] / 1000:,.0f}",
            {True: "agree", False: "DIFFER", None: "only one here"}[row["copies_agree"]],
        )
    print_table(table)
    faults = [row["fault"] for row in rows if row["fault"]]
    for fault in faults:
        print(f"Damaged: {fault}")
    if faults:
        print("`zmqim segment verify` names the messages in damaged files.")


# ---- verify --------------------------------------------------------------------------------------


def _verify(places: list[Place], elsewhere: Elsewhere, *, for_machines: bool) -> int:
    """Run `zmqim segment verify`, and return the exit code. Of a running storage, only the segments
    can be checked. `elsewhere` names the storages that this command does not read."""
    line = ProgressLine("checked", _bytes_to_check(places))
    damages: list[Damage] = []
    with closing(Messages(places)) as messages:
        for damage in verify(places, messages, line.add):
            damages.append(damage)
            if not for_machines:
                line.clear()
                _print_damage(damage)
        running = messages.running
    line.clear()
    if for_machines:
        found = {
            "whole": not damages,
            "bytes": line.done,
            "not_checked": running,
            "damages": [_damage_facts(damage) for damage in damages],
        }
        print_json(found)
        return EXIT_DATA_DAMAGED if damages else EXIT_OK
    if elsewhere.storages:
        _print_not_checked(elsewhere.storages)
    if running:
        print(f"Only segments were checked of {', '.join(running)}: rows need a stopped storage.")
    if any(damage.path.suffix == ".segment" for damage in damages):
        print("`zmqim segment repair` heals damaged segments, or saves their readable messages.")
    count = len({damage.path for damage in damages})
    files = "1 file is" if count == 1 else f"{count} files are"
    print(f"{files} damaged." if damages else f"Everything is whole: {line.done / 1e6:,.1f} MB.")
    return EXIT_DATA_DAMAGED if damages else EXIT_OK


def _print_not_checked(storages: Iterable[str]) -> None:
    print(f"Not checked: {', '.join(storages)}. Run the command on the host of each storage.")


def _bytes_to_check(places: Iterable[Place]) -> int:
    """Return the bytes that `verify` will read, for its progress: all segments, and the LevelDB
    tables of the stopped storages."""
    size = 0
    for place in places:
        size += sum(map(size_of, place.segments))
        for folder in (place.rows, place.journal):
            if folder is not None and not place.runs:
                size += size_of_folder(folder, lambda name: name.endswith(".ldb"))
    return size


def _damage_facts(damage: Damage) -> dict[str, Any]:
    """Return a corruption as --json shows it. "unread" counts the unreadable messages, and
    "messages" has their known ranges by channel."""
    return {
        "storage": damage.place,
        "path": str(damage.path),
        "partition": damage.partition,
        "what": damage.what,
        "unread": damage.unread,
        "messages": [
            {**run.channel._asdict(), "first": run.first, "last": run.last}
            for run in damage.messages
        ],
    }


def _print_damage(damage: Damage) -> None:
    where = "" if damage.partition is None else f", partition {damage.partition}"
    print(f"Damaged: {damage.place}{where}: {damage.what}")
    if damage.unread:
        ending = ", among them:" if damage.messages else "."
        print(f"  {damage.unread:,} messages cannot be read from this file{ending}")
    for run in damage.messages[:RUNS_SHOWN]:
        print(f"  {run}")
    if len(damage.messages) > RUNS_SHOWN:
        print(f"  and {len(damage.messages) - RUNS_SHOWN} further ranges (--json has all)")


# ---- repair --------------------------------------------------------------------------------------


def _repair(places: list[Place], arguments: Mapping[str, Any]) -> int:
    """Run `zmqim segment repair`, and return the exit code."""
    for_machines = arguments["--json"]
    data = arguments["--data"]
    cluster = running_cluster(data) if DataFolder(data).locked() else None
    line = ProgressLine(
        "checked", sum(size_of(path) for place in places for path in place.segments)
    )

    def say(text: str) -> None:
        line.clear()
        print(text, file=sys.stderr, flush=True)

    repairer = Repairer(places_of(data, None), cluster, say, dry_run=arguments["--dry-run"])
    done = []
    for repair in repairer.run(places, line.add):
        done.append(repair)
        if not for_machines:
            line.clear()
            _print_damage(repair.damage)
            print(f"  {repair.outcome.capitalize()}: {repair.text}")
    line.clear()
    if for_machines:
        facts = [
            {**_damage_facts(one.damage), "outcome": one.outcome, "text": one.text} for one in done
        ]
        print_json(facts)
    elif others := _elsewhere(places, arguments).storages:
        if not done:
            print(f"No segment is damaged on {', '.join(place.name for place in places)}.")
        _print_not_checked(others)
    elif not done:
        print("No segment is damaged.")
    is_whole = all(one.outcome is Outcome.HEALED for one in done)
    return EXIT_OK if is_whole else EXIT_DATA_DAMAGED


# ---- seal ----------------------------------------------------------------------------------------


def _seal(places: list[Place], arguments: Mapping[str, Any]) -> int:
    """Run `zmqim segment seal`: let the storages of this host move all messages into segments.
    Print the sizes, and the partitions that are not done.

    First wait until the deleted files have left the file store. `undone` has each unfinished
    partition with its leader. Repeat up to SEAL_ROUNDS_MAX times while such a leader is on this
    host. `readers` are the log consumers, such as webhooks, for which log entries must stay.
    """
    cluster = running_cluster(arguments["--data"])
    data, names = cluster.folder, [place.name for place in places]
    before = sum(_stored_bytes(place) for place in places)
    files_left: list[int] = []
    if (topology := cluster.topology()).files is not None:
        files_left = wait_for_clean_up(
            topology,
            data,
            lambda question: [_seal_state(data, one, question) for one in names],
        )
    for _ in range(SEAL_ROUNDS_MAX):
        states = _seal_once(data, names)
        undone = dict(sorted(pair for state in states.values() for pair in state["undone"]))
        if set(undone.values()).isdisjoint(names):
            break
    after = sum(_stored_bytes(place) for place in places)
    readers = sorted({one for state in states.values() for one in state["log_kept_for"]})
    if arguments["--json"]:
        facts = {"storages": names, "bytes_before": before, "bytes_after": after}
        not_sealed = [{"partition": number, "leader": name} for number, name in undone.items()]
        print_json(
            facts | {"not_sealed": not_sealed, "log_kept_for": readers, "files_left": files_left}
        )
        return EXIT_OK
    sizes = f"{before / 1e6:,.1f} MB before, {after / 1e6:,.1f} MB now"
    if undone:
        print(f"Not all partitions are sealed, on {', '.join(names)}: {sizes}.")
        _print_leaders(Counter(undone.values()))
    else:
        print(f"All messages are in segments, on {', '.join(names)}: {sizes}.")
    for reader in readers:
        print(f"The logs keep messages, also deleted ones, because {reader} is behind.")
    if readers:
        print("To remove them from the logs, run this command again later.")
    if files_left:
        print(f"The file store still has deleted files of the partitions {ranges(files_left)}.")
        print("See `zmqim status` for the store and the gateways, then run this command again.")
    return EXIT_OK


def _seal_once(data: DataFolder, names: list[str]) -> dict[str, Mapping[str, Any]]:
    """Ask the storages to seal, show their progress until all are done, and return their last
    states.

    Raise DiskError if a disk stays full for SEAL_DISK_FULL_SECONDS_MAX. Raise DamagedData if
    corrupt segments block all remaining storages for SEAL_DAMAGED_SECONDS_MAX.
    """
    for name in names:
        _seal_state(data, name, "seal")
    left = names
    shown_at = had_space_at = could_seal_at = monotonic()
    while left:
        sleep(SEAL_POLL_SECONDS)
        states = {name: _seal_state(data, name, "sealing") for name in names}
        left = [name for name, state in states.items() if not state["is_done"]]
        full = [name for name, state in states.items() if state.get("needs_room")]
        if not full:
            had_space_at = monotonic()
        elif monotonic() - had_space_at > SEAL_DISK_FULL_SECONDS_MAX:
            raise DiskError(
                f"{full[0]} cannot seal, because its disk is nearly full.",
                hint='Make room, then run this command again. See "A full disk" in'
                " docs/operate/damage.md.",
            )
        if left and monotonic() >= shown_at:
            shown_at += SEAL_SHOWN_SECONDS
            for name in left:
                state = states[name]
                count = state["partitions_left"]
                what = f"{count} partitions left" if count else state["step"]
                if state.get("backlog"):
                    what += f", {state['backlog']}"
                print(f"{name}: {what}", file=sys.stderr, flush=True)
            faults = [_blocking_damage(data, one, states[one]["partitions_left"]) for one in left]
            if not all(faults):
                could_seal_at = monotonic()
            elif monotonic() - could_seal_at > SEAL_DAMAGED_SECONDS_MAX:
                raise faults[0][0]
    return states


def _seal_state(data: DataFolder, name: str, question: str) -> Mapping[str, Any]:
    """Send `question` to a storage, and return its progress. If the storage restarts, wait for it
    and retry. A restarted storage has forgotten the request to seal (`needs_request`), so repeat
    that request.

    Raise `NotRunning` if the cluster stops, or if the storage is not back within SEAL_ANSWER_MS.
    """
    ask_storage = partial(ask, data.run, name, wait_ms=SEAL_ANSWER_MS)
    deadline = monotonic() + SEAL_ANSWER_MS / 1_000
    while monotonic() < deadline and data.locked():
        with suppress(NotRunning):
            state = ask_storage(question)
            if state.get("needs_request"):
                state = ask_storage("seal")
            if "error" not in state:  # A storage that is just starting does not know the request.
                return state
        sleep(SEAL_POLL_SECONDS)
    raise NotRunning(
        f"{name} does not run, so not all its messages are sealed.",
        hint="See `zmqim status`, then run this command again.",
    )


def _blocking_damage(data: DataFolder, name: str, partitions_left: int) -> list[DamagedData]:
    """Return an error for each partition of a storage with a corrupt segment that is not being
    repaired, if these can explain all `partitions_left` to seal. Otherwise return nothing.

    A storage cannot write a damaged segment again, so it waits until it has a good copy. Each
    partition has its own folder of segments.
    """
    if not partitions_left:
        return []
    try:
        damages = ask(data.run, name, "status").get("damages", [])
    except ZmqimError:
        return []  # The storage is busy or restarts.
    assert isinstance(damages, list)
    found = {
        Path(one["file"]).parent: DamagedData(
            f"{name} does not finish, and has a damaged segment: {one['what']}",
            path=one["file"],
            hint="The content of deleted messages can stay in this file. Stop the storage, and"
            ' replace the file. Then start it, and run this command again. See "A damaged disk" in'
            " docs/operate/damage.md.",
        )
        for one in damages
        if one.get("repair") == Repair.NONE and one["file"].endswith(SUFFIX)
    }
    return list(found.values()) if len(found) >= partitions_left else []


def _print_leaders(counts: Counter[str]) -> None:
    """Print who leads the partitions that are not sealed, and what the operator can do."""
    for leader, count in sorted(counts.items()):
        state = f"led by {leader}" if leader else "without a leader (see `zmqim status`)"
        print(f"  {count} partition{'' if count == 1 else 's'} {state}")
    print("Only a leader can begin to seal, so this command must run on all hosts together.")
    print("If it did, only the newest messages are left, or a leader is still at work.")


def _stored_bytes(place: Place) -> int:
    """Return the size of a storage's folder, without the file that only reserves disk space."""
    return size_of_folder(place.folder, lambda name: name != RESERVE_NAME)


# ---- show and export -----------------------------------------------------------------------------


def _show(places: list[Place], arguments: Mapping[str, Any]) -> int:
    """Run `zmqim segment show`, and return the exit code. Without --from, print only the last SHOWN
    messages. Explain what may be missing, unless the whole range was found with its deletions and
    edits."""
    name = named(_number(arguments, "--type", 255), arguments["CHANNEL"])
    first = _number(arguments, "--from", SEQUENCE_MAX)
    last = _number(arguments, "--to", SEQUENCE_MAX) if arguments["--to"] else SEQUENCE_MAX
    with closing(Messages(places)) as messages:
        records = _of_channel(messages, name, first, last)
        found = deque(records, None if arguments["--from"] else SHOWN)
        if not found:
            has_range = arguments["--from"] or arguments["--to"]
            hint = _CHECK_RANGE if has_range else _CHECK_NAME
            return _tell_nothing(name, messages, _elsewhere(places, arguments), hint)
        if arguments["--json"]:
            print_json(msgspec.json.decode(_encode([messages.shown(*one) for one in found])))
        else:
            _print_messages([messages.shown(*one) for one in found])
        is_complete = len(found) == last - max(first, 1) + 1
        if is_complete and messages.knows_deletions and messages.knows_states:
            _tell_unapplied(messages)
            return EXIT_OK
        return _tell_missing(messages)


def _print_messages(messages: Iterable[StoredMessage]) -> None:
    """Print stored messages as a table, with the first TEXT_SHOWN characters of each payload. A
    character has at most 4 bytes."""
    table = Table("number", "when (UTC)", "sender", "client_msg_no", "payload")
    for message in messages:
        payload = b"" if message.is_deleted else b64decode(message.stream_data or message.payload)
        if state := _state_of(message):
            payload = f"({state}) ".encode() + payload
        text = payload[: 4 * TEXT_SHOWN].decode(errors="replace")
        shown = "".join(sign if sign.isprintable() else " " for sign in text[:TEXT_SHOWN])
        table.add_row(
            str(message.message_seq),
            utc_time(message.timestamp * 1_000),
            message.from_uid or SYSTEM_UID,
            message.client_msg_no,
            shown + ("…" if len(payload) > len(shown.encode()) else ""),
        )
    print_table(table)


def _state_of(message: StoredMessage) -> str:
    """Return what has happened to a message, such as "recalled" or "edited, pinned", or ""."""
    if message.is_deleted:
        return "recalled" if message.revoke else "deleted"
    signs = {
        "edited": message.version,
        "streamed": message.event_meta,
        "pinned": message.is_pinned,
        "with reactions": message.reactions,
    }
    return ", ".join(word for word, is_set in signs.items() if is_set)


def _export(places: list[Place], arguments: Mapping[str, Any]) -> int:
    """Run `zmqim segment export`: write each message as a line of JSON. Say on stderr what may be
    missing, and return the exit code."""
    channel = arguments["--channel"]
    line = ProgressLine("exported")
    write = sys.stdout.buffer.write
    with closing(Messages(places)) as messages:
        if channel:
            name = named(_number(arguments, "--type", 255), channel)
            records = _of_channel(messages, name, 0, SEQUENCE_MAX)
        else:
            records = _all(messages, line)
        is_empty = True
        for partition, record in records:
            is_empty = False
            text = _encode(messages.shown(partition, record)).decode()
            write(escaped(text).encode() + b"\n")
            line.add(len(record.body))
        line.clear()
        elsewhere = _elsewhere(places, arguments)
        if channel and is_empty:
            return _tell_nothing(name, messages, elsewhere, _CHECK_NAME)
        if not channel and elsewhere.partitions:
            print(
                "This export lacks the partitions that only other storages have:"
                f" {ranges(elsewhere.partitions)}. Run the command on the hosts of"
                f" {', '.join(elsewhere.storages)} too.",
                file=sys.stderr,
            )
        return _tell_missing(messages)


_Found = tuple[int | None, Record]
"""A record, and the partition in which it was found."""


def _all(messages: Messages, line: ProgressLine) -> Iterator[_Found]:
    """Yield all stored messages, each with its partition. Estimate the total of `line`."""
    partitions = messages.partitions()
    for count, partition in enumerate(partitions, 1):
        for record in messages.read(partition):
            yield partition, record
        line.extrapolate(count, len(partitions))


def _of_channel(messages: Messages, name: ChannelName, first: int, last: int) -> Iterator[_Found]:
    """Yield a channel's records with sequence numbers from `first` to `last`. Then keep only the
    read errors (`messages.gaps`) that can concern the channel's partition."""
    for partition in messages.partitions():
        keys = ranges_of(name, first, last)
        is_here = False
        for record in chain.from_iterable(messages.read(partition, *one) for one in keys):
            if name_of(record) == name:
                is_here = True
                yield partition, record
        if is_here and partition is not None:
            # A channel is in one partition, so corruption in the other partitions does not matter.
            places = (partition, None)
            messages.gaps = [gap for gap in messages.gaps if partition_of_file(gap.path) in places]
            return


def _tell_nothing(name: ChannelName, messages: Messages, elsewhere: Elsewhere, hint: str) -> int:
    """Tell the operator that no message was found. If corruption can be the reason, print the
    errors and return the exit code. Otherwise raise `UsageError` with the storages that have the
    channel, or with `hint`."""
    what = f"No message of {name} can be read here."
    if storages := elsewhere.storages_of(name):
        what += f" Only other storages have its partition: {', '.join(storages)}."
        hint = "Run the command for one of these storages, on its host."
    if messages.gaps or messages.unopened:
        print(what, file=sys.stderr)
        return _tell_missing(messages)
    if messages.running and not storages:
        hint += " The newest messages are in rows, which only a stopped storage shows."
    _tell_unapplied(messages)
    raise UsageError(what, hint=hint)


def _tell_missing(messages: Messages) -> int:
    """Print on stderr why messages can be missing or outdated. Return exit code 6 if a part of a
    file (`gaps`) or a whole file (`unopened`) could not be read."""
    if messages.running:
        names = ", ".join(messages.running)
        print(
            f"The newest messages can be missing: only segments were read of {names}. Rows need a"
            " stopped storage.",
            file=sys.stderr,
        )
    _tell_unapplied(messages)
    if not messages.knows_deletions:
        print(
            "Messages that were deleted can be among these: no storage says which ones.",
            file=sys.stderr,
        )
    if not messages.knows_states:
        print(
            "Messages can lack their edits, reactions, pins and streams: these could not be read.",
            file=sys.stderr,
        )
    faults = dict.fromkeys([gap.what for gap in messages.gaps])
    faults.update(dict.fromkeys(fault.what for fault in messages.unopened.values()))
    for fault in faults:
        print(f"Not read: {fault}", file=sys.stderr)
    if faults:
        print("`zmqim segment verify` names the messages that are missing.", file=sys.stderr)
    return EXIT_DATA_DAMAGED if faults else EXIT_OK


def _tell_unapplied(messages: Messages) -> None:
    """Warn of partitions whose last changes are only in the journal, and so were not read."""
    if partitions := messages.unapplied():
        print(
            "The newest messages and deletions can be missing: only the journal has the last"
            f" changes in partitions {ranges(partitions)}, as after a crash. A storage moves them"
            " into its rows when it starts.",
            file=sys.stderr,
        )


def _number(arguments: Mapping[str, Any], option: str, highest: int) -> int:
    """Return an option's value as an integer up to `highest`, or 0 if it is not given."""
    text = arguments[option]
    if text is None:
        return 0
    if not text.isdecimal() or int(text) > highest:
        raise UsageError(f"{option} must be a number, not {text!r}.")
    return int(text)
