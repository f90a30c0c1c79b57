"""Invalid claims about members, from a gateway in another language, do not get into gossip."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from helpers.real.bus_world import BusWorld, topology_text
from msgspec.structs import replace

from tools.ports import free_port
from zmqim.bus.endpoint import TOPICS
from zmqim.bus.messages import (
    DeliverAck,
    Heartbeat,
    Load,
    Member,
    MemberState,
    PushPull,
    Role,
    Suspicion,
)
from zmqim.bus.peers.admission import refusal_of

LAST_REFUTE = 2**64 - 1


@pytest.fixture
def world() -> Iterator[BusWorld]:
    world = BusWorld()
    text = topology_text(free_port())
    world.start("router-1", text)
    world.start("gateway-1", text)
    world.until(lambda: world.peers("gateway-1") == {"router-1"})
    yield world
    world.close()


def own_row(world: BusWorld, name: str) -> Member:
    return next(one for one in world.endpoints[name].members() if one.name == name)


def test_invalid_rows_of_a_member_table_are_dropped(world: BusWorld) -> None:
    router, me = world.endpoints["router-1"], own_row(world, "router-1")
    rows = [
        Member("valid", Role.GATEWAY, "h", b"1" * 16, 1, 0, 0, 1, "", ""),
        Member("role", 0, "h", b"2" * 16, 1, 0, 0, 1, "", ""),
        Member("state", Role.GATEWAY, "h", b"3" * 16, 1, 0, 4, 1, "", ""),
        Member("uuid", Role.GATEWAY, "h", b"4" * 5_000, 1, 0, 0, 1, "", ""),
        replace(me, state=MemberState.SUSPECT, refute=LAST_REFUTE),
    ]
    assert world.send("gateway-1", "router-1", PushPull(True, rows))
    assert world.send("gateway-1", "router-1", DeliverAck(1))
    world.until(lambda: world.received("router-1"))
    assert [one.name for one in router.processes()] == ["gateway-1", "router-1", "valid"]
    assert own_row(world, "router-1").refute == me.refute
    assert router.counters()["bad_body"] == 1


def test_invalid_parts_of_heartbeats_are_dropped(world: BusWorld) -> None:
    router, gateway = world.endpoints["router-1"], world.endpoints["gateway-1"]
    accused, me = own_row(world, "router-1"), own_row(world, "gateway-1")
    beat = Heartbeat(me.name, me.role, "h", me.node_uuid, 1, 9, 10**6, 0, 0, 0, 0, b"", Load())
    suspects = [Suspicion(accused.node_uuid, 1, refute) for refute in (LAST_REFUTE, 6)]

    def is_heard() -> bool:
        # A subscriber misses what is published before it has connected.
        for one in (
            replace(beat, role=0),
            replace(beat, state=4),
            replace(beat, suspects=suspects),
        ):
            gateway._sockets.publish(TOPICS[Role.GATEWAY], gateway._codec.encode(one))
        is_counted = router.counters().get("bad_heartbeat", 0) >= 2
        return is_counted and own_row(world, "router-1").refute > 6

    world.until(is_heard)
    assert own_row(world, "router-1").refute == 7
    assert [(one.role, one.state) for one in router.processes()] == [
        ("gateway", "alive"),
        ("router", "alive"),
    ]


def test_a_hello_with_an_unknown_role_is_refused_also_with_a_newer_description(
    world: BusWorld,
) -> None:
    router = world.endpoints["router-1"]._links
    hello = replace(router._hello, name="node-1", role=0, version=99)
    refusal = refusal_of(hello, router._me, router._terms)
    assert refusal is not None
    assert "unknown role 0" in refusal.sentence
