"""A host that cannot write a changed topology into `run/`, as on a full disk."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from helpers.real.running_cluster import ClusterMaker, RunningCluster, wait_for

NAMES = ("storage-1", "router-1", "gateway-1")


def obstruct(files: Sequence[Path]) -> None:
    """Let each write of these files fail."""
    for file in files:
        file.unlink(missing_ok=True)
        file.mkdir()


@contextmanager
def applying(cluster: RunningCluster) -> Iterator[None]:
    """Run `zmqim apply` with a change that restarts the storage."""
    cluster.topology.write_text(cluster.topology.read_text() + "[retention]\ndays = 90\n")
    words = ["apply", str(cluster.topology), "--yes", "--data", str(cluster.data)]
    with subprocess.Popen([sys.executable, "-P", "-m", "zmqim.cli", *words]) as command:
        try:
            yield
        finally:
            command.kill()


def wait_for_line(cluster: RunningCluster, words: str, count: int = 1) -> None:
    wait_for(lambda: cluster.output().count(words) >= count, 30, cluster.output)


def test_the_host_follows_the_change_when_it_can_write_again(new_cluster: ClusterMaker) -> None:
    cluster = new_cluster().up()
    run = cluster.data / "run"
    learned = [run / f"{name}.toml" for name in NAMES]
    obstruct(learned)
    with applying(cluster):
        wait_for_line(cluster, "cannot be written", len(NAMES))
    obstruct([run / "topology.toml"])
    learned[0].rmdir()
    wait_for_line(cluster, "The changed topology cannot be used")
    (run / "topology.toml").rmdir()
    wait_for_line(cluster, "storage-1 stopped; restarting it")
    assert "days = 90" in (run / "topology.toml").read_text()
    assert cluster.output().count("cannot be written") == len(NAMES) + 1


def test_the_supervisor_goes_on_and_writes_the_cluster_file_when_it_can(
    new_cluster: ClusterMaker,
) -> None:
    cluster = new_cluster().up()
    run = cluster.data / "run"
    learned = [run / f"{name}.toml" for name in NAMES]
    obstruct(learned)
    with applying(cluster):
        wait_for_line(cluster, "cannot be written")
    obstruct([run / "cluster.json"])
    learned[0].rmdir()
    wait_for_line(cluster, "storage-1 stopped; restarting it")
    (run / "cluster.json").rmdir()
    wait_for((run / "cluster.json").exists, 30, cluster.output)
    assert cluster.output().count("The topology of the cluster has changed.") == 1
