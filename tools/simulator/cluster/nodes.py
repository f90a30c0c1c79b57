"""The simulated processes: the real cores and the real endpoint, with shells in virtual time.

Each write of a storage takes the time of a sync, and a kill may come during that time.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final, Generic, NamedTuple, Protocol, TypeVar

from tools.simulator.checks.cluster.notices import deleted_events_in
from tools.simulator.checks.read_load import floods_a_gateway
from tools.simulator.cluster.clocks import HostClock
from tools.simulator.cluster.disk import Disk
from tools.simulator.cluster.network import Network, SimulatedSockets
from tools.simulator.world import MS, World
from zmqim.base.system.checked_clock import CheckedClock
from zmqim.bus.effects import BusSend, LinkState, Peer, View
from zmqim.bus.endpoint import BusCore, BusEndpoint, BusEvent, feed, perform_send
from zmqim.bus.messages import (
    Answers,
    DeliverAck,
    Message,
    NoticeBatches,
    Propose,
    Role,
    Submit,
    UserChanged,
)
from zmqim.bus.peers.link_events import ReceivedMessage
from zmqim.bus.replication import LOG_VERSION
from zmqim.chat.tenants import tenants_of
from zmqim.errors import NotAdmitted
from zmqim.gateway.core import GatewayCore
from zmqim.gateway.effects import (
    AskHook,
    CloseClient,
    OnlineFound,
    RequestAnswered,
    SetReading,
    ToClient,
    ToViewers,
)
from zmqim.gateway.plugin import CloseReason, SessionChanged, TransientSent
from zmqim.gateway.requests.questions import probe_pause_ms
from zmqim.ids import Incarnation, Milliseconds, NodeName, NodeUuid, WallMilliseconds
from zmqim.limits import LEADER_PROBE_MS, LINK_SILENCE_MS_MAX
from zmqim.replication.meta.bootstrap import BootstrapCore
from zmqim.replication.meta.record import BootstrapRecord, new_bootstrap_record
from zmqim.router.core import RouterCore
from zmqim.storage.cluster.description import adopt_published
from zmqim.storage.cluster.genesis import first_batch
from zmqim.storage.core import StorageCore
from zmqim.storage.disk.interface import JournalBatch
from zmqim.storage.effects import Effect as StorageEffect
from zmqim.storage.effects import (
    FinishSegment,
    KeepSegments,
    RepairSegment,
    WriteJournal,
    WriteSegment,
    WriteState,
    write_segment,
)
from zmqim.storage.segments.full_seal import FullSeal, Step
from zmqim.storage.sizes import Sizes
from zmqim.topology.ring.document import RingDocument, ring_of
from zmqim.topology.values import Topology
from zmqim.wkproto.packets import FromClient, FromServer

WALL_START_MS = 1_750_000_000_000
"""The wall clock at the start of a run, for a process without skew."""
TURN_US_MAX = 200
"""Maximum time from an arrival to the turn that handles it, if the process is idle."""
BOOT_MS = (150, 700)
"""Minimum and maximum time of a restart: the supervisor's pause and the start of Python."""


VAIN_TURNS_MAX: Final = 1_000
"""Maximum number of successive turns of a storage that had neither events nor effects. More of them
mean that the storage asks for turns without a pause."""


class Core(BusCore, Protocol):
    """The methods that all cores have, in addition to those for the bus."""

    def wake(self, now: Milliseconds) -> None: ...
    def next_wake(self) -> int | None: ...


CoreT = TypeVar("CoreT", bound=Core)


@dataclass(frozen=True)
class Cores:
    """The classes of the cores. Tests use subclasses with faults."""

    gateway: type[GatewayCore] = GatewayCore
    router: type[RouterCore] = RouterCore
    storage: type[StorageCore] = StorageCore
    clock: type[CheckedClock] = CheckedClock


