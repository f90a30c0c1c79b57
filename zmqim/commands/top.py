"""Show the load of a running cluster live: rates, latencies, the busiest channels, and problems.

Usage:
  zmqim top [--once | --json] [--data DIR]

Options:
  --once      Measure for two seconds, print the result, and exit.
  --json      Like --once, but print JSON.
  --data DIR  The data folder of the cluster [default: zmqim-data].
  -h --help   Show this help.

Without --once or --json, the command needs a terminal, and runs until Ctrl-C. It shows the
processes of all hosts, but only the channels whose leader is on this host.

Examples:
  zmqim top

Exit codes:
  0  The result was printed, even if there are problems.
  3  No cluster runs on the data folder, or the cluster has stopped.

Reference:

## Latencies

Latencies are those of the last second. A gateway measures from the arrival of a message until its
acknowledgement. A storage node measures from the arrival of a message at the leader until its
commit.

For a gateway with workers, the table has a row with the sum, and a row for each worker. A narrow
terminal shows only the first columns.

JSON:
  cluster                         string             The name of the cluster.
  host                            string             This host, or empty if the cluster runs without
                                                     `--host`.
  problems                        list[string]       The problems, as in `zmqim status`.
  warnings                        list[string]       The warnings, as in `zmqim status`.
  messages_per_second             number             Messages that all gateways receive.
  pushes_per_second               number             Deliveries of all gateways to clients.
  sessions                        integer            Connected clients.
  latency_p50_ms                  number             The median latency of the slowest gateway.
  latency_p99_ms                  number             The 99th percentile of the slowest gateway.
  processes                       list[ProcessLoad]  The load of each process.
  channels                        list[object]       The busiest channels, in descending order.
  channels[].channel_type         integer            The type of the channel.
  channels[].channel_id           string             The id of the channel.
  channels[].messages_per_second  number             The rate of its messages.

JSON object ProcessLoad:
  name                 string   The name of the process.
  role                 string   `gateway`, `router` or `storage`.
  host                 string   Its host.
  state                string   Its state, as in `zmqim status`.
  messages_per_second  number   The column `msg/s`.
  pushes_per_second    number   The column `push/s`: deliveries to clients.
  latency_p50_ms       number   The median latency.
  latency_p99_ms       number   The column `p99 ms`: the 99th percentile of the latency.
  sync_p99_ms          number   The column `sync ms`: the 99th percentile of a disk sync.
  sessions             integer  The column `clients`.
  queue                integer  The column `queue`: work that waits in the process.
  loop_lag_ms          integer  The column `lag ms`: the longest lag of the event loop.
  memory_bytes         integer  The column `memory`: resident memory.
  disk_free_bytes      integer  The column `free disk`.
  partitions_led       integer  The column `leads`: partitions whose leader is here.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import groupby
from typing import Any, Final

from rich.console import Group
from rich.live import Live
from rich.table import Table
from rich.text import Text

from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.tables import stdout_console
from zmqim.errors import EXIT_OK, UsageError, ZmqimError
from zmqim.ids import gateway_of
from zmqim.limits import MB
from zmqim.node.cluster import Running, ask_all, running_cluster
from zmqim.node.control import ask
from zmqim.node.status.load_problems import Loads, loads_of
from zmqim.node.status.summary import findings, reservation, troubles
from zmqim.storage.requests.busy_channels import BUSIEST

PAUSE_S: Final = 2.0
PROBLEMS_SHOWN: Final = 3
_SUMMED: Final = ("messages_per_second", "pushes_per_second", "sessions", "queue", "memory_bytes")
_OF_SLOWEST: Final = ("latency_p99_ms", "loop_lag_ms")
_STATES: Final = {"alive": "green", "starting": "yellow", "suspect": "yellow"}


def run(arguments: Mapping[str, Any]) -> int:
    """Measure the cluster again and again, or once."""
    meter = Meter(running_cluster(arguments["--data"]))
    if arguments["--once"] or arguments["--json"]:
        time.sleep(PAUSE_S)
        found = meter.read()
        if arguments["--json"]:
            print_json(found)
        else:
            console = stdout_console()
            console.print(shown(found, console.width))
        return EXIT_OK
    if not sys.stdout.isatty():
        raise UsageError("`zmqim top` needs a terminal.", hint="Without one, use --once or --json.")
    console = stdout_console()
    with Live(Text("Measuring ..."), console=console, auto_refresh=False, screen=True) as live:
        while True:
            time.sleep(PAUSE_S)
            found = meter.read()
            live.update(shown(found, console.width, console.height), refresh=True)


class Meter:
    """Computes rates from two readings of the cluster."""

    def __init__(self, cluster: Running) -> None:
        """Take the first reading, and start the storages' count of messages per channel."""
        self._cluster = cluster
        self._loads = loads_of(ask_all(cluster)["details"])
        self._busiest()

    def read(self) -> dict[str, Any]:
        """Return what `--json` prints, with the rates since the last reading. Raise NotRunning if
        the cluster has stopped."""
        found = ask_all(self._cluster)
        before, self._loads = self._loads, loads_of(found["details"])
        rows = [_row(one, self._loads, before) for one in found["processes"]]
        gateways = [row for row in rows if row["role"] == "gateway"]
        return {
            "cluster": found["cluster"],
            "host": found["host"],
            "problems": found["problems"],
            "warnings": found["warnings"],
            "messages_per_second": round(sum(row["messages_per_second"] for row in gateways), 1),
            "pushes_per_second": round(sum(row["pushes_per_second"] for row in gateways), 1),
            "sessions": sum(row["sessions"] for row in gateways),
            "latency_p50_ms": max((row["latency_p50_ms"] for row in gateways), default=0),
            "latency_p99_ms": max((row["latency_p99_ms"] for row in gateways), default=0),
            "processes": rows,
            "channels": self._busiest(),
        }

    def _busiest(self) -> list[dict[str, Any]]:
        """Return the busiest channels since the last call."""
        cluster = self._cluster
        topology = cluster.topology()
        here = {process.name for process in topology.processes(cluster.host)}
        storages = [storage.name for storage in topology.storages if storage.name in here]
        channels = []
        with ThreadPoolExecutor(max(1, len(storages))) as together:
            for answer in together.map(self._busiest_of, storages):
                seconds = answer.get("ms", 0) / 1_000
                channels += [
                    {
                        "channel_type": one["channel_type"],
                        "channel_id": one["channel_id"],
                        "messages_per_second": round(one["count"] / seconds, 1),
                    }
                    for one in answer.get("channels", ())
                    if seconds
                ]
        return sorted(channels, key=lambda one: -one["messages_per_second"])

    def _busiest_of(self, name: str) -> dict[str, Any]:
        """Return a storage's message counts of its busiest channels, or {} if it does not
        answer."""
        try:
            return ask(self._cluster.folder.run, name, BUSIEST)
        except ZmqimError:
            return {}  # The table of processes shows that it is down.


