"""Start a cluster, and keep it running until Ctrl-C or `zmqim down`.

Usage:
  zmqim up [TOPOLOGY] [--host NAME] [--data DIR] [--allow-empty]

Options:
  --host NAME    Start only the processes of this host. A topology with several hosts needs it.
  --data DIR     Keep the data in this folder, not in the folder that the topology specifies.
  --allow-empty  Start a new cluster even if the data folder has lost its data. This deletes
                 nothing.
  -h --help      Show this help.

TOPOLOGY is a path, or the name of a topology that comes with zmqim. The default is `quickstart`:
one process of each kind, which only this machine can reach.

Examples:
  zmqim up
  zmqim up topology.toml --host host-1

Exit codes:
  0  The cluster was stopped.
  1  The cluster cannot serve, because processes keep failing.
  2  The topology or a secret is wrong, or the data folder has lost its data.
  4  A cluster already runs on the data folder.
  5  A port is in use.
  6  Stored data is corrupt, and no other replica can replace it.
  8  The other hosts have another bus key, topology or release.
  9  The disk is full or has failed.

Reference:

## The start

The first start creates the API key. With one host, it also creates the bus key if the topology
needs one. Several hosts need the same keys, which `zmqim join` copies. Start a majority of the
hosts together, because they wait for each other.

If the topology has host names, the start needs the DNS. If the name of a listener gets a new IP
address, restart its gateway.

The command warns of resource limits that are too low:

| limit | needed | with less |
|---|---|---|
| open files (`ulimit -n`, `LimitNOFILE`) | 55,280 for 50,000 clients | fewer clients fit: 512 with
  a limit of 1,024 |
| threads (`ulimit -u`, `LimitNPROC`) | 8 for each process | a process cannot start |
| file size (`ulimit -f`, `LimitFSIZE`) | 512 MB | a storage node exits with code 9 |
| address space (`ulimit -v`, `LimitAS`) | 4 GB | a storage node cannot open its data |

`zmqim up` and `zmqim status` warn if fewer than 1,000 clients fit. If the limit of open files is
too low, `status` also warns once half of the possible clients are connected.

## A changed topology file

`zmqim up` never adds or removes storage nodes. Start with the old file, and give the new file to
`zmqim apply`. If the command cannot use a changed file, it warns, and starts the cluster as it was.

With several hosts, the file of one host can be out of date. So after the first `zmqim apply`,
`zmqim up` takes no change from its file. Before that, it does. If you then insert a process in the
middle of one host's file, the later processes get other bus ports than the other hosts expect. This
disconnects the host, and the command warns of it.

To change the address of a cluster's only host, edit the file, and stop and start the cluster.

An upgrade replaces the topologies that come with zmqim. A data folder that started with an earlier
one keeps its defaults and its users' permissions. `zmqim apply quickstart` gives it the whole new
file.

## Automatic restarts

| a process | `zmqim up` |
|---|---|
| crashes or is killed | restarts it after 0.2 s, or a storage node after 1 s; the pause doubles up
  to 5 s |
| crashes five times in a row before it is ready | prints its last log lines, and gives up |
| exits with code 2, 6 or 8 | does not restart it |

`zmqim status` shows a process that no longer restarts as `failed`, with the reason. The other
processes continue. Remove the cause, and run `zmqim restart NAME`.

If a process crashes three times in a row within a minute after it was ready, it gets a probation.
It counts as ready only after it has run twice as long as before its last crash: at least 5 seconds,
and at most a minute.

If a worker hangs for 10 seconds while another worker of its gateway runs, `zmqim up` kills and
restarts it.

Ctrl-C and SIGTERM stop the cluster as `zmqim down` does. A second Ctrl-C kills all processes at
once. If `zmqim up` itself is killed, its processes stop within seconds, and the next `zmqim up`
waits for them.

## Protection against a lost data folder

If a disk dies or a volume is not mounted, zmqim does not start as an empty chat. This needs
`defaults = "0.8"` or `domain` in the topology. Otherwise the command only warns.

| what is lost | what zmqim does | what you do |
|---|---|---|
| the only host's data | exits with code 2, and writes nothing | mount the volume, or restore a
  backup |
| the data of some storage nodes | copies it from the other replicas | nothing, or `zmqim recover`
  if most are lost |
| one host's data with its keys | exits with code 2, and writes nothing | mount the volume, or copy
  `secrets/` from another host |
| the data of all hosts | waits, and says so in `zmqim status` | stop all hosts, then mount or
  restore |

After exit code 2, systemd does not restart the service. Docker and Kubernetes retry with growing
pauses.

With any `defaults`, `zmqim up` also checks each second that its running storage nodes still have
their folders. If the whole data folder is gone, it kills all processes, sends the alert
`data_lost`, and exits with code 2. If only the folder of a node is gone, it restarts that node,
unless this would begin an empty chat. If the same folder is back within 5 seconds, as after a
remount, all processes keep running. Only a node that writes meanwhile ends, and it does not
acknowledge that write.

### The witness

The *witness* is a file outside of the data folder, which shows that a host has had data. A storage
node creates it at each start, before it serves.

| started by | the witness | to remove it |
|---|---|---|
| `zmqim up`, `make up` | in `~/.local/state/zmqim/` | `zmqim up --allow-empty` |
| systemd | `/var/lib/zmqim-witness/had-data` | `rm` |
| a rendered `compose.yaml` | `witness/had-data` beside that file | `rm` |
| the quickstart with Compose | in the volume `witness` | `docker compose down --volumes` |
| Kubernetes | the ConfigMap `CLUSTER-witness` | `kubectl delete configmap` |

To choose another place, set `ZMQIM_WITNESS` to the absolute path of a file. Choose a disk that does
not get lost together with the data.

If zmqim cannot create the witness, it serves, and prints a warning:

| cause | what to do |
|---|---|
| the service files have no place for it | run `zmqim render` again, and install the result |
| Compose may not write to `witness/` | run `install -d -o 10001 witness`, and restart |
| the first start in Kubernetes | run `rollout.sh` |
| the home folder is read-only, or is the data folder | set `ZMQIM_WITNESS` |

### Start again with an empty chat

Stop all hosts. On each host, remove the witness, and everything in the data folder except
`secrets/`. Then start the hosts.

`--allow-empty` has no effect on a folder with data. Use it in test scripts, and never in a service.
It is rejected while `run/topology.toml` or your file has the table `[layout]`, which `zmqim apply`
adds. A storage node that has set corrupt data aside starts no empty chat until you remove its
folder `quarantine`.

## The data folder

| path | content |
|---|---|
| `<storage>/` | the data of a storage node, not encrypted, mode 0700 |
| `<gateway>/` | dead letters of webhooks, mode 0700 |
| `logs/<process>.log` | JSON lines, up to two files of 8 MiB; logrotate needs no signal |
| `logs/<process>.stderr` | other output, such as a crash |
| `secrets/` | keys, mode 0600 |
| `run/` | the lock, pids, control sockets and the current topology; keep it |
| `before-recovery-<time>/` | the old storage nodes after `zmqim recover` |

A copy of a data folder does not start until you run `zmqim backup adopt`.

### Replace the disk of a storage node

Replace one disk at a time, and only if `zmqim status` shows no problem with the other storage
nodes. Stop the host, and move `<data>/<storage>/` away. Never start that folder again. On the new
disk, the folder must be empty or missing; `lost+found` does not count. Start with the unchanged
topology, and the node copies its data from the other replicas.

This needs three replicas or more. With two, use `zmqim recover`. Never empty the folders of a
majority at once, because that loses their data.
"""

