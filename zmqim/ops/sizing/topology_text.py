"""Writes the commented topology of `zmqim init`."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from textwrap import indent
from typing import Final, NamedTuple

from zmqim.ops.sizing.machine import Machine
from zmqim.ops.sizing.process_counts import ProcessCounts, process_counts_for, router_hosts
from zmqim.topology import defaults

_PARTITIONS_MIN: Final = 32

_HEAD: Final = """\
# `zmqim init` sized this topology for {place} with {machine}.
# docs/reference/topology.md explains each key, and docs/operate/sizing.md the numbers.
# To change a running cluster, edit this file and run `zmqim apply FILE`.

# These three keys are fixed once the cluster has data.
cluster = "chat"
id = "{cluster_id}"
partitions = {partitions}

# The values that this release advises. They stay the same after an upgrade. A key below wins.
{defaults}

# Copies of each message. Three replicas on three hosts survive the loss of any host.
replicas = {replicas}
{teams}{behind_caddy}
# The processes talk to each other on this port and the next ones. Each process takes two.
bus_port = 5600

# To serve metrics to Prometheus, uncomment this line: docs/operate/monitor.md
# metrics = "{metrics_host}:5300"

[data]
folder = "{data_folder}"      # relative to where `zmqim up` is started

[me]                       # what users may do without a backend: docs/build/groups.md
features = ["profiles", "groups", "members", "settings", "blocks", "joining", "reports", \
"account", "last_seen", "stop"]
# To let a bot stream its answers with its own token, uncomment this line.
# stream_uids = ["echo"]

[public]                   # limits that people never meet, and scripts do: docs/operate/public.md
# To let a bot send more than a person, uncomment this line.
# exempt_uids = ["echo"]
# To let users write into live rooms, uncomment this line.
# channel_types = ["person", "group", "live"]

[search]                   # remove this line to save the disk space and time of the index

{files}
# zmqim keeps all messages. To delete old messages, uncomment these two lines.
# [retention]
# days = 365
{care}"""

_BACKUP: Final = """\
[backup]                   # every night, with the secrets: docs/operate/backup.md
folder = "/var/backups/zmqim"
at = "04:00"
keep = 7
"""
_RESTIC: Final = """\
restic = true              # RESTIC_REPOSITORY and RESTIC_PASSWORD name the repository
send_minutes = 5           # a lost site loses about this time, and not a day
"""
ALERTS_FOLDER: Final = "/etc/zmqim/alerts"
_ALERTS: Final = """\
[alerts]                   # tells a person of problems: docs/operate/monitor.md
format = "{format}"
url_file = "{folder}/url"
heartbeat_file = "{folder}/heartbeat"
"""

_TEAMS: Final = """\
# Each storage shares its partitions with only a few others: docs/operate/resize.md
storage_teams = true
"""

_BEHIND_CADDY: Final = """
# `zmqim render` puts Caddy in front of the gateway, with a certificate for this name. Caddy tells
# the gateway the address of each client: docs/start/one-server.md
domain = "{domain}"
trusted_proxies = ["127.0.0.1"]
"""

_LOCAL_FILES: Final = """\
[files]                    # pictures and files, in the data folder: docs/operate/files.md
"""

_SHARED_FILES: Final = """\
# Several hosts keep pictures and files in an S3 bucket: docs/operate/files.md
# [files]
# bucket = "chat"
# endpoint = "https://s3.us-east-1.amazonaws.com"
# secret_file = "/etc/zmqim/s3.keys"
"""

_LOCAL_GATEWAY: Final = """\
# The gateway holds the clients. Its workers share its ports, and each worker uses one core.
[[gateway]]
name = "gateway-1"
workers = {workers}
listeners = [
    # Only this machine reaches 127.0.0.1. To let other machines in, uncomment these two lines.
    # {{ url = "wkproto://0.0.0.0:5110", advertise = "chat.example.com:5110" }},
    # {{ url = "ws://0.0.0.0:5210", advertise = "ws://chat.example.com:5210" }},
    "wkproto://127.0.0.1:5100",                     # SDKs over TCP
    "ws://127.0.0.1:5200",                          # SDKs over WebSocket
    {{ url = "http://127.0.0.1:5001", me = true }},   # backends, the console and the demo chat
]
"""

_PUBLIC_SERVER: Final = """\
[jwt]                      # your backend logs its users in: docs/build/jwt.md
algorithms = ["HS256"]
issuer = "app"
audience = "chat"
generate_secret = true     # `zmqim keys jwt` prints the secret

