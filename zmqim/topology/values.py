"""The values of a topology, which never change while a process runs.

`Topology` also declares the top keys and the tables of the file (`zmqim.topology.declarations`).
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from hashlib import blake2b
from typing import Final
from urllib.parse import urlsplit

from zmqim import limits
from zmqim.base.formats.toml_tables import Table, did_you_mean
from zmqim.base.system.published import from_outside
from zmqim.errors import UsageError
from zmqim.ids import ClusterId, NodeName, Role, gateway_of
from zmqim.releases import V0_2, V0_3, V0_4, V0_5, V0_7, V0_8, WITH_DEFAULTS
from zmqim.topology import http_settings, webhook_settings
from zmqim.topology.alert_settings import AlertSettings
from zmqim.topology.backup_settings import BackupSettings
from zmqim.topology.behaviours import Behaviours
from zmqim.topology.chat_settings import (
    ChatSettings,
    RetentionSettings,
    SearchSettings,
    read_retention_days,
    read_search_fields,
)
from zmqim.topology.declarations import (
    GATEWAYS,
    NAME_CHECK,
    STORAGES,
    flag,
    number,
    read_table,
    section,
    string,
    strings,
)
from zmqim.topology.file_settings import FileSettings
from zmqim.topology.layout import FIRST_VERSION, Layout
from zmqim.topology.limit_settings import Limits
from zmqim.topology.notification_settings import NotificationSettings, read_notifications
from zmqim.topology.public_settings import PublicSettings
from zmqim.topology.reminder_settings import ReminderSettings
from zmqim.topology.urls import TLS_SCHEMES
from zmqim.topology.user_settings import JwtSettings, MeSettings
from zmqim.topology.webhook_settings import DatasourceSettings, HookSettings

_ANY_IPV4: Final = re.compile(r"(0x)?0+(\.(0x)?0+){0,3}", re.IGNORECASE)
"""The forms that the C library reads as 0.0.0.0."""

DATA_FOLDER_DEFAULT: Final = "zmqim-data"
WORKERS_MAX: Final = 99
"""Maximum number of workers per gateway. When reached: the topology is rejected. Topic: cluster."""


def _check_host_address(address: str) -> str:
    """An address with exactly one colon has a port."""
    if address.count(":") != 1 and not re.search(r"[/\s]", address):
        return ""
    return (
        f"{address!r} is not the address of a machine: an IP address or a name, "
        "without tcp:// and port"
    )


@dataclass(frozen=True, slots=True)
class Host:
    """Describes a machine of the cluster.

    Without this table there is one host, `localhost`, with the address `127.0.0.1`.
    """

    name: str = string(V0_2, required=True, check=NAME_CHECK)
    """The host's name, for the key `host` of a process and for `zmqim up --host`."""
    address: str = string(V0_2, required=True, check=_check_host_address)
    """The IP address or DNS name at which the other hosts reach this host, without a port.

    Open connections need no DNS. While a connection is down, zmqim resolves the name with pauses of
    0.1 to 4 s, and follows a changed address. If the DNS is slow or silent, zmqim uses the last
    address. If the host's own record is missing or stale, `zmqim up` waits up to 120 s, and then
    ends with exit code 5.
    """


