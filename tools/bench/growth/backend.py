"""A backend that calls a fresh quickstart, and reads the processor time of its servers."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from threading import local
from typing import Any
from urllib.parse import urlsplit

from tools.bench.growth.row import Setting
from tools.bench.parts.servers import on_free_ports, running_zmqim
from zmqim.errors import ZmqimError
from zmqim.node.cluster import Running

CALL_SECONDS_MAX = 120


class Backend:
    """Makes HTTP calls. Each thread keeps its own connection."""

    def __init__(self, cluster: Running, stack: ExitStack) -> None:
        self._address = urlsplit(cluster.gateways[0]["http"]).netloc
        self._headers = {"token": cluster.api_key()}
        self._pids = list(cluster.pids().values())
        self._stack = stack
        self._thread = local()

    def post(self, path: str, **body: object) -> Any:
        """Return the decoded answer of a call."""
        return json.loads(self.post_raw(path, **body))

    def post_raw(self, path: str, **body: object) -> bytes:
        """Return the answer of a call. Raise `ZmqimError` unless its status is 200."""
        if not hasattr(self._thread, "connection"):
            opened = HTTPConnection(self._address, timeout=CALL_SECONDS_MAX)
            self._thread.connection = self._stack.enter_context(closing(opened))
        connection: HTTPConnection = self._thread.connection
        connection.request("POST", path, json.dumps(body).encode(), self._headers)
        response = connection.getresponse()
        answer = response.read()
        if response.status != 200:
            raise ZmqimError(f"{path} answered {response.status}: {answer[:200]!r}")
        return answer

    def cost_ms(self, work: Callable[[], object]) -> float:
        """Return the processor time that the servers' main threads take during `work`."""
        before = self._used_ns()
        work()
        return (self._used_ns() - before) / 1e6

    def _used_ns(self) -> int:
        return sum(int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) for pid in self._pids)


@contextmanager
def fresh_backend(setting: Setting) -> Iterator[Backend]:
    """Start a quickstart without search, and stop it at the end of the context."""
    with running_zmqim(on_free_ports("quickstart"), setting.build) as cluster, ExitStack() as stack:
        yield Backend(cluster, stack)
