"""Check a topology file, and show what it describes.

Usage:
  zmqim check TOPOLOGY

Options:
  -h --help  Show this.

TOPOLOGY is a path, or the name of a topology that comes with zmqim. If the file has faults, the
command prints each one with its line and key, and ends with exit code 2. Faults of certificates are
notes, because the certificates may be on other machines.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from datetime import UTC, datetime

from rich.table import Table

from zmqim.commands.output.tables import print_table
from zmqim.errors import EXIT_OK, UsageError
from zmqim.gateway.listeners.certificate import CertificateFiles
from zmqim.meta.zone_warnings import quick_zone_warnings
from zmqim.ring.guarantee import guarantee, warnings
from zmqim.topology import (
    API_KEY_VARIABLE,
    Gateway,
    Process,
    Storage,
    Topology,
    check_api_key,
    find,
    given_api_key,
    load,
)


def run(arguments: Mapping[str, str]) -> int:
    """Read the file, and print its processes, its guarantee and its notes."""
    path = find(arguments["TOPOLOGY"])
    if given := given_api_key():
        check_api_key(given, API_KEY_VARIABLE)
    topology = load(path, key_needed=False)
    table = Table(box=None, pad_edge=False)
    for heading in ("process", "role", "host", "bus", "more"):
        table.add_column(heading)
    for process in topology.processes():
        table.add_row(
            process.name, process.role.name.lower(), process.host, process.address, _more(process)
        )
    print_table(table)
    print(f"{topology.partitions} partitions; {guarantee(topology)}.")
    notes = *warnings(topology), *quick_zone_warnings(topology), *topology.notes()
    for note in (*notes, *_about_certificates(topology)):
        print(f"Note: {note}.")
    print(f"{path}: no faults")
    return EXIT_OK


def _about_certificates(topology: Topology) -> Iterator[str]:
    """Yield a sentence for each certificate that does not work on this machine, or not for long."""
    for gateway in topology.gateways:
        for listener in gateway.listeners:
            if listener.has_tls:
                name = f"{listener.url} of {gateway.name}"
                try:
                    certificate = CertificateFiles(dict(listener.settings)).load()
                except UsageError as error:
                    yield f"{name} cannot start here: {error.what.removesuffix('.')}"
                    continue
                if problem := certificate.problem(datetime.now(UTC)):
                    yield f"the certificate of {name} {problem}"
                if doubt := certificate.doubt(listener.advertised_host):
                    yield f"the certificate of {name} {doubt}"


def _more(process: Process) -> str:
    if isinstance(process, Gateway):
        return " ".join(listener.url for listener in process.listeners)
    if isinstance(process, Storage):
        return f"zone {process.zone}, weight {process.weight}"
    return ""
