"""Two files in ``run/`` that say up to which moment the restic repository has this host's data.

The nightly run writes `SentBackup`, and the log sender writes `SentLog`. `zmqim status` judges the
age of the data that has arrived, and not the processes. So a sender that hangs or has died without
a word still causes an alert.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime
from typing import Any, ClassVar, NamedTuple, Self

import msgspec

from zmqim.errors import ZmqimError
from zmqim.node.folders import DataFolder, write_whole
from zmqim.node.nightly.record import Record, Step
from zmqim.topology.backup_settings import BackupSettings


class _Note(msgspec.Struct, frozen=True):
    """A file in ``run/``. Add fields only with a default."""

    NAME: ClassVar[str]

    @classmethod
    def read(cls, data: DataFolder) -> Self | None:
        """Return the content, or None if the file is missing or corrupt."""
        with suppress(OSError, msgspec.MsgspecError, UnicodeError):
            return msgspec.json.decode((data.run / cls.NAME).read_bytes(), type=cls)
        return None

    def write(self, data: DataFolder) -> bool:
        """Replace the file. Return False if that fails, for example on a full disk."""
        with suppress(ZmqimError):
            write_whole(data.run / self.NAME, msgspec.json.encode(self))
            return True
        return False


class SentBackup(_Note, frozen=True):
    """This host's newest backup in the repository. The log goes on from it."""

    NAME: ClassVar[str] = "sent_backup.json"
    name: str
    sent_at: float
    repository: str
    """The `repository_digest`."""
    cluster_epoch: str
    """Empty on a host without storage nodes."""
    term: int
    """The term of the cluster epoch (`zmqim.ops.backup.restic.snapshots`)."""
    until_ms: int
    """The time of the backup, or 0 if the backup has a flaw."""
    ends: dict[int, int]
    """By partition: the last log entry in the backup."""


class SentLog(_Note, frozen=True):
    """The result of the log sender's last round."""

    NAME: ClassVar[str] = "sent_log.json"
    until_ms: int = 0
    """The repository has all changes and uploads up to this time."""
    fault: str = ""
    lacks_backup_at: float = 0.0
    """The time at which the sender found that only a new backup lets it go on, or 0."""
    is_archived_elsewhere: bool = False
    """True if `zmqim backup follow` archives the log in place of the sender."""


class OffSite(NamedTuple):
    """The off-site copy of one host."""

    settings: BackupSettings
    backup: SentBackup | None
    log: SentLog
    night_ms: int = 0
    """The start of the last night, if its complete backup was sent. Release 0.8 leaves no other
    note."""

    @property
    def until_ms(self) -> int:
        """The time up to which the repository is complete, or 0."""
        return max(self.backup.until_ms, self.log.until_ms) if self.backup else self.night_ms

    def facts(self) -> dict[str, Any]:
        """Return the field `off_site` of `zmqim status --json`."""
        until = datetime.fromtimestamp(self.until_ms // 1_000, UTC)
        return {
            "complete_until": f"{until:%Y-%m-%dT%H:%M:%SZ}" if self.until_ms else None,
            "send_minutes": self.settings.send_minutes,
            "separate_follow": bool(self.settings.send_minutes and self.log.is_archived_elsewhere),
        }


def read_off_site(
    data: DataFolder, settings: BackupSettings | None, record: Record | None
) -> OffSite | None:
    """Return the state of a host's off-site copy, or None if [backup] does not use restic."""
    if settings is None or not settings.restic:
        return None
    night_ms = 0
    if record and record.repository and Step.SEND in record.worked and not record.is_unsent:
        night_ms = 0 if Step.MAKE in record.faults else int(record.night * 1_000)
    return OffSite(settings, SentBackup.read(data), SentLog.read(data) or SentLog(), night_ms)


def off_site_lines(facts: dict[str, Any] | None) -> list[str]:
    """Return the lines of `zmqim status` for the result of `OffSite.facts`."""
    if facts is None:
        return []
    lines = [
        f"This host's off-site copy is complete up to {facts['complete_until']}."
        if facts["complete_until"]
        else "This host has no complete off-site copy yet. `zmqim backup run` makes one now."
    ]
    if facts["separate_follow"]:
        lines.append(
            "`zmqim up` can archive the log by itself, so you can disable `zmqim backup follow`"
            " (zmqim-follow.service)."
        )
    return lines


def drop_other_notes(data: DataFolder, repository: str, cluster_epoch: str) -> None:
    """Remove both files if they are about another repository or another cluster epoch.
    `cluster_epoch` is empty while it is unknown."""
    sent = SentBackup.read(data)
    if sent and (sent.repository != repository or cluster_epoch not in ("", sent.cluster_epoch)):
        for name in (SentLog.NAME, SentBackup.NAME):
            with suppress(OSError):
                (data.run / name).unlink()
