"""Hosts as network namespaces on a bridge, and the ways to cut or narrow their links.

The hosts and the bridge are in namespaces that only this run uses. So the tool changes nothing in
the machine's own network, and removes everything by deleting the namespaces. The clients are in the
namespace of the bridge (`Net.clients`) and reach every host, also while hosts are cut off from each
other.

A cut is a DROP rule in the namespace of the host that should no longer receive packets. The sender
gets no error, as behind a broken switch.
"""

from __future__ import annotations

import json
import os
import secrets
import shutil
import signal
import subprocess
from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import permutations
from pathlib import Path

CLIENTS_ADDRESS = "10.77.0.254"
DROP = ("-j", "DROP")
PREFIX = "zq"
"""The beginning of our namespaces' names. The pid of the tool and some random letters follow."""

Link = tuple[str, str]
"""Two hosts: the first one does not receive the packets of the second one."""


class Net:
    """A bridge and one namespace for each host. This context manager removes them at its end."""

    def __init__(self, hosts: Sequence[str]) -> None:
        self.hosts = tuple(hosts)
        self._prefix = f"{PREFIX}{os.getpid()}-{secrets.token_hex(2)}-"
        self._made: list[str] = []

    def __enter__(self) -> Net:
        if missing := [name for name in ("ip", "iptables") if shutil.which(name) is None]:
            raise OSError(f"{' and '.join(missing)} missing: apt-get install iproute2 iptables")
        _remove_leftovers()
        try:
            self._make()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Remove all namespaces. A second call does nothing."""
        while self._made:
            _run("ip", "netns", "del", self._made.pop())

    def address(self, host: str) -> str:
        """Return the address of a host."""
        return f"10.77.0.{self.hosts.index(host) + 1}"

    def inside(self, host: str) -> list[str]:
        """Return the prefix with which a command runs on `host`."""
        return ["ip", "netns", "exec", self._prefix + host]

    @property
    def clients(self) -> list[str]:
        """The prefix with which a command runs in the namespace of the clients."""
        return self.inside("clients")

    def cut(self, links: Iterable[Link]) -> None:
        """In each pair of hosts, drop the packets from the second host to the first one."""
        for deaf, speaker in links:
            rule = ("INPUT", "-s", self.address(speaker), *DROP)
            _run(*self.inside(deaf), "iptables", "-w", "-A", *rule)

    def unplug(self, host: str) -> None:
        """Pull the cable of a host. Then nobody reaches the host, not even the clients."""
        self._set_port(host, "down")

    def plug_in(self, host: str) -> None:
        """Connect an unplugged host again."""
        self._set_port(host, "up")

    def _set_port(self, host: str, state: str) -> None:
        port = f"port{self.hosts.index(host)}"
        _run("ip", "-n", self._prefix + "clients", "link", "set", port, state)

    def heal(self) -> None:
        """End all cuts."""
        for host in self.hosts:
            _run(*self.inside(host), "iptables", "-w", "-F", "INPUT")

    def narrow(self, host: str, mbit: float) -> None:
        """Limit the link of a host to this rate in each direction, also for its clients."""
        limit = ("tbf", "rate", f"{mbit}mbit", "burst", "32kb", "latency", "50ms")
        for inside, device in self._ends(host):
            _run(*inside, "tc", "qdisc", "replace", "dev", device, "root", *limit)

    def widen(self, host: str) -> None:
        """End the limit of `narrow`."""
        for inside, device in self._ends(host):
            _run(*inside, "tc", "qdisc", "del", "dev", device, "root")

    def _ends(self, host: str) -> list[tuple[list[str], str]]:
        return [(self.inside(host), "eth0"), (self.clients, f"port{self.hosts.index(host)}")]

    def carried(self, host: str) -> tuple[int, int]:
        """Return how many bytes a host has received, and how many it has sent."""
        (link,) = json.loads(_run(*self.inside(host), "ip", "-j", "-s", "link", "show", "eth0"))
        return link["stats64"]["rx"]["bytes"], link["stats64"]["tx"]["bytes"]

    def give_device(self, host: str, device: str) -> None:
        """Move a network device that this process has made to a host."""
        _run("ip", "link", "set", device, "netns", self._prefix + host)
        _run(*self.inside(host), "ip", "addr", "add", f"{self.address(host)}/32", "dev", device)
        _run(*self.inside(host), "ip", "link", "set", device, "up")

    def route(self, links: Iterable[Link], device: str) -> None:
        """In each pair of hosts, let the second host send to the first one through `device`."""
        for target, source in links:
            _run(*self.inside(source), "ip", "route", "add", self.address(target), "dev", device)

    def _make(self) -> None:
        clients = self._prefix + "clients"
        for name in (clients, *(self._prefix + host for host in self.hosts)):
            _run("ip", "netns", "add", name)
            self._made.append(name)
            _run("ip", "-n", name, "link", "set", "lo", "up")
        _run("ip", "-n", clients, "link", "add", "br0", "type", "bridge")
        _run("ip", "-n", clients, "addr", "add", f"{CLIENTS_ADDRESS}/24", "dev", "br0")
        _run("ip", "-n", clients, "link", "set", "br0", "up")
        for number, host in enumerate(self.hosts):
            name, port = self._prefix + host, f"port{number}"
            ends = ("type", "veth", "peer", "name", "eth0", "netns", name)
            _run("ip", "-n", clients, "link", "add", port, *ends)
            _run("ip", "-n", clients, "link", "set", port, "master", "br0", "up")
            _run("ip", "-n", name, "addr", "add", f"{self.address(host)}/24", "dev", "eth0")
            _run("ip", "-n", name, "link", "set", "eth0", "up")


def both_ways(one: Iterable[str], other: Iterable[str]) -> list[Link]:
    """Return the links to cut so that no host of `one` and no host of `other` reach each other."""
    others = list(other)
    return [link for a in one for b in others for link in ((a, b), (b, a))]


def isolate(host: str, hosts: Iterable[str]) -> list[Link]:
    """Return the links to cut so that `host` and the other hosts do not reach each other."""
    return both_ways([host], [other for other in hosts if other != host])


def bridge(middle: str, hosts: Iterable[str]) -> list[Link]:
    """Return the links to cut so that all hosts reach `middle`, but not each other."""
    rest = [host for host in hosts if host != middle]
    return list(permutations(rest, 2))


def _remove_leftovers() -> None:
    """Remove the namespaces of earlier runs that were killed, and kill the processes in them."""
    for line in _run("ip", "netns", "list").splitlines():
        name = line.split()[0]
        pid, dash, _ = name.removeprefix(PREFIX).partition("-")
        if not name.startswith(PREFIX) or not dash or not pid.isdigit() or _is_alive(pid):
            continue
        for process in _run("ip", "netns", "pids", name).split():
            with suppress(ProcessLookupError):
                os.kill(int(process), signal.SIGKILL)
        _run("ip", "netns", "del", name)


def _is_alive(pid: str) -> bool:
    return Path("/proc", pid).exists()


def _run(*words: str) -> str:
    done = subprocess.run(words, capture_output=True, text=True, timeout=30, check=False)
    if done.returncode:
        raise OSError(f"{' '.join(words)}: {done.stderr.strip()}")
    return done.stdout
