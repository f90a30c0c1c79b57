"""The table `[backup]`."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Final

from zmqim.base.formats.toml_tables import Table
from zmqim.releases import V0_8, V0_9
from zmqim.topology.declarations import flag, number, string, strings

SITE_PATHS_MAX: Final = 64
"""Maximum number of paths in `site_files`. When reached: the topology is rejected."""
APPEND_ONLY_MINUTES_MIN: Final = 240
"""The lowest `send_minutes` if no snapshot is ever removed. This gives 2,190 snapshots a year."""
_AT_DEFAULT: Final = "04:00"


def _read_folder(table: Table, key: str) -> str:
    folder = table.text(key, None)
    return folder and _absolute(table, key, folder)


def _read_site_files(table: Table, key: str) -> tuple[str, ...]:
    paths = table.array(key)
    if len(paths) > SITE_PATHS_MAX:
        table.fault(key, f"has more than {SITE_PATHS_MAX} paths: name their folders")
    return tuple(dict.fromkeys(_absolute(table, key, one) for one in paths))


def _absolute(table: Table, key: str, value: object) -> str:
    """Return `value` as a normalized absolute path. Note a fault for `key` and return "" if it is
    not absolute, is the root, or has ".."."""
    if isinstance(value, str) and value.startswith("/") and value.isprintable():
        path = PurePosixPath("/" + value.lstrip("/"))
        if path.name and ".." not in path.parts:
            return str(path)
    table.fault(key, f'{value!r} is not an absolute path without "..", such as "/srv/chat"')
    return ""


def _read_time_of_day(table: Table, key: str) -> str:
    """Return a time of day as HH:MM."""
    text = table.text(key, _AT_DEFAULT)
    found = re.fullmatch(r"([01]?[0-9]|2[0-3]):([0-5][0-9])", text)
    if found is None:
        table.fault(key, f'{text!r} is not a time of day from "00:00" to "23:59"')
        return _AT_DEFAULT
    return f"{int(found[1]):02}:{found[2]}"


@dataclass(frozen=True, slots=True)
class BackupSettings:
    """Makes and verifies a backup of each host every night.

    A backup has the messages, the uploaded files and all secrets. Anybody who can read the backup
    can read the messages, and can act as the cluster.
    """

    folder: str = string(V0_8, required=True, read=_read_folder)
    """The absolute path of the folder for backups.

    The first backup needs an empty folder, and the space of one replica. Later backups share its
    files, so delete backups only with `zmqim backup remove`. Hosts can share a folder whose locks
    work across hosts. Under systemd or in a container, run `zmqim render` again for a new folder.
    """
    at: str = string(V0_8, _AT_DEFAULT, read=_read_time_of_day)
    """The time of day as `HH:MM`, in the time zone of each host or container.

    Give all hosts the same time zone. A host that was off at this time catches up at its start.
    """
    keep: int = number(V0_8, 7, 1, 10_000)
    """The number of backups of each host that stay in the folder."""
    restic: bool = flag(V0_8)
    """If true, zmqim also sends each backup to a restic repository, as an off-site backup.

    `zmqim up` needs restic's own environment variables: `RESTIC_REPOSITORY` or
    `RESTIC_REPOSITORY_FILE`, and one of `RESTIC_PASSWORD`, `RESTIC_PASSWORD_FILE` and
    `RESTIC_PASSWORD_COMMAND`. zmqim creates the repository. Hosts can share one repository.
    """
    restic_days: int = number(V0_8, 14, 0, 36_500)
    """The number of days for which restic keeps snapshots. With 0, zmqim removes no snapshot, which
    suits an append-only repository.

    A snapshot has all backups of the folder. So a deleted message stays in restic for `restic_days`
    plus `keep` days.
    """
    site_files: tuple[str, ...] = strings(V0_8, read=_read_site_files)
    """Absolute paths of up to 64 of your own files and folders, which each backup also keeps.

    Together they may have 8 MB. They must not overlap `folder`, and the cluster's user must be able
    to read them. Pods in Kubernetes ignore this key.
    """

    send_minutes: int = number(V0_9, 0, 0, 720)
    """The minutes between two snapshots of the log, with the new uploads and keys. With 0, only the
    nightly backup goes off-site. This key needs `restic = true`.

    While the repository takes snapshots, the loss of the whole site loses at most these minutes,
    one more minute, and the time to upload one snapshot. A quiet site sends nothing. With
    `restic_days = 0`, the value must be 0 or at least 240, because many snapshots slow restic down.
    """
    minute_ms: int = number(V0_9, 60_000, 200, 60_000, internal=True)
    """The length of a minute in the sending of the log. Tests shorten it."""

    @property
    def minute_seconds(self) -> float:
        """The length of a minute in the sending of the log."""
        return self.minute_ms / 1_000

    def check_rules(self, table: Table) -> None:
        """Check that `send_minutes` fits the repository, and that no site file overlaps the folder
        of the backups."""
        if self.send_minutes and not self.restic:
            table.fault("send_minutes", "needs restic = true: add that key, or remove this one")
        elif not self.restic_days and 0 < self.send_minutes < APPEND_ONLY_MINUTES_MIN:
            table.fault(
                "send_minutes",
                "would make too many snapshots, because restic_days = 0 removes none: write 0, or"
                f" at least {APPEND_ONLY_MINUTES_MIN}",
            )
        for path in filter(None, self.site_files if self.folder else ()):
            site, backups = PurePosixPath(path), PurePosixPath(self.folder)
            if site.is_relative_to(backups) or backups.is_relative_to(site):
                table.fault("site_files", f"{path!r} overlaps the folder of the backups")
