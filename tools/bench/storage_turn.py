"""Measure the cost of a turn of storages that replicate to each other, in microseconds of one core.

Usage:
  storage_turn.py [options]

Options:
  --replicas N    Number of storages. Each has all partitions and leads its share [default: 3].
  --per-turn N    Number of messages per round, for all storages together [default: 64].
  --turns N       Number of measured turns of each storage [default: 1000].
  --partitions N  Partitions of the cluster [default: 32].
  --channels N    Person channels, spread over the partitions [default: 128].
  --seal BYTES    Size at which messages move into a segment [default: 8388608].
  --folder DIR    The stores are made in this folder, and removed again [default: /dev/shm].
  --profile       Also print which functions take the time. This makes the run slower.
  -h --help       Show this.

In a round, all messages that were sent in the round before arrive, and each storage takes one turn.
The program decodes the messages from the same frames as the bus. So in each turn a storage leads,
follows, acknowledges and pushes, as under a steady load.

The program prints the time of the main thread per round, by part, and the time of LevelDB's own
thread. It also prints the sum per message, and per partition to which a storage had to write. To
find the fixed cost of a turn, compare two runs with different numbers of messages. Counts of
instructions vary less than times: run valgrind --tool=cachegrind --cache-sim=no with two different
numbers of turns, and take the difference.
"""

from __future__ import annotations

import cProfile
import pstats
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from time import process_time, thread_time

from docopt import docopt

from zmqim.bus.effects import Peer, Send, View
from zmqim.bus.frames.envelope import Codec
from zmqim.bus.frames.outbox import Outbox
from zmqim.bus.messages import (
    Answer,
    Answers,
    Message,
    NoticeAck,
    NoticeAcks,
    NoticeBatches,
    OutcomeCode,
    Outcomes,
    Propose,
    Role,
    RoutedItem,
    Submit,
)
from zmqim.chat.channels import person_channel_id, route_key_of_channel
from zmqim.chat.codes import ChannelType
from zmqim.chat.encoding import encode
from zmqim.chat.operations import SendMessage
from zmqim.ids import ClusterId, Incarnation, NodeName, NodeUuid
from zmqim.meta.birth import BirthCore
from zmqim.meta.record import born
from zmqim.ring.document import RingDocument
from zmqim.ring.partitions import partition_of
from zmqim.storage.cluster.genesis import first_batch
from zmqim.storage.core import StorageCore
from zmqim.storage.effects import WriteJournal, WriteState, write_segment
from zmqim.storage.sizes import Sizes
from zmqim.storage.stores import Stores
from zmqim.store.folder.disk import DiskRoom
from zmqim.store.journal import open_journal
from zmqim.store.mark import DurableMark
from zmqim.store.rows import open_rows
from zmqim.store.segments import SegmentFiles

ROUTER = NodeName("router-1")
CLUSTER = ClusterId(bytes(16))
WALL_MS = 1_750_000_000_000
TURN_MS = 32
PARTS = ("bus", "core", "journal", "rows", "segments")
SETTLING_TURNS = 400
"""Number of rounds before the measurement, in which each partition's leadership moves to its home
leader."""


class Place:
    """A storage, as the topology describes it."""

    def __init__(self, name: NodeName) -> None:
        self.name = name
        self.zone = ""
        self.weight = 1


class Clock:
    """Adds up the processor time between `start` and `stop` for each part."""

    def __init__(self) -> None:
        self.seconds = dict.fromkeys(PARTS, 0.0)
        self._began = 0.0

    def start(self) -> None:
        self._began = thread_time()

    def stop(self, part: str) -> None:
        self.seconds[part] += thread_time() - self._began


