"""A site sends its log to restic on a real S3 server, loses its machines, and comes back."""

import json
import os
import re
import shlex
import shutil
import subprocess
import time
from datetime import datetime
from pathlib import Path

import pytest
from helpers.clients.http_calls import Api
from helpers.real.file_stores import FilePlace
from helpers.real.log_archive import backup, following
from helpers.real.restic_servers import repository_in_s3
from helpers.real.running_cluster import on_hosts, topology_text, wait_for, zmqim

pytestmark = [pytest.mark.needs_restic, pytest.mark.needs_seaweedfs]
SENDING = "restic = true\nsend_minutes = 1\nminute_ms = 2_000\n"


@pytest.fixture(autouse=True)
def _repository(seaweed, tmp_path, monkeypatch):
    for name, value in repository_in_s3(seaweed, tmp_path).items():
        monkeypatch.setenv(name, value)


def done(*words):
    ended = zmqim(*map(str, words))
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def restic(*words):
    command = ["restic", "--no-cache", "--no-lock", *words]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def snapshots(tag):
    return json.loads(restic("snapshots", "--json", "--tag", tag))


def wait_until_sent(*hosts, after=0):
    """Wait until `zmqim status` promises that the repository has all that has happened."""
    now = time.time() + after
    for host in hosts:

        def is_sent(host=host):
            until = host.status()["off_site"]["complete_until"]
            return until and datetime.fromisoformat(until).timestamp() > now

        wait_for(is_sent, 90, lambda host=host: f"{host.status()['alerts']} {host.output()}")


def upload(api, content):
    query = f"from_uid=ann&channel_id=bob&channel_type=1&client_msg_no={content}"
    status, file = api.call("POST", f"/file/upload?{query}", raw=content.encode())
    assert status == 200, file
    api.sent("ann", "bob", content, client_msg_no=content)
    return file["url"]


def texts(api):
    return [text for _, text in api.history("ann", "bob")]


def downloaded(api, url):
    status, content = api.call("GET", url)
    assert status == 200, content
    return content


def behind(cluster):
    return [one["text"] for one in cluster.status()["alerts"] if one["name"] == "backup_behind"]


@pytest.mark.promise("P39")
def test_one_server_comes_back_with_its_last_minutes(new_cluster, tmp_path):
    machine = tmp_path / "machine"
    table = f'\n[files]\n[backup]\nfolder = "{machine}/backups"\n{SENDING}'
    lost = new_cluster(topology_text(extra='defaults = "0.8"\npartitions = 4') + table)
    lost.data = machine / "data"
    api = Api(lost.up().http, lost.api_key)
    assert "before the first backup" in str(lost.status()["warnings"])
    early = upload(api, "before-the-backup")
    wait_for(lambda: len(list(machine.glob("backups/log/*.log"))) > 1, 60, "the first log file")
    assert "no complete off-site copy yet" in done("status", "--data", lost.data)
    wait_for(lambda: "Run `zmqim backup run`" in str(behind(lost)), 60, "the alert")
    assert snapshots("zmqim") + snapshots("zmqim-log") == []
    backup("run", "--data", lost.data)

    late = upload(api, "after-the-backup")
    api.sent("eve", "bob", "erase me")
    api.done("/user/erase", uid="eve")
    shop = done("keys", "add", "shop", "--scope", "read", "--data", lost.data).strip()
    wait_until_sent(lost, after=2)
    assert "off-site copy is complete up to 20" in done("status", "--data", lost.data)
    sent = snapshots("zmqim-log")
    assert len(re.findall(r"(?m)^/files/../.+", restic("ls", sent[-1]["id"]))) == 1
    wait_until_sent(lost, after=5)
    assert snapshots("zmqim-log") == sent, "a quiet site sends nothing"

    lost.kill_all()
    machine.rename(tmp_path / "cut-off")
    said = done("backup", "rebuild", tmp_path / "new")
    assert "takes over the repository" in said
    assert "A quiet site sends nothing" in said
    new = new_cluster()
    _, _, file, _, folder = shlex.split(re.search("`(zmqim up .*)`", said)[1])
    new.topology, new.data = Path(file), Path(folder)
    new.up()
    assert texts(Api(new.http, shop)) == ["before-the-backup", "after-the-backup"]
    assert [downloaded(api, url) for url in (early, late)] == texts(api)
    assert "erase me" not in str(api.history("bob", "eve"))

    # The new server needs no command to protect its data.
    api.sent("ann", "bob", "on the new server")
    wait_until_sent(new)
    api.sent("ann", "bob", "in the log")
    wait_until_sent(new)
    drill = backup("run", "--drill", "--data", new.data)["steps"][-1]["text"]
    assert re.search(r"The replay of [1-9]\d* changes? from the archived log took", drill)
    assert len(snapshots("zmqim-log")) == 2, "the last one of each birth stays"
    new.kill_all()

    # The old server returns.
    shutil.rmtree(machine)
    (tmp_path / "cut-off").rename(machine)
    lost.up()
    api.sent("ann", "bob", "on the old server")
    wait_for(lambda: "later birth" in str(behind(lost)), 60, lambda: str(lost.status()["alerts"]))
    assert "later birth" in str(backup("run", "--data", lost.data, code=1))
    # The old server has 4 messages, and the new one 5. The erased message counts.
    again = done("backup", "rebuild", tmp_path / "again", "--old-data", new.data)
    assert again.startswith("5 messages")
    assert backup("run", "--force", "--data", lost.data)["ok"]
    assert len(list(machine.glob("backups/*.backup.json"))) == 5, "it keeps those of the other"


