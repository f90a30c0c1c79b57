"""Keeps `zmqim up` from starting an empty chat on a data folder that has had data.

The *data marker* is a file outside the data folder which shows that the folder has had data. A
topology has a *layout* once `zmqim apply` has changed the cluster.
"""

from __future__ import annotations

import os
from collections.abc import Sequence

from zmqim.errors import UsageError
from zmqim.node.bus_keys import given_bus_key
from zmqim.node.data_marker import VARIABLE, DataMarker, advice_to_restore, has_data
from zmqim.node.folders import DataFolder, api_key_path
from zmqim.node.supervising.supervision import REPLICAS_TO_GO_ON
from zmqim.topology import Process, Storage, Topology

ALLOW_EMPTY = "--allow-empty"


class LostData(UsageError):
    """The data folder has had data, and has none now."""


def check_lost_keys(topology: Topology, data: DataFolder) -> None:
    """Raise LostData if one of several hosts has lost its keys together with its data. New keys
    would cut this host off from the other hosts."""
    if len(topology.hosts) == 1 or _has_data(data, topology.storages):
        return
    needs_bus_key = topology.needs_bus_key and not given_bus_key()
    keys = api_key_path(topology, data), data.bus_key if needs_bus_key else None
    is_lost = any(one and one.is_relative_to(data.path) and not os.path.exists(one) for one in keys)
    if is_lost and DataMarker(topology, data).exists():
        raise LostData(
            f"This host has no data in {str(data.path)!r}, but it has had data there. Its keys are"
            " missing too, so it was not started.",
            hint="Mount the volume, or copy secrets/ from the data folder of another host. Do not"
            " create new keys.\n  If all hosts have lost their data, see"
            " docs/operate/lost-data.md.",
        )


def check_lost_data(
    topology: Topology,
    data: DataFolder,
    processes: Sequence[Process],
    command: str,
    *,
    allows_empty: bool,
) -> list[str]:
    """Raise LostData if all storages of the cluster are here, and have lost their data. Return
    lines for the operator. `command` is the command line that the operator has typed.

    With storages on other hosts, the data may come back from there. `allows_empty` removes the
    marker, unless the topology has a layout. A marker that the topology does not enforce
    (`is_binding`) causes only a warning.
    """
    here = [one for one in topology.storages if one in processes]
    data_marker = DataMarker(topology, data)
    if not here or _has_data(data, here):
        return []
    is_alone = len(here) == len(topology.storages)
    # A host that joins has a layout too, but no data marker.
    is_refused = (
        (is_alone or data_marker.exists())
        if allows_empty
        else is_alone and data_marker.forbids_bootstrap()
    )
    if topology.layout and is_refused:  # Storages never bootstrap a cluster from a layout.
        raise LostData(
            f"The chat has no data in {str(data.path)!r}, but it has had data there. Its topology"
            " has the layout of the old cluster, so no empty chat can start.",
            hint=f"{advice_to_restore(data)}\n  To start an empty chat, remove all in"
            f" {data.path} except secrets/, and any table [layout] in your topology file. Then"
            f" {_advice_to_start_empty(data_marker, command, allows_empty=allows_empty)}",
        )
    if not data_marker.exists():
        return []
    if allows_empty:
        data_marker.remove()
        return []
    if not is_alone:
        return [f"{data.path} has lost its data. Its storages look for it on the other hosts."]
    if not data_marker.is_binding:
        return [
            f"Warning: {data.path} has had data, and the chat starts empty. With `defaults ="
            ' "0.8"`, zmqim refuses such a start.'
        ]
    raise LostData(
        f"The chat has no data in {str(data.path)!r}, but it has had data there. It was not"
        " started.",
        hint=f"{advice_to_restore(data)}\n  See docs/operate/lost-data.md. To start an empty chat,"
        f" {_advice_to_start_empty(data_marker, command, allows_empty=allows_empty)}",
    )


def advice_after_loss(topology: Topology, host: str, data: DataFolder) -> str:
    """Return the next step for a host that has lost its data while it ran."""
    if all(host in ("", one.host) for one in topology.storages):
        return advice_to_restore(data)
    # A restore would replace the newer data of the other hosts.
    advice = "Mount the volume, and start again."
    if topology.replicas >= REPLICAS_TO_GO_ON:
        advice += (
            f"\n  If the data is gone, copy secrets/ from another host to {data.path}/secrets, and"
            " start again. The storage nodes then copy the other replicas, and need no backup."
        )
    return f"{advice}\n  If most replicas are lost, see docs/operate/lost-data.md."


def _has_data(data: DataFolder, storages: Sequence[Storage]) -> bool:
    """Return True if any of these storages has a bootstrap record, a journal or quarantined data
    here."""
    return any(has_data(data.path / one.name) for one in storages)


def _advice_to_start_empty(data_marker: DataMarker, command: str, *, allows_empty: bool) -> str:
    """Return the advice on how to start with an empty chat."""
    if allows_empty or not data_marker.exists():
        return f"run: {command}"
    # A service must not get the option, because it would keep the option for ever.
    return (
        f"remove {data_marker.path}" if VARIABLE in os.environ else f"run: {command} {ALLOW_EMPTY}"
    )
