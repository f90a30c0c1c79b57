"""The site's folder and its cluster: start it, kill it, and send it commands and requests."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import tomllib
from base64 import b64encode
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from time import monotonic, sleep
from typing import Any
from urllib.parse import urlsplit

from tools.bench.large_site.history import Size
from tools.bench.large_site.usage import descendants_of
from tools.bench.parts.builds import THIS_BUILD, ZMQIM
from tools.bench.parts.servers import log_of, started, wait_until
from tools.ports import free_port
from zmqim.base.formats.toml_text import toml_text
from zmqim.errors import ZmqimError
from zmqim.node.cluster import running_cluster
from zmqim.node.control import SUPERVISOR
from zmqim.ops.bench.sampling import usage_of

SEARCH = "/plugins/wk.plugin.search/"
REQUEST_SECONDS_MAX = 120
"""Maximum time for one request. When reached: the request fails."""
JOB_SECONDS_MAX = 6 * 3_600
"""Maximum time for a command or a background job. When reached: its step fails."""
_RETRY_SECONDS = 1
_PAYLOAD = b64encode(b'{"type":1,"content":"hello there"}').decode()


def wait_for(holds: Callable[[], bool], subject: str) -> None:
    """Wait for a condition. Ask less often as the wait grows, because a question costs the cluster
    CPU time. Raise ZmqimError after `JOB_SECONDS_MAX`."""
    began = monotonic()
    while not holds():
        waited = monotonic() - began
        if waited > JOB_SECONDS_MAX:
            raise ZmqimError(f"The wait for {subject} timed out after {JOB_SECONDS_MAX} s.")
        sleep(0.1 + min(waited / 50, 5))


class Site:
    """One gateway, one router and one storage node with search, in a folder that may be kept."""

    def __init__(self, folder: Path, size: Size) -> None:
        self.folder = folder
        self.size = size
        self.data = folder / "data"
        self.topology = folder / "topology.toml"
        self.is_running = False
        # The data marker goes away with the folder.
        self._variables = {"PYTHONPATH": str(THIS_BUILD), "XDG_STATE_HOME": str(folder)}
        self._stack = ExitStack()
        self._address = self._api_key = ""
        listener = {"url": f"http://127.0.0.1:{free_port(1)}", "me": True}
        gateway = {"name": "gateway-1", "listeners": [listener]}
        self._ports = {"bus_port": free_port(20), "gateway": [gateway]}
        """The settings with this run's ports. Those of an earlier run may be taken by now."""

    def write_topology(self) -> None:
        """Write the first topology."""
        values = {
            "cluster": "large",
            "defaults": "0.8",
            "replicas": 1,
            "partitions": 32,
            "me": {"features": ["profiles", "groups", "members", "settings", "blocks"]},
            "search": {},
            "router": [{"name": "router-1"}],
            "storage": [{"name": "storage-1"}],
        }
        self.topology.write_text(toml_text(values | self._ports))

    def add_replica(self) -> None:
        """Add a storage node and a replica to the topology's file."""
        values = tomllib.loads(self.topology.read_text())
        values["replicas"] += 1
        values["storage"].append({"name": f"storage-{values['replicas']}"})
        self.topology.write_text(toml_text(values))

    def start(self) -> None:
        """Start the cluster unless it runs, and wait until it serves."""
        if self.is_running:
            return
        self.stop()  # An earlier start may have timed out.
        values = tomllib.loads(self.topology.read_text())
        self.topology.write_text(toml_text(values | self._ports))
        words = [*ZMQIM, "up", str(self.topology), "--data", str(self.data)]
        up = self._stack.enter_context(started(words, self.folder, "zmqim", self._variables))
        wait_until(lambda: "Serving" in log_of(self.folder, "zmqim"), self.folder, {"zmqim": up})
        cluster = running_cluster(self.data)
        self._address = urlsplit(cluster.gateways[0]["http"]).netloc
        self._api_key = cluster.api_key()
        self.is_running = True

    def stop(self) -> None:
        """Stop the cluster if it runs."""
        self.is_running = False
        self._stack.close()

    def kill(self) -> None:
        """End all processes of the cluster with SIGKILL, the supervisor first."""
        supervisor = running_cluster(self.data).folder.running_pid(SUPERVISOR)
        pids = [supervisor, *descendants_of(supervisor)] if supervisor else []
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.stop()
        wait_for(lambda: not any(map(usage_of, pids)), "the end of the killed processes")

    def run(self, *words: str | Path) -> None:
        """Run a command of zmqim, with its output on stderr. Raise ZmqimError if it fails."""
        done = subprocess.run(
            [*ZMQIM, *words],
            stdin=subprocess.DEVNULL,
            stdout=sys.stderr,
            cwd=self.folder,
            env=os.environ | self._variables,
            timeout=JOB_SECONDS_MAX,
            check=False,
        )
        if done.returncode:
            raise ZmqimError(f"`zmqim {words[0]}` ended with exit code {done.returncode}.")

    def post(self, path: str, access_token: str = "", **body: object) -> Any:
        """Return the decoded response to the backend, or to the user with this access token. Wait
        and retry at a rate limit, as an app does. Raise ZmqimError after any other error."""
        headers = {"token": self._api_key}
        if access_token:
            headers = {"Authorization": f"Bearer {access_token}"}
        deadline = monotonic() + REQUEST_SECONDS_MAX
        while True:
            status, text = self._exchange(path, json.dumps(body).encode(), headers)
            if status == HTTPStatus.OK:
                return json.loads(text)
            if status != HTTPStatus.TOO_MANY_REQUESTS or monotonic() > deadline:
                raise ZmqimError(f"{path} answered {status}: {text[:200]!r}")
            sleep(_RETRY_SECONDS)

    def send(self, number: int) -> None:
        """Send a message in the direct chat of the user with this number and the next user."""
        uid, partner = (f"u{one % self.size.users}" for one in (number, number + 1))
        chat = {"from_uid": uid, "channel_id": partner, "channel_type": 1}
        self.post("/message/send", "", **chat, payload=_PAYLOAD, header={"red_dot": 1})

    def login(self, uid: str) -> str:
        """Return an access token of a user."""
        device = {"uid": uid, "token": "secret-of-a-user", "device_flag": 0}
        self.post("/user/token", "", **device, device_level=1)
        return str(self.post("/me/login", "", **device)["access_token"])

    def _exchange(self, path: str, body: bytes, headers: dict[str, str]) -> tuple[int, bytes]:
        try:
            with closing(HTTPConnection(self._address, timeout=REQUEST_SECONDS_MAX)) as connection:
                connection.request("POST", path, body, headers)
                response = connection.getresponse()
                return response.status, response.read()
        except (OSError, HTTPException) as error:
            raise ZmqimError(f"{path} failed: {error!r}") from error
