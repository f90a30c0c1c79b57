"""Distributes the tests when several workers share them (pytest-xdist)."""

from __future__ import annotations

import pytest
from xdist.scheduler import LoadFileScheduling

LONGEST = (
    "tests/deployments/test_deployed_year.py",
    "tests/deployments/test_deployed_kubernetes.py",
    "tests/processes/upgrades/test_rolling_upgrade.py",
    "tests/processes/hosts/",
    "tests/processes/damage/test_power_cut_states.py",
    "tests/clients/sdks/test_js_client.py",
    "tests/pages/",
    "tests/processes/",
    "tests/clients/",
    "tests/tools/",
)
"""The places with the longest files. They come first and in this order, so that at the end no
worker has a long file while the others have nothing to do."""
ONE_BY_ONE = (
    "tests/deployments/test_deployed_year.py",
    "tests/property/chat/test_causes.py",
    "tests/property/history/test_export_keeps_rights.py",
    "tests/simulation/",
    "tests/unit/storage/audit/test_damages_everywhere.py",
)
"""The tests in these places are distributed one by one. They share nothing, and a whole file would
take one worker several minutes."""


def rank_of(item: pytest.Item) -> int:
    """Return a number that is lower for a test that must start earlier."""
    ranks = [rank for rank, place in enumerate(LONGEST) if item.nodeid.startswith(place)]
    return min(ranks, default=len(LONGEST))


class ByFile(LoadFileScheduling):
    """Gives each file to one worker, because the tests of a file may share a cluster. Only the
    tests in ONE_BY_ONE are distributed one by one."""

    def _split_scope(self, nodeid: str) -> str:
        return nodeid if nodeid.startswith(ONE_BY_ONE) else super()._split_scope(nodeid)
