"""Checks the content of a log snapshot, the time up to which it is complete, and its cost."""

import os
from collections import Counter
from hashlib import sha256

import msgspec
import pytest

from zmqim.gateway.uploads.objects import Expected
from zmqim.node.nightly.off_site import SentBackup
from zmqim.ops.backup.disk_space import BackupSpace
from zmqim.ops.backup.files.copies import copy_path, mark_path
from zmqim.ops.backup.log.log_file import LogInfo, LogRange, LogWriter, write_until
from zmqim.ops.backup.nightly.log_batch import LogBatch, LogGap
from zmqim.topology import read_learned, shipped

TOPOLOGY = read_learned(shipped("quickstart.toml").read_text())


class Folder:
    """A backup folder with one partition. The sent backup ends with entry 10."""

    def __init__(self, path):
        self.path, self.copy = path / "backups", path / "copy"
        self.path.mkdir(parents=True)
        sent = SentBackup("name", 0, "repository", "born", 1, 0, {0: 10})
        self.batch = LogBatch(self.path, self.copy, "", sent, BackupSpace(path, TOPOLOGY, path))

    def archive(self, first, last, *keys):
        """Add a log file, which is complete up to the time `last`."""
        writer = LogWriter(self.path / f"log/20270105-{last:06}.log")
        writer.finish(LogInfo("born", 1, [LogRange(0, first, last, 0, 0, last)]))
        objects = [Expected(key, 1, b"") for key in keys]
        writer.path.with_suffix(".files").write_bytes(msgspec.json.Encoder().encode_lines(objects))
        self.rest(last, last)

    def rest(self, last, until_ms):
        ranges = [LogRange(0, last + 1, last, 0, 0, until_ms)]
        write_until(self.path / "log/until.log", LogInfo("born", 1, ranges))

    def upload(self, key, path_of=copy_path):
        path_of(self.path, key).parent.mkdir(parents=True, exist_ok=True)
        path_of(self.path, key).write_text("x")

    def collected(self):
        self.batch.is_changed = False
        return self.batch.add_log({0}), self.batch.is_changed


def key_of(number):
    return sha256(b"%d" % number).hexdigest()[:35]


def test_the_copy_has_only_what_came_after_the_backup(tmp_path):
    folder = Folder(tmp_path)
    for number in range(2):
        folder.upload(key_of(number))
    folder.archive(1, 10, key_of(0))
    assert folder.collected() == (10, False)
    folder.archive(11, 20, key_of(1))
    assert folder.collected() == (20, True)
    folder.rest(20, 99)
    assert folder.collected() == (99, False)
    names = {one.name for one in folder.copy.rglob("*") if one.is_file()}
    assert names == {"20270105-000020.log", "20270105-000020.files", "until.log", key_of(1)}


@pytest.mark.parametrize("path_of", [copy_path, mark_path])
def test_the_copy_is_not_complete_before_each_upload_is_copied_or_deleted(tmp_path, path_of):
    folder = Folder(tmp_path)
    folder.archive(11, 20, key_of(1))
    assert [folder.collected(), folder.collected()] == [(0, True), (0, False)]
    folder.upload(key_of(1), path_of)
    assert folder.collected() == (20, True)


@pytest.mark.parametrize("is_damaged", [False, True])
def test_missing_entries_need_a_new_backup(tmp_path, is_damaged):
    folder = Folder(tmp_path)
    if is_damaged:
        folder.archive(11, 11)
        (folder.path / "log/20270105-000011.log").write_text("damaged")
    folder.archive(12, 20)
    with pytest.raises(LogGap):
        folder.collected()


def test_a_round_costs_the_same_however_many_uploads_came_before(tmp_path, monkeypatch):
    def calls_with(count):
        folder, calls = Folder(tmp_path / str(count)), Counter()
        keys = list(map(key_of, range(2 * count)))
        for key in (*keys, new := "f" * 35):
            folder.upload(key)
        folder.archive(1, 10, *keys[:count])
        folder.archive(11, 20, *keys[count:])
        folder.collected()
        folder.archive(21, 30, new)
        (folder.copy / "files/ff").mkdir(exist_ok=True)
        with monkeypatch.context() as patched:
            for name in ("link", "listdir", "scandir", "stat", "unlink"):

                def counted(*words, name=name, real=getattr(os, name), **options):
                    calls[name] += 1
                    return real(*words, **options)

                patched.setattr(os, name, counted)
            assert folder.collected() == (30, True)
        return calls

    few = calls_with(1)
    assert (few["link"], few["listdir"], few["scandir"]) == (4, 1, 0)
    assert calls_with(100) == few