from __future__ import annotations

import os
import shutil
import sys
import time
import tomllib
from collections import Counter
from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from shlex import join, quote

import orjson

from zmqim.base.disk.free_space import free_reserve
from zmqim.base.formats.toml_tables import did_you_mean
from zmqim.base.formats.words import listed
from zmqim.base.system.process_limits import files_warning, raise_soft_limits, shortages
from zmqim.base.system.published import (
    PUBLISHED_VARIABLE,
    container_id,
    from_outside,
    is_published,
    publish_by_default,
    published_ports,
)
from zmqim.base.system.resolver import RESOLVER
from zmqim.base.telemetry.logs import file_logger
from zmqim.base.version import build_text, version_text
from zmqim.bus.keys import NO_KEY
from zmqim.bus.messages import Role
from zmqim.commands.output.printer import Printer
from zmqim.commands.parts.browser_link import local_listener, new_link
from zmqim.commands.parts.cluster_contact import ask_cluster, has_running_peer, wait_for_own_name
from zmqim.commands.parts.encodings import check_paths
from zmqim.commands.parts.lost_data import (
    ALLOW_EMPTY,
    LostData,
    advice_after_loss,
    check_lost_data,
    check_lost_keys,
)
from zmqim.commands.parts.notification_checks import library_warnings
from zmqim.commands.parts.start_checks import check_change, check_settings, check_stored_data
from zmqim.errors import EXIT_OK, AlreadyRunning, DamagedData, DiskError, UsageError, ZmqimError
from zmqim.ids import NodeName
from zmqim.node.bus_keys import (
    given_bus_key,
    new_bus_key,
    read_bus_keys,
    write_bus_keys,
)
from zmqim.node.changes.change_descriptions import changed_settings
from zmqim.node.cluster import running_cluster
from zmqim.node.control import SUPERVISOR
from zmqim.node.folders import (
    DataFolder,
    api_key_path,
    new_api_key,
    read_api_key,
    remove_unfinished,
    write_json,
    write_whole,
)
from zmqim.node.handover import Handover, taken_over
from zmqim.node.supervising.ports import check_ports
from zmqim.node.supervising.service_manager import tell_ready
from zmqim.node.supervising.supervision import REPLICAS_TO_GO_ON
from zmqim.node.supervising.supervisor import Supervisor
from zmqim.ops.backup.restoring.former_layouts import has_former_layout, is_unstarted
from zmqim.ops.sizing.machine import this_machine
from zmqim.ops.sizing.process_counts import ProcessCounts, memory_warning
from zmqim.process import NAMED_KEYS_FILE
from zmqim.replication.meta.next_layout import MOVE_HOST_HINT, with_moved_host
from zmqim.replication.meta.zone_warnings import zone_warnings
from zmqim.storage.disk.folder.identity import read_bootstrap_record
from zmqim.topology import (
    API_KEY_VARIABLE,
    DATA_FOLDER_DEFAULT,
    Gateway,
    Process,
    Topology,
    find,
    load,
    read,
    shipped,
    without_layout,
)
from zmqim.topology.layout import joined
from zmqim.topology.processes import HOSTS_DEFAULT
from zmqim.topology.ring.document import first_ring_hash_of, key_digests
from zmqim.topology.ring.guarantee import guarantee, warnings
from zmqim.topology.secrets import BUS_KEY_VARIABLE, alert_warnings
from zmqim.topology.upgraded_file import (
    QUICKSTART,
    has_newer_defaults,
    is_shipped,
    with_behaviour_of,
)


