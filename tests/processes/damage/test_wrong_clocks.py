"""A cluster whose clock is decades ahead, and the folders that 0.4 left behind then."""

from __future__ import annotations

import asyncio
import os
import time
from base64 import b64decode, b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from helpers.real.running_cluster import (
    ClusterMaker,
    RunningCluster,
    on_hosts,
    topology_text,
    wait_for,
    zmqim,
)
from helpers.real.two_builds import shared_export

from tools.chaos.cluster import FAKETIME
from zmqim.client.http import call
from zmqim.errors import ZmqimError
from zmqim.node.folders import DataFolder
from zmqim.storage.disk.folder.identity import open_node, read_bootstrap_record
from zmqim.storage.stores import create_stores
from zmqim.topology import read_learned

pytestmark = [pytest.mark.slow, pytest.mark.needs_faketime, pytest.mark.promise("P21")]
TOPOLOGY = "partitions = 2"


def set_year(cluster: RunningCluster, year: int = 0) -> None:
    """Set the clock of the cluster. Without a year the clock is right."""
    ahead = datetime(year, 6, 1, tzinfo=UTC).timestamp() - time.time() if year else 0
    new = cluster.folder / "clock.new"
    new.write_text(f"{int(ahead):+d}")
    new.replace(cluster.folder / "clock")


