"""The processes of a running 0.2 change to the present source one after the other, and back, while
people chat. In a second upgrade a backend tries the calls that 0.2 does not have."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import ClusterMaker
from helpers.clients.http_calls import Api
from helpers.real.chatting_people import ChattingPeople
from helpers.real.running_cluster import RunningCluster, topology_text, zmqim
from helpers.real.two_builds import Installed, NoHistory, export
from helpers.repository import ROOT

from zmqim import __version__

SEEN_BY_ANN = {"login_uid": "ann", "channel_id": "ben", "channel_type": 1}
CHANGES = {
    "/message/update": {"expected_version": "0", "request_id": "edit", "payload": "bmV3"},
    "/message/react": {"emoji": "+1", "on": True},
    "/message/pin": {"on": True},
    "/message/recall": {},
}
NEW_CALLS = CHANGES | {"/message/receipts": {}, "/channel/messageupdates": {}, "/channel/pins": {}}


def restart(cluster: RunningCluster, *words: str) -> str:
    """Run the installed `zmqim restart`, and return its output."""
    done = zmqim("restart", *words, "--data", str(cluster.data), timeout=250)
    assert done.returncode == 0, done.stdout + done.stderr + cluster.output()
    return done.stdout


def versions(cluster: RunningCluster) -> set[str]:
    return {one["version"] for one in cluster.status()["processes"]}


def read_message(api):
    """Return the fields that name a new message which its receiver has read."""
    sent = api.sent("ann", "ben", "old")
    api.done("/conversations/clearUnread", uid="ben", channel_id="ann", channel_type=1)
    return SEEN_BY_ANN | {"message_id": sent["message_idstr"]}


def refused_calls(api, messages):
    """Make all new calls, and return the paths of those that say "unavailable"."""
    with ThreadPoolExecutor(len(NEW_CALLS)) as pool:
        answers = pool.map(
            lambda path: api.post(path, **messages[path], **NEW_CALLS[path]), messages
        )
    refused = {path: one for path, one in zip(messages, answers, strict=True) if one[0] != 200}
    for status, body in refused.values():
        assert (status, body["code"]) == (503, "unavailable"), refused
    return set(refused)


@pytest.mark.promise("P6")
@pytest.mark.timeout(600)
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
        api = Api(http[0], cluster.api_key)
        messages = {path: read_message(api) for path in NEW_CALLS}
        keep = cluster.data / "keep-0.2"
        keep.touch()
        installed.install(ROOT)
        assert "gateway-2 serves again (7 of 7)" in restart(cluster, "--all")
        (new,) = versions(cluster)
        assert new.startswith(f"{__version__}+")
        assert new != old
        # Receipts know the positions of 0.2, and leave the way back open.
        assert api.done("/message/receipts", **messages["/message/receipts"])["readers"] == ["ben"]
        assert api.done("/message/receipts", **read_message(api))["readers"] == ["ben"]
        names = list(cluster.states())
        installed.install(before)
        for name in names:
            restart(cluster, name)
        assert versions(cluster) == {old}

        keep.unlink()
        installed.install(ROOT)
        for step in ["gateway-1"], ["storage-1", "storage-2"]:
            for name in step:
                restart(cluster, name)
            read_message(api)
            assert refused_calls(api, messages) >= set(CHANGES)
        restart(cluster, "storage-3")
        assert not refused_calls(api, messages)  # Both routers and a gateway still run 0.2.
        assert Api(http[1], cluster.api_key).history("ben", "ann")[0] == (1, "new")
        for name in "router-1", "router-2", "gateway-2":
            restart(cluster, name)
        assert not refused_calls(api, {path: read_message(api) for path in NEW_CALLS})
    people.check()
    assert [one for name in names for one in cluster.log(name) if one["level"] == "error"] == []
    installed.install(before)
    refused = zmqim("restart", "storage-1", "--data", str(cluster.data), timeout=250)
    assert refused.returncode != 0
    assert "was made by another version of zmqim" in cluster.output()