def run(arguments: Mapping[str, str | None]) -> int:
    """Start and supervise the processes. Return when all of them have ended.

    After `zmqim up` has replaced itself with a newer version, go on with the running processes
    (`before`). A failed start sends an alert, unless another cluster already runs on the data
    folder.
    """
    before = taken_over()
    if before is not None:
        return _go_on(before)
    given = arguments["TOPOLOGY"]
    if not given and os.access("topology.toml", os.R_OK):
        print(
            "Note: without a file, `zmqim up` starts the quickstart. "
            "For the topology in this folder, run `zmqim up topology.toml`.",
            file=sys.stderr,
        )
    try:
        path = find(given) if given else shipped(QUICKSTART)
        wanted = load(path, key_needed=False)
    except ZmqimError:
        _tell_faulty_file(arguments)
        raise
    raise_soft_limits()
    data = DataFolder(arguments["--data"] or wanted.data_folder)
    is_taken = data.locked()
    try:
        return _start(arguments, path, wanted, data)
    except ZmqimError as error:
        if not is_taken and not isinstance(error, AlreadyRunning):
            is_lost = isinstance(error, LostData)
            _tell_refusal(wanted, arguments["--host"] or "", data, is_data_lost=is_lost)
        raise


def _start(
    arguments: Mapping[str, str | None], path: Path, wanted: Topology, data: DataFolder
) -> int:
    """Check this host, prepare the data folder and the keys, and then supervise the processes.
    `wanted` is the topology in the file `path`. Return the exit code.

    The cluster may start with another topology than `wanted`: that of its last start, or a newer
    one from the other hosts. The operator then gets a warning. `remarks` collects lines that are
    printed once the start is certain.
    """
    given = arguments["TOPOLOGY"]
    check_paths(path, data.path)
    data.check_access()
    check_lost_keys(wanted, data)
    if not data.api_key.exists():
        load(path)  # Several hosts need the same API key, so the first start cannot make one.
    data.check_restored()
    topology = present_topology(wanted, data)
    host = _host(topology, wanted, arguments["--host"])
    wait_for_own_name(topology.processes(host))
    topology, named_keys = _learn_from_cluster(topology, host, data)
    processes = topology.processes(host)
    if not given:
        publish_by_default(guarded_ports(topology))
    published_ports()  # A fault in the variable must end the start before it leaves any file.
    typed, allows_empty = f"{_own_program()} {join(sys.argv[1:])}", bool(arguments.get(ALLOW_EMPTY))
    remarks = check_lost_data(topology, data, processes, typed, allows_empty=allows_empty)
    remarks += check_settings(topology, processes)
    if not data.locked():
        check_stored_data(topology, data, processes)
    if not data.run.exists():
        _check_before_the_first_start(topology, data, processes)
    data.create()
    lock_fd = data.lock()
    data.check_restored()  # A `zmqim recover` that held the lock may have been killed.
    check_ports(processes, metrics=topology.metrics)
    _free_reserves(topology, data, processes)
    moved = _moved_ports(topology, data)
    remarks += changes_since_last_start(topology, data, path)
    write_whole(data.topology, topology.text.encode())
    shutil.rmtree(data.addresses, ignore_errors=True)  # The addresses may be months old.
    RESOLVER.share_in(data.addresses)
    remove_unfinished(data.secrets)
    if named_keys and not (data.path / NAMED_KEYS_FILE).exists():
        write_whole(data.path / NAMED_KEYS_FILE, named_keys.encode())
    key_path = _make_api_key(topology, data)
    has_bus_key = NO_KEY not in _make_bus_key(topology, data)
    write_json(data.cluster, _description(topology, host, path, data, key_path))
    terminal = Terminal(topology, data, host, key_path, path, has_bus_key=has_bus_key)
    terminal.begin()
    for remark in remarks:
        terminal.say(remark)
    for warning in (*library_warnings(topology, processes), *alert_warnings(topology)):
        terminal.say(f"Warning: {warning}.")
    if topology.layout is None and is_shipped(wanted) and has_newer_defaults(wanted, topology):
        terminal.say(
            f"Note: this cluster keeps the settings that it had. {_shown(path)} has newer defaults."
            f" To see what they change, run `zmqim apply --dry-run {quote(_shown(path))}`."
        )
    elif has_changed(topology, wanted):
        terminal.say(
            f"Warning: {_shown(path)} differs from the topology of the cluster, which starts as it"
            f" was. If the file is old, copy {data.topology} over it. If it is new, `zmqim apply"
            f" {quote(_shown(path))}` changes the cluster."
        )
    if moved:
        terminal.say(
            f"Warning: {_shown(path)} changes the bus port of {listed(moved)}. This host is cut off"
            " from each host that runs with the old ports. Start all hosts with this file. Or start"
            " this host with the old file, and then run `zmqim apply`, which keeps the ports."
        )
    return _supervise(topology, data, host, lock_fd, terminal)


