"""The previous release keeps working after `pip install` has replaced its files with today's.

Its processes then start children from today's files, and import some of today's modules late.
"""

import io
import os
import signal

import httpx
import pytest
from helpers.clients.http_calls import Api
from helpers.real.log_archive import backup
from helpers.real.running_cluster import topology_text, wait_for, zmqim
from helpers.real.two_builds import Installed, shared_export
from helpers.repository import ROOT
from helpers.scenarios.searched_chat import USER_SEARCH
from PIL import ExifTags, Image

from zmqim.gateway.notifications.services.keys import create_vapid_key
from zmqim.node.control import ask
from zmqim.releases import PREVIOUS

CHILDREN = "[search]\n[files]\nremove_location = true\n"


@pytest.fixture
def previous(tmp_path_factory):
    return shared_export(PREVIOUS.name, tmp_path_factory)


@pytest.fixture
def installed(tmp_path, monkeypatch):
    found = Installed(tmp_path / "installed")
    monkeypatch.setenv("PYTHONPATH", str(found.folder))
    return found


def check_that_a_new_indexer_works(cluster):
    api = Api(cluster.http, cluster.api_key)

    def indexer():
        return ask(cluster.data / "run", "storage-1", "status")["search"]["pid"]

    os.kill(wait_for(indexer, 30, cluster.output), signal.SIGKILL)
    api.sent("ann", "bob", "xylophone")

    def hits():
        status, found = api.post(USER_SEARCH, uid="ann", payload={"content": "xylophone"})
        return status == 200 and found["messages"]

    assert len(wait_for(hits, 30, lambda: str(cluster.log("storage-1")))) == 1


def check_that_a_photo_gets_a_thumbnail_and_loses_its_location(cluster):
    photo, exif = io.BytesIO(), Image.Exif()
    exif[ExifTags.IFD.GPSInfo] = {1: "N", 2: (12.0, 34.0, 56.0)}
    Image.new("RGB", (800, 600)).save(photo, "jpeg", exif=exif)
    # A gateway imports the reader of forms when it gets its first form.
    answer = httpx.post(
        f"{cluster.http}/file/upload?from_uid=ann&channel_id=bob&channel_type=1&client_msg_no=a",
        headers={"token": cluster.api_key},
        files={"file": ("a.jpg", photo.getvalue())},
        timeout=60,
    )
    stored = answer.json()
    assert stored.get("width") == 800, stored
    assert stored["thumbnail_url"]
    files = [one for one in (cluster.data / "files").rglob("*") if one.is_file()]
    [original] = [one for one in files if one.stat().st_size == stored["size"]]
    with Image.open(original) as image:
        assert not image.getexif().get_ifd(ExifTags.IFD.GPSInfo)


def test_it_restarts_its_indexer_makes_a_thumbnail_and_its_nightly_backup(
    new_cluster, installed, previous, tmp_path
):
    installed.install(previous)
    table = f'[backup]\nfolder = "{tmp_path / "backups"}"\n'
    cluster = new_cluster(topology_text(extra="partitions = 2") + CHILDREN + table).up()
    installed.install(ROOT)
    check_that_a_new_indexer_works(cluster)
    check_that_a_photo_gets_a_thumbnail_and_loses_its_location(cluster)
    run = backup("run", "--drill", "--data", cluster.data)
    assert {one["state"] for one in run["steps"]} == {"done"}
    assert "1 message in 1 channel" in run["steps"][-1]["text"]
    assert cluster.is_untouched


def test_after_a_rollback_the_running_version_starts_the_children_of_the_previous_release(
    new_cluster, installed, previous
):
    installed.install(ROOT)
    cluster = new_cluster(topology_text(extra="partitions = 2") + CHILDREN).up()
    installed.install(previous)
    check_that_a_new_indexer_works(cluster)
    check_that_a_photo_gets_a_thumbnail_and_loses_its_location(cluster)
    assert cluster.is_untouched


def test_its_supervisor_takes_the_tables_whose_code_it_imports_late(
    new_cluster, installed, previous, tmp_path
):
    installed.install(previous)
    cluster = new_cluster(topology_text(extra="partitions = 2")).up()
    installed.install(ROOT)
    create_vapid_key(key := tmp_path / "vapid_key")
    tables = (
        f'[files]\n[notifications.webpush]\ncontact = "mailto:a@b.org"\nsecret_file = "{key}"\n'
    )
    (address := tmp_path / "address").write_text(f"{cluster.http}/no-receiver")
    tables += f'[alerts]\nformat = "json"\nurl_file = "{address}"\nminute_ms = 1000\n'
    cluster.topology.write_text(cluster.topology.read_text() + tables)
    done = zmqim("apply", str(cluster.topology), "--yes", "--data", str(cluster.data), timeout=200)
    assert done.returncode == 0, done.stdout + done.stderr + cluster.output()
    assert "sends no alert until you run `zmqim restart --all`" in done.stdout

    def notes_on_alerts():
        return [one for one in cluster.status()["notes"] if "lerts" in one]

    [note] = wait_for(notes_on_alerts, 30, cluster.output)
    assert "zmqim restart --all" in note
