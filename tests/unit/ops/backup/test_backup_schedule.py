"""Which steps of a backup are due, and which problems their faults are."""

from dataclasses import replace
from datetime import datetime, timedelta, tzinfo

import msgspec
import pytest

from zmqim.node.backup_marks import BackupState
from zmqim.node.folders import DataFolder
from zmqim.node.nightly.off_site import OffSite, SentBackup, SentLog, read_off_site
from zmqim.node.nightly.record import Outcome, Record, Step
from zmqim.node.nightly.schedule import Now, Schedule
from zmqim.node.status.backup_problems import backup_problems, off_site_problems, off_site_warnings
from zmqim.topology.backup_settings import BackupSettings

HOUR, DAY = 3_600, 86_400
SETTINGS = BackupSettings("/backups", restic=True)
NIGHT = (Step.SITE, Step.MAKE, Step.REMOVE, Step.SEND, Step.FORGET)


class Berlin(tzinfo):
    """The zone in 2027. A machine may lack the database of zones."""

    def utcoffset(self, moment):
        local, shift = moment.replace(tzinfo=None), timedelta(hours=moment.fold)
        is_summer = datetime(2027, 3, 28, 3) <= local + shift < datetime(2027, 10, 31, 3)
        return timedelta(hours=1 + is_summer)

    def dst(self, moment):
        return None

    def fromutc(self, moment):
        utc = moment.replace(tzinfo=None)
        is_summer = datetime(2027, 3, 28, 1) <= utc < datetime(2027, 10, 31, 1)
        return moment + timedelta(hours=1 + is_summer)


