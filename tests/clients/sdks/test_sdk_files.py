"""The Python SDK with private files and with devices, in a real cluster."""

import asyncio
import os
import re
import socket
import tracemalloc

import pytest
from helpers.clients.me_rig import ALL_FEATURES
from helpers.notifications.sender_rig import table_of
from helpers.real.cutting_proxy import cutting_proxy
from helpers.real.drawings import landscape, portrait, silence
from helpers.real.running_cluster import RunningCluster, topology_text

from zmqim.client import BlockingBackend, Client, Me, RefusedByServer, UsageError

pytestmark = pytest.mark.slow

SIZE = 24_000_000
TABLES = f"[files]\nprivate = true\nfile_bytes_max = {SIZE}\n"


@pytest.fixture(scope="module")
def dead():
    """The address of a port that refuses connections."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{held.getsockname()[1]}"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory, dead):
    text = re.sub('("http:[^"]*")', r"{ url = \1, me = true }", topology_text(extra=ALL_FEATURES))
    folder = tmp_path_factory.mktemp("cluster")
    running = RunningCluster(folder, text + TABLES + table_of("webhook", folder, dead))
    try:
        yield running.up()
    finally:
        running.close()


@pytest.fixture(scope="module")
def backend(cluster):
    backend = BlockingBackend(cluster.http, cluster.api_key)
    for uid in ("ann", "ben", "cy"):
        backend.set_token(uid, "token")
    return backend


@pytest.fixture
def as_ann(cluster, backend, dead):
    """A function that runs a coroutine with a client, whose first gateway is down."""

    async def run(play):
        async with Client(cluster.tcp, "ann", "token", api=[dead, cluster.http]) as ann:
            await play(ann)

    return lambda play: asyncio.run(run(play))


@pytest.fixture
def large(tmp_path):
    path = tmp_path / "报告 1+1.bin"
    path.write_bytes(b"data" + os.urandom(SIZE - 4))
    return path


def test_a_file_streams_from_disk_to_disk(as_ann, cluster, large, tmp_path):
    ben, cy = (Me(cluster.http, uid, "token") for uid in ("ben", "cy"))
    steps, target = [], tmp_path / "copy"

    async def play(ann):
        tracemalloc.start()
        try:
            await ann.send_file("ben", large, progress=lambda *step: steps.append(step))
            (message,) = await ben.history("ann")
            await ben.download(message, target)
            assert tracemalloc.get_traced_memory()[1] < SIZE / 2
        finally:
            tracemalloc.stop()
        assert message.json == {
            "type": 8,
            "url": message.file.url,
            "name": large.name,
            "size": SIZE,
        }
        with pytest.raises(RefusedByServer):
            await cy.download(message, target)

    as_ann(play)
    assert target.read_bytes() == large.read_bytes()
    assert set(tmp_path.iterdir()) == {large, target}
    assert steps[0] < steps[-1] == (SIZE, SIZE)


def test_an_upload_goes_on_after_each_cut(cluster, backend, large, dead):
    async def play():
        async with cutting_proxy(cluster.http, SIZE // 2) as proxy:
            me = Me([dead, proxy.address], "ann", "token")
            return await me.upload("ben", large, client_msg_no="cut"), proxy.sent

    stored, sent = asyncio.run(play())
    assert (stored.name, backend.read_file(stored.url)) == (large.name, large.read_bytes())
    assert sent < 1.5 * SIZE


def test_a_failed_upload_sends_no_message(as_ann, large):
    async def play(ann):
        task = asyncio.create_task(ann.send_file("dan", large, progress=lambda *_: task.cancel()))
        with pytest.raises(asyncio.CancelledError):
            await task
        with pytest.raises(UsageError, match="became shorter"):
            await ann.send_file("dan", large, progress=lambda *_: os.truncate(large, 0))
        with pytest.raises(UsageError, match="no file at"):
            await ann.send_file("dan", large.parent)
        with pytest.raises(RefusedByServer) as refused:
            await ann.send_file("dan", bytes(SIZE + 1))
        assert refused.value.code == "file_too_large"
        sent = await asyncio.gather(*(ann.send_file("dan", bytes(size)) for size in range(8)))
        assert sorted(one.message_seq for one in sent) == list(range(1, 9))

    as_ann(play)


def test_a_forwarded_file_outlives_its_original(as_ann, backend, cluster):
    picture = landscape()
    backend.send_file("eve", "ann", picture, name="hills.jpg", fields={"mention": {"all": 1}})
    (original,) = backend.history("eve", "ann")
    as_ann(lambda ann: ann.forward("cy", original))
    backend.forward("eve", "cy", original)
    backend.recall("eve", original)
    for sender in ("ann", "eve"):
        (copy,) = backend.history("cy", sender)
        assert (copy.file.kind, copy.file.width, "mention" in copy.json) == ("picture", 1200, False)
        assert backend.read_file(copy) == picture
    assert 0 < len(backend.read_file(copy.file.url, thumbnail=True)) < len(picture)
    with pytest.raises(RefusedByServer) as refused:
        backend.read_file(original)
    assert refused.value.code == "file_not_found"
    with pytest.raises(UsageError, match="not the url of a file"):
        backend.read_file(f"{cluster.http}/health")


def test_an_upload_waits_while_other_devices_have_all_places(cluster, backend):
    devices = [Me(cluster.http, "cy", "token") for _ in range(3)]

    async def play():
        uploads = [me.upload("ida", bytes(1_000_000), client_msg_no="n") for me in 3 * devices]
        return await asyncio.gather(*uploads)

    assert len(set(asyncio.run(play()))) == 9


def test_a_repeated_call_gets_the_first_answer(as_ann, backend, tmp_path):
    first = backend.send_file("ann", "gus", b"text", client_msg_no="once")
    assert backend.send_file("ann", "gus", b"text", client_msg_no="once") == first
    (message,) = backend.history("gus", "ann")

    async def play(ann):
        assert await ann.send_file("gus", b"text", client_msg_no="once") == first
        copy = await ann.forward("hal", message, client_msg_no="copy")
        assert await ann.forward("hal", message, client_msg_no="copy") == copy
        with pytest.raises(RefusedByServer, match="idempotency conflict"):
            await ann.send_file("gus", b"other text", client_msg_no="once")

    as_ann(play)
    backend.download(message, tmp_path / "new folder" / "copy")
    assert (tmp_path / "new folder" / "copy").read_bytes() == b"text"


def test_audio_is_a_voice_message(backend):
    backend.send_file("eve", "fay", silence(2), name="a.wav", fields={"timeTrad": 2})
    (message,) = backend.history("fay", "eve")
    assert (message.json["type"], message.file.seconds) == (4, 2)


def test_an_edit_names_the_files_that_it_removes(backend):
    backend.send_file("gus", "hal", b"bytes", name="a.bin")
    (message,) = backend.history("gus", "hal")
    with pytest.raises(RefusedByServer, match="removed_file_ids"):
        backend.edit("gus", message, b"cipher", removed_file_ids=["x" * 65])
    assert backend.edit("gus", message, b"cipher", removed_file_ids=["x"]).version == 1


def test_a_user_sets_avatars_with_an_expired_login(as_ann):
    async def play(ann):
        group = await ann.me.start_group("Hikers")
        ann.me.calls._access_token = "expired"
        own = await ann.me.set_avatar(portrait())
        shared = await ann.me.set_group_avatar(group, landscape())
        assert (await ann.me.profiles(["ann"]))[0].avatar == own.url
        async with asyncio.timeout(60):
            while not (rows := [row for row in await ann.me.overview() if row.channel_id == group]):
                await asyncio.sleep(0.1)
        assert rows[0].avatar == shared.url

    as_ann(play)


def test_a_user_and_a_backend_register_devices(as_ann, backend):
    def devices():
        found = backend.call("/notifications/devices", {"uid": "ann"})["devices"]
        return sorted(one["device_id"] for one in found)

    backend.register_device("ann", "webhook", "first", app="huawei", device_id="phone")
    as_ann(lambda ann: ann.me.register_device("webhook", "second", app="vivo", device_id="tablet"))
    assert devices() == ["phone", "tablet"]
    as_ann(lambda ann: ann.me.unregister_device("webhook", "first"))
    assert devices() == ["tablet"]
