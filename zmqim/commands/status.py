"""Show the health of a cluster: its processes, its partitions, and any problems.

Usage:
  zmqim status [--data DIR] [--details] [--partitions] [--json | --watch]
  zmqim status --check [--data DIR]

Options:
  --details     Show tables of all processes and storage nodes, and each problem and note.
  --partitions  Show the details, and each partition with its leader, term and replicas.
  --check       Print only the problems, and exit with code 1 if there is one. A problem that ends
                within 5 seconds, such as an election, does not count.
  --watch       Refresh the output each second, until Ctrl-C. This needs a terminal.
  --json        Print the whole status as JSON.
  --data DIR    The data folder of the cluster [default: zmqim-data].
  -h --help     Show this help.

The command shows the whole cluster on any host. But gateways and routers report their problems only
on their own host, so run --check on every host.

Examples:
  zmqim status --details
  zmqim status --json | jq .problems

Exit codes:
  0  The status was printed. With --check: there is no problem.
  1  With --check: there is a problem.
  3  No cluster runs on the data folder.

Reference of the output of `zmqim status`:

This page explains the states, tables and JSON fields that `zmqim status` prints.

## The summary

```console
$ zmqim status
Nothing is wrong with three-storages.
All 7 processes are alive: 2 gateways, 2 routers and 3 storages.
All 32 partitions serve and are fully replicated, with 3 replicas each.

Add --details to see each process.
```

Each problem, warning and note adds a line. A terminal gets as many of these lines as fit its
screen, and a pipe gets all. A *warning* is a note which says that something is wrong. The first
line counts it, but it does not fail `--check`.

The command waits up to 2 seconds for a storage node of another host, and up to 6 seconds for a
distant one. If such a node does not respond, a note lists the partitions that it leads. Run the
command on that host too.

If the gateways of different hosts have different values of a shared secret, the command names the
secret. It shows neither values nor fingerprints.

## States of a process

| state | meaning |
|---|---|
| `starting` | It is not ready yet, or it keeps crashing and has not run long enough since. |
| `alive` | It runs. |
| `suspect` | Its heartbeats are late. |
| `down` | It has exited, or the other processes do not see it. |
| `left` | It was shut down gracefully. |
| `failed` | It crashed repeatedly or refused to run, so `zmqim up` no longer restarts it. |

## Storage nodes

`--details` shows the processes, and then the storage nodes with a summary of all partitions:

```
storage    leads  of these away from home  follows  learns  lag max
storage-1  16     5                        16       -       0
storage-2  0      -                        32       -       120,000
storage-3  16     6                        16       -       4

32 partitions: 0 fully replicated, 11 leaders away from home.
Not fully replicated: 0-31.
The meta group: storage-1 leads in term 3, fully replicated.
Problem: storage-2 is catching up: 32 partitions, 2,060,000 entries behind (about 412.5 MB).
```

| column | meaning |
|---|---|
| leads, follows, learns | Partitions whose leader, follower or learner is on this node. |
| away from home | Partitions that another node should lead. The leadership returns by itself. |
| lag max | Log entries that the node's most outdated replica lacks. |

A *voter* is a replica that counts for the majority. A *learner* is a new replica that does not
count yet. The *meta group* replicates the topology.

While a node catches up, `--watch` shows its progress. The size is missing if a leader has restarted
since it stored the entries. For snapshots, the command shows how many are left, and how much of
them has arrived.

## Fully replicated

A partition is *fully replicated* if it has as many voters as `replicas` says, and none of them
lacks data. Only then is it safe to stop the next host. A voter lacks data in these cases:

- It lacks an entry that was committed more than 1 to 2 seconds ago, or 1,000 entries of any age.
- It waits for a snapshot, which is a full copy of the partition.
- It has a corrupt segment of which another voter may have a good copy.

## States of a replica

`--partitions` shows the state of each replica, as its leader sees it:

| state | meaning |
|---|---|
| `leader`, `replicating` | The replica is healthy. |
| `catching up` | It gets old entries. In JSON, its state is `replicating`. |
| `probing` | The leader is finding out which entries the replica has. |
| `snapshot` | It is too far behind for the log, so it gets a snapshot. |
| `down` | It does not respond. |
| `damaged` | It was corrupt, and is being rebuilt. |
| `stopped` | It cannot apply its next log entry, because of a bug. |

If the leader does not report, each replica shows its own role, such as `follower` or `candidate`.

JSON:
  cluster            string           The name of the cluster.
  host               string           This host, or empty if the cluster runs without `--host`.
  feature_level      integer          The feature level. A release that lacks this level cannot
                                      join.
  problems           list[string]     A description of each problem.
  notes              list[string]     Remarks that do not fail `--check`.
  warnings           list[string]     The notes which say that something is wrong: those that have
                                      a name, and those about failing alerts or a missing first
                                      backup.
  alerts             list[object]     An entry for each problem or note that has a name.
  alerts[].name      string           The name of the alert.
  alerts[].subjects  list[string]     The affected processes or hosts.
  alerts[].text      string           The description.
  processes          list[Process]    The processes of all hosts.
  recent_deaths      map[integer]     The crashes of each process of this host in the last 10
                                      minutes.
  storages           list[Storage]    The share of each storage node.
  partitions         list[Partition]  The partitions, and then the meta group.
  details            map[Report]      The own report of each process of this host, by name.
  last_backup        string?          The time in UTC of this host's last complete backup.
  off_site           OffSite?         This host's off-site copy. Null without `restic = true`.

JSON object OffSite:
  complete_until   string?  The time in UTC up to which the restic repository has all data of this
                            host. Null before the first complete backup.
  send_minutes     integer  The value in `[backup]`.
  separate_follow  boolean  True if `zmqim backup follow` archives the log in place of `zmqim up`.

JSON object Process:
  name     string    The name of the process.
  role     string    `gateway`, `router` or `storage`.
  pid      integer?  The pid. Null on another host, or if the process does not run.
  state    string    Its [state](#states-of-a-process).
  host     string    Its host.
  version  string?   The build that it runs, if known.

JSON object Storage:
  name        string    The name of the storage node.
  leads       integer   Partitions that it leads.
  leads_away  integer   Partitions that it leads although another node should.
  follows     integer   Partitions in which it is a follower.
  learns      integer   Partitions in which it is a learner.
  lag_max     integer?  Entries that its most outdated replica lacks. Null if unknown.

JSON object Partition:
  id                   any            The number of the partition, or `"meta"`.
  leader               string?        The storage node that leads it. Null if there is none.
  term                 integer?       The Raft term. Null if unknown.
  voters               list[Replica]  The voters.
  learners             list[Replica]  The learners.
  replicas_wanted      integer?       The intended number of voters. Null if the leader does not
                                      report.
  serving              boolean        True if the leader accepts requests.
  fully_replicated     boolean?       Null if the leader does not report, so wait for `true`.
  known_by             string         Who has reported the partition: `leader`, `followers` or
                                      `nobody`.
  stopped              list[object]   The replicas that cannot apply their next log entry.
  stopped[].name       string         The storage node.
  stopped[].entry      integer        The index of the entry.
  stopped[].operation  string         The operation in the entry.
  stopped[].error      string         The error that the entry causes.

JSON object Replica:
  name              string    The storage node.
  state             string    Its [state](#states-of-a-replica).
  catching_up       boolean   True while it gets old entries or a snapshot.
  match_lag         integer?  The number of entries that it lacks. Null if unknown.
  lag_bytes         integer?  The approximate size of these entries. Null if unknown.
  snapshot_bytes    integer   How much of its snapshot has arrived.
  segments_lacking  integer   Corrupt segments that wait for a good copy.

JSON object Report:
Each process reports these fields, and those of its role.
  name              string        The name of the process.
  role              string        `gateway`, `router` or `storage`.
  pid               integer       Its pid.
  node_uuid         string        Its unique id.
  incarnation       integer       A number that identifies this start of the process.
  version           string        The build that it runs.
  compiled          boolean       True if it runs the compiled build.
  feature_level     integer       The feature level of the cluster, as it sees it.
  topology_version  integer       The version of the topology that it has.
  own_memory_bytes  integer       Its resident memory, without mapped files.
  problems          list[string]  Its problems, including each process that it does not reach.
  notes             list[string]  Its notes. A router has none.
  members           list[Member]  The processes that it sees.
  unreached         map[string]   The processes that it does not reach, each with the reason.
  refused           map[string]   The processes with which a connection is rejected, each with the
                                  reason.
  strangers         list[string]  Processes of another cluster, or with another bus key or a release
                                  that is too old.
  secrets_differ    map[any]      For each secret that differs, a list of hosts for each value.

JSON object Report of a gateway:
  not_ready            string   Why the gateway does not serve. Empty if it is ready.
  sessions             integer  Clients that are logged in.
  sessions_connecting  integer  Connections that have not logged in yet.
  sessions_asleep      integer  Disconnected sessions that can resume their incremental sync.
  sends_waiting        integer  Messages that wait for their acknowledgement.
  requests_waiting     integer  Requests to the cluster that wait for a response.
  users_waiting        integer  Users who are being throttled.
  presence_watched     integer  Subscriptions to the presence of users.
  routers              integer  Live routers that it knows.
  partitions_unprobed  integer  Partitions whose leader has not responded yet.
  rooms                integer  Live rooms that have viewers here.
  room_viewers         integer  Viewers of live rooms.
  room_viewers_slow    integer  Viewers who skip messages, because they read too slowly.
  room_pages_read      integer  Pages of live rooms that it has read since its start.

JSON object Report of a router:
  sessions          integer  Sessions that it knows.
  gateways_reached  integer  Gateways that it reaches.
  notices_waiting   integer  Deliveries that wait in its queues.
  member_snapshots  integer  Member lists in its cache.
  large_channels    integer  Large channels for which it keeps a delivery plan.
  rooms             integer  Live rooms that have viewers.

JSON object Report of a storage node:
  partitions               list[OwnReplica]  Its replicas.
  partitions_led           integer           The number of partitions that it leads.
  segments                 integer           The number of its segments.
  segment_bytes            integer           The size of its segments.
  journal_bytes            integer           The size of its write-ahead log.
  journal_entries          integer           Entries that it has written since its start.
  journal_syncs            integer           Disk syncs since its start.
  sync_p99_us              number            The 99th percentile of a disk sync, in microseconds.
  disk_free_bytes          integer           The free space on its disk.
  round_trips_ms           map[number]       The round trip to each storage node that follows it.
  last_audit               string            When the auditor last finished reading all data, or
                                             `none`.
  audit_percent            integer           How much the auditor has read since. 100 while it has
                                             nothing to do.
  audit                    object            The auditor's counters since the start of the process.
  audit.audit_bytes        integer           Bytes read.
  audit.audit_passes       integer           Completed passes.
  audit.audit_damages      integer           Corruptions found.
  damages                  list[object]      Corruptions that were found lately.
  damages[].file           string            The corrupt file.
  damages[].what           string            The error message.
  damages[].rows           string            What the corrupt part holds.
  damages[].found_at       integer           When it was found, in milliseconds since 1970.
  damages[].is_set_aside   boolean           True if the data was set aside, to be copied again.
  damages[].repair         string            `none`, `set aside`, `mended` or `renewed`.
  search                   object            The search indexer, if the topology has `[search]`.
  search.pid               integer           The pid of the indexer.
  search.partitions        integer           Partitions to index.
  search.partitions_built  integer           Partitions whose index is complete.
  search.messages_read     integer           Messages that the indexer has read.
  changes                  object            The progress of `zmqim apply`.
  changes.version          integer           The version of the topology.
  changes.moves_left       integer?          Replicas that must still move. Null outside of the meta
                                             group.
  changes.moves_version    integer           The version of the topology to which these moves lead.
  changes.waits            map[string]       Why the next move waits, by partition.
  changes.copies           list[object]      The snapshots that this node sends.
  changes.copies[].partition  integer        The partition. The meta group follows the last one.
  changes.copies[].share   number            The part that is sent, from 0 to 1, as an estimate.
  changes.refusal          string            Why the last proposed change was rejected, or empty.
  changes.refusals         map[string]       Why proposed changes were rejected, by proposal.

JSON object OwnReplica:
  id                any               The number of the partition, or `"meta"`.
  role              string            `leader`, `follower`, `candidate`, `learner` or `damaged`.
  leader            string?           The leader that this replica knows.
  term              integer           The Raft term.
  last              integer           The index of the last log entry.
  commit            integer           The index of the last committed entry.
  applied           integer           The index of the last applied entry.
  conf_id           integer           The id of the partition's current set of replicas.
  stop              map[any]          Only if it is stopped: `entry`, `operation` and `error`.
  snapshot_bytes    integer           Only while it gets a snapshot: the bytes that have arrived.
  damaged_segments  list[integer]     Only if there are any: the numbers of its corrupt segments.
  serving           boolean           Only for a leader: true if it accepts requests.
  replicas_wanted   integer           Only for a leader: the intended number of voters.
  voters            list[LedReplica]  Only for a leader: the voters.
  learners          list[LedReplica]  Only for a leader: the learners.

JSON object LedReplica:
  name       string    The storage node.
  replica    integer   The id of the replica.
  state      string    Its [state](#states-of-a-replica).
  match_lag  integer   The number of entries that it lacks.
  lag_bytes  integer?  The approximate size of these entries. Null if unknown.
  is_late    boolean   True if it lacks more than the entries of the last seconds.

JSON object Member:
  name                  string   The name of the process.
  role                  string   `gateway`, `router` or `storage`.
  state                 string   `alive`, `suspect`, `down` or `left`.
  host                  string   Its host.
  incarnation           integer  Its start. 0 if only the routers hear it; then its load is unknown.
  version               string   The build that it runs, or empty.
  load                  object   The load in its last heartbeat.
  load.uptime_ms        integer  The time since its start.
  load.messages         integer  Messages since the start of a gateway.
  load.pushes           integer  Deliveries since the start of a gateway.
  load.sessions         integer  Its sessions.
  load.queue_depth      integer  Work that waits in the process.
  load.latency_p50_us   integer  The median latency of the last second.
  load.latency_p99_us   integer  The 99th percentile of that latency.
  load.loop_lag_ms      integer  The longest lag of the event loop in the last second.
  load.loop_lag_p50_ms  integer  The median of the last ten such lags.
  load.fsync_p50_us     integer  The median time of a disk sync. 0 after too few writes.
  load.fsync_p99_us     integer  The 99th percentile of a disk sync.
  load.disk_free_mb     integer  The free disk space.
  load.rss_mb           integer  The resident memory.
  load.groups_led       integer  Partitions that it leads.
  load.groups_total     integer  Partitions of which it has a replica.
"""

