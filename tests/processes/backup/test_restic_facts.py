"""Checks the exit codes and texts that zmqim relies on, with the system's restic and the newest."""

import os
import shutil
import signal
import subprocess
from contextlib import closing
from pathlib import Path

import pytest
from helpers.real.restic_servers import RestServer, newest_restic, repository_in_s3
from helpers.real.running_cluster import wait_for
from helpers.repository import ROOT

from zmqim.errors import ZmqimError
from zmqim.ops.backup.restic import program
from zmqim.ops.backup.restic.program import Restic
from zmqim.ops.backup.restic.transfer import (
    download,
    list_snapshots,
    remove_snapshots,
    size_of_snapshot,
)

pytestmark = pytest.mark.needs_restic


@pytest.fixture(
    autouse=True, params=["system", pytest.param("newest", marks=pytest.mark.needs_newest_restic)]
)
def _version(request, monkeypatch):
    if request.param == "newest":
        monkeypatch.setenv("PATH", str(Path(newest_restic()).parent), prepend=os.pathsep)


@pytest.fixture
def opened(tmp_path, monkeypatch):
    def opened(**variables):
        for name, value in variables.items():
            monkeypatch.setenv(name, value)
        return Restic(tmp_path)

    return opened


@pytest.fixture
def server(tmp_path):
    with closing(RestServer(tmp_path / "repository")) as server:
        # restic 0.14 would retry a rejected deletion for a minute, so its server only pretends.
        if "restic 0.14" in subprocess.check_output(["restic", "version"], text=True):
            server.rejection = 200
        yield server


def back_up(restic, folder, content, *options):
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "file").write_bytes(content)
    restic.run("backup", "--ignore-ctime", "--tag=zmqim", *options, ".", folder=folder)
    return list_snapshots(restic)[0]


def test_only_a_missing_repository_counts_as_missing(server, opened, tmp_path, monkeypatch):
    assert opened(**server.variables).exists()
    with pytest.raises(ZmqimError, match="wrong password"):
        opened(RESTIC_PASSWORD="another").exists()
    assert not opened(RESTIC_REPOSITORY=str(tmp_path / "nothing")).exists()
    server.close()
    monkeypatch.setattr(program, "ANSWER_SECONDS_MAX", 3)
    with pytest.raises(ZmqimError, match="connection refused"):
        opened(**server.variables).exists()


@pytest.mark.needs_seaweedfs
def test_a_bucket_gives_its_reason_for_a_wrong_key(seaweed, opened, tmp_path, monkeypatch):
    variables = repository_in_s3(seaweed, tmp_path)
    assert opened(**variables).exists()
    assert not opened(RESTIC_REPOSITORY=variables["RESTIC_REPOSITORY"] + "-other").exists()
    monkeypatch.setattr(program, "ANSWER_SECONDS_MAX", 3)
    with pytest.raises(ZmqimError, match=r"signature|Access Denied") as raised:
        opened(**variables | {"AWS_SECRET_ACCESS_KEY": "mistyped"}).exists()
    assert "No answer" not in raised.value.what


def test_a_later_snapshot_overwrites_the_files_of_an_earlier_one(server, opened, tmp_path):
    restic = opened(**server.variables)
    first = back_up(restic, tmp_path / "a", b"a long text", "--host=chat/one", "--tag=term=2")
    second = back_up(restic, tmp_path / "b", b"short")
    assert (first.source, first.term, size_of_snapshot(restic, first)) == ("chat/one", 2, 11)
    download(restic, first, tmp_path / "out", "/*.json")
    assert not list((tmp_path / "out").glob("*"))
    for snapshot in (first, second):
        download(restic, snapshot, tmp_path / "out")
    assert (tmp_path / "out/file").read_bytes() == b"short"


def test_a_download_reports_the_bytes_that_it_writes(server, opened, tmp_path, monkeypatch):
    restic, sizes = opened(**server.variables), []
    snapshot = back_up(restic, tmp_path / "a", os.urandom(100_000))
    monkeypatch.setattr(program, "_PROGRESS_SECONDS", 0.001)
    restic.progress = sizes.append
    download(restic, snapshot, tmp_path / "out")
    assert 0 < sum(sizes) < 200_000


def test_a_command_waits_for_a_lock_and_sigint_removes_one(server, opened, tmp_path):
    opened(**server.variables)
    words = ["restic", "--no-cache", "--quiet", "backup", "--stdin"]
    with subprocess.Popen(words, stdin=subprocess.PIPE) as holder:
        wait_for(lambda: any((server.folder / "locks").iterdir()), 30, "the lock")

        def interrupt():
            holder.send_signal(signal.SIGINT)
            holder.stdin.close()
            holder.wait()

        Restic(tmp_path, interrupt).run("check")
    assert holder.returncode != 0
    assert not any((server.folder / "locks").iterdir())


def test_a_snapshot_that_cannot_be_removed_is_a_failure(server, opened, tmp_path):
    restic = opened(**server.variables)
    old = back_up(restic, tmp_path / "a", b"old")
    server.rejected = ("DELETE /snapshots",)
    with pytest.raises(ZmqimError, match="forget"):
        remove_snapshots(restic, {old.id})
    server.rejected = ()
    remove_snapshots(restic, {old.id})
    assert list_snapshots(restic) == []


def test_the_script_prunes_only_after_its_snapshots_are_gone(server, opened, tmp_path):
    restic, folder = opened(**server.variables), tmp_path / "backups"
    back_up(restic, tmp_path / "old", b"old", "--time=2020-01-01 00:00:00")
    folder.mkdir()
    (folder / "a.secrets.json").write_text("{}")
    (tmp_path / "zmqim").symlink_to(shutil.which("true"))  # The folder is all that restic sees.

    def run_script():
        words = [ROOT / "deploy/backup/zmqim-backup", tmp_path / "data", folder]
        path = f"{tmp_path}:{os.environ['PATH']}"
        return subprocess.run(words, env=os.environ | {"PATH": path}, check=False).returncode

    server.rejected = ("DELETE /snapshots",)
    assert run_script() == 1
    restic.run("check")
    packs = set((server.folder / "data").iterdir())
    server.rejected = ()
    assert run_script() == 0
    assert [one.time.year > 2020 for one in list_snapshots(restic)] == [True, True]
    assert packs - set((server.folder / "data").iterdir())
