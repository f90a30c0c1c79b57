"""`zmqim up` prints the address of the pages, and a link with a key only to a person."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

from zmqim.commands.up import Terminal
from zmqim.node.folders import DataFolder
from zmqim.topology import parse, shipped

QUICKSTART = shipped("quickstart.toml").read_text()
URL = "http://127.0.0.1:5001"


def browser_row(text: str, data: DataFolder, path: Path = Path("t.toml")) -> str:
    """Return what `zmqim up` prints beside "browser" for a topology."""
    topology = parse(text, "t.toml", api_key_given=True)
    terminal = Terminal(topology, data, "", data.api_key, path, has_bus_key=False)
    printed: list[str] = []
    terminal.say = printed.append  # type: ignore[method-assign]
    terminal.serves([])
    rows = [line.split(None, 1)[1] for line in printed if line.startswith("  browser ")]
    return rows[0] if rows else ""


@pytest.mark.promise("P10")
def test_only_a_terminal_gets_a_link_with_a_key(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    data = DataFolder(tmp_path)
    data.create()
    assert browser_row(QUICKSTART, data) == f"{URL}/"
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    assert re.fullmatch(rf"{URL}/chat/#key=[\w-]{{22}}", browser_row(QUICKSTART, data))
    (data.secrets / "named_keys.json").write_text("damaged")
    assert browser_row(QUICKSTART, data) == f"{URL}/"


@pytest.mark.parametrize(
    ("listener", "shown"),
    [
        ('"http://0.0.0.0:5001"', ""),
        ('{ url = "http://127.0.0.1:5001", pages = false }', ""),
        ('{ url = "http://127.0.0.1:5001", key = false }', f"{URL}/chat/"),
    ],
)
def test_other_listeners_get_no_key(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, listener: str, shown: str
) -> None:
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    text = QUICKSTART.replace(f'{{ url = "{URL}", me = true }}', listener)
    assert text != QUICKSTART
    data = DataFolder(tmp_path)
    data.create()
    assert browser_row(text, data) == shown


@pytest.mark.promise("P10")
def test_only_the_quickstart_behind_a_published_port_logs_a_key(tmp_path, monkeypatch):
    data, path = DataFolder(tmp_path), shipped("quickstart.toml")
    data.create()
    monkeypatch.setenv("ZMQIM_PUBLISHED", "5200")
    assert browser_row(QUICKSTART, data, path) == f"{URL}/"
    monkeypatch.setenv("ZMQIM_PUBLISHED", "8001:5001")
    assert browser_row(QUICKSTART, data, path).startswith("http://127.0.0.1:8001/chat/#key=")
    assert browser_row(QUICKSTART, data) == "http://127.0.0.1:8001/"
