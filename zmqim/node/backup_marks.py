"""The *marks*: files ``run/backup.<step>``, whose modification times tell `status` and the metrics
about the backups.

The nightly run and `zmqim backup create` keep the mark of the step "made". The nightly run and
deploy/backup/zmqim-backup keep that of "sent".

The first try creates a mark, and each success renews it. So a backup that has never worked gets old
too. A complete backup also renews "beside" if it is on the disk of the data, and otherwise "away".
"""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from zmqim.errors import ZmqimError
from zmqim.node.folders import DataFolder, write_whole

NIGHT_SECONDS: Final = 30 * 3_600
"""Time in which a host with a nightly backup makes one. The alert rules have the same time."""
EXTERNAL: Final = "backup.external"
"""The operator creates this file in ``run/`` if another tool saves the host's data or backups."""
_ONLY_TRIED: Final = b"only tried\n"
_ON_DATA_DISK: Final = b"on the data disk\n"


@dataclass(frozen=True, slots=True)
class BackupState:
    """The state of the backups of one host, read from its marks."""

    ages: Mapping[str, float]
    """The result of `backup_ages`."""
    is_missing: bool
    """True if the host has storages, is older than a night, and has never tried a backup."""
    is_on_data_disk: bool
    """True if the recent backups would be lost together with the data."""


def mark_backup(data: DataFolder, *, is_whole: bool) -> None:
    """Note an attempt to make a backup. `is_whole` is True if it succeeded."""
    if is_whole or not os.path.exists(data.run / "backup.made"):
        _renew(data, "made", b"" if is_whole else _ONLY_TRIED)


def mark_sent(data: DataFolder, *, is_whole: bool, is_data_disk: bool = False) -> None:
    """Note an attempt to send a backup to restic. `is_whole` is True if it succeeded.
    `is_data_disk` is True if the repository is on the same disk as the data."""
    if is_whole or not os.path.exists(data.run / "backup.sent"):
        _renew(data, "sent", _ON_DATA_DISK if is_data_disk else b"")


def unmark_sent(data: DataFolder) -> None:
    """Note that this host no longer sends backups."""
    with suppress(OSError):
        (data.run / "backup.sent").unlink()


def mark_disk(data: DataFolder, *, is_data_disk: bool) -> None:
    """Note whether a complete backup is on the disk of the data ("beside") or on another disk
    ("away")."""
    _renew(data, "beside" if is_data_disk else "away")


def _renew(data: DataFolder, step: str, content: bytes = b"") -> None:
    """Write the mark of a step, which sets its modification time to now."""
    with suppress(ZmqimError):  # A backup must also work with a full or read-only data folder.
        write_whole(data.run / f"backup.{step}", content)


def backup_ages(data: DataFolder) -> dict[str, float]:
    """Return the seconds since the last success of each step that this host has ever tried."""
    ages = {step: _age(data.run / f"backup.{step}") for step in ("made", "sent")}
    return {step: age for step, age in ages.items() if age is not None}


def last_backup_time(data: DataFolder) -> str | None:
    """Return the time in UTC at which this host last finished a complete backup, or None."""
    path = data.run / "backup.made"
    with suppress(OSError):
        if (found := path.stat()).st_size != len(_ONLY_TRIED):
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(found.st_mtime))
    return None


def backup_state(data: DataFolder, *, has_storages: bool) -> BackupState:
    """Return the state of a host's backups from its marks. A host gets no warning about missing
    backups or their disk if it has no storage nodes. The same holds if the operator's file EXTERNAL
    says that another tool saves its data."""
    ages = backup_ages(data)
    if not has_storages or os.path.exists(data.run / EXTERNAL):
        return BackupState(ages, is_missing=False, is_on_data_disk=False)
    beside, away = _age(data.run / "backup.beside"), _age(data.run / "backup.away")
    # A site may make one backup on each disk, so "away" counts if it is at most a night older than
    # "beside". A stale "sent" counts too, because its age is reported separately.
    is_copied = _is_sent_away(data) or (away is not None and away <= (beside or 0) + NIGHT_SECONDS)
    # The first `zmqim up` creates the lock file and nobody writes to it, so it has the host's age.
    host_age = _age(data.run / "lock") or 0
    return BackupState(
        ages,
        is_missing=not ages and host_age > NIGHT_SECONDS,
        is_on_data_disk=beside is not None and not is_copied,
    )


def _is_sent_away(data: DataFolder) -> bool:
    """Return True if this host sends its backups to a repository that is not on the disk of the
    data."""
    path = data.run / "backup.sent"
    with suppress(OSError):
        return path.read_bytes() != _ON_DATA_DISK
    return os.path.exists(path)  # The script of another user may keep the mark.


def _age(path: Path) -> float | None:
    """Return the seconds since a file was modified, or None if it is missing."""
    with suppress(OSError):
        return time.time() - path.stat().st_mtime
    return None
