"""Measures coverage only while unit and property tests run (`make test COVERAGE=1`).

A pure package needs these tests of its own. The other tests run most of its lines as well, and
would hide a missing one.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from coverage import Coverage

MEASURED = ("tests/unit/", "tests/property/")


class Measuring:
    """A plug-in that pauses the measuring of this test process."""

    def __init__(self, coverage: Coverage) -> None:
        self._coverage = coverage
        self._is_on = True

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Iterator[None]:
        """Switch the measuring on or off before a test."""
        if item.nodeid.startswith(MEASURED) != self._is_on:
            self._is_on = not self._is_on
            (self._coverage.start if self._is_on else self._coverage.stop)()
        return (yield)
