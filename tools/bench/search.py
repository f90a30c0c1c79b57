"""Measure search on a real cluster, and the same sends on a cluster without search.

Usage:
  search.py MESSAGES [--topology NAME] [--searches N]

Options:
  --topology NAME  A shipped topology [default: quickstart].
  --searches N     Searches for each text [default: 100].

Run it as `python -m tools.bench.search`. One user is in 200 groups, which have a fiftieth
of the messages. The tool searches when the other groups have a tenth of their messages, and again
at the end. The texts are made-up Chinese and English with the frequencies of Zipf's law. One client
sends them over WKProto, and nobody receives them: no send is cheaper. Each other group has about
100 messages.
"""

from __future__ import annotations

import asyncio
import json
from contextlib import ExitStack
from itertools import accumulate
from pathlib import Path
from random import Random
from string import ascii_lowercase
from tempfile import TemporaryDirectory
from time import monotonic
from typing import Any

import aiohttp
from docopt import docopt

from tools.bench.parts.command_line import ROOT, treat_signals_as_ctrl_c
from tools.bench.parts.servers import on_free_ports, start_cluster
from zmqim.bench.sampling import usages_of
from zmqim.client import Client
from zmqim.node.cluster import Running
from zmqim.node.control import ask
from zmqim.search.indexer import ROUND_SECONDS

OWN_GROUPS = 200
AT_ONCE = 64
LIMITS = "\n[limits]\nsends_per_second = 1_000_000\nsend_burst = 1_000_000\n"


class Texts:
    """Makes the same texts in each run, and counts their bytes."""

    def __init__(self) -> None:
        random = self.random = Random(1)
        self.size = 0
        self.han = [chr(0x4E00 + number) for number in range(3_500)]
        lengths = random.choices(range(2, 10), k=20_000)
        self.words = ["".join(random.choices(ascii_lowercase, k=one)) for one in lengths]
        self._scripts = [
            (pool, list(accumulate(1 / rank for rank in range(1, len(pool) + 1))), joint, most)
            for pool, joint, most in ((self.han, "", 45), (self.words, " ", 22))
        ]

    def next(self) -> str:
        random = self.random
        pool, weights, joint, most = random.choice(self._scripts)
        text = joint.join(random.choices(pool, cum_weights=weights, k=random.randint(2, most)))
        if random.random() < 0.05:
            text += f" SO{random.randrange(10**10)}"
        self.size += len(text.encode())
        return text


