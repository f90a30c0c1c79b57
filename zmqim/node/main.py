"""The entry of every process of a cluster: the supervisor runs `python -m zmqim.node.main`.

Usage:
  zmqim-process NAME --data=DIR --report-fd=N --supervisor-fd=N [--before-fd=N]
                [--read-files]

Options:
  --data=DIR         The data folder. The topology is in its file run/topology.toml.
  --report-fd=N      Pipe to the supervisor, for readiness, warnings and errors.
  --supervisor-fd=N  Pipe that ends when the supervisor ends.
  --before-fd=N      Pipe that ends when all processes have ended that must stop before this one.
  --read-files       Read every file of the storage before opening it: the last run got SIGBUS.

This module creates a `ProcessContext` and passes it to the shell for the process's role. An
exception of the shell becomes a line in the log and an exit code.
"""

from __future__ import annotations

import faulthandler
import gc
import os
import signal
import sys
import uuid
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING

from docopt import docopt

from zmqim.base.disk.files import sync_name
from zmqim.base.disk.stat_errors import raise_stat_errors
from zmqim.base.system.resolver import RESOLVER
from zmqim.base.system.scheduling import go_first
from zmqim.base.system.wall_clock import CLOCK
from zmqim.base.telemetry.logs import file_logger
from zmqim.base.telemetry.metrics import Metrics
from zmqim.base.version import build_text, is_compiled
from zmqim.bus.effects import Peer
from zmqim.bus.messages import Role
from zmqim.errors import EXIT_OK, DamagedData, ZmqimError
from zmqim.ids import Incarnation, NodeUuid, gateway_of
from zmqim.node.api_keys import ApiKeys
from zmqim.node.bus_keys import QUESTION, BusKeys
from zmqim.node.changes.board import Board
from zmqim.node.cluster import ask_all, running_cluster
from zmqim.node.control import Answer, ControlServer
from zmqim.node.data_marker import DataMarker
from zmqim.node.folders import DataFolder, api_key_path
from zmqim.node.joining import secrets_of
from zmqim.node.learned_topology import LearnedTopology
from zmqim.node.reports import ReportWriter
from zmqim.node.status.topology_problems import TOPOLOGY_VERSION
from zmqim.node.stopping import StopRequest
from zmqim.process import ProcessContext
from zmqim.topology import Process, Topology, load
from zmqim.topology.processes import HOSTS_DEFAULT

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger

SWITCH_INTERVAL_S = 0.0005
"""A short interval, so that the threads of libraries, such as the name resolver, soon get the
interpreter."""
GC_THRESHOLDS = (20_000, 20, 50)
"""High thresholds for Python's garbage collection, because the values made for each message form no
cycles."""


