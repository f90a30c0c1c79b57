"""A year on one public server. helpers/deployments/year.py tells the story."""

from contextlib import closing

import pytest
from helpers.deployments.servers import ComposeServer, SystemdServer
from helpers.deployments.year import STEPS, Year


@pytest.mark.timeout(4 * 3_600)
@pytest.mark.parametrize("kind", [SystemdServer, ComposeServer], ids=["systemd", "compose"])
def test_one_server_looks_after_itself_for_a_year(kind, tmp_path):
    with closing(Year(kind, tmp_path)) as year:
        for step in STEPS:
            year.play(step)
    for disk in tmp_path.glob("*/disk.*"):
        disk.unlink()  # pytest keeps the folders of three runs.
