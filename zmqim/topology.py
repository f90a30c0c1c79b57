"""Read the topology file, which describes a whole cluster, into values that never change.

Every process of a cluster reads the same file and computes the same addresses, placement and limits
from it. docs/TOPOLOGY.md describes each key, and topology/*.toml are examples.

Two rules:

- `_bus_ports` assigns all ports of the bus, in the order of the file. A process gets two: the first
  for ROUTER, the next for PUB.
- If an address of the bus is not loopback, the bus is encrypted, unless the topology has
  ``insecure_bus = true``.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from collections.abc import Set as AbstractSet
from dataclasses import fields, replace
from ipaddress import ip_network
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from zmqim import limits, webhook_settings
from zmqim.bus.messages import Role
from zmqim.errors import TopologyError, UsageError, WireError
from zmqim.formats.saved_text import as_seen, read_saved_text
from zmqim.formats.toml_tables import Document, Table, did_you_mean, odd_sign
from zmqim.ids import NodeName
from zmqim.layout import TABLE, Layout, parted, read_layout
from zmqim.topology_values import (
    CHANNEL_TYPES,
    TLS_SCHEMES,
    Gateway,
    Host,
    Limits,
    Listener,
    Process,
    Storage,
    Topology,
    is_loopback,
)

__all__ = (
    "Gateway",
    "Host",
    "Limits",
    "Listener",
    "Process",
    "Storage",
    "Topology",
    "check_api_key",
    "find",
    "given_api_key",
    "is_loopback",
    "load",
    "parse",
    "read",
    "read_learned",
    "shipped",
    "shipped_names",
    "without_layout",
)

_SCHEME = re.compile(r"([\w.+-]+)://")
GATEWAY_PLUGINS = "zmqim.gateways"
"""The group of entry points whose names are the URL schemes of listeners."""
SHIPPED_SCHEMES = frozenset({"wkproto", "ws", "http", webhook_settings.SCHEME})
API_KEY_VARIABLE = "ZMQIM_API_KEY"
API_KEY_CHARACTERS_MIN = 16
"""Minimum length of a key that a person chose. Keys that zmqim creates have 43 characters."""
BUS_PORT_DEFAULT = 5600
WEIGHT_MAX = 1_000
DATA_FOLDER_DEFAULT = "zmqim-data"

_NAME = re.compile(r"[a-z0-9][a-z0-9-]{0,31}")
_ADDRESS = re.compile(r"(?:tcp://)?([^:/\s]+):(\d{1,5})")
_RESERVED = ("logs", "run", "secrets", "supervisor", "cluster", "lock", "topology")
_TOP_KEYS = (
    "cluster", "id", "replicas", "partitions", "bus_port", "insecure_bus", "encrypt_bus",
    "api_key_file", "data", "host", "gateway", "router", "storage", "limits", "retention",
    "before_send", "trusted_proxies", "replace_after", "metrics", TABLE,
)  # fmt: skip


_LEAST_LIMITS = {
    "disk_free_min_bytes": 0,
    "disk_free_warn_bytes": 0,
    "reserve_file_bytes": 0,
    "write_buffer_bytes": limits.TEST_WRITE_BUFFER_BYTES,
    "audit_days": 0,
}
_LIMIT_MOST = 1 << 50
_DAYS_MAX = 36_500
_MINUTES_MAX = 1_000_000


def load(path: str | Path, *, key_needed: bool = True) -> Topology:
    """Read a topology file, and with `key_needed` check the API key in the environment. Raise
    UsageError or TopologyError."""
    try:
        text = read_saved_text(Path(path), "The topology file")
    except FileNotFoundError:
        raise UsageError(
            f"There is no topology file {str(path)!r}.",
            hint=f"Give a path, or one that comes with zmqim: {', '.join(shipped_names())}.",
        ) from None
    return read(text, path, key_needed=key_needed)


def read(text: str, path: str | Path, *, key_needed: bool = True) -> Topology:
    """Return the topology that `text` describes, with the same checks as `load`."""
    schemes = SHIPPED_SCHEMES
    if not schemes | TLS_SCHEMES.keys() >= set(_SCHEME.findall(text)):
        from importlib.metadata import entry_points  # Takes 1 MB of memory.

        schemes = frozenset([plugin.name for plugin in entry_points(group=GATEWAY_PLUGINS)])
    given = given_api_key()
    if given and key_needed:
        check_api_key(given, API_KEY_VARIABLE)
    return parse(text, str(path), schemes=schemes, api_key_given=bool(given) or not key_needed)


def read_learned(description: str) -> Topology:
    """Return the topology in a description that another process of the cluster sent. Raise
    TopologyError if it has faults.

    The plug-ins of other hosts need not be installed here.
    """
    return parse(description, "the cluster's description", schemes=None, api_key_given=True)


def without_layout(topology: Topology) -> Topology:
    """Return what the topology file alone describes, for a new cluster."""
    if topology.layout is None:
        return topology
    return read_learned(parted(topology.text)[0])


def given_api_key() -> str:
    """Return the API key of the environment, or an empty string."""
    return as_seen(os.environ.get(API_KEY_VARIABLE, ""))


def check_api_key(key: str, source: str) -> None:
    """Raise UsageError if the key from `source` could be guessed or has several lines."""
    if len(key) < API_KEY_CHARACTERS_MIN:
        raise UsageError(
            f"The API key of {source} has {len(key)} characters, fewer than "
            f"{API_KEY_CHARACTERS_MIN}.",
            hint="The key gives access to everything. Create a safe one with "
            "`openssl rand -base64 32`.",
        )
    if "\n" in key:
        raise UsageError(
            f"The API key of {source} has more than one line.",
            hint="Clients send the key in an HTTP header, which has only one line.",
        )


def find(name: str) -> Path:
    """Return the path of a topology. `name` is a path, or the name of a topology that comes with
    zmqim."""
    path = Path(name)
    if not os.path.exists(path):  # `Path.exists` raises an error for a closed folder.
        for known in (name, f"{name}.toml"):
            if known in shipped_names():
                return shipped(known)
    return path


def shipped_names() -> tuple[str, ...]:
    """Return the file names of the topologies that come with zmqim."""
    return tuple(sorted(p.name for p in _shipped_folder().iterdir() if p.suffix == ".toml"))


def shipped(name: str) -> Path:
    """Return the path of a topology that comes with zmqim, for example ``quickstart.toml``."""
    return _shipped_folder() / name


def _shipped_folder() -> Path:
    return Path(__file__).parent / "topologies"


def parse(
    text: str,
    path: str,
    *,
    schemes: AbstractSet[str] | None = SHIPPED_SCHEMES,
    api_key_given: bool = False,
) -> Topology:
    """Return the topology that `text` describes. Raise TopologyError with all faults in it."""
    document = Document(text)
    if document.faults:
        raise TopologyError(path, document.faults)
    topology = _topology(document.root, schemes, api_key_given)
    if document.faults:
        raise TopologyError(path, sorted(document.faults))
    return replace(topology, text=text)


def _topology(root: Table, schemes: AbstractSet[str] | None, api_key_given: bool) -> Topology:
    root.only(_TOP_KEYS)
    cluster = root.text("cluster", None)
    _check_name(root, "cluster", cluster)
    partitions = root.integer("partitions", limits.PARTITIONS_DEFAULT, 1, limits.PARTITIONS_MAX)
    if partitions & (partitions - 1):
        root.fault("partitions", f"{partitions} is not a power of two")
    data = root.table("data")
    data.only(("folder",))
    hosts = _hosts(root)
    layout = _layout(root)
    readers = _process_readers(root, hosts, layout)
    topology = Topology(
        cluster=cluster,
        id_line=root.text("id", "") if "id" in root else "",
        replicas=root.integer("replicas", 1, 1, 9),
        partitions=partitions,
        data_folder=data.text("folder", DATA_FOLDER_DEFAULT),
        api_key_file=root.text("api_key_file", "") if "api_key_file" in root else "",
        insecure_bus=root.flag("insecure_bus", False),
        hosts=hosts,
        gateways=tuple(reader.gateway(schemes) for reader in readers[Role.GATEWAY]),
        routers=tuple(reader.router() for reader in readers[Role.ROUTER]),
        storages=(
            *[reader.storage() for reader in readers[Role.STORAGE]],
            *_leaving(layout),
        ),
        limits=_limits(root.table("limits")),
        retention_days=_retention(root),
        encrypt_bus=root.flag("encrypt_bus", False),
        before_send=_before_send(root),
        trusted_proxies=_trusted_proxies(root),
        layout=layout,
        replace_after=root.integer("replace_after", 0, 0, _MINUTES_MAX),
        metrics=_metrics(root),
    )
    _check_names(readers)
    _check_ports(root, readers, topology)
    _check_webhooks(readers, topology)
    _check_proxies(readers, topology)
    if topology.encrypt_bus and topology.insecure_bus:
        root.fault("insecure_bus", "contradicts encrypt_bus = true: remove one of them")
    if len(hosts) > 1 and not api_key_given and not topology.api_key_file:
        root.document.fault(
            ("api_key_file",),
            "is missing: with several hosts the API key must be given. Create it on the first host "
            f"with `zmqim keys new`, or set {API_KEY_VARIABLE} on every host",
            line=root.document.line_of(("cluster",)),
        )
    return topology


def _hosts(root: Table) -> tuple[Host, ...]:
    hosts: list[Host] = []
    for table in root.tables("host"):
        table.only(("name", "address"))
        host = Host(table.text("name", None), table.text("address", None))
        _check_name(table, "name", host.name)
        if host.address.count(":") == 1 or re.search(r"[/\s]", host.address):
            table.fault(
                "address",
                f"{host.address!r} is not the address of a machine: an IP address or a name, "
                "without tcp:// and port",
            )
        if host.name and host.name in [other.name for other in hosts]:
            table.fault("name", f"another host is named {host.name!r}")
        hosts.append(host)
    return tuple(hosts) or (Host("localhost", "127.0.0.1"),)


def _layout(root: Table) -> Layout | None:
    if TABLE not in root:
        return None
    try:
        return read_layout(root.table(TABLE).text("content", None))
    except WireError as error:
        root.fault(TABLE, f"{error}. Only zmqim writes this table: remove it from your own file")
        return None


def _leaving(layout: Layout | None) -> list[Storage]:
    """Return the storages that still give their data away. They get no partitions."""
    found = []
    for one in layout.leaving if layout is not None else ():
        bus_host, bus_port = _parted(one.address)
        found.append(
            Storage(one.name, Role.STORAGE, one.host, bus_host, bus_port, zone=one.host, weight=0)
        )
    return found


def _parted(address: str) -> tuple[str, int]:
    host, _, port = address.removeprefix("tcp://").rpartition(":")
    return host, int(port)


def _retention(root: Table) -> tuple[tuple[int, int], ...]:
    if "retention" not in root:
        return ()
    table = root.table("retention")
    table.only(("days", *CHANNEL_TYPES))
    found = [(0, table.integer("days", 0, 0, _DAYS_MAX))]
    for number, name in enumerate(CHANNEL_TYPES, 1):
        if name in table:
            found.append((number, table.integer(name, 0, 0, _DAYS_MAX)))
    return tuple(found) if any(days for _, days in found) else ()


def _before_send(root: Table) -> webhook_settings.HookSettings | None:
    if "before_send" not in root:
        return None
    table = root.table("before_send")
    hook = webhook_settings.read_hook(table)
    if hook.url and not _is_webhook(hook.url):
        table.fault("url", f"{hook.url!r} is not a webhook: webhook://HOST:PORT/PATH")
    elif hook.url:
        for sentence in _faults_of_url(hook.url, {webhook_settings.SCHEME}):
            table.fault("url", sentence)
    return hook


def _metrics(root: Table) -> str:
    address = root.text("metrics", "")
    if not address:
        return ""
    found = _ADDRESS.fullmatch(address)
    if not found or not 1 <= int(found.group(2)) <= 65_535:
        root.fault("metrics", f"{address!r} is not an address: write HOST:PORT")
        return ""
    return address.removeprefix("tcp://")


def _trusted_proxies(root: Table) -> tuple[str, ...]:
    networks = root.array("trusted_proxies")
    for network in networks:
        try:
            ip_network(network, strict=False)
        except ValueError:
            root.fault(
                "trusted_proxies",
                f"{network!r} is neither an IP address nor a network such as 10.0.0.0/8",
            )
    return tuple(map(str, networks))


def _limits(table: Table) -> Limits:
    table.only(field.name for field in fields(Limits))
    values: dict[str, Any] = {}
    for field in fields(Limits):
        least = _LEAST_LIMITS.get(field.name, 1)
        assert isinstance(field.default, int)
        values[field.name] = table.integer(field.name, field.default, least, _LIMIT_MOST)
    found = Limits(**values)
    if found.disk_free_warn_bytes < found.disk_free_min_bytes:
        key = "disk_free_warn_bytes" if "disk_free_warn_bytes" in table else "disk_free_min_bytes"
        table.fault(
            key,
            f"disk_free_warn_bytes ({found.disk_free_warn_bytes}) is below disk_free_min_bytes "
            f"({found.disk_free_min_bytes})",
        )
    return found


class _ProcessReader:
    """Reads one table ``[[gateway]]``, ``[[router]]`` or ``[[storage]]``."""

    def __init__(self, table: Table, role: Role, hosts: tuple[Host, ...]) -> None:
        self.table = table
        self.role = role
        self.name = table.text("name", None)
        _check_name(table, "name", self.name)
        if self.name in _RESERVED:
            table.fault("name", f"{self.name!r} is already the name of one of zmqim's own files")
        self.host = self._host(hosts)
        self.bus: tuple[str, int] | None = self._address() if "address" in table else None

    def gateway(self, schemes: AbstractSet[str] | None) -> Gateway:
        self.table.only(("name", "host", "address", "listeners"))
        listeners = []
        for index, item in enumerate(self.table.array("listeners")):
            listener = self._listener(index, item, schemes)
            if listener is not None:
                listeners.append(listener)
        if not self.table.array("listeners"):
            self.table.fault("", "listeners is missing: a gateway needs at least one")
        return Gateway(*self._common(), tuple(listeners))

    def router(self) -> Process:
        self.table.only(("name", "host", "address"))
        return Process(*self._common())

    def storage(self) -> Storage:
        self.table.only(("name", "host", "address", "zone", "weight"))
        zone = self.table.text("zone", self.host.name)
        weight = self.table.integer("weight", 1, 1, WEIGHT_MAX)
        return Storage(*self._common(), zone, weight, "zone" in self.table)

    def _common(self) -> tuple[NodeName, Role, str, str, int]:
        assert self.bus is not None, "_bus_ports sets it"
        return (NodeName(self.name), self.role, self.host.name, *self.bus)

    def _host(self, hosts: tuple[Host, ...]) -> Host:
        if "host" not in self.table:
            if len(hosts) > 1:
                self.table.fault("", "host is missing: the topology has several hosts")
            return hosts[0]
        name = self.table.text("host", "")
        for host in hosts:
            if host.name == name:
                return host
        names = [host.name for host in hosts]
        self.table.fault("host", f"there is no host {name!r}{did_you_mean(name, names)}")
        return hosts[0]

    def _address(self) -> tuple[str, int] | None:
        text = self.table.text("address", "")
        found = _ADDRESS.fullmatch(text)
        if not found:
            self.table.fault("address", f"{text!r} is not an address: tcp://HOST:PORT")
            return None
        port = int(found.group(2))
        if not 1 <= port < 65_535:
            self.table.fault(
                "address", f"port {port} is not between 1 and 65534 (PUB takes the next one)"
            )
        return found.group(1), port

    def _listener(self, index: int, item: Any, schemes: AbstractSet[str] | None) -> Listener | None:
        path = (*self.table.path, "listeners", index)
        document = self.table.document
        advertise = ""
        settings: dict[str, str] = {}
        if isinstance(item, dict):
            table = Table(document, path, item)
            url = table.text("url", None).lstrip(" ")
            if _is_webhook(url):
                url = url.rstrip()
                table.only(("url", *webhook_settings.KEYS))
                settings = webhook_settings.read_settings(table)
            else:
                advertise = table.text("advertise", "") if "advertise" in table else ""
                settings = _listener_settings(table, url.partition("://")[0], schemes)
        elif isinstance(item, str):
            url = item.lstrip(" ")
            if _is_webhook(url):
                document.fault(path, 'a webhook needs more settings: { url = "…", name = "…", … }')
                return None
            if _needs_certificate(url.partition("://")[0], schemes):
                document.fault(
                    path,
                    f'{url!r} needs a certificate: {{ url = "{url}", tls_cert = "FILE", '
                    'tls_key = "FILE" }',
                    line=document.line_of_text((*self.table.path, "listeners"), url),
                )
                return None
        else:
            document.fault(path, 'must be a URL, or { url = "…", advertise = "…" }')
            return None
        line = document.line_of_text((*self.table.path, "listeners"), url)
        faults = _faults_of_url(url, schemes)
        for sentence in faults:
            document.fault(path, sentence, line=line)
        if faults:
            return None
        parts = urlsplit(url)
        assert parts.hostname is not None
        assert parts.port is not None
        where = parts.path if _is_webhook(url) else ""
        given = tuple(sorted(settings.items()))
        return Listener(parts.scheme, parts.hostname, parts.port, advertise or url, where, given)


def _needs_certificate(scheme: str, schemes: AbstractSet[str] | None) -> bool:
    """Return True if a listener of this scheme needs a certificate. A plug-in that has exactly this
    name does TLS itself."""
    return schemes is not None and scheme not in schemes and TLS_SCHEMES.get(scheme) in schemes


def _listener_settings(
    table: Table, scheme: str, schemes: AbstractSet[str] | None
) -> dict[str, str]:
    """Read the keys of a listener's table for its plug-in."""
    settings: dict[str, str] = {}
    known = ["url", "advertise"]
    if _needs_certificate(scheme, schemes) or (schemes is None and "tls_cert" in table):
        known += ["tls_cert", "tls_key"]
        settings["tls_cert"] = table.text("tls_cert", None)
        if "tls_key" in table:
            settings["tls_key"] = table.text("tls_key", "")
    elif "tls_cert" in table or "tls_key" in table:
        secure = [name for name, plain in TLS_SCHEMES.items() if plain == scheme]
        instead = f"write {secure[0]}:// in the url" if secure else "a plug-in has its own"
        table.fault("tls_cert", f"has no effect with {scheme}://: {instead}")
        known += ["tls_cert", "tls_key"]
    plain = TLS_SCHEMES.get(scheme, scheme)
    if plain in TLS_SCHEMES.values():
        known.append("proxy_protocol")
        if table.flag("proxy_protocol", False):
            settings["proxy_protocol"] = "yes"
    if plain == "http":
        known += ["key", "bench", "pages"]
        if table.flag("bench", False):
            settings["bench"] = "yes"
        if not table.flag("key", True):
            settings["key"] = "no"
        if not table.flag("pages", True):
            settings["pages"] = "no"
    table.only(known)
    return settings


