"""A FUSE file system in memory that loses unsynced data at a power cut.

kill -9 leaves the page cache as it is, so it never tests a sync. This file system does, for the
real LevelDB and for whole clusters. Its rules are those of ext4:

- The content of a file is durable only after an fsync of this file.
- Created, renamed and removed names keep their order. They become durable with the next fsync of
  any file or folder.
- A part of the unsynced changes may survive a cut: the first changes of names, and the first writes
  to each file. The last surviving write may be torn, at the boundary of a sector if it overwrites
  older bytes. A seed decides how much survives.

The file system is a process of its own (`python power_cut.py FOLDER`), and unmounts when its stdin
ends. One thread serves it, so its behaviour depends only on the order of the operations. Commands
of a test are operations too: they write to the attribute ``user.power`` of the root.

    disk = PowerCutDisk(folder)      mount an empty disk there
    disk.fail_after(30)              after 30 more changes the power fails: each operation gets EIO
    disk.cut(seed)                   lose unsynced data (without a seed: all of it), then work again
    disk.lie()                       ignore all syncs until the next cut
    disk.spoil(file)                 let all reads of this file fail
    disk.slow_down(ms)               let each sync take longer
    disk.close()
"""

from __future__ import annotations

import errno
import json
import os
import shutil
import stat
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import Any

SECTOR_BYTES = 512
ORDERS = "user.power"
FORGET_ALL = -1
BLOCK_BYTES = 4096
FREE_BLOCKS = 4 * 2**30 // BLOCK_BYTES
MOUNT_OPTIONS = {
    "foreground": True,
    "nothreads": True,
    "fsname": "power-cut",
    # An open file that is removed is removed, not renamed.
    "hard_remove": True,
    # NODE holds its own inode number.
    "use_ino": True,
    # The kernel asks every time: a cut changes everything behind its back.
    "attr_timeout": 0,
    "entry_timeout": 0,
    "negative_timeout": 0,
}


