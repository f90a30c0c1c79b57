"""`zmqim backup follow` with storages that cannot give their logs, or give more and more."""

from __future__ import annotations

import errno
import threading
from base64 import b64encode
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from shutil import copytree

import pytest
from helpers.disks.old_cluster import OldCluster
from helpers.real.running_cluster import on_hosts, topology_text, wait_for

from zmqim.base.disk.names import BOOTSTRAP_RECORD_NAME
from zmqim.chat.operations import EraseUser
from zmqim.errors import AlreadyRunning, NotRunning
from zmqim.ids import NodeUuid
from zmqim.node.cluster import Running
from zmqim.node.control import ControlServer
from zmqim.node.folders import DataFolder
from zmqim.ops.backup.create import cluster_epoch_of
from zmqim.ops.backup.locks import ask_for_logs, take_request_for_logs
from zmqim.ops.backup.log import archiver as archiver_module
from zmqim.ops.backup.log import confirmed_times
from zmqim.ops.backup.log.archive import log_paths
from zmqim.ops.backup.log.archiver import LogArchiver
from zmqim.ops.backup.log.log_file import LogFile
from zmqim.ops.backup.nightly.log_sender import _Follower
from zmqim.replication.meta.record import new_bootstrap_record
from zmqim.storage.disk.folder.identity import write_bootstrap_record
from zmqim.storage.snapshots.backup import encode_rows
from zmqim.storage.snapshots.log_source import LogState
from zmqim.topology.backup_settings import BackupSettings
from zmqim.topology.ring.document import ring_of


class OldStorage:
    """The control socket of a storage that does not know the questions of `follow`."""

    def __init__(self, running: Running) -> None:
        self.status: dict[str, object] = {}
        self.control = ControlServer(running.folder.run, "storage-1", {}, {})
        self._is_going = True
        self._thread = threading.Thread(target=self._serve)
        self._thread.start()

    def _serve(self) -> None:
        while self._is_going:
            self.control.serve(lambda: self.status)

    def close(self) -> None:
        self._is_going = False
        self._thread.join()
        self.control.close()


@pytest.fixture
def running(tmp_path: Path) -> Running:
    folder = DataFolder(tmp_path / "data")
    folder.create()
    folder.topology.write_text(topology_text())
    found = Running(folder, "test", "", (), "")
    topology = found.topology()
    uuids = {"storage-1": NodeUuid(bytes(16))}
    (folder.path / "storage-1").mkdir()
    record = new_bootstrap_record(topology.cluster_id, ring_of(topology), topology.storages, uuids)
    write_bootstrap_record(folder.path / "storage-1", record)
    return found


@pytest.fixture
def storage(running: Running) -> Iterator[OldStorage]:
    made = OldStorage(running)
    yield made
    made.close()


def test_a_storage_that_starts_is_awaited(
    running: Running, storage: OldStorage, tmp_path: Path
) -> None:
    said: list[str] = []
    archiver = LogArchiver(lambda: running, tmp_path / "backups", 60, said.append)
    try:
        assert archiver.poll().until_ms == 0
        assert said == ["No storage answers. The archive goes on when the cluster runs again."]
    finally:
        archiver.close()


def test_an_archiver_removes_only_the_unfinished_files_of_its_own_host(
    running: Running, tmp_path: Path
) -> None:
    running.folder.topology.write_text(
        on_hosts(topology_text(), db=["storage-1"], there=["gateway-1", "router-1"])
    )
    log = tmp_path / "backups" / "log"
    log.mkdir(parents=True)
    others = {"20260101-040000-eu-db.log.tmp", "until-eu-db.log.tmp"}
    for name in (*others, "20260101-040000-db.log.tmp", "until-db.log.tmp"):
        (log / name).touch()
    LogArchiver(lambda: replace(running, host="db"), log.parent, 60, lambda _: None).close()
    assert {path.name for path in log.glob("*.tmp")} == others


@pytest.fixture
def old(storage: OldStorage, monkeypatch: pytest.MonkeyPatch) -> OldCluster:
    """A cluster whose log `storage` gives. A new entry arrives with each page."""

    def no_backup(*_: object, **__: object) -> None:
        raise NotRunning("This storage only gives its log.")

    monkeypatch.setattr(archiver_module, "create_backup", no_backup)
    old = OldCluster()

    def state() -> dict[str, object]:
        return {"partitions": [tuple(LogState(0, 1, len(old.logs[0]), old.now_ms))]}

    def page(words: str) -> dict[str, object]:
        old.apply(0, EraseUser("ann"))
        after = int(words.split()[1])
        return {"entries": b64encode(encode_rows(old.logs[0][after:])).decode()}

    storage.control.add("log", state)
    storage.control.add_about("log-page", page)
    storage.control.add_about("log-kept", lambda _: {})
    return old


def test_the_archive_is_complete_although_entries_arrive_while_it_reads(
    running: Running, old: OldCluster, tmp_path: Path
) -> None:
    archiver = LogArchiver(lambda: running, tmp_path / "backups", 0, lambda _: None)
    try:
        for _ in range(3):
            old.apply(0, EraseUser("ann"))
            until_ms = old.now_ms
            assert archiver.poll().until_ms == until_ms
    finally:
        archiver.close()


