"""An operator does what each alert about backups or lost data says, and the trouble ends."""

import os
import re
import shlex
import shutil
import subprocess
import time
from contextlib import closing

import pytest
from helpers.clients.http_calls import Api
from helpers.real.alert_receiver import AlertReceiver
from helpers.real.restic_servers import RestServer
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim

from zmqim.limits import MB
from zmqim.node.status.kinds import KINDS

pytestmark = [pytest.mark.needs_restic, pytest.mark.needs_root]
WARN = 8 * MB
LIMITS = f"reserve_file_bytes = 0\ndisk_free_min_bytes = {MB}\ndisk_free_warn_bytes = {WARN}"


class Site:
    """One server with a small disk for backups, and its operator."""

    def __init__(self, folder, repository, receiver):
        self.disk, self.repository, self.receiver = folder / "disk", repository, receiver
        (folder / "url").write_text(receiver.url)
        self.text = topology_text(extra=f'defaults = "0.8"\npartitions = 2\n[limits]\n{LIMITS}')
        self.text += f'[alerts]\nformat = "json"\nurl_file = "{folder}/url"\nminute_ms = 500\n'
        self.cluster = RunningCluster(folder, self.text + "[files]\n")
        self.followed = set()

    def run(self, command):
        return zmqim(*shlex.split(command)[1:], "--data", str(self.cluster.data))

    def apply(self, folder, *lines):
        table = "\n".join(["[files]\n[backup]", f'folder = "{folder}"', *lines, ""])
        self.cluster.topology.write_text(self.text + table)
        assert self.run(f"zmqim apply {self.cluster.topology} --yes").returncode == 0

    def problem(self, name):
        alerts = self.cluster.status()["alerts"]
        return " ".join(one["text"] for one in alerts if one["name"] == name)

    def follow(self, name, words, act):
        """Wait for an alert whose advice, or the status that it names, has `words`. Do that with
        `act`, and type the advice's other commands. Then wait for the end of the problem."""
        wait_for(lambda: self.problem(name), 60, name)
        said = KINDS[name].advice
        commands = re.findall(r"`(zmqim [^`]*)`", said)
        if "zmqim status" in commands:
            said += " ".join(self.run(commands.pop(0)).stdout.split())
        assert words in said
        act()
        for command in commands:
            ended = self.run(command)
            assert ended.returncode == 0, ended.stdout + ended.stderr
        wait_for(lambda: not self.problem(name), 60, lambda: self.problem(name))
        self.followed.add(name)

    def fails(self, command="zmqim backup run"):
        assert self.run(command).returncode == 1

    def age(self, name):
        os.utime(self.cluster.data / "run" / name, (time.time() - 31 * 3_600,) * 2)

    def remount(self, mode):
        subprocess.run(["mount", "-o", f"remount,{mode}", self.disk], check=True)

    def fill_disk(self, left):
        (self.disk / "filler").write_bytes(bytes(shutil.disk_usage(self.disk).free - left))


@pytest.fixture
def site(tmp_path, monkeypatch):
    (disk := tmp_path / "disk").mkdir()
    with closing(RestServer(tmp_path / "repository")) as server, closing(AlertReceiver()) as heard:
        for name, value in server.variables.items():
            monkeypatch.setenv(name, value)
        site = Site(tmp_path, server, heard)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", disk], check=True)
        try:
            yield site
        finally:
            site.cluster.close()
            subprocess.run(["umount", "--lazy", disk], check=True)


def test_each_advice_ends_its_trouble(site, tmp_path, monkeypatch):
    cluster, repository, folder = site.cluster, site.repository, site.disk / "backups"
    monkeypatch.setenv("RESTIC_PASSWORD", "mistyped")
    api = Api(cluster.up().http, cluster.api_key)
    query = "from_uid=ann&channel_id=bob&channel_type=1&client_msg_no=a"
    assert api.call("POST", f"/file/upload?{query}", raw=os.urandom(2 * MB))[0] == 200
    api.sent("ann", "bob", "hello", client_msg_no="a")

    site.age("lock")
    site.follow("backup_missing", "Add [backup]", lambda: site.apply(tmp_path / "beside"))
    site.run("zmqim backup run")
    site.follow("backup_on_data_disk", "Use another disk", lambda: site.apply(folder))
    site.age("backup.made")
    site.follow("backup_old", "Run `zmqim backup run`", lambda: None)

    site.remount("ro")
    site.fails()
    site.follow("backup_failed", "write there", lambda: site.remount("rw"))
    site.fill_disk(WARN // 2)
    site.follow("backup_disk_filling", "Free up space", (site.disk / "filler").unlink)
    site.fill_disk(MB)
    site.fails("zmqim backup run --drill")
    site.follow("backup_drill_no_room", "Free up space", (site.disk / "filler").unlink)

    own = tmp_path / "own.conf"
    lines = "restic = true", f'site_files = ["{own}"]'
    site.apply(folder, lines[1])
    site.fails()
    site.follow("backup_lacks_site_files", str(own), lambda: site.apply(folder))
    own.touch()

    def restart_with_the_password():
        monkeypatch.setenv("RESTIC_PASSWORD", repository.variables["RESTIC_PASSWORD"])
        cluster.down()
        cluster.up()

    def allow_deletions():
        repository.rejected = ()

    site.apply(folder, *lines, "send_minutes = 1", "minute_ms = 1_000")
    site.follow("backup_not_sent", "restart its service", restart_with_the_password)

    [key] = (repository.folder / "keys").iterdir()
    key.rename(tmp_path / "key")
    api.sent("ann", "bob", "late")
    wait_for(lambda: "no key found" in site.problem("backup_behind"), 60, "restic's reason")
    site.follow("backup_behind", "Check the repository", lambda: (tmp_path / "key").rename(key))

    host = re.search(r"as (\S+)\.", site.run("zmqim backup run").stdout)[1]
    old = "--no-cache", "--host", host, "--tag=zmqim", "--time=2020-01-01 00:00:00", own
    subprocess.run(["restic", "--quiet", "backup", *old], check=True)
    repository.rejected, repository.rejection = ("DELETE /snapshots",), 200
    site.fails()
    site.follow("backup_not_removed", "Let restic's key delete files", allow_deletions)

    site.apply(folder, *lines)
    packs = {path: path.read_bytes() for path in (repository.folder / "data").iterdir()}
    [largest] = [path for path, content in packs.items() if len(content) > MB]
    # This week's check may read other packs, but it always compares their sizes.
    for name in ("backup_check_failed", "backup_drill_failed"):
        largest.write_bytes(bytes(len(packs[largest]) + 1))
        site.fails("zmqim backup run --drill")
        site.follow(name, "Check the repository", lambda: largest.write_bytes(packs[largest]))

    shutil.rmtree(cluster.data / "storage-1")
    cluster.kill("storage-1")
    wait_for(lambda: "data_lost" in str(site.receiver.posts), 60, cluster.output)
    assert re.search(r"Stop zmqim\..*`zmqim backup restore`", str(site.receiver.posts))
    cluster.down()
    refused = site.run(f"zmqim up {cluster.topology}")
    subprocess.run(shlex.split(re.search("first: (mv .*)", refused.stderr)[1]), check=True)
    command = re.search("zmqim backup restore .*", refused.stderr)[0].replace("DIR", str(folder))
    restored = zmqim(*shlex.split(command)[1:])
    assert restored.returncode == 0, restored.stderr
    cluster.up()
    assert [text for _, text in api.history("ann", "bob")] == ["hello", "late"]
    assert site.followed == {name for name in KINDS if name.startswith("backup_")}
