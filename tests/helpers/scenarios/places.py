"""The clusters in which the scenarios of all clients run, and the faults there.

A scenario is played in rounds. In the cluster `quickstart` there is one round without faults. In
`three-storages`, a thread kills each gateway, router and storage once with kill -9. It kills the
next process when the last one is back and every partition is fully replicated. The rounds continue
until all processes were killed, so each kill meets another part of the scenario.
"""

from __future__ import annotations

import http.client
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from types import TracebackType
from typing import Any, Self

from helpers.clients.http_calls import Api
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for

PATIENCE_SECONDS = 30.0
PAUSE_SECONDS = 0.1
BACK_SECONDS = 60.0
CALM_SECONDS = 1.0
"""Pause before the next process is killed, so that some rounds begin with a healthy cluster."""
THREE_STORAGES = (2, 2, 3)
"""Numbers of gateways, routers and storages in topology/three-storages.toml."""


class PatientApi(Api):
    """The HTTP API as a careful backend uses it. If a gateway does not answer or answers 503,
    repeat the same call at the next gateway. Any other answer is final."""

    def __init__(self, urls: list[str], key: str) -> None:
        self.urls = urls
        self.key = key
        self.repeats = 0
        self._gateways = [Api(url, key) for url in urls]
        self._turn = 0

    def call(
        self,
        method: str,
        path: str,
        body: object = None,
        headers: dict[str, str] | None = None,
        raw: bytes | None = None,
    ) -> tuple[int, Any]:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            gateway = self._gateways[self._turn % len(self._gateways)]
            try:
                status, answer = gateway.call(method, path, body, headers, raw)
            except (OSError, http.client.HTTPException) as error:
                status, answer = 503, repr(error)
            if status != 503 or time.monotonic() > deadline:
                return status, answer
            self.repeats += 1
            self._turn += 1
            time.sleep(PAUSE_SECONDS)


class Trouble:
    """Kills the processes `names` in a thread, one after the other."""

    def __init__(self, cluster: RunningCluster, names: list[str]) -> None:
        self._cluster = cluster
        self._names = names
        self._rounds = 0
        self._over = threading.Event()
        self._pool = ThreadPoolExecutor(1)

    def __enter__(self) -> Self:
        self._killing = self._pool.submit(self._kill_all)
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self._over.set()
        self._pool.shutdown()
        if error is None:
            self._killing.result()

    def goes_on(self) -> bool:
        """Return True if the scenario must play another round. There is at least one round, and
        rounds continue until the last killed process is back."""
        self._rounds += 1
        return self._rounds == 1 or not self._killing.done()

    def _kill_all(self) -> None:
        for name in self._names:
            if self._over.wait(CALM_SECONDS):
                return
            gone = self._cluster.kill(name)
            wait_for(partial(self._is_back, name, gone), BACK_SECONDS, f"{name} is back")

    def _is_back(self, name: str, gone: int) -> bool:
        """Return True if the process runs again and all partitions are fully replicated. Also
        return True if the scenario is over."""
        if self._over.wait(PAUSE_SECONDS):
            return True
        if self._cluster.pid(name) in (0, gone):
            return False
        status = self._cluster.status()
        return {row["state"] for row in status["processes"]} == {"alive"} and all(
            row["fully_replicated"] for row in status["partitions"]
        )


class Place:
    """A running cluster. If `kills` is True, its processes are killed during the scenario."""

    def __init__(self, cluster: RunningCluster, kills: bool) -> None:
        self.cluster = cluster
        self.kills = kills
        self.api = PatientApi([one["http"] for one in cluster.gateways], cluster.api_key)

    @property
    def gateways(self) -> list[dict[str, str]]:
        """The addresses of every gateway."""
        return self.cluster.gateways

    def trouble(self) -> Trouble:
        """Return the thread that kills processes during a scenario. Without `kills` it does
        nothing."""
        rows = self.cluster.status()["processes"] if self.kills else []
        return Trouble(self.cluster, [row["name"] for row in rows])


def topology_of(name: str) -> str:
    """Return the topology of one of the two clusters, on free ports."""
    if name == "quickstart":
        return topology_text()
    return topology_text(*THREE_STORAGES, replicas=3)
