"""The data marker: a file outside of the data folder, which shows that the folder has had data.

An empty data folder cannot tell a first start from a lost disk, or from a volume that is not
mounted. So each storage node creates the data marker before it serves. While the data marker
exists, an empty storage node may join its cluster, but never bootstraps a new one. Only the file's
existence counts.

The data marker is ``$ZMQIM_WITNESS``, or else a file in ``~/.local/state/zmqim/``.
"""

from __future__ import annotations

import os
from contextlib import suppress
from hashlib import blake2b
from pathlib import Path
from shlex import quote
from typing import Final

from zmqim.base.disk.files import create_folder, disk_errors, sync_file, sync_folder
from zmqim.base.disk.names import BOOTSTRAP_RECORD_NAME, JOURNAL_NAME, QUARANTINE_NAME, is_litter
from zmqim.errors import DiskError
from zmqim.node.folders import DataFolder
from zmqim.topology import Topology

VARIABLE: Final = "ZMQIM_WITNESS"
"""The absolute path of the witness: a file outside of the data folder, which shows that this host
has had data. With it, zmqim tells a lost disk from a first start. Choose a disk that does not get
lost together with the data.

By default, the file is in `zmqim/` of `XDG_STATE_HOME`, or in `~/.local/state/zmqim/`. If zmqim
cannot create the file, it serves, and prints a warning.
"""
SERVICE_DATA: Final = "/var/lib/zmqim"
"""The data folder of the systemd unit that `zmqim render` writes."""
_SERVICE_MARKER: Final = "/var/lib/zmqim-witness/had-data"


class DataMarker:
    """The data marker of one cluster's data folder."""

    def __init__(self, topology: Topology, data: DataFolder) -> None:
        self.path = _path_of(topology, data)
        self.is_binding = topology.behaviours.lost_data_stops_start or bool(topology.domain)
        """True if the data marker prevents a new cluster. A public server never starts empty."""
        self._data = data

    def exists(self) -> bool:
        """Return True if the data folder has had data."""
        return os.path.exists(self.path)

    def forbids_bootstrap(self) -> bool:
        """Return True if an empty storage node must not help to bootstrap a cluster: the marker
        exists, and the topology enforces it (`is_binding`)."""
        return self.is_binding and self.exists()

    def create(self) -> str:
        """Create the data marker durably. A failure raises nothing, because the chat must also
        serve without the marker. Return a warning if it fails and the topology enforces the marker
        (`is_binding`), or else an empty string."""
        fault = self._try_to_create()
        if not fault or not self.is_binding:
            return ""
        return (
            f"zmqim cannot note that this host has data ({fault}). If the data folder is lost, the"
            " host may start as an empty chat. docs/operate/lost-data.md says where the note"
            f" belongs, and how to set {VARIABLE}"
        )

    def remove(self) -> None:
        """Allow a new cluster. Raise `DiskError` if the data marker cannot be removed."""
        with disk_errors(self.path):
            self.path.unlink()
            sync_folder(self.path.parent)

    def _try_to_create(self) -> str:
        """Create the file if it is missing. Return why that failed, or an empty string."""
        if not self.path.is_absolute():
            return f"{self.path} is no absolute path"
        if Path(os.path.realpath(self.path)).is_relative_to(os.path.realpath(self._data.path)):
            return f"{self.path} would be lost with the data folder"
        if self.exists():
            return ""
        text = _text_of(self._data)
        try:
            with disk_errors(self.path):
                create_folder(self.path.parent)
                self.path.write_bytes(text)  # No rename: several nodes may write at once.
                sync_file(self.path)
                sync_folder(self.path.parent)
        except DiskError as error:
            return error.what
        return ""


def has_data(folder: Path) -> bool:
    """Return True unless a storage node's folder surely lacks a bootstrap record, a journal and
    quarantined data. One part is enough, because the node itself checks an incomplete folder."""
    parts = (BOOTSTRAP_RECORD_NAME, JOURNAL_NAME, QUARANTINE_NAME)
    return not all(is_missing(folder / part) for part in parts)


def is_missing(path: Path) -> bool:
    """Return True if a path does not exist. An error of the disk does not show that."""
    try:
        path.stat()
    except OSError as error:
        return isinstance(error, FileNotFoundError | NotADirectoryError)
    return False


def has_lost_data(data: DataFolder) -> bool:
    """Return True if a data marker names this folder, and no storage node has data there. This
    needs no topology, which is lost with the folder."""
    with suppress(OSError):
        if any(has_data(one) for one in data.path.iterdir() if not is_litter(one.name)):
            return False
    paths, text = [os.environ.get(VARIABLE, ""), _SERVICE_MARKER], _text_of(data)
    with suppress(OSError):
        paths += map(str, _state_folder().iterdir())
    for path in paths:
        with suppress(OSError), open(path, "rb") as file:
            if file.read(len(text)) == text:
                return True
    return False


def advice_to_restore(data: DataFolder) -> str:
    """Return the advice on how to get the lost data back."""
    folder = quote(str(data.path))
    # A mount point cannot move. In FOLDER.old, the restore finds later erasures and keys.
    how = "move its content away" if os.path.ismount(data.path) else f"mv -T {folder} {folder}.old"
    return (
        f"Mount the volume, or restore a backup: zmqim backup restore DIR --data {folder} --at"
        " latest\n"
        + (f"  That needs an empty folder, so first: {how}\n" if os.path.exists(data.path) else "")
        + f"  If only restic has the backups: zmqim backup rebuild NEW-FOLDER --data {folder}\n"
        "  If `one-server` has installed the chat, run `one-server restore` instead."
    )


def _text_of(data: DataFolder) -> bytes:
    return b"zmqim has had data in %s\n" % os.fsencode(data.path)


def _state_folder() -> Path:
    return Path(os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state"), "zmqim")


def _path_of(topology: Topology, data: DataFolder) -> Path:
    """Return the path of the data marker. The default name has a hash of the cluster id and the
    data folder, so that several clusters can share a machine."""
    if given := os.environ.get(VARIABLE):
        return Path(given)
    # Links are not followed, because a link may be lost together with the data.
    place = topology.cluster_id + os.fsencode(os.path.abspath(data.path))
    return _state_folder() / f"{topology.cluster}-{blake2b(place, digest_size=8).hexdigest()}"
