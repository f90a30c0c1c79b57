"""`zmqim up` backs up its host, and the repository of restic is enough to bring it back."""

import json
import os
import subprocess
import time

import msgspec
import pytest
from helpers.clients.http_calls import Api
from helpers.machine.restic_key import replace_key
from helpers.real.log_archive import backup
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim

from zmqim.cli import main
from zmqim.node.folders import DataFolder
from zmqim.node.nightly.record import Record, Step, read_record, write_record

PASSWORD = "a password that no log may have"


def restic(*words):
    return subprocess.run(["restic", "-q", *words], capture_output=True, check=True).stdout


def states(run):
    return {one["step"]: one["state"] for one in run["steps"] if one["state"] != "done"}


@pytest.mark.needs_restic
def test_a_missed_night_reaches_restic_and_comes_back_on_another_machine(tmp_path, monkeypatch):
    folder, repository, site = tmp_path / "backups", tmp_path / "repository", tmp_path / "site.conf"
    monkeypatch.setenv("RESTIC_REPOSITORY", str(repository))
    monkeypatch.setenv("RESTIC_PASSWORD", PASSWORD)
    site.write_text("the site's own")
    table = f'[backup]\nfolder = "{folder}"\nkeep = 1\nrestic = true\nsite_files = ["{site}"]\n'
    cluster = RunningCluster(tmp_path, f"{topology_text()}\n[files]\n{table}")
    data = DataFolder(cluster.data)
    data.create()
    now = time.time()
    lately = {Step.CHECK: now, Step.DRILL: now}
    write_record(data, msgspec.json.encode(Record(now - 90_000, now - 90_000, worked=lately)))
    try:
        cluster.up()
        wait_for(lambda: Step.FORGET in read_record(data).worked, 120, cluster.output)
        replace_key(repository, PASSWORD, restic("--no-lock", "cat", "masterkey").decode())
        [first] = folder.glob("*.backup.json")
        api = Api(cluster.http, cluster.api_key)
        api.sent("ann", "bob", "hello")
        query = "from_uid=ann&channel_id=bob&channel_type=1&client_msg_no=a"
        assert api.call("POST", f"/file/upload?{query}", raw=b"a file")[0] == 200
        files = [one for one in (cluster.data / "files").rglob("*") if one.is_file()]
        [upload] = [one for one in files if one.read_bytes() == b"a file"]

        # An upload and the repository are away, and a killed run has left its scratch folder.
        upload.rename(tmp_path / "upload")
        repository.rename(tmp_path / "away")
        (folder / ".scratch/host/drill").mkdir()
        # The record cannot be written either, as on a full disk.
        (record := data.run / "backup.json").unlink()
        record.mkdir()
        run = backup("run", "--data", cluster.data, code=1)
        assert states(run) == {"make": "failed", "send": "failed", "forget": "skipped"}
        assert (first.exists(), repository.exists()) == (True, False)
        assert not (folder / ".scratch/host/drill").exists()
        assert {"backup_failed", "backup_not_sent"} <= alerts_of(cluster)

        record.rmdir()
        (tmp_path / "upload").rename(upload)
        (tmp_path / "away").rename(repository)
        run = backup("run", "--drill", "--data", cluster.data)
        assert states(run) == {}
        assert "from restic has 1 message in 1 channel" in run["steps"][-1]["text"]
        # The repository is on the disk of the data too, so it protects against no broken disk.
        made = next(one["text"] for one in run["steps"] if one["step"] == "make")
        assert made.endswith(f"{folder} is on the disk of the data.")
        left = {one for one in alerts_of(cluster) if one.startswith("backup")}
        assert left == {"backup_on_data_disk"}
        # Only `zmqim up` has the variables.
        with monkeypatch.context() as shell:
            shell.delenv("RESTIC_PASSWORD")
            checks = json.loads(zmqim("doctor", "--json", "--data", str(cluster.data)).stdout)
        found = {one["name"]: one["change"] for one in checks["checks"]}
        assert (found["backups"], found["restic"]) == ("", "")
        assert "the same as that of the data" in [one["found"] for one in checks["checks"]]
        assert PASSWORD not in cluster.output() + json.dumps(cluster.log("supervisor"))
    finally:
        cluster.close()

    fetched, out, restored = (str(tmp_path / name) for name in ("fetched", "out", "restored"))
    umask = os.umask(0o022)
    try:
        assert main(["backup", "fetch", fetched]) == 0
        assert main(["backup", "unpack", fetched, out]) == 0
        assert main(["backup", "restore", fetched, f"{out}/topology.toml", "--data", restored]) == 0
    finally:
        os.umask(umask)
    assert [one.name for one in (tmp_path / "fetched").glob("*.backup.json")] == [
        f"{run['name']}.backup.json"
    ]
    assert (tmp_path / f"out/site{site}").read_text() == "the site's own"
    assert (tmp_path / "restored" / upload.relative_to(cluster.data)).read_bytes() == b"a file"
    assert (tmp_path / "restored/secrets/api_key").read_bytes() == data.api_key.read_bytes()


def alerts_of(cluster):
    return {one["name"] for one in cluster.status()["alerts"]}