class Run:
    """The measurements on one cluster."""

    def __init__(self, cluster: Running, data: Path, http: aiohttp.ClientSession) -> None:
        self.cluster, self.data, self.http = cluster, data, http
        self.texts = Texts()
        self.groups = OWN_GROUPS
        self.cpu_seconds: dict[str, float] = {}

    async def post(self, path: str, **body: object) -> Any:
        async with self.http.post(path, json=body, raise_for_status=True) as answer:
            return await answer.json()

    async def prepare(self, messages: int) -> None:
        self.groups += 1 + messages // 100
        await self.post("/user/token", uid="writer", token="token")
        numbers = iter(range(self.groups))

        async def create() -> None:
            for one in numbers:
                uids = ["writer", "reader"] if one < OWN_GROUPS else ["writer"]
                await self.post("/channel", channel_id=f"g{one}", channel_type=2, subscribers=uids)

        await asyncio.gather(*[create() for _ in range(AT_ONCE)])

    def _indexers(self) -> list[dict[str, Any]]:
        names = [one.parent.name for one in sorted(self.data.glob("*/search"))]
        states: list[Any] = [ask(self.data / "run", name, "status") for name in names]
        return [one["search"] for one in states]

    def _pids(self) -> dict[str, int]:
        indexers = {f"indexer-{n}": one["pid"] for n, one in enumerate(self._indexers(), 1)}
        return self.cluster.pids() | indexers

    def _cpu_ms(self) -> float:
        return sum(one.cpu_seconds for one in usages_of(self._pids()).values()) * 1_000

    async def _wait_for_indexers(self) -> None:
        before: list[dict[str, Any]] = []
        while before != (before := self._indexers()):
            await asyncio.sleep(ROUND_SECONDS + 1)

    async def send(self, client: Client, own: int, others: int) -> None:
        """Send to the user's and to other groups, and count the cluster's processor time."""
        random = self.texts.random
        groups = random.choices(range(OWN_GROUPS), k=own)
        groups += random.choices(range(OWN_GROUPS, self.groups), k=others)
        random.shuffle(groups)
        pids = self._pids()
        before = usages_of(pids)

        async def send_some() -> None:
            while groups:
                await client.send(f"g{groups.pop()}", self.texts.next(), channel_type=2)

        await asyncio.gather(*[send_some() for _ in range(AT_ONCE)])
        await self._wait_for_indexers()
        for name, usage in usages_of(pids).items():
            used = usage.cpu_seconds - before[name].cpu_seconds
            self.cpu_seconds[name] = self.cpu_seconds.get(name, 0) + used

    async def search(self, text: str) -> tuple[float, int]:
        """Return the milliseconds and the total of a search."""
        began = monotonic()
        answer = await self.post(
            "/plugins/wk.plugin.search/usersearch",
            uid="reader",
            payload={"content": text},
            highlights=["payload.content"],
        )
        assert not answer["incomplete"], "the answer is incomplete"
        return round((monotonic() - began) * 1_000, 1), answer["total"]

    async def time_searches(self, count: int) -> None:
        han, words = self.texts.han, self.texts.words
        for name, text in (
            ("the most common character", han[0]),
            ("two common characters", han[0] + han[1]),
            ("the most common word", words[0]),
            ("a rare word", words[500]),
        ):
            before = self._cpu_ms()
            found = sorted([await self.search(text) for _ in range(count)])
            (p50, total), (p99, _) = found[count // 2], found[(count * 99 - 1) // 100]
            cpu = (self._cpu_ms() - before) / count
            print(f"  {name}: p50 {p50} ms, p99 {p99} ms, processor {cpu:.0f} ms, {total} hits")


async def measure(cluster: Running, data: Path, messages: int, searches: int) -> float:
    """Print the figures of one cluster, and return its processor time per send in µs."""
    gateway = cluster.gateways[0]
    async with aiohttp.ClientSession(gateway["http"], headers={"token": cluster.api_key()}) as http:
        run = Run(cluster, data, http)
        await run.prepare(messages)
        own = messages // 50
        tenth = (messages - own) // 10
        async with Client(gateway["tcp"], uid="writer", token="token") as client:
            for name, counts in (("a tenth", (own, tenth)), ("all", (0, messages - own - tenth))):
                await run.send(client, *counts)
                if searches:
                    print(f"With {name} of the other messages:")
                    await run.time_searches(searches)
            if searches:
                await asyncio.sleep(ROUND_SECONDS)  # The write-ahead logs shrink.
                size = sum(one.stat().st_size for one in data.glob("storage-1/search/*"))
                print(f"Index: {size:,} bytes, {size / run.texts.size:.2f} times the text")
                await client.send("g0", "thenewestmessage", channel_type=2)
                time_ms, total = await run.search("thenewestmessage")
                print(f"A search right after a SENDACK: {total} hit after {time_ms} ms")
    costs = {name: round(used * 1e6 / messages) for name, used in run.cpu_seconds.items()}
    print(f"µs per send {'with' if searches else 'without'} search: {json.dumps(costs)}")
    return sum(costs.values())


def main() -> None:
    """Measure both clusters."""
    arguments = docopt(__doc__ or "")
    treat_signals_as_ctrl_c()
    costs = []
    for table, searches in (("[search]\n", int(arguments["--searches"])), ("", 0)):
        text = on_free_ports(arguments["--topology"])
        with TemporaryDirectory() as folder, ExitStack() as stack:
            cluster = start_cluster(text + LIMITS + table, str(ROOT), stack, Path(folder))
            data, messages = Path(folder) / "data", int(arguments["MESSAGES"])
            costs.append(asyncio.run(measure(cluster, data, messages, searches)))
    print(f"With search a send costs {costs[0] / costs[1] - 1:.0%} more.")


if __name__ == "__main__":
    main()
