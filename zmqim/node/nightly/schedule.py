"""Decides which steps of a backup are due. This core does no input or output.

A *night* (the daily run of all steps) is due when the local time of `at` has passed since the last
run began. So a host that was off at 04:00 catches up at its start, once. A cluster with a new
cluster epoch owes no earlier night: it may be an empty chat in the place of a lost one, and the
operator gets time to restore.

A retry repeats only the steps that have failed. Otherwise a failing repository would cause a new
backup each minute, and these would push out the backups of earlier days.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime, time, timedelta, tzinfo
from typing import Final, NamedTuple

from zmqim.base.backoff import growing_pause
from zmqim.node.nightly.record import Job, Outcome, Record, Step
from zmqim.topology.backup_settings import BackupSettings

_HOUR: Final = 3_600.0
_DAY: Final = 24 * _HOUR
RETRY_SECONDS_FIRST: Final = 60.0
RETRY_SECONDS_MAX: Final = {
    Step.SITE: _HOUR / 4,
    Step.MAKE: _HOUR / 2,
    Step.REMOVE: _HOUR / 2,
    Step.SEND: _HOUR / 4,
    Step.FORGET: _HOUR,
    Step.CHECK: 6 * _HOUR,
    Step.DRILL: 6 * _HOUR,
}
"""Maximum pause before a retry, by step. The downloads of a check or drill may cost money.
When reached: the pause grows no further."""
CALM_WAIT_SECONDS_MAX: Final = 600.0
"""Maximum time for which due work waits for processes that start or restart. When reached: the
work begins, because a broken gateway must not prevent backups."""
EXTRA_BACKUP_MINUTES_MIN: Final = 60
"""The pause between two backups that the log sender asks for. Each pushes out an older backup."""
_EVERY: Final = {Step.CHECK: 7 * _DAY, Step.DRILL: 30 * _DAY}
_AHEAD_SECONDS_MAX: Final = 2 * _HOUR
"""A noted time that is further in the future than this comes from a wrong clock."""
_NIGHT: Final = (Step.SITE, Step.MAKE, Step.REMOVE, Step.SEND, Step.FORGET)
_OF_RESTIC: Final = (Step.SEND, Step.FORGET, Step.CHECK)


class Now(NamedTuple):
    """The present time in seconds, by the wall clock and by the monotonic clock."""

    wall: float
    steady: float


class Schedule:
    """The backups of one host. The caller runs one job at a time, and stores `record`."""

    def __init__(self, record: Record, repository: str, zone: tzinfo | None = None) -> None:
        """`repository` is the digest of restic's repository. `zone` None is the local zone."""
        self.record = record
        self._repository = repository
        self._zone = zone
        self._settings: BackupSettings | None = None
        self._left: list[Step] = []
        """The steps of the running job that have not ended."""
        self._step_began = 0.0
        self._failures: dict[Step, int] = {}
        self._retry_at: dict[Step, float] = {}
        self._due_since: float | None = None
        self._extra_at = 0.0
        self._stalled: tuple[Step, Outcome | None] | None = None
        """The step that makes no progress, and its fault from before."""

    @property
    def step(self) -> Step | None:
        """The step that runs."""
        return self._left[0] if self._left else None

    def note_cluster_epoch(self, now: Now, cluster_epoch: str) -> None:
        """Record the cluster epoch, an id that changes when the cluster starts with new data. If it
        has changed, start a new record that keeps only the repository."""
        if self.record.cluster_epoch not in ("", cluster_epoch):
            self.record = Record(now.wall, now.wall, repository=self.record.repository)
        self.record.cluster_epoch = cluster_epoch

    def due(self, now: Now, settings: BackupSettings, *, is_calm: bool) -> Job | None:
        """Return the job that begins now, or None.

        A night is also due if the destination (`place`) has changed, or if a wrong clock has put
        the last night into the future. It includes the weekly check and the monthly trial restore
        if they are due. Otherwise the job retries the unfinished (`owed`) and failed steps. While
        processes start or restart (not `is_calm`), the job waits for at most CALM_WAIT_SECONDS_MAX.
        """
        self._follow(settings)
        record = self.record
        if record.since > now.wall + _AHEAD_SECONDS_MAX:
            record.since = now.wall
            record.night = record.night if record.place else now.wall
        is_night = not self._last_night(
            now, settings
        ) <= record.night <= now.wall + _AHEAD_SECONDS_MAX or record.place not in (
            "",
            self._place(settings),
        )
        steps = {
            one
            for one in (*record.owed, *record.faults)
            if now.steady >= self._retry_at.get(one, 0)
        }
        if not is_night and not steps:
            self._due_since = None
            return None
        self._due_since = now.steady if self._due_since is None else self._due_since
        if not is_calm and now.steady < self._due_since + CALM_WAIT_SECONDS_MAX:
            return None
        if is_night:
            steps |= {step for step, every in _EVERY.items() if self._is_old(now, step, every)}
            return self._begin_night(now, settings, steps)
        return self._begin(now, settings, steps)

    def asked(self, now: Now, settings: BackupSettings, *, drills: bool, is_forced: bool) -> Job:
        """Return the job of `zmqim backup run`: a whole night. `drills` adds the repository check
        and the trial restore. `is_forced` accepts a missing disk or repository."""
        self._follow(settings)
        return self._begin_night(now, settings, set(_EVERY if drills else ()), is_forced=is_forced)

    def want_backup(self, now: Now, settings: BackupSettings) -> None:
        """Owe a backup now, because the log cannot be sent without one. If the making or sending of
        a backup is unfinished or has failed, its own retry is enough."""
        record = self.record
        is_open = {Step.MAKE, Step.SEND} & {*record.owed, *record.faults}
        if not is_open and now.steady >= self._extra_at:
            self._extra_at = now.steady + EXTRA_BACKUP_MINUTES_MIN * settings.minute_seconds
            record.owed.add(Step.MAKE)

    def take(self, now: Now, outcome: Outcome) -> None:
        """Record the outcome of a step. A success clears the step's fault. While the step has a
        fault, schedule its retry with exponential backoff. A failed backup or trial restore waits
        at least three times as long as it ran."""
        self.end_stall()
        record, step = self.record, outcome.step
        seconds, self._step_began = now.steady - self._step_began, now.steady
        self._left = [one for one in self._left if one is not step]
        record.owed.discard(step)
        record.is_unsent = record.is_unsent or outcome.needs_sending
        if outcome.has_failed:
            record.faults[step] = outcome
        elif not outcome.is_skipped:
            if step is Step.SITE and step in record.faults and Step.MAKE not in self._left:
                record.owed.add(Step.MAKE)  # The last backup lacks files that are readable now.
            if step is Step.SEND:
                record.is_unsent, record.repository = False, self._repository
            record.worked[step] = now.wall
            record.faults.pop(step, None)
            self._failures.pop(step, None)
            self._retry_at.pop(step, None)
        if step in record.faults:
            failures = self._failures.get(step, 0)
            self._failures[step] = failures + 1
            # A step without free space fails before its work, so its retries are cheap.
            longest = RETRY_SECONDS_MAX[Step.SEND if outcome.lacks_space else step]
            pause = growing_pause(failures, RETRY_SECONDS_FIRST, longest)
            # A step that reads all data for an hour before it fails must not do so all day.
            is_local = step in (Step.MAKE, Step.DRILL)
            self._retry_at[step] = now.steady + max(pause, 3 * seconds if is_local else 0)

    def abort(self, text: str) -> Outcome | None:
        """Return a failed outcome with this text, after the child has died or has taken too long.
        Return None if no step runs.

        Until the backup is made (MAKE), that step gets the fault, even if the step before it (SITE)
        was running. Each retry of a backup reads the site files first. Without a fault of its own,
        MAKE would be due again at once.
        """
        if Step.MAKE in self._left:
            self.record.owed.discard(Step.SITE)
        return self._fault(text)

    def note_stall(self, text: str) -> bool:
        """Give the running step a fault while it makes no progress. Return True if that is new."""
        if self._stalled is not None or (fault := self._fault(text)) is None:
            return False
        self._stalled = fault.step, self.record.faults.get(fault.step)
        self.record.faults[fault.step] = fault
        return True

    def end_stall(self) -> None:
        """Remove the temporary fault of a step that made no progress, and restore the step's
        earlier fault if it had one."""
        if self._stalled is not None:
            (step, before), self._stalled = self._stalled, None
            self.record.faults.pop(step, None)
            self.record.faults.update({step: before} if before else {})

    def end(self) -> None:
        """Note that the job's process has ended. Steps without an outcome stay in `record.owed`, so
        a later job runs them."""
        self._left, self._stalled = [], None

    def _fault(self, text: str) -> Outcome | None:
        """Return a failed outcome for MAKE (making the backup) if that step has not ended, or else
        for the running step. Return None if no step runs."""
        step = Step.MAKE if Step.MAKE in self._left else self.step
        return Outcome(step, text, has_failed=True) if step else None

    def _follow(self, settings: BackupSettings) -> None:
        """Retry at once after a change of [backup], and drop the steps that it no longer has."""
        if settings != self._settings:
            self._settings, self._failures, self._retry_at = settings, {}, {}
            for step in () if settings.restic else _OF_RESTIC:
                self.record.owed.discard(step)
                self.record.faults.pop(step, None)

    def _last_night(self, now: Now, settings: BackupSettings) -> float:
        """Return the last moment at which the local time was `at`. On the day of a change to summer
        time, 02:30 is 03:30. If 02:30 comes twice, the first one counts."""
        today, at = datetime.fromtimestamp(now.wall, self._zone), time.fromisoformat(settings.at)
        days = (today.date() - timedelta(days=back) for back in range(3))
        moments = (datetime.combine(day, at, self._zone).timestamp() for day in days)
        return next(moment for moment in moments if moment <= now.wall)

    def _place(self, settings: BackupSettings) -> str:
        """Return a text that identifies where backups go. If it changes, a night is due at once."""
        return f"{settings.folder} {self._repository if settings.restic else ''}".rstrip()

    def _is_old(self, now: Now, step: Step, every: float) -> bool:
        """Return True if a step that should run once in `every` seconds is due. A last success far
        in the future comes from a wrong clock, so the step is due then too."""
        # Half a day less, because the step has ended later in its night than this night begins.
        age = now.wall - self.record.worked.get(step, 0)
        return not -_AHEAD_SECONDS_MAX <= age < every - _DAY / 2

    def _begin_night(
        self, now: Now, settings: BackupSettings, more: set[Step], *, is_forced: bool = False
    ) -> Job:
        """Record the start of a night, and return its job, with the further steps `more`. Forget
        the last successful SEND, because this night has sent no backup yet."""
        self.record.night, self.record.place = now.wall, self._place(settings)
        self.record.worked.pop(Step.SEND, None)
        return self._begin(now, settings, {Step.MAKE, *more}, is_forced=is_forced)

    def _begin(
        self, now: Now, settings: BackupSettings, wanted: Collection[Step], is_forced: bool = False
    ) -> Job:
        """Return the job for the `wanted` steps and the steps that they imply. Record all of them
        as owed (unfinished).

        A new backup implies all nightly steps, and sending it implies the removal of old snapshots
        (FORGET). An incomplete backup is sent (`sends_flawed`) only if this night has sent none
        yet.
        """
        record, steps = self.record, set(wanted)
        steps.update(_NIGHT if Step.MAKE in steps else ())
        steps.update([Step.FORGET] if Step.SEND in steps else ())
        steps.difference_update(() if settings.restic else _OF_RESTIC)
        self._left = [one for one in Step if one in steps]
        self._step_began, self._due_since = now.steady, None
        record.owed |= steps
        return Job(
            settings,
            tuple(self._left),
            is_unsent=record.is_unsent,
            sends_flawed=Step.SEND not in record.worked,
            knows_repository=record.repository == self._repository,
            is_forced=is_forced,
        )
