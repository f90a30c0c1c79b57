"""A FUSE file system in memory that records its changes, and loses unsynced data at a power cut.

kill -9 leaves the page cache as it is, so it never tests a sync. This file system does, for the
real LevelDB and for whole clusters. `helpers/power/model.py` has its rules.

The file system is a process of its own, and unmounts when its stdin ends. One thread serves it, so
its behaviour depends only on the order of the operations. Commands of a test are operations too:
they write to the attribute ``user.power`` of the root.

    disk = PowerCutDisk(folder)      mount an empty disk there
    disk.fail_after(30)              after 30 more changes the power fails: each operation gets EIO
    disk.cut(seed)                   lose unsynced data (without a seed: all of it), then work again
    disk.load(image)                 replace all files by those that a power cut has left
    disk.changes()                   all changes so far, from which a test makes further images
    disk.lie()                       ignore all syncs until the next cut
    disk.spoil(file)                 let all reads of this file fail
    disk.slow_down(ms)               let each sync take longer
    disk.close()
"""

from __future__ import annotations

import errno
import json
import os
import pickle
import shutil
import stat
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from helpers.power.model import (
    FORGET_ALL,
    ROOT,
    SECTOR_BYTES,
    Change,
    Create,
    Cut,
    File,
    Folder,
    Image,
    SetMode,
    SetNames,
    Sync,
    Tree,
    Truncate,
    Write,
)

ORDERS = "user.power"
BLOCK_BYTES = 4096
FREE_BLOCKS = 4 * 2**30 // BLOCK_BYTES
HIDDEN = ".fuse_hidden"
"""FUSE renames a removed file to such a name while the file is open."""
MOUNT_OPTIONS = {
    "foreground": True,
    "nothreads": True,
    "fsname": "power-cut",
    # NODE holds its own inode number.
    "use_ino": True,
    # The kernel asks every time: a cut changes everything behind its back.
    "attr_timeout": 0,
    "entry_timeout": 0,
    "negative_timeout": 0,
}


class Power:
    """The tree, its changes so far, and the state of its power."""

    def __init__(self) -> None:
        self.tree = Tree()
        self.changes: list[Change] = []
        self._left: int | None = None
        """The power fails at this change, counted from now; 0: it has failed. None: it does not
        fail."""
        self._is_lying = False
        self.bad_inodes: set[int] = set()
        """The inodes of the files that cannot be read."""
        self.sync_ms = 0

    def state(self) -> dict[str, int]:
        return {"off": self._left == 0, "steps": len(self.changes)}

    def check(self) -> None:
        """Raise EIO if the power has failed."""
        if self._left == 0:
            raise OSError(errno.EIO, "the power failed")

    def change(self, *changes: Change) -> None:
        """Make the changes of one operation. Raise EIO if the power fails before it."""
        if self._left is not None:
            self._left = max(0, self._left - 1)
        self.check()
        for change in changes:
            if not (self._is_lying and isinstance(change, Sync)):
                self.tree.apply(change)
                self.changes.append(change)

    def obey(self, order: str, argument: str) -> None:
        """Execute a command of the test."""
        match order:
            case "fail":
                self._left = int(argument) + 1 if int(argument) else 0
            case "cut":
                self._left, self._is_lying = None, False
                self.change(Cut(int(argument)))
            case "load":
                self.tree, self.changes = Tree(pickle.loads(Path(argument).read_bytes())), []
            case "save":
                Path(argument).write_bytes(pickle.dumps(self.changes))
            case "lie":
                self._is_lying = True
            case "spoil":
                self.bad_inodes.add(int(argument))
            case "slow":
                self.sync_ms = int(argument)