def main() -> int:
    """Run one process until it is told to stop, and return its exit code."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    faulthandler.enable()
    raise_stat_errors()
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    arguments = docopt(__doc__ or "")
    data = DataFolder(arguments["--data"])
    RESOLVER.share_in(data.addresses)
    name = arguments["NAME"]
    reports = ReportWriter(int(arguments["--report-fd"]))
    logger = file_logger(data.log(name), name, reports.record)
    sys.excepthook = partial(_log_bug, logger)
    try:
        topology = load(data.topology, key_needed=False)
        me = topology.process(name)
        before = arguments["--before-fd"]
        stopping = StopRequest(
            me.role, int(arguments["--supervisor-fd"]), int(before) if before else None
        )
        reads_files = bool(arguments["--read-files"])
        _run(topology, me, data, stopping, reports, logger, reads_files=reads_files)
    except ZmqimError as error:
        logger.error(error.what, hint=error.hint, exit_code=error.exit_code)
        return error.exit_code
    logger.info("stopped")
    return EXIT_OK


def _run(
    topology: Topology,
    me: Process,
    data: DataFolder,
    stopping: StopRequest,
    reports: ReportWriter,
    logger: FilteringBoundLogger,
    *,
    reads_files: bool,
) -> None:
    """Set up the folder, identity, control socket and keys of this process, and run the shell of
    its role until it stops."""
    gc.set_threshold(*GC_THRESHOLDS)
    run = _shell_of(me.role)
    folder = data.path / gateway_of(me.name)
    folder.mkdir(mode=0o700, exist_ok=True)
    # Each start syncs, because an earlier process may have died between these two steps. A
    # read-only disk rejects the sync, and a storage node then fails at its first write.
    with suppress(OSError):
        sync_name(folder)
    identity = _identity(topology, me, folder)
    metrics = Metrics()
    metrics.about_process(build_text(), compiled=is_compiled())
    facts = {
        "name": me.name,
        "role": me.role.name.lower(),
        "pid": os.getpid(),
        "node_uuid": identity.node_uuid.hex(),
        "incarnation": identity.incarnation,
        "compiled": is_compiled(),
        "version": build_text(),
        TOPOLOGY_VERSION: topology.version,
    }
    bus_keys = BusKeys(topology, data)
    answers: dict[str, Answer] = {
        "metrics": lambda: {"text": metrics.exposition().decode()},
        QUESTION: bus_keys.answer,
    }
    control = ControlServer(data.run, me.name, answers, facts)
    api_keys = ApiKeys(api_key_path(topology, data)) if me.role is Role.GATEWAY else None
    learned = LearnedTopology(data.learned(me.name), reports, logger)

    def keep_topology(newer: Topology) -> None:
        learned.keep(newer)
        control.set_fact(TOPOLOGY_VERSION, newer.version)

    data_marker = DataMarker(topology, data)
    context = ProcessContext(
        topology=topology,
        me=me,
        identity=identity,
        data=data.path,
        folder=folder,
        ready=reports.ready,
        heartbeat=reports.heartbeat,
        stopping=stopping,
        control=control,
        logger=logger,
        metrics=metrics,
        api_key=api_keys.keys[0] if api_keys else "",
        other_api_keys=api_keys.keys[1:] if api_keys else (),
        read_api_keys=api_keys.poll if api_keys else tuple,
        api_key_notes=partial(api_keys.notes, me.name) if api_keys else list,
        bus_keys=bus_keys,
        secrets=partial(secrets_of, data, bus_keys),
        fingerprints=_fingerprints(topology, me, data, api_keys, bus_keys),
        cluster_status=partial(_cluster_status, data),
        board=Board().answer,
        reads_files=reads_files,
        keep_topology=keep_topology,
        has_had_data=data_marker.forbids_bootstrap(),
        note_data=data_marker.create,
    )
    logger.info("starting", incarnation=identity.incarnation, pid=os.getpid())
    if me.role is not Role.ROUTER:
        CLOCK.start(
            data.run, logger.warning, saves=False
        )  # A storage node saves after opening its logs.
    gc.freeze()  # The imports leave too little garbage to search for it first.
    try:
        go_first()  # Ask after the imports, so that they do not delay other processes.
        run(context)
    finally:
        control.close()
        gc.freeze()  # Python's last search for garbage would keep a core busy for 100 ms.


def _fingerprints(
    topology: Topology, me: Process, data: DataFolder, api_keys: ApiKeys | None, bus_keys: BusKeys
) -> Callable[[], dict[str, bytes]]:
    """Return a function that reads the fingerprints (hashes) of the secrets that all hosts must
    share. A gateway puts them into its heartbeats, so that `zmqim status` finds hosts that differ.
    For other roles, and in a topology without named hosts, the function returns an empty dict."""
    # A cluster with one named host can get a second one while this process runs.
    if api_keys is None or topology.hosts == HOSTS_DEFAULT:
        return dict
    from zmqim.node.shared_secrets import SharedSecrets  # Routers and storages need no HTTP API.

    shared = SharedSecrets(topology, me.host, data.path, "", bus_keys)

    def read() -> dict[str, bytes]:
        # Sorted, because hosts agree while they accept the same keys, whichever one signs.
        shared.api_key = "\n".join(sorted(api_keys.keys))
        return shared()

    return read


def _cluster_status(data: DataFolder) -> Mapping[str, object]:
    return ask_all(running_cluster(data.path))


def _shell_of(role: Role) -> Callable[[ProcessContext], None]:
    """Import and return the main function of one role. Importing all three roles would double the
    time of a restart."""
    match role:
        case Role.GATEWAY:
            from zmqim.gateway import shell
            from zmqim.gateway.jobs.clean_up.job import clean_up

            return partial(shell.run, job=clean_up)
        case Role.ROUTER:
            from zmqim.router.shell import run
        case Role.STORAGE:
            from zmqim.storage.shell import run
    return run


def _identity(topology: Topology, me: Process, folder: Path) -> Peer:
    """Return the identity of this process: its uuid, and its incarnation (the number of this run).

    Gateways and routers get a new uuid at each start. A storage node keeps its identity on disk. It
    first checks that this release may open its folder, and deletes its reserve file if the disk is
    full.
    """
    if me.role is Role.STORAGE:
        from zmqim.base.disk.free_space import free_reserve
        from zmqim.storage.disk.folder.identity import open_node
        from zmqim.storage.disk.release_checks import check_start
        from zmqim.storage.recovery import recover_identity

        check_start(folder)
        free_reserve(folder, topology.limits.disk_free_min_bytes)
        try:
            node = open_node(folder, topology.cluster_id, os.urandom)
        except DamagedData as fault:
            recover_identity(folder, topology, fault)
        return Peer(me.name, me.role, node.node_uuid, node.incarnation)
    return Peer(me.name, me.role, NodeUuid(uuid.uuid4().bytes), Incarnation(1))


def _log_bug(
    logger: FilteringBoundLogger,
    kind: type[BaseException],
    error: BaseException,
    trace: TracebackType | None,
) -> None:
    """Log an uncaught exception with its traceback. This is the process's `sys.excepthook`."""
    logger.error(f"ended by {kind.__name__}: {error}", exc_info=(kind, error, trace))


if __name__ == "__main__":
    sys.exit(main())