[notifications.webpush]    # for browsers whose users switch it on: docs/operate/notifications.md
contact = "https://{domain}"

# The gateway holds the clients. Its workers share its ports, and each worker uses one core.
[[gateway]]
name = "gateway-1"
workers = {workers}
listeners = [
    # Caddy opens these two to the internet. cors_origins names the web pages that show the chat.
    {{ url = "ws://127.0.0.1:5200", advertise = "wss://{domain}/im" }},
    {{ url = "http://127.0.0.1:5002", me_only = true, cors_origins = {origins} }},
    # Only this machine reaches these two.
    "wkproto://127.0.0.1:5100",                     # SDKs over TCP
    {{ url = "http://127.0.0.1:5001", me = true }},   # backends and the console
    # For a backend in your private network, uncomment this line, with this server's address there.
    # "http://10.0.0.1:5003",
]
"""

_ABOUT_GATEWAYS: Final = """\
# A gateway holds clients. Its workers share its ports, and each worker uses one core.
# `advertise` is the address that clients get from /route.
# Only a host itself reaches its HTTP API, so a console shows only that host's clients and dead
# letters. To let in backends and the other gateways, replace 127.0.0.1 with the host's address.
# docs/operate/secure.md adds TLS."""

_ABOUT_TLS_GATEWAYS: Final = """\
# A gateway holds clients. Its workers share its ports, and each worker uses one core.
# Port 443 serves users' own calls and their files. Port 5444 is for backends and the console.
# cors_origins on port 443 names the web pages of other origins that may call: docs/build/me.md"""

_GATEWAY: Final = """\
[[gateway]]
name = "gateway-{number}"
host = "host-{number}"
workers = {workers}
listeners = [
{listeners}\
    {{ url = "http://127.0.0.1:5001", me = true }},
]
"""

_PLAIN_LISTENERS: Final = """\
    {{ url = "wkproto://{any_address}:5100", advertise = "{address}:5100" }},
    {{ url = "ws://{any_address}:5200", advertise = "ws://{address}:5200" }},
"""

_TLS_LISTENERS: Final = """\
    {{ url = "wkproto+tls://{any_address}:5100", advertise = "{address}:5100", {files} }},
    {{ url = "wss://{any_address}:5200", advertise = "wss://{address}:5200", {files} }},
    {{ url = "https://{any_address}:443", me_only = true, cors_origins = {origins}, {files} }},
    {{ url = "https://{any_address}:5444", {files} }},
"""
_TLS_FILES: Final = 'tls_cert = "/etc/zmqim/fullchain.pem", tls_key = "/etc/zmqim/privkey.pem"'


class NewCluster(NamedTuple):
    """A new cluster of equal machines."""

    machine: Machine
    addresses: Sequence[str]
    """The hosts. Empty for a cluster that only this machine reaches."""
    domain: str = ""
    """The name under which clients reach all hosts with TLS. Empty for listeners without TLS."""
    origins: Sequence[str] = ()
    """The origins of the web pages that show the chat."""
    restic: bool = False
    """True if the backups go to a repository of restic."""
    alerts: str = ""
    """The format of alerts. Empty for none."""

    @property
    def is_behind_caddy(self) -> bool:
        """True for one public server, whose certificate Caddy gets."""
        return bool(self.domain) and not self.addresses

    @property
    def replicas(self) -> int:
        """The number of replicas: 3 with three or more hosts, or else 1. Two replicas survive no
        loss, and neither do three on one disk."""
        return 3 if len(self.addresses) >= 3 else 1

    @property
    def counts(self) -> ProcessCounts:
        """The numbers of gateway workers, routers and storage nodes on each machine."""
        return process_counts_for(self.machine, self.replicas)

    @property
    def hosts(self) -> int:
        """Number of machines."""
        return max(len(self.addresses), 1)

    @property
    def router_hosts(self) -> list[int]:
        """The hosts that get routers, counted from 0."""
        return router_hosts(self.counts, self.hosts)

    @property
    def processes(self) -> int:
        """Number of processes on all hosts."""
        workers, routers, storages = self.counts
        return (workers + storages) * self.hosts + routers * len(self.router_hosts)

    @property
    def partitions(self) -> int:
        """A power of two that lets each storage node lead a partition."""
        storages = self.counts.storages * self.hosts
        return max(_PARTITIONS_MIN, 1 << (storages - 1).bit_length())


