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
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.clients.http_calls import Api
from helpers.machine.certificates import Authority
from helpers.machine.private_folders import script_that_shows_zmqim
from helpers.real.running_cluster import RunningCluster, topology_text, wait_for, zmqim

from tools.ports import free_ports
from zmqim import limits
from zmqim.ops.render.systemd import files_for_systemd
from zmqim.topology import parse

USER = 12_321
LOW_PORT = 844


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
        f"{script_that_shows_zmqim()}"
        f"mount --bind {data} {data} && mount -o remount,bind,ro / && "
        f'exec prlimit --nofile={files} setpriv {user} --no-new-privs "$@"'
    )
    return f'set -- unshare --mount sh -ec {shlex.quote(script)} sh "$@"'


def check_that_apply_uses_the_rights_of_the_service(cluster: RunningCluster) -> None:
    """Apply changes as root that a gateway could not start with."""
    cert, key = Authority(cluster.folder).issue("gateway")
    secret = cluster.folder / "secret"
    secret.write_text("s" * 40)
    cert.parent.chmod(0o755)
    for path, mode in ((cert, 0o644), (key, 0o600), (secret, 0o600)):
        path.chmod(mode)
    text = cluster.topology.read_text()

    def with_listener(listener: str) -> str:
        return text.replace("listeners = [", f"listeners = [{{ {listener} }}, ")

    (port,) = free_ports(1)
    tls = f'url = "wss://127.0.0.1:{port}", tls_cert = "{cert}", tls_key = "{key}"'
    hook = f'url = "webhook://127.0.0.1:{port}/im", name = "im", secret_file = "{secret}"'
    reasons = {
        with_listener(tls): f"cannot read '{key}': Permission denied",
        with_listener(hook): f"cannot read '{secret}': Permission denied",
        f'api_key_file = "{secret}"\n{text}': f"cannot read '{secret}': Permission denied",
    }
    # Docker lets every user listen on low ports.
    if int(Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").read_text()) > LOW_PORT:
        reasons[with_listener(f'url = "ws://127.0.0.1:{LOW_PORT}"')] = "may not listen"
    changed = cluster.folder / "changed.toml"
    for wanted, reason in reasons.items():
        changed.write_text(wanted)
        done = zmqim("apply", str(changed), "--dry-run", "--data", str(cluster.data))
        assert done.returncode == 2, done.stdout + done.stderr
        assert reason in done.stderr


def check_that_no_process_stops_for_an_unreadable_version(cluster: RunningCluster) -> None:
    """Show the service an installation that only root may read, as after `umask 077`."""
    closed = cluster.folder / "closed"
    closed.mkdir(mode=0o700)
    package = str(Path(limits.__file__).parent)
    inside = ["nsenter", "--mount", f"--target={cluster.pid('supervisor')}"]
    before = cluster.pid("storage-1")
    subprocess.run([*inside, "mount", "--bind", str(closed), package], check=True)
    done = zmqim("restart", "--all", "--data", str(cluster.data))
    subprocess.run([*inside, "umount", "--lazy", package], check=True)
    assert "cannot read the installed version" in done.stderr
    assert (done.returncode, cluster.pid("storage-1")) == (1, before)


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
        check_that_no_process_stops_for_an_unreadable_version(cluster)
        done = zmqim("restart", "--all", *data)
        assert done.returncode == 0, done.stderr + cluster.output()
        check_that_apply_uses_the_rights_of_the_service(cluster)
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
