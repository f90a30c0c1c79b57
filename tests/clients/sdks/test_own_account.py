"""A user takes the own data and leaves, in a real cluster."""

import asyncio
import json
import re
from zipfile import ZipFile

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim
from helpers.real.webhook_application import Application, hooked

from zmqim.client import BlockingBackend, Client, Me, RefusedByServer

pytestmark = pytest.mark.slow


@pytest.fixture
def application():
    started = Application().start()
    yield started
    started.stop()


@pytest.fixture
def cluster(tmp_path, application):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text(extra=ALL_FEATURES))
    text = hooked(tmp_path, application, text, ', events = ["user.erased"]')
    running = RunningCluster(tmp_path, text)
    try:
        yield running.up()
    finally:
        running.close()


def test_a_user_is_exported_and_then_erases_the_own_account(cluster, application, tmp_path):
    backend = BlockingBackend(cluster.http, cluster.api_key)
    backend.set_token("ann", "token")

    async def chat():
        async with Client(cluster.tcp, "ann", "token", api=cluster.http) as ann:
            group = await ann.me.start_group("Hikers", ["ben"])
            await ann.send(group, b'{"type":1,"content":"hi"}', channel_type=2)
            return group

    group, file = asyncio.run(chat()), tmp_path / "ann.zip"
    words = ("user", "export", "ann", str(file), "--json", "--data", str(cluster.data))
    assert json.loads(zmqim(*words).stdout)["bytes"] == file.stat().st_size
    assert "exists already" in zmqim(*words).stderr
    with ZipFile(file) as archive:
        (message,) = json.loads(archive.read("messages.json"))
        assert (message["channel_id"], message["payload"]["content"]) == (group, "hi")
        assert [one["name"] for one in json.loads(archive.read("groups.json"))] == ["Hikers"]

    asyncio.run(Me(cluster.http, "ann", "token").erase_account())
    with pytest.raises(RefusedByServer):
        asyncio.run(Me(cluster.http, "ann", "token").overview())
    name, events = wait_for(lambda: application.told, 60, "the event of the erasure")[0]
    assert (name, [one["uid"] for one in events]) == ("user.erased", ["ann"])
    assert [(one.uid, one.role) for one in backend.members("ben", group)] == [("ben", "owner")]
