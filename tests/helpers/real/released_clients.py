"""People who chat through the Python SDK and the JavaScript client of a release.

Each SDK runs in a process of its own until its standard input ends. Then it checks that its people
have every message once.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from helpers.clients.http_calls import Api
from helpers.clients.sdk_user import NODE
from helpers.machine.patience import stretched
from helpers.real.running_cluster import RunningCluster
from helpers.repository import TESTS

IN_PYTHON = """
import sys
from helpers.real.chatting_people import ChattingPeople
from zmqim import __version__

version, tcp, http, key = sys.argv[1:]
assert __version__.startswith(version), __version__
with ChattingPeople(tcp.split(), http.split(), key, count=8) as people:
    print("chatting", flush=True)
    sys.stdin.read()
people.check()
"""
WEB = 1


@contextmanager
def chatting(release: Path, cluster: RunningCluster) -> Iterator[None]:
    """Let people chat during the block. `release` is a folder of `export`, named after the release.
    The first gateway must serve /me/."""
    api = Api(cluster.http, cluster.api_key)
    for uid in "app-ann", "app-ben":
        api.done("/user/token", uid=uid, token=f"token-{uid}", device_flag=WEB)
    tcp, http = (" ".join(one[kind] for one in cluster.gateways) for kind in ("tcp", "http"))
    (release / "package.json").write_text('{"type": "module"}')
    script = TESTS / "clients" / "javascript" / "released_chat.mjs"
    commands = [
        [sys.executable, "-P", "-c", IN_PYTHON, release.name, tcp, http, cluster.api_key],
        [*NODE, script, release / "zmqim" / "pages" / "client", cluster.http],
    ]
    environment = os.environ | {"PYTHONPATH": f"{release}:{TESTS}"}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with ExitStack() as stack:
        clients = []
        for words in commands:
            client = stack.enter_context(subprocess.Popen(words, env=environment, **pipes))
            stack.callback(client.kill)
            clients.append(client)
        assert [one.stdout.readline() for one in clients] == [b"chatting\n"] * len(clients)
        yield
        for client in clients:
            client.stdin.close()
        assert [one.wait(stretched(150)) for one in clients] == [0] * len(clients)
