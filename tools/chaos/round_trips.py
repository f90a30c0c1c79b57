"""Measure a backend's requests to one of three hosts, which is far from the other two.

Start this tool with `python -m tools.chaos.round_trips`. It needs root, ip and /dev/net/tun.

Usage:
  tools.chaos.round_trips [options]

Options:
  --ms LIST  Round trips between the far host and the others [default: 0,30,150].
  --chats N  Direct chats of the user. Each gets one request of each kind [default: 40].
  -h --help  Show this.

The requests run one after the other. Each figure is their median.
"""

from __future__ import annotations

import asyncio
import tempfile
import time
from base64 import b64encode
from contextlib import closing, nullcontext
from pathlib import Path
from statistics import median

from docopt import docopt

from tools.chaos.catch_up import ordinary_cluster
from tools.chaos.cluster import HOSTS
from tools.chaos.long_link import delayed
from tools.chaos.network import Net
from tools.chaos.network_namespace import namespace
from zmqim.client.http import call

START_SECONDS_MAX = 120
PAYLOAD = b64encode(b'{"type":1,"content":"hello"}').decode()


def main() -> None:
    """Print a line for each round trip."""
    arguments = docopt(__doc__)
    far, chats = HOSTS[0], int(arguments["--chats"])
    with tempfile.TemporaryDirectory() as folder, Net(HOSTS) as net, namespace(net.clients):
        cluster = ordinary_cluster(Path(folder), net)
        with closing(cluster):
            cluster.up()
            cluster.wait(cluster.is_whole, START_SECONDS_MAX, "the cluster is whole")
            api = f"http://{net.address(far)}:5001"
            asyncio.run(_medians(api, cluster.api_key, chats))  # This creates the chats.
            for ms in map(int, arguments["--ms"].split(",")):
                with delayed(net, far, ms) if ms else nullcontext():
                    medians = asyncio.run(_medians(api, cluster.api_key, chats))
                figures = [f"{path} {seconds * 1_000:.0f} ms" for path, seconds in medians.items()]
                print(f"round trip of {ms} ms: {', '.join(figures)}", flush=True)


async def _medians(api: str, key: str, chats: int) -> dict[str, float]:
    """Return the median seconds of a request to each path."""
    waits: dict[str, list[float]] = {}
    for number in range(chats):
        chat = {"channel_id": f"contact-{number}", "channel_type": 1}
        for path, body in (
            ("/message/send", {**chat, "from_uid": "alice", "payload": PAYLOAD}),
            ("/channel/messagesync", {**chat, "login_uid": "alice", "limit": 20}),
            ("/conversation/overview", {"uid": "alice"}),
        ):
            began = time.monotonic()
            await call(api, path, body, key=key)
            waits.setdefault(path, []).append(time.monotonic() - began)
    return {path: median(seconds) for path, seconds in waits.items()}


if __name__ == "__main__":
    main()
