"""Distributes the tests when several workers share them (pytest-xdist)."""

from __future__ import annotations

import pytest
from xdist.scheduler import LoadFileScheduling

LONGEST = ("tests/processes/", "tests/clients/", "tests/pages/", "tests/tools/")
"""The folders with the longest files. They come first, so that at the end no worker has a long file
while the others have nothing to do."""
ONE_BY_ONE = ("tests/simulation/", "tests/unit/storage/audit/test_damages_everywhere.py")
"""The tests in these places are distributed one by one. They share nothing, and a whole file would
take one worker several minutes."""


def is_dealt_late(item: pytest.Item) -> bool:
    """Return True if a test runs after those in LONGEST."""
    return not item.nodeid.startswith(LONGEST)


class ByFile(LoadFileScheduling):
    """Gives each file to one worker, because the tests of a file may share a cluster. Only the
    tests in ONE_BY_ONE are distributed one by one."""

    def _split_scope(self, nodeid: str) -> str:
        return nodeid if nodeid.startswith(ONE_BY_ONE) else super()._split_scope(nodeid)
