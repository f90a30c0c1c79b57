"""A file system in memory that knows what a power cut can leave of it.

Its rules are harder than those of ext4 and XFS:

- The content of a file is durable only after a sync of this file. Of unsynced writes, each sector
  may be there or not, and the file may have any size that it had meanwhile. So appended bytes can
  be missing, zeros, or there in part.
- A name is durable only after a sync of its own folder. The unsynced changes of one folder keep
  their order, so the first ones may survive. A rename is never torn.

`Tree.apply` takes the changes. A list of changes gives the same tree each time.
"""

from __future__ import annotations

import stat
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import NamedTuple

SECTOR_BYTES = 512
ROOT = 1
"""The inode of the top folder."""
FORGET_ALL = -1
"""The seed of a cut that leaves nothing but synced data."""
KEEP_ALL = -2
"""The seed of a cut that loses nothing, as after kill -9."""

Name = tuple[int, str, int | None]
"""The inode of a folder, a name in it, and the inode that gets the name. None removes the name."""


class Create(NamedTuple):
    """A new file or folder, still without a name."""

    inode: int
    mode: int


class SetNames(NamedTuple):
    """Names that change together, for example by a rename."""

    names: tuple[Name, ...]


class Write(NamedTuple):
    inode: int
    offset: int
    data: bytes


class Truncate(NamedTuple):
    inode: int
    size: int


class Sync(NamedTuple):
    inode: int


class SetMode(NamedTuple):
    inode: int
    mode: int


class Cut(NamedTuple):
    """A power cut. The seed decides which unsynced data survives."""

    seed: int


Change = Create | SetNames | Write | Truncate | Sync | SetMode | Cut


class File:
    """A file: its present content, its synced content, and the changes since the last sync."""

    def __init__(self, mode: int, content: bytes = b"") -> None:
        self.mode = mode
        self.content = bytearray(content)
        self._synced = bytearray(content)
        self._pending: list[Write | Truncate] = []

    def change(self, change: Write | Truncate) -> None:
        _change(self.content, change)
        self._pending.append(change)

    def sync(self) -> None:
        for change in self._pending:
            _change(self._synced, change)
        self._pending.clear()

    def after_cut(self, seed: int, random: Random) -> bytes:
        """Return the content that a power cut leaves."""
        if seed == FORGET_ALL or not self._pending:
            return bytes(self._synced)
        if seed == KEEP_ALL:
            return bytes(self.content)
        all_of_them = len(self._pending)
        count = random.choice((0, random.randint(1, all_of_them), all_of_them, all_of_them))
        lost_share = random.choice((0, 0.1, 0.5, 0.5, 1))
        content = bytearray(self._synced)
        arrived: dict[int, int] = {}
        """For each sector, the number of changes after which it last reached the disk."""
        size_before = len(content)
        for number, change in enumerate(self._pending[:count]):
            size_before = len(content)
            if isinstance(change, Truncate):
                _change(content, change)
                continue
            content.extend(bytes(max(0, change.offset + len(change.data) - len(content))))
            for offset, part in _sectors_of(change):
                sector = offset // SECTOR_BYTES
                if sector not in arrived:
                    is_lost = random.random() < lost_share
                    arrived[sector] = random.randrange(count) if is_lost else count
                if number < arrived[sector]:
                    content[offset : offset + len(part)] = part
        if len(content) > size_before and random.random() < 0.3:
            del content[random.randint(size_before, len(content)) :]
        return bytes(content)


class Folder:
    """A folder: its present names, and in `kept` its durable names."""

    def __init__(self, mode: int, names: dict[str, int] | None = None) -> None:
        self.mode = mode
        self.names = dict(names or {})
        self.kept = dict(self.names)


class Entry(NamedTuple):
    """A file with its bytes, or a folder with the inode of each name."""

    mode: int
    content: bytes | dict[str, int]


Image = dict[int, Entry]
"""All that a power cut has left, by inode."""


