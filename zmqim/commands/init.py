"""Write a commented topology, sized for this machine or for a list of hosts.

Usage:
  zmqim init [FILE] [--hosts LIST]... [--domain NAME] [--origin URL]... [--cores N] [--memory SIZE]
             [--restic] [--alerts FORMAT] [--force] [--json]

Options:
  --hosts LIST     The addresses or names of the machines, such as `10.0.0.1,10.0.0.2,10.0.0.3`.
  --domain NAME    The DNS name at which clients reach the chat.
  --origin URL     With --domain: a web site that shows the chat, such as `https://www.example.com`.
  --restic         Send the nightly backups off-site with restic, and all changes every 5 minutes.
  --alerts FORMAT  Send alerts: `slack`, `discord`, `telegram`, `ntfy`, `feishu`, `dingtalk`,
                   `wecom` or `json`.
  --cores N        The cores of each machine. By default those of this machine or container.
  --memory SIZE    The memory of each machine, such as `16G`. By default that of this machine.
  --force          Replace FILE. A cluster that has data cannot start with the new file.
  --json           Print a summary as JSON.
  -h --help        Show this help.

FILE is `topology.toml` by default. With `-`, the command prints the topology. Three hosts or more
get three replicas. Without --hosts and --domain, only this machine can reach the cluster.

Examples:
  zmqim init --domain chat.example.com --origin https://www.example.com
  zmqim init cluster.toml --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --cores 8 --memory 16G

Exit codes:
  0  The file is written.
  2  An option is wrong, or the file exists already.

Reference:

## What the command writes

| options | result |
|---|---|
| none | a cluster that listens only on `127.0.0.1` |
| `--domain` | one public server behind Caddy, with JWT logins and a nightly backup |
| `--hosts` | a cluster on these machines, with listeners for other machines |
| `--hosts` and `--domain` | the same with TLS, from `fullchain.pem` and `privkey.pem` in
  `/etc/zmqim` |

With `--alerts`, write the addresses into the files `url` and `heartbeat` in `/etc/zmqim/alerts`. If
another cluster has used `zmqim-data`, the topology gets a new data folder, such as `zmqim-data-2`.

Beside `FILE`, the command writes `topology.schema.json`, with which editors complete and check the
keys. It replaces an existing schema only with `--force`.

## The number of processes

A process uses one core. Each host gets these gateway workers, routers and storage nodes:

| cores | with one replica | with three replicas | memory needed |
|---|---|---|---|
| 1 to 3 | 1, 1, 1 | 1, 1, 1 | 1 GB |
| 4 | 2, 1, 2 | 2, 1, 2 | 4 GB |
| 8 | 3, 1, 3 | 3, 2, 3 | 5 GB |
| 16 | 6, 2, 6 | 6, 3, 6 | 10 GB |
| 20 or more | 8, 3, 8 | 8, 4, 8 | 13 GB |

With less memory, a host gets fewer processes. `zmqim apply` can change the numbers later.

From 12 hosts on, hosts of the first row share their routers: one router for four hosts, and at
least four routers. If `zmqim status` calls a router overloaded, add routers.

The cluster gets 32 partitions, or the next power of two that lets each storage node lead one. Three
hosts or more get `storage_teams = true`. For one public server, the command also prints how many
users fit into the memory.

JSON:
  file                string        The path of the topology file.
  hosts               list[string]  The addresses from `--hosts`.
  cores               integer       The cores of each machine.
  memory_bytes        integer       The memory of each machine.
  replicas            integer       The number of replicas.
  partitions          integer       The number of partitions.
  workers             integer       The gateway workers of each host.
  routers             integer       The routers of each host that has routers.
  storages            integer       The storage nodes of each host.
  hosts_with_routers  integer       The number of hosts that have routers.
  data                string        The data folder.
"""

from __future__ import annotations

import os
import re
import secrets
import sys
from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from pathlib import Path
from shlex import quote
from typing import Any

from zmqim.base.disk.files import sync_written
from zmqim.commands.output.json_output import print_json
from zmqim.commands.parts.machine_options import machine_of
from zmqim.errors import EXIT_OK, UsageError
from zmqim.limits import MB, PROCESSES_MAX
from zmqim.node.folders import DataFolder, write_error
from zmqim.ops.sizing.process_counts import sockets_behind_caddy
from zmqim.ops.sizing.topology_text import ALERTS_FOLDER, NewCluster, topology_text
from zmqim.topology import DATA_FOLDER_DEFAULT, Topology, read
from zmqim.topology.alert_settings import FORMATS
from zmqim.topology.domain import is_domain
from zmqim.topology.http_settings import as_origin
from zmqim.topology.loading import SCHEMA_FILE
from zmqim.topology.ring.guarantee import guarantee
from zmqim.topology.values import is_any_address, is_loopback

