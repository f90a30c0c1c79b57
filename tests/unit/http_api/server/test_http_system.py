"""Calls about the server and its connections."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from typing import Any

import pytest
from helpers.cores.gateway_rig import closed
from helpers.cores.http_rig import KEY, ORIGIN, TOPOLOGY, HttpRig

from zmqim import __version__
from zmqim.gateway.plugin import CloseReason
from zmqim.gateway.sessions.listing import ORDERS
from zmqim.http_api.server.connections import SORTS, duration_text
from zmqim.topology import parse

ONE = {"tcp_addr": "127.0.0.1:5100", "ws_addr": "", "wss_addr": "wss://one.example", "node_id": 1}
TWO = {
    "tcp_addr": "127.0.0.1:5110",
    "ws_addr": "ws://127.0.0.1:5210",
    "wss_addr": "",
    "node_id": 2,
}


@pytest.fixture
def rig() -> Iterator[HttpRig]:
    """Return a gateway with two sessions: 1 of ada and 2 of bob."""
    with HttpRig() as rig:
        rig.gateway.open_session(1, "ada")
        rig.gateway.open_session(2, "bob")
        yield rig


# ---- health and routes ---------------------------------------------------------------------------


def test_health_is_ok_or_500_with_what_is_missing(rig: HttpRig) -> None:
    assert rig.get("/health") == (200, {"status": "ok"})
    rig.port.missing = "no router is linked"
    assert rig.get("/health") == (500, {"status": "error", "message": "no router is linked"})


@pytest.mark.parametrize(
    ("path", "kind"),
    [
        ("/metrics", "text/plain; version=0.0.4; charset=utf-8"),
        ("/health", "application/json"),
        ("/docs", "text/html; charset=utf-8"),
    ],
)
def test_the_content_type_names_the_charset_at_most_once(
    rig: HttpRig, path: str, kind: str
) -> None:
    answer = rig.client.get(path, headers={"token": KEY})
    assert (answer.status_code, answer.headers["content-type"]) == (200, kind)


def test_the_load_of_the_cluster_has_each_process_in_its_units(rig: HttpRig) -> None:
    status, found = rig.get("/cluster/metrics")
    assert status == 200
    assert found["now_ms"] > 0
    [row] = found["processes"]
    assert (row["name"], row["role"], row["state"]) == ("gateway-1", "gateway", "alive")
    assert (row["sends"], row["latency_p99_ms"], row["memory_bytes"]) == (3, 2.5, 90 << 20)


def test_a_route_has_the_position_of_the_gateway_in_the_topology(rig: HttpRig) -> None:
    for alive, answer in ((("gateway-1",), ONE), (("gateway-1", "gateway-2"), None)):
        rig.port.alive = alive
        status, route = rig.get("/route", uid="ada")
        assert status == 200
        assert route in ([answer] if answer else [ONE, TWO])
    status, route = rig.get("/route", uid="ada", intranet=1)
    assert route["ws_addr"].startswith("ws://127.0.0.1:52")


@pytest.mark.parametrize("anywhere", ["0.0.0.0", "[::]"])
def test_an_intranet_route_names_the_host_in_place_of_any_address(rig: HttpRig, anywhere) -> None:
    text = TOPOLOGY.replace("127.0.0.1", anywhere) + '[[host]]\nname = "a"\naddress = "a.shop"\n'
    rig.port.context.topology = parse(text, "test", api_key_given=True)
    rig.port.alive = ("gateway-1",)
    _, route = rig.get("/route", uid="ada", intranet=1)
    assert (route["tcp_addr"], route["ws_addr"]) == ("a.shop:5100", "ws://a.shop:5200")


@pytest.mark.parametrize(
    ("anywhere", "reached", "host"),
    [
        ("0.0.0.0", "172.18.0.2", "172.18.0.2"),
        ("0.0.0.0", "[::ffff:172.18.0.2]", "172.18.0.2"),
        ("0.0.0.0", "[fd00::2]", "127.0.0.1"),
        ("[::]", "[fd00::2]", "[fd00::2]"),
    ],
)
def test_a_single_machine_names_the_address_of_the_call(rig, monkeypatch, anywhere, reached, host):
    origin = ORIGIN._replace(listener=f"{reached}:5001")
    monkeypatch.setattr("helpers.cores.http_rig.ORIGIN", origin)
    text = TOPOLOGY.replace("127.0.0.1", anywhere)
    rig.port.context.topology = parse(text, "test", api_key_given=True)
    rig.port.alive = ("gateway-1",)
    assert rig.get("/route", intranet=1)[1]["tcp_addr"] == f"{host}:5100"
    assert rig.done("/route/batch?intranet=1", ["ada"])[0]["tcp_addr"] == f"{host}:5100"


def test_a_batch_of_routes_is_grouped_by_gateway_and_agrees_with_single_ones(rig: HttpRig) -> None:
    uids = [f"u{number}" for number in range(50)]
    rows = rig.done("/route/batch", [*uids, uids[0]])
    assert sorted(uid for row in rows for uid in row["uids"]) == sorted(uids)
    assert len(rows) == 2
    for row in rows:
        there = {name: value for name, value in row.items() if name != "uids"}
        for uid in row["uids"]:
            assert rig.get("/route", uid=uid) == (200, there)
    assert rig.done("/route/batch", []) == []
    assert rig.post("/route/batch", {"uid": "a"})[0] == 400


def test_no_answer_about_online_users_is_a_503_and_not_a_bug(rig: HttpRig) -> None:
    assert rig.done("/user/onlinestatus", ["ada", "bob"]) == [
        {"uid": "ada", "device_flag": 0, "online": 1}
    ]
    assert rig.done("/user/onlinestatus", ["bob"]) == []
    assert rig.done("/user/onlinestatus", []) == {"status": 200}
    rig.port.missing = "no router is linked"
    status, answer = rig.post("/user/onlinestatus", ["ada"])
    assert (status, answer["code"]) == (503, "unavailable")


@pytest.mark.promise("P10")
def test_a_listener_that_needs_no_key_answers_everybody() -> None:
    for needs_key, status in ((False, 200), (True, 401)):
        with HttpRig(needs_key=needs_key) as rig:
            for headers in ({}, {"token": "another"}, {"authorization": "Bearer another"}):
                assert rig.client.get("/varz", headers=headers).status_code == status
                call = rig.client.post("/user/onlinestatus", json=["ada"], headers=headers)
                assert call.status_code == status


# ---- connections ---------------------------------------------------------------------------------


def test_connections_are_listed_as_in_wukongim(rig: HttpRig) -> None:
    rig.gateway.send(1, "bob", b"hi")
    rig.gateway.turn()
    rig.gateway.sent(rig.gateway.asked[-1], 1)
    rig.gateway.advance(61_500)
    status, answer = rig.get("/connz")
    assert (status, answer["total"], answer["offset"], answer["limit"]) == (200, 2, 0, 20)
    row = answer["connections"][0]
    now, active = (datetime.fromisoformat(text) for text in (answer["now"], row["last_activity"]))
    assert (now - active).total_seconds() == 61.5
    expected = {
        "id": 1, "uid": "ada", "ip": "10.0.0.9", "port": 1234, "uptime": "1m1s", "idle": "1m1s",
        "pending_bytes": 0, "in_msgs": 1, "out_msgs": 0, "out_msg_bytes": 0, "in_packets": 2,
        "device": "App(slave)", "device_id": "phone", "version": 5, "node_id": 1,
    }  # fmt: skip
    assert {name: row[name] for name in expected} == expected
    assert set(row) - set(expected) == {"last_activity", "in_msg_bytes", "out_packets"}


def ids(answer: tuple[int, Any]) -> list[int]:
    return [row["id"] for row in answer[1]["connections"]]


def test_connections_come_in_the_requested_order(rig: HttpRig) -> None:
    rig.gateway.send(2, "ada", b"hi")
    rig.gateway.turn()
    assert ids(rig.get("/connz", sort="idDesc")) == [2, 1]
    assert ids(rig.get("/connz", sort="inMsg")) == [1, 2]
    assert ids(rig.get("/connz", sort="inMsgDesc", limit=1)) == [2]
    assert ids(rig.get("/connz", offset=1)) == [2]
    for limit, rows in ((0, 20), (-1, 20), (20_000, 1_000)):
        status, answer = rig.get("/connz", limit=limit, offset=-1)
        assert (ids((status, answer)), answer["limit"], answer["offset"]) == ([1, 2], rows, 0)
    assert ids(rig.get("/connz", uid="da")) == [1]
    for sort in SORTS:
        for suffix in ("", "Desc"):
            assert rig.get("/connz", sort=sort + suffix)[0] == 200
    assert set(SORTS.values()) == set(ORDERS)


@pytest.mark.promise("P9")
@pytest.mark.parametrize(
    "query",
    [{"sort": "name"}, {"limit": "all"}, {"offset": "x"}, {"node_id": -1}],
    ids=str,
)
def test_a_bad_page_is_refused(rig: HttpRig, query: dict[str, Any]) -> None:
    status, answer = rig.get("/connz", **query)
    assert (status, answer["code"]) == (400, "bad_request")
    assert next(iter(query)) in answer["msg"]


def test_a_connection_is_kicked_or_removed(rig: HttpRig) -> None:
    assert rig.done("/conn/kick", uid="ada", conn_id=1) == {"status": 200}
    assert rig.done("/conn/remove", uid="bob", conn_id=2, node_id=1) == {"status": 200}
    assert closed(rig.gateway.turn()) == {1: CloseReason.KICKED, 2: CloseReason.REMOVED}
    assert ids(rig.get("/connz")) == []


@pytest.mark.promise("P9")
def test_closing_a_closed_connection_succeeds_and_ends_no_other(rig: HttpRig) -> None:
    for path in ("/conn/kick", "/conn/remove"):
        for uid, number in (("ada", 2), ("ada", 9), ("cid", 1)):
            assert rig.done(path, uid=uid, conn_id=number) == {"status": 200}
        for missing in ({}, {"conn_id": 0}):
            status, answer = rig.post(path, uid="ada", **missing)
            assert (status, answer["code"]) == (400, "bad_request")
    assert ids(rig.get("/connz")) == [1, 2]


@pytest.mark.promise("P9")
def test_the_refusal_for_another_gateway_has_its_address(rig: HttpRig) -> None:
    answers = [
        rig.get("/connz", node_id=2),
        rig.get("/varz", node_id=2),
        rig.post("/conn/kick", uid="ada", conn_id=1, node_id=2),
        rig.post("/conn/remove", uid="ada", conn_id=1, node_id=2),
    ]
    for status, answer in answers:
        assert (status, answer["code"]) == (400, "other_gateway")
        assert "gateway-2" in answer["msg"]
        assert answer["hint"] == "ask http://127.0.0.1:5011"
    status, answer = rig.get("/connz", node_id=3)
    assert (status, answer["code"]) == (404, "not_found")
    assert ids(rig.get("/connz")) == [1, 2]


# ---- the server ----------------------------------------------------------------------------------


def test_varz_has_the_state_and_the_counters_of_the_gateway(rig: HttpRig) -> None:
    rig.gateway.send(2, "ada", b"hi")
    rig.gateway.push(1, [1])
    rig.gateway.turn()
    _, answer = rig.get("/varz")
    expected = {
        "server_id": "1", "server_name": "gateway-1", "version": __version__, "connections": 2,
        "uptime": "1d1h1m1s", "in_msgs": 1, "out_msgs": 1, "api_url": "http://127.0.0.1:5001",
        "slow_clients": 0, "retry_queue": 1,
    }  # fmt: skip
    assert {name: answer[name] for name in expected} == expected
    assert min(answer["in_bytes"], answer["out_bytes"]) > 2
    assert answer["tcp_addr"] == ONE["tcp_addr"]
    assert answer["mem"] > 1_000_000
    assert answer["cpu"] >= 0
    assert "conns" not in answer
    _, answer = rig.get("/varz", show="conn", conn_limit=1)
    assert [row["id"] for row in answer["conns"]] == [2]


def test_the_settings_list_the_side_systems(rig: HttpRig) -> None:
    assert rig.get("/varz/setting") == (
        200,
        {"logger": {"trace_on": 0, "loki_on": 0}, "prometheus_on": 1, "stress_on": 0},
    )


@pytest.mark.parametrize(
    ("milliseconds", "text"),
    [(0, "0s"), (999, "0s"), (61_000, "1m1s"), (3_600_000, "1h0m0s"), (176_400_000, "2d1h0m0s")],
)
def test_durations_are_written_for_people(milliseconds: int, text: str) -> None:
    assert duration_text(milliseconds) == text
