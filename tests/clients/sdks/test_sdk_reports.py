"""A report goes through a real cluster: to a webhook, to an admin, and back to its reporter."""

import asyncio
import re

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.real.running_cluster import topology_text, wait_for, zmqim
from helpers.real.webhook_application import Application, hooked

from zmqim.client import BlockingBackend, Client, Me, text_payload

pytestmark = [pytest.mark.slow, pytest.mark.compiled]

INSULT = "q7Xk2mZp9wLr4vNc"
"""Has no repeats, so that no compression hides it on the disk."""


@pytest.fixture
def application():
    application = Application().start()
    yield application
    application.stop()


async def hear(client, name):
    async for event in client.events():
        if event.name == name:
            return event.data
    raise AssertionError("the client has stopped")


def files_with_insult(cluster):
    files = [one for one in (cluster.data / "storage-1").rglob("*") if one.is_file()]
    return [one.name for one in files if INSULT.encode() in one.read_bytes()]


def test_a_report_outlasts_a_recall_and_a_seal_but_no_erasure(tmp_path, application, new_cluster):
    text = topology_text(extra=f"partitions = 4\n{ALL_FEATURES}")
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", text)
    events = ', events = ["report.created", "report.resolved"]'
    cluster = new_cluster(hooked(tmp_path, application, text, events)).up()
    wait_for(lambda: not any("followed" in one for one in cluster.status()["problems"]), 60, "hook")
    backend = BlockingBackend(cluster.http, cluster.api_key)
    for uid in ("ann", "ben"):
        backend.set_token(uid, "token")
    ann = Me(cluster.http, "ann", "token")
    ben = Client(cluster.tcp, "ben", "token", api=cluster.http, events=True)
    group = backend.start_group("ann", "Hikers", ["ben", "troll"])
    backend.send("troll", group, text_payload(INSULT), channel_type=2)

    async def play():
        async with asyncio.timeout(90), ben:
            await hear(ben, "message_updates.ready")
            (message,) = await ben.me.history(group, 2)
            report_id = await ben.me.report("harassment", message=message)
            await ann.recall(message)
            (report,) = await ann.reports(group, status="open")
            await ann.resolve_report(report, "action_taken", note="Removed.")
            assert (await hear(ben, "report.resolved"))["report_id"] == report_id
            assert [one.note for one in await ben.me.reports()] == ["Removed."]
            (entry,) = await ann.audit_log(group)
            assert (entry.action, entry.login_uid, entry.uids) == ("delete", "ann", ["troll"])

    asyncio.run(play())
    wait_for(lambda: application.bodies("report.resolved"), 60, "the webhook has the outcome")
    assert application.bodies("report.created")[0][0]["channel_id"] == group
    assert zmqim("segment", "seal", "--data", str(cluster.data)).returncode == 0
    assert backend.reports("")[0].message.text == INSULT
    assert files_with_insult(cluster)

    backend.call("/user/erase", {"uid": "troll"})
    assert backend.audit_log("", about="troll")[0].key == "api_key"
    assert zmqim("segment", "seal", "--data", str(cluster.data)).returncode == 0
    assert backend.reports("")[0].message is None
    cluster.down()
    assert files_with_insult(cluster) == []