class PowerCutFiles:
    """The operations that FUSE calls. Names and arguments are those of `mfusepy.Operations`. The
    handle of an open file is its inode."""

    use_ns = True

    def __init__(self, mounted: threading.Event) -> None:
        self._power = Power()
        self._hidden: dict[str, int] = {}
        """The removed files that are still open. They have no name in the tree."""
        self._just_hidden = ""
        """The path that FUSE has hidden last. If a rename to this path comes next, both are one
        operation. Otherwise the file was removed."""
        self._mounted = mounted

    def init_with_config(self, connection: Any, config: Any) -> None:
        self._mounted.set()

    def getattr(self, path: str | None, handle: int | None = None) -> dict[str, int]:
        inode = self._find(path, handle)
        node = self._power.tree.nodes[inode]
        size = len(node.content) if isinstance(node, File) else 0
        return {
            "st_mode": node.mode,
            "st_ino": inode,
            "st_nlink": 1 if isinstance(node, File) else 2,
            "st_size": size,
            "st_blocks": (size + SECTOR_BYTES - 1) // SECTOR_BYTES,
            "st_uid": os.getuid(),
            "st_gid": os.getgid(),
        }

    def opendir(self, path: str) -> int:
        return self._find(path)

    def readdir(self, path: str | None, handle: int) -> Iterator[tuple[str, dict[str, int], int]]:
        tree, handle = self._power.tree, self._find(path, handle)
        for name, inode in {".": handle, "..": handle, **tree.folder(handle).names}.items():
            yield name, {"st_mode": tree.nodes[inode].mode, "st_ino": inode}, 0

    def statfs(self, path: str) -> dict[str, int]:
        self._power.check()
        free = dict.fromkeys(("f_blocks", "f_bfree", "f_bavail", "f_files", "f_ffree"), FREE_BLOCKS)
        return {"f_bsize": BLOCK_BYTES, "f_frsize": BLOCK_BYTES, "f_namemax": 255, **free}

    def open(self, path: str, flags: int) -> int:
        if flags & os.O_TRUNC:
            self.truncate(path, 0)
        return self._find(path)

    def create(self, path: str, mode: int) -> int:
        inode = max(self._power.tree.nodes) + 1
        self._power.change(Create(inode, mode), SetNames(((*self._free_place(path), inode),)))
        return inode

    def mknod(self, path: str, mode: int, device: int) -> None:
        self.create(path, mode)

    def mkdir(self, path: str, mode: int) -> None:
        self.create(path, stat.S_IFDIR | mode)

    def link(self, new: str, old: str) -> None:
        self._power.change(SetNames(((*self._free_place(new), self._find(old)),)))

    def unlink(self, path: str) -> None:
        if self._hidden.pop(path.rpartition("/")[2], None) is None:
            self._check_empty(self._find(path))
            self._power.change(SetNames(((*self._place(path), None),)))

    rmdir = unlink

    def rename(self, old: str, new: str) -> None:
        if new == self._just_hidden:
            self._just_hidden = ""
        inode, (folder, name) = self._find(old), self._place(new)
        if name.startswith(HIDDEN):
            self._hidden[name], self._just_hidden = inode, old
            return
        self._check_empty(self._power.tree.folder(folder).names.get(name))
        self._power.change(SetNames(((*self._place(old), None), (folder, name, inode))))

    def read(self, path: str | None, size: int, offset: int, handle: int) -> bytes:
        self._power.check()
        if handle in self._power.bad_inodes:
            raise OSError(errno.EIO, "a bad sector")
        return bytes(self._power.tree.file(handle).content[offset : offset + size])

    def write(self, path: str | None, data: bytes, offset: int, handle: int) -> int:
        self._power.change(Write(handle, offset, data))
        return len(data)

    def truncate(self, path: str | None, size: int, handle: int | None = None) -> None:
        self._power.change(Truncate(self._find(path, handle), size))

    def fallocate(self, path: str | None, mode: int, offset: int, size: int, handle: int) -> None:
        before = len(self._power.tree.file(handle).content)
        self._power.change(Truncate(handle, max(before, offset + size)))

    def fsync(self, path: str | None, datasync: int, handle: int) -> None:
        if self._power.sync_ms:
            time.sleep(self._power.sync_ms / 1000)
        self._power.change(Sync(handle))

    def fsyncdir(self, path: str | None, datasync: int, handle: int) -> None:
        self._power.change(Sync(self._find(path, handle)))

    def chmod(self, path: str, mode: int) -> None:
        inode = self._find(path)
        kind = stat.S_IFMT(self._power.tree.nodes[inode].mode)
        self._power.change(SetMode(inode, kind | stat.S_IMODE(mode)))

    def chown(self, path: str | None, user: int, group: int) -> None:
        self._power.check()

    def utimens(self, path: str | None, times: object = None) -> None:
        self._power.check()

    def setxattr(self, path: str, name: str, value: bytes, options: int, position: int = 0) -> None:
        if (path, name) != ("/", ORDERS):
            raise OSError(errno.EOPNOTSUPP, name)
        with suppress(OSError):  # The power may be off.
            self._finish_removal()
        order, _, argument = value.decode().partition(" ")
        self._power.obey(order, argument)

    def getxattr(self, path: str, name: str, position: int = 0) -> bytes:
        """Return the state of the power and the number of changes."""
        if (path, name) != ("/", ORDERS):
            raise OSError(errno.ENODATA, name)
        return json.dumps(self._power.state()).encode()

    def _finish_removal(self) -> None:
        path, self._just_hidden = self._just_hidden, ""
        if path:
            self.unlink(path)

    def _find(self, path: str | None, handle: int | None = None) -> int:
        """Return the inode of an open file or of a path. Raise OSError if there is none."""
        self._finish_removal()
        self._power.check()
        if handle:
            return handle
        if path is None:
            raise OSError(errno.ENOENT, "removed")
        inode = ROOT
        for name in filter(None, path.split("/")):
            node = self._power.tree.nodes[inode]
            if not isinstance(node, Folder):
                raise OSError(errno.ENOTDIR, path)
            inode = node.names.get(name) or self._hidden.get(name, 0)
            if not inode:
                raise OSError(errno.ENOENT, path)
        return inode

    def _place(self, path: str) -> tuple[int, str]:
        above, _, name = path.rpartition("/")
        return self._find(above), name

    def _free_place(self, path: str) -> tuple[int, str]:
        folder, name = self._place(path)
        if name in self._power.tree.folder(folder).names:
            raise OSError(errno.EEXIST, path)
        return folder, name

    def _check_empty(self, inode: int | None) -> None:
        node = self._power.tree.nodes.get(inode or 0)
        if isinstance(node, Folder) and node.names:
            raise OSError(errno.ENOTEMPTY, "the folder is not empty")


