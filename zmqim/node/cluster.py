"""A cluster that runs on this host, as the commands see it through its data folder."""

from __future__ import annotations

import os
import time
from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import msgspec
import orjson

from zmqim.base.system.resolver import RESOLVER
from zmqim.errors import DeadlinePassed, NotRunning, ZmqimError
from zmqim.limits import CONTROL_ANSWER_MS
from zmqim.node.backup_marks import BackupState, backup_state, last_backup_time
from zmqim.node.bus_client import BusClient
from zmqim.node.bus_keys import QUESTION
from zmqim.node.changes.board import QUESTION as BOARD_QUESTION
from zmqim.node.changes.board import Post, View, board_routers, view_in
from zmqim.node.control import SUPERVISOR, ask
from zmqim.node.data_marker import SERVICE_DATA, advice_to_restore, has_lost_data
from zmqim.node.disk_problems import disk_problems
from zmqim.node.folders import DataFolder, is_paused, read_api_key
from zmqim.node.nightly.off_site import read_off_site
from zmqim.node.nightly.record import UNSAVED, read_record
from zmqim.node.status.backup_problems import backup_problems, off_site_problems, off_site_warnings
from zmqim.node.status.problem import add_named, add_problems
from zmqim.node.status.reach_problems import with_reach_problems
from zmqim.node.status.summary import merged, seen_alive, warnings_of
from zmqim.node.supervising.supervision import Condition
from zmqim.topology import Topology, load

HANDOVER_SECONDS_MAX: Final = 15.0
"""Maximum time for which a question waits while `zmqim up` changes to the installed version. When
reached: the supervisor counts as silent."""
WAY_MS_MAX: Final = 4_000
"""Maximum further time that a storage node on a distant host gets for its status. When reached: a
note names the partitions that this node leads."""
_ROUND_TRIPS: Final = 8
"""Number of round trips for a new connection with its handshake, a question and a long answer."""
_POLL_SECONDS: Final = 0.05


