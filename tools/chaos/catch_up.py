"""Measures how a host catches up over a narrow link: `python -m tools.chaos.catch_up --help`."""

from __future__ import annotations

import asyncio
import os
import shutil
import subprocess
import sys
import tempfile
import time
from base64 import b64encode
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from itertools import product
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

from docopt import docopt

from tools.chaos.cluster import HOSTS, Cluster, Host, NotInTime
from tools.chaos.network import Net
from tools.chaos.network_namespace import namespace
from tools.simulator.checks.cluster.transfers import CARRIED_SHARE
from zmqim.client.http import call
from zmqim.limits import SEGMENT_BYTES, WRITE_BUFFER_BYTES

USAGE = """Stop one of three hosts, store messages, and let the host catch up while users chat.
This needs root, ip, tc and iptables.

Usage:
  tools.chaos.catch_up [options] [SCENARIO...]

Scenarios (default: all):
  returning        The host comes back with its data, and gets entries.
  empty            The host comes back with an empty disk, and gets entries.
  sealed           The host comes back with an empty disk, and gets snapshots with segments.

Options:
  --mbit LIST      Rates of the host's link [default: 2,8,20].
  --megabytes N    Size of the missed payloads [default: 30].
  -h --help        Show this.

The time runs from the start of the host's storage until each partition is fully replicated. The
exit code is 1 if a link has carried more than 1.5 times the missed payloads, or a send has failed.
"""
SCENARIOS = ("returning", "empty", "sealed")
PAYLOAD_BYTES = 8_000
SPARE_SECONDS = 120
"""Time for each step, in addition to the time that the link needs."""


class CatchUp(NamedTuple):
    """The figures of one run. `waits` has the seconds of each send during the catch-up."""

    mbit: float
    missing: int
    carried: int
    seconds: float
    waits: list[float]

    def __str__(self) -> str:
        use = self.missing * 8 / self.seconds / (self.mbit * 1e6)
        return (
            f"{self.mbit:g} Mbit/s: {self.seconds:.1f} s, {use:.0%} of the link, "
            f"{self.carried / self.missing:.2f} times the data; {len(self.waits)} sends, "
            f"median {median(self.waits):.2f} s, longest {max(self.waits):.2f} s"
        )


def main() -> int:
    """Run the chosen scenarios, and return the exit code."""
    arguments = docopt(USAGE)
    scenarios = arguments["SCENARIO"] or SCENARIOS
    if not set(scenarios) <= set(SCENARIOS):
        sys.exit(f"Unknown scenario. Choose from {', '.join(SCENARIOS)}.")
    missing, code = int(float(arguments["--megabytes"]) * 1e6), 0
    for scenario, mbit in product(scenarios, map(float, arguments["--mbit"].split(","))):
        with tempfile.TemporaryDirectory() as folder:
            found = measure(Path(folder), scenario, mbit, missing)
        print(f"{scenario}, {found}", flush=True)
        code |= found.carried > CARRIED_SHARE * missing
    return code


def ordinary_cluster(folder: Path, net: Net) -> Cluster:
    """Return three replicas with the default sizes, and without a small disk or a wrong clock."""
    return Cluster(
        folder,
        net,
        replicas=3,
        buffers=WRITE_BUFFER_BYTES,
        segment_bytes=SEGMENT_BYTES,
        small_disk="",
        clock_host="",
    )


def measure(
    folder: Path,
    scenario: str,
    mbit: float,
    missing: int,
    watch: Callable[[Host], None] = lambda _: None,
) -> CatchUp:
    """Run a scenario on a new cluster. Raise an error if a send fails or the host stays behind.
    `watch` runs in a thread while the host catches up."""
    with Net(HOSTS) as net, namespace(net.clients):
        cluster = ordinary_cluster(folder, net)
        with closing(cluster), ThreadPoolExecutor(1) as threads:
            far = cluster.hosts[-1]
            cluster.up()
            cluster.wait(cluster.is_whole, SPARE_SECONDS, "the cluster is whole")
            cluster.down([far])
            asyncio.run(_store(cluster, missing))
            if scenario != "returning":
                shutil.rmtree(cluster.folder_of("storage-3"))
            for host in cluster.hosts[:-1] if scenario == "sealed" else []:
                words = [sys.executable, "-m", "zmqim.cli", "segment", "seal", "--data", host.data]
                subprocess.run(words, check=True, stdout=subprocess.DEVNULL, timeout=SPARE_SECONDS)
            net.narrow(far.name, mbit)
            before = net.carried(far.name)[0]
            cluster.start(far)
            cluster.wait(lambda: _is_heard(cluster), SPARE_SECONDS, "storage-3 has started")
            watching = threads.submit(watch, far)
            seconds, waits = asyncio.run(_chat(cluster, SPARE_SECONDS + missing * 16 / mbit / 1e6))
            watching.result()
            return CatchUp(mbit, missing, net.carried(far.name)[0] - before, seconds, waits)


async def _store(cluster: Cluster, size: int) -> None:
    async def send_each(numbers: Iterator[int]) -> None:
        for number in numbers:
            await _send(cluster, number, PAYLOAD_BYTES)

    numbers = iter(range(size // PAYLOAD_BYTES))
    await asyncio.gather(*[send_each(numbers) for _ in range(32)])


async def _chat(cluster: Cluster, seconds_max: float) -> tuple[float, list[float]]:
    """Send five messages a second until the host has caught up. Return the seconds of the catch-up,
    and those of each send."""
    waiting = asyncio.create_task(asyncio.to_thread(_wait_for_replicas, cluster, seconds_max))
    sends: list[asyncio.Task[float]] = []
    while not waiting.done():
        sends.append(asyncio.create_task(_send(cluster, len(sends), 20)))
        await asyncio.sleep(0.2)
    return await waiting, await asyncio.gather(*sends)


async def _send(cluster: Cluster, number: int, size: int) -> float:
    """Send a message that cannot be compressed, and return the seconds that this took."""
    assert cluster.net is not None
    api = f"http://{cluster.net.address(HOSTS[number % 2])}:5001"
    message = {
        "from_uid": "news",
        "channel_id": f"reader-{number % 200}",
        "channel_type": 1,
        "payload": b64encode(os.urandom(size)).decode(),
    }
    began = time.monotonic()
    await call(api, "/message/send", message, key=cluster.api_key)
    return time.monotonic() - began


def _is_heard(cluster: Cluster) -> bool:
    details = (cluster.status() or {"details": {}})["details"]
    members = details.get("storage-1", {}).get("members", [])
    return any(one["name"] == "storage-3" and one["state"] == "alive" for one in members)


def _wait_for_replicas(cluster: Cluster, seconds_max: float) -> float:
    began = time.monotonic()
    while time.monotonic() - began < seconds_max:
        rows: list[dict[str, Any]] = cluster.partitions()
        if len(rows) > cluster.ring.partitions and all(row["fully_replicated"] for row in rows):
            return time.monotonic() - began
        time.sleep(0.5)
    raise NotInTime(f"storage-3 has not caught up within {seconds_max:.0f} s")


if __name__ == "__main__":
    sys.exit(main())