class Tree:
    """All files and folders of a disk, by inode."""

    def __init__(self, image: Image | None = None) -> None:
        self.nodes: dict[int, File | Folder] = {}
        self._unsynced: list[SetNames] = []
        self._load(image or {ROOT: Entry(stat.S_IFDIR | 0o755, {})})

    def apply(self, change: Change) -> None:
        match change:
            case Write(inode, _, _) | Truncate(inode, _):
                self.file(inode).change(change)
            case Sync(inode):
                self._sync(inode)
            case Create(inode, mode):
                self.nodes[inode] = Folder(mode) if stat.S_ISDIR(mode) else File(mode)
            case SetNames(names):
                for folder, name, inode in names:
                    _set(self.folder(folder).names, name, inode)
                self._unsynced.append(change)
            case SetMode(inode, mode):
                self.nodes[inode].mode = mode
            case Cut(seed):
                self._load(self.after_cut(seed))

    def file(self, inode: int) -> File:
        node = self.nodes[inode]
        assert isinstance(node, File)
        return node

    def folder(self, inode: int) -> Folder:
        node = self.nodes[inode]
        assert isinstance(node, Folder)
        return node

    def after_cut(self, seed: int) -> Image:
        """Return what a power cut leaves now. The tree does not change."""
        random = Random(seed)
        names: dict[int, dict[str, int]] = {}
        for change in self._surviving_names(seed, random):
            for folder, name, inode in change.names:
                _set(names.setdefault(folder, dict(self.folder(folder).kept)), name, inode)
        image: Image = {}
        waiting = [ROOT]
        while waiting:
            node = self.nodes[inode := waiting.pop()]
            if isinstance(node, File):
                image[inode] = Entry(node.mode, node.after_cut(seed, random))
            else:
                kept = names.get(inode, node.kept)
                image[inode] = Entry(node.mode, dict(kept))
                waiting += kept.values()
        return image

    def _surviving_names(self, seed: int, random: Random) -> list[SetNames]:
        if seed < 0:
            return self._unsynced if seed == KEEP_ALL else []
        places: dict[int, list[int]] = {}
        for place, change in enumerate(self._unsynced):
            places.setdefault(change.names[0][0], []).append(place)
        last = {random.choice((-1, random.choice(some), some[-1])) for some in places.values()}
        return [self._unsynced[place] for place in self._with_earlier(last)]

    def _with_earlier(self, places: set[int]) -> list[int]:
        """Return these unsynced changes, and all earlier ones in the same folders."""
        found, folders = [], set()
        for place in reversed(range(len(self._unsynced))):
            changed = {folder for folder, _, _ in self._unsynced[place].names}
            if place in places or changed & folders:
                found.append(place)
                folders |= changed
        return found[::-1]

    def _sync(self, inode: int) -> None:
        node = self.nodes[inode]
        if isinstance(node, File):
            node.sync()
            return
        changes = enumerate(self._unsynced)
        own = {place for place, one in changes if any(name[0] == inode for name in one.names)}
        synced = self._with_earlier(own)
        for place in synced:
            for folder, name, named in self._unsynced[place].names:
                _set(self.folder(folder).kept, name, named)
        for place in reversed(synced):
            del self._unsynced[place]

    def _load(self, image: Image) -> None:
        """Take the content of an image. Other nodes stay, because a process may have them open."""
        self._unsynced = []
        for inode, (mode, content) in image.items():
            is_folder = isinstance(content, dict)
            self.nodes[inode] = Folder(mode, content) if is_folder else File(mode, content)


def write_image(image: Image, path: Path, inode: int = ROOT) -> None:
    """Write an image as real files into the new folder `path`. A socket becomes an empty file."""
    mode, content = image[inode]
    if isinstance(content, dict):
        path.mkdir(stat.S_IMODE(mode))
        for name, inner in content.items():
            write_image(image, path / name, inner)
    else:
        path.write_bytes(content)
        path.chmod(stat.S_IMODE(mode))


def _set(names: dict[str, int], name: str, inode: int | None) -> None:
    if inode is None:
        names.pop(name, None)
    else:
        names[name] = inode


def _change(content: bytearray, change: Write | Truncate) -> None:
    if isinstance(change, Truncate):
        del content[change.size :]
        content.extend(bytes(change.size - len(content)))
    else:
        content.extend(bytes(max(0, change.offset - len(content))))
        content[change.offset : change.offset + len(change.data)] = change.data


def _sectors_of(write: Write) -> Iterator[tuple[int, bytes]]:
    """Yield the offset and the bytes of a write in each sector."""
    at = 0
    while at < len(write.data):
        size = SECTOR_BYTES - (write.offset + at) % SECTOR_BYTES
        yield write.offset + at, write.data[at : at + size]
        at += size
