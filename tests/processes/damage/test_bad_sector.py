"""A disk that cannot read a file any more: the storage sets its data aside instead of dying by
SIGBUS again and again."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.clients.http_calls import Api
from helpers.disks.power_cut import PowerCutDisk
from helpers.machine.patience import stretched
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for

from zmqim.node.folders import is_paused
from zmqim.storage.sizes import STATE_WRITE_MS

GROUP = 2
VICTIM = "storage-2"
LIMITS = """partitions = 2
[limits]
reserve_file_bytes = 1_048_576
write_buffer_bytes = 65_536
"""

pytestmark = pytest.mark.needs_fuse


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[PowerCutDisk]:
    (tmp_path / "disk").mkdir()
    disk = PowerCutDisk(tmp_path / "disk")
    yield disk
    disk.close()


@pytest.mark.promise("P8")
def test_a_storage_whose_tables_cannot_be_read_gets_its_data_from_the_others(
    tmp_path: Path, disk: PowerCutDisk
) -> None:
    cluster = RunningCluster(tmp_path, topology_text(storages=3, replicas=3, extra=LIMITS))
    cluster.data = disk.folder / "data"
    sent = 0

    def send(count: int) -> None:
        nonlocal sent
        for _ in range(count):
            sent += 1
            api.sent("ann", "g", f"{sent} " + "x" * 3_000, channel_type=GROUP)

    try:
        cluster.up()
        api = Api(cluster.http, cluster.api_key)
        api.done("/channel", channel_id="g", channel_type=GROUP, subscribers=["ann"])
        send(150)
        wait_for(lambda: is_whole(cluster), 60, "fully replicated")
        state = cluster.data / VICTIM / "state"
        wait_for(lambda: finished_tables(state), 30, "the rows lie in tables")
        pause(cluster.pid(VICTIM))  # Otherwise a compaction could replace the spoiled tables.
        for table in state.glob("*.ldb"):
            disk.spoil(table)
        cluster.kill(VICTIM)
        wait_for(
            lambda: any("reports an I/O error" in one["event"] for one in cluster.log(VICTIM)),
            60,
            lambda: f"{VICTIM} finds the file\n{cluster.output()}",
        )
        assert f"{VICTIM} was ended by SIGBUS" in cluster.output()
        wait_for(lambda: is_whole(cluster), 90, "fully replicated again")
        send(50)
        assert any((cluster.data / VICTIM).glob("state.aside*"))
    finally:
        cluster.close()


@pytest.mark.promise("P8")
def test_a_lone_storage_goes_on_when_the_auditor_cannot_read_a_table(
    tmp_path: Path, disk: PowerCutDisk
) -> None:
    cluster = RunningCluster(tmp_path, topology_text(extra=LIMITS + "audit_day_ms = 1_000\n"))
    cluster.data = disk.folder / "data"
    try:
        cluster.up()
        api = Api(cluster.http, cluster.api_key)
        api.done("/channel", channel_id="g", channel_type=GROUP, subscribers=["ann"])
        for number in range(60):
            api.sent("ann", "g", f"{number} " + "x" * 3_000, channel_type=GROUP)
        state = cluster.data / "storage-1" / "state"
        tables = wait_for(lambda: lasting_tables(state), 30, "the rows lie in tables")
        pid = cluster.pid("storage-1")
        disk.spoil(tables[0])
        found = f"{tables[0].name} cannot be read: the disk reports an I/O error"
        problems = wait_for(
            lambda: [one for one in cluster.status()["problems"] if found in one],
            60,
            "the auditor finds the file",
        )
        assert "No other storage can replace it" in problems[0]
        assert cluster.pid("storage-1") == pid
    finally:
        cluster.close()


def pause(pid: int) -> None:
    """Stop a process, and wait until all its threads have stopped."""
    os.kill(pid, signal.SIGSTOP)
    wait_for(
        lambda: all(is_paused(int(thread)) for thread in os.listdir(f"/proc/{pid}/task")),
        30,
        "the storage has stopped",
    )


def finished_tables(folder: Path) -> list[Path]:
    """Return the tables of a LevelDB, or no tables while LevelDB turns a log into a table.

    LevelDB reads a new table once, records the table, and then removes the old log. A table that is
    spoiled earlier ends the running process, or is ignored at the next start.
    """
    files = sorted(folder.iterdir())
    logs = [file for file in files if file.suffix == ".log"]
    return [file for file in files if file.suffix == ".ldb"] if len(logs) == 1 else []


def lasting_tables(folder: Path) -> list[Path]:
    """Return the finished tables if they outlast the next write of rows. That write may begin a
    compaction, which would meet a spoiled table before the auditor does."""
    before = finished_tables(folder)
    time.sleep(stretched(5 * STATE_WRITE_MS / 1_000))
    return before if finished_tables(folder) == before else []


def is_whole(cluster: RunningCluster) -> bool:
    found = cluster.status()
    return {one["state"] for one in found["processes"]} == {"alive"} and all(
        one["fully_replicated"] for one in found["partitions"]
    )
