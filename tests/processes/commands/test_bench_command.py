"""`zmqim bench` against a real cluster: it counts what really happened."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
from typing import Any

import pytest
from helpers.real.running_cluster import ClusterMaker, topology_text, zmqim

from zmqim.node.folders import DataFolder

pytestmark = pytest.mark.slow


def bench(cluster: Any, *words: str) -> dict[str, Any]:
    command = [sys.executable, "-m", "zmqim.cli", "bench", *words, "--json", "--data"]
    done = subprocess.run(
        [*command, str(cluster.data)], capture_output=True, text=True, timeout=90, check=False
    )
    assert done.returncode == 0, done.stderr
    report: dict[str, Any] = json.loads(done.stdout)
    return report


@pytest.mark.parametrize("rate", [(), pytest.param(("--rate", "200"), marks=pytest.mark.slow)])
def test_every_message_of_a_person_run_is_acknowledged_and_delivered(
    cluster: Any, rate: tuple[str, ...]
) -> None:
    report = bench(cluster, "--connections", "10", "--seconds", "2", "--warmup", "1", *rate)
    assert report["total_sent"] == report["total_acknowledged"] == report["total_delivered"] > 0
    assert (report["refused"], report["unanswered"], report["corrupt"]) == ({}, 0, 0)
    assert 0 < report["p50_ms"] <= report["p99_ms"]
    assert report["records_per_sync"] >= 1
    assert {"gateway-1", "router-1", "storage-1"} <= set(report["processes"])
    assert report["ended"] == []


def test_every_member_of_a_group_hears_every_message(cluster: Any) -> None:
    words = "group", "--connections", "20", "--group-size", "20", "--senders", "3"
    report = bench(cluster, *words, "--seconds", "1", "--warmup", "0", "--workers", "2")
    assert report["total_delivered"] == report["total_acknowledged"] * 19


def test_each_message_to_a_crowd_is_timed_until_the_last_one_has_it(cluster: Any) -> None:
    words = "crowd", "--connections", "20", "--group-size", "2500", "--rate", "20"
    report = bench(cluster, *words, "--seconds", "1", "--warmup", "0")
    assert report["total_delivered"] == report["total_sent"] * 19
    assert report["messages"] == report["total_acknowledged"] > 0
    assert 0 < report["reached_p50_ms"] <= report["reached_max_ms"]
    assert report["create_seconds"] > 0


def test_a_day_does_and_checks_each_kind_of_work(cluster: Any) -> None:
    words = "day", "--users=40", "--kinds=all", "--seconds=1", "--rate=50", "--lasting=1"
    report = bench(cluster, *words)
    kinds = report["kinds"]
    in_the_mix = ["login", "first", "message", "read", "list", "history", "http", "group"]
    assert list(kinds) == [*in_the_mix, "full_page", "long_list"]
    for kind, size in (("full_page", 20), ("long_list", 100)):
        assert kinds[kind]["messages_read"] == size * kinds[kind]["done"]
    assert (kinds["login"]["done"], kinds["first"]["done"]) == (36, 200)
    assert kinds["list"]["messages_read"] == 10 * kinds["list"]["done"]
    for result in (*kinds.values(), report["lasting_load"], report["lasting"]["tries"]["50"]):
        assert result["done"] > 0
        assert result["faults"] == {}
    assert kinds["group"]["push_p99_ms"] > 0


def test_idle_connections_are_counted(cluster: Any) -> None:
    report = bench(cluster, "idle", "--connections", "50", "--seconds", "1", "--warmup", "0")
    assert report["lost_connections"] == 0
    assert report["connect_seconds"] > 0
    assert isinstance(report["rss_kb_per_connection"], float)


def test_the_report_names_a_process_that_ended(cluster: Any) -> None:
    words = "bench", "idle", "--connections=2", "--seconds=5", "--warmup=0"
    command = [sys.executable, "-m", "zmqim.cli", *words, "--data", str(cluster.data)]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as tool:
        assert tool.stderr is not None
        assert any("measuring" in line for line in tool.stderr)
        cluster.kill("router-1")
        table, _ = tool.communicate(timeout=90)
    cluster.wait_alive()
    assert re.search(r"router-1\W+ended", table), table
    assert re.search(r"storage-1\W+[\d.]+ CPU", table), table


def test_the_report_names_a_process_that_was_down_from_the_start(new_cluster: ClusterMaker) -> None:
    cluster = new_cluster(topology_text(routers=2)).up()
    supervisor = cluster.pid("supervisor")
    os.kill(supervisor, signal.SIGSTOP)  # The router must stay down.
    try:
        cluster.kill("router-2")
        DataFolder(cluster.data).pid("router-2").unlink()  # As the supervisor does after an end.
        report = bench(cluster, "idle", "--connections=2", "--seconds=1", "--warmup=0")
    finally:
        os.kill(supervisor, signal.SIGCONT)
    assert report["ended"] == ["router-2"]


@pytest.mark.parametrize("protocol", [(), ("--wkproto",)])
def test_each_viewer_of_a_room_gets_each_message(cluster: Any, protocol: tuple[str, ...]) -> None:
    report = bench(cluster, "room", "--viewers=230", "--seconds=1", "--warmup=0", *protocol)
    assert (report["delivered"], report["skipped"], report["missing"]) == (230 * 20, 0, 0)
    assert (report["faults"], report["sample"]) == ({}, 200)
    assert 0 < report["p50_ms"] <= report["p99_ms"]
    assert report["processes"]["gateway-1"]["cores"] > 0


def test_a_room_says_why_its_viewers_cannot_enter(cluster: Any) -> None:
    address = cluster.http.replace("http", "ws")
    done = zmqim("bench", "room", "--address", address, "--data", str(cluster.data))
    assert done.returncode == 1
    assert "The room could not be filled: no WebSocket: HTTP/1.1" in done.stderr