def _faults_of_url(url: str, schemes: AbstractSet[str] | None) -> list[str]:
    faults = []
    # Only the application knows which characters belong in the path of a webhook.
    without_path = "/".join(url.split("/")[:3])
    if odd := odd_sign(without_path if _is_webhook(url) else url):
        return [f"{url!r} {odd}"]
    try:
        parts = urlsplit(url)
    except ValueError as error:
        return [f"{url!r} is not a URL: {error}"]
    if not parts.scheme or not parts.netloc:
        return [f"{url!r} is not a URL: SCHEME://HOST:PORT"]
    is_served = schemes is None or not schemes.isdisjoint(
        {parts.scheme, TLS_SCHEMES.get(parts.scheme, parts.scheme)}
    )
    if schemes is not None and not is_served:
        known = ", ".join(sorted(schemes)) or "none"
        faults.append(
            f"no gateway plug-in is installed for {parts.scheme}://"
            f"{did_you_mean(parts.scheme, sorted(schemes))} (installed: {known})"
        )
    try:
        port = parts.port
    except ValueError:
        port = 0
    if not port:
        faults.append(f"{url!r} needs a port between 1 and 65535")
    if not parts.hostname:
        faults.append(f"{url!r} needs a host")
    form = f"{parts.scheme}://HOST:PORT" + ("/PATH" if _is_webhook(url) else "")
    for is_there, part in (
        (parts.path not in ("", "/") and not _is_webhook(url), "path"),
        (parts.query, "query"),
        (parts.fragment, "fragment"),
        (parts.username or parts.password, "user name or password"),
    ):
        if is_there:
            faults.append(f"{url!r} has a {part}: write only {form}")
    return faults