def guarded_ports(topology: Topology) -> list[int]:
    """Return the ports of the listeners that ask each caller for a key or a token. Only these ports
    may be published by default, because other containers reach a published port too.

    A listener that `connects` is a webhook. With `wukongim_key` "no", WuKongIM's endpoints need no
    key.
    """
    listeners = [one for gateway in topology.gateways for one in gateway.listeners]
    return [
        one.port
        for one in listeners
        if topology.check_tokens and not one.connects
        if one.needs_key and ("wukongim_key", "no") not in one.settings
    ]


def _go_on(before: Handover) -> int:
    """Go on supervising the running processes after `zmqim up` has replaced itself with the
    installed version."""
    running = running_cluster(before.data)
    topology = running.topology()
    path = Path(orjson.loads(running.folder.cluster.read_bytes())["topology"])
    key_path = Path(running.api_key_file) if running.api_key_file else None
    has_bus_key = running.folder.bus_key.exists() or bool(given_bus_key())
    terminal = Terminal(
        topology, running.folder, running.host, key_path, path, has_bus_key=has_bus_key
    )
    terminal.say(f"`zmqim up` changed to zmqim {build_text()}.")
    return _supervise(topology, running.folder, running.host, before.lock_fd, terminal, before)


def _supervise(
    topology: Topology,
    data: DataFolder,
    host: str,
    lock_fd: int,
    terminal: Terminal,
    before: Handover | None = None,
) -> int:
    """Run the supervisor until all processes have ended, release the data folder, and return the
    exit code."""
    logger = file_logger(data.log(SUPERVISOR), SUPERVISOR)
    try:
        supervisor = Supervisor(
            topology.processes(host),
            data,
            lock_fd,
            terminal,
            logger,
            elsewhere=_elsewhere(topology, host),
            is_replicated=topology.replicas >= REPLICAS_TO_GO_ON,
            topology=topology,
            check=check_change,
            host=host,
            before=before,
        )
        code = supervisor.run()
    finally:
        with suppress(OSError):  # The disk may be read-only.
            data.cluster.unlink()
        os.close(lock_fd)
    if supervisor.has_lost_data:
        advice = advice_after_loss(supervisor.topology, host, data)
        terminal.say(f"Ended, because {data.path} has lost its data.\n  {advice}")
        # The other hosts may lose their data at this moment too, so do not rely on their alerts.
        _send_refusal(supervisor.topology, host, data, is_data_lost=True)
        return code
    terminal.say(
        "Stopped." if code == EXIT_OK else "Ended, because the cluster cannot serve. See above."
    )
    if code != EXIT_OK:
        _tell_refusal(topology, host, data, is_data_lost=False)
    return code


