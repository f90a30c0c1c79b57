"""A data folder or a backup that a release wrote opens whole, and the cluster goes on with it.

`tools/released_folder.py` made `tests/data/`: each folder with the answers that the release gave at
its end. The clusters with one storage were stopped in order, those with three were killed.
"""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from zlib import crc32

import pytest
from helpers.clients.http_calls import Api
from helpers.clients.raw_client import reason_for
from helpers.disks.released_data import BACKUPS, DATA, NAMES, unpack
from helpers.real.running_cluster import RunningCluster, wait_for, zmqim
from helpers.real.webhook_application import SECRET, Application

from tools.ports import free_ports
from zmqim.client import Client

pytestmark = pytest.mark.slow

QUICK = ("one-storage-0.1.0", "three-storages-0.2.0")
TEAM = {"channel_id": "team", "channel_type": 2}
CHANGED_BY_TIME = {"event_meta", "end", "end_reason", "error"}
"""Fields of a message whose stream was left open: after 30 minutes the stream is broken."""

RISING = (".version", ".coverage")
"""Positions in the log of a person's partition: they never go back."""

CORRECTED = [(".event_key", "main", "__finish__"), (".completed", True, False)]
"""Corrected answers of release 0.1: the field, the old answer and today's."""


def adopt(folder: Path) -> None:
    """Write the inode of an unpacked NODE into it: the original is gone, so this is no copy."""
    path = folder / "NODE"
    fields = json.loads(path.read_bytes().partition(b"\n")[0])
    line = json.dumps({**fields, "inode": path.stat().st_ino}).encode()
    path.write_bytes(b"%s\n%08x\n" % (line, crc32(line)))


def moved(topology: str, webhook_port: int) -> str:
    """Return the topology with free ports, and with the webhook at its application."""
    topology = re.sub(r"(webhook://127\.0\.0\.1:)\d+", rf"\g<1>{webhook_port}", topology)
    ports = iter(free_ports(topology.count("127.0.0.1:")))
    return re.sub(
        r"(?<!webhook://)127\.0\.0\.1:\d+", lambda _: f"127.0.0.1:{next(ports)}", topology
    )


def restore(name: str, cluster: RunningCluster) -> None:
    """Verify a backup, and restore it with its archived log."""
    backups = cluster.folder / "backups"
    unpack(name, backups)
    target = [str(cluster.topology), "--data", str(cluster.data), "--at", "latest"]
    for words in (["verify", str(backups)], ["restore", str(backups), *target]):
        done = zmqim("backup", *words)
        assert done.returncode == 0, done.stdout + done.stderr


class Opened:
    """A released folder under today's version, with what the released version answered."""

    def __init__(self, name: str, place: Path, application: Application) -> None:
        kept = json.loads((DATA / f"{name.removesuffix('.backup')}.json").read_text())
        self.answers: list[tuple[str, str, Any, Any]] = kept["answers"]
        self.application = application
        self.dead_letters = 0 if name in BACKUPS else 1  # A backup has no files of gateways.
        self.cluster = RunningCluster(place, moved(kept["topology"], application.port))
        if name in BACKUPS:
            restore(name, self.cluster)
        else:
            unpack(name, self.cluster.data)
            for node in self.cluster.data.glob("*/NODE"):
                adopt(node.parent)

    def up(self) -> None:
        """Start the cluster."""
        self.cluster.up()
        self.api = Api(self.cluster.http, self.cluster.api_key)


@pytest.fixture(
    scope="module",
    params=[
        pytest.param(name, marks=[] if name in QUICK else [pytest.mark.slow])
        for name in NAMES + BACKUPS
    ],
)
def opened(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Opened]:
    application = Application().start()
    with ExitStack() as ending:
        ending.callback(application.stop)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("IM_SECRET", SECRET)
            found = Opened(request.param, tmp_path_factory.mktemp("released"), application)
            ending.callback(found.cluster.close)
            found.up()
        yield found


def differences(was: Any, now: Any, where: str = "") -> list[str]:
    """Name what the released version answered and today's does not. Later fields may be added."""
    if isinstance(was, dict) and isinstance(now, dict):
        left_open = was.get("client_msg_no") == "stream-open" and "message_seq" in was
        return [
            difference
            for name, value in was.items()
            if not (left_open and name in CHANGED_BY_TIME)
            for difference in differences(value, now.get(name), f"{where}.{name}")
        ]
    if isinstance(was, list) and isinstance(now, list) and len(was) == len(now):
        return [
            difference
            for number, pair in enumerate(zip(was, now, strict=True))
            for difference in differences(*pair, f"{where}[{number}]")
        ]
    if where.endswith(RISING):
        return [] if int(now) >= int(was) else [f"{where} went back from {was} to {now}"]
    if was == now or (where[where.rfind(".") :], was, now) in CORRECTED:
        return []
    return [f"{where}: {str(was)[:200]} became {str(now)[:200]}"]