from __future__ import annotations

import shutil
import sys
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from rich.console import Group
from rich.live import Live
from rich.table import Table
from rich.text import Text

from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.status_overview import overview
from zmqim.commands.output.tables import print_table, stdout_console
from zmqim.errors import EXIT_FAILED, EXIT_OK, UsageError
from zmqim.limits import LEADERLESS_MS
from zmqim.node.cluster import Running, ask_all, running_cluster
from zmqim.node.nightly.off_site import off_site_lines
from zmqim.node.status.death_problems import DIES_OFTEN
from zmqim.node.status.partitions import META
from zmqim.node.status.summary import SEEN_DIFFERENTLY, findings, reservation, troubles
from zmqim.topology.ring.partitions import ranges

WATCH_PAUSE_S = 1.0
PAUSE_S = 0.5
SETTLING_S = 3.0
"""Maximum time for which `status` waits until all processes report the same states. When reached:
`status` shows the states as they are."""
_COLOURS = {
    "alive": "green",
    "leader": "green",
    "replicating": "green",
    "starting": "yellow",
    "suspect": "yellow",
    "probing": "yellow",
    "snapshot": "yellow",
    "down": "red",
    "left": "red",
    "failed": "red",
    "damaged": "red",
}
_ONLY_FOR_MACHINES = (
    "name",
    "role",
    "pid",
    "node_uuid",
    "incarnation",
    "compiled",
    "version",
    "feature_level",
    "topology_version",
    "members",
    "notes",
    "problems",
)


