"""Sentences of `zmqim status` about the backups of this host.

They are notes and no problems. The cluster serves, and a script that waits for `status --check`
must go on, for example to make the first backup.
"""

from __future__ import annotations

from typing import Final

from zmqim.node.backup_marks import NIGHT_SECONDS, BackupState

_PAGE: Final = "See docs/operate/backup.md."
_LACKS: Final = {"made": "made no whole backup", "sent": "sent no backup to restic"}


def backup_notes(state: BackupState) -> list[str]:
    """Return a sentence for each way in which the backups do not protect this host."""
    notes = [
        f"This host has {_LACKS[step]} for {seconds // 3_600:,.0f} hours. Read the output of its"
        " nightly backup."
        for step, seconds in state.ages.items()
        if seconds > NIGHT_SECONDS
    ]
    if state.is_missing:
        notes.append(f"This host has never made a backup. {_PAGE}")
    if state.is_on_data_disk:
        notes.append(
            "The backups of this host are on the disk of its data, so one broken disk loses both."
            f" {_PAGE}"
        )
    return notes
