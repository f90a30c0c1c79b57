"""Running processes keep their own build after the operator has installed another one."""

from __future__ import annotations

import asyncio
import json
import shutil
import urllib.request
from pathlib import Path

import pytest
from conftest import ClusterMaker
from running_cluster import RunningCluster, topology_text
from websockets.sync.client import connect

import zmqim
from zmqim.client.http import call
from zmqim.node.build_copy import COMPILED_GROUPS

pytestmark = pytest.mark.compiled


def install(folder: Path) -> None:
    """Copy the build under test into a new folder."""
    package = Path(zmqim.__file__).parent
    shutil.copytree(package, folder / package.name)
    for library in package.parent.glob(COMPILED_GROUPS):
        shutil.copy(library, folder)


def replace_modules(folder: Path) -> None:
    """Replace every installed module with a file that no process can import."""
    for file in [*folder.rglob("*.py"), *folder.rglob("*.so")]:
        file.unlink()
        file.write_text("raise ImportError('this module belongs to another build')\n")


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


@pytest.mark.promise("P6")
def test_a_gateway_serves_its_first_clients_after_its_build_was_replaced(
    new_cluster: ClusterMaker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    installed = tmp_path / "installed"
    install(installed)
    with monkeypatch.context() as patch:
        patch.setenv("PYTHONPATH", str(installed))
        cluster = new_cluster(topology_text()).up()
    replace_modules(installed)

    assert "aGk=" in send_with_http_to_a_websocket(cluster)
    assert len(json.loads(get(cluster, "/cluster/status"))["processes"]) == 3
    assert "/message/send" in json.loads(get(cluster, "/docs/openapi.json"))["paths"]
    assert b"zmqim_" in get(cluster, "/metrics")

    assert cluster.is_untouched
    names = list(cluster.states())
    cluster.down()
    assert [one for name in names for one in cluster.log(name) if one["level"] == "error"] == []
    assert not list((cluster.data / "run").glob("*.modules"))
