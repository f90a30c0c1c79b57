"""The erasures and revocations in `zmqim backup restore`: whether it applies them again, and what
it tells the operator."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from time import time
from typing import Any, Final

from zmqim.backup.folder import BackupSet, Source
from zmqim.backup.log.moment import text_of
from zmqim.backup.restoring.restore import Addition
from zmqim.backup.revocations.comparison import Revocations, revocations_between
from zmqim.backup.revocations.later_rows import is_data_of, later_rows
from zmqim.backup.revocations.reapplication import reapply
from zmqim.commands.parts.backup.choice import folders_of
from zmqim.errors import UsageError, ZmqimError
from zmqim.formats.words import amount, listed
from zmqim.node.folders import DataFolder
from zmqim.system.paths import absolute_path
from zmqim.topology import Topology

UIDS_SHOWN_MAX: Final = 10
"""Maximum number of erased users that a sentence names. When reached: only --json has them all."""


class RestoredRevocations:
    """The erasures and revocations of one restore."""

    def __init__(
        self,
        arguments: Mapping[str, Any],
        found: BackupSet,
        topology: Topology,
        data: DataFolder,
        progress: Callable[[int], None],
    ) -> None:
        """Raise `UsageError` if --old-data names a folder that is not from this cluster."""
        self._spared: list[str] = arguments["--bring-back"]
        self._is_refused: bool = arguments["--as-it-was"]
        is_asked = arguments["--reapply"] or arguments["--old-data"] or self._spared
        self.reapplies = not self._is_refused and bool(
            is_asked or topology.behaviours.restore_keeps_revocations
        )
        self._faults: list[str] = []
        self.old_data = _named_old_data(arguments, found) or self._old_data_beside(data, found)
        """The data folders of the cluster whose backup is restored."""
        self._backups = folders_of(arguments)
        self._data = data
        self._evidence_days = topology.me.evidence_days
        self._progress = progress
        self._until = ""
        self._applied = self._back = Revocations()

    def review(self, restored: Sequence[Source], place: Path) -> Addition | None:
        """Find all that has ended after the `restored` rows. Return the function that ends it
        again, or None if the rows stay as they are."""
        now_ms, progress = int(time() * 1_000), self._progress
        later = later_rows(restored, self._backups, self.old_data, place, progress)
        self._until = text_of(later.until_ms)
        self._faults += later.faults
        found = revocations_between(restored, later.sources, now_ms, progress)
        if not self.reapplies:
            self._back = found
            return None
        self._applied, self._back = found.split(self._spared)
        for uid in self._spared:
            if uid not in {*self._back.erasures, *self._back.bans, *self._back.logins}:
                raise UsageError(
                    f"No erasure, ban or logout of {uid!r} follows the restored moment. Nothing was"
                    " restored.",
                    hint="Check the uid after --bring-back, or restore an earlier moment.",
                )
        if not self._applied:
            return None
        return partial(reapply, self._applied, self._evidence_days, now_ms, progress)

    def warn(self) -> None:
        """Warn of sources that could not be read, and of all that is known to come back."""
        for fault in self._faults:
            print(
                f"Warning: some later erasures and revocations cannot be read. {fault}",
                file=sys.stderr,
            )
        if not self._back:
            return
        advice = (
            ""
            if self._is_refused or self.reapplies
            else f" To apply them again, empty {self._data.path}, and restore with --reapply. Do"
            " this before the first start."
        )
        print(
            f"Warning: this restore takes back {_words_for(self._back)}.{advice}", file=sys.stderr
        )

    def facts(self) -> dict[str, object]:
        """Return the outcome for --json."""
        return {
            "reapplied": _facts_of(self._applied),
            "brought_back": _facts_of(self._back),
            "read_until": self._until,
        }

    def print_outcome(self) -> None:
        """Print what was applied again, and what can come back unseen."""
        if self._applied:
            print(f"Applied again: {_words_for(self._applied)}.")
        hint = "" if self.old_data else " If you still have the old data folder, add --old-data."
        moment = self._until if self.reapplies else "the restored moment"
        print(
            f"If users were erased, or links or logins were revoked after {moment}, they are"
            f" back.{hint if self.reapplies else ''}"
        )
        print("All else that was removed after the restored moment is back too, such as members.")

    def _old_data_beside(self, data: DataFolder, found: BackupSet) -> list[Path]:
        """Return the folder to which the manual moves the old data, if it is from this cluster."""
        old = data.path.parent / f"{data.path.name}.old"
        try:
            # In a folder such as /tmp, any user could put tokens and keys there.
            owners = 0, os.geteuid(), old.parent.stat().st_uid
            if old.stat().st_uid in owners and is_data_of(old, found.main.birth):
                return [old]
        except ZmqimError as error:
            self._faults.append(error.what)
        except OSError:
            return []  # Most restores have no such folder.
        return []


def _named_old_data(arguments: Mapping[str, Any], found: BackupSet) -> list[Path]:
    folders = [absolute_path(one) for one in arguments["--old-data"]]
    for folder in folders:
        if not is_data_of(folder, found.main.birth):
            raise UsageError(
                f"{folder} has no storage of the cluster that made backup {found.main.name}.",
                hint="Name the data folder of that cluster with --old-data. A cluster counts as"
                " another one after a restore or a recovery.",
            )
    return folders


def _facts_of(found: Revocations) -> dict[str, object]:
    return {
        "erased": sorted(found.erasures),
        "banned": sorted(found.bans),
        "logins": sorted(_logged_out(found)),
        "links": [{"channel_id": one.channel_id, "link_id": one.link_id} for one in found.links],
        "devices": len(found.devices),
    }


def _words_for(found: Revocations) -> str:
    uids = sorted(found.erasures)
    shown = ", ".join(map(repr, uids[:UIDS_SHOWN_MAX]))
    more = ", ..." if uids[UIDS_SHOWN_MAX:] else ""
    logins, links, devices = len(_logged_out(found)), len(found.links), len(found.devices)
    parts = [
        (len(uids), f"the erasure of {amount(len(uids), 'user')} ({shown}{more})"),
        (len(found.bans), amount(len(found.bans), "ban")),
        (logins, f"the logout or new token of {amount(logins, 'user')}"),
        (links, f"the end of {amount(links, 'invite link')}"),
        (devices, f"the end of notifications on {amount(devices, 'device')}"),
    ]
    return listed([words for count, words in parts if count])


def _logged_out(found: Revocations) -> set[str]:
    """Return the users whose logins have ended by another change than an erasure or a ban."""
    return set(found.logins).difference(found.erasures, found.bans)
