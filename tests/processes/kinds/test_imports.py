"""An idle process takes little memory, because it has imported only what it needs."""

from __future__ import annotations

import re

from conftest import ClusterMaker

from zmqim.node.folders import DataFolder

IMPORTED = re.compile(r"^import time:.*\| +([\w.]+)$", re.MULTILINE)
RARELY_NEEDED = {
    "aiofastnet": "connections with TLS or WebSocket",
    "aiohttp": "webhooks and the console",
    "cryptography": "the connections of clients",
    "hashlib": "HTTP requests, and the keys of an encrypted bus",
    "importlib.metadata": "plug-ins",
    "litestar": "faulty HTTP calls and the OpenAPI document",
    "picows": "connections with WebSocket",
    "prometheus_client": "metrics of plug-ins",
    "rich": "commands that draw tables",
    "structlog": "plug-ins that use its methods",
    "uvicorn": "HTTP requests",
}
"""Large libraries, and what needs them."""
NO_GATEWAY = {
    "asyncio": "gateways",
    "ssl": "gateways",
    "uvloop": "gateways",
    "zmqim.gateway.core": "gateways",
}
NO_BUS = {"zmq": "processes with a bus", "zmqim.router.core": "routers"}
NO_STORAGE = {"plyvel": "storages", "zmqim.storage.core": "storages"}


def test_an_idle_process_has_imported_no_large_library_that_it_does_not_need(
    new_cluster: ClusterMaker,
) -> None:
    cluster = new_cluster().up(limits="export PYTHONPROFILEIMPORTTIME=1")
    data = DataFolder(cluster.data)

    def needless(text: str, *others: dict[str, str]) -> set[str]:
        found = set(IMPORTED.findall(text))
        assert "zmqim.topology" in found
        return {name for one in (RARELY_NEEDED, *others) for name in one.keys() & found}

    def of(name: str) -> str:
        return data.stderr(name).read_text()

    assert needless(of("gateway-1"), NO_STORAGE) == set()
    assert needless(of("router-1"), NO_STORAGE, NO_GATEWAY) == set()
    assert needless(of("storage-1"), NO_GATEWAY) == set()
    assert needless(cluster.output(), NO_STORAGE, NO_GATEWAY, NO_BUS) == set()