@dataclass(frozen=True, slots=True)
class Listener:
    """An address at which a gateway accepts clients, or the address of a webhook. `scheme` names
    the plug-in for the protocol."""

    scheme: str
    host: str
    port: int
    advertise: str
    """The address that clients get from `/route`. By default this is the URL itself."""
    path: str = ""
    settings: tuple[tuple[str, str], ...] = ()
    """Further keys of the listener's table, for its plug-in."""

    @property
    def url(self) -> str:
        """The URL in the topology. Only the URL of a webhook has a path."""
        host = f"[{self.host}]" if ":" in self.host else self.host
        return f"{self.scheme}://{host}:{self.port}{self.path}"

    @property
    def advertised_host(self) -> str:
        """The host in `advertise`. Empty if `advertise` is not an address."""
        return host_in(self.advertise)

    @property
    def address_for_clients(self) -> str:
        """The address that clients should use: `advertise` if the topology sets it. Otherwise the
        URL, with the outside port if a container publishes it."""
        return from_outside(self.url) if self.advertise == self.url else self.advertise

    @property
    def local_address(self) -> str:
        """The ``host:port`` at which programs on the same machine reach the listener."""
        host = "127.0.0.1" if is_any_address(self.host) else self.host
        return f"[{host}]:{self.port}" if ":" in host else f"{host}:{self.port}"

    @property
    def plain_scheme(self) -> str:
        """The scheme without TLS: `ws` for `wss`."""
        return TLS_SCHEMES.get(self.scheme, self.scheme)

    @property
    def has_tls(self) -> bool:
        """True if the listener encrypts its connections with a certificate of the topology."""
        return "tls_cert" in dict(self.settings)

    @property
    def needs_key(self) -> bool:
        """True unless the topology switches off the API key of this HTTP listener."""
        return dict(self.settings).get("key") != "no"

    @property
    def serves_backends(self) -> bool:
        """True if this is an HTTP listener that serves more than the endpoints under /me/."""
        return self.plain_scheme == "http" and "me_only" not in dict(self.settings)

    @property
    def serves_users(self) -> bool:
        """True if the listener serves the endpoints under /me/."""
        return any(key in ("me", "me_only") for key, _ in self.settings)

    @property
    def has_pages(self) -> bool:
        """True if this is an HTTP listener for backends that also serves zmqim's web pages, as it
        does unless `pages` is false."""
        return self.serves_backends and dict(self.settings).get("pages") != "no"

    @property
    def connects(self) -> bool:
        """True for a webhook, which connects to an application instead of accepting clients."""
        return self.scheme == webhook_settings.SCHEME


@dataclass(frozen=True, slots=True)
class Process:
    """One process of the cluster. `Gateway` and `Storage` have further fields."""

    name: NodeName
    role: Role
    host: str
    bus_host: str
    bus_port: int

    @property
    def address(self) -> str:
        """The address of the process's ROUTER socket."""
        return f"tcp://{self.bus_host}:{self.bus_port}"

    @property
    def pub_address(self) -> str:
        """The address of the process's PUB socket, which has the next port."""
        return f"tcp://{self.bus_host}:{self.bus_port + 1}"


@dataclass(frozen=True, slots=True)
class RouteAddresses:
    """Sets addresses that `/route` gives to clients as you write them.

    A missing address comes from the `advertise` of the gateway's listeners. In this example, a
    reverse proxy adds TLS, and other clients still use `ws://`:

    ```toml
    route = { ws_addr = "ws://chat.example.com:5200", wss_addr = "wss://chat.example.com/ws" }
    ```
    """

    tcp_addr: str = string(V0_3)
    """The address for SDKs over TCP."""
    ws_addr: str = string(V0_3)
    """The address for WebSocket without TLS."""
    wss_addr: str = string(V0_3)
    """The address for WebSocket with TLS."""
    intranet_tcp_addr: str = string(V0_3)
    """The TCP address for `/route?intranet=1`."""

    def covers(self, listener: Listener) -> bool:
        """Return True if clients get one of these addresses in place of the listener's own.
        `wkproto` is the binary protocol over TCP."""
        if listener.plain_scheme == "wkproto":
            return bool(self.tcp_addr)
        return bool({"ws": self.ws_addr, "wss": self.wss_addr}.get(listener.scheme))


@dataclass(frozen=True, slots=True)
class Gateway(Process):
    """A gateway, which holds client connections, or one of its workers.

    A gateway without workers is one process. Otherwise only its workers are processes. They have
    the same listeners, and the bus knows each worker as a gateway of its own.
    """

    listeners: tuple[Listener, ...]
    route: RouteAddresses = RouteAddresses()
    workers: tuple[Gateway, ...] = ()
    worker: int = 0
    """The number of a worker, from 1. A gateway has 0."""