class PowerCutDisk:
    """A mounted disk, as tests use it. Close it after all processes that use it have ended."""

    def __init__(self, folder: Path) -> None:
        """Mount the disk. Raises OSError if that is not possible here."""
        self.folder = folder
        self._process = subprocess.Popen(
            [sys.executable, "-m", __name__, str(folder.absolute())],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            cwd=Path(__file__).parents[2],
        )
        assert self._process.stdout is not None
        if self._process.stdout.readline() != b"mounted\n":
            self.close()
            raise OSError(f"{folder}: a FUSE file system cannot be mounted here")

    def fail_after(self, steps: int) -> None:
        """Let the power fail after `steps` more changes."""
        self._order("fail", steps)

    def cut(self, seed: int | None = None) -> None:
        """Lose unsynced data, and switch the power on again. With a seed, some of this data may
        survive."""
        self._order("cut", FORGET_ALL if seed is None else seed)

    def load(self, image: Image) -> None:
        """Replace all files by those of an image, and forget the changes so far."""
        with tempfile.NamedTemporaryFile() as file:
            Path(file.name).write_bytes(pickle.dumps(image))
            self._order("load", file.name)

    def changes(self) -> list[Change]:
        """Return all changes since the mount or the last `load`."""
        with tempfile.NamedTemporaryFile() as file:
            self._order("save", file.name)
            found: list[Change] = pickle.load(file)
        return found

    def lie(self) -> None:
        """Ignore all syncs until the next cut."""
        self._order("lie", "")

    def slow_down(self, ms: int) -> None:
        """Let each sync take `ms` longer."""
        self._order("slow", ms)

    def spoil(self, file: Path) -> None:
        """Let all reads of this file fail with EIO."""
        self._order("spoil", file.stat().st_ino)

    @property
    def is_off(self) -> bool:
        """True if the power has failed."""
        return bool(self._state()["off"])

    @property
    def steps(self) -> int:
        """Number of changes since the mount or the last `load`."""
        return int(self._state()["steps"])

    def close(self) -> None:
        """Unmount the disk. All data on it is lost."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._process.stdin.close()
        self._process.wait(20)
        self._process.stdout.close()

    def _order(self, order: str, argument: object) -> None:
        os.setxattr(self.folder, ORDERS, f"{order} {argument}".encode())

    def _state(self) -> dict[str, Any]:
        found: dict[str, Any] = json.loads(os.getxattr(self.folder, ORDERS))
        return found


def _unmount_at_the_end(folder: str, mounted: threading.Event) -> None:
    """Unmount the file system when stdin ends, because the test has closed the disk or died."""
    if mounted.wait(10):
        print("mounted", flush=True)
        sys.stdin.read()
        if os.geteuid() == 0:
            command = ["umount", "-l", folder]
        else:
            command = [shutil.which("fusermount3") or "fusermount", "-u", "-z", folder]
        subprocess.run(command, check=False)
    os._exit(0)


def main() -> None:
    """Serve a disk at the folder that the command line names."""
    try:
        import mfusepy
    except (ImportError, OSError) as error:
        sys.exit(f"no FUSE library: {error}")
    folder = sys.argv[1]
    mounted = threading.Event()
    threading.Thread(target=_unmount_at_the_end, args=(folder, mounted), daemon=True).start()
    try:
        mfusepy.FUSE(PowerCutFiles(mounted), folder, **MOUNT_OPTIONS)
    except RuntimeError as error:
        sys.exit(f"{folder} was a FUSE file system no longer, or never: {error}")


if __name__ == "__main__":
    main()
