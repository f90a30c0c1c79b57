"""Start the processes of this host, and keep them running until told to stop.

This is the shell around `zmqim.node.supervising.supervision`. It handles pipes, signals, pids and
the terminal, and the core makes every decision. Processes start with exec and never by a plain
fork, because ZeroMQ and LevelDB do not survive a fork. Each child inherits

- the write end of its own report pipe (zmqim/node/reports.py),
- the read end of the supervisor's pipe. Routers and storage nodes also get the pipe of the
  processes that stop before them (zmqim/node/stopping.py),
- the lock of the data folder (zmqim/node/folders.py).
"""

from __future__ import annotations

import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from types import FrameType
from typing import TYPE_CHECKING, BinaryIO, Protocol, assert_never

import zmqim
from zmqim import limits
from zmqim.base.disk.files import sync_name
from zmqim.base.system.orphans import reap_orphans
from zmqim.base.telemetry.logs import readable, tail
from zmqim.base.version import build_text
from zmqim.bus.messages import Role
from zmqim.errors import EXIT_FAILED, EXIT_USAGE, ZmqimError
from zmqim.ids import Milliseconds, NodeName
from zmqim.node.alerts.watcher import Watcher
from zmqim.node.bus_keys import QUESTION, read_bus_keys
from zmqim.node.changes.process_changes import host_changes, topology_before
from zmqim.node.changes.rollout import POLL_MS, Child
from zmqim.node.changes.rollout_shell import HostCheck, RolloutShell
from zmqim.node.control import SUPERVISOR, ControlServer
from zmqim.node.folders import DataFolder, api_key_path, read_api_key, write_whole
from zmqim.node.handover import SIGNALS, Adopted, Handover, can_hand_over, hand_over
from zmqim.node.host_secrets import SECRETS_QUESTION, secrets_answer
from zmqim.node.learned_topology import RETRY_MS
from zmqim.node.nightly.runner import QUESTION as BACKUP_QUESTION
from zmqim.node.nightly.runner import BackupRunner
from zmqim.node.reports import ReportReader
from zmqim.node.supervising.data_watch import CHECK_MS_MAX, DataWatch
from zmqim.node.supervising.hangs import HangWatch
from zmqim.node.supervising.metrics_port import MetricsPort
from zmqim.node.supervising.rights import is_port_forbidden, why_unreadable
from zmqim.node.supervising.supervision import (
    FROM_OUTSIDE,
    REPLICAS_TO_GO_ON,
    AllGone,
    AllReady,
    Condition,
    Effect,
    GiveUp,
    Kill,
    Recovered,
    Refused,
    Removed,
    Spawn,
    StillWaiting,
    Supervision,
    Terminate,
)
from zmqim.topology import Process, Topology, read

if TYPE_CHECKING:
    from structlog.typing import FilteringBoundLogger

LOG_TAIL_LINES = 20
"""Number of log lines that `zmqim up` prints of a process that it gave up."""

KEEPS_CRASHING = "keeps crashing, so it does not count as serving."
RESTART = "restart"
RENEW = "renew"
"""The question that asks the supervisor to change to the installed version."""
VARIABLE = "variable"
"""The question for the length of an environment variable, which all processes inherit."""
FILE = "file"
"""The question whether the processes can read a file."""
PORT = "port"
"""The question whether the processes may listen on a port."""
STDERR_BYTES_MAX = limits.MB
"""Size of a process's stderr file above which the next restart of the process empties the file."""
SAFE_PYTHON = (sys.executable, "-P")
"""The command for Python. With -P, Python does not import modules from the current folder."""
Command = Callable[[Process], list[str]]
"""A function that returns the command line of a process, without the supervisor's options."""


class Audience(Protocol):
    """Shows the supervisor's messages to people. For `zmqim up` this is the terminal."""

    def say(self, line: str) -> None: ...

    def serves(self, failed: Sequence[NodeName]) -> None:
        """Announce that the cluster serves. `failed` names the processes that have failed."""
        ...

    def changed(self, topology: Topology) -> None:
        """Take over the changed topology of the running cluster. After a ZmqimError the supervisor
        repeats this call."""
        ...


@dataclass(slots=True)
class _Running:
    process: subprocess.Popen[bytes] | Adopted
    reports: ReportReader
    settings: Process
    """The process in the topology with which it has started."""
    is_stopping: bool = False
    """True if the process has got SIGTERM."""


