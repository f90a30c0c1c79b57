"""A command asks routers and storages over the bus, without a place in the topology."""

from __future__ import annotations

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from threading import Event

import pytest
from helpers.real.bus_world import BusWorld, topology_text

from tools.ports import free_port
from zmqim.bus.messages import Role
from zmqim.ids import NodeName
from zmqim.node.bus_client import LATER_SECONDS, BusClient
from zmqim.topology import Topology, parse

KEY, OTHER = "1." + "k" * 40, "2." + "o" * 40


@contextmanager
def answering(text: str, *keys: str) -> Iterator[Topology]:
    """Run a cluster whose storage repeats what it is asked."""
    world, is_over = BusWorld(), Event()
    for name in ("storage-1", "router-1", "gateway-1"):
        world.start(name, text, lambda: keys)
    world.endpoints["storage-1"].answers["repeat"] = lambda said: {"said": said}
    world.endpoints["storage-1"].answers["repeat slowly"] = repeat_slowly

    def run() -> None:
        while not is_over.wait(0.002):
            world.turn()

    with ThreadPoolExecutor(1) as executor:
        running = executor.submit(run)
        try:
            yield parse(text, "test.toml")
        finally:
            is_over.set()
            running.result()
            assert "command" not in str(world.endpoints["router-1"].members())
            world.close()


def repeat_slowly(said: str) -> dict[str, object]:
    time.sleep(5 * LATER_SECONDS)
    return {"said": said}


def client(topology: Topology, *keys: str) -> BusClient:
    asked = [one for one in topology.processes() if one.role != Role.GATEWAY]
    return BusClient(topology.cluster_id, {one.name: one.address for one in asked}, keys)


@pytest.mark.parametrize("keys", [(KEY,), (OTHER, KEY), ("none",)])
def test_a_command_gets_the_answers_of_all_processes(keys: tuple[str, ...]) -> None:
    with (
        answering(topology_text(free_port()), keys[-1]) as topology,
        client(topology, *keys) as bus,
    ):
        for text in ("one", "two"):
            assert bus.ask("repeat", text, seconds=20, awaited=("storage-1", "router-1")) == {
                "storage-1": {"said": text},
                "router-1": {"error": "unknown question"},
            }
        assert bus.ask("repeat", "three", [NodeName("storage-1")], seconds=20) == {
            "storage-1": {"said": "three"}
        }


def test_a_command_with_another_key_is_refused() -> None:
    with answering(topology_text(free_port()), KEY) as topology, client(topology, OTHER) as bus:
        assert bus.ask("repeat", seconds=20) == {}
        assert bus.refusals == {"storage-1": "", "router-1": ""}


def test_a_command_of_another_cluster_gets_the_reason() -> None:
    port = free_port()
    other = parse(topology_text(port, cluster="other"), "test.toml")
    with answering(topology_text(port), "none"), client(other, "none") as bus:
        assert bus.ask("repeat", seconds=20) == {}
        assert bus.refusals["storage-1"] == "storage-1 belongs to another cluster"


def test_a_process_that_does_not_run_delays_the_others_little() -> None:
    with answering(topology_text(free_port()), KEY) as topology:
        addresses = {NodeName("gone"): f"tcp://127.0.0.1:{free_port()}"}
        addresses |= {one.name: one.address for one in topology.storages}
        with BusClient(topology.cluster_id, addresses, [KEY]) as bus:
            assert bus.ask("repeat", "one", seconds=20) == {"storage-1": {"said": "one"}}


def test_a_command_waits_for_a_slow_process_that_is_awaited() -> None:
    with (
        answering(topology_text(free_port()), KEY) as quick,
        answering(topology_text(free_port()), KEY) as slow,
    ):
        asked = (*quick.routers, *slow.storages)
        with BusClient(quick.cluster_id, {one.name: one.address for one in asked}, [KEY]) as bus:
            assert bus.ask("repeat slowly", "one", seconds=20, awaited=["storage-1"]) == {
                "router-1": {"error": "unknown question"},
                "storage-1": {"said": "one"},
            }
