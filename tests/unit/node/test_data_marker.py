"""A data folder that has had data does not become an empty chat, unless the operator says so."""

from __future__ import annotations

import pwd
import stat
from dataclasses import replace

import pytest
import yaml
from helpers.real.running_cluster import on_hosts, topology_text

from zmqim.cli import main
from zmqim.commands.parts.lost_data import check_lost_data, check_lost_keys
from zmqim.errors import EXIT_OK, EXIT_USAGE, DiskError, UsageError
from zmqim.node.data_marker import VARIABLE, DataMarker
from zmqim.node.folders import DataFolder
from zmqim.ops.render.kubernetes import files_for_kubernetes
from zmqim.ops.render.systemd import files_for_systemd
from zmqim.topology import API_KEY_VARIABLE, read_learned, shipped
from zmqim.topology.secrets import BUS_KEY_VARIABLE

QUICKSTART = shipped("quickstart.toml").read_text()
NEW = read_learned(QUICKSTART)
OLD = read_learned(topology_text(extra='defaults = "0.7"'))
KEY = 'defaults = "0.8"'


@pytest.fixture
def data(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    return DataFolder(tmp_path / "data")


def check(topology, data, host="", *, allows_empty=False):
    processes = topology.processes(host)
    return check_lost_data(topology, data, processes, "zmqim up", allows_empty=allows_empty)


def test_a_refused_start_does_not_block_a_restore(data, capsys):
    assert DataMarker(NEW, data).create() == ""
    assert main(["up", "--data", str(data.path)]) == EXIT_USAGE
    assert capsys.readouterr().err.endswith(" --allow-empty\n")
    assert not data.path.exists()


def test_another_folder_or_cluster_has_a_first_start(data):
    DataMarker(NEW, data).create()
    assert check(NEW, DataFolder(data.path.with_name("other"))) == []
    assert check(read_learned(topology_text(extra=KEY)), data) == []


def test_the_operator_allows_one_empty_start(data):
    DataMarker(NEW, data).create()
    assert check(NEW, data, allows_empty=True) == []
    assert not DataMarker(NEW, data).forbids_bootstrap()


def test_one_storage_with_data_is_enough_and_keeps_the_data_marker(data):
    topology = read_learned(topology_text(storages=3, replicas=3, extra=KEY))
    DataMarker(topology, data).create()
    (data.path / "storage-2/raft").mkdir(parents=True)
    assert check(topology, data) == check(topology, data, allows_empty=True) == []
    assert DataMarker(topology, data).forbids_bootstrap()


def test_one_of_several_hosts_starts_but_founds_no_cluster(data):
    text = topology_text(storages=2, extra=KEY)
    topology = read_learned(
        on_hosts(text, a=["storage-1"], b=["gateway-1", "router-1", "storage-2"])
    )
    DataMarker(topology, data).create()
    assert "other hosts" in check(topology, data, "a")[0]
    assert DataMarker(topology, data).forbids_bootstrap()


@pytest.mark.parametrize("has_api_key", [False, True])
def test_one_of_several_hosts_is_told_to_fetch_its_lost_keys(
    has_api_key, data, monkeypatch, capsys
):
    monkeypatch.delenv(BUS_KEY_VARIABLE, raising=False)
    monkeypatch.setenv(API_KEY_VARIABLE, "k" * 40 * has_api_key)
    path = shipped("three-hosts.toml")
    topology = read_learned(path.read_text())
    check_lost_keys(topology, data)
    DataMarker(topology, data).create()
    with pytest.raises(UsageError, match="Its keys are missing"):
        check_lost_keys(topology, data)
    words = ["up", str(path), "--host", topology.hosts[0].name, "--data", str(data.path)]
    assert main(words) == EXIT_USAGE
    assert "Mount the volume, or copy secrets/" in capsys.readouterr().err
    assert not data.path.exists()
    data.secrets.mkdir(parents=True)
    data.api_key.touch()
    data.bus_key.touch()
    check_lost_keys(topology, data)


@pytest.mark.parametrize("allows_empty", [False, True])
def test_an_old_layout_ends_an_empty_start_and_keeps_the_data_marker(allows_empty, data):
    DataMarker(NEW, data).create()
    with pytest.raises(UsageError, match=f"remove all in {data.path} except secrets/"):
        check(replace(NEW, layout=object()), data, allows_empty=allows_empty)
    assert DataMarker(NEW, data).exists()


def test_older_defaults_only_warn(data):
    DataMarker(OLD, data).create()
    assert "the chat starts empty" in check(OLD, data)[0]
    assert not DataMarker(OLD, data).forbids_bootstrap()


def test_a_service_is_told_to_remove_its_data_marker(data, tmp_path, monkeypatch):
    monkeypatch.setenv(VARIABLE, str(tmp_path / "had-data"))
    DataMarker(NEW, data).create()
    with pytest.raises(UsageError, match=f"remove {tmp_path}/had-data$"):
        check(NEW, data)


def test_a_data_marker_that_cannot_be_removed_ends_the_start(data, tmp_path, monkeypatch):
    monkeypatch.setenv(VARIABLE, str(tmp_path))
    with pytest.raises(DiskError):
        check(NEW, data, allows_empty=True)


@pytest.mark.parametrize("place", ["{0}/file/had-data", "{0}/data/had-data", "had-data"])
def test_a_useless_place_gives_only_a_warning(place, data, tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    monkeypatch.setenv(VARIABLE, place.format(tmp_path))
    assert "may start as an empty chat" in DataMarker(NEW, data).create()
    assert DataMarker(OLD, data).create() == ""
    assert check(NEW, data) == []


def test_a_container_with_any_uid_and_the_variables_of_a_service_needs_no_home(
    tmp_path, monkeypatch
):
    for name in ("HOME", "XDG_STATE_HOME", VARIABLE):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(pwd, "getpwuid", {}.__getitem__)  # /etc/passwd lacks the uid.
    # Kubernetes sets these for a Service with the name zmqim.
    monkeypatch.setenv("ZMQIM_PORT", "tcp://127.0.0.1:5001")
    monkeypatch.setenv("ZMQIM_SERVICE_HOST", "127.0.0.1")
    monkeypatch.chdir(tmp_path)
    for words in ("init t.toml", "check t.toml", "render systemd t.toml --out units"):
        assert main(words.split()) == EXIT_OK
    data = DataFolder(tmp_path / "data")
    assert check(NEW, data) == []
    assert f"how to set {VARIABLE}" in DataMarker(NEW, data).create()
    assert not (tmp_path / "~").exists()


def test_each_rendered_service_keeps_its_data_marker_outside_of_the_data(tmp_path):
    unit = files_for_systemd(NEW)["zmqim.service"]
    assert f"\nEnvironment={VARIABLE}=/var/lib/zmqim-witness/had-data\n" in unit
    assert "\nStateDirectory=zmqim zmqim-witness\n" in unit

    assert main(["render", "compose", "quickstart", "--out", str(tmp_path)]) == EXIT_OK
    service = yaml.safe_load((tmp_path / "compose.yaml").read_text())["services"]["zmqim"]
    assert service["environment"] == {VARIABLE: "/srv/zmqim-witness/had-data"}
    assert "./witness:/srv/zmqim-witness" in service["volumes"]
    assert (tmp_path / "witness").stat().st_mode & stat.S_IWOTH

    three = read_learned(shipped("three-hosts.toml").read_text())
    *_, pods = yaml.safe_load_all(files_for_kubernetes(three, "zmqim")["zmqim.yaml"])
    pod = pods["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    assert {"name": VARIABLE, "value": "/srv/zmqim-witness/had-data"} in container["env"]
    assert {"name": "witness", "mountPath": "/srv/zmqim-witness"} in container["volumeMounts"]
    config_map = {"name": "three-hosts-witness", "optional": True}
    assert {"name": "witness", "configMap": config_map} in pod["volumes"]
