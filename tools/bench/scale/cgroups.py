"""Limits the processor time of the hosts, with cgroups of version 1 or 2.

Each host has a cgroup. On a host with several cores, the main thread of each process has a further
cgroup with one core. Without it, one loop could use all cores of its host.

This module writes only to the cgroups that it has created.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from time import monotonic, sleep
from typing import NamedTuple

from zmqim.errors import UsageError

SLICE_US = 2_000
"""Processor time of one core in each period. The period is this time on the host's clock."""
REMOVE_SECONDS_MAX = 10
"""Maximum wait for the processes of a cgroup to end. When reached: the command names the cgroup."""


class Parent(NamedTuple):
    """The cgroup in which the cgroups of the hosts are created."""

    path: Path
    version: int


def find_parent(
    own_groups: Path = Path("/proc/self/cgroup"), mount: Path = Path("/sys/fs/cgroup")
) -> Parent:
    """Return the nearest cgroup around this process whose children can have a limit. Raise
    UsageError if there is none."""
    lines = own_groups.read_text().splitlines() if own_groups.exists() else []
    for _, controllers, own in (line.split(":", 2) for line in lines):
        # A container may see only a part of its path.
        for path in (Path(own.lstrip("/")), *Path(own.lstrip("/")).parents):
            if (
                "cpu" in controllers.split(",")
                and (mount / "cpu" / path / "cpu.cfs_quota_us").exists()
            ):
                return Parent(mount / "cpu" / path, 1)
            control = mount / path / "cgroup.subtree_control"
            if not controllers and control.exists() and "cpu" in control.read_text().split():
                return Parent(mount / path, 2)
    raise _cannot_limit(f"no cgroup in {mount} has the controller `cpu`")


def check_limits(parent: Parent, cores: int, slower: int) -> None:
    """Raise UsageError unless this process may create a cgroup with a limit."""
    try:
        with host_group(parent, 0, cores, slower) as host:
            host.limit()
    except OSError as error:
        raise _cannot_limit(f"{error.filename or parent.path}: {error.strerror}") from None


class HostGroup:
    """The cgroup of one host."""

    def __init__(self, path: Path, version: int, cores: int, slower: int) -> None:
        self._path = path
        self._version = version
        self._cores = cores
        self._period_us = SLICE_US * slower
        self._limited: list[Path] = []

    def limit(self) -> None:
        """Give the host its cores."""
        self._limit(self._path, self._cores)

    def add(self, pid: int) -> None:
        """Move a process to this host."""
        (self._path / "cgroup.procs").write_text(str(pid))
        if self._cores == 1:
            return
        thread = self._path / f"thread-{pid}"
        thread.mkdir()
        if self._version == 2:
            (thread / "cgroup.type").write_text("threaded")
            (self._path / "cgroup.subtree_control").write_text("+cpu")
        self._limit(thread, 1)
        (thread / ("tasks" if self._version == 1 else "cgroup.threads")).write_text(str(pid))

    def lift_limits(self) -> None:
        """Let the processes run at full speed."""
        name, text = ("cpu.cfs_quota_us", "-1") if self._version == 1 else ("cpu.max", "max")
        while self._limited:
            (self._limited.pop() / name).write_text(text)

    def _limit(self, group: Path, cores: int) -> None:
        if self._version == 1:
            (group / "cpu.cfs_period_us").write_text(str(self._period_us))
            (group / "cpu.cfs_quota_us").write_text(str(SLICE_US * cores))
        else:
            (group / "cpu.max").write_text(f"{SLICE_US * cores} {self._period_us}")
        self._limited.append(group)


@contextmanager
def host_group(parent: Parent, number: int, cores: int, slower: int) -> Iterator[HostGroup]:
    """Create the cgroup of a host. At the end, kill the processes that are left, and remove it."""
    path = parent.path / f"zmqim-scale-{os.getpid()}-{number}"
    path.mkdir()
    try:
        yield HostGroup(path, parent.version, cores, slower)
    finally:
        for group in (*path.glob("thread-*"), path):
            _remove(group)


def _remove(group: Path) -> None:
    deadline = monotonic() + REMOVE_SECONDS_MAX
    while True:
        try:
            return group.rmdir()
        except OSError:
            if monotonic() > deadline:
                raise
        threads = group / "tasks" if (group / "tasks").exists() else group / "cgroup.threads"
        for thread in map(int, threads.read_text().split()):
            # A thread of another pid namespace has the id 0, which would name our process group.
            if thread:
                with suppress(ProcessLookupError):
                    os.kill(thread, signal.SIGKILL)
        sleep(0.05)


def _cannot_limit(reason: str) -> UsageError:
    return UsageError(
        f"This machine cannot limit processor time: {reason}.",
        hint="Run the command as root, on Linux with writable cgroups of version 1 or 2.",
    )
