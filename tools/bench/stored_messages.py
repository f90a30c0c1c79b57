"""Measure what stored messages cost: disk, memory, the start, and a page of old messages.

Usage:
  stored_messages.py [options]
  stored_messages.py --open FOLDER [--partitions N]

Options:
  --messages N    Messages to store [default: 1000000].
  --partitions N  Partitions of the storage [default: 32].
  --channels N    Person channels [default: 10000].
  --open FOLDER   Only start a storage on the stores in FOLDER, and print seconds and memory.
  --folder DIR    The stores are made in this folder, and removed again [default: /tmp].
  -h --help       Show this.

One storage stores chat messages with payloads of 100 bytes on average, made of the words of a text
file. Then it moves all messages into segments, as after `zmqim segment seal`. The sizes do not
include the file `reserve`.
"""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from time import perf_counter

import msgspec
import orjson
from docopt import docopt

sys.path.insert(0, str(Path(__file__).parents[2]))
from tools.bench.storage_turn import Cluster, Storage
from zmqim.chat.features.members.model import HeadRow
from zmqim.chat.machine.reading import answer
from zmqim.chat.queries import MessagesQuery
from zmqim.chat.results import MessagesPage
from zmqim.storage.sizes import Sizes

PER_ROUND = 1_000
QUIET_ROUNDS = 5
"""Number of rounds without messages after each round with PER_ROUND messages. So the storage can
move messages into segments as fast as new messages come."""
TEXT_BYTES = 72
"""Average length of a text. With its JSON around it a payload has 100 bytes."""
PAGE = 50


def chat_texts() -> Callable[[], bytes]:
    """Return a function that makes the payload of a chat message."""
    random = Random(1)
    pages = sorted((Path(__file__).parents[2] / "docs/internals").glob("bus*.md"))
    text = "".join(page.read_text() for page in pages)
    words = re.findall(r"[A-Za-z']+", text)

    def payload() -> bytes:
        size = 1 + int(random.expovariate(1 / TEXT_BYTES))
        text = ""
        while len(text) < size:
            text += random.choice(words) + " "
        return orjson.dumps({"type": 1, "content": text[:size]})

    return payload


def disk_bytes(folder: Path) -> int:
    """Return the size of all files."""
    return sum(path.stat().st_size for path in folder.rglob("*") if path.is_file())


def seal(cluster: Cluster, storage: Storage) -> None:
    """Move all messages into segments, as `zmqim segment seal` does."""
    storage.core.sealer.seal_all(cluster.now)
    while storage.core.sealer.left():
        cluster.round(0)
    storage.core.trim_logs()
    for _ in range(5):
        cluster.round(0)
    while not storage.stores.shrink():
        cluster.round(0)


def read_pages(storage: Storage) -> list[float]:
    """Return how many milliseconds it takes to read pages of old messages. Each page is from a
    channel that was not read before."""
    found = []
    for replica in storage.core.partitions.values():
        tag = replica.state.keys.head_tag
        for _, body in replica.state.view.scan(tag, tag + b"\xff", limit=20):
            head = msgspec.msgpack.decode(body, type=HeadRow)
            if head.last_sequence < PAGE:
                continue
            start = (head.last_sequence + PAGE) // 2
            query = MessagesQuery(head.channel_type, head.channel_id, start=start, limit=PAGE)
            began = perf_counter()
            page = answer(replica.state, query)
            found.append((perf_counter() - began) * 1e3)
            assert isinstance(page, MessagesPage)
    return sorted(found)


def start(folder: Path, partitions: int) -> None:
    """Start a storage that has messages already. Print how long this took, and how much memory the
    storage uses."""
    began = perf_counter()
    cluster = Cluster(folder, 1, partitions, 10, settles=False)
    seconds = perf_counter() - began
    (storage,) = cluster.storages.values()
    cluster.round(100)
    cluster.round(0)
    pages = int(Path("/proc/self/statm").read_text().split()[1])
    print(f"serves after {seconds:.2f} s, {pages * 4096 / 1e6:.0f} MB of memory")
    storage.stores.close()


def main() -> None:
    """Fill a storage, and print the figures."""
    arguments = docopt(__doc__ or "")
    wanted, partitions = int(arguments["--messages"]), int(arguments["--partitions"])
    if arguments["--open"]:
        start(Path(arguments["--open"]), partitions)
        return
    payload, raw = chat_texts(), 0

    def counted() -> bytes:
        nonlocal raw
        made = payload()
        raw += len(made)
        return made

    with TemporaryDirectory(prefix="stored", dir=arguments["--folder"]) as name:
        folder = Path(name)
        cluster = Cluster(folder, 1, partitions, int(arguments["--channels"]), Sizes(), counted)
        (storage,) = cluster.storages.values()
        began = perf_counter()
        for done in range(0, wanted, PER_ROUND):
            cluster.round(PER_ROUND)
            for _ in range(QUIET_ROUNDS):
                cluster.round(0)
            if done % (PER_ROUND * 200) == 0:
                print(f"{done:,} messages after {perf_counter() - began:.0f} s", file=sys.stderr)
        print(f"payload {raw / wanted:.0f} B a message")
        before = disk_bytes(folder)
        print(f"before sealing {before / raw:.2f} x the payload")
        began = perf_counter()
        seal(cluster, storage)
        after = disk_bytes(folder)
        print(f"after sealing {after / raw:.2f} x the payload, {perf_counter() - began:.0f} s")
        for path in sorted((folder / "storage-1").iterdir()):
            size = disk_bytes(path) if path.is_dir() else path.stat().st_size
            print(f"  {path.name:14} {size / raw:.3f}")
        pages = read_pages(storage)
        print(
            f"a page of {PAGE}: median {pages[len(pages) // 2]:.2f} ms, longest {pages[-1]:.2f} ms"
        )
        storage.stores.close()
        words = [sys.executable, __file__, "--open", name, "--partitions", str(partitions)]
        subprocess.run(words, check=True)


if __name__ == "__main__":
    main()
