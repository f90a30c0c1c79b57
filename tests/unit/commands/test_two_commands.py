"""Commands that meet the work of another command."""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from zmqim.cli import main
from zmqim.commands import down
from zmqim.errors import NotRunning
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