def drop_timeout(stream: dict[str, Any]) -> None:
    """Remove the error that ends an open stream once the data is 30 minutes old."""
    if stream["events"][-1]["event_type"] == "stream.error":
        stream["events"].pop()
        stream["next_msg_event_seq"] -= 1


def test_every_question_has_the_answer_that_the_released_version_gave(opened: Opened) -> None:
    assert len(opened.answers) > 40
    for method, path, body, was in opened.answers:
        status, now = opened.api.call(method, path, body)
        assert status == 200, (path, body, now)
        if path.startswith("/me/files/"):  # The stored file is JSON, but comes as a download.
            now = json.loads(now)
        if path == "/message/eventsync" and body["client_msg_no"] == "stream-open":
            drop_timeout(now["data"])
        if path == "/group/links":  # The folder has a new API key, which shows no earlier code.
            for link in was["links"]:
                opened.api.done("/group/preview", login_uid="ada", code=link.pop("code"))
        assert differences(was, now) == [], (path, body)


def test_nothing_is_damaged_and_all_replicas_have_everything(opened: Opened) -> None:
    def is_whole() -> bool:
        return all(one["fully_replicated"] for one in opened.cluster.status()["partitions"])

    wait_for(is_whole, 30, lambda: str(opened.cluster.status()["problems"]))
    problems = opened.cluster.status()["problems"]
    assert [problem for problem in problems if "dead letter" not in problem] == []
    assert not list(opened.cluster.data.glob("*/quarantine/*"))


def test_the_webhook_goes_on_where_it_was_and_its_dead_letter_is_there(opened: Opened) -> None:
    late = {f"late {number}" for number in range(3)}
    wait_for(lambda: late <= set(opened.application.texts()), 30, "the messages that waited")
    assert "team message 3" not in opened.application.texts()
    letters = zmqim("webhooks", "list", "--json", "--data", str(opened.cluster.data))
    assert len(json.loads(letters.stdout)) == opened.dead_letters, letters.stdout + letters.stderr


def test_a_repeated_send_gets_its_first_answer_and_a_new_one_the_next_sequence(
    opened: Opened,
) -> None:
    api = opened.api
    (first,) = api.done("/messages", **TEAM, login_uid="ada", client_msg_nos=["late-0"])["messages"]
    again = api.sent("bob", "team", "late 0", channel_type=2, client_msg_no="late-0")
    assert (again["message_seq"], again["message_id"]) == (
        first["message_seq"],
        first["message_id"],
    )
    _, last = api.call(
        "GET", "/channel/max_message_seq?channel_id=team&channel_type=2&login_uid=ada"
    )
    sent = api.sent("ada", "team", "written by a later version", channel_type=2)
    assert sent["message_seq"] == last["message_seq"] + 1
    assert api.history("bob", "team", channel_type=2, limit=200)[-1] == (
        sent["message_seq"],
        "written by a later version",
    )


@pytest.mark.parametrize(
    ("sender", "channel_id", "channel_type", "reason"),
    [
        ("cid", "team", 2, 4),
        ("dan", "team", 2, 3),
        ("dan", "ada", 1, 4),
        ("bob", "village", 4, 13),
        ("ada", "closed", 2, 24),
        ("eve", "letters", 2, 25),
        ("cid", "bob", 1, 11),
    ],
)
def test_lists_and_bans_hold(
    opened: Opened, sender: str, channel_id: str, channel_type: int, reason: int
) -> None:
    cluster, api = opened.cluster, opened.api
    assert reason_for(cluster, api, sender, channel_id, "no", channel_type) == reason


def test_a_stored_token_logs_in_and_gets_messages(opened: Opened) -> None:
    async def talk() -> str:
        async with Client(f"tcp://{opened.cluster.tcp}", "bob", "token of bob") as bob:
            await asyncio.to_thread(opened.api.sent, "ada", "bob", "are you there?")
            async for message in bob:
                if message.text == "are you there?":
                    return message.from_uid
        raise AssertionError("the connection ended")

    assert asyncio.run(asyncio.wait_for(talk(), 30)) == "ada"
