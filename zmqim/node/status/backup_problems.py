"""The problems of this host's backups, from the files of `zmqim.node.backup_marks` and from the
record of the schedule."""

from __future__ import annotations

from typing import Final

from zmqim.node.backup_marks import NIGHT_SECONDS, BackupState
from zmqim.node.nightly.off_site import OffSite
from zmqim.node.nightly.record import Record, Step
from zmqim.node.status import kinds
from zmqim.node.status.problem import Problem

CATCH_UP_SECONDS_MAX: Final = 6 * 3_600
"""Maximum time for which a running backup excuses the age of the last one, as after a long power
cut. When reached: the age is a problem."""
MISSED_SENDS_MAX: Final = 3
"""Maximum number of intervals of `send_minutes` by which the off-site copy may lag behind the
archived log. When reached: the alert `backup_behind` begins. Topic: backups."""
_PAGE: Final = "See docs/operate/backup.md."
_FIRST_BACKUP: Final = (
    "Nothing goes off-site before the first backup, so the loss of this site would lose all"
    " messages. Run `zmqim backup run`. If this chat began empty after a loss, restore instead."
)
_LACKS: Final = {"made": "made no whole backup", "sent": "sent no backup to restic"}
_KINDS: Final = {
    Step.SITE: kinds.BACKUP_LACKS_SITE_FILES,
    Step.MAKE: kinds.BACKUP_FAILED,
    Step.REMOVE: kinds.BACKUP_NOT_REMOVED,
    Step.SEND: kinds.BACKUP_NOT_SENT,
    Step.FORGET: kinds.BACKUP_NOT_REMOVED,
    Step.CHECK: kinds.BACKUP_CHECK_FAILED,
    Step.DRILL: kinds.BACKUP_DRILL_FAILED,
}


def backup_problems(
    state: BackupState, record: Record | None = None, now: float = 0.0
) -> list[Problem]:
    """Return the problems of this host's backups: failed steps, and backups that are old, missing,
    or on the disk of the data.

    `record` is the state of the nightly schedule, or None without `[backup]`. `now` is the wall
    clock. Old or missing backups are excused while a recent run still has steps to do (`owed`).
    Missing ones are also excused in a new schedule's first night.
    """
    problems = []
    for step, fault in record.faults.items() if record else ():
        lacks_space = step is Step.DRILL and fault.lacks_space
        problems.append(
            Problem(kinds.BACKUP_DRILL_NO_SPACE if lacks_space else _KINDS[step], fault.text)
        )
    is_catching_up = bool(
        record and record.owed - record.faults.keys() and now - record.night < CATCH_UP_SECONDS_MAX
    )
    advice = "Run `zmqim backup run`." if record else "Read the output of its nightly backup."
    problems += [
        Problem(
            kinds.BACKUP_OLD,
            f"This host has {_LACKS[step]} for {age // 3_600:,.0f} hours. {advice}",
        )
        for step, age in state.ages.items()
        if age > NIGHT_SECONDS and not is_catching_up
    ]
    is_new = record is not None and now - record.since <= NIGHT_SECONDS
    if state.is_missing and not is_new and not is_catching_up:
        problems.append(
            Problem(kinds.BACKUP_MISSING, f"This host has never made a backup. {_PAGE}")
        )
    if state.is_on_data_disk:
        description = (
            "The backups of this host are on the disk of its data, so one broken disk loses"
        )
        problems.append(Problem(kinds.BACKUP_ON_DATA_DISK, f"{description} both. {_PAGE}"))
    return problems


def off_site_warnings(off_site: OffSite | None, record: Record | None) -> list[str]:
    """Return a warning if `send_minutes` waits for a first backup that has not begun. A cluster
    that began empty makes none before its first night."""
    if off_site is None or not off_site.settings.send_minutes or off_site.backup:
        return []
    has_begun = record and {Step.MAKE, Step.SEND} & {*record.owed, *record.faults}
    return [] if has_begun or off_site.until_ms else [_FIRST_BACKUP]


def off_site_problems(
    off_site: OffSite | None, record: Record | None, now: float, *, has_messages: bool = True
) -> list[Problem]:
    """Return a problem if the repository lacks changes that `send_minutes` should have sent.

    The time before the start of `zmqim up` does not count. While the first backup runs or fails,
    the problems of the nightly run report that. Before it, only a chat that `has_messages` is
    behind.
    """
    if off_site is None or record is None or not off_site.settings.send_minutes:
        return []
    settings, backup, log, _ = off_site
    lag = now - max(off_site.until_ms / 1_000, record.sends_since or now)
    # The archived log itself is up to a minute old.
    is_late = lag > (MISSED_SENDS_MAX * settings.send_minutes + 1) * settings.minute_seconds
    if not is_late:
        return []
    if backup is None:
        waiting = off_site_warnings(off_site, record) if has_messages else []
        return [Problem(kinds.BACKUP_BEHIND, text) for text in waiting]
    until = off_site.facts()["complete_until"]
    what = f"has no changes after {until}" if until else "has no complete backup of this host"
    why = log.fault or "The sending is slow or hangs. Check the repository and the network."
    if log.is_archived_elsewhere:
        why += " Also stop `zmqim backup follow`, if it uses another folder or a longer --every."
    return [Problem(kinds.BACKUP_BEHIND, f"The repository of restic {what}. {why}")]