def _is_webhook(url: str) -> bool:
    return url.startswith(f"{webhook_settings.SCHEME}://")


def _process_readers(
    root: Table, hosts: tuple[Host, ...], layout: Layout | None
) -> dict[Role, list[_ProcessReader]]:
    readers: dict[Role, list[_ProcessReader]] = {}
    for role in Role:
        key = role.name.lower()
        readers[role] = [_ProcessReader(table, role, hosts) for table in root.tables(key)]
        if not readers[role]:
            root.fault("", f"there is no [[{key}]]: a cluster needs at least one")
    everyone = [reader for role in Role for reader in readers[role]]
    if len(everyone) > limits.PROCESSES_MAX:
        root.fault("", f"{len(everyone)} processes are more than {limits.PROCESSES_MAX}")
    _bus_ports(root, everyone, {} if layout is None else dict(layout.addresses))
    return readers


def _bus_ports(
    root: Table, readers: list[_ProcessReader], addresses: Mapping[NodeName, str]
) -> None:
    port = root.integer("bus_port", BUS_PORT_DEFAULT, 1, 65_534)
    used = {_parted(address)[1] for address in addresses.values()}
    for reader in sorted(readers, key=lambda r: r.table.document.line_of(r.table.path)):
        known = addresses.get(NodeName(reader.name))
        if reader.bus is None and known is not None:
            reader.bus = _parted(known)
        if reader.bus is None:
            while used.intersection((port - 1, port, port + 1)):
                port += 1
            if port > 65_534:
                reader.table.fault("", f"no bus port is left above bus_port (wanted {port})")
            reader.bus = (reader.host.address, port)
            port += 2