class Storage:
    """A storage core with real stores and the queues of its links."""

    def __init__(
        self, name: NodeName, folder: Path, ring: RingDocument, clock: Clock, sizes: Sizes
    ) -> None:
        self.name = name
        self.me = Peer(name, Role.STORAGE, uuid_of(name), Incarnation(1))
        self._clock = clock
        is_new = not folder.exists()
        folder.mkdir(exist_ok=True)
        self.stores = Stores(
            open_journal(folder / "raft", create=is_new),
            open_rows(folder / "state", create=is_new),
            DurableMark(folder / "durable.mark", ring.partitions + 1, create=is_new),
            DiskRoom(folder),
            SegmentFiles(folder / "segments", folder / "state"),
        )
        names = ring.placement[0]
        places = [Place(one) for one in names]
        uuids: dict[str, bytes] = {one: uuid_of(one) for one in names}
        record = born(CLUSTER, ring, places, uuids).with_complete(True)
        if is_new:
            self.stores.journal.write(first_batch(record, self.me.node_uuid))
        self.core = StorageCore(
            self.me,
            ring,
            self.stores.rows,
            self.stores.journal,
            self.stores.journal.load(),
            BirthCore(name, self.me.node_uuid, CLUSTER, ring, places, record),
            Random(name),
            0,
            storages=places,
            memory={},
            sizes=sizes,
            segments=self.stores.segments,
        )
        header = Codec(CLUSTER, self.me.node_uuid, self.me.incarnation).header()
        self.outboxes = {to: Outbox(header, b"") for to in (*names, ROUTER) if to != name}
        self.written = 0
        """Number of partitions to which the storage wrote, summed over all turns."""

    def turn(self, now: int) -> None:
        """Take one turn, as the shell does."""
        core, clock = self.core, self._clock
        clock.start()
        effects = core.turn(now, WALL_MS + now)
        clock.stop("core")
        for effect in effects:
            clock.start()
            match effect:
                case Send(to, message):
                    self.outboxes[to].put(message)
                    clock.stop("bus")
                case WriteJournal(batch):
                    self.stores.write_journal(batch)
                    clock.stop("journal")
                    self.written += len(batch.extents)
                case WriteState(rows):
                    self.stores.write_rows(rows)
                    clock.stop("rows")
                case _:
                    write_segment(self.stores.segments, effect)
                    clock.stop("segments")
        clock.start()
        core.next_wake()
        clock.stop("core")


def person_channels(count: int, partitions: int) -> list[tuple[str, str, int]]:
    """Return the two uids and the partition of `count` channels, spread evenly over the
    partitions."""
    unused: list[list[tuple[str, str]]] = [[] for _ in range(partitions)]
    channels = []
    users = 0
    for number in range(count):
        wanted = number % partitions
        while not unused[wanted]:
            pair = (f"user-{users:05}", f"user-{users + 1:05}")
            users += 2
            key = route_key_of_channel(ChannelType.PERSON, person_channel_id(*pair))
            unused[partition_of(key, partitions)].append(pair)
        channels.append((*unused[wanted].pop(), wanted))
    return channels


