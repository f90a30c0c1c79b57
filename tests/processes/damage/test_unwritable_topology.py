"""A host that cannot write a changed topology into `run/`, as on a full disk."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from conftest import ClusterMaker
from helpers.real.running_cluster import RunningCluster, wait_for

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


def test_a_cluster_file_that_cannot_be_written_does_not_end_the_supervisor(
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
