"""A real host catches up over a narrow link while users chat."""

from __future__ import annotations

from pathlib import Path

import pytest

from tools.chaos.catch_up import SCENARIOS, measure

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_iptables, pytest.mark.promise("P24")]


def test_a_returning_host_gets_its_data_about_once(tmp_path: Path) -> None:
    found = measure(tmp_path, "returning", 8, 10_000_000)
    assert found.missing <= found.carried <= 1.5 * found.missing, str(found)


@pytest.mark.soak
@pytest.mark.timeout(900)
@pytest.mark.parametrize("mbit", [2, 8, 20])
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_each_kind_of_catch_up_fits_each_rate(tmp_path: Path, scenario: str, mbit: int) -> None:
    found = measure(tmp_path, scenario, mbit, 30_000_000)
    assert found.missing <= found.carried <= 1.5 * found.missing, str(found)
