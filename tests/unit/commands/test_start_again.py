"""The topology with which `zmqim up` starts a cluster again after `zmqim apply`."""

from __future__ import annotations

from pathlib import Path

import pytest

from zmqim.cli import main
from zmqim.commands.up import has_changed, present_topology
from zmqim.meta.next_layout import next_topology
from zmqim.node.folders import DataFolder
from zmqim.topology import Topology, read_learned

PROCESSES = """
[[router]]
name = "router-1"
{host}
[[gateway]]
name = "gateway-1"
{host}
listeners = ["ws://127.0.0.1:5200"]
[[storage]]
name = "storage-1"
{host}
[retention]
days = 90
"""
ONE_HOST = 'cluster = "grows"\n' + PROCESSES.format(host="")
TWO_HOSTS = (
    'cluster = "grows"\napi_key_file = "key"\n[[host]]\nname = "a"\naddress = "10.0.0.1"\n'
    '[[host]]\nname = "b"\naddress = "10.0.0.2"\n' + PROCESSES.format(host='host = "a"')
)


def changed(text: str, days: int = 365) -> Topology:
    """Return the description after `zmqim apply` has changed the days of retention."""
    return next_topology(read_learned(text), text.replace("days = 90", f"days = {days}"))


def started(tmp_path: Path, last: Topology, file: str) -> Topology:
    """Return the topology with which a host starts that last ran with `last`."""
    data = DataFolder(tmp_path)
    data.create()
    data.topology.write_text(last.text, encoding="utf-8")
    return present_topology(read_learned(file), data)


def test_an_old_file_does_not_undo_a_change(tmp_path: Path) -> None:
    for text in (ONE_HOST, TWO_HOSTS):
        last = changed(text)
        assert started(tmp_path, last, text) == last
    older = TWO_HOSTS.replace("days = 90", "days = 30")
    assert started(tmp_path, last, older) == last


def test_only_a_real_change_of_the_file_is_named(tmp_path: Path) -> None:
    last = changed(TWO_HOSTS)
    file = TWO_HOSTS.replace("days = 90", "days = 365")
    for text, expected in ((file, False), (f"# A comment.\n{file}", False), (TWO_HOSTS, True)):
        assert has_changed(started(tmp_path, last, text), read_learned(text)) == expected


def test_a_copy_of_the_description_can_start_a_host_again_and_again(tmp_path: Path) -> None:
    for text in (ONE_HOST, TWO_HOSTS):
        last = changed(text)
        assert started(tmp_path, last, last.text) == last
        newer = next_topology(last, text)
        assert started(tmp_path, last, newer.text) == newer
        assert next_topology(last, newer.text).text == newer.text


def test_a_new_file_changes_settings_of_a_stopped_cluster_with_one_host(tmp_path: Path) -> None:
    after = started(tmp_path, changed(ONE_HOST), ONE_HOST.replace("days = 90", "days = 7"))
    assert after.version == 2
    assert "days = 7\n" in after.text


def test_up_refuses_a_recovery_that_was_killed_while_up_waited_for_the_lock(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    DataFolder(tmp_path).create()
    monkeypatch.setattr(DataFolder, "lock", lambda data: data.recovering.mkdir())
    monkeypatch.setattr("zmqim.commands.up.check_ports", lambda *_, **__: pytest.fail("it starts"))
    assert main(["up", "--data", str(tmp_path)]) == 2
    assert "is not finished" in capsys.readouterr().err