class Host:
    """A host whose steps end at once, and work unless they are in `broken`."""

    def __init__(self, start="2027-01-04 12:00", settings=SETTINGS):
        self.wall = datetime.fromisoformat(start).replace(tzinfo=Berlin()).timestamp()
        self.steady, self.settings, self.broken = 0.0, settings, set()
        self.schedule = Schedule(Record(self.wall, self.wall, "born"), "repository", Berlin())

    @property
    def now(self):
        return Now(self.wall, self.steady)

    def restart(self, after=0, cluster_epoch="born"):
        record = msgspec.json.decode(msgspec.json.encode(self.schedule.record), type=Record)
        self.wall += after
        self.schedule = Schedule(record, "repository", Berlin())
        self.schedule.note_cluster_epoch(self.now, cluster_epoch)

    def poll(self, *, is_calm=True):
        job = self.schedule.due(self.now, self.settings, is_calm=is_calm)
        for step in job.steps if job else ():
            outcome = Outcome(step, "", step in self.broken, needs_sending=step is Step.MAKE)
            self.schedule.take(self.now, outcome)
        return job.steps if job else ()

    def run(self, seconds, step, tick=600):
        """Return the local times at which a step ran."""
        times = []
        for _ in range(seconds // tick):
            self.wall, self.steady = self.wall + tick, self.steady + tick
            if step in self.poll():
                times.append(f"{datetime.fromtimestamp(self.wall, Berlin()):%d %H:%M}")
        return times


@pytest.mark.parametrize(
    ("start", "times"),
    [
        ("2027-03-26 12:00", ["27 02:30", "28 03:30", "29 02:30"]),
        ("2027-10-29 12:00", ["30 02:30", "31 02:30", "01 02:30"]),
    ],
)
def test_each_night_has_one_backup_also_when_summer_time_begins_or_ends(start, times):
    assert Host(start, replace(SETTINGS, at="02:30")).run(3 * DAY, Step.MAKE) == times


def test_the_check_runs_each_week_and_the_drill_each_month():
    assert Host().run(16 * DAY, Step.CHECK, HOUR) == ["05 04:00", "12 04:00", "19 04:00"]
    assert Host().run(62 * DAY, Step.DRILL, HOUR) == ["05 04:00", "04 04:00", "06 04:00"]


def test_missed_nights_are_made_up_once_but_not_by_a_new_cluster_epoch():
    host, empty = Host(), Host()
    for one, cluster_epoch in ((host, "born"), (empty, "new")):
        one.run(DAY, Step.MAKE)
        one.restart(3 * DAY, cluster_epoch)
    assert (host.poll(), empty.poll()) == (NIGHT, ())
    host.restart()
    assert host.run(DAY, Step.MAKE) == empty.run(DAY, Step.MAKE) == ["09 04:00"]


@pytest.mark.parametrize(("jump", "count"), [(-600, 2), (-365 * DAY, 3), (365 * DAY, 3)])
def test_a_jump_of_the_clock_neither_stops_nor_floods_the_backups(jump, count):
    host = Host()
    assert host.run(16 * HOUR, Step.MAKE) == ["05 04:00"]
    host.wall += jump
    assert len(host.run(2 * DAY + HOUR, Step.MAKE)) == count


def test_a_failed_sending_is_retried_with_growing_pauses_and_without_a_new_backup():
    host = Host("2027-01-04 03:59")
    host.broken = {Step.SEND}
    minutes = [time[-2:] for time in host.run(47 * 60, Step.SEND, 60)]
    assert minutes == ["00", "01", "03", "07", "15", "30", "45"]
    assert host.run(HOUR, Step.MAKE, 60) == []
    host.broken = set()
    host.restart()
    assert (host.poll(), host.poll()) == ((Step.SEND, Step.FORGET), ())
    assert (host.schedule.record.faults, host.schedule.record.is_unsent) == ({}, False)


def test_a_stopped_run_goes_on_with_the_steps_that_are_left():
    host = Host()
    host.schedule.asked(host.now, SETTINGS, drills=False, is_forced=False)
    for step in NIGHT[:3]:
        host.schedule.take(host.now, Outcome(step, "", needs_sending=step is Step.MAKE))
    host.restart()
    job = host.schedule.due(host.now, SETTINGS, is_calm=True)
    assert (job.steps, job.is_unsent) == (NIGHT[3:], True)


def test_a_child_that_always_dies_is_not_started_again_and_again():
    host, starts = Host(), 0
    host.restart(DAY)
    while host.schedule.due(host.now, SETTINGS, is_calm=True) and starts < 100:
        starts += 1
        host.schedule.take(host.now, host.schedule.abort("it has crashed"))
        host.schedule.end()
    assert (starts, set(host.schedule.record.faults)) == (6, set(Step) - {Step.SITE})


def test_site_files_cause_a_new_backup_only_when_they_are_readable_again():
    host = Host()
    host.broken = {Step.SITE}
    assert host.run(DAY, Step.MAKE) == ["05 04:00"]
    host.broken = set()
    assert len(host.run(HOUR, Step.MAKE)) == 1


def test_a_new_folder_gets_a_backup_at_once_and_the_faults_of_restic_end_with_it():
    host = Host()
    host.broken = {Step.SEND}
    host.run(DAY, Step.MAKE)
    host.settings = BackupSettings("/other")
    assert (host.poll(), host.schedule.record.faults) == (NIGHT[:3], {})


def test_a_due_backup_waits_for_starting_processes_but_not_for_ever():
    host = Host()
    host.restart(DAY)
    assert host.poll(is_calm=False) == ()
    host.steady += 600
    assert Step.MAKE in host.poll(is_calm=False)


def test_each_fault_is_a_named_problem_and_a_catch_up_excuses_the_age():
    def names(record, now=HOUR):
        state = BackupState({"made": 3 * DAY}, is_missing=False, is_on_data_disk=False)
        return [
            one.kind.name.removeprefix("backup_") for one in backup_problems(state, record, now)
        ]

    faults = {step: Outcome(step, "why", has_failed=True) for step in Step}
    assert names(Record(0, 0, faults=faults)) == [
        *("lacks_site_files", "failed", "not_removed", "not_sent", "not_removed"),
        *("check_failed", "drill_failed", "old"),
    ]
    faults = {Step.DRILL: Outcome(Step.DRILL, "why", has_failed=True, lacks_space=True)}
    assert names(Record(0, 0, faults=faults)) == ["drill_no_room", "old"]
    running = Record(0, 0, owed={Step.MAKE})
    assert (names(running), names(running, 7 * HOUR)) == ([], ["old"])


def test_the_log_sender_gets_a_backup_at_most_once_an_hour_and_none_during_a_fault():
    host = Host()

    def wanted(seconds):
        host.wall, host.steady = host.wall + seconds, host.steady + seconds
        host.schedule.want_backup(host.now, host.settings)
        return Step.MAKE in host.poll()

    assert [wanted(0), wanted(HOUR - 1), wanted(1)] == [True, False, True]
    host.broken = {Step.SEND}
    assert [wanted(HOUR), wanted(HOUR)] == [True, False]


@pytest.mark.parametrize(
    ("until", "since", "is_behind"), [(959, DAY, False), (961, DAY, True), (DAY, 959, False)]
)
def test_the_copy_is_behind_after_three_intervals_in_which_zmqim_has_run(until, since, is_behind):
    now, sent = 9 * DAY, SentBackup("name", 0, "repository", "born", 1, 0, {})
    off_site = OffSite(replace(SETTINGS, send_minutes=5), sent, SentLog((now - until) * 1_000))
    problems = off_site_problems(off_site, Record(0, 0, sends_since=now - since), now)
    assert [one.kind.name for one in problems] == ["backup_behind"] * is_behind


@pytest.mark.parametrize(
    ("changes", "until"),
    [
        ({}, "1970-01-02T00:00:00Z"),
        ({"worked": {}}, None),
        ({"is_unsent": True}, None),
        ({"faults": {Step.MAKE: Outcome(Step.MAKE, "An upload is missing.")}}, None),
    ],
)
def test_a_backup_that_the_last_release_has_sent_is_an_off_site_copy(tmp_path, changes, until):
    record = Record(0, DAY, repository="repository", worked={Step.SEND: DAY + HOUR})
    record = msgspec.structs.replace(record, **changes)
    assert read_off_site(DataFolder(tmp_path), SETTINGS, record).facts()["complete_until"] == until


@pytest.mark.parametrize(
    ("seconds", "has_messages", "owed", "warns", "is_behind"),
    [
        (959, True, set(), True, False),
        (961, False, set(), True, False),
        (961, True, set(), True, True),
        (961, True, {Step.SEND}, False, False),
    ],
)
def test_the_operator_hears_that_nothing_is_sent_before_the_first_backup(
    seconds, has_messages, owed, warns, is_behind
):
    off_site = OffSite(replace(SETTINGS, send_minutes=5), None, SentLog())
    record = Record(DAY, DAY, owed=owed, sends_since=DAY)
    problems = off_site_problems(off_site, record, DAY + seconds, has_messages=has_messages)
    assert [one.kind.name for one in problems] == ["backup_behind"] * is_behind
    assert ("zmqim backup run" in str(off_site_warnings(off_site, record))) == warns
    assert off_site_warnings(off_site._replace(settings=SETTINGS), record) == []