@dataclass(frozen=True, slots=True)
class Storage(Process):
    """A process that stores partitions. Storages with the same `zone` can fail together. With twice
    the `weight`, a storage gets about twice as many partitions."""

    zone: str
    weight: int
    has_zone: bool = field(default=True, compare=False)
    """False if the file names no zone, so that `zone` is the name of the host."""

    @property
    def is_leaving(self) -> bool:
        """True if the topology file no longer names the storage. The storage is moving
        its data to the other storages."""
        return self.weight == 0


@dataclass(frozen=True, slots=True)
class DataSettings:
    """Sets the place of a host's data."""

    folder: str = string(V0_2, DATA_FOLDER_DEFAULT)
    """The data folder. A relative path begins at the folder in which `zmqim up` starts.

    The data does not move when you change this key. Move it yourself between `zmqim down` and the
    next `zmqim up`.
    """


def _read_partitions(root: Table, key: str) -> int:
    count = root.integer(key, limits.PARTITIONS_DEFAULT, 1, limits.PARTITIONS_MAX)
    if count & (count - 1):
        root.fault(key, f"{count} is not a power of two")
    return count


def _read_metrics(root: Table, key: str) -> str:
    address = root.text(key, "")
    found = re.fullmatch(r"(?:tcp://)?(\[[0-9a-fA-F:.]+\]|[^:/\s]+):(\d{1,5})", address)
    if address and not (found and 1 <= int(found[2]) <= 65_535):
        root.fault(key, f"{address!r} is not an address: write HOST:PORT")
        return ""
    return address.removeprefix("tcp://")