def run(arguments: Mapping[str, Any]) -> int:
    """Ask the processes of this host, and print their answers together."""
    cluster = running_cluster(arguments["--data"])
    if arguments["--watch"]:
        return _watch(cluster, arguments)
    if arguments["--check"]:
        return _check(cluster)
    found = settled(cluster)
    if arguments["--json"]:
        print_json(found)
        return EXIT_OK
    for part in _asked_for(found, arguments):
        if isinstance(part, Table):
            print_table(part)
        else:
            print(part)
    return EXIT_OK


def settled(cluster: Running) -> dict[str, Any]:
    """Return what `--json` prints, once all processes agree on each other's states, or after
    SETTLING_S."""
    # Gossip takes a second to tell all processes that one was killed.
    deadline = time.monotonic() + SETTLING_S
    while True:
        found = ask_all(cluster)
        differs = any(SEEN_DIFFERENTLY in problem for problem in found["problems"])
        if not differs or time.monotonic() > deadline:
            return found
        time.sleep(PAUSE_S)


def _check(cluster: Running) -> int:
    """Print the problems that last longer than LEADERLESS_MS, and return the exit code."""
    deadline = time.monotonic() + LEADERLESS_MS / 1000
    while (found := ask_all(cluster))["problems"] and time.monotonic() < deadline:
        time.sleep(PAUSE_S)
    for problem in found["problems"]:
        print(f"Problem: {problem}")
    if found["problems"]:
        return EXIT_FAILED
    # Without the defaults of 0.7 this is a note, but a person who reads the output must see it.
    for note in found["notes"]:
        if DIES_OFTEN in note:
            print(f"Warning: {note}", file=sys.stderr)
    if words := troubles(found):
        print(f"{cluster.cluster} has {words}, but passes the check. See `zmqim status`.")
        return EXIT_OK
    words = reservation(found)
    why = " Gateways and routers of other hosts report their problems only there." if words else ""
    print(f"Nothing is wrong with {cluster.cluster}{words}.{why}")
    return EXIT_OK


