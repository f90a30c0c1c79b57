"""Before the cluster's bootstrap, a storage keeps its links and passes messages to the bootstrap
core."""

from __future__ import annotations

from helpers.cores.storage_trio import ONE, TWO, ring_of_three
from helpers.cores.storage_world import (
    CLUSTER,
    ROUTER,
    STORAGE,
    places_of,
    record_of,
    router_peer,
    storage_peer,
    uuid_of,
)

from zmqim.bus.effects import BusSend, View
from zmqim.bus.messages import Propose
from zmqim.bus.replication import BootstrapOffer, BootstrapStatus
from zmqim.replication.meta.bootstrap import BootstrapCore, Phase, WriteBootstrapRecord
from zmqim.storage.cluster.bootstrap import StorageBootstrap

RING = ring_of_three()


def beginning() -> StorageBootstrap:
    """Return the core of one of three storages, whose folder is empty."""
    bootstrap = BootstrapCore(TWO, uuid_of(TWO), CLUSTER, RING, places_of(RING), None)
    return StorageBootstrap(bootstrap)


def test_open_links_are_kept_for_the_storage_core() -> None:
    begun = beginning()
    view = View((), (ROUTER,), (STORAGE,))
    begun.view_changed(0, view)
    for peer in (router_peer(), storage_peer(ONE)):
        begun.peer_up(0, peer)
    assert begun.peers == {ROUTER: router_peer(), ONE: storage_peer(ONE)}
    assert begun.view == view
    begun.peer_down(1, ROUTER)
    assert list(begun.peers) == [ONE]


def test_only_storages_are_asked_and_other_messages_are_counted() -> None:
    begun = beginning()
    for peer in (router_peer(), storage_peer(ONE)):
        begun.peer_up(0, peer)
    sent = begun.bootstrap.turn(0)
    assert {effect.to for effect in sent if isinstance(effect, BusSend)} == {ONE}
    begun.receive(0, ROUTER, Propose([]))
    assert begun.bootstrap.refused == 0, "routers are not heard yet"
    begun.receive(0, ONE, Propose([]))
    assert begun.bootstrap.refused == 1
    begun.undeliverable(0, ONE, BootstrapStatus(b"", False, True))


def test_a_bootstrap_offer_ends_the_wait() -> None:
    begun = beginning()
    begun.peer_up(0, storage_peer(ONE))
    record = record_of(RING)
    begun.receive(0, ONE, BootstrapOffer(record.encode()))
    assert WriteBootstrapRecord(record) in begun.bootstrap.turn(1)
    assert (begun.bootstrap.phase, begun.is_over) == (Phase.READY, True)
    begun.peer_down(2, ONE)
    assert begun.bootstrap.turn(3) == []


def test_a_joining_storage_also_waits_for_the_time_of_the_cluster() -> None:
    begun = StorageBootstrap(BootstrapCore(TWO, b"n" * 16, CLUSTER, RING, places_of(RING), None))
    begun.peer_up(0, storage_peer(ONE))
    begun.receive(0, ONE, BootstrapOffer(record_of(RING).encode()))
    begun.hear_time(0)
    assert (begun.bootstrap.phase, begun.is_over) == (Phase.JOINING, False)
    begun.hear_time(1_800_000_000_000)
    begun.hear_time(0)
    assert (begun.cluster_ms, begun.is_over) == (1_800_000_000_000, True)
