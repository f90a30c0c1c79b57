"""The processes of a running 0.2 change to the present source one after the other, and back, while
people chat."""

from __future__ import annotations

from pathlib import Path

import pytest
from conftest import ClusterMaker
from helpers.real.chatting_people import ChattingPeople
from helpers.real.running_cluster import RunningCluster, topology_text, zmqim
from helpers.real.two_builds import Installed, NoHistory, export
from helpers.repository import ROOT

from zmqim import __version__


def restart(cluster: RunningCluster, *words: str) -> str:
    """Run the installed `zmqim restart`, and return its output."""
    done = zmqim("restart", *words, "--data", str(cluster.data), timeout=250)
    assert done.returncode == 0, done.stdout + done.stderr + cluster.output()
    return done.stdout


def versions(cluster: RunningCluster) -> set[str]:
    return {one["version"] for one in cluster.status()["processes"]}


@pytest.mark.promise("P6")
@pytest.mark.timeout(400)
def test_processes_change_to_this_version_and_back_while_people_chat(
    new_cluster: ClusterMaker, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    try:
        before = export("0.2", tmp_path / "before")
    except NoHistory as reason:
        pytest.skip(str(reason))
    installed = Installed(tmp_path / "installed")
    installed.install(before)
    monkeypatch.setenv("PYTHONPATH", str(installed.folder))
    cluster = new_cluster(topology_text(gateways=2, routers=2, storages=3, replicas=3)).up()
    tcp, http = ([one[kind] for one in cluster.gateways] for kind in ("tcp", "http"))
    with ChattingPeople(tcp, http, cluster.api_key) as people:
        (old,) = versions(cluster)
        installed.install(ROOT)
        assert "gateway-2 serves again (7 of 7)" in restart(cluster, "--all")
        (new,) = versions(cluster)
        assert new.startswith(f"{__version__}+")
        assert new != old
        names = list(cluster.states())
        installed.install(before)
        for name in names:
            restart(cluster, name)
        assert versions(cluster) == {old}
    people.check()
    assert [one for name in names for one in cluster.log(name) if one["level"] == "error"] == []
