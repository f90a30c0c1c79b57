"""A real host catches up over a narrow link while users chat."""

from __future__ import annotations

import subprocess
import sys
import time
from pathlib import Path

import pytest

from tools.chaos.catch_up import SCENARIOS, measure
from tools.chaos.cluster import Host

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_iptables, pytest.mark.promise("P24")]


def test_a_returning_host_gets_its_data_about_once(tmp_path: Path) -> None:
    probes: list[subprocess.CompletedProcess[str]] = []

    def probe(host: Host) -> None:
        words = [*host.inside, sys.executable, "-m", "zmqim.cli", "probe", "--caught-up"]
        words += ["--data", str(host.data)]
        while len(probes) < 60 and all(one.returncode for one in probes):
            time.sleep(2 if probes else 0)
            probes.append(
                subprocess.run(
                    words, env=host.environment, capture_output=True, text=True, check=False
                )
            )

    found = measure(tmp_path, "returning", 8, 10_000_000, probe)
    assert found.missing <= found.carried <= 1.5 * found.missing, str(found)
    assert any("host3 is catching up" in one.stderr for one in probes), probes
    assert probes[-1].returncode == 0, probes[-1]


@pytest.mark.soak
@pytest.mark.timeout(900)
@pytest.mark.parametrize("mbit", [2, 8, 20])
@pytest.mark.parametrize("scenario", SCENARIOS)
def test_each_kind_of_catch_up_fits_each_rate(tmp_path: Path, scenario: str, mbit: int) -> None:
    found = measure(tmp_path, scenario, mbit, 30_000_000)
    assert found.missing <= found.carried <= 1.5 * found.missing, str(found)
