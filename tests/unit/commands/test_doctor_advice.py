"""The advice of `zmqim doctor` for given measurements."""

from __future__ import annotations

import resource
import subprocess
from pathlib import Path
from threading import Event

import pytest

from zmqim.commands.doctor import _versions, check_host
from zmqim.errors import UsageError
from zmqim.node import machine_checks
from zmqim.node.machine_checks import check_clock, check_machine, check_syncs
from zmqim.node.public_address import read_address
from zmqim.topology import load, shipped


@pytest.mark.parametrize(
    ("times", "advice"),
    [
        ([1.0] * 199 + [90.0], ""),
        ([1.0] * 190 + [300.0] * 10, "Each message waits for the slow disk"),
        ([25.0] * 40, "Each message waits for the slow disk"),
        ([0.001] * 200, "a power cut loses acknowledged messages"),
    ],
)
def test_a_slow_disk_and_one_in_memory_need_a_change(times: list[float], advice: str) -> None:
    change = check_syncs("/data", times).change
    assert advice in change
    assert bool(change) == bool(advice)


def test_a_clock_that_nobody_sets_needs_a_change() -> None:
    assert not check_clock(is_set=True).change
    assert "Install chrony" in check_clock(is_set=False).change


@pytest.mark.parametrize(
    ("took_ms", "ahead_ms", "advice"),
    [
        (2.0, 100.0, ""),
        (2.0, 3_200.0, "The clock of right is 3.2 s ahead of the clock of this host"),
        (2.0, -900.0, "The clock of right is 0.9 s behind the clock of this host"),
        (45.0, 0.0, "The round trip to right is above 20 ms"),
        (None, 0.0, "Check whether storage-2 runs"),
    ],
)
def test_another_host_must_answer_soon_and_have_the_same_time(
    took_ms: float | None, ahead_ms: float, advice: str
) -> None:
    change = check_host("right", "storage-2", took_ms, ahead_ms).change
    assert change.startswith(advice)
    assert bool(change) == bool(advice)


def test_processes_should_run_the_installed_version() -> None:
    def rows(*versions: str) -> list[dict[str, str]]:
        return [{"name": f"p{n}", "state": "alive", "version": v} for n, v in enumerate(versions)]

    assert not _versions(rows("1+a", "1+a"), "1+a").change
    assert "zmqim restart --all" in _versions(rows("1+a", "1+a"), "1+b").change
    assert "run different versions" in _versions(rows("1+a", "1+b"), "1+b").change


def test_a_disk_that_hangs_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    disk_answers = Event()
    monkeypatch.setattr(machine_checks, "sync_times", lambda _: [float(disk_answers.wait(10))])
    monkeypatch.setattr(machine_checks, "DISK_SECONDS_MAX", 0.01)
    topology = load(shipped("quickstart.toml"))
    checks = check_machine(topology, topology.storages, tmp_path, ())
    disk_answers.set()
    assert checks[0].change.startswith(f"The disk of {tmp_path / 'storage-1'} hangs")


def test_the_doctor_finds_the_open_files_of_a_gateway_and_skips_one_that_has_ended() -> None:
    with subprocess.Popen(["true"]) as ended:
        pass
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as gateway:
        resource.prlimit(gateway.pid, resource.RLIMIT_NOFILE, (512, 1_024))
        assert machine_checks._files(50_000, [ended.pid, gateway.pid])[1].startswith("512, ")


@pytest.mark.needs_root
def test_the_doctor_finds_the_open_files_of_another_users_gateway() -> None:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, user=12_345) as gateway:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
        assert machine_checks._files(50_000, [gateway.pid])[1].startswith(f"{files:,}, ")


@pytest.mark.parametrize(
    "text", ["chat.example.com", " https://chat.example.com/ ", "https://chat.example.com/me/"]
)
def test_a_public_address_is_read_as_people_write_it(text):
    assert read_address(text) == ("https://chat.example.com", "chat.example.com", 443)


@pytest.mark.parametrize("text", ["http://a.example", "https://", "a.example:port", "a..b", "a@b"])
def test_another_public_address_gets_an_example(text):
    with pytest.raises(UsageError, match="not a public address"):
        read_address(text)
