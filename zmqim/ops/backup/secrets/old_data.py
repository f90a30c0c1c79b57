"""Takes the keys that were changed after the last backup from the old cluster's data folder."""

from __future__ import annotations

import os
import stat
from collections.abc import Collection, Sequence
from datetime import UTC, datetime
from pathlib import Path

from zmqim.base.disk.files import disk_errors
from zmqim.ops.backup.secrets.saved import SavedValue, SavedValues
from zmqim.topology import Topology
from zmqim.topology.secrets import secrets_in


def with_later_keys(
    saved: SavedValues, topology: Topology, old: Sequence[Path], ignored: Collection[bytes] = ()
) -> SavedValues:
    """Return `saved`, with each key replaced by a newer key file in the data folders `old`.

    So a key stays revoked even if no backup knows of the revocation. The `ignored` values never
    win.
    """
    found = dict(saved)
    for secret in secrets_in(topology):
        for data in old if secret.is_in_data and secret.name in saved else ():
            path, newest = data / secret.kind.data_file, found[secret.name][0]
            with disk_errors(path):
                if not path.is_file():
                    continue
                with path.open("rb") as file:
                    facts, content = os.fstat(file.fileno()), file.read(secret.kind.bytes_max)
                if not _may_take(facts, data.stat()):
                    continue
            at = datetime.fromtimestamp(facts.st_mtime, UTC)
            if at > newest.at and content.strip() not in (b"", newest.content.strip(), *ignored):
                found[secret.name] = [SavedValue(newest.host, at, content)]
    return found


def _may_take(file: os.stat_result, folder: os.stat_result) -> bool:
    """Return False if root would copy a key that the folder's owner may not read. A link in that
    user's folder can point to any file."""
    is_shared = file.st_gid == folder.st_gid != 0 and bool(file.st_mode & stat.S_IRGRP)
    is_readable = file.st_uid == folder.st_uid or is_shared or bool(file.st_mode & stat.S_IROTH)
    return is_readable or os.geteuid() != 0 or folder.st_uid == 0