def _watch(cluster: Running, arguments: Mapping[str, Any]) -> int:
    """Redraw the status each second until Ctrl-C."""
    if not sys.stdout.isatty():
        raise UsageError("--watch needs a terminal.", hint="For programs use --json.")
    with Live(console=stdout_console(), auto_refresh=False, screen=True) as live:
        while True:
            live.update(Group(*_asked_for(settled(cluster), arguments)), refresh=True)
            time.sleep(WATCH_PAUSE_S)


def _asked_for(found: Mapping[str, Any], arguments: Mapping[str, Any]) -> Sequence[Table | str]:
    """Return the detailed tables or the short overview, as the options ask."""
    if arguments["--details"] or arguments["--partitions"]:
        return shown(found, bool(arguments["--partitions"]))
    return overview(found, shutil.get_terminal_size() if sys.stdout.isatty() else None)


def shown(found: Mapping[str, Any], every_partition: bool) -> list[Table | str]:
    """Return the details as tables and lines, made from what `--json` prints."""
    parts: list[Table | str] = [_processes(found)]
    if found["partitions"]:
        parts += ["", _storages(found["storages"])]
        if every_partition:
            parts += ["", _partitions(found["partitions"])]
        parts += ["", *summary(found)]
    return [*parts, *off_site_lines(found.get("off_site")), *findings(found)]


