"""`make coverage` measures imports and a unit test, but no client test, no process that a test
starts, and not the collection of the tests."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from coverage import CoverageData
from helpers.repository import TESTS

USED = """\
def by_client():
    return 2
def by_unit():
    return 4
def by_child():
    return 6
def by_collection():
    return 8
"""
"""The measured module. Each function returns the number of its line."""
FILES = {
    ".coveragerc": "[run]\nbranch = True\npatch = subprocess\ninclude = used.py\n",
    "used.py": USED,
    "conftest.py": """
from coverage import Coverage
from helpers.hooks.measuring import Measuring

def pytest_configure(config):
    config.pluginmanager.register(Measuring(Coverage.current()))
""",
    "tests/clients/test_client.py": """
import used

used.by_collection()

def test_client():
    used.by_client()
""",
    "tests/unit/replication/raft/test_unit.py": """
import subprocess, sys, used

def test_unit():
    used.by_unit()
    subprocess.run([sys.executable, "-c", "import used; used.by_child()"], check=True)
""",
}


@pytest.mark.slow
def test_only_the_import_and_the_unit_test_itself_are_measured(tmp_path: Path) -> None:
    for name, text in FILES.items():
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    environment = {**os.environ, "PYTHONPATH": str(TESTS), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    for words in (["run", "-m", "pytest", "-W", "error"], ["combine"]):
        command = [sys.executable, "-m", "coverage", *words]
        subprocess.run(command, cwd=tmp_path, env=environment, check=True, timeout=60)
    data = CoverageData(tmp_path / ".coverage")
    data.read()
    assert set(data.lines(str(tmp_path / "used.py")) or ()) == {1, 3, 4, 5, 7}
