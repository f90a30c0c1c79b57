"""The check of the ports before `zmqim apply` changes a running cluster."""

from __future__ import annotations

import ctypes
import os
import socket
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from helpers.machine.ordinary_user import ordinary_user

from tools.chaos.network_namespace import CLONE_NEWNET
from zmqim.errors import PortInUse
from zmqim.node.supervising.ports import check_ports
from zmqim.topology import Process, parse


@pytest.fixture
def taken() -> Iterator[list[int]]:
    """Two ports on which somebody listens."""
    with (
        socket.create_server(("127.0.0.1", 0)) as one,
        socket.create_server(("127.0.0.1", 0)) as other,
    ):
        yield [one.getsockname()[1], other.getsockname()[1]]


def gateways(host: str = "127.0.0.1", /, **ports: int) -> list[Process]:
    text = 'cluster = "ports"\n[[router]]\nname = "router-1"\n[[storage]]\nname = "storage-1"\n'
    for name, port in ports.items():
        text += f'[[gateway]]\nname = "{name}"\nlisteners = ["ws://{host}:{port}"]\n'
    found = parse(text, "ports.toml").processes()
    return [process for process in found if process.name in ports]


def test_a_running_process_keeps_its_port(taken: list[int]) -> None:
    present = gateways(a=taken[0])
    check_ports(present, present)
    with pytest.raises(PortInUse, match="the port is in use"):
        check_ports(gateways(a=taken[1]), present)


def test_only_the_port_of_a_removed_process_can_be_taken(taken: list[int]) -> None:
    present = gateways(a=taken[0], b=taken[1])
    check_ports(gateways(c=taken[0]), present)
    with pytest.raises(PortInUse, match="b has the port now"):
        check_ports(gateways(a=taken[1], b=taken[0]), present)


def test_a_wrong_address_is_refused_although_the_port_stays(taken: list[int]) -> None:
    present = gateways(a=taken[0])
    check_ports(gateways("0.0.0.0", a=taken[0]), present)
    with pytest.raises(PortInUse, match="this machine does not have that address"):
        check_ports(gateways("192.0.2.1", a=taken[0]), present)


@pytest.mark.parametrize("host", ["127.0.0.2", "0.0.0.0", "[::]"])
def test_a_listener_cannot_move_to_the_shared_port_of_another_cluster(
    taken: list[int], host: str
) -> None:
    present, moved = gateways(a=taken[0]), gateways(host, a=taken[0])
    with socket.create_server(("127.0.0.2", taken[0]), reuse_port=True):
        check_ports(gateways("127.0.0.3", a=taken[0]), present)
        with pytest.raises(PortInUse, match="the port is in use"):
            check_ports(moved, present)
    check_ports(moved, present)


@pytest.mark.needs_root
def test_a_user_who_may_not_use_a_low_port_learns_how_to_allow_it() -> None:
    processes = gateways("0.0.0.0", a=443)

    def check_in_new_network() -> None:
        """Check in a new network namespace, because a container may allow all ports. Only this
        thread enters the namespace."""
        libc = ctypes.CDLL(None, use_errno=True)
        assert libc.unshare(CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        with ordinary_user():
            check_ports(processes)

    with (
        ThreadPoolExecutor(max_workers=1) as thread,
        pytest.raises(PortInUse, match="ip_unprivileged_port_start=443"),
    ):
        thread.submit(check_in_new_network).result()
