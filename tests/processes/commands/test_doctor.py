"""`zmqim doctor` on running clusters."""

from __future__ import annotations

import json
from pathlib import Path

from helpers.real.running_cluster import (
    ClusterMaker,
    RunningCluster,
    topology_text,
    wait_for,
    zmqim,
)


def checks(*words: str) -> dict[str, dict[str, str]]:
    """Run the command, and return its checks by name."""
    done = zmqim("doctor", "--json", *words)
    assert done.returncode in (0, 1), done.stderr
    found = {check["name"]: check for check in json.loads(done.stdout)["checks"]}
    assert done.returncode == any(check["change"] for check in found.values())
    return found


def test_the_doctor_measures_a_running_cluster(cluster: RunningCluster) -> None:
    found = checks("--data", str(cluster.data))
    folder = cluster.data / "storage-1"
    assert "a write takes" in found[f"disk of {folder}"]["found"]
    assert {"clock", "free memory", "open files", "versions", "cluster"} <= found.keys()
    shown = zmqim("doctor", "--data", str(cluster.data)).stdout
    for check in found.values():
        assert check["name"] in shown


def test_the_doctor_checks_a_machine_before_the_first_start(tmp_path: Path) -> None:
    data = tmp_path / "new"
    found = checks("quickstart", "--data", str(data))
    assert f"disk of {tmp_path}" in found
    assert "cluster" not in found
    assert not data.exists()
    assert not any(tmp_path.iterdir())
    missing = zmqim("doctor", "two-hosts", "--data", str(data))
    assert missing.returncode == 2
    assert "--host" in missing.stderr


def test_the_doctor_checks_the_disk_that_the_topology_names(tmp_path: Path) -> None:
    topology = tmp_path / "topology.toml"
    topology.write_text(f'{topology_text()}[data]\nfolder = "{tmp_path / "data"}"\n')
    assert f"disk of {tmp_path}" in checks(str(topology))


def test_the_doctor_asks_the_other_hosts(new_cluster: ClusterMaker, tmp_path: Path) -> None:
    (tmp_path / "key").write_text("k" * 40)
    text = topology_text(extra=f'api_key_file = "{tmp_path / "key"}"')
    for host in ("left", "right"):
        text += f'[[host]]\nname = "{host}"\naddress = "127.0.0.1"\n'
    for name, host in (("gateway-1", "left"), ("router-1", "left"), ("storage-1", "right")):
        text = text.replace(f'"{name}"\n', f'"{name}"\nhost = "{host}"\n')
    left, right = (new_cluster(text, host).up(wait=False) for host in ("left", "right"))
    wait_for(lambda: "Serving" in left.output(), 40, left.output)
    assert "round trip to storage-1" in checks("--data", str(left.data))["host right"]["found"]
    assert "round trip to router-1" in checks("--data", str(right.data))["host left"]["found"]
    right.down()
    gone = checks("--data", str(left.data))["host right"]
    assert gone["found"] == "storage-1 gives no answer"
