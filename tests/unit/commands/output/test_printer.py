"""`zmqim up` goes on while nobody reads its output."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from threading import Thread

import pytest

from zmqim.commands.output import printer
from zmqim.commands.up import Terminal
from zmqim.limits import MB
from zmqim.node.folders import DataFolder
from zmqim.topology import load, shipped


@pytest.fixture
def terminal(tmp_path: Path) -> Terminal:
    path = shipped("quickstart.toml")
    return Terminal(load(path), DataFolder(tmp_path), "", None, path, has_bus_key=False)


@pytest.mark.promise("P9")
def test_lines_wait_for_a_stalled_reader_and_the_supervisor_does_not(
    terminal: Terminal, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(printer, "LINES_MAX", 3)
    monkeypatch.setattr(printer, "WAIT_SECONDS_MAX", 0.01)
    lines = ["x" * 2 * MB, "second", "third", "fourth", "fifth"]
    read_end, write_end = os.pipe()
    with open(write_end, "w") as output, open(read_end) as reader, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", output)
        supervisor = Thread(target=lambda: list(map(terminal.say, lines)), daemon=True)
        supervisor.start()
        supervisor.join(10)
        assert not supervisor.is_alive()
        assert [reader.readline().strip() for _ in range(3)] == lines[:3]
        assert reader.readline().startswith("2 lines are left out")


@pytest.mark.parametrize("is_in_root", [True, False])
def test_the_first_line_names_the_topology_so_that_the_reader_finds_it(
    terminal: Terminal,
    monkeypatch: pytest.MonkeyPatch,
    capfd: pytest.CaptureFixture[str],
    is_in_root: bool,
) -> None:
    monkeypatch.setattr(printer, "WAIT_SECONDS_MAX", 10)
    path = shipped("quickstart.toml").resolve()
    monkeypatch.chdir("/" if is_in_root else path.parent)
    terminal.begin()
    assert f"starting quickstart ({path if is_in_root else path.name})" in capfd.readouterr().out


def test_the_output_goes_on_after_its_reader_was_gone(
    terminal: Terminal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(printer, "WAIT_SECONDS_MAX", 10)
    read_end, write_end = os.pipe()
    os.close(read_end)
    for place, line in ((write_end, "lost"), (tmp_path / "out", "written")):
        with open(place, "w") as output, monkeypatch.context() as patch:
            patch.setattr(sys, "stdout", output)
            terminal.say(line)
    assert (tmp_path / "out").read_text() == "written\n"


def test_the_output_goes_on_after_its_disk_was_full(
    terminal: Terminal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(printer, "WAIT_SECONDS_MAX", 10)
    for path, line in ((Path("/dev/full"), "lost"), (tmp_path / "out", "written")):
        with path.open("w") as output, monkeypatch.context() as patch:
            patch.setattr(sys, "stdout", output)
            terminal.say(line)
    assert (tmp_path / "out").read_text() == "written\n"