@pytest.mark.promise("P39")
def test_three_hosts_come_back_with_their_last_minutes(new_cluster, tmp_path, seaweed):
    store = FilePlace(tmp_path, seaweed)
    text = topology_text(storages=3, replicas=2, extra="partitions = 4")
    names = {"a": ["gateway-1", "router-1", "storage-1"], "b": ["storage-2"], "c": ["storage-3"]}
    text = on_hosts(text, **names) + store.table()
    text += f'[backup]\nfolder = "{tmp_path}/backups"\n{SENDING}'
    hosts = [new_cluster(text, host) for host in names]

    def start():
        before = [one.output().count("Serving") for one in hosts]
        for one in hosts:
            one.up(wait=False)
        for one, count in zip(hosts, before, strict=True):
            wait_for(lambda one=one, n=count: one.output().count("Serving") > n, 90, one.output)

    for one in hosts:
        one.api_key_given = "k" * 32
    start()
    for one in hosts:
        backup("run", "--data", one.data)
    api, people = Api(hosts[0].http, "k" * 32), [f"user-{number}" for number in range(9)]
    url = upload(api, "after-the-backup")
    for uid in people:
        api.sent("ann", uid, f"for {uid}")
    wait_until_sent(*hosts)
    for one in hosts:
        one.kill_all()
        shutil.rmtree(one.folder)
        one.folder.mkdir()
    shutil.rmtree(tmp_path / "backups")
    seaweed.client.delete([one["path"] for one in seaweed.client.list(store.prefix).collect()])

    said = done("backup", "rebuild", tmp_path / "new")
    for one in hosts:
        one.data.mkdir()
        for path in re.findall(rf"(?m)^  {one.host}: (.*)", said):
            shutil.move(path, one.data)
        for path in map(Path, re.findall(r"(?m)^  (.*): into the data folder of each", said)):
            (shutil.copytree if path.is_dir() else shutil.copy)(path, one.data / path.name)
        one.topology, one.api_key_given = one.data / "topology.toml", ""
    start()
    assert [api.history("ann", uid) for uid in people] == [[(1, f"for {uid}")] for uid in people]
    assert downloaded(api, url) == "after-the-backup"


def test_a_separate_follow_keeps_working_and_a_stall_raises_the_alert(
    new_cluster, tmp_path, monkeypatch
):
    wrapper, stall, folder = tmp_path / "bin/restic", tmp_path / "stall", tmp_path / "backups"
    wrapper.parent.mkdir()
    real = shutil.which("restic")
    wrapper.write_text(f'#!/bin/sh\n[ ! -e {stall} ] || exec sleep 600\nexec {real} "$@"\n')
    wrapper.chmod(0o755)
    monkeypatch.setenv("PATH", str(wrapper.parent), prepend=os.pathsep)
    text = topology_text(extra="partitions = 2")
    cluster = new_cluster(text).up()
    api = Api(cluster.http, cluster.api_key)
    with following(cluster, folder):
        wait_for(lambda: list(folder.glob("*.backup.json")), 60, "the backup of `follow`")
        cluster.topology.write_text(f'{text}[backup]\nfolder = "{folder}"\n{SENDING}')
        done("apply", cluster.topology, "--yes", "--data", cluster.data)
        backup("run", "--data", cluster.data)
        api.sent("ann", "bob", "one")
        wait_until_sent(cluster)
        assert "you can disable `zmqim backup follow`" in done("status", "--data", cluster.data)
    api.sent("ann", "bob", "two")
    wait_until_sent(cluster)
    assert not cluster.status()["off_site"]["separate_follow"]

    stall.touch()
    api.sent("ann", "bob", "three")
    began = time.time()
    [alert] = wait_for(lambda: time.time() > began + 8 and behind(cluster), 60, "the alert")
    until = cluster.status()["off_site"]["complete_until"]
    assert f"has no changes after {until}" in alert
    assert datetime.fromisoformat(until).timestamp() < began
    stall.unlink()
    backup("run", "--data", cluster.data)
    api.sent("ann", "bob", "four")
    wait_until_sent(cluster)
    wait_for(lambda: not behind(cluster), 30, "the end of the alert")
    assert done("backup", "rebuild", tmp_path / "new").startswith("4 messages")
