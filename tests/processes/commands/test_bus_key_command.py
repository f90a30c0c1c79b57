"""`zmqim up` with a bus key, and `zmqim keys bus` on a running cluster."""

from __future__ import annotations

import json
import shutil
import stat
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.real.running_cluster import (
    ClusterMaker,
    RunningCluster,
    on_hosts,
    topology_text,
    wait_for,
    zmqim,
)


def keys(running: RunningCluster, *words: str) -> subprocess.CompletedProcess[str]:
    return zmqim("keys", "bus", *words, "--data", str(running.data))


def two_hosts(folder: Path, extra: str = "") -> str:
    """Return a topology whose storage is on the host `right`, and everything else on `left`."""
    (folder / "key").write_text("k" * 40)
    text = topology_text(extra=f'api_key_file = "{folder / "key"}"\n{extra}')
    return on_hosts(text, left=["gateway-1", "router-1"], right=["storage-1"])


def load(running: RunningCluster, seconds: int) -> subprocess.Popen[str]:
    """Begin to send messages through the cluster."""
    words = "--connections", "20", "--rate", "50", "--seconds", str(seconds), "--warmup", "1"
    command = [sys.executable, "-m", "zmqim.cli", "bench", *words, "--json", "--data"]
    return subprocess.Popen([*command, str(running.data)], stdout=subprocess.PIPE, text=True)


@pytest.mark.slow
@pytest.mark.parametrize(
    "extra",
    ["encrypt_bus = true", ""],
    ids=["renewed", "first"],
)
def test_the_bus_key_changes_while_messages_travel(new_cluster: ClusterMaker, extra: str) -> None:
    running = new_cluster(topology_text(extra=extra)).up()
    file = running.data / "secrets" / "bus_key"
    assert file.exists() == bool(extra)
    before = file.read_text().split() if extra else ["none"]
    with load(running, 8) as bench:
        new = keys(running, "new")
        assert new.returncode == 0, new.stderr
        both = keys(running, "show").stdout.split()
        assert both[:1] == before
        for step in ("use", "use", "forget"):
            done = keys(running, step)
            assert done.returncode == 0, done.stderr
        output, _ = bench.communicate(timeout=60)
    report = json.loads(output)
    assert bench.returncode == 0, report
    assert report["total_sent"] == report["total_acknowledged"] == report["total_delivered"] > 0
    assert file.read_text() == f"{both[1]}\n"
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    assert both[1] not in running.output()
    assert running.is_untouched, "no process was restarted"
    assert keys(running, "forget").returncode == 2


def test_no_key_file_is_made_for_a_cluster_that_has_its_key_from_the_environment(
    new_cluster: ClusterMaker,
) -> None:
    running = new_cluster(topology_text(extra="encrypt_bus = true"))
    running.bus_key_given = "k" * 32
    running.up()
    for word in ("new", "show"):
        refused = keys(running, word)
        assert "The running cluster has its bus key from ZMQIM_BUS_KEY" in refused.stderr
        assert refused.returncode == 2
    assert not (running.data / "secrets" / "bus_key").exists()


def test_status_names_a_key_file_with_which_no_process_could_start(
    new_cluster: ClusterMaker,
) -> None:
    running = new_cluster(topology_text(extra="encrypt_bus = true")).up()
    for name in ("bus_key", "api_key"):
        file = running.data / "secrets" / name
        key = file.read_text()
        file.write_text("short")
        assert any(str(file) in problem for problem in running.status()["problems"])
        file.unlink()
        assert any(str(file) in problem for problem in running.status()["problems"])
        file.write_text(key)
        assert not any(str(file) in problem for problem in running.status()["problems"])


def test_a_running_cluster_needs_the_key_before_the_topology_demands_it(
    cluster: RunningCluster, tmp_path: Path
) -> None:
    changed = tmp_path / "changed.toml"
    changed.write_text("encrypt_bus = true\n" + cluster.topology.read_text())
    refused = zmqim("apply", str(changed), "--yes", "--data", str(cluster.data))
    assert refused.returncode == 2
    assert "There is no bus key" in refused.stderr


def test_several_hosts_need_the_same_key_and_say_so(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    text = two_hosts(tmp_path, "encrypt_bus = true")
    left, right = new_cluster(text, "left"), new_cluster(text, "right")
    refused = zmqim("up", str(left.topology), "--host", "left", "--data", str(left.data))
    assert refused.returncode == 2
    assert "There is no bus key" in refused.stderr
    assert f"zmqim keys bus new --data {left.data}" in refused.stderr
    assert not left.data.exists()
    for running in (left, right):
        assert keys(running, "new").returncode == 0
    right.up(wait=False)
    left.up(wait=False)
    both = (left, right)
    wait_for(lambda: any("bus key" in one.output() for one in both), 60, left.output)
    for running in (left, right):
        running.close()
    shutil.copy(left.data / "secrets" / "bus_key", right.data / "secrets" / "bus_key")
    right.up(wait=False)
    left.up()
    left.wait_alive()


def test_the_old_key_stays_while_another_host_uses_it(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    text = two_hosts(tmp_path, "encrypt_bus = true")
    left, right = new_cluster(text, "left"), new_cluster(text, "right")
    files = [running.data / "secrets" / "bus_key" for running in (left, right)]
    for running in (left, right):
        assert keys(running, "new").returncode == 0
    shutil.copy(*files)
    right.up(wait=False)
    left.up()
    for step in ("new", "use"):
        assert keys(left, step).returncode == 0
    refused = keys(left, "forget")
    assert refused.returncode == 2
    assert "The old bus key is still used on right" in refused.stderr
    shutil.copy(*files)
    assert keys(right, "use").returncode == 0
    assert keys(left, "forget").returncode == 0
