"""Runs the jobs of `zmqim.node.nightly.schedule` for the supervisor, each in one child process.

`zmqim backup run` asks the supervisor too. So each backup has the user, the variables and the
sandbox of the service, and two runs never overlap. A second child sends the log meanwhile.
"""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from threading import Thread
from typing import TYPE_CHECKING, Final

import msgspec

from zmqim.base.disk.names import ORIGIN_NAME
from zmqim.errors import ZmqimError
from zmqim.node.backup_marks import backup_ages, unmark_sent
from zmqim.node.folders import DataFolder
from zmqim.node.nightly.child_process import RUN_SECONDS_MAX, Child
from zmqim.node.nightly.destination import expect_mount
from zmqim.node.nightly.off_site import SentBackup, SentLog, drop_other_notes
from zmqim.node.nightly.readiness import check_backups, check_restic_disk, restic_folder
from zmqim.node.nightly.record import (
    UNSAVED,
    Job,
    Outcome,
    Record,
    Step,
    read_record,
    repository_digest,
    write_record,
)
from zmqim.node.nightly.schedule import Now, Schedule
from zmqim.node.nightly.sender_process import SenderProcess
from zmqim.storage.disk.folder.identity import read_bootstrap_record
from zmqim.topology import Storage, Topology
from zmqim.topology.backup_settings import BackupSettings

if TYPE_CHECKING:
    from collections.abc import Callable

    from structlog.typing import FilteringBoundLogger

QUESTION: Final = "backup"
"""``backup run [drill] [force]`` gives a ticket (the run's id), and ``backup show TICKET`` its
state. ``backup check`` gives the checks for `zmqim doctor`."""
STALL_SECONDS_MAX: Final = 180
"""Maximum time for which a nightly backup makes no progress. When reached: `zmqim status` shows a
problem until the backup continues. Topic: backups."""
HANG_SECONDS_MAX: Final = 1_800
"""Maximum time for which a nightly backup without progress may recover. When reached: the backup is
stopped, and has failed. Topic: backups."""
TICKETS_MAX: Final = 8
"""Maximum number of requested runs whose results are kept. When reached: the oldest is dropped."""
_IDLE_SECONDS: Final = 10.0
"""Time between two checks of the wall clock, which can jump."""
_BUSY_SECONDS: Final = 0.5


@dataclass
class _Asked:
    """A run that `zmqim backup run` has asked for."""

    ticket: str
    drills: bool = False
    is_forced: bool = False
    outcomes: list[Outcome] = field(default_factory=list)
    is_over: bool = False


