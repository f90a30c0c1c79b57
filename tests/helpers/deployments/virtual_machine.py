"""Debian 13 with its own kernel and a real systemd, under qemu.

qemu emulates the processor, so the tests need no KVM. It runs in the network of another machine of
the test, and its network card is a cable to that machine alone.

While the guest works, its clock counts instructions (`-icount`). So the guest sees a processor of
the usual speed, and a busy test machine causes no timeout or alert there. Its clock falls behind.
"""

import socket
import subprocess

from helpers.deployments.cache import GUEST_DISK, GUEST_KERNEL
from helpers.deployments.shell import Shell
from helpers.machine.patience import stretched
from helpers.real.running_cluster import wait_for

ADDRESS = "192.0.2.1"
"""guest/usr/local/sbin/plug-in sets it."""
BOOT_SECONDS_MAX = 300
COMMAND_SECONDS_MAX = 1_200
SHELL_PORT = 22
"""guest/etc/systemd/system/shell.socket listens here. It stands for sshd, which is much slower."""
KERNEL_OPTIONS = (
    "root=/dev/nvme0n1 rw console=ttyS0 quiet panic=-1 mitigations=off init_on_alloc=0 norandmaps"
)
"""The last three options save work for the emulator."""


class VirtualMachine(Shell):
    """A machine whose disks are in `folder`. Its /root has a copy of the folder `home`.

    A machine with the same folder and name has the disks of the earlier one, as after a reboot.
    """

    def __init__(self, folder, name, home, neighbour):
        self.name = name
        self.root = folder / name
        self.root.mkdir(exist_ok=True)
        self._neighbour = neighbour
        if not (disk := self.root / "disk.qcow2").exists():
            _run("qemu-img", "create", "-q", "-f", "qcow2", "-F", "raw", "-b", GUEST_DISK, disk)
        if not (home_disk := self.root / "home.img").exists():
            _run("mkfs.ext4", "-q", "-d", home, home_disk, "1G")
        self._console = self.root / "console.log"
        with neighbour.network():
            self._qemu = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", "qemu-system-x86_64", "-nodefaults", "-no-reboot",
                 "-accel", "tcg", "-icount", "shift=0", "-cpu", "Westmere", "-m", "3072",
                 "-display", "none", "-serial", f"file:{self._console}",
                 "-kernel", GUEST_KERNEL, "-append", f"{KERNEL_OPTIONS} systemd.hostname={name}",
                 "-drive", f"file={disk},if=none,id=disk", "-device", "nvme,drive=disk,serial=1",
                 "-drive", f"file={home_disk},format=raw,if=virtio", "-device", "virtio-rng-pci",
                 "-nic", "tap,ifname=wire,script=no,downscript=no,model=virtio-net-pci"],
                stdin=subprocess.DEVNULL,
            )  # fmt: skip

    def connect(self, neighbour_address):
        """Give the neighbour its end of the cable, and wait until the machine has booted."""
        self._neighbour.run(
            "until ip link set wire up; do sleep 1; done 2> /dev/null\n"
            f"ip address add {neighbour_address}/24 dev wire"
        )
        wait_for(self._answers, BOOT_SECONDS_MAX, self._console.read_text)

    def _answers(self):
        assert self._qemu.poll() is None, self._console.read_text()
        try:
            return self.execute("true") == (0, "")
        except OSError:
            return False

    def execute(self, command):
        with self._neighbour.network():
            connection = socket.create_connection((ADDRESS, SHELL_PORT), stretched(20))
        with connection, connection.makefile(errors="replace") as answer:
            connection.settimeout(stretched(COMMAND_SECONDS_MAX))
            connection.sendall(command.encode())
            connection.shutdown(socket.SHUT_WR)
            text, _, code = answer.read().rpartition("\0")
        return int(code), text

    def close(self):
        """Cut the power."""
        self._qemu.kill()
        self._qemu.wait()


def _run(*words):
    subprocess.run(words, check=True, stdout=subprocess.DEVNULL)