_HOST_NAME = re.compile(r"(?![\d.]+$)\w[\w-]*(\.[\w-]+)*\.?", re.ASCII)
_SEPARATORS = re.compile(r"[\s,;\N{FULLWIDTH COMMA}]+")


def run(arguments: Mapping[str, Any]) -> int:
    """Write the topology, and say how to start the cluster."""
    file = arguments["FILE"] or "topology.toml"
    if file == "-" and arguments["--json"]:
        raise UsageError("--json needs a FILE, because - prints the topology itself.")
    if _ip_address_in(_SEPARATORS.split(file)[0]) or (arguments["--hosts"] and _is_host(file)):
        raise UsageError(
            f"{file!r} looks like a host, and not like a topology file.",
            hint="Join the hosts with commas, as in --hosts a,b,c. Let FILE end with .toml.",
        )
    addresses = _addresses(arguments["--hosts"])
    domain = _domain(arguments["--domain"], addresses)
    origins = _origins(arguments["--origin"], domain)
    alerts = _alert_format(arguments["--alerts"])
    cluster = NewCluster(
        machine_of(arguments), addresses, domain, origins, arguments["--restic"], alerts
    )
    if (count := cluster.processes) > PROCESSES_MAX:
        raise UsageError(
            f"These hosts would get {count:,} processes, and a cluster can have {PROCESSES_MAX:,}.",
            hint="Name fewer hosts, or fewer --cores.",
        )
    data = DATA_FOLDER_DEFAULT if file == "-" else _unused_data_folder()
    topology = read(topology_text(cluster, secrets.token_hex(8), data), file, key_needed=False)
    if file == "-":
        print(topology.text, end="")
        return EXIT_OK
    path, may_replace = Path(file), arguments["--force"]
    if _gets_schema(path):
        _write(path, f"#:schema ./{SCHEMA_FILE.name}\n{topology.text}", may_replace=may_replace)
        _copy_schema(path.with_name(SCHEMA_FILE.name), may_replace=may_replace)
    else:
        _write(path, topology.text, may_replace=may_replace)
    if arguments["--json"]:
        facts = {"file": file, "hosts": cluster.addresses, **cluster.machine._asdict()}
        facts |= {"replicas": cluster.replicas, "partitions": cluster.partitions}
        facts |= cluster.counts._asdict() | {"data": data}
        print_json(facts | {"hosts_with_routers": len(cluster.router_hosts)})
    else:
        _print_summary(cluster, topology, quote(file), data)
    return EXIT_OK


def _unused_data_folder() -> str:
    """Return a data folder that no cluster has used. It may hold keys for the new cluster."""
    name, number = DATA_FOLDER_DEFAULT, 1
    while os.path.exists(DataFolder(name).topology) or any(Path(name).glob("storage*")):
        number += 1
        name = f"{DATA_FOLDER_DEFAULT}-{number}"
    return name


def _addresses(lists: Sequence[str]) -> list[str]:
    """Return the host addresses in the values of --hosts. Raise UsageError for an address that is
    invalid, repeated, or unreachable for the other hosts."""
    words = [word for one in lists for word in _SEPARATORS.split(one) if word]
    if lists and not words:
        raise UsageError("--hosts names no host.", hint="Example: --hosts 10.0.0.1,10.0.0.2")
    found: list[str] = []
    for word in words:
        address = _ip_address_in(word) or (word.lower() if _HOST_NAME.fullmatch(word) else "")
        if not address or is_any_address(address):
            raise UsageError(
                f"{word!r} is not the address of a machine.",
                hint="Give an IP address or a host name, without a scheme, a user or a port.",
            )
        if len(words) > 1 and is_loopback(address):
            raise UsageError(f"The other hosts cannot reach {word!r}. Give its network address.")
        if address in found:
            raise UsageError(f"--hosts names {word!r} twice. Name each machine once.")
        found.append(address)
    return found


def _domain(word: str | None, addresses: Sequence[str]) -> str:
    """Return the value of --domain in lower case, or "" without the option. Raise UsageError unless
    it is a full domain name. With --hosts (`addresses`), any host name is enough."""
    if word is None:
        return ""
    domain = word.lower().removesuffix(".")
    if not (_HOST_NAME.fullmatch(word) if addresses else is_domain(domain)):
        raise UsageError(
            f"--domain {word!r} is not a host name.",
            hint="Give the whole name in the DNS, such as chat.example.com, without https://. "
            "Write a name with other letters than a-z in its form with xn--.",
        )
    return domain


def _origins(words: Sequence[str], domain: str) -> list[str]:
    """Return the normalized values of --origin, without repetitions. Raise UsageError for an
    invalid one, or without --domain."""
    if words and not domain:
        raise UsageError("--origin needs --domain, the name under which that page reaches zmqim.")
    for word in words:
        if not as_origin(word):
            raise UsageError(
                f"--origin {word!r} is not the origin of a web page.",
                hint="Give the scheme and the host without a path: https://www.example.com",
            )
    return list(dict.fromkeys(map(as_origin, words)))


