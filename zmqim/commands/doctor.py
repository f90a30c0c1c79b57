"""Check this machine, the network and the public address, and say what to change.

Usage:
  zmqim doctor [TOPOLOGY] [--host NAME] [--data DIR] [--public URL] [--json]
  zmqim doctor [TOPOLOGY] [--host NAME] [--data DIR] --test-alert [--json]

Options:
  --host NAME   The host of the topology that this machine will be.
  --data DIR    The data folder. By default the folder that TOPOLOGY specifies, or `zmqim-data`.
  --public URL  The address at which users reach `/me/`. By default the topology's `domain`.
  --test-alert  Only send a test message to the address of [alerts].
  --json        Print the checks as JSON.
  -h --help     Show this help.

With TOPOLOGY, the command checks this machine before the first start. Without it, the command
checks the running cluster. It writes to the disk for a second, which slows the cluster a little.

Examples:
  zmqim doctor topology.toml --host host-1
  zmqim doctor --public https://chat.example.com

Exit codes:
  0  Nothing needs a change.
  1  At least one check asks for a change.
  3  Without TOPOLOGY: no cluster runs on the data folder.

Reference:

## Checks

| check | passes if |
|---|---|
| a synced write | the median is below 10 ms, and the 99th percentile below 100 ms |
| disk space, memory, open files | they are enough for the topology |
| clocks | a time server sets them, and the hosts differ by under 0.5 s |
| round trip to each other host | it is below 20 ms |
| secrets | this host has each secret that it needs |
| file store | the folder or bucket for uploads works |
| push notifications | the libraries, key files and `contact` are usable; no service is called |
| users | `[public]` limits them, if other machines can reach `/me/` |
| backups | `zmqim up` can write to the folder of `[backup]`, and has restic and its variables |
| alerts | `zmqim up` has the addresses of `[alerts]`, and its last message has arrived |
| versions | all processes run the installed version |
| cluster | `zmqim status` shows no problem; each of its warnings adds a line `warning` |

With `TOPOLOGY`, run the command as the user of the service. The checks of other hosts, versions and
the cluster need a running cluster.

A topology without `[alerts]` only gets advice. So does a topology without the newest `defaults`:
the command prints a line for each thing that they would change. Advice does not change the exit
code.

Without `TOPOLOGY`, `--test-alert` uses the address that the running `zmqim up` has.

## The public address

With `--public` or a `domain`, the command does what an app does. Before the first start, it checks
only the name.

| check | finds |
|---|---|
| public name | a name without a DNS record |
| certificate | a closed port or a wrong certificate at any address of the name, or a failed renewal
  |
| login | a reverse proxy that does not forward `/me/`, or a name that leads to another cluster |
| socket | a wrong `advertise`, or a proxy that rejects WebSockets |
| upload | a proxy that rejects 2 MB, or a wrong `public_url` |
| backend's API | a proxy that forwards this API, or its port at a public address |

The command logs in as the user `zmqim-doctor`, so your webhook sees this user go online. The user
sends no message, and its file is deleted after a day. The requests come from this machine, so a
firewall may treat your users differently. For a private certificate authority, set `SSL_CERT_FILE`.

JSON:
  checks           list[object]        The checks.
  checks[].name    string              What was checked.
  checks[].found   string              The result.
  checks[].change  string              What to change. Empty if the check has passed.
  defaults         string              The topology's `defaults`, or empty.
  newer_defaults   list[NewerDefault]  What the newest `defaults` would change.

JSON object NewerDefault:
  release  string  The release whose defaults make the change.
  name     string  The setting as `table.key`, or the name of a behaviour that has no key.
  value    any     The new value.
  effect   string  The effect of the change.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any, Final

from zmqim.base.version import build_text
from zmqim.bus.messages import Role
from zmqim.commands.output.json_output import print_json
from zmqim.commands.parts.alert_checks import check_alerts, send_test, values_of
from zmqim.commands.parts.file_checks import check_file_store, check_pictures
from zmqim.commands.parts.notification_checks import check_service_key, contact_fault, services_of
from zmqim.commands.parts.public.checks import check_address
from zmqim.commands.parts.secret_checks import secrets_before_start, secrets_of_running
from zmqim.errors import EXIT_FAILED, EXIT_OK, DeadlinePassed, UsageError
from zmqim.gateway.notifications.services.libraries import missing_library
from zmqim.node.alerts.receivers import read_values
from zmqim.node.cluster import Running, ask_all, running_cluster
from zmqim.node.folders import DataFolder
from zmqim.node.machine_checks import Check, check_machine
from zmqim.node.nightly.readiness import (
    check_backup_disk,
    check_backups,
    check_restic_disk,
)
from zmqim.node.nightly.runner import QUESTION as BACKUP_QUESTION
from zmqim.node.public_address import PublicAddress, check_name, read_address
from zmqim.node.status.summary import reservation, troubles, version_notes
from zmqim.topology import DATA_FOLDER_DEFAULT, Topology, find, is_loopback, load
from zmqim.topology.defaults import Difference, newer_defaults
from zmqim.topology.notification_settings import ServiceSettings
from zmqim.topology.user_settings import UserFeature

CLOCK: Final = "clock"
WARNING: Final = "warning"
"""The name of a check that repeats a warning of `zmqim status`."""
ROUNDS: Final = 5
"""Number of requests for the time to each other host. The fastest response counts."""
ANSWER_MS_MAX: Final = 20.0
"""The round trip to another host should be below this time, because a message waits for two."""
CLOCK_MS_MAX: Final = 500
"""Maximum difference between the clocks of two hosts. When reached: `zmqim doctor` advises a time
server."""


def run(arguments: Mapping[str, Any]) -> int:
    """Send a test alert, check this machine for a TOPOLOGY before its first start, or check the
    running cluster. Print the checks. Return exit code 1 if any check has advice (`change`)."""
    if arguments["--test-alert"]:
        topology, checks = _test_alert(arguments)
    elif arguments["TOPOLOGY"]:
        topology = load(find(arguments["TOPOLOGY"]), key_needed=False)
        names = [host.name for host in topology.hosts]
        if len(names) > 1 and arguments["--host"] not in names:
            raise UsageError(f"Name the host that this machine is: --host {' or '.join(names)}.")
        here = topology.processes(arguments["--host"] or "")
        data = DataFolder(arguments["--data"] or topology.data_folder)
        data.check_access()
        checks = [
            *check_machine(topology, here, data.path, ()),
            *secrets_before_start(topology, arguments["--host"] or "", data.path),
            *check_file_store(topology, data.path),
            *check_pictures(topology),
            *check_public(topology),
            *check_evidence(topology),
            *check_backups(topology.backup, is_service=False),
            *check_backup_disk(topology, data),
            *check_restic_disk(topology, data),
            *check_alerts(topology, None),
            *[_service(one, reads_key=True) for one in services_of(topology, here)],
        ]
        if public := _public_address(arguments, topology):
            checks.append(check_name(public)[0])
    else:
        cluster = running_cluster(arguments["--data"] or DATA_FOLDER_DEFAULT)
        topology = cluster.topology()
        public = _public_address(arguments, topology)
        checks = _check_running(cluster, topology)
        if public:
            checks += check_address(public, cluster, topology)
    newer = newer_defaults(topology)
    if arguments["--json"]:
        facts = {"checks": [one._asdict() for one in checks], "defaults": topology.defaults}
        print_json(facts | {"newer_defaults": [one._asdict() for one in newer]})
    else:
        _show(checks, [] if arguments["--test-alert"] else newer)
    return EXIT_FAILED if any(one.change for one in checks) else EXIT_OK


def _test_alert(arguments: Mapping[str, Any]) -> tuple[Topology, list[Check]]:
    """Send a test alert with the settings of TOPOLOGY, or else with those of the running
    cluster."""
    if arguments["TOPOLOGY"]:
        topology = load(find(arguments["TOPOLOGY"]), key_needed=False)
        return topology, [send_test(topology, arguments["--host"] or "", read_values(topology))]
    cluster = running_cluster(arguments["--data"] or DATA_FOLDER_DEFAULT)
    topology = cluster.topology()
    return topology, [send_test(topology, cluster.host, values_of(cluster) or {})]


def _public_address(arguments: Mapping[str, Any], topology: Topology) -> PublicAddress | None:
    """Return the address at which users reach the chat: --public, or else the topology's domain.
    Return None without both."""
    given = arguments["--public"] or topology.domain
    return read_address(given) if given else None


def _show(checks: list[Check], newer: list[Difference]) -> None:
    """Print a line for each check, then what newer `defaults` would change, and last the advice of
    the failed checks."""
    width = max(len(one.name) for one in checks)
    for one in checks:
        result = "change" if one.change else "note" if one.name == WARNING else "ok"
        print(f"{result:<6}  {one.name:<{width}}  {one.found}")
    if newer:
        print("", *(f"{one}." for one in newer), sep="\n")
    changes = [one.change for one in checks if one.change]
    print()
    for change in changes:
        print(f"- {change}")
    if not changes:
        is_warned = any(one.name == WARNING for one in checks)
        print("The checks pass, but read the warnings." if is_warned else "Nothing needs a change.")


def _check_running(cluster: Running, topology: Topology) -> list[Check]:
    """Return the checks of this host while its cluster runs. The last one sums up `zmqim
    status`."""
    here = topology.processes(cluster.host)
    found = ask_all(cluster)
    gateways = [row["pid"] for row in found["processes"] if row["role"] == "gateway" and row["pid"]]
    problems = found["problems"]
    return [
        *check_machine(topology, here, cluster.data, gateways),
        *secrets_of_running(cluster),
        *check_file_store(topology, cluster.data),
        *check_pictures(topology),
        *check_public(topology),
        *check_evidence(topology),
        *[_service(one, reads_key=False) for one in services_of(topology, here)],
        *_backups_of_running(cluster),
        *check_backup_disk(topology, cluster.folder),
        *check_alerts(topology, values_of(cluster), cluster.supervisor().get("alert_faults", ())),
        _versions(found["processes"], build_text()),
        *_hosts(cluster, topology),
        *[Check(WARNING, one) for one in found["warnings"]],
        Check(
            "cluster",
            troubles(found) or f"nothing is wrong{reservation(found)}",
            f"`zmqim status` shows problems, the first one: {problems[0]}" if problems else "",
        ),
    ]


def _backups_of_running(cluster: Running) -> list[Check]:
    """Return the checks of [backup]. `zmqim up` runs them, because it makes the backups."""
    try:
        answer = cluster.ask_supervisor(f"{BACKUP_QUESTION} check")
    except (DeadlinePassed, UsageError):
        return []  # `zmqim up` is of an earlier release, or hangs, which another check reports.
    return [Check(*one) for one in answer.get("checks", ())]


def check_public(topology: Topology) -> list[Check]:
    """Check that users have limits if other machines can reach /me/, directly or by a proxy."""
    urls = [
        one.url
        for gateway in topology.gateways
        for one in gateway.listeners
        if one.serves_users and (topology.trusted_proxies or not is_loopback(one.host))
    ]
    if not urls:
        return []
    if topology.public is not None:
        return [Check("users", "[public] limits them")]
    change = (
        "One user can fill the disk, and write to all other users. Add the table [public] to the"
        " topology: docs/operate/public.md"
    )
    return [Check("users", f"{urls[0]} serves /me/ to other machines without limits", change)]


def check_evidence(topology: Topology) -> list[Check]:
    """Say whether abuse reports keep their evidence after the reported user erases the account.
    This applies only if users can both report and erase their accounts."""
    if not {UserFeature.REPORTS, UserFeature.ACCOUNT} <= set(topology.me.features):
        return []
    if days := topology.me.evidence_days:
        return [Check("reports", f"the evidence outlasts an own erasure for {days} days")]
    # This is the operator's choice. A `change` would fail the scripts that watch the exit code.
    advice = "we advise `evidence_days = 30` in [me]: docs/build/reports.md"
    return [Check("reports", f"a reported user can erase the evidence; {advice}")]


def _service(service: ServiceSettings, *, reads_key: bool) -> Check:
    """Check the library, the key and the contact of a push notification service, without calling
    it. `reads_key` is False for a running cluster, whose gateways check their keys themselves."""
    name = f"notifications: {service.name} {service.label}".rstrip()
    if fault := missing_library(service):
        return Check(name, "a library is missing", f"{fault}.")
    if reads_key and service.secret_file:
        try:
            check_service_key(service)
        except UsageError as error:
            return Check(name, "no usable key", f"{error.what} {error.hint}")
    if fault := contact_fault(service):
        return Check(name, "the contact has no public domain", fault)
    return Check(name, "not called; `zmqim notifications test UID` tries it")


def _versions(rows: list[Mapping[str, Any]], installed: str) -> Check:
    """Check that all processes run the same version, and that this is the `installed` one."""
    [*notes] = version_notes(rows)
    running = {row["version"] for row in rows if row["version"]}
    if notes:
        return Check("versions", ", ".join(sorted(running)), notes[0])
    if running and running != {installed}:
        return Check(
            "versions",
            f"{', '.join(running)} runs, {installed} is installed",
            "Run `zmqim restart --all`, so that the processes use the installed version.",
        )
    return Check("versions", installed)


def _hosts(cluster: Running, topology: Topology) -> list[Check]:
    """Measure the round trip and the clock offset to one router or storage of each other host. The
    fastest of ROUNDS answers counts. The offset assumes that the peer read its clock halfway
    through the round trip."""
    others = {
        process.host: process.name
        for process in topology.processes()
        if process.role is not Role.GATEWAY and process.host != cluster.host
    }
    if not cluster.host or not others:
        return []
    checks = []
    with cluster.bus() as bus:
        for host, name in others.items():
            bus.ask(CLOCK, names=[name])  # The first request also opens the connection.
            answers = []
            for _ in range(ROUNDS):
                began, wall_ms = time.perf_counter(), time.time() * 1_000
                answer = bus.ask(CLOCK, names=[name]).get(name, {})
                took_ms = (time.perf_counter() - began) * 1_000
                if "wall_ms" not in answer:
                    break  # Each further request would wait for two seconds.
                answers.append((took_ms, answer["wall_ms"] - wall_ms - took_ms / 2))
            checks.append(check_host(host, name, *min(answers, default=(None, 0))))
    return checks


def check_host(host: str, name: str, took_ms: float | None, ahead_ms: float) -> Check:
    """Judge how fast the process `name` of another host answered, and how far its clock is ahead.
    `took_ms` is None if it did not answer."""
    title = f"host {host}"
    if took_ms is None:
        return Check(
            title,
            f"{name} gives no answer",
            f"Check whether {name} runs, and whether the network and the firewalls let this host"
            f" reach it.",
        )
    found = f"round trip to {name} {took_ms:.1f} ms, clocks differ by {abs(ahead_ms):.0f} ms"
    if abs(ahead_ms) > CLOCK_MS_MAX:
        place = "ahead of" if ahead_ms > 0 else "behind"
        seconds = abs(ahead_ms) / 1_000
        change = (
            f"The clock of {host} is {seconds:.1f} s {place} the clock of this host: let a time"
            " server set both."
        )
    elif took_ms > ANSWER_MS_MAX:
        change = (
            f"The round trip to {host} is above {ANSWER_MS_MAX:.0f} ms, and a message can wait for"
            " two round trips: connect the hosts by a faster network, or give the processes there"
            ' more processor time. See "The network" in docs/operate/sizing.md.'
        )
    else:
        change = ""
    return Check(title, found, change)
