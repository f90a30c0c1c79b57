"""`zmqim up` notices lost folders, and the commands name the loss."""

import errno
import os
import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest
from helpers.real.running_cluster import on_hosts, topology_text

from zmqim.base.disk.names import BOOTSTRAP_RECORD_NAME
from zmqim.commands.parts.lost_data import advice_after_loss
from zmqim.errors import NotRunning
from zmqim.node.cluster import running_cluster
from zmqim.node.data_marker import DataMarker
from zmqim.node.folders import DataFolder
from zmqim.node.supervising.data_watch import DataWatch
from zmqim.topology import read_learned

NODE = "storage-1"


def fill(data):
    data.create()
    (data.run / "lock").touch()
    (data.path / NODE).mkdir(exist_ok=True)
    (data.path / NODE / BOOTSTRAP_RECORD_NAME).touch()


def replace(data):
    data.path.rename(data.path.with_name("old"))
    fill(data)


@pytest.fixture
def data(tmp_path, monkeypatch):
    monkeypatch.delenv("ZMQIM_WITNESS", raising=False)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    fill(folder := DataFolder(tmp_path / "data"))
    return folder


@pytest.mark.parametrize(
    ("defaults", "fault", "lost", "stops"),
    [
        ("0.8", lambda data: shutil.rmtree(data.path), [NODE], True),
        ("0.8", lambda data: shutil.rmtree(data.run), [], False),
        ("0.8", lambda data: shutil.rmtree(data.path / NODE), [NODE], False),
        ("0.7", lambda data: shutil.rmtree(data.path / NODE), [NODE], True),
        ("0.8", lambda data: (data.path / NODE / BOOTSTRAP_RECORD_NAME).unlink(), [NODE], False),
        ("0.8", replace, [NODE], False),
    ],
)
def test_a_node_never_goes_on_without_its_folder(data, defaults, fault, lost, stops):
    topology = read_learned(topology_text(extra=f'defaults = "{defaults}"'))
    DataMarker(topology, data).create()
    watch = DataWatch(data, "")
    assert watch.lost_nodes([NODE]) == watch.lost_nodes([NODE]) == []
    fault(data)
    assert (watch.lost_nodes([NODE]), watch.is_host_lost(topology, lost)) == (lost, stops)
    assert watch.lost_nodes([NODE]) == []


@pytest.mark.parametrize("number", [errno.EIO, errno.ESTALE, errno.ENOTCONN, errno.EACCES])
def test_a_passing_error_of_the_disk_stops_nothing(data, monkeypatch, number):
    def fail(path, **_):
        raise OSError(number, os.strerror(number))

    topology, watch = read_learned(topology_text()), DataWatch(data, "")
    watch.lost_nodes([NODE])
    with monkeypatch.context() as patch:
        patch.setattr(Path, "stat", fail)
        during = watch.lost_nodes([NODE]), watch.is_host_lost(topology, [])
    assert (during, watch.lost_nodes([NODE])) == (([], False), [])


def test_commands_speak_of_lost_data_only_if_the_folder_has_had_data(data):
    def error(folder):
        with pytest.raises(NotRunning) as raised:
            running_cluster(folder)
        return raised.value.what

    DataMarker(read_learned(topology_text()), data).create()
    assert "lost its" not in error(data.path) + error(data.path.with_name("other"))
    shutil.rmtree(data.path)
    assert "has lost its data" in error(data.path)


def test_only_a_host_with_all_the_data_is_told_to_restore(data):
    text = topology_text(storages=3, replicas=3)
    assert "backup restore" in advice_after_loss(read_learned(text), "", data)
    text = on_hosts(
        text, a=["gateway-1", "router-1", "storage-1"], b=["storage-2"], c=["storage-3"]
    )
    advice = advice_after_loss(read_learned(text), "b", data)
    assert "copy secrets/ from another host" in advice
    assert "restore" not in advice


@pytest.mark.parametrize(
    ("then", "verdict", "waits"),
    [
        (lambda data: data.path.with_name("away").rename(data.path), ([], False), 2),
        (fill, ([NODE], True), 2),
        (lambda data: None, ([NODE], True), 5),
    ],
)
def test_only_the_same_folder_may_come_back_and_only_soon(data, monkeypatch, then, verdict, waits):
    topology, watch, slept = read_learned(topology_text()), DataWatch(data, ""), []

    def sleep(seconds):
        slept.append(seconds)
        if len(slept) == 2:
            then(data)

    assert watch.check(topology, [NODE]) == ([], False)
    data.path.rename(data.path.with_name("away"))
    # Only this module gets the clock, because threads of earlier tests may sleep too.
    clock = SimpleNamespace(sleep=sleep, monotonic=lambda: len(slept))
    monkeypatch.setattr("zmqim.node.supervising.data_watch.time", clock)
    assert (watch.check(topology, [NODE]), len(slept)) == (verdict, waits)