@contextmanager
def running(
    cluster: RunningCluster, build: Path | None = None, *, wait: bool = True
) -> Iterator[None]:
    """Run the cluster with the clock of `set_year`."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LD_PRELOAD", str(FAKETIME[0]))
        patch.setenv("FAKETIME_TIMESTAMP_FILE", str(cluster.folder / "clock"))
        patch.setenv("FAKETIME_CACHE_DURATION", "1")
        patch.setenv("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        patch.setenv("FAKETIME_FORCE_MONOTONIC_FIX", "0")
        if build is not None:
            patch.setenv("PYTHONPATH", str(build))
        cluster.up(wait=wait)
    yield
    cluster.kill_all()


def post(cluster: RunningCluster, path: str, seconds: float = 30, **fields: object) -> Any:
    key = cluster.api_key_given or cluster.api_key
    return asyncio.run(call(cluster.http, path, fields, key=key, deadline_seconds=seconds))


def send(cluster: RunningCluster, words: str, seconds: float = 30) -> None:
    payload = b64encode(words.encode()).decode()
    post(
        cluster,
        "/message/send",
        seconds,
        from_uid="ada",
        channel_id="bob",
        channel_type=1,
        payload=payload,
    )


def history(cluster: RunningCluster) -> dict[str, Any]:
    """Return the messages by their words."""
    page = post(cluster, "/channel/messagesync", login_uid="bob", channel_id="ada", channel_type=1)
    return {b64decode(one["payload"]).decode(): one for one in page["messages"]}


def check_new_message(cluster: RunningCluster, words: str) -> None:
    send(cluster, words)
    message = history(cluster)[words]
    assert abs(message["timestamp"] - time.time()) < 600
    assert 0 < int(message["message_idstr"]) < 2**63


def problems(cluster: RunningCluster) -> str:
    return " ".join(cluster.status()["problems"])


def test_a_jump_and_a_start_with_a_wrong_clock_leave_no_trace(new_cluster: ClusterMaker) -> None:
    cluster = new_cluster(topology_text(extra=TOPOLOGY))
    set_year(cluster)
    with running(cluster):
        send(cluster, "before")
        set_year(cluster, 2250)
        wait_for(lambda: "has jumped to 2250-0" in problems(cluster), 30, "the doubt")
        check_new_message(cluster, "in 2250")
    (cluster.data / "run" / "clock.json").unlink()  # A folder of 0.4 has no such file.
    set_year(cluster, 2080)
    with running(cluster):
        assert "If it is right, run `zmqim clock confirm`" in problems(cluster)
        check_new_message(cluster, "in 2080")
        set_year(cluster)
        wait_for(lambda: not problems(cluster), 30, lambda: problems(cluster))
        check_new_message(cluster, "after")
        assert list(history(cluster)) == ["before", "in 2250", "in 2080", "after"]


def interrupt_a_join(new: RunningCluster, member: Path) -> None:
    """Leave the folder of a storage that ended as soon as it had the bootstrap record."""
    topology, folder = read_learned(new.topology.read_text()), new.data / "storage-3"
    DataFolder(new.data).create()
    node = open_node(folder, topology.cluster_id, os.urandom)
    create_stores(folder, node.node_uuid, topology, read_bootstrap_record(member))
    node.lock.release()


@pytest.mark.parametrize(("year", "is_interrupted"), [(2025, False), (2080, True)])
def test_a_joining_storage_confirms_no_wrong_clock(
    new_cluster: ClusterMaker, year: int, is_interrupted: bool
) -> None:
    text = on_hosts(
        topology_text(storages=3, replicas=3, extra=TOPOLOGY),
        left=["gateway-1", "router-1", "storage-1", "storage-2"],
        right=["storage-3"],
    )
    left, lost, new = hosts = [new_cluster(text, host) for host in ("left", "right", "right")]
    for host in hosts:
        host.api_key_given = "k" * 40
        set_year(host)

    def doubts(host: RunningCluster, name: str) -> bool:
        log = host.data / "logs" / f"{name}.log"
        return log.exists() and f"has jumped to {year}" in log.read_text()

    with running(lost, wait=False), running(left):
        send(left, "before")
        lost.kill_all()
        set_year(left, year)
        set_year(new, year)
        wait_for(lambda: doubts(left, "storage-1") and doubts(left, "storage-2"), 30, "doubts")
        if is_interrupted:
            interrupt_a_join(new, left.data / "storage-1")
        with running(new, wait=False):
            wait_for(lambda: doubts(new, "storage-3"), 30, "the doubt of the new node")
            left.wait_alive()
            check_new_message(left, "after")


@pytest.mark.parametrize(
    ("year", "replicas"),
    [
        (2100, 1),
        (2250, 3),
        pytest.param(2080, 1, marks=pytest.mark.soak),
        pytest.param(2250, 1, marks=pytest.mark.soak),
    ],
)
def test_a_folder_that_a_wrong_clock_has_harmed_under_0_4_heals(
    new_cluster: ClusterMaker, tmp_path_factory: pytest.TempPathFactory, year: int, replicas: int
) -> None:
    old = shared_export("0.4", tmp_path_factory)
    cluster = new_cluster(topology_text(storages=replicas, replicas=replicas, extra=TOPOLOGY))
    set_year(cluster)
    with running(cluster, old):
        send(cluster, "before")
    set_year(cluster, year)
    with running(cluster, old):
        if year < 2250:
            send(cluster, "wrong")
        else:
            with pytest.raises(ZmqimError):
                send(cluster, "wrong", 2)
            logs = list(cluster.data.glob("logs/storage-*.log"))
            wait_for(
                lambda: any("struct.error" in one.read_text() for one in logs),
                30,
                "the crash of 0.4",
            )

    cluster.up()
    if year == 2080:
        assert "If it is right, run `zmqim clock confirm`" in problems(cluster)
        assert zmqim("clock", "confirm", "--data", str(cluster.data)).returncode == 0
    wait_for(lambda: not problems(cluster), 30, lambda: problems(cluster))
    (conversation,) = post(cluster, "/conversation/sync", uid="bob", msg_count=1)
    check_new_message(cluster, "after")
    messages = history(cluster)
    # A single storage of 0.4 crashes before it writes the entry. Three storages commit it first.
    wrong = [] if (year, replicas) == (2250, 1) else ["wrong"]
    assert list(messages) == ["before", *wrong, "after"]
    assert any(int(one["message_idstr"]) >= 2**63 for one in messages.values()) == (year == 2100)
    (changed,) = post(cluster, "/conversation/sync", uid="bob", version=conversation["version"])
    assert changed["timestamp"] == messages["after"]["timestamp"]
    assert cluster.is_untouched
