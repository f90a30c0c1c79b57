"""Running processes keep their own build after the operator has installed another one."""

from __future__ import annotations

import asyncio
import json
import shutil
import urllib.request
from pathlib import Path

import pytest
from helpers.real.running_cluster import ClusterMaker, RunningCluster, topology_text, wait_for
from helpers.real.running_cluster import zmqim as run_zmqim
from websockets.sync.client import connect

import zmqim
from tools.ports import free_port
from zmqim.client.http import call

pytestmark = pytest.mark.compiled


def install(folder: Path) -> None:
    """Copy the build under test into a new folder."""
    package = Path(zmqim.__file__).parent
    shutil.copytree(package, folder / package.name)
    for library in package.parent.glob("zmqim_*__mypyc.*.so"):
        shutil.copy(library, folder)


def replace(folder: Path) -> None:
    """Remove the installed pages, and replace each module with a file that cannot be imported."""
    shutil.rmtree(folder / "zmqim" / "pages")
    for file in [*folder.rglob("*.py"), *folder.rglob("*.so")]:
        file.unlink()
        file.write_text("raise ImportError('this module belongs to another build')\n")


@pytest.fixture
def replaced(
    new_cluster: ClusterMaker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> RunningCluster:
    """A cluster that has had no client yet, and whose installed build was replaced."""
    installed = tmp_path / "installed"
    install(installed)
    with monkeypatch.context() as patch:
        patch.setenv("PYTHONPATH", str(installed))
        cluster = new_cluster(topology_text()).up()
    replace(installed)
    return cluster


def send_with_http_to_a_websocket(cluster: RunningCluster) -> str:
    """Return the message that a client with WebSocket gets from a call of the HTTP API."""
    login = {"uid": "bob", "token": "t"}
    asyncio.run(call(cluster.http, "/user/token", login, key=cluster.api_key))
    with connect(cluster.ws, compression=None, close_timeout=1) as bob:
        bob.send(json.dumps({"id": "c", "method": "connect", "params": {**login, "deviceFlag": 0}}))
        assert "result" in json.loads(bob.recv(20))
        message = {"from_uid": "alice", "channel_id": "bob", "channel_type": 1, "payload": "aGk="}
        asyncio.run(call(cluster.http, "/message/send", message, key=cluster.api_key))
        return str(bob.recv(20))


def get(cluster: RunningCluster, path: str) -> bytes:
    request = urllib.request.Request(cluster.http + path, headers={"token": cluster.api_key})
    with urllib.request.urlopen(request, timeout=30) as answer:
        content: bytes = answer.read()
    return content


def stop_without_errors(cluster: RunningCluster) -> None:
    """Check that no process has restarted or logged an error."""
    assert cluster.is_untouched
    names = [*cluster.states(), "supervisor"]
    cluster.down()
    assert [one for name in names for one in cluster.log(name) if one["level"] == "error"] == []


@pytest.mark.promise("P6")
def test_a_gateway_serves_its_first_clients(replaced: RunningCluster) -> None:
    assert "aGk=" in send_with_http_to_a_websocket(replaced)
    assert len(json.loads(get(replaced, "/cluster/status"))["processes"]) == 3
    assert b"/message/send" in get(replaced, "/docs")
    assert b"console.js" in get(replaced, "/console/")
    assert b"zmqim_" in get(replaced, "/metrics")
    stop_without_errors(replaced)


@pytest.mark.promise("P6")
def test_the_supervisor_opens_a_new_port_for_metrics(replaced: RunningCluster) -> None:
    address = f"127.0.0.1:{free_port()}"
    replaced.topology.write_text(f'metrics = "{address}"\n{replaced.topology.read_text()}')
    done = run_zmqim("apply", str(replaced.topology), "--yes", "--data", str(replaced.data))
    assert done.returncode == 0, done.stdout + done.stderr + replaced.output()

    def metrics() -> bytes:
        try:
            with urllib.request.urlopen(f"http://{address}/metrics", timeout=30) as answer:
                return bytes(answer.read())
        except OSError:
            return b""

    assert b"zmqim_" in wait_for(metrics, 20, replaced.output)
    stop_without_errors(replaced)
