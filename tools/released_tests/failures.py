"""A plug-in of pytest that lists the failed tests, and runs them again.

A file that pytest cannot import stands in the list in place of its tests.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--failures", type=Path, help="write the failed tests to this JSON file")
    parser.addoption("--only", type=Path, help="run only the tests and files in this JSON file")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if path := config.getoption("only"):
        chosen = set(json.loads(path.read_text()))
        items[:] = [one for one in items if chosen & {one.nodeid, one.nodeid.partition("::")[0]}]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    # A skipped test has checked nothing, so it needs a reason too.
    kinds = "failed", "error", "skipped"
    reports = [one for kind in kinds for one in terminalreporter.stats.get(kind, [])]
    path = terminalreporter.config.getoption("failures")
    path.write_text(json.dumps(sorted({one.nodeid for one in reports})))