@dataclass(frozen=True, slots=True)
class Running:
    """A cluster that runs on a data folder of this host."""

    folder: DataFolder
    cluster: str
    host: str
    """This host's name in the topology; empty if there is only one host."""
    gateways: tuple[dict[str, str], ...]
    """The gateways of this host: name, tcp (``host:port``), ws and http (URLs).

    An address is empty if there is no such listener. An address with TLS begins with
    ``wkproto+tls://``, ``wss://`` or ``https://``.
    """
    api_key_file: str
    """The file with the key of the HTTP API; empty if the key comes from the environment."""

    @property
    def data(self) -> Path:
        """The path of the data folder."""
        return self.folder.path

    def api_key(self) -> str:
        """Return the key of the HTTP API. Raise UsageError if it is missing or too short."""
        return read_api_key(Path(self.api_key_file) if self.api_key_file else None)

    def topology(self) -> Topology:
        """Return the newest topology of the cluster that this host knows."""
        return load(self.folder.topology, key_needed=False)

    def bus_keys(self) -> tuple[str, ...]:
        """Return the valid keys that encrypt the bus. They may come from the environment instead of
        a file, so ask a running process of this host, or else the supervisor."""
        for name in (*self.folder.process_names(), SUPERVISOR):
            with suppress(NotRunning, DeadlinePassed):
                keys = ask(self.folder.run, name, QUESTION).get("valid")
                if isinstance(keys, list):
                    return tuple(keys)
        raise NotRunning(
            "No process of this host answers.",
            hint="`zmqim status` shows them, and `zmqim restart --all` restarts them.",
        )

    def bus(self) -> BusClient:
        """Return a client for all routers and storage nodes of the cluster."""
        topology = self.topology()
        addresses = {one.name: one.address for one in (*topology.storages, *topology.routers)}
        return BusClient(topology.cluster_id, addresses, self.bus_keys())

    def supervisor(self) -> dict[str, Any]:
        """Return the supervisor's answer to `status`. Raise NotRunning if the supervisor has ended.

        If the supervisor does not answer in time, return the processes from the pid
        files, and a `problem`.
        """
        try:
            return self.ask_supervisor("status")
        except DeadlinePassed:
            return self._without_supervisor()

    def ask_supervisor(self, question: str) -> dict[str, Any]:
        """Return the supervisor's answer. Raise NotRunning if the supervisor has ended, and
        DeadlinePassed if it does not answer in time.

        The supervisor has no socket while `zmqim restart --all` changes its version. It keeps its
        pid, so this waits while the pid is alive.
        """
        deadline = time.monotonic() + HANDOVER_SECONDS_MAX
        while True:
            # Read the pid first: the new version opens its socket, then rewrites the pid file.
            pid = self.folder.running_pid(SUPERVISOR)
            with suppress(NotRunning):
                return ask(self.folder.run, SUPERVISOR, question)
            if not pid:
                raise NotRunning(
                    f"The cluster on {str(self.data)!r} has stopped, or is just starting.",
                    hint="Run this command again when `zmqim up` serves.",
                )
            if time.monotonic() > deadline:
                raise DeadlinePassed(
                    f"{SUPERVISOR} did not answer within {HANDOVER_SECONDS_MAX:.0f} s."
                )
            time.sleep(_POLL_SECONDS)

    def _without_supervisor(self) -> dict[str, Any]:
        """Build the supervisor's status from the pid files, with a problem that says that it does
        not answer."""
        pid = self.folder.running_pid(SUPERVISOR)
        processes = {}
        for process in self.topology().processes(self.host):
            its_pid = self.folder.running_pid(process.name)
            condition = Condition.READY if its_pid else Condition.WAITING
            processes[process.name] = {"condition": condition, "pid": its_pid or None}
        return {
            "processes": processes,
            "problem": f"The supervisor (pid {pid}) does not answer: it is paused or overloaded. "
            f"Until then nobody restarts a process that ends. `kill -CONT {pid}` resumes it.",
        }

    def pids(self) -> dict[str, int]:
        """Return the pids of the supervisor and of all its processes, by name. A process that does
        not run at the moment has the pid 0."""
        processes = self.supervisor()["processes"]
        pids = {name: process["pid"] or 0 for name, process in processes.items()}
        return dict(sorted({**pids, SUPERVISOR: self.folder.running_pid(SUPERVISOR)}.items()))

    def status(self, name: str) -> dict[str, Any]:
        """Return the answer of one process of this host. Raise a ZmqimError if it does not
        answer."""
        return ask(self.folder.run, name, "status")

    def storages_elsewhere(
        self, alive: Collection[str], round_trip_ms: int = 0
    ) -> dict[str, dict[str, Any]]:
        """Return the answer to `status` of each storage node on another host. Nodes that do not
        answer are missing. Only a node in `alive` gets the full timeout, which grows with the
        network's `round_trip_ms`."""
        storages = self.topology().storages if self.host else ()
        names = [one.name for one in storages if one.host != self.host]
        if not names:
            return {}
        way_ms = min(_ROUND_TRIPS * round_trip_ms, WAY_MS_MAX)
        seconds = (CONTROL_ANSWER_MS + way_ms) / 1_000
        try:
            with self.bus() as bus:
                answers = bus.ask("status", names=names, seconds=seconds, awaited=alive)
        except NotRunning:
            return {}
        return {name: answer for name, answer in answers.items() if "partitions" in answer}

    def board(self, alive: Collection[str]) -> View | None:
        """Return the board: the reports of all hosts about topology changes, which the routers
        keep. Ask only routers in `alive`. Return None if this is the only host, or if no router
        answers."""
        topology = self.topology() if self.host else None
        if topology is None or len(topology.hosts) == 1:
            return None
        routers = {one.name: one.address for one in board_routers(topology) if one.name in alive}
        if not routers:
            return None
        try:
            with BusClient(topology.cluster_id, routers, self.bus_keys()) as bus:
                return view_in(bus.ask(BOARD_QUESTION, msgspec.json.encode(Post()).decode()))
        except NotRunning:
            return None

    def backups(self, topology: Topology) -> BackupState:
        """Return what this host knows about its backups."""
        has_storages = any(self.host in ("", one.host) for one in topology.storages)
        return backup_state(self.folder, has_storages=has_storages)

    def statuses(self) -> list[dict[str, Any]]:
        """Return the status of each process of this host that answers."""
        return list(self.answers(self.supervisor())[0].values())

    def answers(
        self, supervisor: Mapping[str, Any]
    ) -> tuple[dict[str, dict[str, Any]], dict[str, str]]:
        """Ask the running processes of this host for their status. `supervisor` is the supervisor's
        status, which lists them.

        Return two dicts by name: the answers, and the reason for each ready process that does not
        answer. A starting process is asked too, but its silence needs no reason.
        """
        conditions = {
            name: child["condition"]
            for name, child in supervisor["processes"].items()
            if child["condition"] in (Condition.READY, Condition.STARTING)
        }
        found: dict[str, dict[str, Any]] = {}
        problems: dict[str, str] = {}
        # Several silent processes cost only one timeout.
        with ThreadPoolExecutor(max(1, len(conditions))) as together:
            answers = list(together.map(self._answer, conditions))
        for name, answer in zip(conditions, answers, strict=True):
            if isinstance(answer, dict):
                found[name] = answer
            elif conditions[name] == Condition.READY:
                pid = supervisor["processes"][name].get("pid") or 0
                problems[name] = _paused(name, pid) if is_paused(pid) else answer.what
        return found, problems

    def _answer(self, name: str) -> dict[str, Any] | ZmqimError:
        """Return the status of a process, or the error instead of raising it."""
        try:
            return self.status(name)
        except ZmqimError as error:
            return error