def _alert_format(word: str | None) -> str:
    if word is not None and word not in FORMATS:
        raise UsageError(
            f"--alerts {word!r} is not a format.", hint=f"Choose from {', '.join(FORMATS)}."
        )
    return word or ""


def _ip_address_in(word: str) -> str:
    """Return the usual spelling of an IP address, or an empty string for another word."""
    try:
        return str(ip_address(word.strip("[]")))
    except ValueError:
        return ""


def _is_host(word: str) -> bool:
    """Return True if the argument FILE looks like a host name instead of a topology file."""
    return bool(_HOST_NAME.fullmatch(word)) and not word.lower().endswith(".toml")


def _gets_schema(path: Path) -> bool:
    """Return True if a copy of the JSON Schema belongs beside this topology file. That does not
    hold for a device, a pipe or a link, such as /dev/stdout."""
    is_plain = not os.path.lexists(path) or (os.path.isfile(path) and not os.path.islink(path))
    return is_plain and path.name != SCHEMA_FILE.name


def _copy_schema(path: Path, *, may_replace: bool) -> None:
    """Write the JSON Schema for editors. The cluster does not need it, so a failure only warns."""
    try:
        with path.open("wb" if may_replace else "xb") as file:
            file.write(SCHEMA_FILE.read_bytes())
    except FileExistsError:
        pass  # Another topology in this folder has the copy already.
    except OSError as error:
        print(f"Warning: editors get no schema: {path}: {error.strerror}.", file=sys.stderr)


def _write(path: Path, text: str, *, may_replace: bool) -> None:
    """Write the topology file durably. Raise UsageError if it exists, unless `may_replace` is
    set."""
    if path.is_dir():
        raise UsageError(f"{str(path)!r} is a folder. Name a file, such as topology.toml.")
    try:
        with path.open("w" if may_replace else "x", encoding="utf-8") as file:
            file.write(text)
        sync_written(path)
    except FileExistsError:
        raise UsageError(
            f"{str(path)!r} exists already.",
            hint="Name another file. If no cluster has run with this file, add --force.",
        ) from None
    except (FileNotFoundError, NotADirectoryError):
        raise UsageError(f"There is no folder {str(path.parent)!r}.") from None
    except OSError as error:
        raise write_error(path, error) from None


def _print_summary(cluster: NewCluster, topology: Topology, file: str, data: str) -> None:
    """Print the processes that the new topology has, and the next steps for its kind of cluster:
    behind the Caddy proxy, local only, or on named hosts."""
    has_several_hosts = len(cluster.addresses) > 1
    print(f"Wrote {file} for {cluster.machine}.")
    print(f"{'Each host' if has_several_hosts else 'The machine'} gets {cluster.counts}.")
    if (routers := len(cluster.router_hosts)) < cluster.hosts:
        print(f"But only {routers} hosts get the router, because each router adds to all logins.")
    print(f"{topology.partitions} partitions; {guarantee(topology)}.")
    if cluster.counts.memory_bytes > cluster.machine.memory_bytes:
        print(f"Warning: under load these processes need {cluster.counts.memory_bytes // MB} MB.")
    option = "" if data == DATA_FOLDER_DEFAULT else f" --data {data}"
    if option:
        print(f"{DATA_FOLDER_DEFAULT} belongs to another cluster. If it runs, stop it first.")
        print(f"The new cluster starts empty in {data}. Give other commands{option}.")
    if cluster.restic:
        print("`zmqim up` needs RESTIC_REPOSITORY and RESTIC_PASSWORD in its environment.")
        print("After the start, run `zmqim backup run`. Nothing goes off-site before that backup.")
    if cluster.alerts:
        print(f"Write the address for alerts into {ALERTS_FOLDER}/url.")
        print(f"Write that of the heartbeat into {ALERTS_FOLDER}/heartbeat, or leave it empty.")
    if cluster.is_behind_caddy:
        if sockets := sockets_behind_caddy(cluster.counts, cluster.machine):
            print(f"With Caddy, the machine has room for about {sockets:,} users online.")
        if not cluster.origins:
            print("No web page may show the chat yet. Add its origin to cors_origins in the file.")
        print(f"`zmqim render compose {file}` or `render systemd` adds Caddy.")
        return
    if not cluster.addresses:
        print(f"Start the cluster with `zmqim up {file}`.")
        return
    print(f"Start the cluster on host-1 ({cluster.addresses[0]}):")
    print(f"  zmqim keys bus new{option}\n  zmqim keys new{option}")
    print(f"  zmqim up {file} --host host-1")
    if has_several_hosts:
        print("The cluster serves once all hosts have joined. In another terminal on host-1, run")
        print(f"`zmqim join --make-token host-2{option}`. Then run `zmqim join TOKEN` on host-2.")
    if len(cluster.addresses) > 2:
        print("The other hosts join in the same way.")