def _row(process: Mapping[str, Any], loads: Loads, before: Loads) -> dict[str, Any]:
    """Return the figures of one process. The rates come from its counters in two readings, `before`
    and `loads`. A process that is not starting, alive or suspect (`_STATES`) shows zeros."""
    name = process["name"]
    is_here = process["state"] in _STATES
    load = loads.get(name, {}) if is_here else {}
    earlier = before.get(name, {})
    seconds = (load.get("uptime_ms", 0) - earlier.get("uptime_ms", 0)) / 1_000

    def rate(counter: str) -> float:
        # After a restart the counters begin at 0 again.
        grown = load.get(counter, 0) - earlier.get(counter, 0)
        return round(grown / seconds, 1) if seconds > 0 and grown > 0 else 0.0

    return {
        "name": name,
        "role": process["role"],
        "host": process["host"],
        "state": process["state"],
        "messages_per_second": rate("messages"),
        "pushes_per_second": rate("pushes"),
        "latency_p50_ms": load.get("latency_p50_us", 0) / 1_000,
        "latency_p99_ms": load.get("latency_p99_us", 0) / 1_000,
        "sync_p99_ms": load.get("fsync_p99_us", 0) / 1_000,
        "sessions": load.get("sessions", 0),
        "queue": load.get("queue_depth", 0),
        "loop_lag_ms": load.get("loop_lag_ms", 0),
        "memory_bytes": load.get("rss_mb", 0) * MB,
        "disk_free_bytes": load.get("disk_free_mb", 0) * MB,
        "partitions_led": load.get("groups_led", 0),
    }


# ---- for people ----------------------------------------------------------------------------------

Column = tuple[str, int, Callable[[Mapping[str, Any]], str]]
"""A heading, the width of the column, and the text of a process."""


def _number(value: float, unit: str = "") -> str:
    """Format a value with one decimal below 100, and 0 as "-"."""
    return f"{value:,.0f}{unit}" if value >= 100 else f"{value:,.1f}{unit}" if value else "-"


_COLUMNS: Final[tuple[Column, ...]] = (
    ("msg/s", 8, lambda row: _number(row["messages_per_second"])),
    ("p99 ms", 8, lambda row: _number(row["latency_p99_ms"])),
    ("push/s", 8, lambda row: _number(row["pushes_per_second"])),
    ("clients", 8, lambda row: f"{row['sessions']:,}" if row["role"] == "gateway" else "-"),
    ("sync ms", 8, lambda row: _number(row["sync_p99_ms"])),
    ("queue", 6, lambda row: f"{row['queue']:,}" if row["queue"] else "-"),
    ("leads", 6, lambda row: str(row["partitions_led"] or "-")),
    ("lag ms", 7, lambda row: str(row["loop_lag_ms"] or "-")),
    ("memory", 9, lambda row: _size(row["memory_bytes"])),
    ("free disk", 10, lambda row: _size(row["disk_free_bytes"])),
)
"""The columns after name and state. A narrow terminal shows the first ones."""