class Cluster:
    """The storages, and a router that acknowledges all messages of the storages at once."""

    def __init__(
        self,
        folder: Path,
        replicas: int,
        count: int,
        channels: int,
        sizes: Sizes = Sizes(),
        payload: Callable[[], bytes] = lambda: bytes(100),
        *,
        settles: bool = True,
    ) -> None:
        names = tuple(NodeName(f"storage-{number}") for number in range(1, replicas + 1))
        turned = [names[first:] + names[:first] for first in range(replicas)]
        placement = tuple(turned[number % replicas] for number in range(count))
        self._ring = ring = RingDocument(1, count, replicas, replicas, placement)
        self.clock = Clock()
        self.storages = {
            name: Storage(name, folder / name, ring, self.clock, sizes) for name in names
        }
        self._payload = payload
        self._codec = Codec(CLUSTER, uuid_of(ROUTER), Incarnation(1))
        self._router = {name: Outbox(self._codec.header(), b"") for name in names}
        self.now = 0
        self._random = Random(1)
        self._request = 0
        self.answered = 0
        self._channels = person_channels(channels, count)
        for storage in self.storages.values():
            for other in self.storages.values():
                if other is not storage:
                    storage.core.peer_up(0, other.me)
            storage.core.peer_up(0, Peer(ROUTER, Role.ROUTER, uuid_of(ROUTER), Incarnation(1)))
            storage.core.view_changed(0, View((), (ROUTER,), names))
        self.turns = 0
        """Number of rounds until every partition had a leader."""
        while not all(storage.core.serving for storage in self.storages.values()):
            self.round(0)
            self.turns += 1
        for _ in range(SETTLING_TURNS if settles else 0):
            self.round(0)
        led = [storage.core.led for storage in self.storages.values()]
        assert max(led) - min(led) <= 1, f"the partitions are led {led}"

    def propose(self, messages: int) -> None:
        """Let the router propose `messages` messages to random channels. They are the same in every
        run."""
        items: dict[NodeName, list[RoutedItem]] = {}
        for _ in range(messages):
            one, other, partition = self._random.choice(self._channels)
            if self._random.random() < 0.5:
                one, other = other, one
            self._request += 1
            number = f"{self._request:032x}3"
            channel = person_channel_id(one, other)
            send = SendMessage(ChannelType.PERSON, channel, one, number, self._payload(), flags=2)
            item = RoutedItem(7, self._request, partition, 0, encode(send))
            items.setdefault(self._ring.placement[partition][0], []).append(item)
        for name, asked in items.items():
            self._router[name].put(Propose(asked))

    def round(self, messages: int) -> None:
        """Deliver all waiting messages and `messages` new ones. Then let each storage take a
        turn."""
        self.now += TURN_MS
        clock = self.clock
        self.propose(messages)
        clock.start()
        arrived: list[tuple[NodeName, NodeName, Message]] = []
        for source, outboxes in [
            (ROUTER, self._router),
            *((name, storage.outboxes) for name, storage in self.storages.items()),
        ]:
            for to, outbox in outboxes.items():
                while outbox.messages:
                    _, found = self._codec.decode(outbox.next_frame())
                    arrived += [(source, to, message) for message in found]
                    outbox.taken()
        clock.stop("bus")
        clock.start()
        for source, to, message in arrived:
            if to != ROUTER:
                self.storages[to].core.receive(self.now, source, message)
        clock.stop("core")
        for source, to, message in arrived:
            if to == ROUTER:
                self._take(source, message)
        for storage in self.storages.values():
            storage.turn(self.now)

    def _take(self, source: NodeName, message: Message) -> None:
        match message:
            case NoticeBatches(items=batches):
                acks = [NoticeAck(one.partition, one.term, one.items[-1].index) for one in batches]
                self._router[source].put(NoticeAcks(acks))
            case Submit(items=items):
                done = [Answer(item.request, OutcomeCode.DONE, b"") for item in items]
                self._router[source].put(Answers(done))
            case Outcomes(items=items):
                assert all(not item.code for item in items)
                self.answered += len(items)


def uuid_of(name: NodeName) -> NodeUuid:
    """Return a node uuid made of the name."""
    return NodeUuid(name.encode().ljust(16, b"-"))


def measured(cluster: Cluster, turns: int, per_turn: int) -> None:
    """Run `turns` rounds, and print the times."""
    cluster.clock.seconds = dict.fromkeys(PARTS, 0.0)
    for storage in cluster.storages.values():
        storage.written = 0
    began = process_time() - thread_time()
    for _ in range(turns):
        cluster.round(per_turn)
    compaction = (process_time() - thread_time() - began) / turns * 1e6
    parts = {part: second / turns * 1e6 for part, second in cluster.clock.seconds.items()}
    total = sum(parts.values())
    written = sum(storage.written for storage in cluster.storages.values()) / turns
    figures = "  ".join(f"{part} {figure:.0f}" for part, figure in parts.items())
    print(
        f"{figures}  sum {total:.0f}, compaction {compaction:.0f} µs a round;"
        f" {total / max(per_turn, 1) / len(cluster.storages):.1f} µs per message and replica;"
        f" {total / max(written, 1):.1f} µs for each of {written:.1f} partitions"
        f" written to ({cluster.answered} answered)"
    )


def profiled(call: Callable[[], None]) -> None:
    """Run `call` under a profiler, and print the functions that took the most time."""
    profile = cProfile.Profile()
    profile.runcall(call)
    pstats.Stats(profile, stream=sys.stdout).sort_stats("tottime").print_stats(70)


def main() -> None:
    arguments = docopt(__doc__ or "")
    per_turn, turns = int(arguments["--per-turn"]), int(arguments["--turns"])
    replicas = int(arguments["--replicas"])
    with TemporaryDirectory(prefix="storage_turn", dir=arguments["--folder"]) as folder:
        count, channels = int(arguments["--partitions"]), int(arguments["--channels"])
        sizes = Sizes(segment_bytes=int(arguments["--seal"]))
        cluster = Cluster(Path(folder), replicas, count, channels, sizes)

        def run() -> None:
            measured(cluster, turns, per_turn)

        if arguments["--profile"]:
            profiled(run)
        else:
            run()
        for storage in cluster.storages.values():
            storage.stores.close()


if __name__ == "__main__":
    main()
