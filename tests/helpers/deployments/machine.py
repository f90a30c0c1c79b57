"""A machine for the commands of the manual: its own network, mounts, processes and host name.

A machine has no route to the real network. What it writes to /etc, /opt, /srv, /usr and /var stays
in the folder of the test. `close` ends all of its processes at once, because the kernel ends a
namespace of processes with its first.
"""

import ctypes
import os
import select
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from helpers.deployments.cache import DEBIAN_PROGRAMS, PROGRAMS, STORE
from helpers.deployments.shell import Shell
from helpers.machine.patience import stretched
from helpers.real.running_cluster import wait_for

COMMAND_SECONDS_MAX = 180
CLONE_NEWNET = 0x40000000
PIDFD_OPEN = 434
NAMESPACES = ("--net", "--mount", "--pid", "--uts")
BOOT = """
hostname "$1"
ip link set lo up
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
cd "$2"
for name in etc opt usr var; do
    mkdir -p $name work/$name
    mount -t overlay -o lowerdir=/$name,upperdir=$name,workdir=work/$name overlay /$name
done
mkdir -p disk
[ ! -e disk.img ] || mount -o loop disk.img disk
for path in /srv /var/backups /var/lib/containers; do
    mkdir -p disk$path $path
    mount --bind disk$path $path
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
DOCKER = f"""#!/bin/bash
docker={DEBIAN_PROGRAMS}/usr/bin/docker label=once=$$-$RANDOM words=("$@")
for ((at = 1; at < $#; at++)); do
    if [ "${{words[at - 1]}} ${{words[at]}}" = "run --rm" ]; then
        words[at]=--label=$label
        trap '$docker ps -aq --filter label=$label | xargs -r $docker rm -fv > /dev/null' EXIT
        break
    fi
done
$docker "${{words[@]}}"
"""
"""Podman 4.3 tells Docker's clients the exit code 0 for each container of `run --rm`. So this
script calls the client without `--rm`, and then removes the container."""
START_AFTER_BOOT = "podman start --all --filter restart-policy=unless-stopped"
"""Docker's engine does this by itself."""


class Machine(Shell):
    """A machine whose files are in `folder`. Its commands start in `home`.

    With `disk_bytes`, its /srv, /var/backups and containers share a file system of that size. A
    machine with the same folder and name has the files of the earlier one, as after a reboot.
    """

    def __init__(self, folder, name, hosts="", disk_bytes=0):
        self.name = name
        self.root = folder / name
        self.home = self.root / "home"
        for path in (self.home, self.root / "etc"):
            path.mkdir(parents=True, exist_ok=True)
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {name}\n{hosts}\n")
        (self.root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        if disk_bytes and not (disk := self.root / "disk.img").exists():
            subprocess.run(["mkfs.ext4", "-q", disk, f"{disk_bytes >> 10}k"], check=True)
        programs = f"{DEBIAN_PROGRAMS}/usr/bin:{PROGRAMS}/bin:{Path(sys.executable).parent}"
        self.environment = {
            "HOME": str(self.home),
            "LANG": "C.UTF-8",
            "PATH": f"{programs}:/usr/sbin:/usr/bin:/sbin:/bin",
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
        # conda-forge's Python lacks os.pidfd_open.
        self._first_ends = ctypes.CDLL(None).syscall(PIDFD_OPEN, self.pid, 0)
        assert self._first_ends >= 0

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

    def execute(self, command):
        output = self.start(command)
        try:
            return self._started[-1].wait(stretched(COMMAND_SECONDS_MAX)), output.read_text()
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{command} does not end:\n{output.read_text()}") from None

    def start_engine(self):
        """Start Podman, so that Debian 13's clients `docker` and `docker compose` work."""
        self.write("/etc/containers.conf", CONTAINERS_CONF)
        self.write("/etc/storage.conf", STORAGE_CONF)
        self.write("/run/programs/docker", DOCKER)
        self.run("chmod +x /run/programs/docker")
        plugins = DEBIAN_PROGRAMS / "usr/libexec/docker/cli-plugins"
        self.run(f"mkdir -p .docker && ln -sfn {plugins} .docker/")
        self.environment |= {
            "PATH": f"/run/programs:{self.environment['PATH']}",
            "CONTAINERS_CONF": "/etc/containers.conf",
            "CONTAINERS_STORAGE_CONF": "/etc/storage.conf",
            "DOCKER_HOST": "unix:///run/podman.sock",
            "DOCKER_BUILDKIT": "0",  # Podman has no BuildKit.
        }
        output = self.start('exec podman system service --time=0 "$DOCKER_HOST"')
        wait_for(Path(f"/proc/{self.pid}/root/run/podman.sock").exists, 60, output.read_text)
        self.run("docker compose version")
        self.run(START_AFTER_BOOT)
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
        if self._first.returncode is not None:
            return
        self._first.kill()
        select.select([self._first_ends], [], [])  # The first process ends after all others.
        os.close(self._first_ends)
        for process in (self._first, *self._started):
            process.wait()


def _enter(namespace):
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
