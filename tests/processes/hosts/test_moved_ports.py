"""A host starts again with a topology file that gives the processes other bus ports."""

from __future__ import annotations

import pytest
from helpers.real.running_cluster import ClusterMaker, on_hosts, topology_text, wait_for

from tools.ports import free_port
from zmqim.node.folders import DataFolder
from zmqim.topology import read_learned


@pytest.mark.parametrize("has_moved", [True, False])
def test_up_names_the_processes_whose_bus_ports_have_moved(
    new_cluster: ClusterMaker, has_moved: bool
) -> None:
    text = on_hosts(topology_text(), left=["gateway-1", "router-1"], right=["storage-1"])
    port = read_learned(text).process("storage-1").bus_port
    running = new_cluster(text, "left")
    running.api_key_given = "k" * 40
    data = DataFolder(running.data)
    data.create()
    data.topology.write_text(text.replace(f':{port}"', f':{free_port() if has_moved else port}"'))
    running.up(wait=False)
    wait_for(lambda: data.pid("gateway-1").exists(), 20, running.output)
    running.down()
    assert ("changes the bus port of storage-1." in running.output()) is has_moved