def _paused(name: str, pid: int) -> str:
    return (
        f"{name} is paused: SIGSTOP or a debugger holds its process. `kill -CONT {pid}` resumes it."
    )


def ask_all(cluster: Running, *, is_whole: bool = True) -> dict[str, Any]:
    """Return what `zmqim status --json` prints. Ask the processes of this host. With `is_whole`,
    also ask the storage nodes of the other hosts, and get those hosts' reports from the routers.
    Add the problems of this host's backups and disks."""
    supervisor = cluster.supervisor()
    answers, silent = cluster.answers(supervisor)
    elsewhere = ask_other_hosts(cluster, answers) if is_whole else {}
    board = cluster.board(seen_alive(answers)) if is_whole else None
    topology = cluster.topology()  # Read last, so that the supervisor has had time to follow.
    found = merged(topology, cluster.host, supervisor, answers, silent, elsewhere, board)
    record = read_record(cluster.folder, supervisor.get(UNSAVED, "")) if topology.backup else None
    of_backups = backup_problems(cluster.backups(topology), record, time.time())
    off_site = read_off_site(cluster.folder, topology.backup, record)
    behind = off_site_problems(off_site, record, time.time(), has_messages=_has_messages(answers))
    unprotected = [] if behind else off_site_warnings(off_site, record)
    of_backups += behind
    found["last_backup"] = last_backup_time(cluster.folder)
    found["off_site"] = off_site.facts() if off_site else None
    add_problems(found, topology.behaviours, of_backups)
    key = "problems" if topology.behaviours.dangers_are_problems else "notes"
    add_named(found, key, disk_problems(topology, cluster.data, found))
    details = {name: with_reach_problems(name, answer) for name, answer in answers.items()}
    found["notes"] += unprotected
    return {**found, "warnings": warnings_of(found, supervisor) + unprotected, "details": details}


def _has_messages(answers: Mapping[str, Any]) -> bool:
    """Return True if a gateway of the cluster has taken a message since its start."""
    members = (one for answer in answers.values() for one in answer.get("members", ()))
    return any((one.get("load") or {}).get("messages") for one in members)


def ask_other_hosts(cluster: Running, here: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """Return the answers of the storage nodes of other hosts. The answers of this host, `here`, say
    which storage nodes are alive, and how far away they are."""
    trips = [ms for one in here.values() for ms in one.get("round_trips_ms", {}).values()]
    return cluster.storages_elsewhere(seen_alive(here), max(trips, default=0))


def running_cluster(data: str | Path) -> Running:
    """Return the cluster that runs on a data folder. Raise NotRunning if there is none."""
    folder = DataFolder(data)
    if not folder.locked():
        folder.check_access(NotRunning)
        raise _not_running(folder)
    try:
        found = orjson.loads(folder.cluster.read_bytes())
    except (OSError, orjson.JSONDecodeError):
        raise NotRunning(
            f"The cluster on {str(folder.path)!r} is just starting or stopping.",
            hint="Try again in a moment.",
        ) from None
    RESOLVER.read_from(folder.addresses)
    return Running(
        folder,
        found["cluster"],
        found["host"],
        tuple(found["gateways"]),
        str(folder.api_key) if found.get("has_own_api_key") else found["api_key_file"],
    )


def _not_running(folder: DataFolder) -> NotRunning:
    """Return the error for a data folder on which no cluster runs, with the likely next step."""
    what = f"No cluster runs on {str(folder.path)!r}."
    if has_lost_data(folder):
        hint = "If other hosts have the data, restore nothing, and see docs/operate/lost-data.md."
        hint += f"\n  {advice_to_restore(folder)}"
        return NotRunning(f"{what} This folder has lost its data.", hint=hint)
    hint = "Start one with `zmqim up`, or name its folder with --data."
    if str(folder.path) != SERVICE_DATA and os.path.exists(SERVICE_DATA):
        hint += f" For this machine's service, add --data {SERVICE_DATA}."
    return NotRunning(what, hint=hint)