def test_the_archive_is_not_complete_while_a_leader_on_another_host_has_more(
    running: Running, old: OldCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    running.folder.topology.write_text(
        on_hosts(topology_text(), here=["storage-1"], there=["gateway-1", "router-1"])
    )
    here = replace(running, host="here")
    leader_end = len(old.logs[0]) + 5
    monkeypatch.setattr(confirmed_times, "ask_ends", lambda _: {0: leader_end})
    archiver = LogArchiver(lambda: here, tmp_path / "backups", 0, lambda _: None)
    try:
        old.apply(0, EraseUser("ann"))
        assert archiver.poll().until_ms == 0
        while len(old.logs[0]) < leader_end:
            old.apply(0, EraseUser("ann"))
        assert 0 < archiver.poll().until_ms <= old.now_ms
    finally:
        archiver.close()


def test_an_archiver_notices_a_restored_cluster_although_it_missed_the_stop(
    running: Running, old: OldCluster, tmp_path: Path
) -> None:
    folder, topology = running.data / "storage-1", running.topology()
    uuids = {"storage-1": NodeUuid(b"n" * 16)}
    record = new_bootstrap_record(topology.cluster_id, ring_of(topology), topology.storages, uuids)
    cluster_epochs = [cluster_epoch_of(running, ["storage-1"]), record.digest.hex()]
    archiver = LogArchiver(lambda: running, tmp_path / "backups", 60, lambda _: None)
    try:
        old.apply(0, EraseUser("ann"))
        archiver.poll()
        (folder / BOOTSTRAP_RECORD_NAME).unlink()
        write_bootstrap_record(folder, record)
        old.apply(0, EraseUser("ann"))
        archiver.poll()
        archiver.finish()
    finally:
        archiver.close()
    files = [LogFile(path) for path in log_paths(tmp_path / "backups")]
    assert [file.info.cluster_epoch for file in files if file.info.blocks] == cluster_epochs


def test_an_archiver_finds_the_storage_that_replaced_the_only_one(
    running: Running, old: OldCluster, tmp_path: Path
) -> None:
    text, topology = topology_text(), running.folder.topology
    topology.write_text(text.replace("storage-1", "storage-0"))
    copytree(running.data / "storage-1", running.data / "storage-0")
    archiver = LogArchiver(lambda: running, tmp_path / "backups", 0, lambda _: None)
    try:
        topology.unlink()
        assert archiver.poll().until_ms == 0
        topology.write_text(text)
        old.apply(0, EraseUser("ann"))
        archiver.poll()
        assert archiver.poll().until_ms > 0
    finally:
        archiver.close()


def test_a_host_has_one_archiver_whatever_its_folder(running: Running, tmp_path: Path) -> None:
    def follow(name: str) -> LogArchiver:
        return LogArchiver(lambda: running, tmp_path / name, 60, lambda _: None)

    with closing(follow("first")), pytest.raises(AlreadyRunning, match="already archives"):
        follow("second")
    assert not (tmp_path / "second").exists()
    follow("second").close()


def test_an_archiver_needs_no_write_to_the_data_folder(
    running: Running, old: OldCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_: object, **__: object) -> None:
        raise OSError(errno.EROFS, "Read-only file system")

    monkeypatch.setattr(Path, "touch", refuse)
    with closing(LogArchiver(lambda: running, tmp_path / "backups", 0, lambda _: None)) as archiver:
        old.apply(0, EraseUser("ann"))
        archiver.poll()
        assert archiver.poll().until_ms > 0


def test_an_archiver_locks_the_new_data_folder_after_a_restore(
    running: Running, old: OldCluster, tmp_path: Path
) -> None:
    socket, away = running.folder.run / "storage-1.sock", tmp_path / "away"
    with closing(LogArchiver(lambda: running, tmp_path / "first", 60, lambda _: None)) as archiver:
        socket.rename(away)
        archiver.poll()
        (running.folder.run / "follow.lock").unlink()
        away.rename(socket)
        archiver.poll()
        with pytest.raises(AlreadyRunning, match="already archives"):
            LogArchiver(lambda: running, tmp_path / "second", 60, lambda _: None)


@pytest.mark.parametrize("name", ["backups", "other"])
def test_the_log_sender_gives_way_to_a_separate_follow(running, tmp_path, name):
    follower = _Follower("", BackupSettings(str(tmp_path / "backups"), restic=True, send_minutes=5))
    follower._find, follower.fault = lambda: running, "not begun"
    thread = threading.Thread(target=follower.run)
    thread.start()
    try:
        wait_for(lambda: not follower.fault, 30, lambda: follower.fault)
        with pytest.raises(AlreadyRunning):
            LogArchiver(lambda: running, tmp_path / name, 1, print)
        ask_for_logs(running.folder)
        LogArchiver(lambda: running, tmp_path / name, 1, print).close()
        assert not take_request_for_logs(running.folder)
    finally:
        follower.close()
        thread.join()
