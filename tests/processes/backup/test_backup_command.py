"""`zmqim backup` on a cluster while clients chat."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import sys
import time
from collections import Counter
from datetime import UTC, datetime
from itertools import count
from pathlib import Path
from typing import Any

import pytest
from helpers.clients.http_calls import Api
from helpers.real.running_cluster import (
    ClusterMaker,
    RunningCluster,
    on_hosts,
    topology_text,
    wait_for,
    zmqim,
)

from zmqim.chat.channels import route_key_of_channel
from zmqim.commands.output.progress import ProgressLine
from zmqim.errors import ZmqimError
from zmqim.limits import FAR_BEHIND_ENTRIES, SNAPSHOT_CHUNK_ROWS_MAX
from zmqim.node.cluster import Running, running_cluster
from zmqim.node.control import ask
from zmqim.ops.backup import create
from zmqim.ops.backup.acknowledged import ask_ends
from zmqim.ops.backup.forks import read_forks
from zmqim.topology.ring.partitions import partition_of


def backup(*words: str | Path, code: int = 0) -> Any:
    """Run `zmqim backup` with --json, and return its answer."""
    done = zmqim("backup", *map(str, words), "--json")
    assert done.returncode == code, (done.stdout, done.stderr)
    return json.loads(done.stdout)


def test_a_backup_has_every_message_that_was_acknowledged(
    cluster: RunningCluster, tmp_path: Path
) -> None:
    api = Api(cluster.http, cluster.api_key)
    for number in range(5):
        api.sent("saver", "backups", f"text {number}", channel_type=2)
    folder = tmp_path / "backups"
    made = backup("create", folder, "--data", cluster.data)
    assert (made["missing"], made["failed"]) == ([], [])
    first = backup("verify", folder)
    assert first["messages"] >= 5
    api.sent("saver", "backups", "one more", channel_type=2)
    backup("create", folder, "--data", cluster.data)
    assert backup("verify", folder)["messages"] > first["messages"]
    assert backup("verify", folder, "--name", made["name"]) == first
    names = [one["name"] for one in backup("list", folder)]
    assert names[-1] == made["name"]
    assert cluster.api_key not in (folder / f"{made['name']}.backup.json").read_text()
    assert folder.stat().st_mode & 0o777 == 0o700
    some = next((folder / "rows" / names[0]).iterdir())
    some.write_bytes(some.read_bytes()[:-1])
    (damage,) = backup("verify", folder, code=6)["damaged"]
    assert (damage["partition"], damage["file"]) == (int(some.stem), str(some))


def test_a_wrong_folder_is_refused_and_stays_as_it_is(
    cluster: RunningCluster, tmp_path: Path
) -> None:
    (tmp_path / "photo.jpg").touch()
    for folder, words in ((tmp_path, "photo.jpg"), (cluster.data / "backups", "data folder")):
        done = zmqim("backup", "create", str(folder), "--data", str(cluster.data))
        assert (done.returncode, words in done.stderr) == (2, True), done.stderr
    assert [path.name for path in tmp_path.iterdir()] == ["photo.jpg"]
    assert not (cluster.data / "backups").exists()


def with_small_files(*words: str | Path) -> subprocess.CompletedProcess[str]:
    """Run `zmqim backup` where no file may have more than 2 KB, as on a disk that gets full."""
    # Without -B, Python would store cut bytecode, which breaks all later tests.
    command = [sys.executable, "-B", "-P", "-m", "zmqim.cli", "backup", *map(str, words)]
    limited = ["sh", "-c", 'ulimit -f 2; exec "$@"', "sh", *command]
    return subprocess.run(limited, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.slow
def test_without_space_there_is_an_error_message_and_nothing_has_changed(
    cluster: RunningCluster, tmp_path: Path
) -> None:
    folder, data = tmp_path / "backups", tmp_path / "data"
    done = with_small_files("create", folder, "--data", cluster.data)
    assert (done.returncode, "File too large" in done.stderr) == (9, True), done.stderr
    assert [path for path in folder.rglob("*") if path.is_file() and path.stat().st_size] == []
    backup("create", folder, "--data", cluster.data)
    done = with_small_files("restore", folder, "quickstart", "--data", data)
    assert (done.returncode, "Traceback" in done.stderr) == (9, False), done.stderr
    assert not data.exists()


@pytest.mark.slow
def test_a_second_backup_copies_only_new_segments(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    """Only `zmqim segment seal` makes segments here. With small segments a slow machine would seal
    so often that the storages merge the segments of the first backup."""
    cluster = new_cluster(topology_text(storages=3, replicas=3, extra="partitions = 2")).up()
    api = Api(cluster.http, cluster.api_key)

    def chat(first: int) -> None:
        """Send 50 messages to both partitions. The last 10 stay in rows."""
        for number in range(first, first + 50):
            if number == first + 40:
                assert zmqim("segment", "seal", "--data", str(cluster.data)).returncode == 0
            api.sent("ann", f"g{number % 5}", f"{number} " * 80, channel_type=2)

    chat(0)
    folder = tmp_path / "backups"
    first = backup("create", folder, "--data", cluster.data)
    assert first["segments_copied"] >= 2
    chat(50)
    for name in ("20260101-000000", "20260101-000000-other-host"):
        (folder / "rows" / name).mkdir()
    second = backup("create", folder, "--data", cluster.data)
    left = {path.name for path in (folder / "rows").iterdir()}
    unfinished = left - {first["name"], second["name"]}
    assert unfinished == {"20260101-000000-other-host"}, "the own interrupted backup is gone"
    assert second["segments_shared"] == first["segments_copied"]
    assert second["segments_copied"] > 0
    assert backup("verify", folder)["messages"] == 100
    assert backup("remove", folder, "--keep", "1")["removed"] == [first["name"]]
    assert [one["name"] for one in backup("list", folder)] == [second["name"]]
    assert backup("verify", folder)["messages"] == 100
    segment = next((folder / "segments").glob("*/*.segment"))
    segment.write_bytes(segment.read_bytes()[:-100])
    (damage,) = backup("verify", folder, code=6)["damaged"]
    assert damage["file"] == str(segment)


def two_hosts(folder: Path) -> str:
    """Return a topology with a storage on each host, and half of the partitions on each storage."""
    key = folder / "key"
    key.write_text("k" * 40)
    extra = f'api_key_file = "{key}"\npartitions = 8\n'
    text = topology_text(gateways=1, storages=2, extra=extra)
    return on_hosts(text, left=["gateway-1", "router-1", "storage-1"], right=["storage-2"])


def test_each_host_backs_up_its_partitions_and_gets_its_folder_again(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    text = two_hosts(tmp_path)
    left, right = new_cluster(text, "left"), new_cluster(text, "right")
    right.up(wait=False)
    api = Api(left.up().http, "k" * 40)
    groups = [f"group-{number}" for number in range(12)]
    for group in groups:
        api.done("/channel", channel_id=group, channel_type=2, subscribers=["ann", "bob"])
        api.sent("ann", group, f"to {group}", channel_type=2)
    one, two = tmp_path / "one", tmp_path / "two"
    first = backup("create", one, "--data", left.data)
    assert (len(first["missing"]), first["failed"]) == (4, [])
    assert backup("verify", one, code=6)["missing"] == first["missing"]
    second = backup("create", two, "--data", right.data)
    assert len(second["missing"]) == 4
    assert backup("verify", one, "--also", two)["messages"] == 12
    conversations = api.done("/conversation/sync", uid="bob", version=0, msg_count=1)
    for running in (left, right):
        running.down()

    text = two_hosts(tmp_path)
    left, right = new_cluster(text, "left"), new_cluster(text, "right")
    restored = backup("restore", one, left.topology, "--data", left.data, "--also", two)
    assert [one["host"] for one in restored["folders"]] == ["left", "right"]
    other = {"name": first["name"], "time": first["time"], "partitions": second["missing"]}
    assert (restored["name"], restored["other_backups"]) == (second["name"], [other])
    words = one, left.topology, "--data", tmp_path / "again", "--also", two
    said = zmqim("backup", "restore", *map(str, words)).stdout
    assert f"come from backup {first['name']}, as of {first['time']}." in said
    assert f"`zmqim up {left.topology} --host HOST" in said
    shutil.copytree(left.data / "storage-2", right.data / "storage-2")
    right.up(wait=False)
    api = Api(left.up().http, "k" * 40)
    for group in groups:
        assert api.history("bob", group, channel_type=2) == [(1, f"to {group}")]
    now = api.done("/conversation/sync", uid="bob", version=0, msg_count=1)
    assert [one["channel_id"] for one in now] == [one["channel_id"] for one in conversations]


@pytest.mark.slow
def test_a_host_that_catches_up_makes_no_backup_without_the_missed_messages(
    new_cluster: ClusterMaker, tmp_path: Path
) -> None:
    (tmp_path / "key").write_text("k" * 40)
    extra = f'api_key_file = "{tmp_path / "key"}"\npartitions = 1\n'
    text = on_hosts(
        topology_text(storages=3, replicas=3, extra=extra),
        left=["gateway-1", "router-1", "storage-1", "storage-2"],
        right=["storage-3"],
    )
    right = new_cluster(text, "right").up(wait=False)
    api = Api(new_cluster(text, "left").up().http, "k" * 40)
    api.sent("ann", "g", "first", channel_type=2)
    right.down()
    missed = 2 * FAR_BEHIND_ENTRIES  # So the leader sends these messages slowly.
    for number in range(missed):
        api.sent("ann", "g", f"missed {number}", channel_type=2)
    right.up(wait=False)
    words = "backup", "create", str(tmp_path / "backups"), "--data", str(right.data)
    wait_for(lambda: zmqim(*words).returncode == 0, 200, "a backup")
    assert backup("verify", tmp_path / "backups")["messages"] == 1 + missed


def test_a_backup_that_had_to_wait_gets_a_later_time(
    cluster: RunningCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ends_of_wait: list[datetime] = []

    def ask_late_at_first(running: Running) -> dict[int, int]:
        if not ends_of_wait:
            time.sleep(1.1)  # The time of a backup has whole seconds.
            ends_of_wait.append(datetime.now(UTC).replace(microsecond=0))
        return ask_ends(running)

    monkeypatch.setattr(create, "LATE_SECONDS", 1.0)
    monkeypatch.setattr(create, "ask_ends", ask_late_at_first)
    running, folder = running_cluster(cluster.data), tmp_path / "backups"
    made = create.create_backup(running, folder, lambda _: None, lambda: None, with_key=False)
    assert made.manifest.at >= ends_of_wait[0]


def test_a_backup_into_another_folder_waits_while_the_storages_give_their_rows(
    cluster: RunningCluster, tmp_path: Path
) -> None:
    running = running_cluster(cluster.data)
    Api(cluster.http, cluster.api_key).sent("saver", "backups", "twice", channel_type=2)
    waits: list[bool] = []

    def give_up() -> None:
        waits.append(True)
        raise TimeoutError

    def begin_another(_: int) -> None:
        if not waits:
            with pytest.raises(TimeoutError):
                create.create_backup(running, tmp_path / "b", print, give_up, with_key=False)

    create.create_backup(running, tmp_path / "a", begin_another, give_up, with_key=False)
    assert waits == [True]
    assert backup("verify", tmp_path / "a")["messages"] >= 1


@pytest.mark.parametrize("question", ["first", "next"])
def test_a_backup_fails_if_a_reader_without_the_lock_takes_a_page(
    cluster: RunningCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, question: str
) -> None:
    partitions = running_cluster(cluster.data).topology().partitions
    names = (f"pages-{question}-{number}" for number in count())
    channel = next(
        one for one in names if not partition_of(route_key_of_channel(2, one), partitions)
    )
    members = [f"member-{number}" for number in range(3 * SNAPSHOT_CHUNK_ROWS_MAX)]
    api = Api(cluster.http, cluster.api_key)
    api.done("/channel/subscriber_add", channel_id=channel, channel_type=2, subscribers=members)
    asked = Counter[str]()

    def ask_with_a_second_reader(folder: Path, storage: str, text: str) -> dict[str, Any]:
        asked[text] += 1
        if text == "backup next 0" and asked[text] == 2:
            ask(folder, storage, f"backup {question} 0")
        return ask(folder, storage, text)

    monkeypatch.setattr(create, "ask", ask_with_a_second_reader)
    with pytest.raises(ZmqimError, match="Another backup has read partition 0 of storage-1"):
        create.create_backup(running_cluster(cluster.data), tmp_path, print, print, with_key=False)
    assert not list(tmp_path.rglob("*.rows"))


def test_a_copy_of_a_stopped_cluster_goes_on_after_it_was_adopted(
    new_cluster: ClusterMaker,
) -> None:
    old, new = new_cluster(topology_text(storages=2)), new_cluster()
    Api(old.up().http, old.api_key).sent("ann", "bob", "before the move")
    done = zmqim("backup", "adopt", "--data", str(old.data))
    assert (done.returncode, "runs on" in done.stderr) == (4, True)
    old.down()
    done = zmqim("backup", "adopt", "--data", str(old.data))
    assert (done.returncode, "is no copy" in done.stderr) == (2, True)
    shutil.copytree(old.data, new.data)
    new.topology.write_text(old.topology.read_text())
    refused = zmqim("up", str(new.topology), "--data", str(new.data))
    assert "`zmqim backup adopt` takes the copy" in refused.stdout + refused.stderr
    aside = (new.data / "storage-2").rename(new.data.parent / "aside")
    assert "storages elsewhere" in zmqim("backup", "adopt", "--data", str(new.data)).stderr
    aside.rename(new.data / "storage-2")
    done = zmqim("backup", "adopt", "--data", str(new.data))
    assert done.returncode == 0, done.stderr
    (fork,) = read_forks([new.data / "storage-2"])
    assert max(fork.ends.values()) > 1
    api = Api(new.up().http, new.api_key)
    assert api.history("ann", "bob") == [(1, "before the move")]
    assert api.sent("ann", "bob", "after the move")["message_seq"] == 2


def test_a_backup_shows_its_progress_over_the_rows_and_the_segments(
    cluster: RunningCluster, tmp_path: Path, monkeypatch, capsys
) -> None:
    Api(cluster.http, cluster.api_key).sent("saver", "backups", "shown", channel_type=2)
    assert zmqim("segment", "seal", "--data", str(cluster.data)).returncode == 0
    monkeypatch.setattr("zmqim.commands.output.progress._LOG_SECONDS", 0)
    line = ProgressLine("rows: copied")
    running = running_cluster(cluster.data)
    create.create_backup(running, tmp_path, line.add, print, with_key=False, phases=line)
    shown = re.findall(r"(\w+): copied \S+ of \S+ MB \((\d+) %", capsys.readouterr().err)
    percents = [int(percent) for _, percent in shown]
    assert (shown[0][0], shown[-1]) == ("rows", ("segments", "99"))
    assert percents == sorted(percents)
