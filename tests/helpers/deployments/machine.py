"""A machine for the commands of the manual: its own network, mounts, processes and host name.

A machine has no route to the real network. Its /srv and /var/backups are folders of the test.
`close` ends all of its processes, because the kernel ends a namespace of processes with its first.
"""

import ctypes
import os
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path

from helpers.deployments.cache import PROGRAMS, STORE
from helpers.machine.patience import stretched
from helpers.real.running_cluster import wait_for

COMMAND_SECONDS_MAX = 180
CLONE_NEWNET = 0x40000000
NAMESPACES = ("--net", "--mount", "--pid", "--uts")
BOOT = """
hostname "$1"
ip link set lo up
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
for path in /srv /var/backups /var/lib/containers /etc/hosts /etc/resolv.conf; do
    [ -e $path ] || mkdir $path
    mount --bind "$2$path" $path
done
# crun refuses a mix of both versions of cgroups. The real machine keeps its mount.
! mountpoint -q /sys/fs/cgroup/unified || umount /sys/fs/cgroup/unified
echo booted
exec catatonit -P
"""
CONTAINERS_CONF = """
[containers]
cgroups = "disabled"
default_ulimits = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
pull_policy = "never"
runtime = "crun"
[network]
network_backend = "netavark"
network_config_dir = "/var/lib/containers/networks"
"""
STORAGE_CONF = f"""
[storage]
driver = "overlay"
graphroot = "/var/lib/containers/storage"
runroot = "/run/containers/storage"
[storage.options]
additionalimagestores = ["{STORE / "root"}"]
"""
LOWER_LIMITS = """
services:
  zmqim:
    ulimits: {nofile: 20000, nproc: 4096}
"""
"""For compose.override.yaml. Root may lack the right to raise its own limits."""
# Podman leaves its health checks to systemd, and `up --wait` waits for them.
HEALTH_CHECKS = """
while sleep 2; do
    for id in $(podman ps -q --filter health=starting --filter health=unhealthy); do
        podman healthcheck run "$id" || true
    done
done
"""


class Machine:
    """A machine whose files are in `folder`. Its commands start in `home`."""

    def __init__(self, folder, name, hosts=""):
        self.root = folder / name
        self.home = self.root / "home"
        for path in ("home", "srv", "var/backups", "var/lib/containers", "etc"):
            (self.root / path).mkdir(parents=True)
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {name}\n{hosts}\n")
        self.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        self.environment = {
            "HOME": str(self.home),
            "LANG": "C.UTF-8",
            "PATH": f"{PROGRAMS}/bin:{Path(sys.executable).parent}:/usr/sbin:/usr/bin:/sbin:/bin",
        }
        self._started = []
        unshare = ["unshare", *NAMESPACES, "--kill-child", "--mount-proc"]
        self._first = subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", *unshare, "sh", "-ec", BOOT, "sh", name, self.root],
            stdout=subprocess.PIPE,
        )
        with self._first.stdout as output:
            assert output.readline() == b"booted\n"
        self.pid = int(Path(f"/proc/{self._first.pid}/task/{self._first.pid}/children").read_text())

    def write(self, path, text):
        """Write a file below /srv, /var/backups or another path that the machine has for itself."""
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def start(self, command):
        """Start a shell command without a terminal. Return the file that gets its output."""
        output = self.root / f"output-{len(self._started)}"
        with output.open("w") as file:
            self._started.append(
                subprocess.Popen(
                    ["nsenter", f"--target={self.pid}", *NAMESPACES, "sh", "-ec",
                     f'cd "$HOME"\n{command}'],
                    env=self.environment, stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                )
            )  # fmt: skip
        return output

    def attempt(self, command):
        """Run a shell command. Return its exit code and all of its output."""
        began = time.monotonic()
        output = self.start(command)
        try:
            code = self._started[-1].wait(stretched(COMMAND_SECONDS_MAX))
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{command} does not end:\n{output.read_text()}") from None
        text = output.read_text()
        print(f"{self.root.name}$ {command}\n{text}[exit {code}, {time.monotonic() - began:.0f} s]")
        return code, text

    def run(self, command):
        """Run a shell command that must succeed, and return its output."""
        code, text = self.attempt(command)
        assert code == 0, f"{command}\n{text}"
        return text.strip()

    def start_engine(self):
        """Start Podman, so that the real clients `docker` and `docker compose` work."""
        self.write("/etc/containers.conf", CONTAINERS_CONF)
        self.write("/etc/storage.conf", STORAGE_CONF)
        plugins = self.home / ".docker/cli-plugins"
        plugins.mkdir(parents=True)
        (plugins / "docker-compose").symlink_to(PROGRAMS / "bin/docker-compose")
        self.environment |= {
            "CONTAINERS_CONF": str(self.root / "etc/containers.conf"),
            "CONTAINERS_STORAGE_CONF": str(self.root / "etc/storage.conf"),
            "DOCKER_HOST": "unix:///run/podman.sock",
            "DOCKER_BUILDKIT": "0",  # Podman has no BuildKit.
        }
        output = self.start('exec podman system service --time=0 "$DOCKER_HOST"')
        wait_for(Path(f"/proc/{self.pid}/root/run/podman.sock").exists, 60, output.read_text)
        self.run("docker version")
        self.start(HEALTH_CHECKS)

    def connect(self, address, other, other_address):
        """Join two machines with a cable."""
        cable = f"name wire netns {self.pid} type veth peer name wire netns {other.pid}"
        with self.network():
            subprocess.run(["ip", "link", "add", *cable.split()], check=True)
        for machine, own in ((self, address), (other, other_address)):
            machine.run(f"ip address add {own}/24 dev wire && ip link set wire up")

    @contextmanager
    def network(self):
        """Put the new sockets and processes of this thread into the machine's network."""
        with open("/proc/thread-self/ns/net") as before, open(f"/proc/{self.pid}/ns/net") as own:
            _enter(own)
            try:
                yield
            finally:
                _enter(before)

    def close(self):
        self._first.kill()
        for process in (self._first, *self._started):
            process.wait()


def _enter(namespace):
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
