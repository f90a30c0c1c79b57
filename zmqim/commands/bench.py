"""Generate load on a running cluster, and print its performance.

Usage:
  zmqim bench [person|group|crowd|idle] [options]

Shapes:
  person  Connections form pairs, and each writes to its partner (default).
  group   Groups whose members are all online. Some members write.
  crowd   One group of --group-size members, of whom --connections are online. One of them writes.
          The command measures the time until the last online member has the message. Then the
          next message follows.
  idle    Connections only send PINGs. This measures memory and connect time.

Options:
  --connections N   Client connections [default: 100].
  --in-flight N     Unanswered messages per sending connection [default: 4].
  --payload BYTES   Plain payload of a message [default: 100].
  --rate N          Messages per second over all connections. Latency then counts from the time
                    when a message was due. Without this option each answer triggers the next
                    message.
  --seconds S       Measured time [default: 10].
  --warmup S        Time before the measurement, which does not count [default: 3].
  --groups N        Groups in the shape `group` [default: 1].
  --group-size N    Members of each group [default: 100].
  --senders N       Members of each group who write, in the shape `group` [default: 4].
  --workers N       Processes that generate the load [default: 1].
  --data DIR        Data folder of the cluster [default: ./zmqim-data].
  --json            Print one line of JSON instead of a table.
  -h --help         Show this.

The load generator runs on the same machine as the cluster, and takes its share of the cores. The
exit code is 0. It is 1 if a message was refused, damaged or not answered, or if a connection was
lost. If a process of the cluster is down before the measured time ends, the report names the
process as `ended`. The report then has no figures for this process, and no records per sync.
"""

from __future__ import annotations

import asyncio
import secrets
import sys
from pathlib import Path
from typing import Any

from zmqim.bench.plan import Plan, Shape
from zmqim.bench.report import show
from zmqim.bench.run import measure
from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.tables import console_of, stdout_console
from zmqim.errors import EXIT_FAILED, EXIT_OK, NotRunning, UsageError
from zmqim.node.cluster import Running, running_cluster
from zmqim.topology import Gateway


def run(arguments: dict[str, Any]) -> int:
    """Run the command and return its exit code."""
    plan = plan_of(arguments)
    workers = _whole(arguments, "--workers", 1, 16)
    cluster = running_cluster(Path(arguments["--data"]))
    if any("s://" in gateway["tcp"] + gateway["http"] for gateway in cluster.gateways):
        raise UsageError(
            "A gateway has only listeners with TLS, which `zmqim bench` does not use.",
            hint="Add the listeners wkproto:// and http:// on 127.0.0.1.",
        )
    servers = [_host_and_port(gateway["tcp"]) for gateway in cluster.gateways if gateway["tcp"]]
    apis = [gateway["http"] for gateway in cluster.gateways if gateway["http"]]
    if not (servers and apis):
        raise NotRunning(
            "`zmqim bench` needs a gateway on this host, with the listeners wkproto:// and http://."
        )
    processes = cluster.topology().processes(cluster.host)
    console = console_of(sys.stderr)
    report = asyncio.run(
        measure(
            plan,
            servers,
            apis[0],
            cluster.api_key(),
            cluster.pids(),
            workers,
            lambda: journal_syncs(cluster),
            lambda text: console.print(text, style="dim"),
            [one.name for one in processes if isinstance(one, Gateway)],
        )
    )
    report = {"compiled": is_compiled(cluster), **report}
    if arguments["--json"]:
        print_json(report)
    else:
        show(report, stdout_console())
    bad = report["refused"] or report["unanswered"] or report["corrupt"]
    return EXIT_FAILED if bad or report["lost_connections"] else EXIT_OK


def plan_of(arguments: dict[str, Any]) -> Plan:
    """Return the plan that the command line describes. Raise UsageError if an option is wrong."""
    shape = Shape.PERSON
    for candidate in Shape:
        if arguments[candidate.value]:
            shape = candidate
    connections = _whole(arguments, "--connections", 2, 100_000)
    if shape is Shape.PERSON and connections % 2:
        raise UsageError("--connections must be even: the shape `person` works in pairs.")
    group_size = _whole(arguments, "--group-size", 2, 100_000)
    if shape is Shape.GROUP and group_size > connections:
        connections = group_size
    if shape is Shape.CROWD:
        _check_crowd(arguments, connections, group_size)
    return Plan(
        shape,
        connections,
        _whole(arguments, "--in-flight", 1, 10_000),
        _whole(arguments, "--payload", 1, 32_767),
        float(_whole(arguments, "--seconds", 1, 86_400)),
        float(_whole(arguments, "--warmup", 0, 3_600)),
        float(_whole(arguments, "--rate", 1, 10_000_000)) if arguments["--rate"] else 0.0,
        _whole(arguments, "--groups", 1, 100_000),
        group_size,
        _whole(arguments, "--senders", 1, 100_000),
        secrets.token_hex(3),
    )


def _check_crowd(arguments: dict[str, Any], connections: int, group_size: int) -> None:
    if group_size < connections:
        raise UsageError(
            "--group-size must not be below --connections: all connections are members."
        )
    for option in ("--groups", "--workers"):
        if arguments[option] != "1":
            raise UsageError(f"The shape `crowd` has one group and one worker. Remove {option}.")


def _whole(arguments: dict[str, Any], option: str, least: int, most: int) -> int:
    text = arguments[option]
    if not text.isdigit() or not least <= int(text) <= most:
        raise UsageError(f"{option} must be a whole number from {least} to {most}, not {text!r}.")
    return int(text)


def _host_and_port(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host.rpartition("/")[2].strip("[]"), int(port)


def is_compiled(cluster: Running) -> bool:
    """Return True if all processes of this host run compiled packages (ADR 0008)."""
    return all(status.get("compiled", False) for status in cluster.statuses())


def journal_syncs(cluster: Running) -> tuple[int, int]:
    """Return the number of syncs and of entries in the journals of this host's storages."""
    syncs = entries = 0
    for status in cluster.statuses():
        syncs += status.get("journal_syncs", 0)
        entries += status.get("journal_entries", 0)
    return syncs, entries
