"""Measures coverage only while unit and property tests run (`make test COVERAGE=1`).

A pure package needs these tests of its own. The other tests run most of its lines as well, and
would hide a missing one. The processes that a test starts are not measured either.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest
from coverage import Coverage

MEASURED = ("tests/unit/", "tests/property/")
WHOLE_CLUSTERS = (
    "tests/unit/sim/",
    "tests/unit/storage/segments/test_sealing_pace.py",
    "tests/unit/storage/segments/test_upkeep_under_load.py",
)
"""Unit tests that are not measured, because they put several storages under load."""
CHILD_SETTINGS = "COVERAGE_PROCESS_CONFIG"
"""A new process measures itself if it finds this variable. Each `Coverage.start` sets it."""


class Measuring:
    """A plug-in that pauses the measuring of this test process."""

    def __init__(self, coverage: Coverage) -> None:
        self._coverage = coverage
        self._is_on = True

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        """Switch the measuring on or off before a test."""
        is_wanted = item.nodeid.startswith(MEASURED) and not item.nodeid.startswith(WHOLE_CLUSTERS)
        if is_wanted != self._is_on:
            self._is_on = is_wanted
            (self._coverage.start if is_wanted else self._coverage.stop)()
        os.environ.pop(CHILD_SETTINGS, None)
        return (yield)
