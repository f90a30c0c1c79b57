"""The values that the supervisor and its backup child exchange, and ``run/backup.json``.

Only the supervisor writes that file. `zmqim status` reads the faults in it.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from enum import StrEnum
from hashlib import blake2b
from typing import Final

import msgspec

from zmqim.errors import ZmqimError
from zmqim.node.folders import DataFolder, write_whole
from zmqim.topology.backup_settings import BackupSettings

UNSAVED: Final = "unsaved_backup_record"
"""The key of the supervisor's status with a record that could not be written to disk."""
_NAME: Final = "backup.json"
_LOGIN: Final = re.compile(r"://.*@")


class Step(StrEnum):
    """The steps of a run, in their order."""

    SITE = "site_files"
    MAKE = "make"
    """Make a backup, and verify it."""
    REMOVE = "remove"
    SEND = "send"
    FORGET = "forget"
    CHECK = "check"
    DRILL = "drill"


class Outcome(msgspec.Struct, frozen=True, omit_defaults=True):
    """The end of one step. No text has a password."""

    step: Step
    text: str
    """The result, or the fault with the next step for the operator."""
    has_failed: bool = False
    is_skipped: bool = False
    lacks_space: bool = msgspec.field(default=False, name="lacks_room")
    backup: str = ""
    """The name of a new backup."""
    needs_sending: bool = False


class Job(msgspec.Struct, frozen=True):
    """The work of one child."""

    settings: BackupSettings
    steps: tuple[Step, ...]
    is_unsent: bool = False
    """True if restic lacks the last backup."""
    sends_flawed: bool = True
    """False if this night has sent a backup already, so that only a complete one is worth
    sending."""
    knows_repository: bool = False
    """True if this host has sent to the repository before. It is then lost, not new, if missing."""
    is_forced: bool = False
    """True if the operator accepts that a disk or the repository is gone."""
    sends_log: bool = False
    """True for the child that has no steps, and sends the log until it is stopped."""


class Record(msgspec.Struct):
    """The persistent state of the schedule. Times are seconds since 1970. Add fields only with a
    default."""

    since: float
    """The time from which this host owes backups."""
    night: float
    """The start of the last run that was not a retry. Before the first run, this is `since`."""
    cluster_epoch: str = msgspec.field(default="", name="birth")
    place: str = ""
    """The folder and the repository of that run."""
    repository: str = ""
    """The `repository_digest` of the last repository that got a backup."""
    is_unsent: bool = False
    owed: set[Step] = set()
    """The steps of a run that have not finished, for example because `zmqim up` has stopped."""
    worked: dict[Step, float] = {}
    faults: dict[Step, Outcome] = {}
    sends_since: float = 0.0
    """The time at which this `zmqim up` began to send the log, or 0."""


def read_record(data: DataFolder, unsaved: str = "") -> Record | None:
    """Return the state of the backup schedule, or None if it is missing or corrupt. `unsaved` is
    newer JSON that the supervisor could not write, and is read instead of the file."""
    with suppress(OSError, msgspec.MsgspecError, UnicodeError):
        return msgspec.json.decode(unsaved or (data.run / _NAME).read_bytes(), type=Record)
    return None


def write_record(data: DataFolder, body: bytes) -> bool:
    """Write an encoded record. Return False if the write fails."""
    with suppress(ZmqimError):
        write_whole(data.run / _NAME, body)
        return True
    return False


def repository_digest() -> str:
    """Return a text that changes with restic's repository, but not with its login."""
    name = os.environ.get("RESTIC_REPOSITORY") or os.environ.get("RESTIC_REPOSITORY_FILE", "")
    return blake2b(os.fsencode(_LOGIN.sub("://", name)), digest_size=8).hexdigest()