def _size(size: int) -> str:
    if not size:
        return "-"
    return f"{size / 1e9:,.1f} GB" if size >= 1e9 else f"{size / 1e6:,.0f} MB"


def shown(found: Mapping[str, Any], width: int, height: int | None = None) -> Group:
    """Return the screen for people. The most important lines come first, and lines that do not fit
    are left out. `height` None means no limit. A table needs 2 lines for its gap and heading, and
    is shown only with space for 2 rows."""
    lines = [_verdict(found), _rates(found)]
    problems = findings(found)
    lines += [Text(problem) for problem in problems[:PROBLEMS_SHOWN]]
    if len(problems) > PROBLEMS_SHOWN:
        lines.append(Text(f"{len(problems) - PROBLEMS_SHOWN} more: see `zmqim status`."))
    for line in lines:
        line.truncate(max(width, 1), overflow="ellipsis")
    lines_left = 1_000 if height is None else height - len(lines)
    parts: list[Text | Table] = list(lines)
    rows = _with_gateways(found["processes"])
    if lines_left >= 4:
        # A process that is not alive comes first, because the last rows may not fit.
        rows = sorted(rows, key=lambda row: row["state"] == "alive")[: lines_left - 2]
        parts += [Text(), _processes(rows, width)]
        lines_left -= len(rows) + 2
    if lines_left >= 4 and found["channels"]:
        parts += [Text(), _channels(found["channels"][: lines_left - 2], width)]
    return Group(*parts)


def _with_gateways(rows: Sequence[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Return the rows, with a row for the whole gateway before its workers. That row sums the
    workers' rates and sizes, and has their worst latencies."""
    found: list[Mapping[str, Any]] = []
    for name, group in groupby(rows, lambda row: gateway_of(row["name"])):
        workers = list(group)
        if name != workers[0]["name"]:
            best = max(workers, key=lambda row: row["state"] == "alive")
            sums = {key: sum(row[key] for row in workers) for key in _SUMMED}
            worst = {key: max(row[key] for row in workers) for key in _OF_SLOWEST}
            found.append({**best, **sums, **worst, "name": name})
        found += workers
    return found


def _verdict(found: Mapping[str, Any]) -> Text:
    words = troubles(found)
    if not words:
        return Text(f"{found['cluster']}: nothing is wrong{reservation(found)}", style="green")
    return Text(f"{found['cluster']}: {words}", style="bold red" if found["problems"] else "yellow")


def _rates(found: Mapping[str, Any]) -> Text:
    return Text(
        f"{found['messages_per_second']:,.0f} messages/s (p50 {found['latency_p50_ms']:.1f} ms, "
        f"p99 {found['latency_p99_ms']:.1f} ms), {found['pushes_per_second']:,.0f} pushes/s, "
        f"{found['sessions']:,} clients"
    )


def _processes(rows: Sequence[Mapping[str, Any]], width: int) -> Table:
    """Return the table of the processes, with as many of the columns as fit into `width`. The state
    takes 10 characters. Each column is a heading, a width, and a function for the cell."""
    names = max([len("process"), *[len(row["name"]) for row in rows]])
    left = width - names - 10
    table = Table(box=None, pad_edge=False, padding=(0, 1, 0, 0))
    table.add_column("process", no_wrap=True)
    table.add_column("state", no_wrap=True)
    columns = []
    for column in _COLUMNS:
        left -= column[1]
        if left < 0:
            break
        columns.append(column)
        table.add_column(column[0], no_wrap=True, justify="right", min_width=column[1] - 1)
    for row in rows:
        state = Text(row["state"], style=_STATES.get(row["state"], "red"))
        table.add_row(Text(row["name"]), state, *[text(row) for _, _, text in columns])
    return table


def _channels(channels: Sequence[Mapping[str, Any]], width: int) -> Table:
    table = Table(box=None, pad_edge=False, padding=(0, 1, 0, 0))
    table.add_column("busiest channels", no_wrap=True, overflow="ellipsis", max_width=width - 16)
    table.add_column("type", justify="right", no_wrap=True)
    table.add_column("msg/s", justify="right", no_wrap=True)
    for one in channels:
        rate = _number(one["messages_per_second"])
        table.add_row(Text(one["channel_id"]), str(one["channel_type"]), rate)
    return table
