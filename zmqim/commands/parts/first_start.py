"""Tells the operator how to start a cluster that `backup restore` or `recover` has written."""

from __future__ import annotations

from pathlib import Path
from shlex import quote

from zmqim.topology import Topology


def print_first_start(topology: Topology, file: str, data: Path) -> None:
    """Print the steps until the cluster runs. `file` names the topology."""
    if len(topology.hosts) <= 1:
        print(f"Start the cluster with `zmqim up {quote(file)} --data {quote(str(data))}`.")
        return
    print("Before the first start, move each folder into the data folder of its host:")
    for one in topology.storages:
        print(f"  {one.host}: {data / one.name}")
    print(f"Then run `zmqim up {quote(file)} --host HOST --data FOLDER` on each host.")