class File:
    """A file: its present content, its synced content, and the writes since the last sync."""

    def __init__(self, inode: int, mode: int) -> None:
        self.inode = inode
        self.mode = mode
        self.content = bytearray()
        self._synced = bytearray()
        self._pending: list[tuple[int, bytes | None]] = []
        """(offset, data) of a write, or (size, None) of a truncation."""

    def write(self, offset: int, data: bytes) -> None:
        _write(self.content, offset, data)
        self._pending.append((offset, data))

    def truncate(self, size: int) -> None:
        _truncate(self.content, size)
        self._pending.append((size, None))

    def sync(self) -> None:
        self._keep(len(self._pending))

    def cut(self, random: Random | None) -> None:
        """Lose the unsynced writes. With `random`, the first ones may survive."""
        if random is not None:
            self._keep_some(random)
        self._pending.clear()
        self.content = bytearray(self._synced)

    def _keep_some(self, random: Random) -> None:
        count = random.choice((0, random.randint(0, len(self._pending)), len(self._pending)))
        torn = self._pending[count] if count < len(self._pending) else (0, None)
        self._keep(count)
        offset, data = torn
        if data:
            end = offset + random.choice((0, random.randint(0, len(data))))
            if end < len(self._synced):
                end = max(offset, end // SECTOR_BYTES * SECTOR_BYTES)
            _write(self._synced, offset, data[: end - offset])

    def _keep(self, count: int) -> None:
        for offset, data in self._pending[:count]:
            if data is None:
                _truncate(self._synced, offset)
            else:
                _write(self._synced, offset, data)
        del self._pending[:count]


class Folder:
    """A folder: its present names, and in `kept` its durable names."""

    mode = stat.S_IFDIR | 0o755

    def __init__(self, inode: int) -> None:
        self.inode = inode
        self.names: dict[str, File | Folder] = {}
        self.kept: dict[str, File | Folder] = {}


Change = list[tuple[Folder, str, File | Folder | None]]
"""Names that change together, for example by a rename. None removes a name."""


class Tree:
    """All files of the disk, and the state of its power."""

    def __init__(self) -> None:
        self._inodes = 1
        self._root = Folder(1)
        self._changes: list[Change] = []
        self._left: int | None = None
        """The power fails at this change, counted from now; 0: it has failed. None: it does not
        fail."""
        self.steps = 0
        """Number of changes since the last cut."""
        self.is_lying = False
        self.bad_inodes: set[int] = set()
        """The inodes of the files that cannot be read."""
        self.sync_ms = 0

    @property
    def is_off(self) -> bool:
        return self._left == 0

    def find(self, path: str) -> File | Folder:
        """Return the file or folder at `path`. Raises OSError if there is none."""
        node: File | Folder = self._root
        for name in _parts(path):
            if not isinstance(node, Folder):
                raise OSError(errno.ENOTDIR, path)
            if name not in node.names:
                raise OSError(errno.ENOENT, path)
            node = node.names[name]
        return node

    def step(self) -> None:
        """Count a change. Raises EIO if the power fails before it."""
        if self._left is not None:
            self._left = max(0, self._left - 1)
        self.check()
        self.steps += 1

    def check(self) -> None:
        """Raise EIO if the power has failed."""
        if self.is_off:
            raise OSError(errno.EIO, "the power failed")

    def add(self, path: str, mode: int | None) -> File | Folder:
        """Create a file, or without `mode` a folder."""
        self._inodes += 1
        node = Folder(self._inodes) if mode is None else File(self._inodes, mode)
        folder, name = self._place(path)
        if name in folder.names:
            raise OSError(errno.EEXIST, path)
        self._change([(folder, name, node)])
        return node

    def remove(self, path: str) -> None:
        folder, name = self._place(path)
        node = self.find(path)
        if isinstance(node, Folder) and node.names:
            raise OSError(errno.ENOTEMPTY, path)
        self._change([(folder, name, None)])

    def rename(self, old: str, new: str) -> None:
        node, (source, name) = self.find(old), self._place(old)
        target, new_name = self._place(new)
        there = target.names.get(new_name)
        if isinstance(there, Folder) and there.names:
            raise OSError(errno.ENOTEMPTY, new)
        self._change([(source, name, None), (target, new_name, node)])

    def sync(self, file: File | None) -> None:
        """Make all names durable, and also the content of `file` if there is one."""
        if self.is_lying:
            return
        if file is not None:
            file.sync()
        self._keep(len(self._changes))

    def fail_after(self, steps: int) -> None:
        self._left = steps + 1 if steps else 0

    def lie(self, _: int) -> None:
        self.is_lying = True

    def slow_down(self, ms: int) -> None:
        self.sync_ms = ms

    def spoil(self, inode: int) -> None:
        self.bad_inodes.add(inode)

    def cut(self, seed: int) -> None:
        """Lose unsynced data, and switch the power on again. The seed decides how much survives;
        with FORGET_ALL nothing does."""
        random = None if seed == FORGET_ALL else Random(seed)
        if random is not None:
            self._keep(random.randint(0, len(self._changes)))
        self._changes.clear()
        self._settle(self._root, random)
        self._left = None
        self.is_lying = False
        self.steps = 0

    def _settle(self, folder: Folder, random: Random | None) -> None:
        folder.names = dict(folder.kept)
        for _, node in sorted(folder.names.items()):
            if isinstance(node, Folder):
                self._settle(node, random)
            else:
                node.cut(random)

    def _place(self, path: str) -> tuple[Folder, str]:
        *above, name = _parts(path)
        folder = self.find("/".join(above))
        if not isinstance(folder, Folder):
            raise OSError(errno.ENOTDIR, path)
        return folder, name

    def _change(self, change: Change) -> None:
        _apply(change, kept=False)
        self._changes.append(change)

    def _keep(self, count: int) -> None:
        for change in self._changes[:count]:
            _apply(change, kept=True)
        del self._changes[:count]


class PowerCutFiles:
    """The operations that FUSE calls, on a `Tree`. Names and arguments are those of
    `mfusepy.Operations`."""

    use_ns = True

    def __init__(self, mounted: threading.Event) -> None:
        self._tree = Tree()
        self._handles: dict[int, File | Folder] = {}
        self._last_handle = 0
        self._mounted = mounted

    def init_with_config(self, connection: Any, config: Any) -> None:
        config.nullpath_ok = 1  # a removed file is still read, without a path
        self._mounted.set()

    def getattr(self, path: str | None, handle: int | None = None) -> dict[str, int]:
        self._tree.check()
        node = self._node(path, handle)
        size = len(node.content) if isinstance(node, File) else 0
        return {
            "st_mode": node.mode,
            "st_ino": node.inode,
            "st_nlink": 1 if isinstance(node, File) else 2,
            "st_size": size,
            "st_blocks": (size + SECTOR_BYTES - 1) // SECTOR_BYTES,
            "st_uid": os.getuid(),
            "st_gid": os.getgid(),
        }

    def opendir(self, path: str) -> int:
        self._tree.check()
        return self._handle(self._tree.find(path))

    def readdir(self, path: str | None, handle: int) -> Iterator[tuple[str, dict[str, int], int]]:
        self._tree.check()
        folder = self._handles[handle]
        assert isinstance(folder, Folder)
        for name, node in {".": folder, "..": folder, **folder.names}.items():
            yield name, {"st_mode": node.mode, "st_ino": node.inode}, 0

    def statfs(self, path: str) -> dict[str, int]:
        self._tree.check()
        free = dict.fromkeys(("f_blocks", "f_bfree", "f_bavail", "f_files", "f_ffree"), FREE_BLOCKS)
        return {"f_bsize": BLOCK_BYTES, "f_frsize": BLOCK_BYTES, "f_namemax": 255, **free}

    def open(self, path: str, flags: int) -> int:
        self._tree.check()
        handle = self._handle(self._tree.find(path))
        if flags & os.O_TRUNC:
            self.truncate(path, 0)
        return handle

    def create(self, path: str, mode: int) -> int:
        self._tree.step()
        return self._handle(self._tree.add(path, mode))

    def mknod(self, path: str, mode: int, device: int) -> None:
        self._tree.step()
        self._tree.add(path, mode)

    def mkdir(self, path: str, mode: int) -> None:
        self._tree.step()
        self._tree.add(path, None)

    def unlink(self, path: str) -> None:
        self._tree.step()
        self._tree.remove(path)

    rmdir = unlink

    def rename(self, old: str, new: str) -> None:
        self._tree.step()
        self._tree.rename(old, new)

    def read(self, path: str | None, size: int, offset: int, handle: int) -> bytes:
        self._tree.check()
        if self._file(path, handle).inode in self._tree.bad_inodes:
            raise OSError(errno.EIO, "a bad sector")
        return bytes(self._file(path, handle).content[offset : offset + size])

    def write(self, path: str | None, data: bytes, offset: int, handle: int) -> int:
        self._tree.step()
        self._file(path, handle).write(offset, data)
        return len(data)

    def truncate(self, path: str | None, size: int, handle: int | None = None) -> None:
        self._tree.step()
        self._file(path, handle).truncate(size)

    def fallocate(self, path: str | None, mode: int, offset: int, size: int, handle: int) -> None:
        self._tree.step()
        file = self._file(path, handle)
        file.truncate(max(len(file.content), offset + size))

    def fsync(self, path: str | None, datasync: int, handle: int) -> None:
        time.sleep(self._tree.sync_ms / 1000)
        self._tree.step()
        self._tree.sync(self._file(path, handle))

    def fsyncdir(self, path: str | None, datasync: int, handle: int) -> None:
        self._tree.step()
        self._tree.sync(None)

    def release(self, path: str | None, handle: int) -> None:
        self._handles.pop(handle, None)

    releasedir = release

    def chmod(self, path: str | None, mode: int) -> None:
        self._tree.check()
        node = self._node(path, None)
        node.mode = stat.S_IFMT(node.mode) | stat.S_IMODE(mode)

    def chown(self, path: str | None, user: int, group: int) -> None:
        self._tree.check()

    def utimens(self, path: str | None, times: object = None) -> None:
        self._tree.check()

    def setxattr(self, path: str, name: str, value: bytes, options: int, position: int = 0) -> None:
        """Execute a command of the test."""
        if (path, name) != ("/", ORDERS):
            raise OSError(errno.EOPNOTSUPP, name)
        order, number = value.split()
        tree = self._tree
        orders = {
            b"cut": tree.cut, b"fail": tree.fail_after, b"lie": tree.lie, b"spoil": tree.spoil,
            b"slow": tree.slow_down,
        }  # fmt: skip
        orders[order](int(number))

    def getxattr(self, path: str, name: str, position: int = 0) -> bytes:
        """Return the state of the power and the number of changes."""
        if (path, name) != ("/", ORDERS):
            raise OSError(errno.ENODATA, name)
        tree = self._tree
        return json.dumps({"off": tree.is_off, "steps": tree.steps}).encode()

    def _handle(self, node: File | Folder) -> int:
        self._last_handle += 1
        self._handles[self._last_handle] = node
        return self._last_handle

    def _node(self, path: str | None, handle: int | None) -> File | Folder:
        if handle is not None and handle in self._handles:
            return self._handles[handle]
        if path is None:
            raise OSError(errno.ENOENT, "removed")
        return self._tree.find(path)

    def _file(self, path: str | None, handle: int | None) -> File:
        node = self._node(path, handle)
        assert isinstance(node, File)
        return node


class PowerCutDisk:
    """A mounted disk, as tests use it. Close it after all processes that use it have ended."""

    def __init__(self, folder: Path) -> None:
        """Mount the disk. Raises OSError if that is not possible here."""
        self.folder = folder
        self._process = subprocess.Popen(
            [sys.executable, __file__, str(folder)], stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )
        assert self._process.stdout is not None
        if self._process.stdout.readline() != b"mounted\n":
            self.close()
            raise OSError(f"{folder}: a FUSE file system cannot be mounted here")

    def fail_after(self, steps: int) -> None:
        """Let the power fail after `steps` more changes."""
        os.setxattr(self.folder, ORDERS, b"fail %d" % steps)

    def cut(self, seed: int | None = None) -> None:
        """Lose unsynced data, and switch the power on again. With a seed, some of this data may
        survive."""
        os.setxattr(self.folder, ORDERS, b"cut %d" % (FORGET_ALL if seed is None else seed))

    def lie(self) -> None:
        """Ignore all syncs until the next cut."""
        os.setxattr(self.folder, ORDERS, b"lie 1")

    def slow_down(self, ms: int) -> None:
        """Let each sync take `ms` longer."""
        os.setxattr(self.folder, ORDERS, b"slow %d" % ms)

    def spoil(self, file: Path) -> None:
        """Let all reads of this file fail with EIO."""
        os.setxattr(self.folder, ORDERS, b"spoil %d" % file.stat().st_ino)

    @property
    def is_off(self) -> bool:
        """True if the power has failed."""
        return bool(self._state()["off"])

    @property
    def steps(self) -> int:
        """Number of changes since the last cut."""
        return int(self._state()["steps"])

    def close(self) -> None:
        """Unmount the disk. All data on it is lost."""
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._process.stdin.close()
        self._process.wait(20)
        self._process.stdout.close()

    def _state(self) -> dict[str, Any]:
        found: dict[str, Any] = json.loads(os.getxattr(self.folder, ORDERS))
        return found


def _parts(path: str) -> list[str]:
    return [name for name in path.split("/") if name]


def _apply(change: Change, *, kept: bool) -> None:
    for folder, name, node in change:
        names = folder.kept if kept else folder.names
        if node is None:
            names.pop(name, None)
        else:
            names[name] = node


def _write(content: bytearray, offset: int, data: bytes) -> None:
    if offset > len(content):
        content.extend(bytes(offset - len(content)))
    content[offset : offset + len(data)] = data


def _truncate(content: bytearray, size: int) -> None:
    del content[size:]
    content.extend(bytes(size - len(content)))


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