def _check_name(table: Table, key: str, name: str) -> None:
    if name and not _NAME.fullmatch(name):
        table.fault(key, f"{name!r} must be 1 to 32 of a-z, 0-9 and '-', not starting with '-'")


def _check_names(readers: dict[Role, list[_ProcessReader]]) -> None:
    seen: dict[str, int] = {}
    everyone = [reader for role in Role for reader in readers[role]]
    for reader in sorted(everyone, key=lambda r: r.table.document.line_of(r.table.path)):
        line = reader.table.document.line_of((*reader.table.path, "name"))
        if reader.name and reader.name in seen:
            reader.table.fault(
                "name", f"{reader.name!r} is already the name of the process on line "
                f"{seen[reader.name]}",
            )  # fmt: skip
        seen.setdefault(reader.name, line)


def _check_ports(
    root: Table, readers: dict[Role, list[_ProcessReader]], topology: Topology
) -> None:
    machines = {host.name: host.address for host in topology.hosts}
    taken: dict[tuple[str, int], str] = {}

    def take(reader: _ProcessReader, port: int, what: str, key: str, text: str) -> None:
        machine = machines[reader.host.name]
        other = taken.setdefault((machine, port), what)
        if other != what or key == "listeners":
            path = (*reader.table.path, key)
            line = reader.table.document.line_of_text(path, text)
            if other != what:
                reader.table.document.fault(
                    path, f"port {port} of {what} is taken by {other}", line=line
                )

    for role in Role:
        for reader in readers[role]:
            assert reader.bus is not None
            take(reader, reader.bus[1], f"the bus of {reader.name}", "address", "")
            take(reader, reader.bus[1] + 1, f"PUB of {reader.name}", "address", "")
    for reader, gateway in zip(readers[Role.GATEWAY], topology.gateways, strict=True):
        for index, listener in enumerate(gateway.listeners):
            if listener.connects:
                continue
            what = f"listener {index} ({listener.url}) of {reader.name}"
            take(reader, listener.port, what, "listeners", listener.url)
    port = int(topology.metrics.rpartition(":")[2] or 0)
    owners = [owner for (_, number), owner in taken.items() if number == port]
    if owners:
        root.fault("metrics", f"port {port} is taken by {owners[0]}")


