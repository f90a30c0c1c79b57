"""`zmqim keys` shows the key that the API accepts now, and writes only a key that will be used."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from zmqim.cli import main
from zmqim.node.folders import DataFolder, new_api_key, write_json
from zmqim.topology import shipped


def test_the_key_is_that_of_the_running_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.delenv("ZMQIM_API_KEY", raising=False)
    data = DataFolder(tmp_path / "data")
    data.create()
    stored, named = new_api_key(data), "a key of the topology"
    (tmp_path / "key").write_text(named + "\r\n")
    running = {"cluster": "a", "host": "", "gateways": [], "api_key_file": str(tmp_path / "key")}
    write_json(data.cluster, running)

    def shown() -> str:
        assert main(["keys", "show", "--data", str(data.path)]) == 0
        return capsys.readouterr().out

    assert shown() == f"{stored}\n"
    lock = data.lock()
    assert shown() == f"{named}\n"
    os.close(lock)


def test_a_key_file_of_the_topology_is_left_to_the_operator(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.delenv("ZMQIM_API_KEY", raising=False)
    data = DataFolder(tmp_path / "data")
    data.create()
    named = tmp_path / "key"
    named.write_text("a key of the operator")
    topology = shipped("quickstart.toml").read_text()
    data.topology.write_text(f'api_key_file = "{named}"\n{topology}')
    assert main(["keys", "new", "--data", str(data.path)]) == 2
    assert f"api_key_file = '{named}'" in capsys.readouterr().err
    assert named.read_text() == "a key of the operator"
    assert not data.api_key.exists()

    data.topology.write_text(topology)
    assert main(["keys", "new", "--data", str(data.path)]) == 0
    assert data.api_key.exists()


def test_no_key_is_made_for_a_cluster_that_has_its_key_from_the_environment(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.delenv("ZMQIM_API_KEY", raising=False)
    data = DataFolder(tmp_path / "data")
    data.create()
    write_json(data.cluster, {"cluster": "a", "host": "", "gateways": [], "api_key_file": ""})
    lock = data.lock()
    assert main(["keys", "new", "--data", str(data.path)]) == 2
    os.close(lock)
    assert "has its key from ZMQIM_API_KEY" in capsys.readouterr().err
    assert not data.api_key.exists()


def test_a_new_key_must_be_copied_to_the_other_hosts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.delenv("ZMQIM_API_KEY", raising=False)
    data = DataFolder(tmp_path)
    data.create()
    for topology, is_told in (("quickstart.toml", False), ("three-hosts.toml", True)):
        data.topology.write_text(shipped(topology).read_text())
        assert main(["keys", "new", "--data", str(tmp_path)]) == 0
        assert (f"Copy {data.api_key} to" in capsys.readouterr().err) == is_told


def test_a_key_that_never_expires_does_not_look_revoked(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    DataFolder(tmp_path).create()
    assert main(["keys", "add", "shop", "--scope", "read", "--data", str(tmp_path)]) == 0
    capsys.readouterr()
    assert main(["keys", "list", "--data", str(tmp_path)]) == 0
    assert "you revoke it" in capsys.readouterr().out


@pytest.mark.parametrize("command", ["keys list", "keys bus use", "keys bus forget"])
def test_a_wrong_data_folder_is_refused(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    command: str,
) -> None:
    monkeypatch.delenv("ZMQIM_BUS_KEY", raising=False)
    data = DataFolder(tmp_path / "data")
    data.create_secrets()
    for wrong in (tmp_path, tmp_path / "typo"):
        assert main([*command.split(), "--data", str(wrong)]) == 3
        assert "is not the data folder of a cluster" in capsys.readouterr().err
    is_bus = "bus" in command
    assert main([*command.split(), "--data", str(data.path)]) == (2 if is_bus else 0)
    assert ("There is no bus key" in capsys.readouterr().err) == is_bus