def _tell_faulty_file(arguments: Mapping[str, str | None]) -> None:
    """Send the alert about a topology file that cannot be read. The topology of the last start
    names the receiver."""
    with suppress(ZmqimError):
        data = DataFolder(arguments["--data"] or _data_folder_in(arguments["TOPOLOGY"] or ""))
        last = load(data.topology, key_needed=False)
        if not data.locked():
            _tell_refusal(last, arguments["--host"] or "", data, is_data_lost=False)


def _data_folder_in(file: str) -> str:
    """Return the data folder of a topology file that does not parse, or else the default folder.
    Parse each line alone under its table header, because the line with the folder may still be
    valid."""
    with suppress(OSError, ValueError):
        table = ""
        for line in Path(file).read_text(encoding="utf-8-sig", errors="replace").splitlines():
            if line.lstrip().startswith("["):
                table = line
                continue
            with suppress(tomllib.TOMLDecodeError, KeyError, TypeError):
                return str(tomllib.loads(f"{table}\n{line}")["data"]["folder"])
    return DATA_FOLDER_DEFAULT


def _tell_refusal(topology: Topology, host: str, data: DataFolder, *, is_data_lost: bool) -> None:
    """Send the alert that this host cannot start, if the topology has [alerts] and no other host
    runs."""
    if topology.alerts is None:
        with suppress(ZmqimError):  # `zmqim apply` may have added the table from another file.
            topology = load(data.topology, key_needed=False)
    # Other hosts that run send an alert about the missing host themselves.
    if topology.alerts is not None and not has_running_peer(topology, host):
        _send_refusal(topology, host, data, is_data_lost=is_data_lost)


def _send_refusal(topology: Topology, host: str, data: DataFolder, *, is_data_lost: bool) -> None:
    """Send the alert that this host does not serve, if the topology has [alerts]."""
    if topology.alerts is None:
        return
    # The HTTP client is large, and only a topology with alerts needs it here.
    from zmqim.node.alerts.refused_start import tell_refusal  # noqa: PLC0415

    if fault := tell_refusal(topology, host, data, is_data_lost=is_data_lost):
        print(f"Warning: no alert about this start was sent: {fault}.", file=sys.stderr)


def present_topology(wanted: Topology, data: DataFolder) -> Topology:
    """Return the topology with which the cluster can start on its data.

    This is the `wanted` one, unless it places partitions elsewhere. Then it is the topology of the
    last start. A ring hash identifies the placement at the bootstrap, and `layout` exists once
    `zmqim apply` has changed the cluster. `with_behaviour_of` keeps the defaults of the last start
    if `wanted` is a file that comes with zmqim.

    After `zmqim apply`, the file of a host may be older than the cluster. So with several hosts it
    no longer counts, unless it is a newer copy of `run/topology.toml` from another host. With one
    host it counts if it has the same processes and is not the file from before the last change.
    This host may also get another name or address.
    """
    wanted = _without_former_layout(wanted, data)
    if not data.topology.exists():
        return wanted
    try:
        last = load(data.topology, key_needed=False)
    except ZmqimError:
        return wanted
    if last.cluster_id != wanted.cluster_id or last.partitions != wanted.partitions:
        return wanted
    stored_hash = _stored_ring_hash(data, last)
    if stored_hash not in (None, first_ring_hash_of(last)) or (last.layout and _is_new(last, data)):
        return with_behaviour_of(last, wanted)  # `zmqim recover` has made the cluster anew.
    if last.layout is None:
        is_same = stored_hash in (None, first_ring_hash_of(wanted))
        return with_behaviour_of(last, wanted) if is_same else last
    if wanted.version > last.version:
        return wanted
    wanted = without_layout(wanted)
    is_old = len(last.hosts) > 1 or wanted.text == last.layout.file_before
    if is_old or not _is_described(last, wanted):
        return last
    if is_shipped(wanted):
        return last  # An upgrade changes this file, which must not undo the operator's settings.
    has_moved = len(wanted.hosts) == 1 and wanted.hosts != last.hosts
    if has_moved and wanted.hosts == HOSTS_DEFAULT:
        return last  # The file is from the time before the host got its name.
    layout = with_moved_host(last, wanted) if has_moved else last.layout
    return read(joined(wanted.text, layout), data.topology)