class Supervisor:
    """The supervisor of one `zmqim up`."""

    def __init__(
        self,
        processes: Sequence[Process],
        data: DataFolder,
        lock_fd: int,
        audience: Audience,
        logger: FilteringBoundLogger,
        command: Command | None = None,
        elsewhere: AbstractSet[Role] = frozenset(),
        *,
        is_replicated: bool = False,
        topology: Topology,
        check: HostCheck,
        host: str = "",
        before: Handover | None = None,
    ) -> None:
        """`elsewhere` has the roles that other hosts run. `is_replicated` is True if other storage
        nodes can lead the partitions of a node that has ended.

        The supervisor follows the changes of `topology` on `host`, once they pass `check`. With
        `before`, it takes over the running processes of the previous version.
        """
        self._processes = {process.name: process for process in processes}
        self._core = Supervision(
            [(one.name, one.role) for one in processes], elsewhere, is_replicated=is_replicated
        )
        self._topology = topology
        self._host = host
        self._data = data
        self._lock_fd = lock_fd
        self._audience = audience
        self._logger = logger
        self._command = command or self._real_command
        self._children: dict[NodeName, _Running] = {}
        self._hangs = HangWatch()
        self._folders = DataWatch(data, host)
        self.has_lost_data = False
        """True if everything was stopped because the data folder has lost its data."""
        self._started: set[NodeName] = set()
        self._errors: dict[NodeName, str] = {}
        """By process: the last error since the process was ready."""
        self._ends: dict[NodeName, str] = {}
        """By process that is not ready: why its last incarnation ended."""
        self._last_ends: dict[NodeName, str] = {}
        """Like `_ends`, but kept when the process is ready again."""
        self._unreadable: set[NodeName] = set()
        """Storage nodes whose last incarnation ended because the disk could not read a
        memory-mapped file."""
        self._follow_at: dict[NodeName, int] = {}
        """By process whose learned topology could not be used: the time of the next try."""
        self._announce_at: int | None = None
        """The time of the next try, if the audience could not take over the changed topology."""
        self._poll = select.poll()
        self._pipes = (*os.pipe(), *os.pipe(), *os.pipe()) if before is None else before.pipes
        self._supervisor_read, self._supervisor_write = self._pipes[:2]
        self._gateways_read, self._gateways_write = self._pipes[2:4]
        self._routers_read, self._routers_write = self._pipes[4:]
        self._signal_fd, self._signalled_fd = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        self._over = False
        self._is_renewed = False
        """True if the installed version must take over."""
        self._version = build_text()
        self._metrics: MetricsPort | None = None
        self._backups = BackupRunner(data, host, audience.say, logger)
        self._alerts = Watcher(host, data, logger, is_handover=before is not None)
        self._rollout = RolloutShell(topology, host, data, self, check, audience.say)
        self._poll.register(self._rollout.threads, select.POLLIN)
        if before is None:
            self._put_aside_leftovers()
            self._rollout.resume(_now())
        else:
            self._core.go_on()
            for name, (pid, fd) in before.children.items():
                self._started.add(name)
                self._poll.register(fd, select.POLLIN)
                self._children[name] = _Running(
                    Adopted(pid), ReportReader(fd), self._processes[name]
                )
                # The previous version may have been unable to read a newer topology.
                if _is_newer(data.learned(name), data.topology):
                    self._follow_at[name] = _now()

    def run(self) -> int:
        """Start and supervise the processes until all have ended. Return the exit code."""
        control = ControlServer(self._data.run, SUPERVISOR, {"stop": self._asked_to_stop}, {})
        control.add_about(RESTART, self._asked_to_restart)
        control.add(QUESTION, self._bus_keys)
        control.add_about(BACKUP_QUESTION, self._backups.answer)
        control.add(RENEW, self._asked_to_renew)
        control.add(
            SECRETS_QUESTION, lambda: secrets_answer(self._topology, self._host, self._data.path)
        )
        control.add_about(VARIABLE, lambda name: {"characters": len(os.environ.get(name, ""))})
        control.add_about(FILE, lambda name: {"fault": why_unreadable(name)})
        control.add_about(PORT, lambda port: {"is_forbidden": is_port_forbidden(port)})
        self._write_pid(SUPERVISOR, os.getpid())
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGCHLD):
            # `nohup` ignores SIGHUP for us. Then we must keep running after the logout.
            if number != signal.SIGHUP or signal.getsignal(number) is not signal.SIG_IGN:
                signal.signal(number, self._signalled)
        signal.set_wakeup_fd(self._signalled_fd, warn_on_full_buffer=False)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)
        self._poll.register(self._signal_fd, select.POLLIN)
        self._poll.register(control.fileno(), select.POLLIN)
        self._serve_metrics()
        self._alerts.follow(self._topology)
        try:
            while not self._over:
                self._turn(control)
                if self._is_renewed:
                    self._hand_over()
        finally:
            self._end_children()
            self._backups.close()
            signal.set_wakeup_fd(-1)
            control.close()
            with suppress(OSError):  # The disk may be read-only.
                self._data.pid(SUPERVISOR).unlink()
            self._close_pipes()
        self._alerts.stop()
        return EXIT_USAGE if self.has_lost_data else self._core.exit_code

    @property
    def topology(self) -> Topology:
        """The newest topology, which outlasts a lost data folder."""
        return self._topology

    def children(self) -> dict[NodeName, Child]:
        """Return the role and condition of each process. A process that has failed or keeps
        crashing also gets the reason for its last end."""
        found = {}
        for name, condition in self._core.conditions().items():
            is_bad = condition is Condition.FAILED or self._core.keeps_crashing(name)
            fault = self._ends.get(name, "it ended again and again.") if is_bad else ""
            found[name] = Child(self._processes[name].role, condition, fault)
        return found

    def running(self) -> list[Process]:
        """Return the processes that run, each with the settings of its start."""
        return [child.settings for child in self._children.values()]

    def restart(self, name: NodeName, *, is_retry: bool) -> None:
        """Restart a process for a changed topology. With `is_retry`, give a process that has failed
        with the new settings a single further start."""
        self._perform((self._core.retry if is_retry else self._core.renew)(_now(), name))

    def replace(self, stopped: Sequence[NodeName], started: Sequence[Process]) -> None:
        """Stop the processes that have left the topology, and start those that have joined it."""
        for process in started:
            self._audience.say(f"Starting {process.name}.")
            self._processes[process.name] = process
            self._core.add(process.name, process.role)
        for name in stopped:
            self._audience.say(f"Stopping {name}, which has left the cluster.")
            self._perform(self._core.remove(_now(), name))

    def learn(self, description: str) -> None:
        """Adopt a topology text from a router, if it is a newer version for the same bootstrap of
        the cluster (`birth`). Errors are ignored, because the router sends the text again."""
        with suppress(ZmqimError):
            topology = read(description, "the topology of the cluster", key_needed=False)
            old, new = self._topology.layout, topology.layout
            if old and new and new.birth == old.birth and new.version > old.version:
                write_whole(self._data.topology, topology.text.encode())
                self._change_to(topology)

    def _serve_metrics(self) -> None:
        """Open, move or close the port for Prometheus, as the topology says."""
        address = self._topology.metrics
        if address and self._metrics is None:
            self._metrics = MetricsPort(self._data, self._logger)
        if self._metrics is not None:
            self._metrics.listen(address)

    def _turn(self, control: ControlServer) -> None:
        """Run one iteration of the loop: perform due work, wait for an event, and handle questions,
        signals, reports and ended processes. Then retry each failed step of adopting a newer
        topology that is due."""
        self._perform(self._core.wake(_now()))
        self._alerts.is_stopping = self._core.stopping
        if not self._core.stopping:
            self._rollout.poll(_now())
            self._core.can_heal = self._rollout.core.can_heal
        is_calm = self._is_ready() and not self._rollout.core.is_active
        self._backups.poll(self._topology, is_calm=is_calm, is_stopping=self._core.stopping)
        ready = {fd for fd, _ in self._poll.poll(self._poll_ms())} if not self._over else set()
        if self._core.stopping and self._rollout.threads.fileno() in ready:
            self._poll.unregister(self._rollout.threads)
        if control.fileno() in ready:
            control.serve(self._status)
        if self._signal_fd in ready:
            self._take_signals()
        if not self._core.stopping:
            self._check_data()
        for name, child in list(self._children.items()):
            if child.reports.fd in ready:
                self._read_reports(name, child)
        for name, child in list(self._children.items()):
            if child.process.poll() is not None:
                self._bury(name, child)
        reap_orphans([one.process.pid for one in self._children.values()] + self._backups.pids)
        for name, at in list(self._follow_at.items()):
            if _now() >= at:
                self._follow(name)
        if self._announce_at is not None and _now() >= self._announce_at:
            self._announce()

    def _check_data(self) -> None:
        """Kill each storage node that has lost its data, so that it restarts and copies the other
        replicas. Kill all processes if that cannot help. A node that stops in order would write
        into a folder that a restore may have filled."""
        storages = [one.name for one in self.running() if one.role is Role.STORAGE]
        lost, is_host_lost = self._folders.check(self._topology, storages)
        if is_host_lost:
            self.has_lost_data = True
            self._logger.error("the data folder has lost its data")
            self._perform([*map(Kill, self._children), *self._core.stop(_now())])
            return
        for name in lost:
            self._audience.say(f"{name} has lost its data. It restarts, and looks for replicas.")
            self._logger.error("a storage node has lost its data", name=name)
            self._perform([Kill(name)])

    def _poll_ms(self) -> int:
        """Return how long the loop may wait for an event before timed work is due."""
        times = (self._core.next_wake(), self._announce_at, *self._follow_at.values())
        wakes = [at for at in (*times, self._backups.next_wake()) if at is not None]
        if self._rollout.core.is_active:
            wakes.append(_now() + POLL_MS)
        return max(0, min([CHECK_MS_MAX, *(at - _now() for at in wakes)]))

    def _take_signals(self) -> None:
        """Read the numbers of the received signals from the wake-up pipe, and stop the cluster for
        each. SIGCHLD only wakes the loop."""
        with suppress(BlockingIOError):
            for number in os.read(self._signal_fd, 256):
                if number != signal.SIGCHLD:
                    self._stop(f"got {signal.Signals(number).name}")

    def _signalled(self, number: int, frame: FrameType | None) -> None:
        """Do nothing: the loop reads the signal's number from the wake-up descriptor."""

    def _asked_to_stop(self) -> Mapping[str, object]:
        """Handle `zmqim down`: begin to stop all processes."""
        if not self._core.stopping:
            self._stop("asked by `zmqim down`")
        return {"stopping": True}

    def _asked_to_restart(self, asked: str) -> Mapping[str, object]:
        """Handle `zmqim restart`: restart the process named `asked`, or return why that is not
        possible."""
        name = NodeName(asked)
        if self._core.stopping:
            return {"error": "The cluster is being stopped."}
        if name not in self._processes:
            return {"error": f"No process {name!r} runs on this host."}
        if fault := why_unreadable(zmqim.__file__):
            return {
                "error": f"{name} was not restarted, because the user of `zmqim up` cannot read the"
                f" installed version ({zmqim.__file__}: {fault}). Install it again after"
                " `umask 022`."
            }
        self._audience.say(f"Restarting {name}, asked by `zmqim restart`.")
        self._logger.info("restarting", name=name)
        self._errors.pop(name, None)
        self._ends.pop(name, None)
        self._perform(self._core.restart(_now(), name))
        return {"restarting": name}

    def _asked_to_renew(self) -> Mapping[str, object]:
        """Handle the request to replace this supervisor with the installed version of zmqim. Agree
        if all processes serve and no restart is pending. The main loop then hands over."""
        is_stopping = any(child.is_stopping for child in self._children.values())
        if is_stopping or not self._is_ready() or self._rollout.core.waiting:
            return {"error": "not all processes of this host serve"}
        self._is_renewed = True
        return {"renewing": True}

    def _is_ready(self) -> bool:
        """Return True if all processes of this host are ready."""
        return set(self._core.conditions().values()) == {Condition.READY}

    def _hand_over(self) -> None:
        """Replace this program with the installed version of zmqim, which takes over the running
        processes. Go on supervising if that fails, or if a stop was requested meanwhile."""
        self._is_renewed = False
        if not can_hand_over():
            self._audience.say("The installed version cannot be started. `zmqim up` goes on.")
            self._logger.error("the installed version cannot be started")
            return
        self._logger.info("changing to the installed version", version=self._version)
        children = {
            name: (child.process.pid, child.reports.fd) for name, child in self._children.items()
        }
        self._backups.close()
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        self._take_signals()  # A signal may have come while the installed version was checked.
        if not self._core.stopping:
            hand_over(Handover(str(self._data.path), self._lock_fd, self._pipes, children))
            self._logger.error("the installed version could not be started")
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)

    def _stop(self, why: str) -> None:
        """Begin to stop all processes in order, and log the reason `why`. A second call kills
        them."""
        if self._core.stopping:
            self._audience.say("Killing the remaining processes.")
        else:
            self._audience.say(
                "Stopping in order: gateways, routers, storages. (Ctrl-C again kills.)"
            )
        self._logger.info("stopping", why=why)
        self._perform(self._core.stop(_now()))

    def _perform(self, effects: Sequence[Effect]) -> None:
        """Carry out the core's decisions: start, signal or forget processes, and tell the
        operator."""
        for effect in effects:
            match effect:
                case Spawn(name):
                    self._spawn(name)
                case Terminate(name):
                    self._children[name].is_stopping = True
                    self._children[name].process.send_signal(signal.SIGTERM)
                case Kill(name):
                    self._logger.warning("killing", name=name)
                    self._children[name].process.kill()
                case GiveUp(name) | Refused(name) if self._rollout.core.has_failed(name):
                    pass  # A retry has failed. The terminal has the first failure.
                case GiveUp(name):
                    self._show_failure(name)
                case Recovered(name):
                    self._audience.say(f"{name} no longer crashes.")
                    self._note_ready(name)
                case Refused(name, code):
                    self._show_refusal(name, code)
                case Removed(name):
                    self._forget(name)
                case StillWaiting(names):
                    self._audience.say(f"Still waiting for {', '.join(names)} ...")
                case AllReady(failed):
                    self._audience.serves(failed)
                case AllGone():
                    self._over = True
                case _:
                    assert_never(effect)

    def _spawn(self, name: NodeName) -> None:
        """Start a process with its report pipe, the pipes that order the shutdown, and the lock.

        A router waits for the end of the gateways' pipe, and a storage node for that of the
        routers' pipe. A storage node whose last run ended at an unreadable file gets
        `--read-files`, to check its files first.
        """
        process = self._processes[name]
        report_read, report_write = os.pipe()
        inherited = [report_write, self._supervisor_read, self._lock_fd]
        command = [
            *self._command(process),
            f"--report-fd={report_write}",
            f"--supervisor-fd={self._supervisor_read}",
        ]
        match process.role:
            case Role.GATEWAY:
                inherited.append(self._gateways_write)
            case Role.ROUTER:
                inherited += [self._gateways_read, self._routers_write]
                command.append(f"--before-fd={self._gateways_read}")
            case Role.STORAGE:
                inherited.append(self._routers_read)
                command.append(f"--before-fd={self._routers_read}")
                if name in self._unreadable:
                    command.append("--read-files")
                    self._unreadable.remove(name)
        try:
            with self._stderr_of(name) as sink:
                child = subprocess.Popen(
                    command,
                    stdin=subprocess.DEVNULL,
                    stdout=sink,
                    stderr=sink,
                    pass_fds=inherited,
                    env=_environment(),
                    start_new_session=True,
                )
        except OSError as error:
            os.close(report_read)
            self._audience.say(f"{name} cannot be started: {error.strerror}.")
            self._logger.error("cannot be started", name=name, reason=error.strerror)
            self._perform(self._core.ended(_now(), name, EXIT_FAILED))
            return
        finally:
            os.close(report_write)
        self._write_pid(name, child.pid)
        reports = ReportReader(report_read)
        self._poll.register(report_read, select.POLLIN)
        self._children[name] = _Running(child, reports, process)
        self._logger.info("started", name=name, pid=child.pid)

    def _write_pid(self, name: str, pid: int) -> None:
        try:
            self._data.pid(name).write_text(f"{pid}\n")
        except OSError as error:
            # A full disk must not end the supervisor, because the cluster can still serve reads.
            self._logger.warning("pid file not written", name=name, reason=error.strerror)

    def _stderr_of(self, name: NodeName) -> BinaryIO:
        """Open a process's stderr file. Empty the file if it is too long or from an
        earlier `up`."""
        path = self._data.stderr(name)
        is_first = name not in self._started
        self._started.add(name)
        is_long = path.exists() and path.stat().st_size > STDERR_BYTES_MAX
        return path.open("wb" if is_first or is_long else "ab")

    def _real_command(self, process: Process) -> list[str]:
        """Return the command line that runs a process of the cluster. Tests pass another
        `command`."""
        return [
            *SAFE_PYTHON, "-m", "zmqim.node.main", process.name, f"--data={self._data.path}",
        ]  # fmt: skip

    def _read_reports(self, name: NodeName, child: _Running) -> None:
        """Handle a process's new reports: log records, heartbeats, a newer topology, and
        readiness."""
        ready, records = child.reports.read()
        for record in records:
            if not self._is_repeated(name, record):
                self._audience.say(readable(record))
        if child.reports.has_heartbeat:
            for hanging in self._hangs.heartbeat(name):
                self._audience.say(f"{hanging} hangs. Killing it, so that other workers take over.")
                self._logger.warning("a worker hangs", name=hanging)
                self._perform([Kill(hanging)])
        if child.reports.has_topology:
            child.reports.has_topology = False
            self._follow(name)
        if ready:
            if not self._core.keeps_crashing(name):
                self._note_ready(name)
            self._perform(self._core.ready(_now(), name))

    def _note_ready(self, name: NodeName) -> None:
        """Log that a process is ready, and forget its last error and the reason for its last
        end."""
        self._errors.pop(name, None)
        self._ends.pop(name, None)
        self._logger.info("ready", name=name)

    def _follow(self, name: NodeName) -> None:
        """Adopt the topology that the process `name` has learned from the cluster and written to
        its file, if it is newer. After a failure, retry in RETRY_MS, and report only the first
        failure."""
        before = self._topology
        is_retry = self._follow_at.pop(name, None) is not None
        if self._core.stopping:
            return
        path = self._data.learned(name)
        try:
            text = path.read_text(encoding="utf-8")
            if text == before.text:  # Each process of this host reports the same topology.
                return
            topology = read(text, path, key_needed=False)
            if topology.version <= before.version:
                return
            write_whole(self._data.topology, topology.text.encode())
        except (OSError, ZmqimError) as error:
            self._follow_at[name] = _now() + RETRY_MS  # The disk may be full.
            if not is_retry:
                self._audience.say(f"The changed topology cannot be used on this host. {error}")
                self._logger.error("the changed topology cannot be used", reason=str(error))
            return
        self._change_to(topology)

    def _change_to(self, topology: Topology) -> None:
        """Pass a newer topology to metrics, alerts and the audience, and to the rollout, which
        restarts processes."""
        before, self._topology = self._topology, topology
        self._serve_metrics()
        self._alerts.follow(topology)
        self._core.set_replicated(topology.replicas >= REPLICAS_TO_GO_ON)
        changes = host_changes(before, topology, self._host)
        self._logger.info(
            "following a changed topology",
            version=topology.version,
            starts=[process.name for process in changes.started],
            stops=changes.stopped,
            restarts=changes.restarted,
        )
        self._audience.say("The topology of the cluster has changed.")
        self._announce()
        here = topology.processes(self._host)
        self._processes |= {one.name: one for one in here if one.name in self._processes}
        self._rollout.follow(_now(), topology)

    def _announce(self) -> None:
        """Give the changed topology to the audience (the terminal of `zmqim up`), which updates the
        file from which other commands learn about the cluster. Retry later if that write fails."""
        try:
            self._audience.changed(self._topology)
        except ZmqimError as error:
            if self._announce_at is None:
                self._logger.warning("cluster file not written", reason=error.what)
            self._announce_at = _now() + RETRY_MS  # The disk may be full.
        else:
            self._announce_at = None

    def _forget(self, name: NodeName) -> None:
        """Clean up after a process that has left the cluster. Move the data of a storage node
        aside. Keep the process's settings if the core has it again, because a later change has
        added it back."""
        process = self._processes[name]
        if name not in self._core.conditions():
            del self._processes[name]
        self._started.discard(name)
        if process.role is Role.STORAGE:
            self._put_aside(name)
        self._logger.info("left the cluster", name=name)

    def _put_aside_leftovers(self) -> None:
        """Move away the data of the storage nodes that the last topology change removed while
        `zmqim up` did not run."""
        present = {one.name for one in self._topology.processes()}
        for storage in topology_before(self._topology).storages:
            if storage.name not in present:
                self._put_aside(storage.name)

    def _put_aside(self, name: NodeName) -> None:
        """Move the data of a removed storage node away, so that a new node can get the old name."""
        folder = self._data.path / name
        aside = self._data.left / f"{name}-{time.strftime('%Y%m%d-%H%M%S')}"
        try:
            if not folder.exists():
                return
            aside.parent.mkdir(mode=0o700, exist_ok=True)
            sync_name(aside.parent)
            folder.rename(aside)
            sync_name(aside)
            sync_name(folder)
        except OSError as error:
            # For example, a folder with its own disk cannot move. The other processes go on.
            self._logger.warning("old data not moved", name=name, reason=error.strerror)
            self._audience.say(
                f"{name} has left the cluster. Its old data is still in {folder}. Remove it before"
                " a new storage gets this name."
            )
            return
        self._audience.say(f"{name} has left the cluster. You may remove its old data: {aside}")

    def _is_repeated(self, name: NodeName, record: Mapping[str, object]) -> bool:
        """Remember an error record as the process's last error. Return True if a restarted process
        only repeats its last error, which the terminal need not show again."""
        if record.get("level") != "error":
            return False
        description, before = _describe_error(record), self._errors.get(name)
        self._errors[name] = description
        return description == before and self._core.conditions()[name] is Condition.STARTING

    def _bury(self, name: NodeName, child: _Running) -> None:
        """Clean up after a process that has ended, record why it ended, and let the core decide on
        its restart. SIGBUS means that the disk could not read a memory-mapped file, so the next
        start checks the files."""
        code = child.process.returncode
        assert code is not None
        self._read_reports(name, child)
        self._poll.unregister(child.reports.fd)
        child.reports.close()
        del self._children[name]
        self._hangs.forget(name)
        self._folders.forget(name)
        try:
            self._data.pid(name).unlink(missing_ok=True)
        except OSError as error:
            self._logger.warning("pid file not removed", name=name, reason=error.strerror)
        how = _how_it_ended(code)
        if code:
            told = self._errors.get(name, "")
            self._ends[name] = why_it_ended(code, told, str(self._data.stderr(name)))
        self._last_ends[name] = self._ends[name] if code else f"its last process {how}."
        if code == -signal.SIGBUS:
            self._unreadable.add(name)
        if self._core.stopping:
            self._audience.say(f"{name} {how}")
        self._logger.info("ended", name=name, how=how)
        effects = self._core.ended(_now(), name, code)
        if not self._core.stopping and not effects:
            again = f". It {KEEPS_CRASHING}" if self._core.keeps_crashing(name) else ""
            self._audience.say(f"{name} {how}; restarting it{again}")
        self._perform(effects)

    def _show_failure(self, name: NodeName) -> None:
        """Tell the operator that a process is in a crash loop and stays down, with the end of its
        log."""
        deaths = limits.CRASH_LOOP_DEATHS
        self._audience.say(
            f"{name} ended {deaths} times before it was ready, so it is given up. Its log:"
        )
        self._show_log(name)
        self._audience.say(f"The other processes continue. Whole log: {self._data.log(name)}")
        self._logger.error("given up", name=name, deaths=deaths)

    def _show_refusal(self, name: NodeName, code: int) -> None:
        """Tell the operator that a process refuses to run, for example because its data is corrupt.
        During a topology change it may still be retried."""
        end = "" if self._rollout.core.is_active else " and will not be restarted"
        self._audience.say(f"{name} ended with exit code {code}{end}.")
        # If the process reported an error, the error is on the terminal already.
        if name not in self._errors:
            self._show_log(name)
        if self._core.stopping:
            self._audience.say("The cluster cannot serve without it, so the others stop too.")
        else:
            self._audience.say("The other processes continue without it.")
        self._logger.error("refused to run", name=name, code=code)

    def _show_log(self, name: NodeName) -> None:
        """Show the last lines of a process's log and of its stderr, together at most
        LOG_TAIL_LINES."""
        errors = tail(self._data.stderr(name), LOG_TAIL_LINES // 2)
        lines = tail(self._data.log(name), LOG_TAIL_LINES - len(errors))
        for line in lines + errors:
            self._audience.say(f"    {line}")

    def _status(self) -> Mapping[str, object]:
        """Return the supervisor's answer to `zmqim status`. For each process, "end" says why it is
        not ready now. "last_end" says why it last ended, even if it is ready again."""
        children = self._children
        return {
            "stopping": self._core.stopping,
            **self._rollout.status(_now()),
            **self._alerts.status(),
            **self._backups.status(),
            "version": self._version,
            "key_problems": self._key_problems(),
            "processes": {
                name: {
                    "condition": condition.value,
                    "pid": children[name].process.pid if name in children else None,
                    "error": self._errors.get(name, ""),
                    "end": self._end_of(name),
                    "last_end": self._last_ends.get(name, ""),
                    "recent_deaths": self._core.recent_deaths(_now(), name),
                }
                for name, condition in self._core.conditions().items()
            },
        }

    def _end_of(self, name: NodeName) -> str:
        """Return why the last run of a process has ended, for `zmqim status`, or an empty string.
        If the process was asked to stop and still runs, say that instead."""
        child = self._children.get(name)
        if child is None or not child.is_stopping:
            end = self._ends.get(name, "")
            return (
                f"it {KEEPS_CRASHING} Last time: {end}" if self._core.keeps_crashing(name) else end
            )
        return (
            f"its last process (pid {child.process.pid}) was asked to stop, but still runs. If this"
            " stays, the process waits for a disk that does not answer (see `dmesg`)."
        )

    def _bus_keys(self) -> Mapping[str, object]:
        """Answer a command that asks for the valid bus keys, which may be only in this process's
        environment."""
        try:
            return {"valid": read_bus_keys(self._topology, self._data)}
        except ZmqimError as error:
            return {"error": error.what}

    def _key_problems(self) -> list[str]:
        """Return a description of the problem if a process could not start with the files of the
        keys. The supervisor reads the files because it has the user and the environment of its
        processes."""
        try:
            read_bus_keys(self._topology, self._data)
            if any(process.role is Role.GATEWAY for process in self._processes.values()):
                read_api_key(api_key_path(self._topology, self._data))
        except ZmqimError as error:
            return [f"{error.what} Repair the file: a process that needs it cannot start again."]
        return []

    def _end_children(self) -> None:
        """Kill the remaining children, so that an error of the supervisor leaves no process
        behind."""
        for child in self._children.values():
            child.process.kill()
            child.process.wait()
            child.reports.close()

    def _close_pipes(self) -> None:
        for fd in (*self._pipes, self._signal_fd, self._signalled_fd):
            os.close(fd)


def restart_question(name: str) -> str:
    """Return the question that asks the supervisor to restart a process."""
    return f"{RESTART} {name}"


def why_it_ended(code: int, error: str, stderr: str) -> str:
    """Return why a process has ended, for `zmqim status`.

    `code` is its exit code, or the negative number of a signal. `error` is the last error that the
    process reported, and `stderr` the path of its other output.
    """
    if code > 0 and error:
        return error
    # A process that a signal ended has reported nothing about it.
    found = f"its last process {_how_it_ended(code)}."
    if code == -signal.SIGKILL:
        return f"{found} If nobody killed it, memory ran out (`dmesg` says so)."
    return found if code in FROM_OUTSIDE else f"{found} {stderr} may say why."


def _is_newer(file: Path, other: Path) -> bool:
    """Return True if `file` was modified later than `other`, and False if one of them is
    missing."""
    try:
        return file.stat().st_mtime_ns > other.stat().st_mtime_ns
    except OSError:
        return False


def _now() -> Milliseconds:
    return Milliseconds(time.monotonic_ns() // 1_000_000)


def _describe_error(record: Mapping[str, object]) -> str:
    """Return the message of a log record, with its hint, in one line."""
    event, hint = str(record.get("event", "")), str(record.get("hint") or "")
    stop = "." if hint and not event.endswith(".") else ""
    return " ".join(f"{event}{stop} {hint}".split())


def _environment() -> dict[str, str]:
    """Return the environment for the processes of the cluster."""
    # Asserts stay on, and output is not buffered.
    environment = {**os.environ, "PYTHONUNBUFFERED": "1"}
    environment.pop("PYTHONOPTIMIZE", None)
    return environment


def _how_it_ended(code: int) -> str:
    """Describe an exit code. A negative code is the number of the signal that ended the process."""
    if code < 0:
        return f"was ended by {signal.Signals(-code).name}"
    return "stopped" if code == 0 else f"ended with exit code {code}"