def _check_network(network: str) -> str:
    try:
        ipaddress.ip_network(network, strict=False)
    except ValueError:
        return f"{network!r} is neither an IP address nor a network such as 10.0.0.0/8"
    return ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Topology:
    """A cluster, as its file describes it."""

    cluster: str = string(V0_2, required=True, check=NAME_CHECK, on_change="")
    """The name of the cluster. It cannot change once the cluster has data."""
    id_line: str = string(V0_2, key="id", on_change="")
    """Any text that tells two clusters with the same name apart. It cannot change once the cluster
    has data."""
    defaults: str = string(V0_7, choices=[one.name for one in WITH_DEFAULTS], on_change="")
    """The release whose advised values and behaviours the topology gets. `zmqim init` writes the
    last release that changed them.

    A changed behaviour restarts the gateways. A changed value restarts the processes that use it.
    """
    behaviours: Behaviours = field(default_factory=Behaviours)
    """Code reads these and the settings, and never compares the name in `defaults`."""
    replicas: int = number(V0_2, 1, 1, 9, on_change="")
    """The number of copies of each partition, each on another storage node.

    Three replicas survive the loss of any one storage node, and five the loss of any two. Two
    replicas survive no loss: while one of them is away, nobody can read or write the partition.
    """
    partitions: int = number(
        V0_2,
        limits.PARTITIONS_DEFAULT,
        1,
        limits.PARTITIONS_MAX,
        read=_read_partitions,
        on_change="",
    )
    """The number of partitions (shards), which is a power of two. Once the cluster has data, only a
    restore changes it.

    The default suits up to 48 storage nodes with three replicas, or 32 with one. For a larger
    cluster, set at least one partition for each storage node.

    Each replica has a fixed cost, so give many partitions only to many storage nodes. With 2,048
    replicas on a storage node, expect these delays:

    - After a failure, writes resume some seconds later.
    - Sealing segments, adding a storage node or refilling an empty one takes minutes, even with
      little data.
    - A webhook reads at most 250 partitions a second, so it reports a message up to 8 s late.
    """
    replace_after: int = number(
        V0_2,
        0,
        0,
        1_000_000,
        on_change="replace_after becomes {0} min",
        on_removal="replace_after becomes 0: a storage that stays away is not replaced",
    )
    """The minutes after which the other storage nodes take over the replicas of a storage node that
    is away. 0 means never.

    This needs at least three replicas, and more storage nodes than replicas. When the storage node
    is back, it gets its share again. A new storage node that does not start is replaced too.

    The wait begins again if another storage node takes over the coordination of the cluster.
    `zmqim apply --pause` stops the copying.
    """
    storage_teams: bool = flag(V0_5)
    """If true, each storage node shares its partitions with only a few partners. So six storage
    nodes or more exchange fewer frames. If a storage node dies, its partners alone take its work.

    If you add the key to a running cluster, up to two thirds of the replicas move, and all storage
    nodes must be up. If you remove the key, no replica moves. The teams stay if you add as many
    hosts at a time as you have `replicas`.
    """
    metrics: str = string(
        V0_2,
        read=_read_metrics,
        on_change="metrics are served at {0}",
        on_removal="no metrics are served",
    )
    """`HOST:PORT` at which `zmqim up` serves the Prometheus metrics of its host."""
    domain: str = string(V0_7, on_change="domain becomes {0}", on_removal="domain is removed")
    """The DNS name of one public server. `zmqim render` then puts Caddy in front of the gateway, as
    a reverse proxy with a certificate for this name.

    `zmqim init --domain` writes all that the key needs:

    - one host, and `127.0.0.1` in `trusted_proxies`
    - an `http://127.0.0.1` listener with `me_only = true`, which gets `/me/`
    - a `ws://127.0.0.1` listener that advertises a path of the domain, such as
      `wss://chat.example.com/im`

    For your own reverse proxy, remove the key. Kubernetes gets no Caddy.
    """
    trusted_proxies: tuple[str, ...] = strings(
        V0_2, check=_check_network, restarts=GATEWAYS, on_change=""
    )
    """The IP addresses and networks of the reverse proxies and load balancers that may report a
    client's address, such as `["10.0.0.7", "10.1.0.0/16"]`.

    Without this key, all clients behind a proxy seem to have the proxy's address. For HTTP and
    WebSocket, the gateway reads `X-Forwarded-For`, or else `Forwarded`. A proxy that sets only
    `Forwarded` must remove any `X-Forwarded-For` that the client has sent. For TCP, see the
    listener's key `proxy_protocol`.
    """
    api_key_file: str = string(V0_2, restarts=GATEWAYS, on_change="")
    """The file with the API key for backends. The file must exist.

    Without this key and without `ZMQIM_API_KEY`, `zmqim up` creates a key in the data folder. For
    several hosts, create the key on the first host with `zmqim keys new`.
    """
    check_tokens: bool = flag(V0_3, True, restarts=GATEWAYS)
    """If false, anybody who reaches a gateway can log in as any user, even as a system uid.

    Bans still hold, and the key has no effect under `/me/`. As in WuKongIM, no device then counts
    as a master device. So a login closes no session of another device, and `msg.offline` also lists
    users who are online.
    """
    encrypt_bus: bool = flag(V0_2)
    """If true, zmqim encrypts the bus between its processes even if only this machine can reach it.
    If other machines can reach the bus, zmqim encrypts it by default."""
    insecure_bus: bool = flag(V0_2)
    """If true, other machines may reach a bus that has no encryption and no authentication.

    Anybody who reaches the ports of the bus can then read and write everything. Keep these ports
    behind a firewall.
    """
    hosts: tuple[Host, ...]
    gateways: tuple[Gateway, ...]
    routers: tuple[Process, ...]
    storages: tuple[Storage, ...]
    layout: Layout | None
    """What `zmqim apply` has decided; None if the cluster was never changed."""
    data_folder: str = section(
        V0_2,
        DataSettings,
        DATA_FOLDER_DEFAULT,
        key="data",
        read=lambda root, key: read_table(DataSettings, root.table(key)).folder,
        on_change="the data does not move to the new [data] folder: move it yourself between"
        " `zmqim down` and the next `zmqim up`",
    )
    chat: ChatSettings = section(V0_3, ChatSettings, ChatSettings(), restarts=GATEWAYS)
    me: MeSettings = section(V0_3, MeSettings, MeSettings(), restarts=GATEWAYS)
    jwt: JwtSettings | None = section(
        V0_3,
        JwtSettings,
        restarts=GATEWAYS,
        on_change="users log in with the JWTs of the new [jwt]",
        on_removal="JWTs become invalid",
    )
    files: FileSettings | None = section(
        V0_4,
        FileSettings,
        restarts=GATEWAYS,
        on_addition="[files] is switched on: backends and users may upload files",
        on_removal="[files] is switched off: stored files stay, but nothing serves or deletes them",
    )
    notifications: NotificationSettings | None = section(
        V0_4,
        NotificationSettings,
        read=read_notifications,
        restarts=GATEWAYS,
        on_change="notifications go out over {0.service_names}",
        on_removal="[notifications] is switched off: devices stay registered, but get nothing",
    )
    reminders: ReminderSettings | None = section(
        V0_8,
        ReminderSettings,
        restarts=GATEWAYS,
        on_change="new messages that stay unread for {0.after_seconds} s cause reminders",
        on_removal="[reminders] is removed: the waiting reminders are dropped",
    )
    public: PublicSettings | None = section(
        V0_5,
        PublicSettings,
        restarts=GATEWAYS,
        on_change="users get the limits of the new [public]",
        on_removal="[public] is removed",
    )
    before_send: HookSettings | None = section(V0_2, HookSettings, restarts=GATEWAYS, on_change="")
    datasource: str = section(
        V0_3,
        DatasourceSettings,
        "",
        read=lambda root, key: read_table(DatasourceSettings, root.table(key)).url,
        is_secret=True,
        restarts=GATEWAYS,
        on_change="",
    )
    datasource_authorization_file: str = section(
        V0_3,
        DatasourceSettings,
        "",
        key="datasource",
        read=lambda root, key: read_table(DatasourceSettings, root.table(key)).authorization_file,
        restarts=GATEWAYS,
        on_change="",
    )
    search_fields: tuple[str, ...] = section(
        V0_3,
        SearchSettings,
        (),
        key="search",
        read=read_search_fields,
        restarts=GATEWAYS + STORAGES,
        on_change="[search] builds an index of the payload fields {0}",
        on_removal="[search] is switched off, and its index is deleted",
    )
    retention_days: tuple[tuple[int, int], ...] = section(
        V0_2,
        RetentionSettings,
        (),
        key="retention",
        read=read_retention_days,
        restarts=STORAGES,
        on_change="",
    )
    backup: BackupSettings | None = section(
        V0_8,
        BackupSettings,
        on_change="each host makes a backup in {0.folder} at {0.at}",
        on_removal="[backup] is removed: `zmqim up` makes no more backups",
    )
    alerts: AlertSettings | None = section(
        V0_8,
        AlertSettings,
        on_change="alerts follow the new [alerts], with the variables that `zmqim up` had at its"
        " start",
        on_removal="[alerts] is removed: nobody hears of a problem, and the heartbeat stops",
    )
    limits: Limits = section(V0_2, Limits, Limits(), on_change="")
    text: str = field(default="", repr=False, compare=False)
    """The text from which this topology was read."""

    @property
    def version(self) -> int:
        """The version of this description of the cluster."""
        return FIRST_VERSION if self.layout is None else self.layout.version

    @property
    def staying(self) -> tuple[Storage, ...]:
        """The storages that the topology file names."""
        return tuple(storage for storage in self.storages if not storage.is_leaving)

    @property
    def notifiers(self) -> tuple[NodeName, ...]:
        """The gateways that may send notifications."""
        if self.notifications is None:
            return ()
        named = self.notifications.gateways
        return tuple(one.name for one in self.gateways if one.name in named or not named)

    @property
    def words_file(self) -> str:
        """The file with the words that `[public]` refuses or reports. Empty for none."""
        return "" if self.public is None else self.public.words_file

    @property
    def judges_texts(self) -> bool:
        """True if users' texts are moderated: the application of `[before_send]` or a list of words
        must see each whole text."""
        return self.before_send is not None or bool(self.words_file)

    def judges_streams_of(self, uid: str) -> bool:
        """Return True if the texts that this user streams (appends to a message piece by piece)
        must be moderated by an application or a list of words. Trusted users are exempt."""
        return self.judges_texts and uid not in self.me.trusted_stream_uids

    @property
    def cluster_id(self) -> ClusterId:
        """The cluster's id, 16 bytes. Each frame carries the first 8.

        The id covers the separator of tenants. So a process with another separator can neither open
        the cluster's data nor join its bus.
        """
        text = f"{self.cluster}\n{self.id_line}".encode()
        salt = self.chat.tenant_separator.encode()
        return ClusterId(blake2b(text, digest_size=16, salt=salt).digest())

    def processes(self, host: str = "") -> tuple[Process, ...]:
        """Return all processes in the order in which they start, or only those of `host`."""
        gateways = [one for gateway in self.gateways for one in gateway.workers or (gateway,)]
        everyone = (*self.storages, *self.routers, *gateways)
        return tuple(process for process in everyone if not host or process.host == host)

    def process(self, name: str) -> Process:
        """Return the process of this name. Raise UsageError if there is none."""
        for process in self.processes():
            if process.name == name:
                return process
        names = [process.name for process in self.processes()]
        raise UsageError(f"The topology has no process {name!r}{did_you_mean(name, names)}.")

    def workers_of(self, name: str) -> list[NodeName]:
        """Return the names of the workers of the gateway `name`. Most gateways have none."""
        return [worker.name for one in self.gateways if one.name == name for worker in one.workers]

    def gateway_number(self, name: NodeName) -> int:
        """Return a gateway's place among the gateways, from 1. Clients and the HTTP API call it the
        node id. A worker has the number of its gateway."""
        return [gateway.name for gateway in self.gateways].index(gateway_of(name)) + 1

    @property
    def is_local(self) -> bool:
        """True if only this machine can reach the bus."""
        return all(is_loopback(process.bus_host) for process in self.processes())

    @property
    def needs_bus_key(self) -> bool:
        """True if the bus between the processes must be encrypted: the topology asks for it, or
        other machines can reach the bus and `insecure_bus` is not set."""
        return self.encrypt_bus or not (self.is_local or self.insecure_bus)

    def open_settings(self) -> Iterator[str]:
        """Yield a warning for each setting that gives up a check of tokens, keys or signatures."""
        if not self.check_tokens:
            yield (
                "logins need no token (check_tokens = false): anyone who reaches a gateway can "
                "read and write as any user"
            )
        for gateway in self.gateways:
            yield from _open_settings(gateway)

    def notes(self, *, has_bus_key: bool = False) -> tuple[str, ...]:
        """Return warnings about settings that are allowed but risky. `has_bus_key` is
        true if the bus is encrypted although the topology does not need that."""
        found = []
        if not (self.is_local or self.needs_bus_key or has_bus_key):
            found.append(
                "the bus is not encrypted and not authenticated (insecure_bus = true): anyone who "
                "reaches its ports can read and change everything; keep them on a private "
                "network, or use a bus key"
            )
        found += self.open_settings()
        for gateway in self.gateways:
            found += [
                f"{one.url} of {gateway.name} has no advertise: clients that ask for an address "
                f"get {one.advertised_host}, which they cannot reach"
                for one in gateway.listeners
                if one.plain_scheme != "http"
                and is_any_address(one.advertised_host)
                and not gateway.route.covers(one)
            ]
            found += [
                f"{one.url} of {gateway.name} advertises {one.advertise!r}: browsers need an "
                "address that begins with ws:// or wss://"
                for one in gateway.listeners
                if one.plain_scheme == "ws" and not one.advertise.startswith(("ws://", "wss://"))
            ]
            found += [
                f"{one.url} of {gateway.name} is not encrypted: messages go there as plain text; "
                "set tls = true, or keep it on a private network"
                for one in gateway.listeners
                if one.connects and not is_loopback(one.host) and not dict(one.settings)["tls"]
            ]
            found += [
                f"{one.url} of {gateway.name} needs no API key (key = false): anyone who reaches "
                "it can read and change everything; let only your backends reach it"
                for one in gateway.listeners
                if not one.needs_key and not is_loopback(one.host)
            ]
        keys_url = "" if self.jwt is None else self.jwt.jwks_url
        if keys_url.startswith("http:") and not is_loopback(host_in(keys_url)):
            found.append(
                "jwks_url is not encrypted: anyone who can change its answer can log in as any "
                "user; use https://, or keep it on a private network"
            )
        endpoint = "" if self.files is None else self.files.endpoint
        if endpoint.startswith("http:") and not is_loopback(host_in(endpoint)):
            found.append(
                "the endpoint of [files] is not encrypted: use https://, or keep it on a private "
                "network"
            )
        vendors = self.notifications.webhook if self.notifications else None
        if vendors and vendors.url.startswith("http:") and not is_loopback(host_in(vendors.url)):
            found.append(
                f"{vendors.title} is not encrypted: use https://, or keep it on a private network"
            )
        hook = self.before_send
        if hook is not None and not hook.tls and not is_loopback(urlsplit(hook.url).hostname or ""):
            found.append(
                "[before_send] is not encrypted: messages go there as plain text; set tls = true, "
                "or keep it on a private network"
            )
        return tuple(found)