def _check_webhooks(readers: dict[Role, list[_ProcessReader]], topology: Topology) -> None:
    first: dict[str, Listener] = {}
    for reader, gateway in zip(readers[Role.GATEWAY], topology.gateways, strict=True):
        names: set[str] = set()
        for listener in gateway.listeners:
            name = dict(listener.settings).get("name", "")
            if not name:
                continue
            line = reader.table.document.line_of_text((*reader.table.path, "listeners"), name)
            path = (*reader.table.path, "listeners")
            if name in names:
                sentence = f"this gateway has two webhooks named {name!r}"
                reader.table.document.fault(path, sentence, line=line)
            elif first.setdefault(name, listener) != listener:
                sentence = (
                    f"webhook {name!r} has other settings in another gateway: the gateways share "
                    "its work, so the settings must be equal"
                )
                reader.table.document.fault(path, sentence, line=line)
            names.add(name)


def _check_proxies(readers: dict[Role, list[_ProcessReader]], topology: Topology) -> None:
    """Check that the topology names the proxies if a listener gets PROXY headers."""
    for reader, gateway in zip(readers[Role.GATEWAY], topology.gateways, strict=True):
        for listener in gateway.listeners:
            if "proxy_protocol" in dict(listener.settings) and not topology.trusted_proxies:
                reader.table.fault(
                    "listeners",
                    f"{listener.url} has proxy_protocol, but no proxy may name an address: add "
                    'trusted_proxies = ["ADDRESS"] at the top of the file',
                )