class BackupRunner:
    """The backups of one `zmqim up`."""

    def __init__(
        self, data: DataFolder, host: str, say: Callable[[str], None], logger: FilteringBoundLogger
    ) -> None:
        self._data = data
        self._host = host
        self._say = say
        self._logger = logger
        self._settings: BackupSettings | None = None
        self._topology: Topology | None = None
        self._schedule: Schedule | None = None
        self._saved = b""
        self._knows_cluster_epoch = False
        self._child: Child | None = None
        self._sender = SenderProcess(data, logger)
        self._next_check_at = 0.0
        self._was_calm = False
        self._asked: dict[str, _Asked] = {}
        self._waiting: _Asked | None = None
        self._serving: _Asked | None = None

    @property
    def pids(self) -> list[int]:
        """The pids of the backup and of the log sender, if they run."""
        return [one.process.pid for one in self._children()]

    def next_wake(self) -> int | None:
        """Return the time of the next poll, in milliseconds of the monotonic clock. Return None if
        there is no [backup] and no running child."""
        return int(self._next_check_at * 1_000) + 1 if self._settings or self.pids else None

    def poll(self, topology: Topology, *, is_calm: bool, is_stopping: bool) -> None:
        """Collect the results of the running backup, start the job that is due, and save the
        schedule.

        `is_calm` is True if all processes are ready and no topology change is under way; scheduled
        jobs wait for that. Without [backup], or while `zmqim up` stops, a waiting request is
        cancelled. Before the next check is due, only a change causes work.
        """
        now = Now(time.time(), time.monotonic())
        settings = None if is_stopping else topology.backup
        has_ended = any(one.process.poll() is not None for one in self._children())
        has_changes = has_ended or (settings, is_calm) != (self._settings, self._was_calm)
        if now.steady < self._next_check_at and not has_changes:
            return
        if settings is not None and settings != self._settings:
            # A dead mount must not hold the supervisor.
            Thread(target=_expect_mounts, args=(settings, self._data), daemon=True).start()
        self._topology, self._settings, self._was_calm = topology, settings, is_calm
        if self._child is not None:
            self._follow(now, self._child)
        if self._child is None and settings is not None:
            self._start_due(now, topology, settings, is_calm=is_calm)
        elif self._waiting is not None and settings is None:
            self._waiting.is_over, self._waiting = True, None
        self._sender.poll(now, settings)
        if self._schedule is not None:
            self._schedule.record.sends_since = self._sender.since
        self._save()
        is_busy = self._child or any(one.kill_at for one in self._children())
        self._next_check_at = now.steady + (_BUSY_SECONDS if is_busy else _IDLE_SECONDS)

    def status(self) -> dict[str, object]:
        """Return the runner's part of the supervisor's status: the state of the schedule, if it
        could not be saved.

        A full disk fails the backup, and also keeps that fault out of the file.
        """
        body = self._body()
        return {} if body == self._saved else {UNSAVED: body.decode()}

    def answer(self, words: str) -> Mapping[str, object]:
        """Answer a command's request about backups. "check" returns the checks for `zmqim doctor`.
        "run [drill] [force]" queues a run and returns its id, the *ticket*. "show TICKET" returns
        the progress of that run."""
        verb, *rest = words.split(" ")
        if verb == "check":
            checks = check_backups(self._settings, is_service=True)
            checks += check_restic_disk(self._topology, self._data) if self._topology else []
            return {"checks": [list(one) for one in checks]}
        if verb == "run":
            return self._ask(drills="drill" in rest, is_forced="force" in rest)
        if (asked := self._asked.get("".join(rest))) is None:
            return {"error": "`zmqim up` has restarted during the backup."}
        return {
            "is_waiting": asked is self._waiting,
            "step": self._schedule.step if self._schedule else None,
            "outcomes": msgspec.to_builtins(asked.outcomes),
            "is_over": asked.is_over,
        }

    def close(self) -> None:
        """Stop the children. The next start of `zmqim up` does the steps that are left."""
        now = Now(time.time(), time.monotonic())
        for child in self._children():
            child.stop(now)
        for child in self._children():
            child.wait()
        self._sender.poll(now, None)
        if self._child is not None:
            self._follow(now, self._child)
            self._save()

    def _children(self) -> list[Child]:
        return [one for one in (self._child, self._sender.child) if one is not None]

    def _ask(self, *, drills: bool, is_forced: bool) -> Mapping[str, object]:
        """Queue a run for `zmqim backup run`, and return its ticket, the id for later queries.
        Requests that wait at the same time share one run. `drills` adds a trial restore, and
        `is_forced` accepts a missing disk or repository."""
        if self._settings is None:
            return {"error": "`zmqim up` makes no backups: it is stopping, or has no [backup]."}
        if self._waiting is None:
            self._waiting = _Asked(os.urandom(8).hex())
            self._asked[self._waiting.ticket] = self._waiting
            self._asked = dict(list(self._asked.items())[-TICKETS_MAX:])
        self._waiting.drills |= drills
        self._waiting.is_forced |= is_forced
        self._next_check_at = 0.0
        return {"ticket": self._waiting.ticket}

    def _start_due(
        self, now: Now, topology: Topology, settings: BackupSettings, *, is_calm: bool
    ) -> None:
        """Start a child for the requested run, or else for the job that the schedule says is due.

        First tell the schedule the cluster epoch, an id that changes when the cluster starts with
        new data. Forget the repository if [backup] no longer uses restic.
        """
        schedule = self._schedule = self._schedule or self._new_schedule(now)
        if not self._knows_cluster_epoch and (cluster_epoch := self._cluster_epoch(topology)):
            self._knows_cluster_epoch = True
            schedule.note_cluster_epoch(now, cluster_epoch)
            drop_other_notes(self._data, repository_digest(), cluster_epoch)
        if not settings.restic and schedule.record.repository:
            schedule.record.repository = ""
            unmark_sent(self._data)
        asked, self._waiting = self._waiting, None
        job: Job | None
        if asked is None:
            if settings.send_minutes and self._log_lacks_backup(topology, schedule.record):
                schedule.want_backup(now, settings)
            job = schedule.due(now, settings, is_calm=is_calm)
        else:
            if self._is_log_late(now, settings):
                self._sender.restart(now)
            job = schedule.asked(now, settings, drills=asked.drills, is_forced=asked.is_forced)
        if job is None:
            return
        self._serving = asked
        self._logger.info("backup begins", steps=job.steps)
        try:
            self._child = Child(job, self._data, now)
        except OSError as error:
            self._fail(now, f"The process of the backup cannot be started: {error.strerror}.")
            self._end()

    def _log_lacks_backup(self, topology: Topology, record: Record) -> bool:
        """Return True if the log can go off-site only after a new backup. A cluster that began
        empty waits for its first night, because it may stand in the place of a lost one."""
        if (backup := SentBackup.read(self._data)) is not None:
            return (SentLog.read(self._data) or SentLog()).lacks_backup_at > backup.sent_at
        origins = (self._data.path / one.name / ORIGIN_NAME for one in topology.storages)
        return Step.MAKE in record.worked or any(map(os.path.exists, origins))

    def _is_log_late(self, now: Now, settings: BackupSettings) -> bool:
        """Return True if the log sender has missed a snapshot."""
        age = now.wall - (SentLog.read(self._data) or SentLog()).until_ms / 1_000
        return age > (settings.send_minutes + 1) * settings.minute_seconds

    def _new_schedule(self, now: Now) -> Schedule:
        """Return the schedule with its saved state. Without one, the last backup's time, or else
        the present time, counts as the last nightly run."""
        drop_other_notes(self._data, repository_digest(), "")
        # An external timer may have made backups before this host had [backup].
        night = now.wall - backup_ages(self._data).get("made", 0)
        return Schedule(read_record(self._data) or Record(now.wall, night), repository_digest())

    def _cluster_epoch(self, topology: Topology) -> str:
        """Return the cluster epoch, an id that changes when the cluster starts with new data. It is
        the digest of a local storage node's bootstrap record, or empty if there is none yet."""
        for one in topology.processes(self._host):
            with suppress(ZmqimError, OSError):
                if isinstance(one, Storage) and (
                    record := read_bootstrap_record(self._data.path / one.name)
                ):
                    return record.digest.hex()
        return ""

    def _follow(self, now: Now, child: Child) -> None:
        """Collect the child's outcomes and handle its exit. Stop a child that takes too long or
        hangs, or whose destination has changed.

        `kill_at` is set once the child was asked to stop, so its exit is then no failure. An exit
        without that fails the running step, if there is one.
        """
        code = child.process.poll()
        for outcome in child.new_outcomes():
            self._take(now, outcome)
        if code is not None:
            if code and child.kill_at is None:
                self._logger.error("backup crashed", code=code, output=child.last_errors())
            if child.kill_at is None:
                how = "was killed. Check the memory" if code < 0 else "has crashed"
                self._fail(now, f"The process of the backup {how}. See logs/supervisor.log.")
            child.close()
            self._child = None
            self._end()
        elif child.kill_at is not None:
            child.stop(now)
        elif now.steady >= child.deadline:
            hours = RUN_SECONDS_MAX // 3_600
            self._fail(now, f"The backup did not end in {hours} hours. Check disks and network.")
            child.stop(now)
        elif _targets(self._settings) != _targets(child.job.settings):
            child.stop(now)
        else:
            self._watch_progress(now, child)

    def _watch_progress(self, now: Now, child: Child) -> None:
        """Report a backup without progress after STALL_SECONDS_MAX. Stop it only after the longer
        HANG_SECONDS_MAX, because a stop loses the work of its step."""
        assert self._schedule is not None
        seconds = child.progress.idle_seconds(now.steady)
        minutes = (HANG_SECONDS_MAX if seconds >= HANG_SECONDS_MAX else STALL_SECONDS_MAX) // 60
        text = f"The backup has made no progress for {minutes} minutes"
        if seconds >= HANG_SECONDS_MAX:
            self._fail(now, f"{text}, and was stopped. Check disks and network.")
            child.stop(now)
        elif seconds < STALL_SECONDS_MAX:
            self._schedule.end_stall()
        elif self._schedule.note_stall(text := f"{text}. Check disks and network."):
            self._logger.error("backup stalls", step=self._schedule.step)
            self._say(text)

    def _fail(self, now: Now, text: str) -> None:
        """Record the failure of the running step, with this text."""
        assert self._schedule is not None
        if (outcome := self._schedule.abort(text)) is not None:
            self._take(now, outcome)

    def _take(self, now: Now, outcome: Outcome) -> None:
        """Give the outcome of a step to the schedule, and report it to the requester, the log and
        the terminal. The terminal gets no repeated fault, and no success of the step that reads the
        site files."""
        assert self._schedule is not None
        is_repeated = self._schedule.record.faults.get(outcome.step) == outcome
        self._schedule.take(now, outcome)
        if self._serving is not None:
            self._serving.outcomes.append(outcome)
        if outcome.text and not outcome.is_skipped:
            log = self._logger.error if outcome.has_failed else self._logger.info
            log("backup step ended", step=outcome.step, result=outcome.text)
            if not is_repeated and (outcome.has_failed or outcome.step is not Step.SITE):
                self._say(outcome.text)

    def _end(self) -> None:
        """Close the current job. If `zmqim backup run` has requested it, mark the request as over.
        Add a failure if steps are left and the last outcome does not explain that."""
        assert self._schedule is not None
        if (asked := self._serving) is not None:
            is_told = any(one.has_failed for one in asked.outcomes[-1:])
            if (step := self._schedule.step) is not None and not is_told:
                text = "The run has ended early. `zmqim up` does the rest by itself."
                asked.outcomes.append(Outcome(step, text, has_failed=True))
            asked.is_over, self._serving = True, None
        self._schedule.end()

    def _save(self) -> None:
        """Write the state of the schedule if it has changed. After a failed write, the next call
        retries."""
        body = self._body()
        if body != self._saved and write_record(self._data, body):
            self._saved = body

    def _body(self) -> bytes:
        """Return the state of the schedule as JSON, or nothing before the schedule exists."""
        if self._schedule is None:
            return b""
        return msgspec.json.encode(self._schedule.record, order="deterministic")


def _expect_mounts(settings: BackupSettings, data: DataFolder) -> None:
    """Remember the disks of the backup folder and of restic's folder, so that a backup fails if
    they are not mounted."""
    for folder in filter(None, (Path(settings.folder), restic_folder(settings))):
        expect_mount(folder, data)


def _targets(settings: BackupSettings | None) -> tuple[str, bool] | None:
    """Return the settings that decide where backups go. A change of these stops a running
    backup."""
    return (settings.folder, settings.restic) if settings else None
