"""A cluster runs in the way in which a service manager starts it (`zmqim render`): as an ordinary
user, with few rights, limited, and with a root folder that it cannot write to."""

from __future__ import annotations

import os
import re
import resource
import shlex
import shutil
import signal
import socket
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.clients.http_calls import Api
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim

from zmqim.render.systemd import files_for_systemd
from zmqim.topology import parse

USER = 12_321
SHOW_PYTHON = """
if [ "${PREFIX#/root/}" != "$PREFIX" ]; then
  mkdir -p /mnt && mount -t tmpfs tmpfs /mnt && mkdir /mnt/python && mount --bind "$PREFIX" \
    /mnt/python && mount -t tmpfs -o mode=755 tmpfs /root && mkdir -p "$PREFIX" &&
  mount --move /mnt/python "$PREFIX"
fi
"""
"""An ordinary user cannot enter the folder of root, which may have the Python of these tests."""


@pytest.fixture
def folder() -> Iterator[Path]:
    """A folder that every user may enter."""
    path = Path(tempfile.mkdtemp(prefix="zmqim-service-"))
    path.chmod(0o755)
    yield path
    shutil.rmtree(path)


def as_a_service(cluster: RunningCluster) -> str:
    """Return shell commands that give the next program the surroundings of our systemd unit."""
    unit = files_for_systemd(parse(cluster.topology.read_text(), "test"))["zmqim.service"]
    limit = re.search(r"^LimitNOFILE=(\d+)$", unit, re.MULTILINE)
    assert limit
    files = min(int(limit[1]), resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    assert all(f"\n{line}\n" in unit for line in ("ProtectSystem=strict", "NoNewPrivileges=yes"))
    cluster.data.mkdir(mode=0o700)
    os.chown(cluster.data, USER, USER)
    data = shlex.quote(str(cluster.data))
    user = f"--reuid {USER} --regid {USER} --clear-groups --inh-caps=-all --bounding-set=-all"
    script = (
        f"PREFIX={shlex.quote(sys.base_prefix)}\n{SHOW_PYTHON}\n"
        f"mount --bind {data} {data} && mount -o remount,bind,ro / && "
        f'exec prlimit --nofile={files} setpriv {user} --no-new-privs "$@"'
    )
    return f'set -- unshare --mount sh -ec {shlex.quote(script)} sh "$@"'


@pytest.mark.needs_root
def test_a_cluster_needs_no_right_but_its_data_folder(folder: Path) -> None:
    cluster = RunningCluster(folder)
    try:
        cluster.up(limits=as_a_service(cluster))
        for name in ("storage-1", "router-1", "gateway-1"):
            status = Path(f"/proc/{cluster.pid(name)}/status").read_text()
            assert re.search(rf"^Uid:\s+{USER}\s", status, re.MULTILINE)
            assert re.search(r"^CapEff:\s+0+$", status, re.MULTILINE)
        api = Api(cluster.http, cluster.api_key)
        api.sent("ada", "bob", "hello")
        data = ("--data", str(cluster.data))
        done = zmqim("restart", "--all", *data)
        assert done.returncode == 0, done.stderr + cluster.output()
        text = cluster.topology.read_text()
        cluster.topology.write_text(text.replace("[limits]", "[limits]\nsessions_max = 1_000"))
        done = zmqim("apply", str(cluster.topology), "--yes", *data)
        assert done.returncode == 0, done.stderr + cluster.output()
        api.sent("ada", "bob", "hello again")
        assert zmqim("probe", "--ready", *data).returncode == 0
        cluster.down()
    finally:
        cluster.close()


@pytest.mark.slow
def test_systemd_hears_when_the_cluster_serves(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = folder / "notify"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(path))
        manager.settimeout(40)
        monkeypatch.setenv("NOTIFY_SOCKET", str(path))
        cluster = RunningCluster(folder, topology_text())
        try:
            cluster.up(wait=False)
            assert manager.recv(100) == b"READY=1"
            assert "Serving" in cluster.output()
        finally:
            cluster.close()


def test_a_probe_finds_a_hanging_process(cluster: RunningCluster) -> None:
    data = ("--data", str(cluster.data))
    assert zmqim("probe", "--ready", *data).returncode == 0
    pid = cluster.pid("router-1")
    os.kill(pid, signal.SIGSTOP)
    try:
        done = zmqim("probe", *data)
    finally:
        os.kill(pid, signal.SIGCONT)
    assert (done.returncode, done.stderr) == (1, "zmqim: router-1 did not answer within 2 s.\n")
    wait_for(lambda: zmqim("probe", "--ready", *data).returncode == 0, 10, "it answers again")


def test_a_probe_without_a_cluster_says_so(tmp_path: Path) -> None:
    assert zmqim("probe", "--data", str(tmp_path)).returncode == 3