def topology_text(cluster: NewCluster, cluster_id: str, data_folder: str = "zmqim-data") -> str:
    """Return the topology file of a new cluster."""
    head = _HEAD.format(
        place="hosts" if len(cluster.addresses) > 1 else "a machine",
        machine=cluster.machine,
        cluster_id=cluster_id,
        defaults=defaults.LINE,
        data_folder=data_folder,
        metrics_host="127.0.0.1" if cluster.is_behind_caddy else "0.0.0.0",
        files=_SHARED_FILES if len(cluster.addresses) > 1 else _LOCAL_FILES,
        partitions=cluster.partitions,
        replicas=cluster.replicas,
        care="".join(f"\n{table}" for table in _care(cluster)),
        teams=_TEAMS if cluster.replicas > 1 else "",
        behind_caddy=_BEHIND_CADDY.format(domain=cluster.domain) if cluster.is_behind_caddy else "",
    )
    parts = [
        head,
        *_hosts_and_gateways(cluster),
        "# A router passes requests to the storages, and pushes to the gateways.",
        *_processes(cluster, "router", cluster.counts.routers, cluster.router_hosts),
        "# A storage keeps its share of the partitions in a folder of its own.",
        *_processes(cluster, "storage", cluster.counts.storages, range(cluster.hosts)),
    ]
    return "\n".join(parts)


def _care(cluster: NewCluster) -> Iterator[str]:
    """Yield `[backup]` and `[alerts]`. A cluster with a domain gets an unused table commented
    out."""
    if cluster.restic:
        yield _BACKUP + _RESTIC
    elif cluster.is_behind_caddy:
        yield _BACKUP + _commented(_RESTIC)
    elif cluster.domain:
        yield _commented(_BACKUP + _RESTIC)
    if cluster.alerts:
        yield _ALERTS.format(format=cluster.alerts, folder=ALERTS_FOLDER)
    elif cluster.domain:
        yield _commented(_ALERTS.format(format="slack", folder=ALERTS_FOLDER))


def _commented(lines: str) -> str:
    return indent(lines, "# ")


def _hosts_and_gateways(cluster: NewCluster) -> Iterator[str]:
    """Yield the topology's parts for hosts and gateways: those of a public server behind Caddy, of
    a local machine, or a host and a gateway for each address."""
    workers, origins = cluster.counts.workers, json.dumps(list(cluster.origins))
    if cluster.is_behind_caddy:
        yield _PUBLIC_SERVER.format(workers=workers, domain=cluster.domain, origins=origins)
        return
    if not cluster.addresses:
        yield _LOCAL_GATEWAY.format(workers=workers)
        return
    yield "# The hosts reach each other's bus ports at these addresses."
    for number, address in enumerate(cluster.addresses, 1):
        yield f'[[host]]\nname = "host-{number}"\naddress = "{address}"\n'
    yield _ABOUT_TLS_GATEWAYS if cluster.domain else _ABOUT_GATEWAYS
    for number, address in enumerate(cluster.addresses, 1):
        any_address, shown = ("[::]", f"[{address}]") if ":" in address else ("0.0.0.0", address)
        listeners = (_TLS_LISTENERS if cluster.domain else _PLAIN_LISTENERS).format(
            any_address=any_address,
            address=cluster.domain or shown,
            files=_TLS_FILES,
            origins=origins,
        )
        yield _GATEWAY.format(number=number, workers=workers, listeners=listeners)


def _processes(cluster: NewCluster, kind: str, count: int, hosts: Sequence[int]) -> Iterator[str]:
    """Yield the tables of `count` processes for each of these hosts."""
    for at in range(count * len(hosts)):
        host = f'host = "host-{hosts[at // count] + 1}"\n' if cluster.addresses else ""
        yield f'[[{kind}]]\nname = "{kind}-{at + 1}"\n{host}'
