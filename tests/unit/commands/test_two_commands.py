"""Commands that meet the work of another command."""

from __future__ import annotations

import os
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.real.webhook_application import Application, hooked

from zmqim.base.disk.files import FileLock
from zmqim.base.version import build_text
from zmqim.cli import main
from zmqim.commands import down, restart
from zmqim.commands.parts import bus_keys
from zmqim.errors import AlreadyRunning, NotRunning
from zmqim.gateway.webhooks.letters import DeadLetters, letter_of, letters_of
from zmqim.node import cluster
from zmqim.node.cluster import running_cluster
from zmqim.node.folders import DataFolder, write_json
from zmqim.topology import shipped


@pytest.fixture
def data(tmp_path: Path) -> DataFolder:
    folder = DataFolder(tmp_path)
    folder.create()
    folder.topology.write_text(shipped("quickstart.toml").read_text())
    write_json(folder.cluster, {"cluster": "a", "host": "", "gateways": [], "api_key_file": ""})
    return folder


@pytest.fixture
def locked(data: DataFolder) -> Iterator[DataFolder]:
    """A data folder on which a cluster seems to run."""
    lock = data.lock()
    yield data
    os.close(lock)


def test_a_question_waits_while_the_supervisor_changes_its_version(
    locked: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = []

    def ask(*_: object) -> dict[str, object]:
        asked.append(True)
        if len(asked) < 3:
            raise NotRunning("supervisor does not run.")
        return {"version": "new"}

    monkeypatch.setattr(cluster, "ask", ask)
    with pytest.raises(NotRunning, match="has stopped"):
        running_cluster(locked.path).supervisor()
    locked.pid("supervisor").write_text(f"{os.getpid()}\n")
    assert running_cluster(locked.path).supervisor() == {"version": "new"}


def test_a_supervisor_that_writes_its_pid_again_has_not_stopped(
    locked: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    pid_file = locked.pid("supervisor")
    pid_file.write_text(f"{os.getpid()}\n")

    def ask(*_: object) -> dict[str, object]:
        if not pid_file.read_text():
            return {"version": "new"}
        pid_file.write_text("")  # The new version has just opened its socket, and now this file.
        raise NotRunning("supervisor does not run.")

    monkeypatch.setattr(cluster, "ask", ask)
    assert running_cluster(locked.path).supervisor() == {"version": "new"}


def test_down_waits_for_the_processes_although_no_supervisor_answers(
    data: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    lock = data.lock()
    asked = []

    def ask(*_: object) -> None:
        asked.append(True)
        if len(asked) == 2:
            os.close(lock)
        raise NotRunning("supervisor does not run.")

    monkeypatch.setattr(down, "ask", ask)
    assert main(["down", "--data", str(data.path)]) == 0
    assert not data.locked()


def test_down_stops_a_cluster_that_is_just_starting(
    data: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    lock = data.lock()
    later = data.cluster.rename(data.run / "later")
    start = threading.Timer(0.2, later.rename, [data.cluster])
    monkeypatch.setattr(down, "ask", lambda *_: os.close(lock))
    start.start()
    code = main(["down", "--data", str(data.path)])
    start.join()
    assert (code, data.locked()) == (0, False)


def test_down_does_not_take_a_recovery_for_a_cluster(
    locked: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    locked.cluster.unlink()
    monkeypatch.setattr(down, "START_SECONDS_MAX", 0.05)
    assert main(["down", "--data", str(locked.path)]) == 3


@pytest.mark.parametrize(
    ("what", "code", "said"),
    [
        ("storage-1", 1, "storage-1 does not start again, because `zmqim apply` has removed it."),
        ("--all", 0, "router-1 has left the cluster (2 of 3)."),
    ],
)
def test_a_restart_notices_that_apply_removes_processes(
    locked: DataFolder,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    what: str,
    code: int,
    said: str,
) -> None:
    processes = {one: {"condition": "ready", "pid": 7} for one in ("storage-1", "router-1")}

    def ask(_folder: Path, _name: str, question: str) -> dict[str, object]:
        if question.startswith("restart"):
            processes.clear()
        return {"processes": dict(processes), "version": build_text()}

    monkeypatch.setattr(cluster, "ask", ask)
    monkeypatch.setattr(restart, "_missing", lambda *_: "")
    assert main(["restart", what, "--data", str(locked.path)]) == code
    assert said in "".join(capsys.readouterr())


def test_a_second_restart_of_all_processes_is_refused(
    locked: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    words = ["restart", "--all", "--data", str(locked.path)]
    codes = []

    def begin_another(*_: object) -> None:
        monkeypatch.setattr(restart, "_wait_until_replicated", lambda *_: None)
        codes.append(main(words))

    monkeypatch.setattr(restart, "_wait_until_replicated", begin_another)
    monkeypatch.setattr(restart, "_restart", lambda *_: True)
    monkeypatch.setattr(restart, "_renew_supervisor", lambda *_: None)
    monkeypatch.setattr(restart, "_check_releases", lambda running: None)
    assert (main(words), codes, main(words)) == (0, [4], 0)


def test_no_other_command_changes_keys_while_the_bus_key_changes(
    data: DataFolder, monkeypatch: pytest.MonkeyPatch
) -> None:
    waits = []

    def wait_for_processes(*_: object) -> None:
        with pytest.raises(AlreadyRunning):
            FileLock(data.secrets, data.path, create=False)
        waits.append(True)

    monkeypatch.delenv("ZMQIM_BUS_KEY", raising=False)
    monkeypatch.setattr(bus_keys, "wait_for_processes", wait_for_processes)
    assert main(["keys", "bus", "new", "--data", str(data.path)]) == 0
    assert waits == [True]


@pytest.mark.parametrize(
    ("words", "said"), [(["list"], "No dead letters"), (["replay", "--all"], "replayed: 0")]
)
def test_a_dead_letter_that_another_command_has_taken_is_left_out(
    data: DataFolder,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    words: list[str],
    said: str,
) -> None:
    letters = letters_of(data.path / "gateway-1", "im")
    letters.keep(letter_of("im", "msg.notify", "HTTP status 422", 1, b"[]"))
    (name,) = letters.names()
    letters.drop(name)
    monkeypatch.setattr(DeadLetters, "names", lambda _: [name])
    assert main(["webhooks", *words, "--data", str(data.path)]) == 0
    assert said in capsys.readouterr().out


def test_the_file_that_macos_puts_beside_a_dead_letter_is_no_letter(data: DataFolder) -> None:
    letters = letters_of(data.path / "gateway-1", "im")
    letters.keep(letter_of("im", "msg.notify", "HTTP status 422", 1, b"[]"))
    (file,) = letters.folder.iterdir()
    file.with_name(f"._{file.name}").write_bytes(b"attributes")
    assert (letters.count(), letters.names()) == (1, [file.stem])


def test_a_dead_letter_that_another_replay_is_posting_is_not_posted_again(
    data: DataFolder, capsys: pytest.CaptureFixture[str]
) -> None:
    letters = letters_of(data.path / "gateway-1", "im")
    letters.keep(letter_of("im", "msg.notify", "HTTP status 422", 1, b"[]"))
    replay = ["webhooks", "replay", "--all", "--data", str(data.path)]
    application = Application().start()
    try:
        data.topology.write_text(hooked(data.path, application, data.topology.read_text()))
        lock = letters.lock(*letters.names())
        assert lock is not None
        assert main(replay) == 8
        assert "stays: another call is posting" in capsys.readouterr().err
        lock.release()
        assert main(replay) == 0
    finally:
        application.stop()
    assert application.told == [("msg.notify", [])]