def _without_former_layout(wanted: Topology, data: DataFolder) -> Topology:
    """Return `wanted` without its layout (the placement and ports that `zmqim apply` chose), if
    that layout is from before a restore or a recovery.

    The restore may have marked the layout as outdated. Otherwise the stored data shows it: the data
    was bootstrapped with the placement (ring hash) of the plain file. It is also either unstarted,
    or from another bootstrap than the layout (`birth`).
    """
    plain = without_layout(wanted)
    if wanted.layout is None or has_former_layout(wanted, data.path):
        return plain
    stored_hash = _stored_ring_hash(data, wanted)
    is_former = stored_hash != wanted.layout.birth or _is_new(wanted, data)
    return plain if is_former and stored_hash == first_ring_hash_of(plain) else wanted


def _is_new(topology: Topology, data: DataFolder) -> bool:
    """Return True if a restore or a recovery made the storages here, and none has started."""
    folders = [data.path / one.name for one in topology.storages]
    found = [is_unstarted(folder) for folder in folders if os.path.exists(folder)]
    return bool(found) and all(found)


def _learn_from_cluster(topology: Topology, host: str, data: DataFolder) -> tuple[Topology, str]:
    """Return the topology for a host without data, and the content of the cluster's file with named
    API keys, or "". A host with data, and the only host, keep `topology`.

    After `zmqim apply`, no topology file tells the ports and the placement of the partitions. So
    the host asks the other hosts, as `zmqim join` does.
    """
    has_description = topology.layout is not None and data.topology.exists()
    if len(topology.hosts) == 1 or has_description or _stored_ring_hash(data, topology) is not None:
        return topology, ""
    found = ask_cluster(topology, host, data)
    if found.version > topology.version:
        described = read(found.description, "the topology of the cluster", key_needed=False)
        if described.processes(host):
            topology = described
    return topology, "" if data.topology.exists() else found.named_keys


def has_changed(present: Topology, wanted: Topology) -> bool:
    """Return True if the file `wanted` describes another cluster than `present`. Comments do not
    count."""
    return without_layout(present) != without_layout(wanted)


def changes_since_last_start(topology: Topology, data: DataFolder, path: Path) -> list[str]:
    """Return the lines that say which settings this start changes. The operator may not know of
    them, because `git pull` also changes a file, such as that of an example."""
    try:
        last = load(data.topology, key_needed=False)
    except ZmqimError:
        return []
    changes = changed_settings(last, topology) if last.cluster_id == topology.cluster_id else []
    head = f"Note: {_shown(path)} has changed since the last start on this data:"
    return [head, *(f"  {one}" for one in changes)] if changes else []


def _moved_ports(topology: Topology, data: DataFolder) -> list[str]:
    """Return the processes that had another bus port at the last start, if there are several hosts.
    A new process in the middle of a file moves the ports of all processes after it."""
    if len(topology.hosts) < 2:
        return []
    try:
        last = load(data.topology, key_needed=False)
    except ZmqimError:
        return []
    ports = {one.name: one.bus_port for one in last.processes()}
    return [
        one.name for one in topology.processes() if ports.get(one.name) not in (None, one.bus_port)
    ]


def _stored_ring_hash(data: DataFolder, topology: Topology) -> bytes | None:
    """Return the hash of the ring (the placement of the partitions) with which the storages here
    were bootstrapped; None if there is no storage with data."""
    for storage in topology.storages:
        with suppress(DamagedData, DiskError, OSError):
            bootstrap_record = read_bootstrap_record(data.path / storage.name)
            if bootstrap_record is not None:
                return bootstrap_record.ring_hash
    return None


def _is_described(present: Topology, wanted: Topology) -> bool:
    """Return True if a cluster with the topology `present` can start with the file `wanted`. The
    file must have the same processes, except leaving storages, and the same cluster identity and
    placement settings (`key_digests`)."""
    names = {one.name for one in present.processes()} - {
        one.name for one in present.storages if one.is_leaving
    }
    before = without_layout(present)
    if len(wanted.hosts) == 1:
        zone = wanted.hosts[0].name  # A storage without a zone has the name of its host as zone.
        storages = [one if one.has_zone else replace(one, zone=zone) for one in before.storages]
        before = replace(before, storages=tuple(storages))
    return key_digests(before) == key_digests(wanted) and names == {
        one.name for one in wanted.processes()
    }


