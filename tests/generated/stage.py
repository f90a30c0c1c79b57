"""The cluster of the checks in this folder, and the programs that talk to it."""

import json
import re
import subprocess
import threading
import time

from helpers.real import webhook_application
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for
from helpers.signed_jwts import signed_jwt

from zmqim.topology.user_settings import UserFeature

SECRET = "a secret of more than thirty-two bytes"


def cluster_for(folder, application, socket_port=0):
    """Return a cluster with the defaults of 0.7, so with threads and private files. It notifies
    `application`, and tells its clients to open their sockets at `socket_port`."""
    (folder / "jwt.secret").write_text(SECRET)
    (folder / "webhook.secret").write_text(webhook_application.SECRET)
    text = topology_text(extra='defaults = "0.7"')
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true, bench = true }", text)
    if socket_port:
        advertised = rf'{{ url = \1, advertise = "ws://127.0.0.1:{socket_port}" }}'
        text = re.sub('("ws:[^"]*")', advertised, text)
    text += f"""
[me]
features = {json.dumps(list(UserFeature))}
[jwt]
algorithms = ["HS256"]
issuer = "app"
audience = "chat"
secret_file = "{folder}/jwt.secret"
[files]
[search]
[notifications.webhook]
url = "http://127.0.0.1:{application.port}/im"
secret_file = "{folder}/webhook.secret"
"""
    return RunningCluster(folder, text)


def jwt_of(uid, seconds=3600):
    now = int(time.time())
    claims = {"iss": "app", "aud": "chat", "sub": uid, "iat": now, "exp": now + seconds}
    return signed_jwt(claims, SECRET)


class Program:
    """A process that reads and prints lines. `lines` has its output so far."""

    def __init__(self, *command):
        self.lines = []
        self._process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8"
        )
        self._printed = threading.Semaphore(0)
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def type(self, line):
        print(line, file=self._process.stdin, flush=True)

    def ask(self, **order):
        """Send a JSON object, and return the answer. The program must print nothing else."""
        self.type(json.dumps(order))
        assert self._printed.acquire(timeout=120), f"no answer to {order}"
        return json.loads(self.lines[-1])

    def wait_for(self, start, count=1, seconds=30):
        """Wait until `count` lines begin with `start`."""
        wait_for(
            lambda: sum(line.startswith(start) for line in self.lines) >= count,
            seconds,
            lambda: f"{start!r} in {self.lines}",
        )

    def close(self):
        self._process.kill()
        self._reader.join()
        self._process.communicate()

    def _read(self):
        for line in self._process.stdout:
            self.lines.append(line.rstrip("\n"))
            self._printed.release()
