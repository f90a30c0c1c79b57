"""The first start of a storage: the loop that runs until the cluster is bootstrapped
(`zmqim.replication.meta.bootstrap`).

The storage serves nothing until then. Nothing has checked its clock yet, so its heartbeats carry no
time: other storages would take a wrong time as confirmed. A storage that joins a cluster also waits
for the time of another storage, against which it then checks its clock.
"""

from __future__ import annotations

from typing import assert_never

from zmqim.bus.effects import BusSend, LinkState, Peer, View
from zmqim.bus.endpoint import BusEndpoint, feed, perform_send
from zmqim.bus.messages import Message, Role
from zmqim.ids import END_MS, FIRST_MS, Milliseconds, NodeName, NodeUuid
from zmqim.limits import BOOTSTRAP_REPEAT_MS
from zmqim.process import ProcessContext
from zmqim.replication.meta.bootstrap import (
    BootstrapCore,
    CompleteBootstrap,
    Effect,
    Phase,
    WriteBootstrapRecord,
)
from zmqim.storage.clocks import now_ms, wall_ms
from zmqim.storage.disk.folder.identity import complete_bootstrap
from zmqim.storage.stores import create_stores
from zmqim.topology.values import Topology


class StorageBootstrap:
    """Receives the events of the bus endpoint until the bootstrap is over and a `StorageCore`
    exists. `zmqim.bus.effects` describes this interface."""

    def __init__(self, bootstrap: BootstrapCore) -> None:
        self.bootstrap = bootstrap
        self.peers: dict[NodeName, Peer] = {}
        """By name: the linked processes, for the storage core."""
        self.view = View((), (), ())
        self.cluster_ms = 0
        """The last time that another storage has told, or 0."""

    @property
    def is_over(self) -> bool:
        """True if the storage has founded the cluster, or has joined it and heard its time."""
        phase = self.bootstrap.phase
        return phase is Phase.READY or (phase is Phase.JOINING and self.cluster_ms > 0)

    @property
    def wait_reason(self) -> str:
        """The reason why the storage waits, for the log and `zmqim status`."""
        return self.bootstrap.wait_reason or "waits for the time of another storage"

    def hear_time(self, storage_ms: int) -> None:
        """Keep the time in the heartbeat of a storage, if it has one."""
        if FIRST_MS <= storage_ms < END_MS:
            self.cluster_ms = storage_ms

    def peer_up(self, now: Milliseconds, peer: Peer) -> None:
        """Remember a newly linked process. Only storages take part in the bootstrap."""
        self.peers[peer.name] = peer
        if peer.role == Role.STORAGE:
            self.bootstrap.linked(peer.name, NodeUuid(peer.node_uuid))

    def peer_down(self, now: Milliseconds, name: NodeName) -> None:
        self.peers.pop(name, None)
        self.bootstrap.unlinked(name)

    def link_changed(self, now: Milliseconds, name: NodeName, state: LinkState) -> None:
        """Do nothing: the storage core gets the link's next state, after a few kilobytes of
        traffic."""

    def view_changed(self, now: Milliseconds, view: View) -> None:
        """Keep the view (which processes are alive) for the later `StorageCore`."""
        self.view = view

    def topology_changed(self, now: Milliseconds, topology: Topology) -> None:
        """Do nothing: the storage core begins with the newest topology."""

    def receive(self, now: Milliseconds, source: NodeName, message: Message) -> None:
        """Pass a message on to the bootstrap core."""
        self.bootstrap.receive(source, message)

    def undeliverable(self, now: Milliseconds, to: NodeName, message: Message) -> None:
        """Do nothing, because every message of the bootstrap is repeated."""


def begin(
    context: ProcessContext, endpoint: BusEndpoint, storage_bootstrap: StorageBootstrap
) -> bool:
    """Run the event loop until the cluster is bootstrapped. Meanwhile log each new reason for the
    wait, and answer `zmqim status` on the control socket. Return False if the process must stop."""
    bootstrap = storage_bootstrap.bootstrap
    control_fd = context.control.fileno()
    extra_fds = (context.stopping.fileno(), control_fd)
    said = ""

    def status() -> dict[str, object]:
        problems = [storage_bootstrap.wait_reason, *endpoint.problems()]
        return {**endpoint.seen(), "problems": problems}

    endpoint.hear_time, endpoint.tells_time = storage_bootstrap.hear_time, False
    while True:
        now = now_ms()
        if context.stopping.requested:
            endpoint.leave(now)
            return False
        feed(storage_bootstrap, now, endpoint.turn(now, wall_ms()))
        for effect in bootstrap.turn(now):
            _perform(context, endpoint, storage_bootstrap, now, effect)
        endpoint.flush(now)
        if storage_bootstrap.is_over:
            endpoint.tells_time = True
            return True
        if storage_bootstrap.wait_reason != said:
            said = storage_bootstrap.wait_reason
            if bootstrap.needs_operator:
                context.logger.warning(said)
            else:
                context.logger.info("the cluster has not finished its first start", why=said)
        due = bootstrap.next_wake()
        wake = min(endpoint.next_wake(now), now + BOOTSTRAP_REPEAT_MS if due is None else due)
        if control_fd in endpoint.wait(max(0, wake - now), extra_fds):
            context.control.serve(status)


def _perform(
    context: ProcessContext,
    endpoint: BusEndpoint,
    storage_bootstrap: StorageBootstrap,
    now: Milliseconds,
    effect: Effect,
) -> None:
    """Perform an effect of the bootstrap core: send a message, create the stores, or mark the
    bootstrap record as complete."""
    match effect:
        case BusSend():
            perform_send(endpoint, storage_bootstrap, now, effect)
        case WriteBootstrapRecord(record):
            node_uuid = context.identity.node_uuid
            create_stores(context.folder, node_uuid, context.topology, record)
        case CompleteBootstrap(record):
            complete_bootstrap(context.folder, record)
        case _:
            assert_never(effect)