def _processes(found: Mapping[str, Any]) -> Table:
    table = _table("process", "role", "pid", "state", "host", "version", "more")
    for row in found["processes"]:
        table.add_row(
            row["name"],
            row["role"],
            str(row["pid"] or "-"),
            _coloured(row["state"]),
            row["host"],
            row["version"] or "?",
            _more(found["details"].get(row["name"], {})),
        )
    return table


def _storages(shares: Iterable[Mapping[str, Any]]) -> Table:
    """Return the table of the storages, with the number of partitions that each leads, follows and
    learns. "Away from home" counts those that another storage should lead."""
    table = _table("storage", "leads", "of these away from home", "follows", "learns", "lag max")
    for share in shares:
        table.add_row(
            share["name"],
            str(share["leads"]),
            str(share["leads_away"] or "-"),
            str(share["follows"]),
            str(share["learns"] or "-"),
            "?" if share["lag_max"] is None else f"{share['lag_max']:,}",
        )
    return table


def _partitions(partitions: Iterable[Mapping[str, Any]]) -> Table:
    """Return the table of all partitions with their replicas. "whole" means fully replicated, and
    "?" that no storage has reported the value."""
    table = _table("partition", "leader", "term", "whole", "replicas")
    for one in partitions:
        replicas = [_replica(replica) for replica in one["voters"]]
        replicas += [_replica(replica) + " (learner)" for replica in one["learners"]]
        table.add_row(
            str(one["id"]),
            one["leader"] or Text("none", "red") if one["known_by"] != "nobody" else "?",
            "?" if one["term"] is None else str(one["term"]),
            {True: Text("yes"), False: Text("no", "red"), None: Text("?")}[one["fully_replicated"]],
            Text("  ").join(replicas),
        )
    return table


