"""Start zmqim, WuKongIM or the skeleton, and return a function that puts a load on the server."""

from __future__ import annotations

import asyncio
import json
import sys
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from tools.bench.parts.reports import checked
from tools.bench.parts.servers import (
    address_of,
    on_free_ports,
    pids_of,
    start_cluster,
    started,
    wait_until,
)
from tools.ports import free_ports, is_free
from zmqim.bench.plan import Plan
from zmqim.bench.run import measure, run_plan
from zmqim.errors import ZmqimError

SKELETON_PORT = 6001
SKELETON_PORTS = (SKELETON_PORT, 6101, 6300, 6301, 6302)

Run = Callable[[Plan], dict[str, Any]]
"""Puts a load on a running server, and returns the report."""


def start_zmqim(topology: str, path: str, stack: ExitStack, folder: Path, keys: str = "") -> Run:
    """Start a shipped topology on free ports. `path` is the PYTHONPATH with the build, and `keys`
    has further lines for the topology."""
    cluster = start_cluster(keys + on_free_ports(topology), path, stack, folder)
    targets = [address_of(gateway["tcp"]) for gateway in cluster.gateways]
    return partial(loaded, targets, cluster.gateways[0]["http"], cluster.api_key(), cluster.pids())


def start_wukongim(program: Path, nodes: int, stack: ExitStack, folder: Path) -> Run:
    """Start a cluster of WuKongIM with `nodes` nodes, which is its default but for the ports."""
    buses, tcp, http, ws = (free_ports(nodes) for _ in range(4))
    running = {}
    for node in range(nodes):
        name = f"wukongim-{node + 1}"
        settings = {
            "mode": "release",
            "rootDir": str(folder / name),
            "addr": f"tcp://127.0.0.1:{tcp[node]}",
            "httpAddr": f"127.0.0.1:{http[node]}",
            "wsAddr": f"ws://127.0.0.1:{ws[node]}",
            "tokenAuthOn": True,
            "manager": {"on": False},
            "demo": {"on": False},
            "plugin": {"socketPath": str(folder / f"{name}.sock")},
            "external": {"ip": "127.0.0.1"},
            "cluster": {
                "nodeId": node + 1,
                "addr": f"tcp://127.0.0.1:{buses[node]}",
                "serverAddr": f"127.0.0.1:{buses[node]}",
                "apiUrl": f"http://127.0.0.1:{http[node]}",
                "initNodes": [f"{n + 1}@127.0.0.1:{port}" for n, port in enumerate(buses)]
                if nodes > 1
                else [],
            },
        }
        config = folder / f"{name}.json"
        config.write_text(json.dumps(settings))
        words = [str(program), "--mode", "release", "--config", str(config)]
        running[name] = stack.enter_context(started(words, folder, name))
    apis = [f"http://127.0.0.1:{port}" for port in http]
    wait_until(lambda: all(map(is_ready, apis)), folder, running)
    targets = [("127.0.0.1", port) for port in tcp]
    return partial(loaded, targets, apis[0], "", pids_of(folder))


def is_ready(api: str) -> bool:
    """Return True if a node of WuKongIM can write, and knows the HTTP address of each node. It
    forwards HTTP calls to these addresses."""
    try:
        with urllib.request.urlopen(f"{api}/health", timeout=5):
            pass
        with urllib.request.urlopen(f"{api}/cluster/simpleNodes", timeout=5) as answer:
            nodes = json.load(answer)["data"]
        body = json.dumps({"uid": "ready", "token": "ready", "device_level": 1}).encode()
        headers = {"content-type": "application/json"}
        with urllib.request.urlopen(
            urllib.request.Request(f"{api}/user/token", body, headers), timeout=30
        ):
            pass
    except OSError:
        return False
    return all(node.get("api_server_addr") for node in nodes)


def start_skeleton(source: Path, stack: ExitStack, folder: Path) -> Run:
    """Start the skeleton with three storages."""
    taken = [port for port in SKELETON_PORTS if not is_free(port)]
    if taken:
        raise ZmqimError(f"The skeleton needs port {taken[0]}, which another process uses.")
    environment = {"N": "3", "YARDSTICK_DATA": str(folder), "PYTHONDONTWRITEBYTECODE": "1"}
    running = {}
    for name in ("storage-0", "storage-1", "storage-2", "router", "gateway"):
        module, _, number = name.partition("-")
        words = [sys.executable, str(source / f"{module}.py"), *([number] if number else [])]
        running[name] = stack.enter_context(started(words, folder, name, environment))
    wait_until(lambda: not any(map(is_free, SKELETON_PORTS)), folder, running)

    def run(plan: Plan) -> dict[str, Any]:
        tokens = [""] * plan.connections
        target = ("127.0.0.1", SKELETON_PORT)
        worker = "tools.bench.parts.skeleton_worker"
        load = run_plan(plan, [target], tokens, pids_of(folder), 1, no_syncs, quiet, worker)
        return checked(asyncio.run(load))

    return run


def loaded(
    targets: list[tuple[str, int]], api: str, key: str, pids: dict[str, int], plan: Plan
) -> dict[str, Any]:
    """Put a load on a server that has the HTTP calls of WuKongIM, and return the report."""
    return checked(asyncio.run(measure(plan, targets, api, key, pids, 1, no_syncs, quiet)))


def no_syncs() -> tuple[int, int]:
    """Return no counts of syncs, because only zmqim has them."""
    return 0, 0


def quiet(text: str) -> None:
    """Print nothing. The rounds have their own lines."""
