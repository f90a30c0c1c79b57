"""Rounds of damage that a cluster must heal: `python -m tools.chaos.healing --help`.

Each round has a new cluster of three storages with three replicas of four partitions. The cluster
is filled with messages and restarted, so that the messages are in tables of LevelDB. Then the tool
changes one byte at a random place, while some users continue to write. The round succeeds if

- every partition is fully replicated again in time,
- the HTTP API shows every acknowledged message in its channel, without a gap or a repeat, and
- all replicas have the same content.
"""

from __future__ import annotations

import asyncio
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from random import Random
from statistics import median

from docopt import docopt

from tools.chaos.cluster import Cluster, NotInTime
from tools.chaos.faults.damage import rot, rot_partition
from tools.chaos.faults.disks import ROTTEN_SECONDS_MAX, empty, times_set_aside
from tools.chaos.faults.rig import RECOVERY_SECONDS_MAX
from tools.chaos.replicas import Replica, differences, read_storage
from zmqim.client import Client
from zmqim.client.http import call
from zmqim.client.messages import Message, Sent
from zmqim.errors import DamagedData, ZmqimError
from zmqim.limits import WRITE_BUFFER_BYTES

USAGE = """Damage a cluster and let it heal, round after round. Each round changes another byte.

Usage:
  tools.chaos.healing [options] [SCENARIO...]

Scenarios (default: all):
  rows-and-disk    A byte changes in the rows of a partition that storage-1 leads, and storage-2
                   loses its disk. The copy to the new disk reads the byte.
  compaction       A byte changes in the journal or in the rows of storage-2. Storage-2 is restarted
                   while users write, until a compaction reads the byte.

Options:
  --rounds N       Rounds of each scenario [default: 20].
  --seed N         Seed of the first round; the next round has the next seed [default: 1].
  --messages N     Messages before the damage [default: 30000].
  -h --help        Show this.

The exit code is 1 if a round failed. The folder of a failed round stays, and the line about the
round names it.
"""

PARTITIONS = 4
USERS = 32
"""Number of users. Each writes into a group of their own, so that the groups are spread over all
partitions."""
SENDS_AT_ONCE = 32
"""Number of unanswered messages per user while the cluster is filled."""
PAUSE_SECONDS = 0.5
"""Pause between two messages of a user while the cluster repairs the damage."""
MESSAGES_BETWEEN = 300
"""Number of messages between two restarts of the damaged storage."""
RESTARTS_MAX = 6
"""Maximum number of restarts. When reached: the round continues although no compaction has read the
changed byte."""
GROUP = 2
PAGE = 1_000
TEXT = "x" * 100


class Failed(Exception):
    """The cluster lost or changed messages, or did not answer. The text gives details."""


class Writer:
    """A user who writes into a group of their own, and notes the acknowledged messages."""

    def __init__(self, cluster: Cluster, number: int) -> None:
        urls = [{u.scheme: u.url for u in one.listeners} for one in cluster.topology.gateways]
        self._tcp = [one["wkproto"].replace("wkproto", "tcp") for one in urls]
        self._api = [one["http"] for one in urls]
        self._key = cluster.api_key
        self._uid, self._group = f"user-{number}", f"group-{number}"
        self._count = 0
        self.acknowledged: dict[str, Sent] = {}
        """The acknowledgement of each message, by its text."""

    async def register(self) -> None:
        """Create the user and the group."""
        user = {"uid": self._uid, "token": self._uid, "device_level": 1}
        await call(self._api, "/user/token", user, key=self._key)
        group = {"channel_id": self._group, "channel_type": GROUP, "subscribers": [self._uid]}
        await call(self._api, "/channel", group, key=self._key)

    def client(self) -> Client:
        """Return a new session of the user."""
        return Client(self._tcp, self._uid, self._uid, api=self._api, api_key=self._key)

    async def send(self, client: Client) -> None:
        """Send one message, and note its acknowledgement."""
        self._count += 1
        text = f"{self._uid} {self._count} {TEXT}"
        self.acknowledged[text] = await client.send(self._group, text, GROUP)

    async def fill(self, count: int) -> None:
        """Send `count` messages as fast as they are acknowledged."""
        left = iter(range(count))

        async def send_next() -> None:
            for _ in left:
                await self.send(client)

        async with self.client() as client, asyncio.TaskGroup() as group:
            for _ in range(SENDS_AT_ONCE):
                group.create_task(send_next())

    async def check(self) -> None:
        """Raise `Failed` unless the history of the group has exactly one copy of each acknowledged
        message."""
        history: list[Message] = []
        async with self.client() as client:
            while page := await self._page(client, len(history) + 1):
                history += page
        if [one.message_seq for one in history] != list(range(1, len(history) + 1)):
            raise Failed(f"{self._group} has gaps or repeats in its history")
        found = {one.payload.decode(): Sent(one.message_id, one.message_seq) for one in history}
        wrong = [text for text, sent in self.acknowledged.items() if found.get(text) != sent]
        if wrong or len(found) != len(history):
            raise Failed(
                f"{self._group}: {len(wrong)} acknowledged messages are missing or changed, and"
                f" {len(history) - len(found)} are doubled: {[one[:20] for one in wrong[:5]]}"
            )

    async def _page(self, client: Client, start: int) -> list[Message]:
        """Read a page of the history. Retry while the partition has no leader."""
        deadline = time.monotonic() + RECOVERY_SECONDS_MAX
        while True:
            try:
                return await client.history(
                    self._group, GROUP, start=start, limit=PAGE, upwards=True
                )
            except ZmqimError as error:
                if time.monotonic() > deadline:
                    raise Failed(f"{self._group} cannot be read: {error.what}") from error
                await asyncio.sleep(0.5)