class Terminal:
    """Prints messages for the person who started `zmqim up`."""

    def __init__(
        self,
        topology: Topology,
        data: DataFolder,
        host: str,
        key_path: Path | None,
        path: Path,
        *,
        has_bus_key: bool,
    ) -> None:
        """`path` is the topology file. `key_path` is the file of the API key, or None if the key
        comes from the environment."""
        self._topology = topology
        self._data = data
        self._host = host
        self._key_path = key_path
        self._path = path
        self._has_bus_key = has_bus_key
        self._began = time.monotonic()
        self._printer = Printer()

    def begin(self) -> None:
        """Print which processes start, and warnings about the topology and this machine."""
        names = ", ".join(process.name for process in self._topology.processes(self._host))
        shown = _shown(self._path)
        self.say(f"zmqim {version_text()}: starting {self._topology.cluster} ({shown})")
        self.say(f"  {names}")
        for note in (
            *warnings(self._topology),
            *zone_warnings(self._topology),
            *self._topology.notes(has_bus_key=self._has_bus_key),
            *self._limits(),
        ):
            self.say(f"Warning: {note}.")

    def _limits(self) -> list[str]:
        """Return warnings about this machine's resource limits, such as memory and open files."""
        processes = self._topology.processes(self._host)
        found = shortages(len(processes))
        roles = Counter(process.role for process in processes)
        counts = ProcessCounts(roles[Role.GATEWAY], roles[Role.ROUTER], roles[Role.STORAGE])
        found.append(memory_warning(counts, this_machine()))
        if any(process.role is Role.GATEWAY for process in processes):
            found.append(files_warning(self._topology.limits.sessions_max))
        return [warning for warning in found if warning]

    def say(self, line: str) -> None:
        """Print a line, without waiting for a terminal that is stopped or gone."""
        self._printer.say(line)

    def serves(self, failed: Sequence[NodeName]) -> None:
        """Announce that the cluster serves: print the addresses, the guarantee against data loss,
        the places of the keys, and a command to try. Warn of the `failed` processes, and notify
        systemd."""
        topology = self._topology
        rows: list[tuple[str, str]] = []
        for gateway in topology.gateways:
            if gateway.listeners and self._host in ("", gateway.host):
                rows.append(
                    (gateway.name, "  ".join(from_outside(one.url) for one in gateway.listeners))
                )
        serves_clients = bool(rows)
        rows.append(("guarantee", guarantee(topology)))
        rows.append(("data", str(self._data.path)))
        rows.append(("API key", str(self._key_path or f"from {API_KEY_VARIABLE}")))
        if self._has_bus_key:
            stored = str(self._data.bus_key)
            rows.append(("bus key", f"from {BUS_KEY_VARIABLE}" if given_bus_key() else stored))
        if serves_clients:
            words = f"{_own_command()} chat --as demo-bob --with demo-alice"
            rows.append(("try", words + self._data_option()))
            rows += self._browser()
        if ports := published_ports():
            pairs = ",".join(f"{outside}:{inside}" for inside, outside in ports.items())
            rows.append(("ports", f"{PUBLISHED_VARIABLE}={pairs} must match the published ports"))
        width = max(len(name) for name, _ in rows)
        self.say(f"Serving after {time.monotonic() - self._began:.1f} s. Ctrl-C stops it.\n")
        for name, text in rows:
            self.say(f"  {name:<{width}}  {text}")
        self.say("")
        for name in failed:
            self.say(f"Warning: {name} failed. The cluster serves without it; see `zmqim status`.")
        tell_ready()

    def _browser(self) -> list[tuple[str, str]]:
        """Return the row with the link to the chat. Only a person at a terminal gets a link with a
        key, because other output may go into a log. The exception is the quickstart behind a
        published port: its container has only the log to show the link."""
        listener = local_listener(self._topology, self._host)
        if listener is None:
            return []
        is_tried_out = self._path == shipped(QUICKSTART) and is_published(
            listener.host, listener.port
        )
        if not (sys.stdout.isatty() or is_tried_out):
            return [("browser", f"{from_outside(listener.url)}/")]
        try:
            link = new_link(self._data, listener)
        except ZmqimError:  # The named keys are damaged or too many. `zmqim keys` says so.
            link = f"{from_outside(listener.url)}/"
        return [("browser", link)]

    def changed(self, topology: Topology) -> None:
        """Take over a changed topology, and rewrite cluster.json, from which other commands learn
        the addresses of the gateways."""
        self._topology = topology
        self._key_path = api_key_path(topology, self._data)
        description = _description(topology, self._host, self._path, self._data, self._key_path)
        write_json(self._data.cluster, description)

    def _data_option(self) -> str:
        """Return the option --data for a suggested command, or "" for the default folder."""
        is_default = self._data.path == Path(DATA_FOLDER_DEFAULT).absolute()
        return "" if is_default else f" --data {quote(str(self._data.path))}"


def _shown(path: Path) -> str:
    """Return a path for messages: relative if the file is below the working folder, and otherwise
    absolute. The working folder `/` does not count, because a service works there and the reader of
    its output does not."""
    real, here = path.resolve(), Path.cwd()
    return str(real.relative_to(here) if here in real.parents[:-1] else real)


