"""`make coverage` measures a unit test, but no client test and no process that a test starts."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from coverage import CoverageData
from helpers.repository import TESTS

FILES = {
    ".coveragerc": "[run]\npatch = subprocess\ninclude = used_by_*.py\n",
    "used_by_client.py": "VALUE = 1\n",
    "used_by_unit.py": "VALUE = 1\n",
    "used_by_child.py": "VALUE = 1\n",
    "conftest.py": """
from coverage import Coverage
from helpers.hooks.measuring import Measuring

def pytest_configure(config):
    config.pluginmanager.register(Measuring(Coverage.current()))
""",
    "tests/clients/test_client.py": """
def test_client():
    import used_by_client
""",
    "tests/unit/test_unit.py": """
import subprocess, sys

def test_unit():
    import used_by_unit
    subprocess.run([sys.executable, "used_by_child.py"], check=True)
""",
}


def test_after_a_pause_only_the_unit_test_itself_is_measured(tmp_path: Path) -> None:
    for name, text in FILES.items():
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    environment = {**os.environ, "PYTHONPATH": str(TESTS), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    for words in (["run", "-m", "pytest"], ["combine"]):
        command = [sys.executable, "-m", "coverage", *words]
        subprocess.run(command, cwd=tmp_path, env=environment, check=True, timeout=60)
    data = CoverageData(tmp_path / ".coverage")
    data.read()
    assert {Path(name).name for name in data.measured_files()} == {"used_by_unit.py"}