class Cluster(NamedTuple):
    """The parts that all nodes share."""

    world: World
    network: Network
    topology: Topology
    ring: RingDocument
    cores: Cores
    record: list[BootstrapRecord]
    """A list with the bootstrap record. It is empty until every storage has its uuid."""
    topology_listeners: list[Callable[[Topology], None]]
    """Functions that get each newer description of the cluster, once a node has learned it."""
    removed: set[NodeName]
    """The storages that the newest description does not name any more."""
    arrivals: dict[bytes, int]
    """Number of arrivals at a storage, for each request that a simulated user has put here."""
    journal_watchers: list[Callable[[JournalBatch], None]]
    """Functions that get each batch that a storage writes to its journal."""

    def has_removed(self, name: NodeName) -> bool:
        """Return True if the cluster may refuse this process, because it was removed."""
        return name in self.removed


def cluster_of(world: World, network: Network, topology: Topology, cores: Cores) -> Cluster:
    """Return a cluster without nodes."""
    return Cluster(world, network, topology, ring_of(topology), cores, [], [], set(), {}, [])


class Node(Generic[CoreT]):
    """One process of the topology, through all its incarnations."""

    core: CoreT
    endpoint: BusEndpoint
    sockets: SimulatedSockets

    def __init__(self, cluster: Cluster, name: NodeName, role: Role) -> None:
        self.cluster = cluster
        self.world = cluster.world
        self.name = name
        self.role = role
        self.is_alive = False
        self.incarnation = 0
        """Number of the current incarnation. Actions that were planned for an earlier incarnation
        do nothing."""
        self.turns = 0
        self._random = self.world.fork()
        self._uuid = NodeUuid(self._random.randbytes(16))
        self._clock_us = 0
        self.wall_skew_ms = 0
        self.wall_skew_ms_max = 0
        """The most that the wall clock was ever ahead."""
        self.clock: HostClock | None = None
        """The checked clock, in a run whose clocks leap."""
        self._is_poked = False
        self._busy_until = 0
        self._has_events = False
        """True if the bus had events for the core in this turn."""
        self._stopped_until = 0
        self._wake_at = -1
        self._probe_at: int | None = None
        """Time of the next round of probes. None for a process that probes no leaders."""
        self.topology = cluster.topology
        """The newest description of the cluster that this node has learned."""
        self.host_topology = cluster.topology
        """The newest one that a process of the same host has learned. The next incarnation begins
        with this description, because the supervisor starts the process with it."""
        self.has_left = False
        """True if the cluster has removed this node, so that it never starts again."""
        self.is_away = False
        """True while the node's host is down: the node does not start, and its supervisor learns no
        description."""

    def _keep(self, topology: Topology) -> None:
        self.topology = topology
        for follow in self.cluster.topology_listeners:
            follow(topology)

    @property
    def uuid(self) -> NodeUuid:
        """The uuid of a storage's disk, or of the present incarnation of a gateway or router."""
        return self._uuid

    # ---- lifetime ----------------------------------------------------------------------------

    def start(self) -> None:
        """Start a new incarnation."""
        assert not self.is_alive
        self.incarnation += 1
        self.is_alive = True
        self.topology = max(self.topology, self.host_topology, key=lambda one: one.version)
        self._is_poked = False
        self._busy_until = self._stopped_until = self.world.now
        self._wake_at = -1
        self._clock_us = self._random.randrange(1_000_000_000)
        if self.role != Role.STORAGE:
            self._uuid = NodeUuid(self._random.randbytes(16))
        incarnation = Incarnation(self.incarnation if self.role == Role.STORAGE else 1)
        self.world.note("start", self.name, self.incarnation)
        if self.clock is not None:
            self.clock.start()
        self.core = self._make_core()
        opener = self.cluster.network.opener(self.name, self.poke)

        def open_wires(*arguments: object, **options: object) -> SimulatedSockets:
            self.sockets = opener(*arguments, **options)
            return self.sockets

        identity = Peer(self.name, self.role, self._uuid, incarnation)
        self.endpoint = BusEndpoint(
            identity,
            self.topology,
            ring_of(self.topology),
            self.world.fork(),
            self.now(),
            open_wires,
            keep=self._keep,
            paces_all=self.cluster.network.is_paced,
        )
        if (clock := self.clock) is not None:
            self.endpoint.hear_time = clock.hear
            self.endpoint.doubts_time = lambda: clock.trust().is_doubted
        self._joined()
        self.poke()

    def kill(self) -> None:
        """Kill the process as with kill -9."""
        if self.is_alive:
            self.is_alive = False
            self.world.note("kill", self.name, self.incarnation)
            self.cluster.network.shut(self.sockets)
            self._died()

    def retire(self) -> None:
        """End the process in order, as its supervisor does when the node has left the cluster."""
        if self.is_alive:
            self.endpoint.leave(self.now())
            self.kill()

    def boot(self) -> None:
        """Start again after the supervisor's pause, unless the process runs already."""
        incarnation = self.incarnation
        delay = self._random.randint(*BOOT_MS) * MS
        self.world.after(delay, lambda: self._boot_if(incarnation))

    def _boot_if(self, incarnation: int) -> None:
        if (
            not self.is_alive
            and self.incarnation == incarnation
            and not self.has_left
            and not self.is_away
        ):
            self.start()

    def pause(self, duration_us: int) -> None:
        """Stop the process with SIGSTOP, and continue it later."""
        if not self.is_alive:
            return
        incarnation = self.incarnation
        self.world.note("pause", self.name, duration_us)
        self._stopped_until = max(self._stopped_until, self.world.now + duration_us)
        self._busy_until = max(self._busy_until, self._stopped_until)
        self.sockets.is_stopped = True
        if duration_us > LINK_SILENCE_MS_MAX * MS:
            self.world.after(
                LINK_SILENCE_MS_MAX * MS,
                lambda: (
                    self.cluster.network.silence(self.name)
                    if self.incarnation == incarnation
                    else None
                ),
            )
        self.world.after(duration_us, lambda: self._go_on(incarnation))

    def _go_on(self, incarnation: int) -> None:
        if (
            self.incarnation == incarnation
            and self.is_alive
            and self.world.now >= self._stopped_until
        ):
            self.sockets.is_stopped = False
            self.poke()

    def _make_core(self) -> CoreT:
        raise NotImplementedError

    def _joined(self) -> None:
        """Finish the start of an incarnation, now that it has an endpoint."""

    def _died(self) -> None:
        """Clean up after a kill."""

    # ---- time --------------------------------------------------------------------------------

    def now(self) -> Milliseconds:
        """Return the process's monotonic clock."""
        return Milliseconds((self.world.now + self._clock_us) // MS)

    def wall(self) -> WallMilliseconds:
        """Return the process's wall clock."""
        return WallMilliseconds(self._skewed() if self.clock is None else self.clock.read())

    def check_clock(self) -> HostClock:
        """Give the node a clock that can leap, and return it. Call this before the first start."""
        self.clock = HostClock(self.cluster.cores.clock, self.now, self._skewed)
        return self.clock

    def _skewed(self) -> int:
        return WALL_START_MS + self.world.now // MS + self.wall_skew_ms

    @property
    def is_between_turns(self) -> bool:
        """True if the process can answer on its control socket now."""
        return self.is_alive and not self.sockets.is_stopped and self.world.now > self._busy_until

    # ---- turns -------------------------------------------------------------------------------

    def poke(self) -> None:
        """Plan a turn soon, because there is something to do."""
        if self._is_poked or not self.is_alive:
            return
        self._is_poked = True
        incarnation = self.incarnation
        delay = max(self._busy_until - self.world.now, 0) + self._random.randrange(TURN_US_MAX)
        self.world.after(delay, lambda: self._poked(incarnation))

    def _poked(self, incarnation: int) -> None:
        if self.incarnation != incarnation or not self.is_alive:
            return
        self._is_poked = False
        if self.world.now < self._busy_until:
            self.poke()
            return
        self.turns += 1
        now = self.now()
        try:
            events = self.endpoint.turn(now, self.wall())
            self._watch(events)
            feed(self.core, now, events)
            self._has_events = bool(events)
            self._turn(now)
        except NotAdmitted:
            if not self.cluster.has_removed(self.name):
                raise
            self.kill()

    def _watch(self, events: Sequence[BusEvent]) -> None:
        """Look at the events that the core gets next."""

    def _turn(self, now: Milliseconds) -> None:
        """End the core's turn and perform its effects. Then call `_rest`."""
        raise NotImplementedError

    def _begin_to_probe(self) -> None:
        """Plan the first round of probes. Real processes do not start at the same moment."""
        self._probe_at = self.now() + self._random.randrange(LEADER_PROBE_MS)

    def _takes_probe_round(self, now: Milliseconds, pause_ms: int) -> bool:
        """Return True if a round of probes is due, and plan the next round."""
        if self._probe_at is None or now < self._probe_at:
            return False
        self._probe_at = now + pause_ms
        return True

    def _rest(self, now: Milliseconds, again: bool) -> None:
        """Send the collected frames, and plan the next turn."""
        self.endpoint.flush(now)
        due = self.core.next_wake()
        wake: int = self.endpoint.next_wake(now)
        if due is not None:
            wake = min(wake, due)
        if self._probe_at is not None:
            wake = min(wake, self._probe_at)
        if again or wake <= now:
            self.poke()
            return
        when = wake * MS - self._clock_us
        if self._wake_at < self.world.now or when < self._wake_at:
            self._wake_at = when
            incarnation = self.incarnation
            self.world.after(when - self.world.now, lambda: self._wake(incarnation, when))

    def _wake(self, incarnation: int, when: int) -> None:
        if self.incarnation == incarnation and self._wake_at == when:
            self._wake_at = -1
            self.poke()

    def _send(self, now: Milliseconds, effect: BusSend) -> bool:
        refuse = self.cluster.network.weather.refuse
        if self.role != Role.STORAGE and self.world.chance(refuse):
            self.core.undeliverable(now, effect.to, effect.message)
            return False
        return perform_send(self.endpoint, self.core, now, effect)


def number_of(name: str) -> int:
    """Return the number in the name of a process: 4 for storage-4."""
    return int(name.rpartition("-")[2])


def bootstrap_cluster(cluster: Cluster, storages: Sequence[StorageNode]) -> None:
    """Give every storage its first replicas."""
    uuids: dict[str, bytes] = {storage.name: storage.uuid for storage in storages}
    topology = cluster.topology
    record = new_bootstrap_record(
        topology.cluster_id, cluster.ring, topology.storages, uuids, LOG_VERSION
    )
    cluster.record.append(record.with_complete(True))
    for storage in storages:
        storage.disk.journal.write(first_batch(record, storage.uuid))


class IdleCore:
    """Stands in for the core of a gateway without clients, which would do next to nothing.

    With real cores, a run of a large cluster would take several times as long. Each gateway hears
    of bans and logouts, and the log keeps such an entry until all have acknowledged it.
    """

    def __init__(self) -> None:
        self.acknowledgements: list[BusSend] = []

    def receive(self, now: Milliseconds, source: NodeName, message: Message) -> None:
        if isinstance(message, UserChanged):
            self.acknowledgements.append(BusSend(source, DeliverAck(message.frame)))

    def peer_up(self, now: Milliseconds, peer: Peer) -> None: ...
    def peer_down(self, now: Milliseconds, name: NodeName) -> None: ...
    def link_changed(self, now: Milliseconds, name: NodeName, state: LinkState) -> None: ...
    def view_changed(self, now: Milliseconds, view: View) -> None: ...
    def topology_changed(self, now: Milliseconds, topology: Topology) -> None: ...
    def undeliverable(self, now: Milliseconds, to: NodeName, message: Message) -> None: ...
    def wake(self, now: Milliseconds) -> None: ...
    def next_wake(self) -> int | None:
        """Return None, because nothing is ever due."""
        return None


class IdleNode(Node[IdleCore]):
    """A gateway without clients: a real endpoint without a core."""

    def _make_core(self) -> IdleCore:
        return IdleCore()

    def _turn(self, now: Milliseconds) -> None:
        while self.core.acknowledgements:
            self._send(now, self.core.acknowledgements.pop(0))
        self._rest(now, again=False)


class RouterNode(Node[RouterCore]):
    """A router. The run ends if it answers a request that this incarnation did not get: the process
    could take such an answer for the answer to another request."""

    def _watch(self, events: Sequence[BusEvent]) -> None:
        for event in events:
            if isinstance(event, ReceivedMessage) and isinstance(event.message, Submit):
                self._requests.update([(event.source, one.request) for one in event.message.items])

    def _check_answers(self, to: NodeName, answers: Answers) -> None:
        strays = [one.request for one in answers.items if (to, one.request) not in self._requests]
        assert not strays, f"stray answers: {to} did not send {self.name} the requests {strays}"

    def _make_core(self) -> RouterCore:
        self._requests: set[tuple[NodeName, int]] = set()
        return self.cluster.cores.router(self.name, ring_of(self.topology), self.world.fork())

    def _joined(self) -> None:
        self.endpoint.publish_probes(self.core.probes.answered)
        self._begin_to_probe()

    def _turn(self, now: Milliseconds) -> None:
        wake = self.core.next_wake()
        if wake is not None and wake <= now:
            self.core.wake(now)
        if self._takes_probe_round(now, LEADER_PROBE_MS):
            self.core.probe_leaders(now)
        again = False
        for effect in self.core.turn(now):
            if isinstance(effect.message, Answers):
                self._check_answers(effect.to, effect.message)
            again |= not self._send(now, effect)
        self._rest(now, again)


class StorageNode(Node[StorageCore]):
    """A storage. Its disk survives its incarnations."""

    def __init__(
        self, cluster: Cluster, name: NodeName, disk: Disk, sizes: Sizes = Sizes()
    ) -> None:
        super().__init__(cluster, name, Role.STORAGE)
        self.disk = disk
        self.sizes = sizes
        self.crash_in = -1
        """Number of effects after which the process dies, or -1 if no crash is planned."""
        self.on_write: Callable[[], None] | None = None
        """Hears of each write when it begins."""
        self._writing: StorageEffect | None = None
        """The write whose sync has not ended."""
        self.must_cut_logs = False
        """True if the next turn begins with logs that are too large."""
        self.full_seal: FullSeal
        self._must_seal = False
        """True if the next turn begins with a request of `zmqim segment seal`."""
        self._knows_full = False
        """True if the core was told that the disk is full."""
        self._vain_turns = 0
        """Number of turns since the last one that had events or effects, or that was not due."""
        self._installs = 0
        self._segments = 0
        self._mismatches = 0

    def lose_disk(self) -> None:
        """Replace the disk with an empty one, which makes this a new node with the same name."""
        assert not self.is_alive
        self.world.note("lose_disk", self.name)
        self.disk = Disk(self.world, self.disk.sync_us)
        self._uuid = NodeUuid(self._random.randbytes(16))

    def lose_power(self) -> None:
        """Kill the process. A batch whose sync has not ended is whole or torn."""
        bodies: list[bytes | None]
        match self._writing:
            case WriteJournal(batch):
                bodies = [body for entries in batch.entries.values() for body in entries]
            case WriteState(rows):
                bodies = [body for _, body in rows]
            case _:
                self.kill()
                return
        if self.disk.survives_power_cut(bodies):
            self._write(self._writing)
        self.kill()

    def ask_to_seal(self) -> None:
        """Send the request of `zmqim segment seal`. A storage that is dead does not get it."""
        self._must_seal = self.is_alive
        self.poke()

    @property
    def is_sealing(self) -> bool:
        """True if this incarnation got a request to seal, and has not finished it."""
        if not self.is_alive:
            return False
        return self._must_seal or self.full_seal.step not in (Step.NO_REQUEST, Step.DONE)

    def _watch(self, events: Sequence[BusEvent]) -> None:
        arrivals = self.cluster.arrivals
        for event in events:
            if (
                arrivals
                and isinstance(event, ReceivedMessage)
                and isinstance(event.message, Propose)
            ):
                for item in event.message.items:
                    if item.body in arrivals:
                        arrivals[item.body] += 1

    def _make_core(self) -> StorageCore:
        disk = self.disk
        core = self.cluster.cores.storage(
            Peer(self.name, self.role, self._uuid, Incarnation(self.incarnation)),
            ring_of(self.topology),
            disk.rows,
            disk.journal,
            disk.journal.load(),
            self._bootstrap_core(),
            self.world.fork(),
            self.now(),
            storages=self.topology.storages,
            memory=disk.journal.peers(),
            sizes=self.sizes,
            segments=self.disk.segments,
        )
        disk.check(core.log_ends())
        return core

    def _joined(self) -> None:
        self._knows_full = self._must_seal = False
        self.full_seal = FullSeal(self.core, self.disk.journal.shrink)
        self.core.topology_changed(self.now(), self.topology)
        self.core.registry.has_old_processes = lambda: bool(self.endpoint.outdated())

    def _bootstrap_core(self) -> BootstrapCore:
        topology = self.topology
        return BootstrapCore(
            self.name,
            self._uuid,
            topology.cluster_id,
            self.cluster.ring,
            topology.storages,
            self.cluster.record[0],
        )

    @property
    def mismatches(self) -> int:
        """Number of wrong replicas and differing digests that this storage has counted, in all its
        incarnations."""
        here = self.core.counters["digest_mismatches"] if self.is_alive else 0
        return self._mismatches + here

    @property
    def installs(self) -> int:
        """Number of snapshots that replaced rows here, in all incarnations."""
        return self._installs + (self.core.counters["snapshots_installed"] if self.is_alive else 0)

    @property
    def segments(self) -> int:
        """Number of segments that this storage wrote, in all incarnations."""
        return self._segments + (self.core.counters["segments_written"] if self.is_alive else 0)

    def _died(self) -> None:
        self._segments += self.core.counters["segments_written"]
        self._mismatches += self.core.counters["digest_mismatches"]
        self._installs += self.core.counters["snapshots_installed"]
        self.crash_in = -1
        self._writing = None
        self.disk.crash()

    def _turn(self, now: Milliseconds) -> None:
        # As in the shell, the core gets no turn without a reason.
        if self.disk.is_full != self._knows_full:
            self._knows_full = self.disk.is_full
            self.core.disk_state(now, self._knows_full)
        if self.must_cut_logs:
            self._cut_logs()
        if self._must_seal:
            self._must_seal = False
            self.full_seal.begin(now)
        has_trimmed = self.full_seal.go_on(now)
        due = self.core.next_wake()
        if self._has_events or has_trimmed or (due is not None and due <= now):
            if self.clock is not None:
                self.core.clock_changed(self.clock.trust())
            effects = self.core.turn(now, self.wall())
            self._vain_turns = 0 if self._has_events or effects else self._vain_turns + 1
            assert self._vain_turns < VAIN_TURNS_MAX, f"{self.name} has turns without any work"
            assert not floods_a_gateway(effects), f"{self.name} floods a gateway with answers"
            self._check_notices(effects)
            self._perform(now, effects, 0)
        else:
            self._vain_turns = 0
            self._rest(now, again=False)

    def _check_notices(self, effects: Sequence[StorageEffect]) -> None:
        """Fail if the storage sends events of a message whose deletion it has applied."""
        for effect in effects:
            if isinstance(effect, BusSend) and isinstance(effect.message, NoticeBatches):
                for notices in effect.message.items:
                    replica = self.core.partitions.get(notices.partition)  # It may just have left.
                    events = list(deleted_events_in(notices, replica.state)) if replica else []
                    assert not events, f"events of deleted messages are sent: {self.name}, {events}"

    def _cut_logs(self) -> None:
        """Drop applied entries although followers lack them, as above JOURNAL_BYTES_MAX."""
        self.must_cut_logs = False
        for replica in self.core.partitions.values():
            replica.cut_log(self.disk.journal, replica.raft.applied, 0)

    def _perform(self, now: Milliseconds, effects: Sequence[StorageEffect], first: int) -> None:
        """Perform the effects in order. Effects after a write wait for the write."""
        for place in range(first, len(effects)):
            effect = effects[place]
            if self.crash_in >= 0:
                self.crash_in -= 1
                if self.crash_in < 0:
                    self._crash_at(effect)
                    return
            if isinstance(effect, BusSend):
                self._send(now, effect)
                continue
            # The effects are performed in order: messages before a write are sent before it.
            self.endpoint.flush(now)
            self._writing = effect
            if self.on_write is not None:
                self.on_write()
            delay = self.disk.sync_delay()
            self._busy_until = max(self._busy_until, self.world.now + delay + 1)
            self.world.after(delay, partial(self._synced, self.incarnation, effects, place))
            return
        adopt_published(self.core, self.endpoint, now)
        self._rest(now, False)

    def _synced(self, incarnation: int, effects: Sequence[StorageEffect], place: int) -> None:
        if self.incarnation != incarnation or not self.is_alive:
            return
        if self.sockets.is_stopped:
            self._busy_until = max(self._busy_until, self.world.now + MS + 1)
            self.world.after(MS, partial(self._synced, incarnation, effects, place))
            return
        self._writing = None
        self._write(effects[place])
        self._perform(self.now(), effects, place + 1)

    @property
    def is_writing(self) -> bool:
        """True while a write waits for its sync. The core is then ahead of the disk."""
        return self._writing is not None

    def _write(self, effect: StorageEffect) -> None:
        match effect:
            case WriteJournal(batch):
                self.disk.write_journal(batch)
                for watch in self.cluster.journal_watchers:
                    watch(batch)
            case WriteState(rows):
                self.disk.write_rows(rows)
            case WriteSegment() | FinishSegment() | RepairSegment():
                write_segment(self.disk.segments, effect)
            case KeepSegments(partition, names):
                self._check_removal(partition, names)
                write_segment(self.disk.segments, effect)

    def _check_removal(self, partition: int, kept: Collection[str]) -> None:
        """Fail if the stored rows need a file that is not kept.

        No other check would notice, because the storage gets a snapshot after its next crash.
        """
        replica = self.core.partitions.get(partition)
        if replica is not None:
            removed = self.disk.needed_segments(replica.state.keys).difference(kept)
            assert not removed, f"stored rows need removed files: {self.name}, {sorted(removed)}"

    def _crash_at(self, effect: StorageEffect) -> None:
        # A write that has begun may have reached the disk or not.
        if self._random.random() < 0.5:
            self._write(effect)
        self.kill()
        self.boot()


class ClientEnd(Protocol):
    """The client's end of a connection."""

    def received(self, packets: Sequence[FromServer]) -> None: ...
    def closed(self, reason: CloseReason | None) -> None: ...
    def stopped(self) -> None: ...


class GatewayNode(Node[GatewayCore]):
    """A gateway with its connections."""

    def __init__(self, cluster: Cluster, name: NodeName) -> None:
        super().__init__(cluster, name, Role.GATEWAY)
        self._ends: dict[int, ClientEnd] = {}
        self._is_full: dict[int, Callable[[], bool]] = {}
        self._last = 0
        self._asked: dict[int, Callable[[int, bytes], None]] = {}
        self._last_token = 0
        self.on_start: list[Callable[[], None]] = []
        self.on_death: list[Callable[[], None]] = []
        """The plug-ins begin and end with these functions."""

    def _joined(self) -> None:
        self._begin_to_probe()
        for start in self.on_start:
            start()

    def _make_core(self) -> GatewayCore:
        core = self.cluster.cores.gateway(
            self.name,
            self._uuid,
            ring_of(self.topology),
            self.topology.limits,
            self.world.fork(),
            self.now(),
        )
        core.separate_tenants(tenants_of(self.topology.chat))
        return core

    def _died(self) -> None:
        for kill in self.on_death:
            kill()
        ends, self._ends, self._asked = self._ends, {}, {}
        for end in ends.values():
            end.closed(None)

    def pause(self, duration_us: int) -> None:
        """Stop the process for a while, and tell its connections."""
        super().pause(duration_us)
        for end in self._ends.values():
            end.stopped()

    def accept(self, end: ClientEnd, is_full: Callable[[], bool] | None = None) -> int | None:
        """Accept a client. Return its session number, or None if the gateway closed the connection
        at once. A connection with `is_full` takes the shared packets of live rooms, or refuses
        them."""
        if not self.is_alive or self.sockets.is_stopped or self.core.connection_capacity <= 0:
            return None
        self._last += 1
        self._ends[self._last] = end
        if is_full is not None:
            self._is_full[self._last] = is_full
        self.core.session_opened(self.now(), self._last, "10.0.0.1:1000", is_full is not None)
        self.poke()
        return self._last

    def packets(self, session: int, packets: Sequence[FromClient]) -> None:
        """Handle packets from a client."""
        self.core.packets(self.now(), session, packets)
        self.poke()

    def writable(self, session: int, on: bool) -> None:
        """Note that the client's write buffer is full or has drained."""
        self.core.writable(self.now(), session, on)
        self.poke()

    def drop(self, session: int) -> None:
        """Note that the client's connection is gone."""
        if self._ends.pop(session, None) is not None:
            self.core.session_closed(self.now(), session)
            self.poke()

    def ask(
        self,
        kind: int,
        key: bytes,
        body: bytes,
        deadline_ms: int,
        then: Callable[[int, bytes], None],
    ) -> None:
        """Make a request as the HTTP API does. `then` is called with the code and the result, or
        never if the gateway dies first."""
        self.core.ask(self.now(), self.token_for(then), kind, key, body, deadline_ms)

    def token_for(self, then: Callable[[int, bytes], None]) -> int:
        """Return the token for a request whose answer goes to `then`, and plan a turn."""
        self._last_token += 1
        self._asked[self._last_token] = then
        self.poke()
        return self._last_token

    def _turn(self, now: Milliseconds) -> None:
        self.core.set_wall_offset(self.wall() - now)
        self.core.wake(now)
        if self._takes_probe_round(now, probe_pause_ms(self.topology.partitions)):
            self.core.probe_leaders(now, self.endpoint.seen_leaders())
        again = False
        for effect in self.core.turn(now):
            match effect:
                case BusSend():
                    again |= not self._send(now, effect)
                case ToClient(session, packets):
                    self._ends[session].received(packets)
                case ToViewers():
                    self._write_to_viewers(effect)
                case CloseClient(session, reason):
                    self._ends.pop(session).closed(reason)
                case RequestAnswered(token, code, result):
                    self._asked.pop(token)(code, result)
                case SetReading() | OnlineFound() | SessionChanged() | TransientSent() | AskHook():
                    pass
        self._rest(now, again)

    def _write_to_viewers(self, write: ToViewers) -> None:
        refused = [one for one in write.sessions if self._is_full[one]()]
        for session in write.sessions:
            if session not in refused and session in self._ends:
                self._ends[session].received(write.shared.packets)
        self.core.rooms.spreader.refused(write.token, refused)