def _host(topology: Topology, wanted: Topology, name: str | None) -> str:
    """Return the value of --host, or "" if a single host needs none. Raise UsageError if the option
    is missing, or names no host of the cluster. `topology` is the one that starts, and `wanted` the
    one in the operator's file."""
    names = [host.name for host in topology.hosts]
    if name is None:
        if len(names) > 1:
            raise UsageError(
                f"The topology has several hosts: {', '.join(names)}.",
                hint="Name the host that this machine is: --host NAME.",
            )
        return ""
    if name not in names and name in [host.name for host in wanted.hosts]:
        raise UsageError(
            f"The file has the host {name!r}, but the cluster has only {listed(names)}. A stopped"
            " cluster cannot make all the changes in this file.",
            hint=MOVE_HOST_HINT if len(names) == 1 else "Add the host with `zmqim apply`.",
        )
    if name not in names:
        raise UsageError(f"The topology has no host {name!r}{did_you_mean(name, names)}.")
    return name


def _elsewhere(topology: Topology, host: str) -> AbstractSet[Role]:
    """Return the roles that have a process on another host."""
    return {one.role for one in topology.processes() if host and one.host != host}


def _check_before_the_first_start(
    topology: Topology, data: DataFolder, processes: Sequence[Process]
) -> None:
    """Check ports and keys before the data folder is created, so that a refused start leaves
    nothing behind."""
    check_ports(processes, metrics=topology.metrics)
    key_path = api_key_path(topology, data)
    if key_path != data.api_key:
        read_api_key(key_path)
    if len(topology.hosts) > 1:
        read_bus_keys(topology, data)


def _free_reserves(topology: Topology, data: DataFolder, processes: Sequence[Process]) -> None:
    """On a full disk, delete the reserve files of the storages, so that the files in `run/` can be
    written."""
    for process in processes:
        if process.role is Role.STORAGE:
            # A new storage has no folder yet. A storage reports the faults of its disk itself.
            with suppress(DiskError, OSError):
                free_reserve(data.path / process.name, topology.limits.disk_free_min_bytes)


def _make_api_key(topology: Topology, data: DataFolder) -> Path | None:
    """Create the API key in the data folder if it is needed and missing, and check the key. Return
    its file, or None if the environment has the key."""
    path = api_key_path(topology, data)
    if path == data.api_key and not path.exists():
        new_api_key(data)
    read_api_key(path)
    return path


def _make_bus_key(topology: Topology, data: DataFolder) -> tuple[str, ...]:
    """Return the valid bus keys. If the topology needs a key and has one host, create the key at
    the first start."""
    is_alone = len(topology.hosts) == 1 and not given_bus_key()
    if is_alone and topology.needs_bus_key and not data.bus_key.exists():
        write_bus_keys(data, [new_bus_key()])
    return read_bus_keys(topology, data)


def _description(
    topology: Topology, host: str, path: Path, data: DataFolder, key_path: Path | None
) -> dict[str, object]:
    """Return the content of the file from which other commands learn about the running cluster."""
    return {
        "pid": os.getpid(),
        "cluster": topology.cluster,
        "topology": str(path.absolute()),
        "host": host,
        "api_key_file": str(key_path) if key_path else "",
        # A command with another locale, as under cron, decodes the same path to another text.
        "has_own_api_key": key_path == data.api_key,
        "gateways": [
            _addresses(gateway) for gateway in topology.gateways if not host or gateway.host == host
        ],
    }


def _addresses(gateway: Gateway) -> dict[str, str]:
    """Return the addresses of a gateway for other commands. An address with TLS is included only if
    the gateway has no address of this kind without TLS. For this, the listeners without TLS come
    last, and overwrite the others."""
    found = {"name": str(gateway.name), "tcp": "", "ws": "", "http": ""}
    for listener in sorted(gateway.listeners, key=lambda one: not one.has_tls):
        if listener.scheme == "wkproto":
            found["tcp"] = listener.local_address
        elif listener.plain_scheme == "wkproto":
            found["tcp"] = f"{listener.scheme}://{listener.local_address}"
        elif listener.plain_scheme == "ws" or listener.serves_backends:
            found[listener.plain_scheme] = f"{listener.scheme}://{listener.local_address}"
    return found


def _own_command() -> str:
    """Return how the operator runs `zmqim` for this cluster: with `docker exec` in a container with
    published ports, and otherwise directly."""
    if published_ports() and container_id():
        return f"docker exec -it {container_id()} zmqim"
    return _own_program()


def _own_program() -> str:
    """Return `zmqim`, or the words that started it if the shell would not find it."""
    command = sys.argv[0]
    if command.endswith("__main__.py"):
        return f"{quote(sys.executable)} -m zmqim"
    if shutil.which("zmqim") or not command.endswith("zmqim"):
        return "zmqim"
    return quote(command)