def _replica(replica: Mapping[str, Any]) -> Text:
    """Return a replica's name and state, and as "-N" the number of log entries that it lacks."""
    lag = replica["match_lag"]
    behind = f" -{lag:,}" if lag else ""
    is_late = replica["catching_up"] and replica["state"] == "replicating"
    state = Text("catching up", "yellow") if is_late else _coloured(replica["state"])
    return Text.assemble(replica["name"], " ", state, behind)


def summary(found: Mapping[str, Any]) -> list[str]:
    """Return lines about all partitions, the meta group and the feature level. A leader is "away
    from home" if another storage should lead. `fully_replicated` is None if the leader has not
    reported."""
    partitions = [one for one in found["partitions"] if one["id"] != META]
    short = [one["id"] for one in partitions if one["fully_replicated"] is False]
    unknown = [one["id"] for one in partitions if one["fully_replicated"] is None]
    whole = len(partitions) - len(short) - len(unknown)
    words = "all fully replicated" if whole == len(partitions) else f"{whole:,} fully replicated"
    away = sum(share["leads_away"] for share in found["storages"])
    if away:
        words += f", {away:,} {'leader' if away == 1 else 'leaders'} away from home"
    total = "1 partition" if len(partitions) == 1 else f"{len(partitions):,} partitions"
    lines = [f"{total}: {words}."]
    if short:
        lines.append(f"Not fully replicated: {ranges(short)}.")
    if unknown:
        lines.append(f"Not known here: {ranges(unknown)}.")
    lines += [_meta(one) for one in found["partitions"] if one["id"] == META]
    if found["feature_level"]:
        lines.append(f"Feature level {found['feature_level']}.")
    return lines


def _meta(group: Mapping[str, Any]) -> str:
    """Return the line about the meta group, the Raft group that keeps the topology."""
    if group["leader"] is None:
        return "The meta group has no leader."
    state = {
        True: "fully replicated",
        False: "not fully replicated",
        None: "its replicas are not known here",
    }
    words = state[group["fully_replicated"]]
    return f"The meta group: {group['leader']} leads in term {group['term']}, {words}."


def _table(*headings: str) -> Table:
    table = Table(box=None, pad_edge=False)
    for heading in headings:
        table.add_column(heading)
    return table


def _coloured(state: str) -> Text:
    return Text(state, _COLOURS.get(state, ""))


def _more(answer: Mapping[str, Any]) -> str:
    """Return the text of the column "more": the simple values in a process's own report."""
    facts: Sequence[tuple[str, Any]] = [
        (name, value) for name, value in answer.items() if name not in _ONLY_FOR_MACHINES
    ]
    return "  ".join(
        f"{name.replace('_', ' ')} {value}"
        for name, value in facts
        if isinstance(value, int | float | str) and value != ""
    )