def _open_settings(gateway: Gateway) -> Iterator[str]:
    """Yield a warning for each setting with which a listener gives up a protection."""
    for listener in gateway.listeners:
        name, settings = f"{listener.url} of {gateway.name}", dict(listener.settings)
        if settings.get("wukongim_key") == "no":
            yield (
                f"{name} serves WuKongIM's calls without a key (wukongim_key = false): anyone who "
                "reaches it can read and write as any user; let only your backends reach it"
            )
        if "me" in settings and "no" in (settings.get("key"), settings.get("wukongim_key")):
            yield (
                f"{name} serves /me/ beside calls that need no key: users who reach it can act as "
                "anybody; give them a listener with me_only = true"
            )
        if http_settings.ANY_ORIGIN in http_settings.origins_of(settings):
            yield f'{name} lets every web page call it (cors_origins has "*"): name your origins'
        if listener.connects and not (settings["secret_file"] or settings["secret_env"]):
            yield (
                f"{name} is not signed: the application cannot tell our events from forged ones; "
                "let only the gateways reach it"
            )


def host_in(address: str) -> str:
    """Return the host in a URL or in ``HOST:PORT``. Return an empty string for other text."""
    try:
        return urlsplit(f"//{address.split('//', 1)[-1]}").hostname or ""
    except ValueError:
        return ""


def is_any_address(host: str) -> bool:
    """Return True if a socket that is bound to `host` accepts connections at every address of the
    machine. Examples: ``0.0.0.0``, ``0``, ``*``, ``::`` and ``[::0]``."""
    if host == "*" or _ANY_IPV4.fullmatch(host):
        return True
    try:
        address = ipaddress.IPv6Address(host.strip("[]"))
    except ValueError:
        return False
    return (address.ipv4_mapped or address).is_unspecified


def is_loopback(host: str) -> bool:
    """Return True if only this machine can reach `host`."""
    if host == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False
