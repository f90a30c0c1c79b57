"""Lets a cluster with one storage go on with a copy of its data folder, on another machine.

A storage refuses to start on a copy, because the original may have acknowledged later messages.
With only one storage, the operator can know that the original was stopped before the copy was made.
"""

from __future__ import annotations

import socket
from typing import Final

from zmqim.backup.owner import give_storages
from zmqim.errors import AlreadyRunning, UsageError
from zmqim.node.folders import DataFolder
from zmqim.store.folder.identity import adopt_copy, read_birth
from zmqim.store.folder.names import NODE_NAME
from zmqim.topology import Topology, load

_ANSWER_SECONDS_MAX: Final = 1.0


def answering(topology: Topology) -> str:
    """Return the name and the address of a storage that answers, or an empty string."""
    for storage in topology.storages:
        address = storage.bus_host, storage.bus_port
        try:
            socket.create_connection(address, _ANSWER_SECONDS_MAX).close()
        except OSError:
            continue
        return f"{storage.name} ({storage.bus_host}:{storage.bus_port})"
    return ""


def adopt(data: DataFolder, *, is_forced: bool = False) -> str:
    """Take the copied data folder as the original. Return the name of its storage.

    Raise `AlreadyRunning` if a cluster runs on this folder, and `UsageError` if the folder cannot
    be adopted. `is_forced` skips the checks that the original is stopped.
    """
    data.check_access()
    if data.locked():
        raise AlreadyRunning(
            f"A cluster runs on {str(data.path)!r}, so it is no copy.", hint="See `zmqim status`."
        )
    folders = sorted(path.parent for path in data.path.glob(f"*/{NODE_NAME}"))
    if not folders:
        raise UsageError(
            f"{str(data.path)!r} is not the data folder of a cluster.",
            hint="Name the copy of a whole data folder with --data.",
        )
    record = read_birth(folders[0])
    if record is None or len(record.node_uuids) != 1:
        raise UsageError(
            f"The cluster on {str(data.path)!r} has several storages, or was never complete.",
            hint="Use `zmqim backup create` and `restore`. Only a cluster with one storage can go"
            " on with a copy.",
        )
    if not is_forced:
        _check_original(data)
    adopt_copy(folders[0])
    give_storages(data, [folders[0].name])
    return folders[0].name


def _check_original(data: DataFolder) -> None:
    if data.cluster.exists():
        raise UsageError(
            "The folder was copied while the cluster ran, or after it was killed.",
            hint="Stop the original with `zmqim down`, and copy it again. If the original is gone,"
            " add --force: the last messages may be missing.",
        )
    if data.topology.exists() and (running := answering(load(data.topology, key_needed=False))):
        raise UsageError(
            f"The original seems to run: {running} answers.",
            hint="Stop it with `zmqim down`, and copy its folder again. If another program answers"
            " there, add --force.",
        )