class Round:
    """One round: a new cluster, its users and its damage."""

    def __init__(self, folder: Path, seed: int) -> None:
        self.cluster = Cluster(
            folder, None, replicas=3, partitions=PARTITIONS, buffers=WRITE_BUFFER_BYTES,
            small_disk="", clock_host="",
        )  # fmt: skip
        self.random = Random(seed)
        self.writers = [Writer(self.cluster, number) for number in range(USERS)]
        self.rotten = ""
        """The name of the storage with the changed byte."""

    @property
    def is_found(self) -> bool:
        """True if the storage has found the damage and set data aside."""
        return times_set_aside(self.cluster, self.rotten) > 0

    @property
    def acknowledged(self) -> int:
        """Number of acknowledged messages of all users."""
        return sum(len(writer.acknowledged) for writer in self.writers)

    def wait_whole(self, seconds: float = ROTTEN_SECONDS_MAX) -> float:
        """Wait until every partition is fully replicated, and return the seconds that this took."""
        return self.cluster.wait(self.cluster.is_whole, seconds, "every partition is replicated")

    def wait_for_messages(self, count: int) -> None:
        """Wait until `count` more messages are acknowledged."""
        wanted = self.acknowledged + count
        self.cluster.wait(
            lambda: self.acknowledged >= wanted, RECOVERY_SECONDS_MAX, f"{count} more messages"
        )

    async def play(self, scenario: Callable[[Round], str], messages: int) -> tuple[str, float]:
        """Play the round. Return a description of the damage, and the seconds until the cluster was
        fully replicated again. Raise `Failed` if messages were lost or changed."""
        cluster, writers = self.cluster, self.writers
        await asyncio.to_thread(cluster.up)
        for writer in writers:
            await writer.register()
        await asyncio.gather(*(writer.fill(messages // USERS) for writer in writers))
        await asyncio.to_thread(cluster.down)
        await asyncio.to_thread(cluster.up)
        await asyncio.to_thread(self.wait_whole)
        async with self._writing():
            done = await asyncio.to_thread(scenario, self)
            seconds = await asyncio.to_thread(self.wait_whole)
        await asyncio.gather(*(writer.check() for writer in writers))
        # The check may have read a flipped byte that nothing had read before.
        await asyncio.to_thread(self.wait_whole)
        await asyncio.to_thread(cluster.down)
        self._compare_replicas()
        return f"{done}, {'found' if self.is_found else 'not found'}", seconds

    @asynccontextmanager
    async def _writing(self) -> AsyncIterator[None]:
        """Let every user write inside the block."""
        is_over = asyncio.Event()

        async def write(writer: Writer) -> None:
            async with writer.client() as client:
                while not is_over.is_set():
                    await writer.send(client)
                    await asyncio.sleep(PAUSE_SECONDS)

        async with asyncio.TaskGroup() as group:
            for writer in self.writers:
                group.create_task(write(writer))
            try:
                yield
            finally:
                is_over.set()

    def _compare_replicas(self) -> None:
        """Raise `Failed` unless every storage has every message, and all replicas are equal."""
        replicas: list[Replica] = []
        copies = 0
        for name in self.cluster.named("storage"):
            try:
                replicas += read_storage(self.cluster.folder_of(name))
                copies += 1
            except DamagedData:  # Nothing has read the flipped byte before.
                if name != self.rotten or self.is_found:
                    raise
        if found := differences(replicas):
            raise Failed("; ".join(found))
        stored = sum(len(rows) for one in replicas for rows in one.messages.values())
        if stored < copies * self.acknowledged:
            raise Failed(f"{stored} messages in {copies} copies of {self.acknowledged}")


# ---- scenarios -----------------------------------------------------------------------------------


def rot_rows_and_lose_disk(played: Round) -> str:
    """Change a byte in the rows of storage-1, and empty the folder of storage-2."""
    cluster, random = played.cluster, played.random
    name = played.rotten = "storage-1"
    placement = cluster.ring.placement
    partition = random.choice([one for one, owners in enumerate(placement) if owners[0] == name])
    cluster.wait(
        lambda: cluster.leaders()[partition] == name,
        RECOVERY_SECONDS_MAX,
        f"{name} leads partition {partition}",
    )
    with cluster.stopped("storage-2"):
        done = rot_partition(cluster.folder_of(name), partition, random.random())
        empty(cluster, "storage-2")
    return str(done)


def rot_until_compaction(played: Round) -> str:
    """Change a byte in a file of storage-2, and restart storage-2 until a compaction reads the
    byte."""
    cluster, random = played.cluster, played.random
    name = played.rotten = "storage-2"
    file = random.choice(["journal table", "rows table"])
    done = rot(cluster.folder_of(name), file, random.random())
    restarts = 0
    while restarts < RESTARTS_MAX and not played.is_found:
        cluster.signal(name, signal.SIGKILL)
        restarts += 1
        played.wait_for_messages(MESSAGES_BETWEEN)
        cluster.wait(
            lambda: played.is_found or cluster.states()[name] == "alive",
            ROTTEN_SECONDS_MAX,
            f"{name} serves again or finds the byte",
        )
    return f"{done}, {restarts} restarts"


SCENARIOS = {"rows-and-disk": rot_rows_and_lose_disk, "compaction": rot_until_compaction}


# ---- rounds --------------------------------------------------------------------------------------


def main() -> int:
    """Run the command and return its exit code."""
    arguments = docopt(USAGE)
    names = arguments["SCENARIO"] or list(SCENARIOS)
    if unknown := set(names) - SCENARIOS.keys():
        print(f"unknown scenario {', '.join(unknown)}; there are {', '.join(SCENARIOS)}")
        return 2
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    first, rounds = int(arguments["--seed"]), int(arguments["--rounds"])
    failed = 0
    for name in names:
        healed = []
        for seed in range(first, first + rounds):
            seconds = play(name, seed, int(arguments["--messages"]))
            healed += [] if seconds is None else [seconds]
        failed += rounds - len(healed)
        times = f", median {median(healed):.1f} s, longest {max(healed):.1f} s" if healed else ""
        print(f"{name}: {len(healed)} of {rounds} rounds healed{times}", flush=True)
    return int(failed > 0)


def play(name: str, seed: int, messages: int) -> float | None:
    """Play one round, and print its result. Return the seconds until the cluster was fully
    replicated again, or None if the round failed."""
    folder = Path(tempfile.mkdtemp(prefix="zmqim-healing-"))
    played = Round(folder, seed)
    seconds = None
    began = time.monotonic()
    try:
        done, seconds = asyncio.run(played.play(SCENARIOS[name], messages))
        words = f"healed in {seconds:.1f} s ({done})"
    except* (Failed, NotInTime, ZmqimError) as errors:
        words = f"FAILED: {'; '.join(map(str, errors.exceptions))}; see {folder}"
    finally:
        played.cluster.close()
    if seconds is not None:
        shutil.rmtree(folder)
    took, load = time.monotonic() - began, os.getloadavg()[0]
    counted = f"{played.acknowledged:,} messages, {took:.0f} s, load {load:.0f}"
    print(f"{name} {seed}: {words}; {counted}", flush=True)
    return seconds


if __name__ == "__main__":
    sys.exit(main())
