"""The two things that `zmqim up` needs from the network: its own address, and on an empty disk the
description of the cluster."""

from __future__ import annotations

import signal
import sys
import time
from collections.abc import Sequence
from concurrent.futures import wait
from typing import Final

import msgspec

from zmqim.errors import EXIT_OK
from zmqim.node.bus_client import BusClient
from zmqim.node.bus_keys import read_bus_keys
from zmqim.node.folders import DataFolder
from zmqim.node.joining import Introduction
from zmqim.node.supervising.ports import name_fault
from zmqim.system.resolver import RESOLVER, is_host_name
from zmqim.topology import Process, Topology

OWN_NAME_S_MAX: Final = 120
"""Maximum time until the name of this host points to this machine. Kubernetes caches a record for
30 s. When reached: the check of the ports ends `zmqim up` with exit code 5."""
OTHER_NAMES_S_MAX: Final = 5
"""Maximum time until the names of other hosts are resolved. When reached: `ask_cluster` asks only
the hosts that have an address."""
_LOOK_S: Final = 0.2


def wait_for_own_name(processes: Sequence[Process]) -> None:
    """Wait until the host names of these processes point to this machine. The record of a new
    machine or pod can be missing or stale for a while."""
    fault = name_fault(processes)
    if not fault:
        return
    print(f"Waiting up to {OWN_NAME_S_MAX} s for the DNS. {fault}.", flush=True)
    deadline = time.monotonic() + OWN_NAME_S_MAX
    # The first process of a container ignores a signal for which it has no handler.
    before = signal.signal(signal.SIGTERM, lambda *_: sys.exit(EXIT_OK))
    try:
        while name_fault(processes) and time.monotonic() < deadline:
            time.sleep(_LOOK_S)
    finally:
        signal.signal(signal.SIGTERM, before)


def ask_cluster(topology: Topology, host: str, data: DataFolder) -> Introduction:
    """Return the newest answer that the other hosts give a new host. The answer is empty if no
    other host runs."""
    others = [one for one in (*topology.storages, *topology.routers) if one.host != host]
    keys = read_bus_keys(topology, data)
    names = {one.bus_host for one in others if is_host_name(one.bus_host)}
    wait([RESOLVER.refresh(name) for name in names], timeout=OTHER_NAMES_S_MAX)
    addresses = {one.name: one.address for one in others}
    with BusClient(topology.cluster_id, addresses, keys) as bus:
        answers = [msgspec.convert(one, Introduction) for one in bus.ask("join").values()]
    return max(answers, key=lambda one: one.version, default=Introduction())
