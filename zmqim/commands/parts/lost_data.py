"""Keeps `zmqim up` from starting an empty chat on a data folder that has had data."""

from __future__ import annotations

import os
from collections.abc import Sequence
from shlex import quote

from zmqim.errors import UsageError
from zmqim.node.folders import DataFolder
from zmqim.node.witness import VARIABLE, Witness
from zmqim.store.folder.names import BIRTH_NAME, JOURNAL_NAME, QUARANTINE_NAME
from zmqim.topology import Process, Topology

ALLOW_EMPTY = "--allow-empty"


def check_lost_data(
    topology: Topology,
    data: DataFolder,
    processes: Sequence[Process],
    command: str,
    *,
    allows_empty: bool,
) -> list[str]:
    """Raise UsageError if all storages of the cluster are here, and have lost their data. Return
    lines for the operator. `command` is the command line that he has typed."""
    here = [one for one in topology.storages if one in processes]
    witness = Witness(topology, data)
    # A storage judges a folder with only a part of its data itself.
    parts = (BIRTH_NAME, JOURNAL_NAME, QUARANTINE_NAME)
    has_data = any(os.path.exists(data.path / one.name / part) for one in here for part in parts)
    if has_data or not here or not witness.exists():
        return []
    if allows_empty:
        witness.remove()
        return []
    if len(here) < len(topology.storages):
        return [f"{data.path} has lost its data. Its storages look for it on the other hosts."]
    if not witness.is_binding:
        return [
            f"Warning: {data.path} has had data, and the chat starts empty. With `defaults ="
            ' "0.8"`, zmqim refuses such a start.'
        ]
    # A service must not get the option, because it would keep the option for ever.
    is_service = VARIABLE in os.environ
    way_on = f"remove {witness.path}" if is_service else f"run: {command} {ALLOW_EMPTY}"
    raise UsageError(
        f"The chat has no data in {str(data.path)!r}, but it has had data there. It was not"
        " started.",
        hint=f"Mount the volume, or restore a backup: zmqim backup restore DIR --data"
        f" {quote(str(data.path))} --at latest\n  See docs/operate/lost-data.md. To start an empty"
        f" chat, {way_on}",
    )
