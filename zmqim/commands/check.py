"""Validate a topology file, and show what it describes.

Usage:
  zmqim check TOPOLOGY [--host NAME] [--data DIR] [--json]
  zmqim check --schema

Options:
  --host NAME  Look only for the secrets that this host of the topology needs.
  --data DIR   Look for secrets in this data folder, not in the folder that the topology specifies.
  --json       Print the result as JSON.
  --schema     Print the JSON Schema of topology files, with which editors complete and check keys.
  -h --help    Show this help.

TOPOLOGY is a path, or the name of a topology that comes with zmqim. The command prints each error
with its line and key.

A warning names a secret or certificate because of which `zmqim up` would not start on this machine,
or could send no alert. Warnings do not change the exit code, because the cluster may run on other
machines.

Examples:
  zmqim check topology.toml
  zmqim check --schema > topology.schema.json

Exit codes:
  0  The file is valid, even if there are warnings.
  2  The file has errors, or has no such host.

Reference:

## The output

The command prints the processes with their ports, the durability guarantee, the values of each
table, and the secrets. [Configuration](../topology.md) describes each key.

If the topology lacks the newest [`defaults`](../defaults.md), the command prints a line for each
thing that they would change:

```console
$ zmqim check topology.toml | grep With
With defaults = "0.7", a socket closes when its JWT expires ([jwt] disconnect_at_expiry = true).
```

JSON:
  file                   string              The path of the topology file.
  cluster                string              The name of the cluster.
  partitions             integer             The number of partitions.
  replicas               integer             The number of replicas.
  guarantee              string              The failures that an acknowledged message survives.
  processes              list[object]        The processes.
  processes[].name       string              The name of the process.
  processes[].role       string              `gateway`, `router` or `storage`.
  processes[].host       string              Its host.
  processes[].bus        string              Its address on the bus.
  processes[].listeners  list[string]        The URLs of a gateway's listeners.
  metrics                string              The address of the metrics, or empty.
  tables                 map[any]            The keys and values of each table. A table that is off
                                             is null.
  secrets                list[object]        The secrets that the topology uses.
  secrets[].name         string              The name of the secret.
  secrets[].place        string              Its file or variable.
  secrets[].hosts        list[string]        The hosts that need it.
  secrets[].required     boolean             True if the start needs it.
  secrets[].found        boolean             True if this machine has it.
  words                  integer?            The number of entries in the word filter. Null without
                                             a list of words.
  defaults               string              The topology's `defaults`, or empty.
  newer_defaults         list[NewerDefault]  What the newest `defaults` would change.
  notes                  list[string]        Remarks that stop no start, such as doubts about the
                                             JWT secret, or a missing address for alerts.
  warnings               list[string]        The reasons why `zmqim up` would not start on this
                                             machine.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from functools import partial
from typing import Any

from rich.table import Table

from zmqim.base.formats.toml_tables import did_you_mean
from zmqim.commands.output.json_output import print_json
from zmqim.commands.output.tables import print_table
from zmqim.commands.parts.notification_checks import library_warnings
from zmqim.commands.parts.start_checks import (
    check_hook_secrets,
    check_search,
    check_words,
    hooks_of,
    jwt_warnings,
)
from zmqim.commands.parts.topology_tables import tables_of
from zmqim.errors import EXIT_OK, UsageError
from zmqim.gateway.listeners.certificate import CertificateFiles
from zmqim.node.bus_keys import read_bus_keys
from zmqim.node.folders import DataFolder, api_key_path, read_api_key
from zmqim.replication.meta.zone_warnings import quick_zone_warnings
from zmqim.topology import (
    API_KEY_VARIABLE,
    Gateway,
    Listener,
    Process,
    Storage,
    Topology,
    check_api_key,
    find,
    given_api_key,
    load,
)
from zmqim.topology.defaults import newer_defaults
from zmqim.topology.loading import SCHEMA_FILE
from zmqim.topology.ring.guarantee import guarantee, warnings
from zmqim.topology.secrets import API_KEY, BUS_KEY, Secret, alert_warnings, secrets_in


def run(arguments: Mapping[str, Any]) -> int:
    """Read the file, and print its processes, tables and secrets, with notes and warnings.

    `refusals` are the reasons why `zmqim up` would not start on this machine. `words` is the word
    list of [public], and `doubts` are warnings about the JWT secret and the alerts.
    """
    if arguments.get("--schema"):
        print(SCHEMA_FILE.read_text("utf-8"), end="")
        return EXIT_OK
    path = find(arguments["TOPOLOGY"])
    if given := given_api_key():
        check_api_key(given, API_KEY_VARIABLE)
    topology = load(path, key_needed=False)
    host, names = arguments["--host"] or "", [one.name for one in topology.hosts]
    if host and host not in names:
        raise UsageError(f"The topology has no host {host!r}{did_you_mean(host, names)}.")
    data = DataFolder(arguments["--data"] or topology.data_folder)
    secrets = secrets_in(topology, host)
    notes = [*warnings(topology), *quick_zone_warnings(topology), *topology.notes()]
    notes += [*_about_certificates(topology, host)]
    notes += library_warnings(topology, topology.processes(host))
    refusals = list(dict.fromkeys(_refusals(topology, host, data, secrets)))
    words = None
    try:
        words = check_words(topology, topology.processes(host))
    except UsageError as error:
        refusals.append(error.what)
    notes += words.notes if words else []
    doubts = jwt_warnings(topology, topology.processes(host), data.path)
    doubts += (unheard := alert_warnings(topology))
    if arguments["--json"]:
        notes += doubts
        notes += words.warnings if words else []
        facts = {
            "file": str(path),
            "cluster": topology.cluster,
            "partitions": topology.partitions,
            "replicas": topology.replicas,
            "guarantee": guarantee(topology),
            "processes": [_facts_of_process(one) for one in topology.processes()],
            "metrics": topology.metrics,
            "tables": tables_of(topology),
            "secrets": [_facts_of_secret(one, data) for one in secrets],
            "words": len(words.words) if words else None,
            "defaults": topology.defaults,
            "newer_defaults": [one._asdict() for one in newer_defaults(topology)],
        }
        print_json(facts | {"notes": notes, "warnings": refusals})
        return EXIT_OK
    _print_processes(topology)
    print(f"{topology.partitions} partitions; {guarantee(topology)}.")
    _print_tables(topology)
    _print_secrets(secrets, data)
    if words:
        print(*words.lines, sep="\n")
    for difference in newer_defaults(topology):
        print(f"{difference}.")
    for note in notes:
        print(f"Note: {note}.")
    for doubt in doubts:
        print(f"Warning: {doubt}.")
    for refusal in refusals:
        print(f"Warning: {refusal}")
    then = ", but `zmqim up` would refuse to start on this machine" if refusals else ""
    then = then or (", but no alert can be sent from this machine" if unheard else "")
    print(f"{path}: no faults{then}")
    return EXIT_OK


def _about_certificates(topology: Topology, host: str) -> Iterator[str]:
    """Yield a note for each certificate that clients would reject, now or soon."""
    for name, listener in _tls_listeners(topology, host):
        with suppress(UsageError):  # `_refusals` names this certificate.
            certificate = CertificateFiles(dict(listener.settings)).load()
            if problem := certificate.problem(datetime.now(UTC)):
                yield f"the certificate of {name} {problem}"
            if doubt := certificate.doubt(listener.advertised_host):
                yield f"the certificate of {name} {doubt}"


def _tls_listeners(topology: Topology, host: str) -> Iterator[tuple[str, Listener]]:
    """Yield each listener with TLS on `host`, or on all hosts if that is empty, with a name for
    messages."""
    for gateway in topology.gateways:
        for listener in gateway.listeners:
            if listener.has_tls and host in ("", gateway.host):
                yield f"{listener.url} of {gateway.name}", listener


def _refusals(
    topology: Topology, host: str, data: DataFolder, secrets: Sequence[Secret]
) -> Iterator[str]:
    """Run the checks of `zmqim up` that need no port and no stored data. Yield each error."""
    processes = topology.processes(host)
    needed = {one.kind for one in secrets if one.is_required or _is_found(one, data)}
    if API_KEY in needed:
        yield from _refusal(lambda: read_api_key(api_key_path(topology, data)))
    if BUS_KEY in needed:
        yield from _refusal(partial(read_bus_keys, topology, data))
    for hook in hooks_of(topology, processes):
        yield from _refusal(partial(check_hook_secrets, [hook]))
    yield from _refusal(partial(check_search, topology, processes))
    for name, listener in _tls_listeners(topology, host):
        for what in _refusal(CertificateFiles(dict(listener.settings)).load):
            yield f"{name} cannot start here: {what}"


def _refusal(check: Callable[[], object]) -> Iterator[str]:
    """Run `check`, and yield its error message if it raises UsageError."""
    try:
        check()
    except UsageError as error:
        yield error.what


def _is_found(secret: Secret, data: DataFolder) -> bool:
    """Return True if this machine has the secret, and it is readable and not empty."""
    try:
        return bool(secret.content(data.path))
    except UsageError:
        return False


def _facts_of_process(process: Process) -> dict[str, object]:
    listeners = process.listeners if isinstance(process, Gateway) else ()
    return {
        "name": process.name,
        "role": process.role.name.lower(),
        "host": process.host,
        "bus": process.address,
        "listeners": [one.url for one in listeners],
    }


def _facts_of_secret(secret: Secret, data: DataFolder) -> dict[str, object]:
    return {
        "name": secret.name,
        "place": secret.place(data.path),
        "hosts": secret.hosts,
        "required": secret.is_required,
        "found": _is_found(secret, data),
    }


def _print_processes(topology: Topology) -> None:
    table = Table("process", "role", "host", "bus", "more", box=None, pad_edge=False)
    for process in topology.processes():
        table.add_row(
            process.name, process.role.name.lower(), process.host, process.address, _more(process)
        )
    print_table(table)


def _more(process: Process) -> str:
    """Return the text of the column "more": a gateway's listeners, or a storage's zone and
    weight."""
    if isinstance(process, Gateway):
        return " ".join(listener.url for listener in process.listeners)
    if isinstance(process, Storage):
        return f"zone {process.zone}, weight {process.weight}"
    return ""


def _print_tables(topology: Topology) -> None:
    """Print each optional table of the topology on one line, with its non-empty values, or
    "off"."""
    print(f"\nmetrics: {topology.metrics or 'off'}")
    print(f"defaults: {topology.defaults or 'none'}")
    for name, values in tables_of(topology).items():
        pairs = [
            f"{key} = {json.dumps(value, ensure_ascii=False)}"
            for key, value in (values or {}).items()
            if value not in ("", ())
        ]
        print(f"[{name}] {'off' if values is None else ', '.join(pairs)}")


def _print_secrets(secrets: Sequence[Secret], data: DataFolder) -> None:
    print()
    for secret in secrets:
        is_found = _is_found(secret, data)
        if is_found or secret.is_required:
            state = "found" if is_found else "missing"
            print(f"{secret.kind.title}: {secret.place(data.path)} ({state})")
